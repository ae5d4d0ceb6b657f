package gokaclient_test

import (
	"context"
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/tester"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/counting/closings"
	"deliverystat/gokaclient"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// countsTable is a view under Goka's tester, with a way to write raw rows to its table.
type countsTable struct {
	*gokaclient.CountsView
	tester   *tester.Tester
	producer goka.Producer
}

func newCountsTable(t *testing.T) *countsTable {
	t.Helper()
	tt := tester.New(t)
	view, err := gokaclient.NewCountsView(nil, "counts", goka.WithViewTester(tt))
	require.NoError(t, err)
	producer, err := tt.ProducerBuilder()(nil, "", nil)
	require.NoError(t, err)
	return &countsTable{view, tt, producer}
}

func (c *countsTable) write(key string, value []byte) {
	c.tester.Catchup() // waits for the view to start
	c.producer.Emit("counts", key, value)
	c.tester.Catchup()
}

func (c *countsTable) row(key string, counts ...model.StatusCount) {
	c.write(key, stored.AppendCounts(nil, counts))
}

func (c *countsTable) checkpoint(partitions ...model.PartitionCounts) {
	c.write(model.CheckpointRowKey, stored.AppendCountsCheckpointRow(nil, &model.CountsCheckpointRow{Partitions: partitions}))
}

var noon = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

func reported(partition int32, position int64) model.PartitionCounts {
	return model.PartitionCounts{Partition: partition, Position: position, Full: true, StreamTime: noon.UnixNano(), Watermark: model.None}
}

func (c *countsTable) await(t *testing.T, want error) *gokaclient.Counts {
	t.Helper()
	receive(t, "recovery", c.WaitRunning())
	counts, err := c.Counts()
	require.ErrorIs(t, err, want)
	return counts
}

func TestCountsAreNeverPartial(t *testing.T) {
	table := newCountsTable(t)
	_, err := table.Counts()
	require.ErrorIs(t, err, gokaclient.ErrNotRecovered)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	stopped := make(chan error, 1)
	go func() { stopped <- table.Run(ctx) }()
	table.tester.Catchup()
	table.await(t, gokaclient.ErrIncomplete)

	table.row(codecs.TotalKey(""), model.StatusCount{Status: "CREATED", Live: 2})
	table.checkpoint(reported(0, 2), model.PartitionCounts{Partition: 1, Position: -1})
	table.await(t, gokaclient.ErrIncomplete)

	table.row(codecs.TotalKey(""), model.StatusCount{Status: "CREATED", Live: 5})
	table.checkpoint(reported(0, 2), reported(1, 3))
	table.row(codecs.TotalKey(""), model.StatusCount{Status: "CREATED", Live: 6}) // half a transaction
	counts := table.await(t, nil)
	require.Equal(t, map[string]int64{"CREATED": 5}, counts.Live)
	require.Equal(t, "0:2,1:3", counts.Position)
	require.Equal(t, noon, counts.EventTime)

	stop()
	require.NoError(t, <-stopped)
	require.Eventually(t, func() bool { return table.CurrentState() == goka.ViewStateIdle }, patience, time.Millisecond)
	_, err = table.Counts()
	require.ErrorIs(t, err, gokaclient.ErrNotRecovered)
}

func TestCountsSayWhyTheyMayBeWrong(t *testing.T) {
	table := newCountsTable(t)
	start(t, table.Run)
	partition := reported(0, 9)
	partition.Incidents = []model.Incident{{Cause: model.CauseRetention, From: 2, To: 5, Count: 3}}
	table.row(codecs.TotalKey(""), model.StatusCount{Status: "DELIVERED", Closed: 4})
	table.checkpoint(partition)

	counts := table.await(t, nil)

	require.Len(t, counts.Warnings, 2)
	require.Equal(t, warnings.EventsLost, counts.Warnings[0].Type)
	require.Equal(t, warnings.ClosedInexact, counts.Warnings[1].Type, "the table has no buckets")
	require.Zero(t, counts.ClosedSince)
}

func TestAFeedIsSilentOnlyIfTheProcessorsHaveSeenThat(t *testing.T) {
	table := newCountsTable(t)
	start(t, table.Run)
	last := time.Now().Add(-8 * time.Hour).Truncate(time.Hour)
	feed := model.Feed{Last: last.UnixMilli(), Newest: last.UnixMilli()}
	for h := range int64(100) {
		feed.Recent = append(feed.Recent, model.Traffic{Hour: last.Unix()/3600 - 100 + h, Events: 600, Slots: 0xfff})
	}
	for silentAt, want := range map[int64]string{0: "source_unavailable", last.Add(time.Hour).UnixMilli(): "source_silent"} {
		feed.SilentAt = silentAt
		table.write(model.CheckpointRowKey, stored.AppendCountsCheckpointRow(nil, &model.CountsCheckpointRow{
			Partitions: []model.PartitionCounts{reported(0, 9)}, Topics: []model.TopicLedger{{Feed: feed}},
		}))
		var types []string
		for _, w := range table.await(t, nil).Warnings {
			types = append(types, w.Type)
		}
		require.ElementsMatch(t, []string{want, "closed_inexact"}, types)
	}
}

func TestOnlyTotalsAreVisibleAsRows(t *testing.T) {
	table := newCountsTable(t)
	start(t, table.Run)
	created := model.StatusCount{Status: "CREATED", Live: 1}
	for _, scope := range []string{"", "region=seoul", "region=busan", closings.Marker} {
		table.row(codecs.ContributionKey(0, scope), created)
		table.row(codecs.TotalKey(scope), created)
	}
	table.write(codecs.TotalKey("region=busan"), nil)
	table.checkpoint(reported(0, 1))

	rows, err := table.Iterator()
	require.NoError(t, err)
	defer rows.Release()
	got := map[string]any{}
	for rows.Next() {
		got[rows.Key()], err = rows.Value()
		require.NoError(t, err)
	}

	one := &codecs.Totals{Live: map[string]int64{"CREATED": 1}}
	require.Equal(t, map[string]any{"t/": one, "t/region=seoul": one}, got)
}
