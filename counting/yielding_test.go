package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestWhatReconcileStatesAboutALiveDelivery(t *testing.T) {
	s := &counting.Settings{Lifecycle: model.BuiltinLifecycle(), Lateness: time.Hour, RememberEndings: time.Hour}
	at := func(second float64) time.Time { return time.Unix(0, sec(second)).UTC() }
	marked := func(name string, second float64, mark *model.Correction) *model.Event {
		e := &model.Event{DeliveryID: "a", Status: status(name), OccurredAt: sec(second), Correction: mark}
		e.Hash = s.Lifecycle.HashEvent(e)
		return e
	}
	sent := func(name string, second float64) *model.Event { return marked(name, second, nil) }
	repeat := func(second float64, since time.Time) *model.Event {
		return marked("ASSIGNED", second, &model.Correction{Kind: model.CorrectionReconcile, By: "job", Reason: "r", AsOf: at(second + 50), LastEventAt: at(10), Since: since})
	}
	night1, night2 := repeat(100, time.Time{}), repeat(200, time.Time{})
	deleted := marked("CANCELLED", 20, &model.Correction{Kind: model.CorrectionDelete, By: "db", Reason: "r", AsOf: at(20), DeletedRow: model.DeletedComplete})
	for name, c := range map[string]struct {
		events []*model.Event
		status string
		since  float64
	}{
		"a repeat keeps the status":                    {[]*model.Event{night1, sent("CREATED", 5)}, "ASSIGNED", 10},
		"a repeat yields to a delayed status":          {[]*model.Event{night1, sent("PICKED_UP", 20)}, "PICKED_UP", 20},
		"the repeats of two nights yield to a closing": {[]*model.Event{night1, night2, sent("DELIVERED", 20)}, "DELIVERED", 20},
		"a repeat yields to a delayed delete":          {[]*model.Event{night1, deleted}, "CANCELLED", 20},
		"a real return to the status counts":           {[]*model.Event{night1, sent("PICKED_UP", 20), sent("ASSIGNED", 30)}, "ASSIGNED", 30},
		"a later start of the status":                  {[]*model.Event{repeat(100, at(90))}, "ASSIGNED", 90},
		"an earlier start of the status":               {[]*model.Event{sent("CREATED", 5), repeat(100, at(2))}, "ASSIGNED", 2},
		"a stated start outlasts a real repeat":        {[]*model.Event{repeat(100, at(90)), sent("ASSIGNED", 150)}, "ASSIGNED", 90},
		"a stated start ends with its stay":            {[]*model.Event{repeat(100, at(90)), sent("PICKED_UP", 150), sent("ASSIGNED", 160)}, "ASSIGNED", 160},
	} {
		t.Run(name, func(t *testing.T) {
			testtier.Check(t, func(t *rapid.T) {
				row := fold(s, rapid.Permutation(append(c.events, sent("ASSIGNED", 10))).Draw(t, "order")...)

				require.Equal(t, c.status, s.Lifecycle.Name(row.Latest.Status))
				require.Equal(t, sec(c.since), row.StatusSince())
			})
		})
	}
}

// A producer that sends whole seconds orders the events of one second by their sequences.
func TestAnEstimatedClosingAfterTwoEventsOfOneTime(t *testing.T) {
	estimate := event("DELIVERED", 12, sequence(2), hash(1), func(e *model.Event) {
		e.Correction = &model.Correction{
			Kind: model.CorrectionReconcile, By: "job", Reason: "r", AsOf: time.Unix(0, sec(100)).UTC(),
		}
	})
	for name, c := range map[string]struct {
		first, second string
		latest        float64
	}{
		"closes a delivery that was reopened":    {"DELIVERED", "PICKED_UP", 12},
		"yields to the real closing":             {"PICKED_UP", "DELIVERED", 10},
		"yields to an outcome with a lower rank": {"FAILED", "DELIVERED", 10},
	} {
		t.Run(name, func(t *testing.T) {
			events := []*model.Event{event(c.first, 10, sequence(1)), event(c.second, 10, sequence(2)), estimate}
			testtier.Check(t, func(t *rapid.T) {
				s := rememberingSettings()
				s.OrderBy = rapid.SampledFrom([]counting.Order{counting.ByEventTime, counting.BySequence}).Draw(t, "order")

				row := fold(s, rapid.Permutation(events).Draw(t, "received")...)

				require.Equal(t, status("DELIVERED"), row.Latest.Status)
				require.Equal(t, sec(c.latest), row.Latest.OccurredAt)
			})
		})
	}
}

func TestAnEstimatedClosingYieldsToAClosingThatWinsByTheTerminalSkew(t *testing.T) {
	s := rememberingSettings()
	s.TerminalSkew = time.Second
	estimate := event("DELIVERED", 12, sequence(2), hash(1), func(e *model.Event) {
		e.Correction = &model.Correction{
			Kind: model.CorrectionReconcile, By: "job", Reason: "r", AsOf: time.Unix(0, sec(100)).UTC(),
		}
	})

	row := fold(s, event("DELIVERED", 10, sequence(1)), event("PICKED_UP", 10, sequence(2)), estimate)

	require.Equal(t, status("DELIVERED"), row.Latest.Status)
	require.Equal(t, sec(10), row.Latest.OccurredAt)
	require.Empty(t, row.Corrections)
}

// A closing by hand that a real event has superseded interrupts nothing, however often it was made.
func TestARepeatedOutcomeKeepsItsTimeAfterTwoSupersededClosings(t *testing.T) {
	byHand := func(e *model.Event) {
		e.Correction = &model.Correction{Kind: model.CorrectionClose, By: "desk", Reason: "r", AsOf: time.Unix(0, e.OccurredAt).UTC()}
	}

	row := fold(rememberingSettings(),
		event("CANCELLED", 10), event("FAILED", 11, hash(1), byHand), event("FAILED", 12, hash(2), byHand), event("CANCELLED", 13))

	require.Equal(t, status("CANCELLED"), row.Latest.Status)
	require.Equal(t, sec(10), row.StatusSince())
}
