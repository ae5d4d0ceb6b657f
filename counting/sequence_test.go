package counting_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// step is an event with a sequence.
func step(number int64, name string, second float64) *model.Event {
	return event(name, second, sequence(number))
}

func sequenceSettings() *counting.Settings {
	s := rememberingSettings()
	s.OrderBy = counting.BySequence
	return s
}

// The allowed lateness is 5 seconds.
func TestSequencesDecideTheClosing(t *testing.T) {
	clockBehind := []*model.Event{step(1, "CREATED", 1), step(2, "DELIVERING", 11), step(3, "DELIVERED", 10)}
	after := func(later ...*model.Event) []*model.Event { return slices.Concat(clockBehind, later) }
	for name, c := range map[string]struct {
		received []*model.Event
		want     outline
	}{
		"a rating closes nothing": {after(step(4, "DELIVERED", 30)), outline{"DELIVERED", sec(1), sec(10)}},
		"a reused ID whose sequences restart": {
			after(step(4, "DELIVERED", 15.5), step(1, "CREATED", 16)), outline{"CREATED", sec(16), sec(16)},
		},
		"a reused ID whose sequences continue": {after(step(4, "CREATED", 16)), outline{"CREATED", sec(16), sec(16)}},
		"a reopening":                          {after(step(4, "RETURNING", 14)), outline{"RETURNING", sec(1), sec(14)}},
		"the clock is behind several steps": {
			[]*model.Event{step(1, "ASSIGNED", 11), step(2, "PICKED_UP", 12), step(3, "DELIVERING", 13), step(4, "DELIVERED", 10), step(5, "DELIVERED", 30)},
			outline{"DELIVERED", sec(10), sec(10)},
		},
		"a reopening whose clock is behind has no later reuse": {
			[]*model.Event{step(1, "CREATED", 1), step(2, "FAILED", 11), step(3, "RETURNING", 10), step(4, "RETURNED", 30)},
			outline{"RETURNED", sec(1), sec(30)},
		},
		"the lateness counts from the second closing": {
			[]*model.Event{step(1, "FAILED", 10), step(2, "DELIVERING", 14), step(3, "FAILED", 13), step(4, "RETURNING", 17)},
			outline{"RETURNING", sec(10), sec(17)},
		},
		"a live status begins with its first event": {
			[]*model.Event{step(1, "ASSIGNED", 11), step(2, "PICKED_UP", 10), step(3, "PICKED_UP", 30)},
			outline{"PICKED_UP", sec(10), sec(10)},
		},
		"a delayed event precedes the closing although a rating has followed": {
			[]*model.Event{step(3, "DELIVERED", 10), step(4, "DELIVERED", 30), step(2, "DELIVERING", 11)},
			outline{"DELIVERED", sec(10), sec(10)},
		},
		"the same with a rating within the allowed lateness": {
			[]*model.Event{step(3, "DELIVERED", 10), step(4, "DELIVERED", 14), step(2, "DELIVERING", 11)},
			outline{"DELIVERED", sec(10), sec(10)},
		},
		"sequences restart after a failed attempt, and a first event is lost": {
			[]*model.Event{step(5, "FAILED", 1), step(2, "ASSIGNED", 20), step(1, "CREATED", 40)},
			outline{"CREATED", sec(40), sec(40)},
		},
		"the same after a repeated failure": {
			[]*model.Event{step(1, "FAILED", 1), step(5, "FAILED", 2), step(2, "ASSIGNED", 20), step(1, "CREATED", 40)},
			outline{"CREATED", sec(40), sec(40)},
		},
		"sequences restart twice, and the first closing is lost": {
			[]*model.Event{step(7, "PICKED_UP", 1), step(1, "CREATED", 20), step(2, "DELIVERED", 21), step(1, "CREATED", 40)},
			outline{"CREATED", sec(40), sec(40)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.want, foldInOrderOf(counting.BySequence, c.received))
		})
	}
}

func TestASequenceCorrectsAClockErrorOfExactlyTheAllowedLateness(t *testing.T) {
	received := []*model.Event{step(1, "CREATED", 1), step(2, "DELIVERING", 15), step(3, "DELIVERED", 10), step(4, "DELIVERED", 30)}

	require.Equal(t, outline{"DELIVERED", sec(1), sec(10)}, foldInOrderOf(counting.BySequence, received))
}

func TestSequencesDecideWhetherAnEstimateFollowsARealClosing(t *testing.T) {
	estimated := func(e *model.Event) {
		at := time.Unix(0, e.OccurredAt)
		e.Correction = &model.Correction{Kind: model.CorrectionReconcile, By: "desk", AsOf: at, ClosedAt: at, Estimated: true}
	}
	for name, c := range map[string]struct {
		real     []*model.Event
		closedAt float64
	}{
		"the delivery was closed":   {[]*model.Event{step(1, "DELIVERING", 11), step(2, "DELIVERED", 10)}, 10},
		"the delivery was reopened": {[]*model.Event{step(1, "DELIVERED", 11), step(2, "RETURNING", 10)}, 13},
	} {
		t.Run(name, func(t *testing.T) {
			s, estimate := sequenceSettings(), event("DELIVERED", 13, sequence(2), estimated, hash(1))

			row := fold(s, estimate, c.real[0], c.real[1])

			require.Equal(t, status("DELIVERED"), row.Latest.Status)
			require.Equal(t, sec(c.closedAt), s.ClosedAt(row))
		})
	}
}

func TestATableWithoutKeptSequencesGivesARowAHistoryOnlyAtAContradiction(t *testing.T) {
	s := sequenceSettings()
	s.Lacks = counting.KeptSequences
	events := []*model.Event{step(1, "CREATED", 1), step(2, "DELIVERING", 9), step(3, "DELIVERED", 10), step(4, "DELIVERED", 12)}
	testtier.Check(t, func(t *rapid.T) {
		require.Empty(t, fold(s, rapid.Permutation(events).Draw(t, "received")...).History)
	})
}

// RETURNING is between two live steps by its time, but reopens the delivery by its sequence.
func TestAnEndingKeepsAStepThatFollowsAClosingByItsSequence(t *testing.T) {
	s := sequenceSettings()
	row := fold(s, step(3, "DELIVERED", 10), step(1, "PICKED_UP", 11), step(4, "RETURNING", 12), step(2, "DELIVERING", 13), step(5, "DELIVERED", 14))
	codec := s.NewEndingCodec()

	ending, err := codec.Decode(stored.AppendEnding(nil, 1, codec.Append(nil, row)), 1, model.None)

	require.NoError(t, err)
	require.Equal(t, sec(14), s.ClosedAt(row))
	require.Equal(t, sec(14), s.ClosedAt(ending))
}

// drawDelivery draws the events of a closed delivery in their true order, with clock errors of up to 15 seconds. They span
// less than 100 seconds, apart from a rating. No two have one time, and CREATED has the earliest.
func drawDelivery(t *rapid.T, firstSequence int64, begins float64) []*model.Event {
	statuses := rapid.SampledFrom([]string{"ASSIGNED", "DELIVERING", "DELIVERING", "DELIVERED", "DELIVERED", "FAILED"})
	names := append(rapid.SliceOfN(statuses, 1, 8).Draw(t, "statuses"), "DELIVERED")
	events := []*model.Event{step(firstSequence, "CREATED", begins)}
	for i, name := range names {
		clockError := rapid.SampledFrom([]float64{0, 0, -15, -7, 7, 15}).Draw(t, "clock error")
		events = append(events, step(firstSequence+int64(len(events)), name, begins+20+5.01*float64(i)+clockError))
	}
	return append(events, step(firstSequence+int64(len(events)), "DELIVERED", begins+250))
}

// trueOutline returns the outline of one delivery whose events are in their true order.
func trueOutline(events []*model.Event) outline {
	last := events[len(events)-1]
	want := outline{model.BuiltinLifecycle().Name(last.Status), events[0].OccurredAt, last.OccurredAt}
	for _, e := range slices.Backward(events) {
		if e.Status != last.Status {
			break
		}
		want.since = min(want.since, e.OccurredAt)
	}
	return want
}

// The expected values come from the order in which the events were drawn, and not from a model of the rules.
func TestPropertyClockErrorsDoNotChangeTheOrderOfSequences(t *testing.T) {
	s := sequenceSettings()
	s.Lateness = 100 * time.Second
	outlineOf := func(events []*model.Event) outline {
		row := fold(s, events...)
		return outline{s.Lifecycle.Name(row.Latest.Status), row.OpenedAt(), row.StatusSince()}
	}
	testtier.Check(t, func(t *rapid.T) {
		var all []*model.Event
		var want outline
		sequencesPerDelivery := rapid.SampledFrom([]int64{0, 20}).Draw(t, "sequences per delivery") // with 0, they restart
		for n := range rapid.Int64Range(1, 3).Draw(t, "deliveries") {
			events := drawDelivery(t, 1+n*sequencesPerDelivery, 300*float64(n))
			for i, e := range events {
				all, want = append(all, e), trueOutline(events[:i+1])
				require.Equal(t, want, outlineOf(all), "after %d events in their true order", len(all))
			}
		}

		require.Equal(t, want, outlineOf(rapid.Permutation(all).Draw(t, "received")))
	})
}

// If only PICKED_UP kept its sequence, it would follow the closing, and be overruled.
func TestAnEndingKeepsTheSequencesOfATieWithAProtectedClosing(t *testing.T) {
	s := settingsWith(t, "protect: {DELIVERED: 1s}")
	s.Lateness, s.Dimensions = 5*time.Second, []model.Dimension{model.Region}
	in := func(e *model.Event, region string) *model.Event {
		e.Dimensions[model.Region] = region
		return e
	}
	row := fold(s, in(step(1, "FAILED", 1), "north"), in(step(2, "PICKED_UP", 10), "south"), step(3, "DELIVERED", 10), step(4, "DELIVERED", 12))
	codec := s.NewEndingCodec()

	ending, err := codec.Decode(stored.AppendEnding(nil, 1, codec.Append(nil, row)), 1, model.None)

	require.NoError(t, err)
	require.Equal(t, "south", row.Dimensions[model.Region].Value)
	require.Equal(t, "south", ending.Dimensions[model.Region].Value)
}
