package audit

import (
	"maps"

	"deliverystat/codecs"
	"deliverystat/internal/domain/counting"
	"deliverystat/processors"
)

// replayedCounts returns the counts of a replay, with the table's held rows in place of its own. A row is held
// past its eviction if it has just changed, and that depends on when its events were processed: after a
// rewind, for example, later than the log says.
func replayedCounts(s *processors.Settings, replay *processors.Replay, table *DeliveryTable, tableCounts Counts) (Counts, error) {
	counts := countsOf(replay.Tally())
	if counting.Legacy(s.Rules) || len(Compare(tableCounts, counts)) == 0 {
		return counts, nil
	}
	at, rows := replay.StreamTime(), map[string][]byte{}
	for id, row := range replay.Rows() {
		if !held(s, row, at) {
			rows[id] = s.Lifecycle.AppendRow(nil, row)
		}
	}
	var buffer codecs.RowBuffer
	for id, value := range table.rows {
		if row, err := s.ReadRow(&buffer, value); err == nil && rows[id] == nil && held(s, row, at) { // Source.Rows has reported an error
			rows[id] = value
		}
	}
	scopes, err := processors.RecountTally(s, at, maps.All(rows))
	return countsOf(scopes), err
}

// held reports whether a row would be evicted if it had not changed recently.
func held(s *processors.Settings, row *codecs.Row, at processors.StreamTime) bool {
	unchanged := *row
	unchanged.Changed = 0
	return s.RowState(&unchanged, at).Forgotten
}
