package views_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/kafka/tablestore"
	"deliverystat/views"
)

func TestDeliveriesOfOtherNumberedSettingsAreServed(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	other := settings()
	other.Dimensions = nil
	row, err := codecs.ReadProgress(checkpointRowOf(other, topicA, 2, epoch).Value)
	require.NoError(t, err)
	row.SettingsLog = codecs.NewSettingsLog([]codecs.NumberedSettings{{Number: 1}})

	table.write(0, rowIn(t, "D", "CREATED", epoch), tablestore.Change{Key: codecs.ProgressKey, Value: codecs.AppendProgress(nil, row)})

	_, _, found, ready := deliveries.Get("D")
	require.True(t, found && ready)
	require.True(t, deliveries.SettingsDiffer())
	table.write(0, checkpointRow(topicA, 2, epoch))
	require.False(t, deliveries.SettingsDiffer())
}

func TestTheIndexHasADeliveryClosedAtTheStartOfItsTerminalStatus(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	delivered := status(t, "DELIVERED")
	table.rows[0]["D"] = codecs.AppendRow(codecs.BuiltinLifecycle(), nil, &codecs.Row{
		Winner:   codecs.OrderKey{OccurredAt: epoch, Status: delivered},
		Timeline: []codecs.StatusTimes{{Status: delivered, First: epoch - 2*hour, Last: epoch}},
		Horizon:  codecs.None,
	})
	deliveries := newDeliveries(table)
	table.write(0, checkpointRow(topicA, 2, epoch))
	closedSince := func(since int64) int64 {
		page, ready := indexed(deliveries).List(t.Context(), &codecs.LiveQuery{Closed: true, Order: codecs.ByClosing, ClosedSince: since, Limit: 9})
		require.True(t, ready)
		return page.Total
	}

	require.Equal(t, int64(1), closedSince(epoch-2*hour))
	require.Zero(t, closedSince(epoch-hour))
}

func TestAQueryThatLosesTheIndexIsRepeated(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	table.write(0, checkpointRow(topicA, 2, epoch))
	restored := false

	result, ready := indexed(deliveries).WithIndex(t.Context(), func() (string, bool) {
		if restored {
			return "repeated", indexed(deliveries).Indexed()
		}
		restored = true
		table.wipe(0)
		table.recovered.Store(true)
		table.write(0, checkpointRow(topicA, 2, epoch))
		return "first", deliveries.Indexed()
	})

	require.True(t, ready)
	require.Equal(t, "repeated", result)
}

func TestCountsStayWhileThePartitionsChangeTheirSettings(t *testing.T) {
	fold := views.NewCountsFold(settings().Hash())
	apply := func(created int64, changed int32) *codecs.Counts {
		counts, err := fold.Apply([]tablestore.Change{total("", live("CREATED", created)), countsCheckpointOf(func(p *codecs.PartitionCounts) {
			if p.Settings = (codecs.PartitionSettings{Number: 2, Dimensions: "region"}); p.Partition >= changed {
				p.SettingsHash, p.Settings = 7, codecs.PartitionSettings{Number: 1, Dimensions: "region,service"}
			}
		}, topicA, created, created)})
		require.NoError(t, err)
		return counts
	}

	before := apply(1, 0)
	require.False(t, before.Uniform)
	require.Equal(t, []bool{true, false}, []bool{before.CountsBy("region"), before.CountsBy("store_id")})
	require.Same(t, before, apply(2, 1))
	after := apply(3, 2)
	require.True(t, after.Uniform && after.Complete)
	require.Equal(t, []codecs.StatusCount{live("CREATED", 3)}, after.All.Counts)
}
