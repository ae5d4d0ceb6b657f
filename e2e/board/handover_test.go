//go:build e2e

package board_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

// withoutTimes is texts with TIME in place of each time of day.
func withoutTimes(selector string) string {
	return texts(selector) + `.replace(/(\d+ \w{3,}(,| at) )?\d\d:\d\d/g, "TIME")`
}

// The notes of the early shift reach the late shift across a status change, a snooze, a release and a restart.
func TestAHandoverOnTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", harness.ShiftFlags(t)...)
	harness.AwaitReady(t, r)
	for i, id := range []string{"moved", "snoozed", "released"} {
		d.Produce(d.RecordWith(id, "PICKED_UP", -60, "promised_by", d.MinutesOn(-50-i)))
	}
	early, late := openQueue(t, r, "of-early"), openQueue(t, r, "of-late")
	const all = "moved,snoozed,released"
	waitValue(t, early, listedIDs, all)
	notes, earlier := withoutTimes("#list td.taken"), shownNotes

	t.Run("a note outlasts the status, and so does one that is being written", func(t *testing.T) {
		press(t, early, "jnrefund promised, <b>do not call</b>\r")
		waitText(t, early, "taken", "Claimed by you")
		press(t, early, "na draft")
		d.Produce(d.RecordWith("moved", "DELIVERING", -1))
		waitText(t, early, "taken", "Unclaimed")
		waitValue(t, early, earlier, "early shift, TIME: refund promised, <b>do not call</b>")
		waitValue(t, early, `document.getElementById("note").value`, "a draft")
		press(t, early, escape)
	})
	t.Run("a snooze returns the delivery to its owner", func(t *testing.T) {
		press(t, early, "jncall back\t3s\r")
		waitValue(t, early, earlier, "early shift, TIME: call back")
		waitText(t, early, "taken", "Unclaimed")
		waitValue(t, early, texts("#whose button"), "Unclaimed 3|Mine 2")
	})
	t.Run("the key that releases a claim keeps its note", func(t *testing.T) {
		press(t, early, "jnaddress is wrong\r")
		waitText(t, early, "taken", "Claimed by you")
		waitValue(t, early, `document.getElementById("take").disabled`, "false")
		press(t, early, "t")
		waitText(t, early, "taken", "Unclaimed")
		waitValue(t, early, earlier, "early shift, TIME: address is wrong")
		press(t, early, "m")
		waitValue(t, early, listedIDs, "snoozed,moved")
	})
	t.Run("after a restart, the late shift has all notes", func(t *testing.T) {
		require.NoError(t, r.Kill())
		require.NoError(t, r.Start())
		harness.AwaitReady(t, r)
		require.NoError(t, late.Go("http://"+r.HTTP+"/?lang=en&theme=light"))
		waitValue(t, late, notes, "early shift, TIME: refund promised, <b>do not call</b>|early shift, TIME: call back|early shift, TIME: address is wrong")
		waitValue(t, late, redIDs, all)
		require.Regexp(t, `^early shift, .+: call back$`, savedCSV(t, late)["snoozed"]["Earlier claims"])
	})
	t.Run("the late shift takes over, and both notes stay", func(t *testing.T) {
		press(t, late, "jnsecond courier sent\r")
		waitValue(t, late, withoutTimes("#taken, #notes span"), "Claimed by you since TIME|late shift, TIME: second courier sent|early shift, TIME: refund promised, <b>do not call</b>")
		for _, size := range [][2]int64{{200, 200}, {1440, 900}} {
			require.NoError(t, late.Size(size[0], size[1]))
			middleOf(t, late, "#delivery") // waits for the new layout
		}
		waitValue(t, late, `document.getElementById("list-top").offsetHeight`, "0") // no gap above the rows, even after a resize
		require.NoError(t, late.Screenshot("handover"))
		requireAccessible(t, late)
		waitText(t, early, "list-title", "Live deliveries 1")
	})
	t.Run("the owner releases a delivery that has returned", func(t *testing.T) {
		click(t, early, "#list [data-id=snoozed] button")
		click(t, early, "#give-back")
		waitText(t, early, "whose", "Mine 0")
		waitValue(t, early, earlier, "early shift, TIME: call back")
	})
	t.Run("the notes outlast the closing", func(t *testing.T) {
		d.Produce(d.RecordWith("moved", "DELIVERED", 0))
		waitValue(t, late, withoutTimes("#list [data-id=moved] :is(.why, .taken)"), "Delivered|you, TIME: second courier sent")
		claimAs(t, r, "late", "released")
		_, moved := harness.RequestAs(t, r, "late", http.MethodGet, "/v1/deliveries/moved", "")
		require.Len(t, moved["notes"], 2)
	})
	for _, page := range []*browser.Page{early, late} {
		require.Empty(t, page.Problems())
	}
}
