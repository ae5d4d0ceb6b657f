package processors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
)

// A record of an evicted delivery makes its deferred summary due at once. The evicted row cannot record that its summary was
// written, so the tombstone must commit with the summary. Otherwise a recovery finds the row and writes the summary again.
func TestACrashRepeatsNoSummaryOfAnEvictedDelivery(t *testing.T) {
	for name, tt := range map[string]struct {
		settings *counting.Settings
		record   fakeRecord // of delivery a, after its eviction
		status   string     // of delivery a in the end; "" if it has no row
	}{
		"after a late event": {
			settings: rememberingSettings(),
			record:   wire("a", "ASSIGNED", 1.5).arriving(200),
		},
		"after a late event, in a table without endings": {
			settings: withoutEndings(rememberingSettings()),
			record:   wire("a", "ASSIGNED", 1.5).arriving(200),
		},
		"after a replacement that changes nothing": {
			settings: rememberingSettings(),
			record:   replacing([]float64{2}),
		},
		"after an event that begins a new row": {
			settings: rememberingSettings(),
			record:   wire("a", "CREATED", 200),
			status:   "CREATED",
		},
	} {
		t.Run(name, func(t *testing.T) {
			tt.settings.AbandonAfter = 20 * time.Second
			f := newFirstStage(t, tt.settings, wire("first", "CREATED", 1), wire("a", "CREATED", 2))
			f.cfg.DeletesPerEpoch, f.cfg.SummariesPerEpoch = 1, 1 // the delivery "first" uses up both limits
			f.assign()
			f.drain()

			// Second 200 abandons both deliveries, and evicts them.
			f.produce(wire("clock", "CREATED", 200), tt.record)
			f.step(2)
			require.Equal(t, []string{"ABANDONED"}, f.outcomesOfA(), "before the crash")
			f.crash()
			f.drain()

			require.Equal(t, []string{"ABANDONED"}, f.outcomesOfA(), "a recovery repeats the summary")
			require.Len(t, f.summaries()["first"], 1)
			require.Equal(t, tt.status, f.statuses()["a"])
			require.ElementsMatch(t, sortedKeys(f.deliveries()), f.rowKeys(), "each evicted row has its tombstone")
			require.EqualValues(t, len(f.rowKeys()), f.checkpointRow().Rows)
		})
	}
}

func withoutEndings(s *counting.Settings) *counting.Settings {
	s.RememberEndings = 0
	return s
}

// In a steady backlog, each epoch evicts as many deliveries as it adds. Tombstones that lagged behind would keep
// all evicted deliveries in memory until the backlog ends.
func TestTombstonesKeepPaceWithLargeEpochs(t *testing.T) {
	const perEpoch = 6_000
	f := newFirstStage(t, shortSettings())
	f.assign()
	for epoch := range 2 {
		for i := range perEpoch {
			f.produce(wire(fmt.Sprintf("d%d-%d", epoch, i), "DELIVERED", float64(100*epoch)))
		}
		f.step(perEpoch)
	}

	require.Equal(t, perEpoch, len(f.rowKeys()), "only the deliveries of the second epoch have a row") //nolint:testifylint // Len would print them all
}

func TestTheSummariesOfAbandonedDeliveriesKeepPaceWithLargeEpochs(t *testing.T) {
	const abandoned, perEpoch = 600, 6_000
	s := rememberingSettings()
	s.AbandonAfter = 20 * time.Second
	f := newFirstStage(t, s)
	f.assign()
	for epoch, deliveries := range []int{abandoned, perEpoch} {
		for i := range deliveries {
			f.produce(wire(fmt.Sprintf("d%d-%d", epoch, i), "CREATED", float64(30*epoch)))
		}
		f.step(deliveries)
	}

	require.Equal(t, abandoned, len(f.summaries())) //nolint:testifylint // Len would print them all
}
