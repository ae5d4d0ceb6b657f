//go:build e2e

package board_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// flowMarks is an expression for the groups of the flow table, each with its marks.
const flowMarks = `Array.from(document.querySelectorAll("#overview tbody tr:not(.total)"),
	(row) => [row.cells[0], ...row.querySelectorAll("td b")].map((e) => e.textContent.trim()).join(" ")).join("|")`

// lookAtAllWidths saves and checks an element on two phones and on a laptop, in both languages. It ends in English on the laptop.
func lookAtAllWidths(t *testing.T, page *browser.Page, name, id string) {
	t.Helper()
	for _, language := range []string{"ko", "en"} {
		fillIn(t, page, "#language", language)
		for _, width := range []int64{320, 390, 1280} {
			require.NoError(t, page.Size(width, 740))
			do(t, page, `document.getElementById("`+id+`").scrollIntoView({ block: "nearest" });`)
			require.NoError(t, page.Screenshot(fmt.Sprint(name, "-", width, "-", language)))
			waitValue(t, page, `document.documentElement.scrollWidth > innerWidth`, "false")
		}
	}
	requireAccessible(t, page)
}

// Twelve large warehouses pick in 20 minutes. A small one needs 90, and another has picked nothing for three hours.
func TestTheFlowShowsASmallWarehouseInTrouble(t *testing.T) {
	t.Parallel()
	d, zone := harness.Install(t), zoneAtNoon()
	r := d.Serve("one", "--dimensions=store_id,service", "--time-zone="+zone)
	harness.AwaitReady(t, r)
	for i := range 12 {
		d.Produce(warehouseOrders(d, fmt.Sprint("W", i+1), "standard", 30, time.Hour, 20)...)
		d.Produce(warehouseOrders(d, fmt.Sprint("W", i+1), "standard", 40-i, 5*time.Minute, 0)...)
	}
	d.Produce(warehouseOrders(d, "Small", "standard", 10, 3*time.Hour, 90)...)
	d.Produce(warehouseOrders(d, "Stopped", "standard", 11, 3*time.Hour, 0)...)
	harness.AwaitResponse(t, r, "flow?wait=30s&min_position="+d.End())
	page := openBoard(t, r, "")
	open := func(t *testing.T, width int64, query string) {
		t.Helper()
		require.NoError(t, page.Size(width, 740))
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&theme=light&"+query))
	}
	const troubleFirst = "Stopped Stalled|Small Slow|W1|W2|W3"

	t.Run("they come first", func(t *testing.T) {
		for _, sort := range []string{"", "&sort=CREATED"} {
			open(t, 1280, "view=flow"+sort)
			waitValue(t, page, flowMarks, troubleFirst)
		}
		lookAtAllWidths(t, page, "marks-table", "overview")
	})
	t.Run("the collapsed overview names the worst", func(t *testing.T) {
		for _, query := range []string{"wall=1", ""} {
			open(t, 390, query)
			waitValue(t, page, visibleText("#overview-marks"), "Stalled: Created, Store Stopped · 1 more")
		}
		lookAtAllWidths(t, page, "marks-line", "overview")
		click(t, page, "#overview-marks button")
		waitValue(t, page, flowMarks, troubleFirst)
		waitValue(t, page, texts("#overview-period [aria-pressed=true], #overview-marks button"), "Last 8 hours")

		open(t, 1280, "store_id=Small")
		waitValue(t, page, visibleText("#overview-marks"), "Slow: Created, Store Small")
	})
	t.Run("a wall says what it leaves out", func(t *testing.T) {
		open(t, 1280, "wall=1&overview=1&view=flow&sort=natural")
		waitValue(t, page, `document.getElementById("overview-end").checkVisibility() && document.getElementById("overview-end").innerText.trim()`, "5 of 14")
	})
	t.Run("the day begins at midnight in the zone of the service", func(t *testing.T) {
		require.NoError(t, page.Zone("Asia/Kathmandu"))
		open(t, 1280, "view=flow")
		waitText(t, page, "overview-why", "since 00:00 ("+zone+")")
	})
	t.Run("an order ends with its table", func(t *testing.T) {
		const sorted = `[document.querySelector("#overview [aria-sort]")?.textContent, new URLSearchParams(location.search).get("sort")]`
		open(t, 1280, "view=flow&sort=CREATED")
		click(t, page, `#overview [data-by="attr.courier"]`)
		click(t, page, "#overview [data-view=live]")
		waitValue(t, page, sorted, "Stuck,")
		click(t, page, "#overview [data-sort=natural]")
		click(t, page, "#overview [data-view=live]")
		waitValue(t, page, sorted, "Courier,natural")
		click(t, page, "#overview [data-view=stuck]")
		waitValue(t, page, sorted, "Stuck,")
	})
	t.Run("a phone names the filters at the table and at the list", func(t *testing.T) {
		const named = `["overview", "list-card"].map((id) => document.getElementById(id).innerText.match(/(Store|Service): \w+/g)?.join(" and "))`
		open(t, 390, "view=flow&service=standard")
		click(t, page, "#overview [data-value=W1][data-status=CREATED]")
		waitValue(t, page, named, "Service: standard,Store: W1 and Service: standard")
		lookAtAllWidths(t, page, "marks-filters", "list-title")
		require.NoError(t, page.Size(390, 740))
		click(t, page, "#list-card [data-remove=service]")
		waitValue(t, page, named, ",Store: W1")
	})
	require.Empty(t, page.Problems())
}

// Three large warehouses pick in 60 minutes, and 120 small ones in 15.
func TestAMarkDoesNotDependOnTheRowsOnScreen(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=store_id", "--time-zone="+zoneAtNoon())
	harness.AwaitReady(t, r)
	var orders []kafka.Record
	for i := range 120 {
		orders = append(orders, warehouseOrders(d, fmt.Sprint("A", i+1), "standard", 10, 20*time.Minute, 15)...)
	}
	for i := range 3 {
		orders = append(orders, warehouseOrders(d, fmt.Sprint("Large", i+1), "standard", 450, 65*time.Minute, 60)...)
	}
	d.Produce(orders...)
	harness.AwaitResponse(t, r, "flow?wait=30s&min_position="+d.End())
	page := openBoard(t, r, "")
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&view=flow&sort=CREATED"))
	waitValue(t, page, flowMarks, "Large1 Slow|Large2 Slow|Large3 Slow|A1|A2")

	click(t, page, "#overview [data-sort=natural]")
	waitValue(t, page, flowMarks, "A1|A2|A3|A4|A5")
	waitText(t, page, "overview-end", "5 of 123 · 3 more are slow or stalled")
	do(t, page, `document.getElementById("overview-search").focus()`)
	press(t, page, "large2")
	waitValue(t, page, flowMarks, "Large2 Slow")
}
