//go:build e2e

package board_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// shownNotes are the notes in the panel, the latest first.
var shownNotes = withoutTimes("#notes span")

// onBothScreens runs a test at the width of a laptop, and at that of a phone. look saves and checks a screenshot.
func onBothScreens(t *testing.T, test func(t *testing.T, fit func(*browser.Page) *browser.Page, look func(*browser.Page, string))) {
	t.Helper()
	for screen, size := range map[string][2]int64{"desk": {1440, 900}, "phone": {390, 844}} {
		t.Run(screen, func(t *testing.T) {
			t.Parallel()
			fit := func(page *browser.Page) *browser.Page {
				require.NoError(t, page.Size(size[0], size[1]))
				return page
			}
			test(t, fit, func(page *browser.Page, name string) { lookAt(t, page, name+"-"+screen) })
		})
	}
}

// requireInView requires that the middle of an element is on the screen, and that nothing covers it.
func requireInView(t *testing.T, page *browser.Page, selector string) {
	t.Helper()
	waitValue(t, page, fmt.Sprintf(`((e, b = e.getBoundingClientRect()) => e.contains(document.elementFromPoint(b.x + b.width / 2, b.y + b.height / 2)))
		(document.querySelector(%q))`, selector), "true")
}

// changeAs sends a change through the API until it is saved. Kafka may be too slow for the first attempt.
func changeAs(t *testing.T, r *replica.Replica, who, path, body string) {
	t.Helper()
	harness.Eventually(t, who+" has changed "+path, func() (string, bool) {
		code, response := harness.RequestAs(t, r, who, http.MethodPut, path, body)
		return fmt.Sprint(response), code == http.StatusOK
	})
}

// awaitStored waits until a GJSON path of a delivery has a value.
func awaitStored(t *testing.T, r *replica.Replica, id, path, want string) {
	t.Helper()
	harness.Eventually(t, id+" has "+want, func() (string, bool) {
		_, delivery := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/deliveries/"+url.PathEscape(id), "")
		body, err := json.Marshal(delivery)
		require.NoError(t, err)
		got := gjson.GetBytes(body, path).Raw
		return got, got == want
	})
}

// inBatch selects rows, types a note, and clicks a button of the bar.
func inBatch(t *testing.T, page *browser.Page, button, note, result string, ids ...string) {
	t.Helper()
	for _, id := range ids {
		click(t, page, fmt.Sprintf("#list [data-id=%q] input", id))
	}
	fillIn(t, page, "#batch-note", note)
	click(t, page, button)
	waitValue(t, page, batchResult, result)
}

func undoAll(t *testing.T, page *browser.Page, n int) {
	t.Helper()
	click(t, page, "#batch-undo")
	waitValue(t, page, batchResult, fmt.Sprintf("Restored %d of %[1]d.", n))
	click(t, page, "#batch-close")
}

// inPanel opens a delivery, types a note, and clicks a button of the panel. It waits until the note is saved.
func inPanel(t *testing.T, page *browser.Page, id, button, note string) {
	t.Helper()
	click(t, page, fmt.Sprintf("#list [data-id=%q] button", id))
	fillIn(t, page, "#note", note)
	click(t, page, button)
	waitValue(t, page, `document.getElementById("note").value`, "")
	waitText(t, page, "notes", note)
}

// loseResponse makes the next change fail as if the network were gone. If it arrives, only its response is lost.
func loseResponse(t *testing.T, page *browser.Page, arrives bool) {
	t.Helper()
	do(t, page, fmt.Sprintf(`const send = fetch;
		window.fetch = async (path, options) => {
			if (!["PUT", "DELETE"].includes(options?.method)) return send(path, options);
			window.fetch = send;
			if (%t) await send(path, options);
			throw new TypeError("Failed to fetch");
		};`, arrives))
}

const (
	storedNotes = "note_log.#.[by,note]"
	refund      = "refund promised, do not call again"
)

func TestUndoTakesBackOnlyItsBatch(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	one, two := serveQueue(d, "one"), serveQueue(d, "two")
	produceStuck(d, 12)
	page := openQueue(t, one, "of-kim")
	require.NoError(t, page.Go("http://"+one.HTTP+"/?lang=en&theme=light&show=all"))
	waitText(t, page, "list-title", "Live deliveries 12")

	t.Run("the same note again after a snooze", func(t *testing.T) {
		inPanel(t, page, "S-01", "#take", refund)
		click(t, page, "#list [data-id=S-01] input")
		fillIn(t, page, "#batch-until", "2s")
		inBatch(t, page, "#batch-claim", "B", "Snoozed 1 of 1.")
		waitText(t, page, "taken", "Unclaimed")
		inBatch(t, page, "#batch-claim", "B", "Claimed 1 of 1.", "S-01")
		undoAll(t, page, 1)
		waitValue(t, page, shownNotes, "kim, TIME: B|kim, TIME: "+refund)
	})
	t.Run("a release, and then a claim", func(t *testing.T) {
		inPanel(t, page, "S-02", "#take", "A")
		inPanel(t, page, "S-02", "#take", "B")
		inBatch(t, page, "#batch-release", "", "Released 1 of 1.", "S-02")
		undoAll(t, page, 1)
		inBatch(t, page, "#batch-claim", "C", "Claimed 1 of 1.", "S-02")
		undoAll(t, page, 1)
		awaitStored(t, two, "S-02", "[taken.note,"+storedNotes+"]", `["B",[["kim","B"],["kim","A"]]]`)
	})
	t.Run("a later note stays, and its delivery is named", func(t *testing.T) {
		inBatch(t, page, "#batch-claim", "wrong list", "Claimed 2 of 2.", "S-03", "S-04")
		inPanel(t, page, "S-03", "#take", "later")
		click(t, page, "#batch-undo")
		waitValue(t, page, batchResult, "Restored 1 of 2.|Changed since, and left as it is: S-03")
		waitValue(t, page, shownNotes, "kim, TIME: later|kim, TIME: wrong list")
		awaitStored(t, two, "S-04", "[owner,note_log]", `[]`)
		lookAt(t, page, "undo-left")
	})
	t.Run("seven notes of a colleague, who is the owner", func(t *testing.T) {
		for i := range 7 {
			changeAs(t, two, "park", "/v1/deliveries/S-05/taken", fmt.Sprintf(`{"note":"call %d"}`, i))
		}
		d.Produce(d.RecordWith("S-05", "PICKED_UP", -1))
		awaitStored(t, one, "S-05", "[status,owner]", `["PICKED_UP","park"]`)
		inBatch(t, page, "#batch-claim", "wrong list", "Claimed 1 of 1.", "S-05")
		undoAll(t, page, 1)
		awaitStored(t, two, "S-05", "[owner,note_log.#.note]", `["park",["call 6","call 5","call 4","call 3","call 2","call 1","call 0"]]`)
	})
	t.Run("a takeover, a batch and a new status", func(t *testing.T) {
		changeAs(t, two, "park", "/v1/deliveries/S-06/taken", `{"note":"by park"}`)
		changeAs(t, two, "kim", "/v1/deliveries/S-06/taken", `{"from":"park"}`)
		waitValue(t, page, withoutTimes("#list [data-id=S-06] .taken"), "you · park, TIME: by park")
		inBatch(t, page, "#batch-claim", "wrong list", "Claimed 1 of 1.", "S-06")
		d.Produce(d.RecordWith("S-06", "PICKED_UP", -1))
		awaitStored(t, one, "S-06", "status", `"PICKED_UP"`)
		undoAll(t, page, 1)
		awaitStored(t, one, "S-06", "[taken,owner,"+storedNotes+"]", `["kim",[["park","by park"]]]`)
	})
	t.Run("a takeover is undone, although the response of Undo is lost", func(t *testing.T) {
		changeAs(t, two, "park", "/v1/deliveries/S-07/taken", `{"note":"by park"}`)
		waitValue(t, page, texts("#list [data-id=S-07] .taken"), "park by park")
		click(t, page, "#list [data-id=S-07] input")
		click(t, page, "#batch-take-over")
		click(t, page, "#handover-confirm")
		waitValue(t, page, batchResult, "Took over 1 of 1.")
		loseResponse(t, page, true)
		undoAll(t, page, 1)
		awaitStored(t, two, "S-07", "taken.[by,note]", `["park","by park"]`)
	})
	t.Run("a release without claims", func(t *testing.T) {
		inBatch(t, page, "#batch-release", "", "Released 0 of 2.|Nothing to release: S-09 S-08", "S-08", "S-09")
	})
	require.Empty(t, page.Problems())
}

func TestUndoCoversARepeatedPart(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	ids := produceStuck(d, 50)
	page := openQueue(t, r, "of-kim")
	waitText(t, page, "list-title", "Needs attention 50")

	// The service saves the first 20, and the page hears nothing of that.
	do(t, page, `const send = fetch;
		window.fetch = async (path, options) => {
			if (!String(path).startsWith("v1/batches")) return send(path, options);
			const body = JSON.parse(options.body ?? "null");
			if (body) await send(path, {...options, body: JSON.stringify({...body, deliveries: body.deliveries.slice(0, 20)})});
			if (body) window.fetch = send;
			throw new TypeError("Failed to fetch");
		};`)
	click(t, page, "#list thead input")
	inBatch(t, page, "#batch-claim", "depot closed", "Claimed 20 of 50.|The deliveries that are still selected were not saved.")
	waitValue(t, page, checkedIDs, strings.Join(ids[20:], ","))
	lookAt(t, page, "batch-part")
	click(t, page, "#batch-claim")
	waitValue(t, page, batchResult, "Claimed 50 of 50.")
	require.Len(t, claimsOf(t, r, "kim"), 50)

	undoAll(t, page, 50)
	require.Empty(t, claimsOf(t, r, "kim"))
}

func TestATypedNoteIsSavedWithEachAction(t *testing.T) {
	t.Parallel()
	onBothScreens(t, func(t *testing.T, fit func(*browser.Page) *browser.Page, look func(*browser.Page, string)) {
		d := harness.Install(t)
		r := d.Serve("one", "--stuck-after=5h", "--api-token-file="+d.WriteFile("tokens", "of-kim kim write,close\nof-park park write\n"))
		harness.AwaitReady(t, r)
		produceStuck(d, 5)
		page := fit(openQueue(t, r, "of-kim"))
		waitText(t, page, "list-title", "Needs attention 5")

		// Equal notes are several notes, and only their author withdraws them.
		changeAs(t, r, "park", "/v1/deliveries/S-01/taken", `{"note":"`+refund+`"}`)
		waitText(t, page, "list", refund)
		inPanel(t, page, "S-01", "#add-note", "no answer")
		waitText(t, page, "taken", "Claimed by park")
		fillIn(t, page, "#note", "no answer")
		click(t, page, "#take-over")
		click(t, page, "#handover-confirm")
		waitValue(t, page, valuesOf("#note"), "")
		inPanel(t, page, "S-01", "#take", "typo")
		waitValue(t, page, texts("#notes button"), "Withdraw|Withdraw|Withdraw")
		look(page, "notes")
		click(t, page, "#notes button")
		waitValue(t, page, shownNotes, "kim, TIME: no answer|kim, TIME: no answer|park, TIME: "+refund)

		inPanel(t, page, "S-01", "#give-back", "released in the panel")
		waitText(t, page, "taken", "Unclaimed")
		click(t, page, "#close")
		claimAs(t, r, "kim", "S-02")
		inBatch(t, page, "#batch-release", "released in the bar", "Released 1 of 1.", "S-02")
		awaitStored(t, r, "S-02", storedNotes, `[["kim","released in the bar"]]`)
		click(t, page, "#batch-close")

		// A draft waits in its row.
		click(t, page, "#list [data-id=S-03] button")
		fillIn(t, page, "#note", "a draft")
		click(t, page, "#next")
		waitValue(t, page, `document.getElementById("note").value`, "")
		click(t, page, `#alone-spans [value="1h"]`)
		waitText(t, page, "taken", "snoozed until")
		click(t, page, "#close")
		waitValue(t, page, `document.querySelector("#list [data-id=S-03]").innerText.includes("not saved: a draft")`, "true")
		waitValue(t, page, `document.querySelector("#list [data-id=S-04]").innerText.includes("snoozed until")`, "true")
		look(page, "draft")
		click(t, page, "#list [data-id=S-03] button")
		click(t, page, "#closing summary")
		fillIn(t, page, "#closing-status", "CANCELLED")
		fillIn(t, page, "#closing-reason", "duplicate")
		click(t, page, "#closing-send")
		awaitStored(t, r, "S-03", "[status,"+storedNotes+"]", `["CANCELLED",[["kim","a draft"]]]`)
		waitText(t, page, "standing", "Cancelled")
		inPanel(t, page, "S-03", "#add-note", "the customer has called")
		look(page, "closed-notes")
		click(t, page, "#close")

		// A note keeps the end of a snooze that is about to end.
		end := time.Now().Add(50 * time.Second).UTC().Format(time.RFC3339)
		changeAs(t, r, "kim", "/v1/deliveries/S-05/taken", `{"until":"`+end+`"}`)
		waitText(t, page, "whose", "Mine 2")
		inPanel(t, page, "S-05", "#take", "in the last minute")
		awaitStored(t, r, "S-05", "taken.until", `"`+end+`"`)
	})
}

func TestANoteOfTheBarOutlastsARefusedClaim(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	produceStuck(d, 1)
	page := openQueue(t, r, "of-kim")
	waitText(t, page, "list-title", "Needs attention 1")
	claimAs(t, r, "park", "S-01")
	waitText(t, page, "list", "park")
	click(t, page, "#list [data-id=S-01] input")
	fillIn(t, page, "#batch-note", "no answer")
	click(t, page, "#batch-claim")
	waitText(t, page, "batch-done", "Claimed 0 of 1.")

	click(t, page, "#batch-take-over")
	click(t, page, "#handover-confirm")

	awaitStored(t, r, "S-01", "[taken.by,"+storedNotes+"]", `["kim",[["kim","no answer"]]]`)
}

func TestThePanelFindsOutWhatWasSaved(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	produceStuck(d, 1)
	page := openQueue(t, r, "of-kim")
	click(t, page, "#list [data-id=S-01] button")
	state := texts("#taking-why") + ` + "|" + document.getElementById("note").value`

	for _, step := range []struct {
		arrives bool
		want    string
	}{{true, "|"}, {false, "Not saved: the service cannot save right now. Try again in a moment, and tell your platform team if this lasts.|no answer"}} {
		loseResponse(t, page, step.arrives)
		fillIn(t, page, "#note", "no answer")
		click(t, page, "#take")
		waitText(t, page, "taking-why", "No confirmation yet")
		waitValue(t, page, state, step.want)
		waitValue(t, page, shownNotes, "kim, TIME: no answer")
	}
}
