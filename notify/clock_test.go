package notify_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/notify"
)

func TestOnlyARoundWithAKnownLagAndWithoutAPauseAdvancesTheClock(t *testing.T) {
	w := enabled(t)
	w.staleness = -1
	w.expect(10 * time.Minute)
	w.staleness = time.Second
	w.expect(10 * time.Minute)
	require.Equal(t, noon.Add(-delay), w.state.Clock())

	w.facts = func(f *notify.Facts) { f.UnreadSources = []string{"partner"} }
	w.expect(time.Minute)
	w.facts = nil
	w.expect(time.Minute)
	require.Equal(t, noon.Add(-delay), w.state.Clock(), "the round before the pause did not know of the new source")

	w.expect(time.Minute)
	require.Equal(t, minute(22).Add(-delay), w.state.Clock())
}

func TestAnEventThatTheClockHasPassedIsBackdatedOnceTheTableHasCaughtUp(t *testing.T) {
	w := enabled(t)
	w.expect(2 * time.Hour)
	w.staleness = 3 * time.Second
	w.event("very late", "CREATED", time.Hour)

	w.expect(2 * time.Second)
	w.expect(2 * time.Second)
	w.expect(2*time.Second, "very late stuck raised time_in_status backdated")
}

func TestEachNewSourceHasItsOwnHour(t *testing.T) {
	w := enabled(t)
	w.facts = func(f *notify.Facts) { f.UnreadSources = []string{"first"} }
	w.expect(0)
	w.facts = func(f *notify.Facts) { f.UnreadSources = []string{"first", "second"} }
	w.expect(40 * time.Minute)
	require.Equal(t, notify.Pause{Cause: "new_source", Topic: "first"}, w.state.Paused())
	w.expect(40 * time.Minute)
	require.Equal(t, notify.Pause{Cause: "new_source", Topic: "second"}, w.state.Paused())
}

func TestAPauseNamesItsRemedy(t *testing.T) {
	t.Parallel()
	for pause, remedy := range map[notify.Pause]string{
		{Cause: "profile_changed"}:                "deliverystat reread",
		{Cause: "new_source", Topic: "orders"}:    "the new source orders",
		{Cause: "source_behind", Topic: "orders"}: "acknowledge source_silent orders",
		{Cause: "backlog", Topic: "orders"}:       "unread records of topic orders",
		{Cause: "backlog"}:                        "the lag of the processors",
	} {
		require.Contains(t, pause.String(), remedy)
	}
}
