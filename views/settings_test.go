package views_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

func TestDeliveriesOfOtherNumberedSettingsAreServed(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	other := settings()
	other.Dimensions = nil
	row, err := stored.ReadCheckpointRow(checkpointRowOf(other, topicA, 2, epoch).Value)
	require.NoError(t, err)
	row.SettingsLog = model.NewSettingsLog([]model.NumberedSettings{{Number: 1}})

	table.write(0, rowIn(t, "D", "CREATED", epoch), tablestore.Change{Key: model.CheckpointRowKey, Value: stored.AppendCheckpointRow(nil, row)})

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
	table.rows[0]["D"] = stored.AppendRow(model.BuiltinLifecycle(), nil, &model.Row{
		Latest:   model.OrderKey{OccurredAt: epoch, Status: delivered},
		Timeline: []model.StatusTimes{{Status: delivered, First: epoch - 2*hour, Last: epoch}},
	})
	deliveries := newDeliveries(table)
	table.write(0, checkpointRow(topicA, 2, epoch))
	closedSince := func(since int64) int64 {
		page, ready := indexed(deliveries).List(t.Context(), &model.LiveQuery{Closed: true, Order: model.ByClosing, ClosedSince: since, Limit: 9})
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
	apply := func(created int64, changed int32) *model.Counts {
		counts, err := fold.Apply([]tablestore.Change{total("", live("CREATED", created)), countsCheckpointOf(func(p *model.PartitionCounts) {
			if p.Settings = (model.PartitionSettings{Number: 2, Dimensions: "region"}); p.Partition >= changed {
				p.SettingsHash, p.Settings = 7, model.PartitionSettings{Number: 1, Dimensions: "region,service"}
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
	require.Equal(t, []model.StatusCount{live("CREATED", 3)}, after.All.Counts)
}

// Otherwise two replicas would disagree during a rollout, and the notifications would follow whichever writes them.
func TestPromisesAreJudgedByTheMarksOfTheTable(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	waiting := modelled{id: "D", status: status(t, "DELIVERING"), since: epoch, promise: epoch + minute}
	withLockers := settings()
	withLockers.Lifecycle = builtin.WithArrivalMarks(model.ArrivalMarks{Successful: "DELIVERING,DELIVERED"})
	requireJudged := func(overdue, onTime int32) {
		t.Helper()
		groups, ready := indexed(deliveries).Groups(t.Context(), &model.GroupQuery{Limits: &model.Limits{}, Now: epoch + hour, Promises: true})
		require.True(t, ready)
		require.Equal(t, model.PromiseCounts{WithPromise: 1, Overdue: overdue, OnTime: onTime, Arrived: onTime}, model.SumPromises(groups.Promises))
		d, _, _, _ := deliveries.Get("D")
		require.Equal(t, onTime == 1, d.Punctuality == model.OnTime)
	}

	table.write(0, waiting.change(), checkpointRow(topicA, 2, epoch))
	requireJudged(1, 0)
	table.write(0, checkpointRowOf(withLockers, topicA, 3, epoch))
	requireJudged(0, 1)
	table.write(0, checkpointRow(topicA, 4, epoch))
	requireJudged(1, 0)
}

// Stream time alone abandons a delivery, so the index gets no row from which it could derive the arrival again.
func TestAnUncollectedParcelKeepsItsArrivalWhenItIsAbandoned(t *testing.T) {
	t.Parallel()
	s, table := settings(), newFakeTable(1)
	s.AbandonAfter, s.Lifecycle = 10*time.Minute, builtin.WithArrivalMarks(model.ArrivalMarks{Successful: "DELIVERING,DELIVERED"})
	table.recovered.Store(true)
	deliveries := views.NewDeliveries(views.DeliveriesConfig{Settings: s, Logger: quiet()}, table)
	inLocker := modelled{id: "D", status: status(t, "DELIVERING"), since: epoch, promise: epoch + minute}
	promises := func() model.PromiseCounts {
		groups, ready := indexed(deliveries).Groups(t.Context(), &model.GroupQuery{Limits: &model.Limits{}, Now: epoch + hour, Promises: true})
		require.True(t, ready)
		return model.SumPromises(groups.Promises)
	}

	table.write(0, inLocker.change(), checkpointRowOf(s, topicA, 2, epoch))
	require.Equal(t, model.PromiseCounts{WithPromise: 1, OnTime: 1, Arrived: 1}, promises())
	table.write(0, checkpointRowOf(s, topicA, 3, epoch+11*minute))
	require.Equal(t, model.PromiseCounts{Closed: 1, OnTime: 1, Arrived: 1}, promises())
}
