package audit

import (
	"maps"

	"deliverystat/counting"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
)

// RecountRows counts the rows with the given settings.
func RecountRows(t *table.Snapshot, s *counting.Settings) (Counts, error) {
	if t.Checkpoint == nil {
		return Counts{}, nil
	}
	scopes, err := processors.Recount(s, counting.StreamTimeOf(t.Checkpoint), maps.All(t.Rows))
	if err != nil {
		return nil, err
	}
	return countsOf(scopes), nil
}

// recountTally is [RecountRows] with the time buckets of closed deliveries.
func recountTally(t *table.Snapshot, s *counting.Settings) (Counts, error) {
	scopes, err := processors.RecountTally(s, counting.StreamTimeOf(t.Checkpoint), maps.All(t.Rows))
	return countsOf(scopes), err
}
