package desk

import (
	"encoding/json"

	"deliverystat/health/comparison"
)

// comparisonKey is the key of the record with the verdict of reconcile --record.
const comparisonKey = "database-comparison"

// Comparison returns the verdict of the recorded comparisons with the database, or nil if none was recorded.
func (s *State) Comparison() *comparison.Record { return s.comparison }

// SetComparison returns the record that stores a verdict.
func (s *State) SetComparison(verdict *comparison.Record) []Record {
	return []Record{{Key: comparisonKey, Value: encode(verdict)}}
}

func (s *State) readComparison(value []byte) error {
	var verdict *comparison.Record
	if value != nil {
		err := json.Unmarshal(value, &verdict)
		if err != nil {
			return err
		}
	}
	s.comparison = verdict
	return nil
}
