package views_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

// keptPosition is the position of a partition from before its truncation.
const keptPosition = 100

// truncatedReplica has the views of one partition whose log ends below keptPosition.
type truncatedReplica struct {
	*views.Replica

	log          *fakeLog
	counts, rows *fakeTable
}

func newTruncatedReplica(t *testing.T, end int64) *truncatedReplica {
	t.Helper()
	r := &truncatedReplica{log: &fakeLog{topicID: topicA}, counts: newFakeTable(1), rows: newFakeTable(1)}
	r.endAt(end)
	r.counts.recovered.Store(true)
	r.rows.recovered.Store(true)
	r.Replica = views.NewReplica(newCounts(t, r.counts), newDeliveries(r.rows),
		views.FreshnessConfig{Log: views.TruncatedLog{Log: r.log}, Interval: interval, Logger: quiet()})
	return r
}

func (r *truncatedReplica) endAt(end int64) {
	r.log.set(func(l *fakeLog) { l.stable, l.visible = []int64{end}, map[int32]int64{0: end} })
}

// commit writes the tables as a processor does that has read up to next.
func (r *truncatedReplica) commit(t *testing.T, next int64) {
	t.Helper()
	row, err := stored.ReadCheckpointRow(checkpointRow(topicA, keptPosition, epoch).Value)
	require.NoError(t, err)
	row.Next = next
	row.Excess = keptPosition - next
	r.rows.write(0, tablestore.Change{Key: model.CheckpointRowKey, Value: stored.AppendCheckpointRow(nil, row)})
	withExcess := func(p *model.PartitionCounts) { p.Excess = row.Excess }
	r.counts.write(0, total("", live("CREATED", next)), countsCheckpointOf(withExcess, topicA, keptPosition))
}

// requireSeen checks the freshness of both views.
func (r *truncatedReplica) requireSeen(t *testing.T, want seen) {
	t.Helper()
	rows, ready := r.Deliveries.Position()
	require.True(t, ready)
	for _, at := range []model.Position{rows, r.Counts.Snapshot().Position} {
		require.Equal(t, "0:100", at.String())
		require.Equal(t, want, of(r.Freshness, at))
		require.Equal(t, want.lag, r.Sources.Of(at).Lag)
		require.Equal(t, want.lag, r.Freshness.Ends(at)[0].Lag)
	}
}

// passes reports whether the views accept a min_position without a wait. Both must agree.
func (r *truncatedReplica) passes(t *testing.T, offset int64) bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	want := model.Position{Next: []int64{offset}}
	_, ofCounts := r.Counts.Wait(ctx, want)
	require.Equal(t, ofCounts, r.Deliveries.Wait(ctx, want))
	return !errors.Is(ofCounts, context.DeadlineExceeded)
}

func TestAStallAfterATruncationIsSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTruncatedReplica(t, 24)
		r.commit(t, 24)
		start(t, r.Freshness.Run)
		pass(3 * interval)
		r.requireSeen(t, seen{0, 0, true})

		r.endAt(30)
		pass(20 * interval)
		r.requireSeen(t, seen{6, 20 * interval, true})
		require.True(t, r.passes(t, 24))
		require.False(t, r.passes(t, 25))
		require.False(t, r.passes(t, keptPosition), "another replica may have shown this position with the new records")

		r.commit(t, 30)
		require.True(t, r.passes(t, 30))
		require.True(t, r.passes(t, keptPosition))
		require.False(t, r.passes(t, keptPosition+1))

		r.endAt(keptPosition) // no probe has seen these records yet
		require.False(t, r.passes(t, keptPosition))
	})
}

func TestATruncationThatNoProcessorHasNoticedIsNeverFresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTruncatedReplica(t, 24)
		r.commit(t, keptPosition)
		start(t, r.Freshness.Run)
		pass(3 * interval)
		r.requireSeen(t, seen{lag: -1})
		require.False(t, r.passes(t, 24))

		r.commit(t, 24)
		pass(2 * interval)
		r.requireSeen(t, seen{0, 0, true})

		r.endAt(10) // a second truncation
		pass(time.Minute)
		r.requireSeen(t, seen{lag: -1})
	})
}
