package desk

import (
	"slices"
	"time"
)

// Rule names a kind of threshold. It is also the key of its record: a replica ignores the keys that it
// does not know, so it never rewrites a record without the rules that it lacks.
type Rule string

// The kinds of thresholds.
const (
	StuckAfter   Rule = "stuck-after"    // the time in a status after which a delivery is stuck
	SilentAfter  Rule = "silent-after"   // the time without an event after which a delivery is stuck
	AtRiskWithin Rule = "at-risk-within" // the margin before its promised time in which a delivery is at risk
)

// DefaultMargin is the [AtRiskWithin] threshold of a status for which none is set.
const DefaultMargin = 10 * time.Minute

// Rules returns all kinds of thresholds.
func Rules() []Rule { return []Rule{StuckAfter, SilentAfter, AtRiskWithin} }

// Thresholds returns the thresholds of a rule, or nil for an unknown rule.
func (s *State) Thresholds(rule Rule) *Limits {
	switch rule {
	case StuckAfter:
		return &s.Limits
	case SilentAfter:
		return &s.silence
	case AtRiskWithin:
		return &s.atRisk
	}
	return nil
}

// versions returns the versions of the records with thresholds and working days.
func (s *State) versions() [4]int64 {
	return [...]int64{s.Limits.Version, s.silence.Version, s.atRisk.Version, s.WorkingDays.Version}
}

// Version counts the changes of all thresholds and working days; 0 if nothing was ever set.
func (s *State) Version() int64 {
	sum := int64(0)
	for _, version := range s.versions() {
		sum += version
	}
	return sum
}

// Bounds of a record with rules, far above normal use.
const (
	maxChanges = 200     // entries of the change history
	maxBytes   = 900_000 // Kafka's default maximum is just over a million
)

// encodeBounded encodes a record, after dropping as much of its change history as its size requires.
// changes must point into record. It reports whether the result fits.
func encodeBounded[T any](record any, changes *[]T) ([]byte, bool) {
	*changes = slices.Clip((*changes)[:min(len(*changes), maxChanges)])
	value := encode(record)
	for len(value) > maxBytes && len(*changes) > 1 {
		*changes = (*changes)[:len(*changes)/2]
		value = encode(record)
	}
	return value, len(value) <= maxBytes
}
