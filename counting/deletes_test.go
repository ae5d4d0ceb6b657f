package counting_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestAReplacementWithTheSameEventsLeavesAnUndatedDeleteWhereItWas(t *testing.T) {
	s := &counting.Settings{Lifecycle: model.BuiltinLifecycle(), Lateness: time.Hour, RememberEndings: time.Hour}
	event := func(status string, second float64, mark *model.Correction) model.Event {
		e := model.Event{DeliveryID: "a", Status: countingtest.Status(status), OccurredAt: countingtest.Sec(second), Correction: mark}
		if mark != nil {
			mark.By, mark.AsOf = "test", time.Unix(0, e.OccurredAt).UTC()
		}
		e.Hash = s.Lifecycle.HashEvent(&e)
		return e
	}
	picked, scan := event("PICKED_UP", 1, nil), event("DELIVERING", 10, nil)
	restored := event("DELIVERING", 10, &model.Correction{Kind: model.CorrectionReconcile, Reason: "export"})
	tombstone := event("CREATED", 5, &model.Correction{
		Kind: model.CorrectionRemove, Reason: "the row was deleted", DeletedRow: model.DeletedKey, Requires: model.RequiresKnown, Undated: true,
	})
	marked := event("CREATED", 5, &model.Correction{Kind: model.CorrectionRemove, Reason: "the row is marked as removed", DeletedRow: model.DeletedKey, Undated: true})
	for name, c := range map[string]struct {
		log     []model.Event
		removed bool
	}{
		"the last event":             {[]model.Event{picked, tombstone}, true},
		"a scan of another source":   {[]model.Event{picked, tombstone, scan}, false},
		"a correction":               {[]model.Event{picked, tombstone, restored}, false},
		"a scan after a soft delete": {[]model.Event{picked, marked, scan}, true},
	} {
		var row *model.Row
		for i := range c.log {
			row = s.Merge(row, &c.log[i]).Row
		}
		require.Equal(t, c.removed, s.RowState(row, counting.NewStreamTime()).Removed, name)
		for _, add := range [][]model.Event{c.log, slices.Clip(c.log[:2])} { // all sources, or only that of the delete
			next, _ := s.Replace(row, nil, &counting.Replacement{DeliveryID: "a", Add: add}, counting.NewStreamTime())
			require.Equal(t, c.removed, s.RowState(next, counting.NewStreamTime()).Removed, name)
		}
	}
}

// deleteOfKey makes an event the delete of a database row. The delete removes a live delivery.
func deleteOfKey(e *model.Event) {
	e.Correction = &model.Correction{
		Kind: model.CorrectionRemove, By: "db", Reason: "the row was deleted",
		AsOf: time.Unix(0, e.OccurredAt).UTC(), DeletedRow: model.DeletedKey,
	}
}

// softDelete makes an event a database row with the mark of removal. Later events do not undo the removal.
func softDelete(e *model.Event) {
	deleteOfKey(e)
	e.Correction.Reason = "the row is marked as removed"
}

// foldInOrderOf applies events with a value of --order-by. The allowed lateness is 5 seconds.
func foldInOrderOf(order counting.Order, events []*model.Event) outline {
	return applyInOrderOf(order, nil, events)
}

// applyInOrderOf is foldInOrderOf for a delivery that may have a row.
func applyInOrderOf(order counting.Order, row *model.Row, events []*model.Event) outline {
	s := rememberingSettings()
	s.OrderBy = order
	for _, e := range events {
		e.Hash = s.Lifecycle.HashEvent(e)
		row = s.Apply(row, e, counting.NewStreamTime()).Row
	}
	if s.RowState(row, counting.NewStreamTime()).Removed {
		return outline{}
	}
	return outline{s.Lifecycle.Name(row.Latest.Status), row.OpenedAt(), row.StatusSince()}
}

// outline is what a user sees of a delivery. It is zero for a removed delivery.
type outline struct {
	status          string
	openedAt, since int64
}

func TestADeleteUnderOrderBySequence(t *testing.T) {
	for name, c := range map[string]struct {
		received []*model.Event
		want     outline
	}{
		"a delayed cleanup does not open the next delivery": {
			[]*model.Event{
				event("CREATED", 50, sequence(3)), event("PICKED_UP", 51, sequence(4)),
				event("DELIVERED", 10, sequence(1)), event("CREATED", 20, sequence(2), deleteOfKey),
			},
			outline{"PICKED_UP", sec(50), sec(51)},
		},
		"a delayed cleanup does not move the closing": {
			[]*model.Event{
				event("CREATED", 1, sequence(1), region("seoul")), event("DELIVERED", 10, sequence(2)),
				event("DELIVERED", 30, sequence(4)), event("CREATED", 20, sequence(3), deleteOfKey),
			},
			outline{"DELIVERED", sec(1), sec(10)},
		},
		"the last delete removes a delivery although its clock is behind": {
			[]*model.Event{
				event("CREATED", 10, sequence(1)), event("ASSIGNED", 11, sequence(2)),
				event("CREATED", 9, sequence(3), deleteOfKey),
			},
			outline{},
		},
		"the last delete removes a delivery that was reopened with an earlier time": {
			[]*model.Event{
				event("DELIVERED", 11, sequence(1)), event("PICKED_UP", 9, sequence(2)),
				event("CREATED", 13, sequence(3), deleteOfKey),
			},
			outline{},
		},
		"the last delete is a cleanup although the clock of the first events was ahead": {
			[]*model.Event{
				event("CREATED", 12, sequence(1)), event("PICKED_UP", 15, sequence(2)),
				event("DELIVERED", 10, sequence(3)), event("CREATED", 11, sequence(4), deleteOfKey),
			},
			outline{"DELIVERED", sec(10), sec(10)},
		},
		"a soft delete removes a delivery that was reopened with an earlier time": {
			[]*model.Event{
				event("DELIVERED", 20, sequence(1)), event("PICKED_UP", 19, sequence(2)),
				event("CREATED", 24, sequence(3), softDelete), event("PICKED_UP", 25, sequence(4)),
			},
			outline{},
		},
		"a soft delete removes a reopened delivery whose closing arrived after the reopening": {
			[]*model.Event{
				event("PICKED_UP", 19, sequence(2)), event("DELIVERED", 20, sequence(1)),
				event("CREATED", 24, sequence(3), softDelete), event("PICKED_UP", 25, sequence(4)),
			},
			outline{},
		},
		"a delayed soft delete with the time of the closing is a cleanup": {
			[]*model.Event{
				event("PICKED_UP", 8, sequence(1)), event("DELIVERED", 10, sequence(2)),
				event("DELIVERED", 30, sequence(4)), event("CREATED", 10, sequence(3), softDelete),
			},
			outline{"DELIVERED", sec(8), sec(10)},
		},
		"a soft delete after the closing is a cleanup although its clock is behind": {
			[]*model.Event{
				event("CREATED", 1, sequence(1)), event("DELIVERED", 10, sequence(2)),
				event("CREATED", 9, sequence(3), softDelete), event("DELIVERED", 30, sequence(4)),
			},
			outline{"DELIVERED", sec(1), sec(10)},
		},
		"a soft delete removes a delivery that was reopened at the time of its closing": {
			[]*model.Event{
				event("DELIVERED", 10, sequence(1)), event("PICKED_UP", 10, sequence(2)),
				event("CREATED", 12, sequence(3), softDelete), event("PICKED_UP", 13, sequence(4)),
			},
			outline{},
		},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.want, foldInOrderOf(counting.BySequence, c.received))
		})
	}
}

// An earlier release has stored these rows without a history, so only their latest events have sequences.
func TestADeleteUnderOrderBySequenceMeetsARowThatHasLostItsSequences(t *testing.T) {
	for name, c := range map[string]struct {
		earlier, latest *model.Event
		received        []*model.Event
		want            outline
	}{
		"the last delete removes a delivery that was reopened with an earlier time": {
			event("DELIVERED", 11), event("PICKED_UP", 9, sequence(2)),
			[]*model.Event{event("CREATED", 13, sequence(3), deleteOfKey)},
			outline{},
		},
		"a delayed cleanup does not open the next delivery": {
			event("CREATED", 50), event("PICKED_UP", 51, sequence(4)),
			[]*model.Event{event("DELIVERED", 10, sequence(1)), event("CREATED", 20, sequence(2), deleteOfKey)},
			outline{"PICKED_UP", sec(50), sec(51)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			row := &model.Row{Latest: counting.KeyOf(c.latest)}
			for _, e := range []*model.Event{c.earlier, c.latest} {
				row.Timeline = append(row.Timeline, model.StatusTimes{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt})
			}
			slices.SortFunc(row.Timeline, func(a, b model.StatusTimes) int { return cmp.Compare(a.Status, b.Status) })

			require.Equal(t, c.want, applyInOrderOf(counting.BySequence, row, c.received))
		})
	}
}

// In the order of event times, a source may send no sequences. Its closing then loses a tie, and has lost no sequence.
func TestASoftDeleteRemovesADeliveryWhoseClosingLostATie(t *testing.T) {
	received := []*model.Event{
		event("DELIVERED", 10), event("PICKED_UP", 10, sequence(1)),
		event("CREATED", 12, sequence(2), softDelete), event("PICKED_UP", 13, sequence(3)),
	}

	require.Equal(t, outline{}, foldInOrderOf(counting.ByEventTime, received))
}

func TestDeletesCountAlikeInBothOrdersIfTimesAndSequencesAgree(t *testing.T) {
	names := rapid.SampledFrom([]string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED", "CANCELLED", "delete"})
	testtier.Check(t, func(t *rapid.T) {
		var events []*model.Event
		second := 0.0
		for i, name := range rapid.SliceOfN(names, 3, 7).Draw(t, "events") {
			second += rapid.SampledFrom([]float64{1, 2, 10}).Draw(t, "seconds")
			changes := []countingtest.Change{
				sequence(int64(i)), region(rapid.SampledFrom([]string{"", "seoul"}).Draw(t, "region")),
			}
			if name == "delete" {
				name, changes = "CREATED", append(changes, deleteOfKey)
			}
			events = append(events, event(name, second, changes...))
		}
		received := rapid.Permutation(events).Draw(t, "received")

		require.Equal(t, foldInOrderOf(counting.ByEventTime, received), foldInOrderOf(counting.BySequence, received))
	})
}
