package desk

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/model"
)

// Bounds of the thresholds record, far above normal use.
const (
	maxThresholds = 500
	minThreshold  = time.Second
	maxDuration   = 366 * 24 * time.Hour // of a threshold, and until an expiry
)

// Limits holds all thresholds of one [Rule]. They are one record, so that they change atomically.
type Limits struct {
	Version int64   `json:"version"` // 0: nothing was ever set
	Limits  []Limit `json:"stuck_after"`
	Changes []Limit `json:"changes"` // recent changes, newest first
}

// laterLimits is Limits under the field names of the rules other than StuckAfter.
type laterLimits struct {
	Version int64   `json:"version"`
	Limits  []Limit `json:"thresholds"`
	Changes []Limit `json:"changes"`
}

// Stored returns l as the JSON value that the record of a rule holds. It shares its fields with l.
func (l *Limits) Stored(rule Rule) any {
	if rule == StuckAfter {
		return l
	}
	return (*laterLimits)(l)
}

// Limit is the threshold of a [Rule] for a status. A threshold with
// Where applies to the deliveries with that dimension value; if several match, the last one set wins. A
// threshold with Until is a temporary override: it keeps the permanent threshold for the same
// deliveries, which applies again on expiry.
type Limit struct {
	Status  string            `json:"status"`
	Where   map[string]string `json:"where"`         // the value of one dimension; empty: all deliveries
	After   *int64            `json:"after_seconds"` // nil: never
	Until   *time.Time        `json:"until"`         // nil: permanent
	By      string            `json:"changed_by"`
	At      time.Time         `json:"changed_at"`
	Removed bool              `json:"removed,omitempty"` // in Changes: a removal, after which the underlying threshold applies

	// OnlyTemporary makes a removal keep the permanent threshold, even if there is no override.
	OnlyTemporary bool `json:"-"`

	ofAll bool // one of the removals that "all" expands to
}

func (l *Limit) activeAt(now time.Time) bool { return l.Until == nil || now.Before(*l.Until) }

// sameTarget reports whether both thresholds apply to the same deliveries.
func (l *Limit) sameTarget(other *Limit) bool {
	return l.Status == other.Status && maps.EqualFunc(l.Where, other.Where, strings.EqualFold)
}

// String formats the threshold in the words of the command line.
func (l *Limit) String() string {
	words := []string{l.Status + "=" + DurationText(l.After)}
	for name, value := range l.Where {
		words = append(words, "where", name+"="+value)
	}
	return strings.Join(words, " ")
}

// DurationText formats a threshold in seconds as 1h30m, 36h, 1d or 2d12h, or nil as never.
func DurationText(seconds *int64) string {
	if seconds == nil {
		return "never"
	}
	const day = 24 * 60 * 60
	switch days, rest := *seconds/day, *seconds%day; {
	case days > 0 && rest == 0:
		return fmt.Sprintf("%dd", days)
	case days > 1:
		return fmt.Sprintf("%dd%s", days, DurationText(&rest))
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

// Valid returns the thresholds that have not expired at now, in the order in which they were set.
func (l *Limits) Valid(now time.Time) []Limit {
	return slices.DeleteFunc(slices.Clone(l.Limits), func(threshold Limit) bool { return !threshold.activeAt(now) })
}

// read replaces l by a valid record. A tombstone reads as no thresholds, with version 0.
func (l *Limits) read(rule Rule, value []byte) error {
	var next Limits
	if value != nil {
		if err := json.NewDecoder(bytes.NewReader(value)).Decode(next.Stored(rule)); err != nil {
			return err
		}
	}
	if next.Version < 0 {
		return fmt.Errorf("invalid version %d", next.Version)
	}
	for _, threshold := range next.Limits {
		if after := threshold.After; after != nil && (*after <= 0 || *after > int64(maxDuration/time.Second)) {
			return fmt.Errorf("%s: invalid after_seconds %d", threshold.Status, *after)
		}
	}
	*l = next
	return nil
}

// hasOverride reports whether a temporary override is active for the same deliveries as c.
func (l *Limits) hasOverride(c *Limit, now time.Time) bool {
	return slices.ContainsFunc(l.Limits, func(set Limit) bool { return set.sameTarget(c) && set.Until != nil && set.activeAt(now) })
}

// SetThresholds returns the record that sets thresholds, or removes those marked Removed; no record if
// nothing would change. The changes must come from [Terms], which validates them. It returns a *Refusal
// if the record would be too large.
//
// A removal deletes the temporary override if there is one, else the permanent threshold. A removal for
// all statuses deletes permanent thresholds only if no status has an override.
func (s *State) SetThresholds(rule Rule, changes []Limit, by string, now time.Time) ([]Record, error) {
	set := s.Thresholds(rule)
	if set == nil {
		return nil, reject("rule", "%q is not a kind of threshold", clip(string(rule)))
	}
	now = now.UTC().Truncate(time.Second)
	next := Limits{Version: set.Version + 1, Limits: set.Valid(now), Changes: slices.Clone(set.Changes)}
	anyOverride := slices.ContainsFunc(changes, func(c Limit) bool { return c.ofAll && set.hasOverride(&c, now) })
	for _, c := range changes {
		c.By, c.At = by, now
		if c.Where == nil {
			c.Where = map[string]string{}
		}
		onlyOverride := c.Until != nil
		if c.Removed {
			onlyOverride = c.OnlyTemporary || c.ofAll && anyOverride || set.hasOverride(&c, now)
		}
		before := len(next.Limits)
		next.Limits = slices.DeleteFunc(next.Limits, func(l Limit) bool {
			return l.sameTarget(&c) && (!onlyOverride || l.Until != nil)
		})
		if !c.Removed {
			next.Limits = append(next.Limits, c)
		} else if len(next.Limits) == before {
			continue // nothing to remove
		}
		next.Changes = slices.Insert(next.Changes, 0, c)
	}
	if len(next.Changes) == len(set.Changes) {
		return nil, nil
	}
	if len(next.Limits) > maxThresholds {
		return nil, reject("status", "%d thresholds are already set, and the maximum is %d: remove unused ones", maxThresholds, maxThresholds)
	}
	value, fits := encodeBounded(next.Stored(rule), &next.Changes)
	if !fits {
		return nil, reject("status", "the thresholds exceed %d bytes in total: remove unused ones", maxBytes)
	}
	return []Record{{Key: string(rule), Value: value}}, nil
}

// inForce returns the thresholds in the form that views use, and the next expiry. It skips statuses and
// dimensions that this replica does not know, as from another release or profile.
func (l *Limits) inForce(lifecycle *model.Lifecycle, defaults map[model.Status]time.Duration, now time.Time) (*model.Limits, time.Time) {
	out := &model.Limits{Status: maps.Collect(maps.All(defaults))} // never nil
	var ends time.Time
	for _, threshold := range l.Valid(now) {
		if threshold.Until != nil {
			ends = earlier(ends, *threshold.Until)
		}
		status, known := lifecycle.Lookup(threshold.Status)
		if !known || lifecycle.Terminal(status) {
			continue
		}
		after := time.Duration(0)
		if threshold.After != nil {
			after = time.Duration(*threshold.After) * time.Second
		}
		if len(threshold.Where) == 0 {
			out.Status[status] = after
		}
		for name, value := range threshold.Where {
			if dimension, ok := model.ParseDimension(name); ok {
				out.Where = append(out.Where, model.ValueLimit{Status: status, Dimension: dimension, Value: value, After: after})
			}
		}
	}
	return out, ends
}
