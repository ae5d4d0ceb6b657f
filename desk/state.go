package desk

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"
)

// The keys of the records. People read the topic with Kafka's own tools.
const (
	limitsKey   = "stuck-after"
	takenPrefix = "taken/"
)

// Record is a record of the desk's topic.
type Record struct {
	Offset int64
	Key    string
	Value  []byte // nil deletes the key
}

// Decide returns the records that a change writes to what is set now, none if there is nothing
// to change, or the error that the caller gets. It may be called several times.
type Decide func(now *State) ([]Record, error)

// State is what the topic says up to an offset. It is immutable; the zero State is that of an
// empty topic.
type State struct {
	Next         int64 // the first offset that it does not reflect
	Limits       Limits
	Taken        map[string]Taken // by delivery ID
	TakenVersion int64            // behind the last record about a taken delivery; 0 if there was none

	bytes               int // of the records in Taken
	acknowledged        []Acknowledgment
	acknowledgedVersion int64 // behind the record with them
}

// Apply returns the state after further records, up to the offset next. A record that is not
// as it must be changes nothing; the errors name all of them.
func (s *State) Apply(records []Record, next int64) (*State, error) {
	after := *s
	after.Next = max(s.Next, next)
	var errs []error
	copied := false
	for _, r := range records {
		if r.Offset < s.Next {
			continue
		}
		id, taken := strings.CutPrefix(r.Key, takenPrefix)
		switch {
		case r.Key == limitsKey:
			var l Limits
			if err := readLimits(r.Value, &l); err != nil {
				errs = append(errs, fmt.Errorf("record %s at offset %d: %w", r.Key, r.Offset, err))
				continue
			}
			after.Limits = l
		case r.Key == acknowledgedKey:
			if err := after.setAcknowledged(r); err != nil {
				errs = append(errs, fmt.Errorf("record %s at offset %d: %w", r.Key, r.Offset, err))
			}
		case taken:
			if !copied {
				after.Taken, copied = maps.Clone(s.Taken), true
				if after.Taken == nil {
					after.Taken = map[string]Taken{}
				}
			}
			if err := after.setTaken(id, r); err != nil { // it is logged, so it must not have the delivery ID
				errs = append(errs, fmt.Errorf("claim at offset %d: %w", r.Offset, err))
			}
		}
	}
	return &after, errors.Join(errs...)
}

// setTaken applies a record to the map, which belongs to s alone.
func (s *State) setTaken(id string, r Record) error {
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
	e.SetEscapeHTML(false) // people read it
	if err := e.Encode(v); err != nil {
		panic(err) // only strings, numbers and times of this century
	}
	return []byte(strings.TrimSuffix(b.String(), "\n"))
}

// optional returns a time for JSON, nil for none.
func optional(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}
