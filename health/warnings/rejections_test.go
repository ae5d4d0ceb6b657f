package warnings_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
	"deliverystat/health/healthtest"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// rejecting is a deployment whose operator has acknowledged five rejected events.
type rejecting struct {
	*healthtest.Deployment

	t       *testing.T
	now     time.Time
	desk    *desk.State
	earlier []string // the tickets of those events
}

func acknowledgeFive(t *testing.T) *rejecting {
	t.Helper()
	r := &rejecting{Deployment: healthtest.New(t), t: t, now: time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC), desk: &desk.State{}}
	r.earlier = r.Reject("", r.now, model.MissingField, 5)
	r.acknowledge()
	require.Empty(t, r.warned())
	return r
}

func (r *rejecting) facts() *warnings.Facts {
	r.now = r.now.Add(time.Minute)
	return &warnings.Facts{Counts: r.Commit(r.now), Now: r.now, Acknowledged: func(in *model.Incident) bool { return r.desk.Acknowledgment(in) != nil }}
}

func (r *rejecting) acknowledge() {
	f := r.facts()
	records := r.desk.Acknowledge(desk.Acknowledgment{By: "on-call"}, warnings.IncidentsOf(f, warnings.EventsRefused), warnings.Incidents(f))
	records[0].Offset = r.desk.Next
	var err error
	r.desk, err = r.desk.Apply(records, r.desk.Next+1)
	require.NoError(r.t, err)
}

func (r *rejecting) warned() (all []string) {
	for _, w := range warnings.OfRejections(r.facts()) {
		all = append(all, fmt.Sprint(w.Reason, " ", w.Count))
	}
	return all
}

func TestAWarningCountsOnlyTheRejectedEventsAfterAnAcknowledgment(t *testing.T) {
	t.Parallel()
	for _, reason := range []model.Reason{model.MissingField, model.InvalidTime} {
		r := acknowledgeFive(t)

		later := r.Reject("", r.now, reason, 4)
		require.Equal(t, []string{string(reason) + " 4"}, r.warned())
		r.Restart(r.now)
		r.Settle(r.now, later)
		require.Empty(t, r.warned(), reason)
	}
}

func TestASecondAcknowledgmentCoversAllRejectedEvents(t *testing.T) {
	t.Parallel()
	r := acknowledgeFive(t)
	r.Reject("", r.now, model.MissingField, 4)
	r.acknowledge()

	r.Reject("", r.now, model.MissingField, 3)

	require.Equal(t, []string{"missing_field 3"}, r.warned())
}

func TestAnAcknowledgmentDoesNotPassFromCountedEventsToLaterOnes(t *testing.T) {
	t.Parallel()
	for _, n := range []int{3, 5, 7} {
		r := acknowledgeFive(t)
		r.Settle(r.now, r.earlier)
		require.Empty(t, r.warned())

		r.Reject("", r.now, model.MissingField, n)

		require.Equal(t, []string{fmt.Sprint("missing_field ", n)}, r.warned())
	}
}
