package counting_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

func (x example) stays(row *model.Row) (stays []string) {
	closing := x.RowState(row, counting.NewStreamTime()).Closing()
	for _, stay := range x.Lifecycle.Stays(nil, row, closing) {
		stays = append(stays, x.Lifecycle.Name(stay.Status)+" "+clockOf(stay.Since))
	}
	return stays
}

func TestAnEarlierCorrectionOfTheSameStatusKeepsItsStay(t *testing.T) {
	x := newExample()
	exported := model.Correction{Kind: model.CorrectionReconcile}

	row := x.row(x.corrected("ASSIGNED 09:00", exported), "PICKED_UP 09:30", x.corrected("ASSIGNED 10:00", exported))

	require.Equal(t, []string{"ASSIGNED 09:00", "PICKED_UP 09:30", "ASSIGNED 10:00"}, x.stays(row))
}

// The skew orders the second closing after CREATED, so the new delivery opens at the time of the former one's scan.
func TestAScanOfAnEarlierDeliveryStartsNoStay(t *testing.T) {
	x := newFinalExample(t)
	x.TerminalSkew = 10 * time.Minute

	row := x.row("DELIVERED 09:00", "ASSIGNED 12:00", "CREATED 12:05", "DELIVERED 12:00")

	require.Equal(t, []string{"DELIVERED 12:00"}, x.stays(row))
}

func TestALateEventOverridesTheLatest16KeepAlives(t *testing.T) {
	x := newExample()
	keepAlive := model.Correction{Kind: model.CorrectionReconcile, LastEventAt: clockTime("09:00")}
	for keepAlives, want := range map[int]string{16: "PICKED_UP", 17: "ASSIGNED"} {
		events := []any{"ASSIGNED 09:00"}
		for minute := range keepAlives {
			events = append(events, x.corrected(fmt.Sprintf("ASSIGNED 10:%02d", minute), keepAlive))
		}

		row := x.row(append(events, "PICKED_UP 09:30")...)

		require.Equal(t, want, x.Lifecycle.Name(row.Latest.Status), keepAlives)
	}
}

// Up to release 0.6.0, a row with a removal could be simple. Release 0.4.0 did not store the removal's sequence either.
func TestARemovalInASimpleRowHoldsAgainstAnOlderEvent(t *testing.T) {
	x := newExample()
	for _, storedSequence := range []int64{0, 7} {
		removal := x.corrected("PICKED_UP 10:00", model.Correction{Kind: model.CorrectionRemove})
		removal.Sequence, removal.Sequenced = 7, true
		row := x.row("PICKED_UP 09:30", "PICKED_UP 10:00")
		row.Latest = counting.KeyOf(removal)
		removal.Sequence, removal.Sequenced = storedSequence, storedSequence != 0
		row.Corrections = row.Corrections.With(x.Lifecycle, removal)

		for _, older := range []string{"CREATED 09:00", "ASSIGNED 09:10"} {
			row = x.Merge(row, x.event(older)).Row

			require.True(t, x.RowState(row, counting.NewStreamTime()).Removed, older)
		}
	}
}

func TestADuplicateWithoutTheMarkEndsASoftDelete(t *testing.T) {
	x := newExample()
	unmarked := x.event("PICKED_UP 10:30", func(e *model.Event) { e.Unmarked = true })
	softDelete := x.corrected("ASSIGNED 10:00", model.Correction{
		Kind: model.CorrectionRemove, Reason: "the row is marked as removed", DeletedRow: model.DeletedComplete,
	})

	row := x.row("PICKED_UP 10:30", unmarked, softDelete)

	require.Equal(t, "PICKED_UP", x.Lifecycle.Name(row.Latest.Status))
}

func TestADeleteAfterAnUpdateOfItsCommitHoldsWhenTheIDIsReused(t *testing.T) {
	x := newExample()
	deleted := x.deleted("10:00", model.Correction{})
	sequence(2)(deleted)

	row := x.row(x.event("PICKED_UP 10:00", sequence(1)), deleted, x.event("CREATED 12:00", sequence(3)))

	require.Equal(t, []string{"CREATED 12:00"}, x.stays(row))
}
