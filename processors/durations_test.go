package processors_test

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors"
)

// observed returns the number of observations and their sum in milliseconds, by status.
func observed(t require.TestingT, reg *prometheus.Registry) map[string][2]int64 {
	families, err := reg.Gather()
	require.NoError(t, err)
	out := map[string][2]int64{}
	for _, family := range families {
		kind, ok := strings.CutSuffix(strings.TrimPrefix(family.GetName(), "deliverystat_"), "_duration_seconds")
		for _, m := range family.GetMetric() {
			if h := m.GetHistogram(); ok && h.GetSampleCount() > 0 {
				out[kind+" "+m.GetLabel()[0].GetValue()] = [2]int64{int64(h.GetSampleCount()), int64(h.GetSampleSum()*1000 + 0.5)}
			}
		}
	}
	return out
}

func TestDurationsAreObservedAtCommitByEventTime(t *testing.T) {
	f, reg := metered(t, shortSettings(),
		wire("a", "CREATED", 1), wire("a", "CREATED", 1.5), // a repeat does not end the stay
		wire("a", "PICKED_UP", 3), wire("a", "PICKED_UP", 3), wire("a", "ASSIGNED", 2), // a duplicate, and one out of order
		wire("a", "DELIVERED", 3.5), wire("a", "RETURNED", 4), // a corrected outcome is not a second delivery
		wire("b", "CANCELLED", 4), // its start is unknown
	)
	f.consume(8)
	f.endEpoch()
	require.Empty(t, observed(t, reg))
	f.crash()
	f.drain()
	require.Equal(t, map[string][2]int64{"status CREATED": {1, 2000}, "status PICKED_UP": {1, 500}, "delivery DELIVERED": {1, 2500}}, observed(t, reg))
}

func TestACorrectionIsNoDuration(t *testing.T) {
	closing := wire("a", "DELIVERED", 3)
	closing.value = append([]byte(`{"deliverystat_correction":{"kind":"close","by":"desk","reason":"lost","as_of":"2026-11-30T00:00:00Z"},`), closing.value[1:]...)
	f, reg := metered(t, shortSettings(), wire("a", "CREATED", 1), wire("a", "PICKED_UP", 2), closing)

	f.drain()

	require.Empty(t, f.letters())
	require.Equal(t, map[string][2]int64{"status CREATED": {1, 1000}}, observed(t, reg))
}

// Epochs that are lost in a crash and repeated count once.
func TestPropertyDurationsEqualTheReferenceModel(t *testing.T) {
	t.Parallel()
	testtier.Check(t, func(t *rapid.T) {
		s := anySettings(t)
		s.AbandonAfter = 0 // the model shows an abandoned delivery without its last stay
		reg, f := prometheus.NewRegistry(), newFirstStage(t, s, anyInput(t, 40)...)
		f.keepCovered()
		f.cfg.Metrics = processors.NewMetrics(reg, s.Lifecycle)
		f.assign()
		for range rapid.IntRange(0, 6).Draw(t, "crashes") {
			f.step(rapid.IntRange(0, 5).Draw(t, "committed"))
			f.consume(rapid.IntRange(0, 5).Draw(t, "lost"))
			f.endEpoch()
			f.crash()
		}
		f.drain()

		reference, want := referencemodel.New(versionOf(s)), map[string][2]int64{}
		add := func(kind string, status model.Status, length int64) {
			key := kind + " " + s.Lifecycle.Name(status)
			want[key] = [2]int64{want[key][0] + 1, want[key][1] + (max(0, length)+5e5)/1e6}
		}
		for _, record := range f.input.records {
			before := reference.Rows()
			reference.Apply(entryOf(t, f, record))
			for id, old := range before {
				now, kept := reference.Rows()[id]
				if !kept { // closed and evicted by this record
					if e := entryOf(t, f, record).Event; !old.Closed {
						now = model.Delivery{Status: e.Status, OccurredAt: e.OccurredAt, Closed: true, Timeline: old.Timeline}
					}
				}
				if old.Closed || now.Status == old.Status {
					continue
				}
				add("status", old.Status, now.OccurredAt-old.Since)
				if now.Closed {
					first := now.OccurredAt
					for _, times := range now.Timeline {
						first = min(first, times.First)
					}
					add("delivery", now.Status, now.OccurredAt-first)
				}
			}
		}
		require.Equal(t, want, observed(t, reg))
	})
}
