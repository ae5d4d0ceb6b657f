//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// warehouseOrders returns orders that were created some time ago, and were picked in so many minutes unless that is 0.
func warehouseOrders(d *harness.Deployment, warehouse, service string, n int, ago time.Duration, minutes int) (records []kafka.Record) {
	created := time.Now().Add(-ago).Truncate(time.Second)
	for i := range n {
		id := fmt.Sprint(warehouse, "-", ago, "-", i)
		event := func(status string, at time.Time) {
			r := d.Record(id, status, 0)
			r.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%d,"store_id":%q,"service":%q,"deliverystat_attr_courier":"C-1"}`,
				id, status, at.UnixMilli(), warehouse, service)
			records = append(records, r)
		}
		if event("CREATED", created); minutes > 0 {
			event("PICKED_UP", created.Add(time.Duration(minutes)*time.Minute))
		}
	}
	return records
}

func TestTheOverviewShowsTheSlowWarehouse(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=store_id,service")
	harness.AwaitReady(t, r)
	d.Produce(warehouseOrders(d, "North", "express", 12, 4*time.Hour, 22)...)
	d.Produce(warehouseOrders(d, "South", "standard", 30, 4*time.Hour, 68)...)
	d.Produce(warehouseOrders(d, "West", "express", 9, 4*time.Hour, 90)...)
	d.Produce(warehouseOrders(d, "East", "express", 11, 30*time.Minute, 20)...)
	d.Produce(warehouseOrders(d, "South", "standard", 7, 10*time.Minute, 0)...)
	harness.AwaitResponse(t, r, "flow?wait=30s&min_position="+d.End())
	var isOldReplica atomic.Bool
	address := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		if isOldReplica.Load() && strings.HasSuffix(q.URL.Path, "/v1/flow") {
			http.NotFound(w, q)
			return
		}
		service.ServeHTTP(w, q)
	})
	page := openBoard(t, r, "")
	require.NoError(t, page.Zone(zoneAtNoon()))
	require.NoError(t, page.Size(1280, 800))
	open := func(query string) { require.NoError(t, page.Go(address+"?overview=1&"+query)) }
	const created = `Array.from(document.querySelectorAll("#overview tbody tr:not(.total)"), (row) => row.cells[0].textContent + ": " + row.cells[1]?.innerText.replace("\n", ", ")).join("; ")`

	open("lang=en")
	waitText(t, page, "overview-view", "Flow")
	click(t, page, "#overview [data-view=flow]")
	click(t, page, "#overview [data-sort=CREATED]")
	waitValue(t, page, created, "South: Slow 1 h 8 min / 1 h 8 min, 30 done · 7 waiting; West: 1 h 30 min / 1 h 30 min, 9 done · 0 waiting; "+
		"North: 22 min / 22 min, 12 done · 0 waiting; East: 20 min / 20 min, 11 done · 0 waiting")
	lookAt(t, page, "flow-en-1280")
	click(t, page, "#overview [data-value=South][data-status=CREATED]")
	waitValue(t, page, `document.querySelector("#list-title").textContent`, "Live deliveries: Created 7")

	click(t, page, "#overview [data-period=hour]")
	waitValue(t, page, created, "East: 20 min / 20 min, 11 done · 0 waiting; North: –, 0 done · 0 waiting; South: –, 0 done · 7 waiting; West: –, 0 done · 0 waiting")

	open("lang=en&view=flow&by=service&sort=natural")
	waitValue(t, page, created, "express: 22 min / 1 h 30 min, 32 done · 0 waiting; standard: 1 h 8 min / 1 h 8 min, 30 done · 7 waiting")
	click(t, page, `#overview [data-by="attr.courier"]`)
	waitText(t, page, "overview-why", "The flow is not available by an attribute")

	require.NoError(t, page.Size(360, 740))
	for language, slow := range map[string]string{"en": "Slow", "ko": "느림"} {
		open("view=flow&lang=" + language)
		waitText(t, page, "overview-table", slow)
		do(t, page, `document.getElementById("overview").scrollIntoView({ block: "center" });`)
		lookAt(t, page, "flow-"+language+"-360")
	}

	isOldReplica.Store(true)
	open("lang=en&view=flow")
	waitText(t, page, "overview-end", "Request failed")
	isOldReplica.Store(false)
	waitText(t, page, "overview-table", "Slow")
}

func TestTheFlowOfTodayBeginsWithAShortWindow(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--allowed-lateness=3h")
	harness.AwaitReady(t, r)
	d.Produce(warehouseOrders(d, "North", "express", 3, 30*time.Minute, 20)...)
	harness.AwaitResponse(t, r, "flow?wait=30s&min_position="+d.End())
	page := openBoard(t, r, "")
	require.NoError(t, page.Zone(zoneAtNoon()))
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&view=flow"))
	waitText(t, page, "overview-table", "3 done")
	waitValue(t, page, `/since 0[89]:\d\d/.test(document.getElementById("overview-why").textContent)`, "true")
}

func TestTheBoardReachesBackAsFarAsClosedDeliveriesAreKept(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	const periods = `Array.from(document.querySelectorAll("#overview-period button"), (b) => b.textContent + (b.ariaPressed === "true" ? "*" : "")).join(", ")`
	open := func(t *testing.T, keepClosed, query string) *browser.Page {
		t.Helper()
		d := harness.Install(t)
		r := d.Serve("one", "--keep-closed="+keepClosed)
		harness.AwaitReady(t, r)
		d.Produce(warehouseOrders(d, "North", "express", 7, 7*day, 70)...)
		d.Produce(warehouseOrders(d, "North", "express", 5, day, 50)...)
		d.Produce(warehouseOrders(d, "North", "express", 3, 30*time.Minute, 20)...)
		harness.AwaitResponse(t, r, "flow?wait=30s&min_position="+d.End())
		page := openBoard(t, r, "")
		require.NoError(t, page.Zone(zoneAtNoon()))
		require.NoError(t, page.Go("http://"+r.HTTP+"/?view=flow&"+query))
		return page
	}
	t.Run("two weeks", func(t *testing.T) {
		t.Parallel()
		page := open(t, "14d", "lang=en")
		require.NoError(t, page.Size(360, 740))
		waitValue(t, page, periods, "Today*, Last hour, Last 8 hours, Yesterday, This day last week")
		waitText(t, page, "overview-table", "3 done")
		click(t, page, "#overview [data-period=yesterday]")
		waitText(t, page, "overview-table", "50 min / 50 min")
		waitText(t, page, "overview-table", "5 done")
		waitValue(t, page, `document.querySelectorAll("#overview-table .step button").length`, "0")
		click(t, page, "#overview [data-period=lastWeek]")
		waitText(t, page, "overview-table", "7 done")
		require.Regexp(t, `took from .*00:00 to .*00:00.* The data begins only at `, waitText(t, page, "overview-why", "The data begins only at"))
		do(t, page, `document.getElementById("overview").scrollIntoView({ block: "center" });`)
		lookAt(t, page, "flow-last-week-360")
		waitValue(t, page, `document.getElementById("overview-period").getBoundingClientRect().right <= innerWidth`, "true")
	})
	t.Run("three days, and a link to last week", func(t *testing.T) {
		t.Parallel()
		page := open(t, "3d", "lang=en&period=lastWeek&find=unknown&delivery=unknown")
		waitValue(t, page, periods, "Today*, Last hour, Last 8 hours, Yesterday")
		waitText(t, page, "overview-table", "3 done")
		waitText(t, page, "standing", "No delivery with this ID is live or has closed recently. Closed deliveries can be found back to ")
		waitText(t, page, "list-end", "are not searched. Closed deliveries can be found back to ")
	})
}
