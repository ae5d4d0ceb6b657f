package referencemodel

import (
	"cmp"
	"time"

	"deliverystat/codecs"
)

// Rules are the settings that affect rows and counts.
type Rules struct {
	Lifecycle    *codecs.Lifecycle
	BySequence   bool          // the sequence comes first in the order key
	Lateness     time.Duration // how long a closed delivery is retained
	AbandonAfter time.Duration // 0: deliveries are never abandoned
	MaxFuture    time.Duration // by how much an event time may exceed the record timestamp
	TerminalSkew time.Duration // added to the event time of terminal statuses in the order
	Dimensions   []codecs.Attribute
	Version      codecs.Rules // the table's semantics version; 0 is codecs.Rules1
}

// DefaultRules returns the default settings of the service.
func DefaultRules() Rules {
	return Rules{
		Lifecycle:    codecs.BuiltinLifecycle(),
		Lateness:     24 * time.Hour,
		AbandonAfter: 168 * time.Hour,
		MaxFuture:    10 * time.Minute,
		Version:      codecs.LatestRules,
	}
}

// EarliestTime is the earliest plausible event time.
var EarliestTime = time.Date(2015, time.January, 1, 0, 0, 0, 0, time.UTC).UnixNano()

// orderTime returns the time by which e is ordered.
func (r *Rules) orderTime(e *codecs.Event) int64 {
	if r.Lifecycle.Terminal(e.Status) {
		return e.OccurredAt + int64(r.TerminalSkew)
	}
	return e.OccurredAt
}

// compare orders two events of one delivery: negative if b is newer, 0 if they
// are the same event.
func (r *Rules) compare(a, b *codecs.Event) int {
	bySequence := cmp.Compare(sequence(a), sequence(b))
	if r.Version >= codecs.Rules2 && a.Sequenced != b.Sequenced {
		bySequence = -1 // the one without a sequence is older
		if a.Sequenced {
			bySequence = +1
		}
	}
	byTime := cmp.Compare(r.orderTime(a), r.orderTime(b))
	byRank := cmp.Compare(a.Status, b.Status)
	rest := cmp.Or(cmp.Compare(a.EventID, b.EventID), cmp.Compare(a.Hash, b.Hash))
	finalA, finalB := r.Lifecycle.Info(a.Status).Final, r.Lifecycle.Info(b.Status).Final
	switch {
	case finalA && !finalB:
		return +1
	case finalB && !finalA:
		return -1
	case r.BySequence:
		return cmp.Or(bySequence, byTime, byRank, rest)
	case r.Version >= codecs.Rules2:
		return cmp.Or(byTime, bySequence, byRank, rest)
	default:
		return cmp.Or(byTime, byRank, bySequence, rest)
	}
}

// sequence is the sequence of e, 0 if it has none.
func sequence(e *codecs.Event) int64 {
	if !e.Sequenced {
		return 0
	}
	return e.Sequence
}

var everything = []string{""}

// scopes returns the scopes of a delivery with these attributes: "" for all deliveries, and one
// scope per dimension.
func (r *Rules) scopes(attributes [codecs.NumAttributes]string) []string {
	if len(r.Dimensions) == 0 {
		return everything
	}
	scopes := []string{""}
	for _, d := range r.Dimensions {
		scopes = append(scopes, d.String()+"="+attributes[d])
	}
	return scopes
}

// Entry is a decoded record.
type Entry struct {
	Timestamp int64         // record timestamp, Unix nanoseconds
	Event     *codecs.Event // nil if the decoder rejected or ignored the record
	Reason    codecs.Reason // why it was rejected, "" if it was ignored; only without Event

	AcceptLate bool // marked to be applied even if it is late
}

// Result is the result of a record, as the metrics name it.
type Result string

// The results.
const (
	Applied    Result = "applied"     // the event is the newest of its delivery
	Duplicate  Result = "duplicate"   // it equals the newest
	Stale      Result = "stale"       // older than the newest, merged
	Ignored    Result = "ignored"     // not an event, and not an error
	DeadLetter Result = "dead_letter" // rejected
)

// Verdict is the result of a record with its reason.
type Verdict struct {
	Result Result
	Reason codecs.Reason // of a dead letter
}

// implausible returns the reason to reject an event that is not plausible.
func (r *Rules) implausible(e Entry) (codecs.Reason, bool) {
	switch {
	case e.Event.OccurredAt < EarliestTime:
		return codecs.InvalidTime, true
	case e.Event.OccurredAt > e.Timestamp+int64(r.MaxFuture):
		return codecs.Future, true
	case r.BySequence && !e.Event.Sequenced:
		return codecs.NoSequence, true
	}
	return "", false
}
