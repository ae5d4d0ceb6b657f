package desk

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"deliverystat/health/comparison"
)

// The record keys are text, so that operators can read the topic with Kafka's own tools.
const (
	claimPrefix = "taken/" // and the delivery ID
	notePrefix  = "note/"  // and the note's ID, a slash and the delivery ID
	stepPrefix  = "batch/" // and the batch's ID, a slash and the delivery ID
)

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
	Next          int64  // the first offset that it does not reflect
	Limits        Limits // of StuckAfter; see Thresholds
	WorkingDays   WorkingDays
	Claims        map[string]Claim // the latest claim by delivery ID, which may have ended
	ClaimsVersion int64            // the offset after the last record of a claim or a note; 0 if there was none

	silence, atRisk     Limits
	notes               map[string][]NoteRecord // by delivery ID, the oldest first
	noteBytes           int
	steps               map[stepKey]step
	stepsVersion        int64 // the offset after the last record of a batch
	bounds              bounds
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
	var copied struct{ claims, notes, steps bool }
	for _, r := range records {
		if r.Offset < s.Next {
			continue
		}
		name := r.Key // for the log, which must not have delivery IDs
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
		case strings.HasPrefix(r.Key, claimPrefix):
			copyOnce(&after.Claims, &copied.claims)
			name, err = "of a claim", after.setClaim(r)
		case strings.HasPrefix(r.Key, notePrefix):
			copyOnce(&after.notes, &copied.notes)
			name, err = "of a note", after.setNote(r)
		case strings.HasPrefix(r.Key, stepPrefix):
			copyOnce(&after.steps, &copied.steps)
			name, err = "of a batch", after.setStep(r)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("record %s at offset %d: %w", name, r.Offset, err))
		}
	}
	return &after, errors.Join(errs...)
}

// copyOnce replaces a map that another State shares by a copy, unless that is done.
func copyOnce[K comparable, V any](shared *map[K]V, done *bool) {
	switch {
	case *done:
	case *shared == nil:
		*shared = map[K]V{}
	default:
		*shared = maps.Clone(*shared)
	}
	*done = true
}

// setClaim applies a claim record to s.Claims, which must not be shared with another State.
func (s *State) setClaim(r Record) error {
	id := strings.TrimPrefix(r.Key, claimPrefix)
	if r.Value == nil {
		delete(s.Claims, id)
	} else {
		var t Claim
		if err := json.Unmarshal(r.Value, &t); err != nil {
			return err
		}
		s.Claims[id] = t
	}
	s.ClaimsVersion = r.Offset + 1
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
