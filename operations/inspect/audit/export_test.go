package audit

import (
	"maps"

	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/operations/inspect/table"
)

// RecountRows is recountTally without the time buckets of closed deliveries.
func RecountRows(t *table.Snapshot, s *counting.Settings) (Counts, error) {
	if t.Checkpoint == nil {
		return Counts{}, nil
	}
	counts, err := recountTally(t, s)
	maps.DeleteFunc(counts, func(scope string, _ map[string]Count) bool { return closings.Reserved(scope) })
	return counts, err
}
