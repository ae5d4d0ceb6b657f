//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

func TestAnActionAppliesToWhatTheDispatcherSaw(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	page, r := s.page, s.replica
	produceStuck(s.Deployment, 9, "order_id", "O-4711")
	for i := range 80 {
		s.Produce(s.RecordWith(fmt.Sprintf("C-%02d", i), "PICKED_UP", -5, courierField, "R-9"))
	}
	s.awaitCounted(t)

	t.Run("a row opens although an ID is selected", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-01")
		waitValue(t, page, openID, "S-01")
		do(t, page, `getSelection().selectAllChildren(document.getElementById("delivery-title"))`)
		mouseClick(t, page, rowButton("S-02"), false)
		waitValue(t, page, openID, "S-02")
	})
	t.Run("dragging over the order ID selects it, and searches nothing", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-01")
		waitText(t, page, "facts", "O-4711")
		do(t, page, `const order = document.querySelector("#facts button");
			order.dispatchEvent(new MouseEvent("mousedown", {bubbles: true, detail: 1}));
			getSelection().selectAllChildren(order);
			order.dispatchEvent(new MouseEvent("click", {bubbles: true, detail: 1}));`)
		waitValue(t, page, "["+openID+", getSelection()]", "S-01,O-4711")
	})
	t.Run("a click where Claim was takes nothing over", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-03")
		fillIn(t, page, "#note", "no answer")
		x, y := middleOf(t, page, "#take")
		changeAs(t, r, "park", "/v1/deliveries/S-03/taken", `{"note":"on the phone"}`)
		waitText(t, page, "taken", "Claimed by park")
		waitValue(t, page, fmt.Sprintf(`((b) => [b.textContent, b.disabled])(document.elementFromPoint(%v, %v))`, x, y), "Claim,true")
		s.look(t, "claimed-meanwhile")

		mouseClick(t, page, "#take-over", false)
		waitValue(t, page, texts("#handover :is(h2, li)"), "Take over 1 delivery?|park: 1")
		awaitStored(t, r, "S-03", "taken.by", `"park"`)
		click(t, page, "#handover-confirm")
		awaitStored(t, r, "S-03", "[taken.by,"+storedNotes+"]", `["kim",[["kim","no answer"],["park","on the phone"]]]`)
	})
	t.Run("earlier batches can be undone, also after a reload", func(t *testing.T) {
		s.open(t, "kim", "")
		claimAs(t, r, "park", "S-06")
		inBatch(t, page, "#batch-claim", "wrong list", "Claimed 2 of 3.|Not saved: claimed by park since TIME. S-06", "S-04", "S-05", "S-06")
		click(t, page, "#batch-claim")
		waitText(t, page, "batch-done", "Claimed 0 of 1.")
		waitValue(t, page, `document.getElementById("batch-recent")?.checkVisibility()`, "true")
		click(t, page, "#batch-take-over")
		click(t, page, "#handover-confirm")
		waitValue(t, page, batchResult, "Took over 1 of 1.")
		click(t, page, rowButton("S-01"))
		press(t, page, escape)
		waitValue(t, page, "["+openID+", "+visibleText("#batch-undo")+"]", "false,Undo")
		waitValue(t, page, `JSON.stringify(sessionStorage).includes("wrong list")`, "false")

		s.load(t, "lang=en")
		fillIn(t, page, "#language", "ko")
		click(t, page, "#recent-button")
		waitText(t, page, "recent-list", "3건 중 2건을 맡았습니다.")
		click(t, page, "#recent .close")
		fillIn(t, page, "#language", "en")
		click(t, page, "#recent-button")
		waitValue(t, page, texts("#recent li > span"), "Took over 1 of 1.S-06|Claimed 2 of 3.S-04, S-05")
		s.look(t, "recent-batches")
		click(t, page, "#recent li:last-child button")
		waitValue(t, page, batchResult, "Restored 2 of 2.")
		awaitStored(t, r, "S-04", "[owner,note_log]", `[]`)
		awaitStored(t, r, "S-06", "owner", `"kim"`)

		click(t, page, "#batch-close")
		waitValue(t, page, visibleText("#recent-button"), "Undo…")
		s.load(t, "lang=en")
		do(t, page, `sessionStorage.batches = JSON.stringify(JSON.parse(sessionStorage.batches).map((b) => ({...b, at: b.at - 86_400_000})))`)
		s.load(t, "lang=en")
		waitValue(t, page, "["+visibleText("#limits-button")+", "+visibleText("#recent-button")+"]", "Thresholds,false")
	})
	t.Run("a batch of all rows says how many are left", func(t *testing.T) {
		s.open(t, "kim", "attr.courier=R-9")
		waitText(t, page, "list-title", "Live deliveries 80")
		click(t, page, "#list thead input")
		waitText(t, page, "batch-count", "50 of 80 selected")
		click(t, page, "#batch-claim")
		waitText(t, page, "batch-done", "Claimed 50 of 50.")
		waitText(t, page, "batch-result", "30 more deliveries of the list were not included.")
		s.look(t, "rows-left")
	})
	t.Run("a click on a count lists exactly its deliveries", func(t *testing.T) {
		claimAs(t, r, "kim", "C-00")
		claimAs(t, r, "kim", "S-01")
		for button, want := range map[string]string{
			"#list [data-attribute=courier]":       "Live deliveries 80",
			"#live [data-status=ASSIGNED] b":       "Live deliveries: Assigned 9",
			"#live [data-status=ASSIGNED] .late":   "Stuck deliveries: Assigned 9",
			"#live [data-status=PICKED_UP] button": "Live deliveries: Picked up 80",
		} {
			s.open(t, "kim", "whose=mine&status=PICKED_UP")
			waitText(t, page, "live", "9 stuck")
			click(t, page, button)
			waitValue(t, page, texts("#list-title"), want)
		}

		s.open(t, "kim", "whose=mine")
		_, unclaimed := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/deliveries?attention=true&taken_by=", "")
		waitValue(t, page, texts("#whose [value=nobody]"), fmt.Sprint("Unclaimed ", unclaimed["total"]))
		click(t, page, "#whose [value=nobody]")
		waitValue(t, page, texts("#list-title"), fmt.Sprint("Needs attention ", unclaimed["total"]))
	})
	require.Empty(t, page.Problems())
}

func TestNothingThatADispatcherTypedIsLost(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	page, r := s.page, s.replica
	produceStuck(s.Deployment, 6, "region", "jeju")
	s.awaitCounted(t)
	const calendar = `Array.from(document.querySelectorAll("#calendar-days :checked"), (box) => box.value).join(" ") + "|" + `
	form := calendar + valuesOf("#calendar-zone, #calendar-holidays")
	setGeneral := func(t *testing.T) {
		t.Helper()
		changeAs(t, r, "park", "/v1/rules/working-days", `{"days":["Mon-Sat"],"zone":"Asia/Tokyo","holidays":["2031-01-01"]}`)
	}

	t.Run("a note and a selection outlast sorting", func(t *testing.T) {
		s.open(t, "kim", "")
		click(t, page, rowBox("S-02"))
		fillIn(t, page, "#batch-note", "depot closed")
		click(t, page, "#list th [value=since]")
		waitValue(t, page, listedIDs, "S-06,S-05,S-04,S-03,S-02,S-01")
		waitValue(t, page, checkedIDs+` + "|" + `+valuesOf("#batch-note"), "S-02|depot closed")
	})
	t.Run("a snooze time outlasts a note and another row, and needs no colon", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-01")
		waitText(t, page, "taken", "Unclaimed")
		fillIn(t, page, "#alone", "1730")
		inPanel(t, page, "S-01", "#add-note", "call back")
		waitValue(t, page, valuesOf("#alone"), "1730")
		click(t, page, rowButton("S-02"))
		waitValue(t, page, valuesOf("#alone"), "")
		click(t, page, rowButton("S-01"))
		click(t, page, "#take")
		waitText(t, page, "taken", "snoozed until 17:30")
	})
	t.Run("a blank reason is refused by its name", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-02")
		closeByHand(t, page, "FAILED", " ")
		waitText(t, page, "closing-why", "Not saved: the reason must have 1 to 500 characters.")
	})
	t.Run("a reason waits with its delivery, until it is used", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-02")
		waitText(t, page, "taken", "Unclaimed")
		fillIn(t, page, "#closing-reason", "duplicate")
		click(t, page, rowButton("S-03"))
		waitValue(t, page, valuesOf("#closing-reason"), "")
		closeByHand(t, page, "FAILED", "lost")
		waitText(t, page, "standing", "Failed")
		s.Produce(s.RecordWith("S-03", "DELIVERING", -1))
		waitText(t, page, "standing", "Delivering")
		waitValue(t, page, valuesOf("#closing-status, #closing-reason"), "|")
		click(t, page, rowButton("S-02"))
		waitValue(t, page, valuesOf("#closing-reason"), "duplicate")
	})
	t.Run("a closing that was never sent says so", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-04")
		waitText(t, page, "taken", "Unclaimed")
		fillIn(t, page, "#note", "the customer has called")
		loseResponse(t, page, true)
		closeByHand(t, page, "CANCELLED", "duplicate")
		waitValue(t, page, valuesOf("#note"), "")
		waitValue(t, page, texts("#taking-why, #closing-why"), "|Not closed, because your note was not confirmed. Once the note is saved, close the delivery again.")
		click(t, page, "#closing-send")
		awaitStored(t, r, "S-04", "[status,"+storedNotes+"]", `["CANCELLED",[["kim","the customer has called"]]]`)
	})
	t.Run("a lost change is reported after the dispatcher has gone on", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-05")
		loseResponse(t, page, false)
		closeByHand(t, page, "CANCELLED", "duplicate")
		waitText(t, page, "closing-why", "No confirmation yet")
		click(t, page, rowButton("S-06"))
		loseResponse(t, page, false)
		click(t, page, rowBox("S-06"))
		click(t, page, "#batch-claim")
		waitText(t, page, "batch-failures", "No confirmation yet")
		click(t, page, "#batch-close")
		do(t, page, passTime(13))
		waitText(t, page, "batch-failures", "tell your platform team if this lasts. S-05")
		waitText(t, page, "batch-failures", "An earlier change was not saved: S-06")
	})
	t.Run("Set brings back the working days that were removed", func(t *testing.T) {
		setGeneral(t)
		s.open(t, "kim", "")
		openWorkingDays(t, page)
		click(t, page, "#calendars-table [value=unset]")
		waitText(t, page, "calendars-none", "No working days are set")
		click(t, page, "#calendar-form button")
		waitValue(t, page, texts("#calendars-table tbody td:nth-child(-n+4), #limits-error"), "all|Mon–Sat|Asia/Tokyo|1|Holidays: 2031-01-01|")
	})
	t.Run("a region begins with the general calendar and the typed holidays", func(t *testing.T) {
		setGeneral(t)
		s.open(t, "kim", "")
		openWorkingDays(t, page)
		fillIn(t, page, "#calendar-holidays", "2031-01-01\n2031-05-05")
		fillIn(t, page, "#calendar-where", `{"region":"jeju"}`)
		waitValue(t, page, form, "Mon Tue Wed Thu Fri Sat|Asia/Tokyo|2031-01-01\n2031-05-05")
	})
	t.Run("a reader sees the dates of the holidays, and of their changes", func(t *testing.T) {
		setGeneral(t)
		changeAs(t, r, "park", "/v1/rules/working-days", `{"days":["Mon-Sat"],"holidays":["2031-02-06..2031-02-09","2031-12-25"]}`)
		s.open(t, "the-wall", "")
		openWorkingDays(t, page)
		waitText(t, page, "calendars-table", "Holidays: 2031-02-06..2031-02-09, 2031-12-25")
		click(t, page, "#limits summary")
		waitText(t, page, "changes", "5 holidays · added 2031-02-06..2031-02-09, 2031-12-25 · removed 2031-01-01")
		s.look(t, "holidays")
	})
	require.Empty(t, page.Problems())
}
