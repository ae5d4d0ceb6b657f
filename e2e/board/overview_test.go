//go:build e2e

package board_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// From the worst region to its deliveries, a store among many, and what closed today.
func TestTheOverviewOfTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region,service,store_id", "--stuck-after=2h")
	harness.AwaitReady(t, r)
	d.Produce(scenario.OperationsDay(d)...)
	d.CountsAtEnd(r)
	api := harness.GetBreakdown(t, r, "/v1/counts?by=region&stuck=true&order=stuck_share&wait=30s&min_position="+d.End())
	page := openBoard(t, r, "")
	require.NoError(t, page.Size(1440, 900))
	open := func(query string) { require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&overview=1"+query)) }
	const (
		names  = `Array.from(document.querySelectorAll("#overview tbody th button"), (th) => th.textContent)`
		listed = `document.querySelector("#list-title").textContent`
	)

	t.Run("the worst region leads to its list", func(t *testing.T) {
		open("")
		daegu := api.Groups[0]
		waitValue(t, page, names, "daegu,busan,seoul,no region,Total")
		waitValue(t, page, `Array.from(document.querySelector("#overview tbody tr").cells, (c) => c.textContent).slice(1, 5)`,
			fmt.Sprintf("%d,%d,%.1f%%,%d", daegu.Live, daegu.StuckTotal, 100*float64(daegu.StuckTotal)/float64(daegu.Live), daegu.Counts["CREATED"]))
		click(t, page, "#overview [data-sort=natural]")
		waitValue(t, page, names, "no region,busan,daegu,seoul,Total")
		click(t, page, "#overview th [data-value=daegu]")
		waitValue(t, page, listed, fmt.Sprintf("Stuck deliveries %d", daegu.StuckTotal))
		click(t, page, "#overview [data-value=daegu][data-status=ASSIGNED]")
		waitValue(t, page, listed, fmt.Sprintf("Live deliveries: Assigned %d", daegu.Counts["ASSIGNED"]))
		click(t, page, "#overview [data-view=time]")
		// These deliveries are 3 h 15 min to 3 h 25 min old when the suite starts, which can be an hour before this test.
		waitValue(t, page, `/^[34] h( \d+ min)? \/ [34] h( \d+ min)?$/.test(document.querySelector("#overview [data-value=daegu][data-status=CREATED]")?.textContent)`, "true")
	})
	t.Run("stores are searched, not all fetched", func(t *testing.T) {
		open("&by=store_id&sort=natural")
		waitValue(t, page, names, "S-0,S-1,S-2,S-3,S-4,Total")
		do(t, page, `document.getElementById("overview-search").focus();`)
		require.NoError(t, page.Type("s-149"))
		waitValue(t, page, names, "S-149,Total")
		waitValue(t, page, `document.querySelector("input[data-dimension=store_id]")?.focus() ?? document.activeElement.dataset.dimension`, "store_id")
		require.NoError(t, page.Type("s-14"))
		waitValue(t, page, `Array.from(document.querySelectorAll("#values option"), (o) => o.value).slice(0, 3)`, "S-14,S-140,S-141")
		require.NoError(t, page.Type("\r"))
		waitValue(t, page, `new URLSearchParams(location.search).get("store_id")`, "S-14")
		waitValue(t, page, `performance.getEntriesByType("resource").filter((r) => r.name.includes("by=") && !r.name.includes("limit=")).length`, "0")
	})
	t.Run("closed today, by outcome and by order", func(t *testing.T) {
		// Where it is past 02:00, midnight lies between the recent closings and those of three hours ago.
		for _, hour := range []int{2, 0} {
			zone := (hour-time.Now().UTC().Hour()+36)%24 - 12
			location := time.FixedZone("", zone*3600)
			require.NoError(t, page.Zone(fmt.Sprintf("Etc/GMT%+d", -zone)))
			open("")
			harness.Eventually(t, "the closings since midnight", func() (string, bool) {
				year, month, day := time.Now().In(location).Date()
				want := harness.GetBreakdown(t, r, "/v1/counts?closed_since="+time.Date(year, month, day, 0, 0, 0, 0, location).UTC().Format(time.RFC3339)).Closed
				got := readBoard(t, page)
				return fmt.Sprint(got), isCurrent(got) && fmt.Sprint(got.Closed) == fmt.Sprint(want)
			})
		}
		require.NoError(t, page.Zone(zoneAtNoon()))
		open("")
		closed := harness.GetBreakdown(t, r, "/v1/counts").Closed
		waitText(t, page, "closed-title", "Closed today")
		waitText(t, page, "closed-share", fmt.Sprintf("%.1f%% unsuccessful", 100*float64(closed["FAILED"]+closed["CANCELLED"])/float64(harness.Sum(closed))))
		click(t, page, "#closed [data-status=FAILED] button")
		waitValue(t, page, listed, fmt.Sprintf("Closed deliveries: Failed %d", closed["FAILED"]))
		id := d.List(r, "status=FAILED&order=id&search=D-3").Deliveries[0].ID
		open("&find=o-" + strings.TrimPrefix(id, "D-"))
		waitText(t, page, "delivery-title", id)
		open("&region=seoul&service=bike")
		waitText(t, page, "closed-share", "Counted for one filter only")
	})
	t.Run("accessible when open", func(t *testing.T) {
		for _, width := range []int64{390, 1440} {
			require.NoError(t, page.Size(width, 900))
			open("&view=time&by=store_id&status=FAILED")
			waitText(t, page, "overview-end", "5 of")
			waitText(t, page, "list", "Failed")
			broken, err := page.Axe()
			require.NoError(t, err)
			require.Empty(t, broken, width)
			waitValue(t, page, `document.documentElement.scrollWidth > innerWidth`, "false")
		}
	})
	require.Empty(t, page.Problems())
}

// zoneAtNoon returns a time zone in which it is about noon, so that the last hours are today.
func zoneAtNoon() string { return fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12) }

// A window that does not reach back to midnight is shown whole, with its start.
func TestTheBoardWithAShortWindow(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--allowed-lateness=2h")
	harness.AwaitReady(t, r)
	d.Produce(d.Record("D-1", "DELIVERED", 0))
	page := openBoard(t, r, "?lang=en&figures=1")
	waitShown(t, page, "the delivery", func(s shown) bool { return isCurrent(s) && s.Closed["DELIVERED"] == 1 })
	waitText(t, page, "closed-title", "Closed since")
	click(t, page, "#closed [data-status=DELIVERED] button")
	waitText(t, page, "list", "D-1")
	require.Empty(t, page.Problems())
}
