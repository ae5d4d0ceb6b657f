package counting_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

var softDeleteMark = model.Correction{
	Kind: model.CorrectionRemove, Reason: "the row is marked as removed", DeletedRow: model.DeletedComplete,
}

func TestASoftDeleteThatKeepsTheTimeOfItsRowIsNoMove(t *testing.T) {
	x := newExample()
	softDelete := x.corrected("ASSIGNED 10:00", softDeleteMark)
	sequence(2)(softDelete)

	row := x.row(x.event("ASSIGNED 10:00", sequence(1)), softDelete, x.event("PICKED_UP 10:30", sequence(3)))

	require.Equal(t, "removed", x.describe(row))
}

func TestARepeatEndsASoftDeleteOnlyIfItsStatusBeganLater(t *testing.T) {
	x := newExample()
	for since, removed := range map[string]bool{"09:30": true, "10:20": false} {
		repeat := x.corrected("PICKED_UP 11:00", model.Correction{
			Kind: model.CorrectionReconcile, LastEventAt: clockTime("10:30"), Since: clockTime(since),
		})

		row := x.row("ASSIGNED 09:00", "PICKED_UP 10:30", repeat, x.corrected("ASSIGNED 10:00", softDeleteMark))

		require.Equal(t, removed, x.describe(row) == "removed", since)
	}
}
