package notify_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
)

func TestOnlyADeliveryWhoseLastEventIsBeforeAGapIsNotSafe(t *testing.T) {
	w := enabled(t)
	w.event("before", "CREATED", 0)
	w.event("reconciled", "CREATED", 0)
	w.expect(20 * time.Minute)
	w.facts = func(f *notify.Facts) {
		f.Doubts = []warnings.Doubt{{Type: "source_gap", From: noon.Add(time.Minute), To: noon.Add(15 * time.Minute)}}
	}
	w.event("after", "CREATED", 0)
	w.rows["reconciled"].Correction = &model.Correction{Kind: model.CorrectionReconcile, AsOf: w.now}
	w.expect(40*time.Minute, "after stuck raised time_in_status", "before stuck raised time_in_status unsafe", "reconciled stuck raised time_in_status")

	w.facts = nil
	w.restart()
	w.event("before", "DELIVERED", 0)
	w.expect(time.Second, "before stuck cleared closed unsafe")
}

func TestNothingIsRaisedBetweenAChangedProfileAndItsReread(t *testing.T) {
	w := enabled(t)
	w.event("in rejected events", "CREATED", 0)
	w.event("stuck", "CREATED", 0)
	w.facts = func(f *notify.Facts) { f.ProfileChangedAt = noon }
	w.expect(40 * time.Minute)
	w.event("half corrected", "CREATED", 5*time.Hour)
	w.expect(10 * time.Minute)
	require.Equal(t, notify.Pause{Cause: "profile_changed"}, w.state.Paused())

	w.event("in rejected events", "DELIVERED", 30*time.Minute)
	w.event("half corrected", "DELIVERED", 4*time.Hour)
	w.facts = nil
	w.expect(time.Second, "stuck stuck raised time_in_status")
}

func TestAPauseLastsAnHourAlsoAcrossAFailover(t *testing.T) {
	t.Parallel()
	for name, facts := range map[string]func(*notify.Facts){
		"a profile that keeps changing": func(f *notify.Facts) { f.ProfileChangedAt = f.Now },
		"a new source":                  func(f *notify.Facts) { f.UnreadSources = []string{"partner"} },
	} {
		t.Run(name, func(t *testing.T) {
			w := enabled(t)
			w.event("D-1", "CREATED", 0)
			w.facts = facts
			w.expect(time.Minute)
			w.restart()
			w.expect(59 * time.Minute)
			w.expect(time.Minute, "D-1 stuck raised time_in_status unsafe")
			require.Zero(t, w.state.Paused())
		})
	}
}

func TestTheHistoryOfANewSourceRaisesNothing(t *testing.T) {
	w := enabled(t)
	w.event("stuck", "CREATED", 0)
	w.expect(30 * time.Minute)
	w.staleness = time.Second
	w.event("history", "CREATED", 48*time.Hour) // the rows have it before the counts name its source
	w.expect(2 * time.Second)
	w.facts = func(f *notify.Facts) { f.UnreadSources = []string{"partner"} }
	w.expect(5 * time.Minute)
	require.Equal(t, notify.Pause{Cause: "new_source", Topic: "partner"}, w.state.Paused())

	w.event("history", "DELIVERED", 47*time.Hour)
	w.facts = func(f *notify.Facts) { f.ReadSources = []string{"partner"} }
	w.expect(2 * time.Second)
	w.expect(2*time.Second, "stuck stuck raised time_in_status")
}

func TestASourceThatWasReadBeforeHoldsTheClockForAsLongAsItIsUnread(t *testing.T) {
	w := enabled(t)
	w.facts = func(f *notify.Facts) { f.ReadSources = []string{"orders"} }
	w.expect(time.Minute)
	w.event("D-1", "CREATED", 0)
	w.restart()
	w.facts = func(f *notify.Facts) { f.UnreadSources = []string{"orders"} }
	w.expect(time.Minute)
	w.expect(3 * time.Hour)
	require.Equal(t, noon, w.state.Clock())
}

func TestARevisedPromiseWithinTheMarginDoesNotClearAtRisk(t *testing.T) {
	w := enabled(t)
	d := w.event("D-1", "PICKED_UP", 0)
	w.promise(d, 5*time.Minute)
	w.expect(80*time.Second, "D-1 at_risk raised promise_near")
	w.promise(w.event("D-1", "PICKED_UP", 0), 585*time.Second)
	for range 30 {
		w.expect(2 * time.Second)
	}
	w.expect(10*time.Minute, "D-1 at_risk cleared overdue", "D-1 overdue raised promise_passed")
}
