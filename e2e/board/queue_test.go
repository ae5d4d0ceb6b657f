//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

const (
	openID    = `document.getElementById("delivery").checkVisibility() && document.getElementById("delivery-title").textContent`
	focusedID = `document.activeElement.closest("#list tr")?.dataset.id`
	// offered is the text of the button for new rows.
	offered = `((b) => b.checkVisibility() && b.textContent)(document.getElementById("fresh"))`
	// redIDs are the rows whose reason has the color of problems.
	redIDs = `Array.from(document.querySelectorAll("#list tbody tr")).filter((r) => getComputedStyle(r.querySelector(".why")).color === "rgb(179, 38, 30)").map((r) => r.dataset.id)`
	// amberIDs are those whose reason has the color of a risk.
	amberIDs = `Array.from(document.querySelectorAll("#list tbody tr")).filter((r) => getComputedStyle(r.querySelector(".why")).color === "rgb(138, 83, 0)").map((r) => r.dataset.id)`
	// checkedIDs are the selected rows.
	checkedIDs = `Array.from(document.querySelectorAll("#list tbody tr:has(:checked)"), (r) => r.dataset.id)`
	escape     = "\x1b"
)

// batchResult is the result of the last action on several deliveries, without times.
var batchResult = withoutTimes("#batch-done, #batch-failures li")

// serveQueue starts a replica at which a delivery is stuck after 5 hours in its status or, if it is delivering, 36 hours
// without an event, and at risk from 3 hours before its promise. No test lasts long enough to cross one of these.
func serveQueue(d *harness.Deployment, name string) *replica.Replica {
	d.T.Helper()
	r := d.Serve(name, harness.DeskFlags(d.T)[0], "--dimensions=region,service", "--stuck-after=5h", "--allowed-lateness=96h")
	harness.AwaitReady(d.T, r)
	d.MustRun([]string{"rules", "set", "at-risk-within", "all=3h"})
	d.MustRun([]string{"rules", "set", "stuck-after", "DELIVERING=10d"})
	d.MustRun([]string{"rules", "set", "silent-after", "DELIVERING=36h"})
	return r
}

// produceStuck produces the stuck deliveries S-01, S-02 and so on, in that order of urgency.
func produceStuck(d *harness.Deployment, n int, fields ...any) (ids []string) {
	d.T.Helper()
	for i := 1; i <= n; i++ {
		ids = append(ids, fmt.Sprintf("S-%02d", i))
		d.Produce(d.RecordWith(ids[i-1], "CREATED", -300-130, fields...), d.RecordWith(ids[i-1], "ASSIGNED", -300-70-i))
	}
	return ids
}

// refreshSooner is a script that has the lists refresh every two seconds instead of ten.
const refreshSooner = `{ const later = setTimeout; window.setTimeout = (f, ms) => later(f, ms > 5_000 && ms <= 10_000 ? 2_000 : ms); }`

// openQueue opens the board on a laptop, with a user's token, and with lists that refresh sooner.
func openQueue(t *testing.T, r *replica.Replica, token string) *browser.Page {
	t.Helper()
	page := openBoard(t, r, "")
	require.NoError(t, page.Size(1440, 900))
	require.NoError(t, page.Before(`sessionStorage.setItem("token", "`+token+`");`+refreshSooner+insist))
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&theme=light"))
	return page
}

func press(t *testing.T, page *browser.Page, keys string) {
	t.Helper()
	require.NoError(t, page.Type(keys))
}

// inNextFrame is a script that returns the middle of an element as the browser paints it. Between two frames, the board may not
// have scrolled yet to make up for a new line above the list. It scrolls in a ResizeObserver, and a newer observer runs after it.
const inNextFrame = `new Promise((resolve) => new ResizeObserver((_, observer) => {
	observer.disconnect();
	const b = document.querySelector(%q).getBoundingClientRect();
	resolve([b.x + b.width / 2, b.y + b.height / 2]);
}).observe(document.body))`

// middleOf returns the position of an element in the viewport.
func middleOf(t *testing.T, page *browser.Page, selector string) (x, y float64) {
	t.Helper()
	waitValue(t, page, fmt.Sprintf(`document.querySelector(%q)?.checkVisibility()`, selector), "true")
	at, err := browser.Eval[[]float64](page, fmt.Sprintf(inNextFrame, selector))
	require.NoError(t, err)
	return at[0], at[1]
}

// mouseClick clicks with the mouse, which unlike click moves the focus and hits only what is on top.
func mouseClick(t *testing.T, page *browser.Page, selector string, shift bool) {
	t.Helper()
	x, y := middleOf(t, page, selector)
	require.NoError(t, page.Click(x, y, shift))
}

// claimsOf returns a person's claims as the API has them: the ID, the note, and whether it is snoozed.
func claimsOf(t *testing.T, r *replica.Replica, who string) (claims []string) {
	t.Helper()
	code, body := harness.RequestAs(t, r, who, http.MethodGet, "/v1/deliveries?limit=500&taken_by="+who, "")
	require.Equal(t, http.StatusOK, code, body)
	for _, delivery := range body["deliveries"].([]any) {
		taken := delivery.(map[string]any)["taken"].(map[string]any)
		claims = append(claims, fmt.Sprintf("%s %q %v", delivery.(map[string]any)["delivery_id"], taken["note"], taken["until"] != nil))
	}
	return claims
}

// claimAs claims a delivery through the API. Kafka may be too slow for the first attempt.
func claimAs(t *testing.T, r *replica.Replica, who, id string) {
	t.Helper()
	harness.Eventually(t, who+" has claimed "+id, func() (string, bool) {
		code, body := harness.RequestAs(t, r, who, http.MethodPut, "/v1/deliveries/"+id+"/taken", `{}`)
		return fmt.Sprint(body), code == http.StatusOK
	})
}

func TestTheQueueOfTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	d.Produce(
		d.RecordWith("fine", "CREATED", -10, "promised_by", d.MinutesOn(600)),
		d.RecordWith("silent", "DELIVERING", -49*60-5),
		d.RecordWith("stuck", "CREATED", -300-130),
		d.RecordWith("late-stuck", "CREATED", -300-70, "promised_by", d.MinutesOn(-190)),
		d.RecordWith("late", "CREATED", -100, "promised_by", d.MinutesOn(-70), "region", "jeju"),
		d.RecordWith("risk", "CREATED", -10, "promised_by", d.MinutesOn(115), "region", "jeju"),
		d.RecordWith("risk-stuck", "CREATED", -300-70, "promised_by", d.MinutesOn(175)))
	const all = "risk-stuck,late,late-stuck,stuck,silent,risk"
	page := openQueue(t, r, "of-kim")
	waitValue(t, page, listedIDs, all)
	open := func(query string) { require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&theme=light"+query)) }

	t.Run("each once, the most urgent first, with its reasons", func(t *testing.T) {
		waitText(t, page, "list-title", "Needs attention 6")
		waitValue(t, page, texts("#list td.why")+`.replace(/ \d+ min/g, "")`, // the minutes depend on how long the test takes
			"due in 2 h stuck 1 h|overdue 1 h|overdue 3 h stuck 1 h|stuck 2 h|no scan for 2 d 1 h|due in 1 h")
		waitValue(t, page, redIDs, "risk-stuck,late,late-stuck,stuck,silent")
		waitValue(t, page, amberIDs, "risk")
	})
	t.Run("the API has the same list in pages", func(t *testing.T) {
		for query, want := range map[string]string{
			"&order=priority": all, "&order=priority&region=jeju": "late,risk",
			"": "risk-stuck,risk,late,late-stuck,stuck,silent", "&region=jeju": "risk,late", "&stuck=true": "risk-stuck,late-stuck,stuck,silent", "&search=LATE": "late,late-stuck",
		} {
			var ids []string
			for cursor := ""; ; {
				code, body := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/deliveries?attention=true&limit=2"+query+cursor, "")
				require.Equal(t, http.StatusOK, code, body)
				if cursor == "" {
					require.EqualValues(t, strings.Count(want, ",")+1, body["total"], query)
				}
				for _, delivery := range body["deliveries"].([]any) {
					ids = append(ids, delivery.(map[string]any)["delivery_id"].(string))
				}
				if body["next_cursor"] == nil {
					break
				}
				cursor = "&cursor=" + body["next_cursor"].(string)
			}
			require.Equal(t, want, strings.Join(ids, ","), query)
		}
		saved := savedCSV(t, page)
		require.Len(t, saved, 6)
		require.Equal(t, "no scan for 2 d 1 h", saved["silent"]["Reason"])
	})
	t.Run("released links", func(t *testing.T) {
		for query, want := range map[string]string{
			"&show=stuck": "late-stuck,risk-stuck,stuck,silent", "&order=excess": "silent,stuck,late-stuck,risk-stuck",
			"&show=overdue": "late,late-stuck", "&show=at_risk": "risk,risk-stuck",
		} {
			open(query)
			waitValue(t, page, listedIDs, want)
		}
	})
	t.Run("j goes on after a claim, a snooze and a note", func(t *testing.T) {
		open("&whose=nobody")
		waitValue(t, page, listedIDs, all)
		press(t, page, "jjt")
		waitText(t, page, "list-title", "Needs attention 5")
		press(t, page, "j")
		waitValue(t, page, openID, "late-stuck")
		press(t, page, "z")
		waitText(t, page, "list-title", "Needs attention 4")
		press(t, page, "jn<b>called</b>\rj")
		waitValue(t, page, openID, "silent")
		waitValue(t, page, redIDs, "risk-stuck,silent")
		waitValue(t, page, texts("#list [data-id=stuck] .taken"), "you <b>called</b>")
		waitValue(t, page, listedIDs, all)
		require.Equal(t, []string{`late "" false`, `late-stuck "" true`, `stuck "<b>called</b>" false`}, claimsOf(t, r, "kim"))
		press(t, page, "r")
		waitValue(t, page, listedIDs, "risk-stuck,silent,risk")
		waitValue(t, page, focusedID, "silent")
	})
	t.Run("several at once, of which somebody else has taken one", func(t *testing.T) {
		press(t, page, "*")
		waitValue(t, page, checkedIDs, "risk-stuck,silent,risk")
		claimAs(t, r, "park", "silent")
		waitValue(t, page, checkedIDs, "risk-stuck,risk") // it has left the list
		click(t, page, rowBox("silent"))
		press(t, page, "nstorm\r")
		waitValue(t, page, batchResult, "Claimed 2 of 3.|Not saved: claimed by park since TIME. silent")
		require.Subset(t, claimsOf(t, r, "kim"), []string{`risk-stuck "storm" false`, `risk "storm" false`})
		require.Equal(t, []string{`silent "" false`}, claimsOf(t, r, "park"))
		waitValue(t, page, redIDs, "")
	})
	t.Run("rows stay under the pointer, and new ones are offered", func(t *testing.T) {
		open("")
		const before = "risk-stuck,late,stuck,silent,risk,late-stuck" // the snoozed one is last
		waitValue(t, page, listedIDs, before)
		x, y := middleOf(t, page, "#list [data-id=stuck] .status")
		require.NoError(t, page.Point(x, y))
		d.Produce(d.RecordWith("risk", "FAILED", -1))
		for i := range 3 {
			d.Produce(d.RecordWith(fmt.Sprint("new-", i), "CREATED", -300-70, "promised_by", d.MinutesOn(100+i)))
		}
		waitValue(t, page, offered, "3 new")
		waitValue(t, page, texts("#list [data-id=risk] :is(.why, .status)"), "Failed|Failed")
		waitValue(t, page, listedIDs, before)
		waitValue(t, page, fmt.Sprintf(`document.elementFromPoint(%v, %v).closest("tr").dataset.id`, x, y), "stuck")
		mouseClick(t, page, "#fresh", false)
		waitValue(t, page, listedIDs, "new-0,new-1,new-2,risk-stuck,late,stuck,silent,late-stuck")
		waitValue(t, page, focusedID, "new-0")
	})
	require.Empty(t, page.Problems())
}

func TestSelectingOnTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	ids := produceStuck(d, 70)
	page := openQueue(t, r, "of-kim")
	waitText(t, page, "list-title", "Needs attention 70")
	box := func(id string) string { return "#list [data-id=" + id + "] input" }

	t.Run("a range by mouse is snoozed with one note", func(t *testing.T) {
		mouseClick(t, page, box("S-02"), false)
		mouseClick(t, page, box("S-05"), true)
		mouseClick(t, page, box("S-03"), false)
		waitValue(t, page, checkedIDs, "S-02,S-04,S-05")
		waitValue(t, page, openID, "false")
		mouseClick(t, page, "#batch-note", false)
		press(t, page, "depot closed")
		mouseClick(t, page, `#batch-spans [value="1h"]`, false)
		waitValue(t, page, batchResult, "Snoozed 3 of 3.")
		require.Equal(t, []string{`S-02 "depot closed" true`, `S-04 "depot closed" true`, `S-05 "depot closed" true`}, claimsOf(t, r, "kim"))
	})
	t.Run("a claim without a note keeps the own one, and a release leaves the claims of others", func(t *testing.T) {
		mouseClick(t, page, box("S-01"), false)
		mouseClick(t, page, box("S-02"), false)
		mouseClick(t, page, "#batch-claim", false)
		waitValue(t, page, batchResult, "Claimed 1 of 2.|Already yours: S-02")
		require.Equal(t, []string{`S-01 "" false`, `S-02 "depot closed" true`}, claimsOf(t, r, "kim")[:2])
		claimAs(t, r, "park", "S-03")
		mouseClick(t, page, box("S-01"), false)
		mouseClick(t, page, box("S-05"), true)
		mouseClick(t, page, "#batch-release", false)
		waitValue(t, page, batchResult, "Released 4 of 5.|Not saved: claimed by park since TIME. S-03")
		require.Empty(t, claimsOf(t, r, "kim"))
		mouseClick(t, page, "#batch-failures button", false)
		waitValue(t, page, openID, "S-03")
	})
	t.Run("a mistake is undone", func(t *testing.T) {
		mouseClick(t, page, "#batch-undo", false)
		waitValue(t, page, batchResult, "Restored 4 of 4.")
		before := []string{`S-01 "" false`, `S-02 "depot closed" true`, `S-04 "depot closed" true`, `S-05 "depot closed" true`}
		require.Equal(t, before, claimsOf(t, r, "kim"))
		waitText(t, page, "whose", "Mine 4")
		for _, id := range []string{"S-01", "S-02", "S-06"} {
			mouseClick(t, page, box(id), false)
		}
		press(t, page, "nwrong\t\t3h\r")
		waitValue(t, page, batchResult, "Snoozed 3 of 3.")
		waitText(t, page, "batch-end", "Until ")
		mouseClick(t, page, "#batch-undo", false)
		waitValue(t, page, batchResult, "Restored 3 of 3.")
		require.Equal(t, before, claimsOf(t, r, "kim"))
		waitValue(t, page, texts("#list [data-id=S-06] .taken"), "") // the wrong note is gone

		mouseClick(t, page, box("S-01"), false)
		mouseClick(t, page, box("S-05"), true)
		mouseClick(t, page, "#batch-release", false)
		waitText(t, page, "batch-done", "Released 4 of 5.")
	})
	t.Run("a release of an unclaimed delivery has nothing to undo", func(t *testing.T) {
		mouseClick(t, page, box("S-06"), false)
		mouseClick(t, page, "#batch-release", false)
		waitValue(t, page, batchResult, "Released 0 of 1.|Nothing to release: S-06")
		waitValue(t, page, `document.getElementById("batch-undo").hidden`, "true")
	})
	t.Run("an invalid time saves nothing, and keeps the selection and the note", func(t *testing.T) {
		mouseClick(t, page, box("S-06"), false)
		mouseClick(t, page, box("S-10"), true)
		press(t, page, "nkept\t\tsoon\r")
		waitText(t, page, "batch-failures", "the end time must be a time of day")
		waitValue(t, page, checkedIDs+`+document.getElementById("batch-note").value`, "S-06,S-07,S-08,S-09,S-10kept")
		require.Empty(t, claimsOf(t, r, "kim"))
		press(t, page, escape)
		waitValue(t, page, checkedIDs+`+document.getElementById("batch").checkVisibility()`, "false")
		waitValue(t, page, `document.getElementById("batch-note").value + document.getElementById("batch-until").value`, "")
	})
	t.Run("a key acts on no delivery but the one that was meant", func(t *testing.T) {
		mouseClick(t, page, "#list [data-id=S-01] button", false)
		mouseClick(t, page, box("S-05"), false)
		press(t, page, "nforgotten"+escape)
		mouseClick(t, page, box("S-05"), false)
		press(t, page, "t") // the panel has S-01, and the focus S-05
		waitValue(t, page, openID, "S-05")
		waitValue(t, page, `document.getElementById("batch-note").value`, "forgotten") // it waits for the next selection

		do(t, page, `const send = fetch, arrived = new Promise((resolve) => { window.arrive = resolve; });
			window.fetch = async (path, options) => { if (String(path).includes("v1/deliveries?")) await arrived; return send(path, options); };`)
		press(t, page, "s*t") // the rows are still those of the previous list
		waitValue(t, page, checkedIDs, "")
		do(t, page, `arrive();`)
		waitText(t, page, "list-title", "Stuck deliveries")
		press(t, page, "q")
		waitText(t, page, "list-title", "Needs attention")
		// A request that times out also ends the asking, but leaves no row to open.
		waitValue(t, page, `document.querySelector("#list:not(.asking) [data-id=S-01]") !== null`, "true")
		press(t, page, "j")
		waitValue(t, page, "Boolean("+openID+")", "true") // which holds the list for the next case
		require.Empty(t, claimsOf(t, r, "kim"))
	})
	t.Run("a held list goes on with its next page", func(t *testing.T) {
		d.Produce(d.RecordWith("urgent", "CREATED", -300-70, "promised_by", d.MinutesOn(100)))
		waitValue(t, page, offered, "1 new")
		waitValue(t, page, `(scrollTo(0, 1e6), `+listedIDs+")", strings.Join(ids, ","))
		waitValue(t, page, offered, "1 new")
	})
	t.Run("a warning that appears above moves no row", func(t *testing.T) {
		do(t, page, `scrollTo(0, 0)`)
		x, y := middleOf(t, page, "#list [data-id=S-04] .status")
		require.NoError(t, page.Point(x, y))
		for i := range 40 {
			d.Produce(d.RecordWith(fmt.Sprint("bad-", i), "CREATED", 0, "occurred_at", "yesterday"))
		}
		waitText(t, page, "state", "May be wrong")
		waitValue(t, page, fmt.Sprintf(`((b) => Math.abs(b.y + b.height / 2 - %v) < 2)(document.querySelector("#list [data-id=S-04]").getBoundingClientRect())`, y), "true")
	})
	t.Run("long IDs and names leave the claims in sight", func(t *testing.T) {
		const id = "5b3765d1-5a66-4050-8afd-104cf4539b3a"
		d.Produce(d.RecordWith(id, "PICKUP_REQUESTED", -300-200, "promised_by", d.MinutesOn(170), "region", "Gyeonggi-do Seongnam", "service", "courier-express"))
		wide := openQueue(t, r, "of-kim")
		mouseClick(t, wide, `#list [data-id="`+id+`"] button`, false)
		waitValue(t, wide, openID, id)
		waitValue(t, wide, `document.querySelector("#list td.taken").getBoundingClientRect().right <= document.getElementById("list-card").getBoundingClientRect().right`, "true")
		require.NoError(t, wide.Screenshot("long-ids"))
		d.Produce(d.RecordWith(id, "DELIVERED", -1))
		waitText(t, wide, "list-title", "Needs attention 71")
	})
	t.Run("who may only read selects nothing", func(t *testing.T) {
		reader := openQueue(t, r, "of-the-wall")
		waitText(t, reader, "list", "S-01")
		press(t, reader, "x*j")
		waitValue(t, reader, openID, "urgent")
		waitValue(t, reader, `document.querySelectorAll("#list input, #batch:not([hidden])").length`, "0")
	})
	require.Empty(t, page.Problems())
}

// Kim and Park work at the boards of two replicas, without a mouse, until nothing is unclaimed.
func TestAShiftByKeyboard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	one, two := serveQueue(d, "one"), serveQueue(d, "two")
	ids := produceStuck(d, 46, "service", "bike")
	kim, park := openQueue(t, one, "of-kim"), openQueue(t, two, "of-park")
	both := []*browser.Page{kim, park}
	for _, page := range both {
		waitText(t, page, "whose", "Unclaimed 46")
		press(t, page, "u")
		waitValue(t, page, `document.querySelector("#list:not(.asking)") && `+listedIDs, strings.Join(ids, ","))
	}

	t.Run("Enter in a note takes nothing from who was faster", func(t *testing.T) {
		press(t, park, "jnI will call")
		press(t, kim, "jt")
		waitText(t, park, "taken", "Claimed by kim")
		press(t, park, "\r")
		waitValue(t, park, `document.activeElement.textContent`, "Take over from kim")
		waitValue(t, park, texts("#list [data-id=S-01] .taken"), "kim")
		press(t, park, "j")
		waitValue(t, park, openID, "S-02")
	})
	t.Run("who has lost a race is told, also after going on", func(t *testing.T) {
		do(t, park, `const send = fetch, arrived = new Promise((resolve) => { window.arrive = resolve; });
			window.fetch = async (path, options) => { if (options.method === "PUT") await arrived; return send(path, options); };`)
		press(t, park, "tjzj") // without waiting for a response
		press(t, kim, "jnaddress wrong\r")
		waitText(t, kim, "taken", "Claimed by you")
		do(t, park, `arrive();`)
		waitValue(t, park, batchResult, "|Not saved: claimed by kim since TIME. S-02")
		waitText(t, kim, "list", "park snoozed until")
		waitValue(t, park, openID, "S-04")
		press(t, park, escape)
	})
	t.Run("both claim the same 40", func(t *testing.T) {
		press(t, kim, "jj")
		for _, page := range both {
			press(t, page, strings.Repeat("J", 39)+"nbike is down")
			waitValue(t, page, checkedIDs, strings.Join(ids[3:43], ","))
		}
		for _, page := range both {
			press(t, page, "\r")
		}
		var lost [2][]string
		for i, page := range both {
			result := waitText(t, page, "batch-done", "Claimed")
			var err error
			lost[i], err = browser.Eval[[]string](page, `Array.from(document.querySelectorAll("#batch-failures button"), (b) => b.textContent)`)
			require.NoError(t, err)
			require.Equal(t, fmt.Sprintf("Claimed %d of 40.", 40-len(lost[i])), result)
		}
		t.Logf("kim has lost %d, park %d", len(lost[0]), len(lost[1]))
		require.ElementsMatch(t, ids[3:43], append(lost[0], lost[1]...), "each has one winner, and the other is told")
		won := func(lostByOther []string, claims ...string) []string {
			for _, id := range lostByOther {
				claims = append(claims, id+` "bike is down" false`)
			}
			return claims
		}
		require.ElementsMatch(t, won(lost[1], `S-01 "" false`, `S-02 "address wrong" false`), claimsOf(t, one, "kim"))
		require.ElementsMatch(t, won(lost[0], `S-03 "" true`), claimsOf(t, two, "park"))
	})
	t.Run("the rest, and those that have arrived meanwhile", func(t *testing.T) {
		for i := range 3 {
			d.Produce(d.RecordWith(fmt.Sprint("new-", i), "CREATED", -10, "promised_by", d.MinutesOn(100+i)))
		}
		waitValue(t, kim, offered, "3 new")
		waitValue(t, kim, focusedID, "S-43")
		press(t, kim, escape+"jtjtjt")
		waitText(t, kim, "whose", "Unclaimed 3")
		press(t, kim, "rt") // claims the first new row, and does not release the open one
		waitValue(t, kim, listedIDs, "new-0,new-1,new-2")
		waitValue(t, kim, openID, "new-0")
		press(t, kim, "jxjxz")
		waitValue(t, kim, batchResult, "Snoozed 2 of 2.")
		waitText(t, park, "whose", "Unclaimed 0")
	})
	t.Run("at the end of the shift, Kim releases all", func(t *testing.T) {
		n := len(claimsOf(t, one, "kim"))
		press(t, kim, "m")
		waitValue(t, kim, `document.querySelectorAll("#list:not(.asking) tbody tr").length`, fmt.Sprint(n))
		press(t, kim, "*t")
		waitValue(t, kim, batchResult, fmt.Sprintf("Released %d of %[1]d.", n))
		require.Empty(t, claimsOf(t, one, "kim"))
		waitText(t, park, "whose", fmt.Sprint("Unclaimed ", n))
	})
	require.Empty(t, append(kim.Problems(), park.Problems()...))
}
