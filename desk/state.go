package desk

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"deliverystat/internal/health/comparison"
)

// The record keys are text, so that operators can read the topic with Kafka's own tools.
const claimPrefix = "taken/"

// Record is a record of the desk's topic.
type Record struct {
	Offset int64
	Key    string
	Value  []byte // nil: a tombstone
}

// Decide returns the records that a change writes, given the current state: none if nothing changes, or
// an error for the caller. It may be called several times.
type Decide func(now *State) ([]Record, error)

// State is the content of the desk topic up to an offset. It is immutable; the zero State is that of an
// empty topic.
type State struct {
	Next         int64  // the first offset that it does not reflect
	Limits       Limits // of StuckAfter; see Thresholds
	WorkingDays  WorkingDays
	Taken        map[string]Taken // the latest claim by delivery ID, which may have ended
	TakenVersion int64            // the offset after the last claim record; 0 if there was none

	silence, atRisk     Limits
	bytes               int // of the records in Taken
	claimBounds         claimBounds
	acknowledged        []Acknowledgment
	acknowledgedVersion int64 // the offset after the acknowledgments record
	comparison          *comparison.Record
}

// Apply returns the state after further records, up to the offset next. It skips invalid records, and
// returns an error that lists them along with the new state.
func (s *State) Apply(records []Record, next int64) (*State, error) {
	after := *s
	after.Next = max(s.Next, next)
	var errs []error
	copied := false
	for _, r := range records {
		if r.Offset < s.Next {
			continue
		}
		id, isClaim := strings.CutPrefix(r.Key, claimPrefix)
		var err error
		switch thresholds := after.Thresholds(Rule(r.Key)); {
		case thresholds != nil:
			err = thresholds.read(Rule(r.Key), r.Value)
		case r.Key == WorkingDaysRule:
			err = after.setWorkingDays(r.Value)
		case r.Key == acknowledgedKey:
			err = after.setAcknowledged(r)
		case r.Key == comparisonKey:
			err = after.readComparison(r.Value)
		case isClaim:
			if !copied {
				after.Taken, copied = make(map[string]Taken, len(s.Taken)), true
				maps.Copy(after.Taken, s.Taken)
			}
			if err := after.setClaim(id, r); err != nil { // it is logged, so it must not have the delivery ID
				errs = append(errs, fmt.Errorf("claim at offset %d: %w", r.Offset, err))
			}
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("record %s at offset %d: %w", r.Key, r.Offset, err))
		}
	}
	return &after, errors.Join(errs...)
}

// setClaim applies a claim record to s.Taken, which must not be shared with another State.
func (s *State) setClaim(id string, r Record) error {
	var t Taken
	if r.Value != nil {
		if err := json.Unmarshal(r.Value, &t); err != nil {
			return err
		}
		t.size = len(r.Key) + len(r.Value)
	}
	s.bytes += t.size - s.Taken[id].size
	s.TakenVersion = r.Offset + 1
	if r.Value == nil {
		delete(s.Taken, id)
		return nil
	}
	s.Taken[id] = t
	return nil
}

// encode returns the JSON of a record. Times are kept in whole seconds or less, in UTC.
func encode(v any) []byte {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false) // operators read the records
	if err := e.Encode(v); err != nil {
		panic(err) // only strings, numbers and times of this century
	}
	return []byte(strings.TrimSuffix(b.String(), "\n"))
}

// optional returns t in UTC, or nil for the zero time.
func optional(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return new(t.UTC())
}
