package views_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/views"
)

// forwarding moves the position, whose partition 0 has forwarded the record at offset 10.
func (s *movingPosition) forwarding(next ...int64) model.Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.p = model.Position{TopicID: topicA, Next: next, Forwarded: []int64{11, 0}}
	return s.p
}

func TestAForwardedEventIsUnreadUntilItsCopyIsCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		s.at(10, 20)
		log := &fakeLog{topicID: topicA, stable: []int64{10, 20}}
		f := watch(t, log, s)
		log.set(func(l *fakeLog) { l.stable, l.visible = []int64{11, 20}, map[int32]int64{0: 11} })
		pass(10 * time.Second)

		passed := s.forwarding(11, 20)
		log.set(func(l *fakeLog) { l.stable, l.visible = []int64{11, 22}, map[int32]int64{0: 11, 1: 21} }) // the copy and its marker
		require.Equal(t, seen{1, 10 * time.Second, true}, of(f, passed), "no probe has seen the copy")
		pass(5 * time.Second)
		require.Equal(t, seen{2, 15 * time.Second, true}, of(f, passed))

		counted := s.forwarding(11, 21)
		pass(2 * interval)
		require.Equal(t, seen{0, 0, true}, of(f, counted))
	})
}

func TestOneDeliveryIsAsStaleAsAPartitionThatMayForwardToIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		s.forwarding(11, 21)
		log := &fakeLog{topicID: topicA, stable: []int64{11, 21}}
		f := watch(t, log, s)
		delivery := model.Position{TopicID: topicA, Next: []int64{-1, 21}}
		require.Equal(t, seen{0, 0, true}, of(f, delivery))

		log.set(func(l *fakeLog) { l.stable, l.visible = []int64{12, 21}, map[int32]int64{0: 12} })
		pass(10 * time.Second)
		require.Equal(t, seen{1, 10 * time.Second, true}, of(f, delivery))
	})
}

func TestANewReplicaKnowsNoStalenessBeforeTheCopiesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		passed := s.forwarding(11, 20)
		f := watch(t, &fakeLog{topicID: topicA, stable: []int64{11, 20}, high: []int64{11, 21}}, s) // the marker of the copy is late
		require.Equal(t, seen{0, 0, false}, of(f, passed))
	})
}

func TestAMinPositionWaitsForTheCopyOfAForwardedEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newFakeTable(1)
		table.recovered.Store(true)
		log := &fakeLog{topicID: topicA, stable: []int64{11, 21}, visible: map[int32]int64{0: 11, 1: 21}} // the copy is at 1:20
		r := views.NewReplica(newCounts(t, table), newDeliveries(newFakeTable(2)), views.FreshnessConfig{Log: log, Interval: interval, Logger: quiet()})
		start(t, r.Freshness.Run)
		forwarded := func(p *model.PartitionCounts) {
			if p.Partition == 0 {
				p.Forwarded = 11
			}
		}
		awaitOriginal := func() (*model.Counts, error) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			return r.Counts.Wait(ctx, model.Position{Next: []int64{11, -1}})
		}

		table.write(0, countsCheckpointOf(forwarded, topicA, 11, 20))
		_, err := awaitOriginal()
		require.ErrorIs(t, err, context.DeadlineExceeded)

		table.write(0, total("", live("CREATED", 1)), countsCheckpointOf(forwarded, topicA, 11, 21))
		got, err := awaitOriginal()
		require.NoError(t, err)
		require.Equal(t, []model.StatusCount{live("CREATED", 1)}, got.All.Counts)
	})
}
