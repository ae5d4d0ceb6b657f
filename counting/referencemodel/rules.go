package referencemodel

import (
	"cmp"
	"time"

	"deliverystat/model"
)

// Rules are the settings that affect rows and counts.
type Rules struct {
	Lifecycle    *model.Lifecycle
	BySequence   bool          // the sequence comes first in the order key
	Lateness     time.Duration // how long a closed delivery is counted
	AbandonAfter time.Duration // 0: deliveries are never abandoned
	MaxFuture    time.Duration // by how much an event time may exceed the record timestamp
	TerminalSkew time.Duration // added to the event time of terminal statuses in the order
	Dimensions   []model.Dimension

	RememberEndings time.Duration // how long an evicted delivery is remembered
	KeepClosed      time.Duration // how long a closed delivery is retained; 0: Lateness
}

// DefaultRules returns the default settings of the service.
func DefaultRules() Rules {
	return Rules{
		Lifecycle:    model.BuiltinLifecycle(),
		Lateness:     24 * time.Hour,
		AbandonAfter: 168 * time.Hour,
		MaxFuture:    10 * time.Minute,

		RememberEndings: 720 * time.Hour,
	}
}

// EarliestTime is the earliest plausible event time.
var EarliestTime = time.Date(2015, time.January, 1, 0, 0, 0, 0, time.UTC).UnixNano()

// key is the part of an event that orders it.
type key struct {
	at        int64
	sequence  int64 // 0 if there is none
	hash      uint64
	eventID   string
	status    model.Status
	sequenced bool
	author    author
	removal   bool // it takes the delivery out of all counts
}

func keyOf(e *model.Event) key {
	k := key{at: e.OccurredAt, hash: e.Hash, eventID: e.EventID, status: e.Status, sequenced: e.Sequenced, author: authorOf(e)}
	k.removal = e.Correction != nil && e.Correction.Kind == model.CorrectionRemove
	if e.Sequenced {
		k.sequence = e.Sequence
	}
	return k
}

// orderTime returns the time by which e is ordered.
func (r *Rules) orderTime(e *model.Event) int64 { return r.skewed(e.OccurredAt, e.Status) }

func (r *Rules) skewed(at int64, s model.Status) int64 {
	if r.Lifecycle.Terminal(s) {
		return at + int64(r.TerminalSkew)
	}
	return at
}

// evictAfter returns the stream time after which a closed row is evicted. last is the latest of its event times,
// its abandonment and [requestedAt].
func (r *Rules) evictAfter(last int64, outcome model.Status) int64 {
	if outcome == r.Lifecycle.Abandoned() {
		return last + int64(max(r.Lateness, r.RememberEndings))
	}
	kept := max(r.Lateness, r.KeepClosed)
	if r.Lifecycle.FailedAttempt(outcome) {
		waits := r.RememberEndings
		if r.AbandonAfter > 0 {
			waits = min(waits, r.AbandonAfter)
		}
		kept = max(kept, waits)
	}
	return last + int64(kept)
}

// requestedAt returns when somebody asked for an event that closes a delivery by hand, or 0 for any other event.
func requestedAt(e *model.Event) int64 {
	if e.Correction == nil || e.Correction.Kind != model.CorrectionClose {
		return 0
	}
	return e.Correction.AsOf.UnixNano()
}

// reach returns the order time up to which events of unknown deliveries are late.
func (r *Rules) reach(previous, watermark, streamTime int64) int64 {
	if watermark == model.None {
		return watermark
	}
	return max(previous, min(watermark, streamTime-int64(r.RememberEndings)))
}

// compare orders two events of one delivery: negative if b is newer, 0 if they
// are the same event.
func (r *Rules) compare(a, b *model.Event) int {
	return r.compareKeys(new(keyOf(a)), new(keyOf(b)))
}

func (r *Rules) compareKeys(a, b *key) int {
	switch finalA, finalB := r.final(a.status), r.final(b.status); {
	case finalA && !finalB:
		return +1
	case finalB && !finalA:
		return -1
	}
	return r.compareOccurrence(a, b)
}

// compareOccurrence is compareKeys as if no status were final.
func (r *Rules) compareOccurrence(a, b *key) int {
	bySequence := cmp.Compare(a.sequence, b.sequence)
	if a.sequenced != b.sequenced {
		bySequence = -1 // the one without a sequence is older
		if a.sequenced {
			bySequence = +1
		}
	}
	byTime := cmp.Compare(r.skewed(a.at, a.status), r.skewed(b.at, b.status))
	byRank := cmp.Compare(a.status, b.status)
	rest := cmp.Or(cmp.Compare(a.eventID, b.eventID), cmp.Compare(a.hash, b.hash))
	if r.BySequence {
		return cmp.Or(bySequence, byTime, byRank, rest)
	}
	return cmp.Or(byTime, bySequence, byRank, rest)
}

var everything = []string{""}

// scopes returns the scopes of a delivery with these dimensions: "" for all deliveries, and one
// scope per dimension.
func (r *Rules) scopes(dimensions [model.NumDimensions]string) []string {
	if len(r.Dimensions) == 0 {
		return everything
	}
	scopes := []string{""}
	for _, d := range r.Dimensions {
		scopes = append(scopes, d.String()+"="+dimensions[d])
	}
	return scopes
}

// Entry is a decoded record.
type Entry struct {
	Timestamp int64        // record timestamp, Unix nanoseconds
	Event     *model.Event // nil if the decoder rejected or ignored the record
	Reason    model.Reason // why it was rejected, "" if it was ignored; only without Event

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
	Reason model.Reason // of a dead letter
}

// dated returns e with the time at which it counts. A closing that is dated up to an hour beyond MaxFuture counts at its
// record's timestamp plus MaxFuture. A correction is no such closing.
func (r *Rules) dated(e Entry) Entry {
	if e.Event == nil || e.Event.Correction != nil || !r.Lifecycle.Terminal(e.Event.Status) || e.Timestamp == model.None {
		return e
	}
	limit := e.Timestamp + int64(r.MaxFuture)
	if beyond := time.Duration(e.Event.OccurredAt - limit); beyond > 0 && beyond <= time.Hour {
		e.Event = new(*e.Event)
		e.Event.OccurredAt = limit
		e.Event.Hash = r.Lifecycle.HashEvent(e.Event)
	}
	return e
}

// implausible returns the verdict on a record that is no event, or no plausible one.
func (r *Rules) implausible(e Entry) (Verdict, bool) {
	switch {
	case e.Event == nil && e.Reason == "":
		return Verdict{Result: Ignored}, true
	case e.Event == nil:
		return Verdict{DeadLetter, e.Reason}, true
	case e.Event.OccurredAt < EarliestTime:
		return Verdict{DeadLetter, model.InvalidTime}, true
	case e.Event.OccurredAt > e.Timestamp+int64(r.MaxFuture):
		return Verdict{DeadLetter, model.Future}, true
	case r.BySequence && !e.Event.Sequenced:
		return Verdict{DeadLetter, model.NoSequence}, true
	}
	return Verdict{}, false
}
