package desk

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
)

// Bounds of the record with the limits, far above what a desk sets.
const (
	maxLimits    = 500
	maxChanges   = 200     // that are kept
	maxBytes     = 900_000 // Kafka takes a little more than a million
	leastLimit   = time.Second
	greatestTime = 366 * 24 * time.Hour // of limits, and how far ahead something may end
)

// Limits is everything that is set about stuck deliveries. It is one record, so that it
// always changes as a whole.
type Limits struct {
	Version int64   `json:"version"` // 0: nothing was ever set
	Limits  []Limit `json:"stuck_after"`
	Changes []Limit `json:"changes"` // the last ones, newest first
}

// Limit says how long a delivery may be in a status. One for a value of a dimension is about
// the deliveries with that value; of several the one that was set last decides. One that ends
// leaves the one without an end in place that is about the same deliveries, to hold again.
type Limit struct {
	Status  string            `json:"status"`
	Where   map[string]string `json:"where"`         // the value of one dimension; empty: all deliveries
	After   *int64            `json:"after_seconds"` // nil: a delivery is never stuck
	Until   *time.Time        `json:"until"`         // nil: for ever
	By      string            `json:"changed_by"`
	At      time.Time         `json:"changed_at"`
	Removed bool              `json:"removed,omitempty"` // among the changes: what was below it is valid again

	// OnlyTemporary makes a removal leave the limit without an end, also if there is no other.
	OnlyTemporary bool `json:"-"`

	ofAll bool // one of the removals that "all" stands for
}

// holds reports whether a limit is still valid.
func (l *Limit) holds(now time.Time) bool { return l.Until == nil || now.Before(*l.Until) }

// about reports whether both are about the same deliveries.
func (l *Limit) about(other *Limit) bool {
	return l.Status == other.Status && maps.EqualFunc(l.Where, other.Where, strings.EqualFold)
}

// String says what the limit is about, as the command line takes it.
func (l *Limit) String() string {
	words := []string{l.Status + "=" + DurationText(l.After)}
	for name, value := range l.Where {
		words = append(words, "where", name+"="+value)
	}
	return strings.Join(words, " ")
}

// DurationText writes a limit in seconds as people do: 1h30m, or never.
func DurationText(seconds *int64) string {
	if seconds == nil {
		return "never"
	}
	text := (time.Duration(*seconds) * time.Second).String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// Valid returns the limits that hold at a time, in the order in which they were set.
func (l *Limits) Valid(now time.Time) []Limit {
	return slices.DeleteFunc(slices.Clone(l.Limits), func(limit Limit) bool { return !limit.holds(now) })
}

// readLimits reads the value of the record. A deleted record is the same as an empty one, but
// for those who compare versions.
func readLimits(value []byte, l *Limits) error {
	if value == nil {
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(value))
	if err := d.Decode(l); err != nil {
		return err
	}
	if l.Version < 0 {
		return fmt.Errorf("invalid version %d", l.Version)
	}
	for i := range l.Limits {
		if after := l.Limits[i].After; after != nil && (*after <= 0 || *after > int64(greatestTime/time.Second)) {
			return fmt.Errorf("%s: invalid after_seconds %d", l.Limits[i].Status, *after)
		}
	}
	return nil
}

// hasEnding reports whether a limit with an end holds for the deliveries that c is about.
func (l *Limits) hasEnding(c *Limit, now time.Time) bool {
	return slices.ContainsFunc(l.Limits, func(set Limit) bool { return set.about(c) && set.Until != nil && set.holds(now) })
}

// SetLimits returns the record that sets limits, or removes those that are marked so; nothing
// if that would change nothing. The limits come from [Terms], which checks each of them.
//
// A removal takes the limit with an end if there is one, else the one without. That of all
// statuses takes those without an end only if no status has one with an end.
func (s *State) SetLimits(changes []Limit, by string, now time.Time) ([]Record, error) {
	now = now.UTC().Truncate(time.Second)
	next := Limits{Version: s.Limits.Version + 1, Limits: s.Limits.Valid(now), Changes: slices.Clone(s.Limits.Changes)}
	changed := false
	anyEnding := slices.ContainsFunc(changes, func(c Limit) bool { return c.ofAll && s.Limits.hasEnding(&c, now) })
	for _, c := range changes {
		c.By, c.At = by, now
		if c.Where == nil {
			c.Where = map[string]string{}
		}
		onlyEnding := c.Until != nil
		if c.Removed {
			onlyEnding = c.OnlyTemporary || c.ofAll && anyEnding || s.Limits.hasEnding(&c, now)
		}
		before := len(next.Limits)
		next.Limits = slices.DeleteFunc(next.Limits, func(l Limit) bool {
			return l.about(&c) && (!onlyEnding || l.Until != nil)
		})
		if c.Removed && len(next.Limits) == before {
			continue // there is none
		}
		if !c.Removed {
			next.Limits = append(next.Limits, c)
		}
		next.Changes = slices.Insert(next.Changes, 0, c)
		changed = true
	}
	if !changed {
		return nil, nil
	}
	if len(next.Limits) > maxLimits {
		return nil, refuse("status", "%d thresholds are already set, and the maximum is %d: remove unused ones", maxLimits, maxLimits)
	}
	next.Changes = next.Changes[:min(len(next.Changes), maxChanges)]
	value := encode(&next)
	for len(value) > maxBytes && len(next.Changes) > 1 {
		next.Changes = next.Changes[:len(next.Changes)/2]
		value = encode(&next)
	}
	if len(value) > maxBytes {
		return nil, refuse("status", "the thresholds exceed %d bytes in total: remove unused ones", maxBytes)
	}
	return []Record{{Key: limitsKey, Value: value}}, nil
}

// inForce returns the limits as the views take them, and when the next one ends. What this
// replica does not know, a status or a dimension of another release or profile, is left out.
func (l *Limits) inForce(lifecycle *codecs.Lifecycle, defaults map[codecs.Status]time.Duration, now time.Time) (*codecs.Limits, time.Time) {
	out := &codecs.Limits{Status: maps.Clone(defaults)}
	if out.Status == nil {
		out.Status = map[codecs.Status]time.Duration{}
	}
	var ends time.Time
	for _, limit := range l.Valid(now) {
		if limit.Until != nil && (ends.IsZero() || limit.Until.Before(ends)) {
			ends = *limit.Until
		}
		status, known := lifecycle.Lookup(limit.Status)
		if !known || lifecycle.Terminal(status) {
			continue
		}
		after := time.Duration(0)
		if limit.After != nil {
			after = time.Duration(*limit.After) * time.Second
		}
		if len(limit.Where) == 0 {
			out.Status[status] = after
			continue
		}
		for name, value := range limit.Where {
			if dimension, ok := codecs.ParseAttribute(name); ok {
				out.Where = append(out.Where, codecs.ValueLimit{Status: status, Dimension: dimension, Value: value, After: after})
			}
		}
	}
	return out, ends
}
