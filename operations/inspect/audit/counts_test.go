package audit_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/operations/inspect/audit"
	"deliverystat/operations/inspect/table"
)

func TestOnlyAnEarlierReleaseMayPublishTooManyClosedRows(t *testing.T) {
	earlier := &table.Snapshot{Checkpoint: &model.CheckpointRow{}}
	current := &table.Snapshot{Checkpoint: &model.CheckpointRow{Endings: model.Endings{CompleteFrom: 1}}}
	counts := func(n audit.Count) audit.Counts { return audit.Counts{model.AllScope: {"DELIVERED": n}} }
	for name, c := range map[string]struct {
		published   audit.Count
		table       *table.Snapshot
		differences int
	}{
		"this release has one too many":     {audit.Count{Closed: 3}, current, 1},
		"an earlier one has one too many":   {audit.Count{Closed: 3}, earlier, 0},
		"an earlier one has one too few":    {audit.Count{Closed: 1}, earlier, 1},
		"an earlier one has a live one too": {audit.Count{Live: 1, Closed: 3}, earlier, 1},
	} {
		require.Len(t, audit.ComparePublished(counts(c.published), counts(audit.Count{Closed: 2}), c.table), c.differences, name)
	}
}
