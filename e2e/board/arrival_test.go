//go:build e2e

package board_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const lockerProfile = `name: lockers
lifecycle:
  - {name: DELIVERING}
  - {name: IN_LOCKER, successful: true, labels: {en: In a locker, ko: 보관함 도착}}
  - {name: RETURNING}
  - {name: DELIVERED, terminal: true}
  - {name: RETURNED, terminal: true}
`

func TestTheBoardJudgesAPromiseAtTheArrival(t *testing.T) {
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "lockers.yaml")
	require.NoError(t, os.WriteFile(profile, []byte(lockerProfile), 0o600))
	s := startShift(t, "--profile="+profile)
	page := s.page
	zone, err := time.LoadLocation(zoneAtNoon())
	require.NoError(t, err)
	clock := func(minutes int) string { return s.MinutesOn(minutes).In(zone).Format("15:04") }
	promise := func(id string, minutes int) {
		s.Produce(s.RecordWith(id, "DELIVERING", -100, "promised_by", s.MinutesOn(minutes)))
	}
	for _, id := range []string{"waiting", "waiting-late", "collected", "collected-late", "sent-back", "refused", "overdue"} {
		promise(id, -60)
	}
	promise("early", 5)
	s.Produce(
		s.RecordWith("waiting", "IN_LOCKER", -70), s.RecordWith("early", "IN_LOCKER", -70),
		s.RecordWith("waiting-late", "IN_LOCKER", -30, "promised_by", s.MinutesOn(-20)),
		s.RecordWith("collected", "IN_LOCKER", -70), s.RecordWith("collected", "DELIVERED", -10),
		s.RecordWith("collected-late", "IN_LOCKER", -50), s.RecordWith("collected-late", "DELIVERED", -10),
		s.RecordWith("sent-back", "IN_LOCKER", -70), s.RecordWith("sent-back", "RETURNING", -10),
		s.RecordWith("refused", "RETURNING", -70),
		s.RecordWith("no-promise-1", "IN_LOCKER", -70), s.RecordWith("no-promise-2", "IN_LOCKER", -70))
	s.awaitCounted(t)

	t.Run("the rate and its coverage count arrivals", func(t *testing.T) {
		s.open(t, "kim", "")
		waitValue(t, page, texts("#promises .figure, #on-time"), "1|0|66.7% on time today\n75.0% had a promise")
		waitValue(t, page, listedIDs, "overdue")
	})
	t.Run("no arrived or returning delivery is overdue or at risk", func(t *testing.T) {
		s.open(t, "kim", "show=all&order=id")
		waitText(t, page, "list-title", "Live deliveries 8")
		waitValue(t, page, texts("#list tr:has(td.why span) .id button"), "overdue")
		waitValue(t, page, texts("#list :is([data-id=refused], [data-id=sent-back], [data-id=waiting-late]) .promise"),
			clock(-60)+"|on time "+clock(-60)+"|late "+clock(-60))
	})
	t.Run("the panel judges the first promise, and has the arrival", func(t *testing.T) {
		s.open(t, "kim", "show=all&delivery=waiting-late")
		waitText(t, page, "facts", "Promised"+clock(-20)+"First promised"+clock(-60)+", lateArrived"+clock(-30))
		waitValue(t, page, `document.querySelectorAll("#standing .why").length`, "0")
		s.look(t, "arrived")
	})
	t.Run("the late deliveries are live or closed", func(t *testing.T) {
		s.open(t, "kim", "")
		click(t, page, "#show-late")
		waitValue(t, page, `Array.from(document.querySelectorAll("#list :is(.id button, .age)"), (e) => e.innerText).join("|")`,
			"Delivery|Arrived|waiting-late|"+clock(-30)+"|collected-late|"+clock(-50))
		require.Equal(t, s.MinutesOn(-50).In(zone).Format(time.DateTime), savedCSV(t, page)["collected-late"]["Arrived"])
		s.look(t, "arrived-late")
	})
	require.Empty(t, page.Problems())
}
