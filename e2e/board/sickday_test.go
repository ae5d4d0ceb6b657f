//go:build e2e

package board_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

// overviewRows is the name, the live and the stuck deliveries of each row of the overview.
const overviewRows = `Array.from(document.querySelectorAll("#overview tbody tr:not(.total)"),
	(row) => Array.from(row.cells, (cell) => cell.textContent).slice(0, 3).join(" ")).join("|")`

// requestsWith counts the requests of the page whose URL contains a text.
func requestsWith(text string) string {
	return fmt.Sprintf(`performance.getEntriesByType("resource").filter((r) => r.name.includes(%q)).length`, text)
}

// awaitList waits until the rows are no longer those of the previous list, whose selection would be dropped.
func awaitList(t *testing.T, page *browser.Page) {
	t.Helper()
	waitValue(t, page, `document.getElementById("list").classList.contains("asking")`, "false")
}

// takeOverAll takes over the three deliveries of the only colleague.
func takeOverAll(t *testing.T, page *browser.Page, colleague string) {
	t.Helper()
	click(t, page, "#colleagues-button")
	click(t, page, fmt.Sprintf("#colleagues-list [value=%q]", "@"+colleague))
	waitText(t, page, "list-title", "Live deliveries · "+colleague+" 3")
	awaitList(t, page)
	click(t, page, "#list thead input")
	click(t, page, "#batch-take-over")
	click(t, page, "#handover-confirm")
	waitText(t, page, "batch-done", "Took over 3 of 3.")
	click(t, page, "#batch-close")
}

// The steps are those of "how-to/work-the-desk.md".
func TestASickCourierAHandoverAndBackAndACall(t *testing.T) {
	t.Parallel()
	for screen, size := range map[string][2]int64{"desk": {1440, 900}, "phone": {390, 844}} {
		t.Run(screen, func(t *testing.T) {
			c := serveRiders(t)
			c.scan(3, "PICKED_UP", -400, "") // stuck
			c.scan(5, "PICKED_UP", -80, `,"rider":{"id":"R-17"}`)
			c.scan(5, "RETURNING", -2, `,"rider":null`)
			early, late := openQueue(t, c.replica, "of-early"), openQueue(t, c.replica, "of-late")
			for _, page := range []*browser.Page{early, late} {
				require.NoError(t, page.Size(size[0], size[1]))
				waitValue(t, page, texts("#total"), "6")
			}
			look := func(page *browser.Page, step string) { lookAt(t, page, "sick-"+screen+"-"+step) }
			click(t, early, "#list [data-id=P-2] button")
			fillIn(t, early, "#note", "refund promised")
			click(t, early, "#take")
			waitText(t, early, "notes", "refund promised")
			click(t, early, "#close")

			if screen == "phone" {
				click(t, early, "#all-figures")
			}
			click(t, early, "#overview-title button")
			click(t, early, `#overview-by [data-by="attr.courier"]`)
			waitValue(t, early, overviewRows, "R-17 3 1|Rider: none 1 0|R-4 2 0")
			click(t, early, `#overview td [data-value="R-17"][data-show=all]`)
			waitValue(t, early, listedIDs, "P-3,P-2,P-1")
			waitValue(t, early, texts("#overview .chosen th, #list-filter button"), "R-17|Rider: R-17")
			do(t, early, `document.getElementById("overview").scrollIntoView()`)
			look(early, "1-couriers")

			claimAll := func(note string) {
				click(t, early, "#list thead input")
				fillIn(t, early, "#batch-note", note)
				click(t, early, "#batch-claim")
				waitValue(t, early, texts("#list td.taken"), fmt.Sprintf("you %[1]s|you %[1]s|you %[1]s", note))
			}
			claimAll("courier is sick")
			claimAll("wrong list")
			undoAll(t, early, 3)
			waitValue(t, early, texts("#list td.taken"), "you courier is sick|you courier is sick|you courier is sick")
			click(t, early, "#list [data-id=P-2] button")
			panel := withoutTimes("#taken, #notes span")
			waitValue(t, early, panel, "Claimed by you since TIME|early shift, TIME: courier is sick|early shift, TIME: refund promised")
			look(early, "2-notes")
			click(t, early, "#close")

			const notes = "early shift, TIME: courier is sick|early shift, TIME: refund promised"
			takeOverAll(t, late, "early shift")
			takeOverAll(t, early, "late shift")
			click(t, late, "#list [data-id=P-2] button")
			waitValue(t, late, panel, "Claimed by early shift since TIME|"+notes)
			look(late, "3-back")
			click(t, late, "#close")

			c.scan(2, "DELIVERED", 0, "")
			waitValue(t, late, texts("#total"), "5")
			press(t, late, "/00340432de\r")
			waitValue(t, late, withoutTimes("#delivery-title, #standing, #notes span"), "P-2|Delivered|"+notes)
			look(late, "4-call")
			click(t, late, "#close")
			waitValue(t, late, texts("#list-title"), "Found “00340432de” 1")
			look(late, "5-found")
			press(t, late, "q")
			waitText(t, late, "list-title", "Needs attention")
		})
	}
}

// No live delivery has a tracking number, as at night. The parcel was delivered before midnight.
func TestATrackingNumberFindsYesterdaysParcel(t *testing.T) {
	t.Parallel()
	c := serveRiders(t)
	for n := range 5 {
		c.scan(n, "DELIVERED", -10, "")
	}
	c.scan(30, "DELIVERED", -130, "")
	page := openQueue(t, c.replica, "of-late")
	waitValue(t, page, texts("#total"), "0")
	toMidnight := (36-time.Now().UTC().Hour())%24 - 12
	require.NoError(t, page.Zone(fmt.Sprintf("Etc/GMT%+d", -toMidnight)))

	require.NoError(t, page.Go("http://"+c.replica.HTTP+"/?lang=en&find=003404330DE"))

	waitValue(t, page, texts("#delivery-title, #list-title"), "Found “003404330DE” 1|P-30")
	require.Empty(t, page.Problems())
}

func TestTheOverviewDoesNotPollAUniqueAttribute(t *testing.T) {
	t.Parallel()
	c := serveRiders(t)
	for n := 30; n < 45; n++ {
		c.scan(n, "CREATED", -1, fmt.Sprintf(`,"rider":{"id":"R-%d"}`, n))
	}
	page := openQueue(t, c.replica, "of-late")
	waitValue(t, page, texts("#total"), "20")
	require.NoError(t, page.Before(hasten+`performance.setResourceTimingBufferSize(100_000);`))
	require.NoError(t, page.Go("http://"+c.replica.HTTP+"/?lang=en&theme=light&by=attr.tracking_number"))
	waitText(t, page, "overview-why", "not refreshed automatically")
	asked, err := browser.Eval[int](page, requestsWith("by=attr.tracking_number"))
	require.NoError(t, err)

	// The list and the overview are refreshed together.
	c.scan(45, "CREATED", -1, `,"rider":{"id":"R-45"}`)
	do(t, page, "window.listsBefore = "+requestsWith("attention=true"))
	harness.Eventually(t, "several refreshes", func() (string, bool) {
		more, err := browser.Eval[int](page, requestsWith("attention=true")+" - window.listsBefore")
		return fmt.Sprint(more, err), more >= 12
	})
	waitValue(t, page, texts("#total"), "21")
	waitValue(t, page, requestsWith("by=attr.tracking_number"), fmt.Sprint(asked))
	waitText(t, page, "overview-end", "5 of 20")
	lookAt(t, page, "overview-unique")

	click(t, page, "#overview-end button:last-child")
	waitText(t, page, "overview-end", "5 of 21")

	click(t, page, `#overview-by [data-by="attr.courier"]`)
	waitText(t, page, "overview-end", "5 of 18")
	c.scan(46, "CREATED", -1, `,"rider":{"id":"R-46"}`)
	waitText(t, page, "overview-end", "5 of 19")
}
