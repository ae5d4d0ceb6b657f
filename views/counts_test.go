package views_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

func newCounts(t *testing.T, table *fakeTable) *views.Counts {
	t.Helper()
	counts := views.NewCounts(settings(), table, quiet())
	return counts
}

// live is n live deliveries in status.
func live(status string, n int64) model.StatusCount {
	return model.StatusCount{Status: status, Live: n}
}

func TestCountsHaveNoSnapshotBeforeTheTableRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newFakeTable(1)
		counts := newCounts(t, table)
		start(t, counts.Run)
		table.write(0, total("", live("CREATED", 3)), countsCheckpoint(topicA, 3))
		synctest.Wait()
		require.Nil(t, counts.Snapshot())

		// No further batch comes: the recovery alone makes it appear.
		table.recovered.Store(true)
		got, err := counts.Wait(t.Context(), model.Position{})
		require.NoError(t, err)
		require.Equal(t, &model.Counts{
			Position:  model.Position{TopicID: topicA, Next: []int64{3}},
			EventTime: 3e9,
			Complete:  true,
			Uniform:   true, ClosedInexact: true,
			All:     model.ScopeCounts{Counts: []model.StatusCount{live("CREATED", 3)}},
			Audited: model.None,
		}, got)
		require.Same(t, got, counts.Snapshot())
	})
}

func TestCountsHaveNoSnapshotBeforeEveryPartitionHasSentAllCounts(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	counts := newCounts(t, table)
	table.write(0, total("", live("CREATED", 1)), countsCheckpointOf(func(p *model.PartitionCounts) {
		p.Full = p.Partition == 0
	}, topicA, 3, 4))
	require.Nil(t, counts.Snapshot())
	table.write(0, countsCheckpoint(topicA, 3, 5))
	require.Equal(t, []int64{3, 5}, counts.Snapshot().Position.Next)

	// After a later gap, the last complete snapshot stays.
	table.write(0, total("", live("CREATED", 9)), countsCheckpointOf(func(p *model.PartitionCounts) {
		p.Full = p.Partition == 0
	}, topicA, 4, 6))
	require.Equal(t, []int64{3, 5}, counts.Snapshot().Position.Next)
	require.Equal(t, []model.StatusCount{live("CREATED", 1)}, counts.Snapshot().All.Counts)
}

func TestCountsShowAllScopesAtOnePosition(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	counts := newCounts(t, table)
	table.write(0, total("", live("CREATED", 2)), total("region=seoul", live("CREATED", 2)), countsCheckpoint(topicA, 2))
	before := counts.Snapshot()
	table.write(0,
		total("", live("ASSIGNED", 1), live("CREATED", 1)),
		total("region=busan", live("ASSIGNED", 1)),
		total("region=seoul", live("CREATED", 1)),
		tablestore.Change{Key: codecs.ContributionKey(0, "region=busan"), Value: stored.AppendCounts([]byte{}, nil)},
		countsCheckpoint(topicA, 3))
	after := counts.Snapshot()
	require.Equal(t, []model.StatusCount{live("CREATED", 2)}, before.All.Counts, "a snapshot that was handed out must not change")
	require.Equal(t, map[string]model.ScopeCounts{
		"region=seoul": {Scope: "region=seoul", Counts: []model.StatusCount{live("CREATED", 2)}},
	}, before.Groups)
	require.Equal(t, []model.StatusCount{live("ASSIGNED", 1), live("CREATED", 1)}, after.All.Counts)
	require.Equal(t, map[string]model.ScopeCounts{
		"region=busan": {Scope: "region=busan", Counts: []model.StatusCount{live("ASSIGNED", 1)}},
		"region=seoul": {Scope: "region=seoul", Counts: []model.StatusCount{live("CREATED", 1)}},
	}, after.Groups)

	// An empty scope is a tombstone.
	table.write(0, tablestore.Change{Key: codecs.TotalKey("region=busan")}, countsCheckpoint(topicA, 4))
	require.NotContains(t, counts.Snapshot().Groups, "region=busan")
	require.Contains(t, after.Groups, "region=busan")
}

func TestCountsAreMonotonicForOneTopicID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newFakeTable(1)
		table.recovered.Store(true)
		counts := newCounts(t, table)
		start(t, counts.Run)
		table.write(0, total("", live("CREATED", 5)), countsCheckpoint(topicA, 5, 7))

		// The state store is lost and restored, through older positions.
		table.wipe(0)
		table.write(0, total("", live("CREATED", 1)), countsCheckpoint(topicA, 6, 1))
		require.Equal(t, []int64{5, 7}, counts.Snapshot().Position.Next)
		table.recovered.Store(true)
		table.write(0, total("", live("CREATED", 2)), countsCheckpoint(topicA, 8, 6))
		synctest.Wait()
		require.Equal(t, []int64{5, 7}, counts.Snapshot().Position.Next, "one partition would go back")
		table.write(0, total("", live("CREATED", 6)), countsCheckpoint(topicA, 8, 7))
		require.Equal(t, []int64{8, 7}, counts.Snapshot().Position.Next)
	})
}

func TestCountsPublishARecoveryThatEndsWithoutAFurtherBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newFakeTable(1)
		table.recovered.Store(true)
		counts := newCounts(t, table)
		start(t, counts.Run)
		table.write(0, total("", live("CREATED", 5)), countsCheckpoint(topicA, 5))
		synctest.Wait()
		table.wipe(0)
		table.write(0, total("", live("CREATED", 6)), countsCheckpoint(topicA, 6))
		require.Equal(t, []int64{5}, counts.Snapshot().Position.Next)
		table.recovered.Store(true)
		got, err := counts.Wait(t.Context(), model.Position{Next: []int64{6}})
		require.NoError(t, err)
		require.Equal(t, []model.StatusCount{live("CREATED", 6)}, got.All.Counts)
	})
}

func TestCountsAcceptANewTopicIDButNoEarlierOne(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	counts := newCounts(t, table)
	table.write(0, countsCheckpoint(topicA, 9, 9))
	table.write(0, countsCheckpointOf(func(p *model.PartitionCounts) {
		if p.Partition == 1 {
			p.TopicID = topicA
		}
	}, topicB, 1, 9))
	require.Equal(t, topicA, counts.Snapshot().Position.TopicID, "a mixture of topic IDs has no position")
	table.write(0, countsCheckpoint(topicB, 1, 0))
	require.Equal(t, model.Position{TopicID: topicB, Next: []int64{1, 0}}, counts.Snapshot().Position)
	table.write(0, countsCheckpoint(topicA, 99, 99))
	require.Equal(t, topicB, counts.Snapshot().Position.TopicID)
}

func TestCountsStayAsTheyAreWhenARowCanNotBeRead(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	counts := newCounts(t, table)
	table.write(0, total("", live("CREATED", 1)), countsCheckpoint(topicA, 1))
	table.write(0, tablestore.Change{Key: codecs.TotalKey(""), Value: []byte{0xff}}, countsCheckpoint(topicA, 2))
	table.write(0, countsCheckpoint(topicA, 3))
	require.Equal(t, []int64{1}, counts.Snapshot().Position.Next)
	require.Equal(t, []model.StatusCount{live("CREATED", 1)}, counts.Snapshot().All.Counts)
}

func TestCountsWaitForAPosition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newFakeTable(1)
		table.recovered.Store(true)
		counts := newCounts(t, table)
		table.write(0, countsCheckpoint(topicA, 1, 1))

		ended, cancel := context.WithCancel(t.Context())
		cancel()
		got, err := counts.Wait(ended, model.Position{Next: []int64{-1, 1}})
		require.NoError(t, err, "a reached position returns at once")
		require.Same(t, counts.Snapshot(), got)

		waiters := make(chan []int64, 3)
		for range 3 {
			go func() {
				got, err := counts.Wait(t.Context(), model.Position{Next: []int64{-1, 3}})
				if err == nil {
					waiters <- got.Position.Next
				}
			}()
		}
		synctest.Wait()
		table.write(0, countsCheckpoint(topicA, 2, 2))
		synctest.Wait()
		require.Empty(t, waiters)
		table.write(0, countsCheckpoint(topicA, 2, 4))
		for range 3 {
			require.Equal(t, []int64{2, 4}, <-waiters)
		}
		_, err = counts.Wait(ended, model.Position{Next: []int64{9}})
		require.ErrorIs(t, err, context.Canceled)
	})
}
