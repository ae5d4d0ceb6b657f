package audit

import (
	"maps"

	"deliverystat/counting"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
)

// recountTally counts the rows with the given settings. The result includes the time buckets of closed deliveries.
func recountTally(t *table.Snapshot, s *counting.Settings) (Counts, error) {
	scopes, err := processors.RecountTally(s, counting.StreamTimeOf(t.Checkpoint), maps.All(t.Rows))
	return countsOf(scopes), err
}
