package views

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestARemovedSourceIsAnIncidentWhileItHasUnreadRecords(t *testing.T) {
	incident := func(count int64) []model.Incident {
		return []model.Incident{{Cause: model.CauseSourceRemoved, Source: "orders", To: 9, Count: count}}
	}
	for name, test := range map[string]struct {
		change func(*sourceWorld)
		want   []model.Incident
	}{
		"all read":                 {func(*sourceWorld) {}, nil},
		"unread records":           {func(w *sourceWorld) { w.ends = []int64{5, 9} }, incident(4)},
		"group offsets expired":    {func(w *sourceWorld) { w.ends, w.committed = []int64{4, 5}, []int64{0, 0} }, nil},
		"recreated":                {func(w *sourceWorld) { w.recreated, w.committed = true, []int64{0, 0} }, incident(10)},
		"a processor still has it": {func(w *sourceWorld) { w.ends, w.unassigned = []int64{5, 9}, nil }, nil},
		"deleted":                  {func(w *sourceWorld) { w.err = errSourceNotFound }, nil},
		"failing":                  {func(w *sourceWorld) { w.err = context.DeadlineExceeded }, incident(0)},
		"hidden":                   {func(w *sourceWorld) { w.err = errSourceUnauthorized }, incident(0)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := watchSource(t)
				require.True(t, w.after(0, 10, func() {
					w.unassigned = []int32{0, 1}
					w.counts.Store(&model.Counts{Removed: []model.SourceOffsets{
						{Source: "orders", TopicID: "sourcefalse", Partitions: []model.PartitionOffset{{Next: 4}, {Partition: 1, Next: 5}}},
					}})
				}).Interrupted, "stale until it is probed")
				require.False(t, w.after(time.Second, 10, func() {}).Interrupted)
				w.after(time.Minute, 10, func() { test.change(w) })
				require.Equal(t, test.want, w.sources.Removed())
			})
		})
	}
}

// A static member that has stopped owns its partitions until its session times out.
func TestOnlyCommittedOffsetsProveThatTheOwnerOfARemovedSourceConsumesIt(t *testing.T) {
	removed := &model.Counts{Removed: []model.SourceOffsets{{Source: "orders", TopicID: "sourcefalse"}}}
	t.Run("records arrive later", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := watchSource(t)
			w.after(time.Second, 10, func() { w.counts.Store(removed) })

			require.GreaterOrEqual(t, w.after(20*time.Second, 10, func() { w.ends = []int64{5, 9} }).Staleness, 20*time.Second)
			require.Less(t, w.after(2*time.Second, 10, func() { w.committed = []int64{5, 9} }).Staleness, 2*time.Second)
		})
	})
	t.Run("records are unread at the first probe", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := watchSource(t)

			require.True(t, w.after(time.Second, 10, func() { w.ends = []int64{5, 9}; w.counts.Store(removed) }).Interrupted)
			require.False(t, w.after(2*time.Second, 10, func() { w.committed = []int64{5, 9} }).Interrupted)
		})
	})
}
