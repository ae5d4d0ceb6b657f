package model

import (
	"slices"
	"strings"
	"time"
)

// PastCounts is a record of the history topic: the counts that were served at one time.
type PastCounts struct {
	Position  Position      // every partition is known
	EventTime int64         // newest event time reflected, Unix nanoseconds, or None if unset
	Staleness time.Duration // the proven bound at that time
	Window    time.Duration // how long closed deliveries were counted
	// Scopes has all deliveries first, and then the values of dimensions.
	Scopes []ScopeCounts
	// Complete lists, separated by commas, the dimensions whose values are all included. Others may
	// be partly included.
	Complete string
	// ClosedSince is the event time from which closed deliveries were counted, in Unix nanoseconds;
	// 0 if the response had none.
	ClosedSince int64
	// Warnings are the types of the warnings that the response had, separated by commas.
	Warnings string
	// Stays has one element for each of Scopes, or none if the writer had no index of live deliveries.
	Stays []ScopeStays
	// Promises has one element for each of Scopes, or none if the writer had no index or no delivery had a promise.
	Promises []PromiseCounts
	// EventsRead is the sum of [TopicLedger.EventsRead] over all topics; 0 if unknown.
	EventsRead int64
}

// ScopeStays holds the status statistics of one scope, for each status that had live deliveries.
type ScopeStays struct{ Statuses []StatusStays }

// StatusStays holds the statistics of one named status.
type StatusStays struct {
	Status string
	Stays
}

// NewScopeStays converts status statistics by rank to their stored form.
func NewScopeStays(l *Lifecycle, byRank []Stays) (out ScopeStays) {
	for i, s := range byRank {
		if s.Live > 0 {
			out.Statuses = append(out.Statuses, StatusStays{l.Name(Status(i)), s})
		}
	}
	return out
}

// StaysOf returns the status statistics of a scope by rank. It returns nil if they were not
// recorded, or include a status that l lacks.
func (p *PastCounts) StaysOf(l *Lifecycle, scope string) []Stays {
	if _, known := p.Scope(scope); !known || len(p.Stays) != len(p.Scopes) || len(p.Stays) == 0 {
		return nil
	}
	byRank := make([]Stays, l.Len())
	if i := slices.IndexFunc(p.Scopes, func(s ScopeCounts) bool { return s.Scope == scope }); i >= 0 {
		for _, s := range p.Stays[i].Statuses {
			status, known := l.Lookup(s.Status)
			if !known {
				return nil
			}
			byRank[status] = s.Stays
		}
	}
	return byRank
}

// PromisesOf returns the promise counts of a scope, or nil if they were not recorded.
func (p *PastCounts) PromisesOf(scope string) *PromiseCounts {
	if _, known := p.Scope(scope); !known || len(p.Promises) != len(p.Scopes) || len(p.Promises) == 0 {
		return nil
	}
	if i := slices.IndexFunc(p.Scopes, func(s ScopeCounts) bool { return s.Scope == scope }); i >= 0 {
		return &p.Promises[i]
	}
	return &PromiseCounts{}
}

// Scope returns the counts of a scope, or false if they are not known: its dimension was not
// counted, or the value was left out.
func (p *PastCounts) Scope(scope string) (ScopeCounts, bool) {
	for _, s := range p.Scopes {
		if s.Scope == scope {
			return s, true
		}
	}
	empty := ScopeCounts{Scope: scope}
	return empty, p.Has(empty.Dimension())
}

// Counted reports whether a dimension was counted, even if some of its values were left out.
func (p *PastCounts) Counted(dimension string) bool {
	return p.Has(dimension) || slices.ContainsFunc(p.Scopes, func(s ScopeCounts) bool { return s.Dimension() == dimension })
}

// Dimension returns the dimension of the scope, or "" for all deliveries.
func (s ScopeCounts) Dimension() string {
	dimension, _, _ := strings.Cut(s.Scope, "=")
	return dimension
}

// Has reports whether all values of a dimension are included.
func (p *PastCounts) Has(dimension string) bool {
	return slices.Contains(strings.Split(p.Complete, ","), dimension)
}
