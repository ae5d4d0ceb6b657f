//go:build e2e

package board_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

// hideTab makes the page believe that its tab is in the background.
const hideTab = `Object.defineProperty(document, "hidden", {value: true, configurable: true}); document.dispatchEvent(new Event("visibilitychange"));`

// The window of closed deliveries does not reach midnight, and the browser is three hours behind the service.
func TestTheBoardShowsNothingFalse(t *testing.T) {
	t.Parallel()
	abroad := zoneAt(time.Now(), 9)
	s := startShift(t, "--allowed-lateness=3h", "--time-zone="+zoneAtNoon())
	page, r := s.page, s.replica
	require.NoError(t, page.Zone(abroad))
	closeLate := func(id string, minutes int) {
		s.Produce(s.RecordWith(id, "DELIVERED", minutes, "region", "seoul", "service", "bike", "promised_by", s.MinutesOn(minutes-10)))
	}
	closeLate("late-earlier", -300)
	s.Produce(s.RecordWith("D-1", "DELIVERING", -40), s.RecordWith("upper", "CREATED", -60, "region", "Seoul"), s.RecordWith("lower", "CREATED", -60, "region", "seoul"))
	closeLate("late", -45)
	s.awaitCounted(t)
	const entries = "#timeline li > :is(:first-child, .correction)"

	t.Run("a closing by hand says when the person acted", func(t *testing.T) {
		s.open(t, "kim", "delivery=D-1")
		closeByHand(t, page, "FAILED", "lost in the depot")
		waitText(t, page, "timeline", "lost in the depot")
		acted, err := browser.Eval[string](page, `fetch("v1/deliveries/D-1", {headers: {Authorization: "Bearer of-kim"}})
			.then((response) => response.json()).then((d) => new Date(d.correction.as_of).toTimeString().slice(0, 5))`)
		require.NoError(t, err)
		waitValue(t, page, texts(entries), "Delivering|Failed|Closed by hand by kim at "+acted+": lost in the depot")
	})
	t.Run("a closing by hand does not label a courier's failure", func(t *testing.T) {
		const reopened = "Delivering|Failed|Closed by hand by kim at TIME: lost in the depot"
		s.Produce(s.RecordWith("D-1", "DELIVERING", -20))
		s.open(t, "kim", "delivery=D-1")
		waitValue(t, page, withoutTimes(entries), reopened)
		// The closing no longer interrupts the stay during which it was made.
		waitValue(t, page, texts("#timeline :is(.current, .superseded) > :first-child"), "Delivering|Failed")
		s.look(t, "reopened")
		s.Produce(s.RecordWith("D-1", "FAILED", -10))
		waitValue(t, page, withoutTimes(entries), reopened+"|Delivering|Failed")
		s.look(t, "superseded-closing")
	})
	t.Run("times name their zone if the service has another", func(t *testing.T) {
		s.open(t, "kim", "delivery=lower")
		waitValue(t, page, texts(":is(header, #delivery) [data-zone]"), "Times in "+abroad+"|Times in "+abroad)
	})
	t.Run("the wall names the deliveries without a region", func(t *testing.T) {
		s.open(t, "kim", "wall=1&region=")
		waitValue(t, page, texts("#of"), "no region")
	})
	t.Run("the on-time rate of two filters lists its late deliveries", func(t *testing.T) {
		s.open(t, "kim", "region=seoul&service=bike")
		waitValue(t, page, withoutTimes("#show-late")+`.split(" (")[0]`, "0.0% on time since TIME")
		click(t, page, "#show-late")
		waitValue(t, page, texts("#list-title")+` + "|" + `+listedIDs, "Late deliveries 1|late")
	})
	t.Run("a threshold ignores the letter case of a region", func(t *testing.T) {
		changeAs(t, r, "kim", "/v1/rules/stuck-after/CREATED?region=seoul", `{"after":"10m"}`)
		s.open(t, "kim", "show=stuck&order=id")
		waitValue(t, page, listedIDs, "lower,upper")
	})
	t.Run("an alarm in the background says that it is blind", func(t *testing.T) {
		require.NoError(t, page.Allow("notifications"))
		s.open(t, "kim", "alarm=5")
		waitValue(t, page, "document.title", "2 stuck · Deliveries now")
		do(t, page, hideTab+`window.notified = [];
			window.Notification = class extends Notification { constructor(...all) { super(...all); notified.push(this.title + ": " + this.body); } };
			window.failing = /v1/;`)
		// A response that is under way can still renew the list, so the clock goes on.
		waitValue(t, page, "("+passTime(5)+", document.title)", "Not current · Deliveries now")
		waitValue(t, page, "notified", "The board is not current, so the alarm can miss stuck deliveries: the service has an error")
		do(t, page, `window.failing = null;`)
		waitValue(t, page, `[document.title, notified.length]`, "2 stuck · Deliveries now,1")
	})
	t.Run("rejected events", func(t *testing.T) { testRejectedEventsAfterAnAcknowledgment(t, s) })
	require.Empty(t, page.Problems())
}

func testRejectedEventsAfterAnAcknowledgment(t *testing.T, s *shift) {
	t.Helper()
	reject := func(prefix string, n int) {
		for i := range n {
			s.Produce(s.RecordWith(fmt.Sprint(prefix, i), "", -1, "status", nil, "state", "CREATED"))
		}
	}
	s.open(t, "kim", "")
	reject("acknowledged-", 5)
	waitText(t, s.page, "meanings", "5 events were rejected")
	t.Run("the repair names the flag that it needs", func(t *testing.T) {
		waitText(t, s.page, "repairs", "map them with --profile; restart with --accept-new-meaning; then run deliverystat reread")
	})
	t.Run("an acknowledgment keeps covering its events", func(t *testing.T) {
		s.MustRun([]string{"warnings", "acknowledge", "events_refused"})
		waitValue(t, s.page, texts("#state"), "Current")
		reject("later-", 4)
		waitValue(t, s.page, texts("#rejected, #meanings li"), "· 9 rejected events, 4 of them in the warning below|4 events were rejected. Deliveries may be missing or out of date")

		var repaired []string
		for _, letter := range harness.Lines(s.Run([]string{"dead-letters", "list"}, "--output=json").Stdout) {
			if strings.Contains(letter, "later-") {
				repaired = append(repaired, strings.NewReplacer(`\"state\"`, `\"status\"`, `,\"status\":null`, "").Replace(letter))
			}
		}
		s.MustRun([]string{"dead-letters", "replay"}, "--from="+s.WriteFile("repaired.jsonl", strings.Join(repaired, "\n")))
		waitValue(t, s.page, texts("#state, #rejected"), "Current|· 5 rejected events")
		require.Contains(t, s.Run([]string{"warnings", "list"}).Stdout, "warning events_refused (acknowledged by")
	})
}
