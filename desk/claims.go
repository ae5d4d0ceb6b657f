package desk

import (
	"time"

	"deliverystat/codecs"
)

// Bounds of one record.
const (
	maxNote     = 500 // characters
	maxName     = 64  // characters
	maxPrevious = 5   // earlier claims
)

// maxClaimAge is the age at which a claim expires regardless of its delivery, which another deployment
// may have counted.
const maxClaimAge = 35 * 24 * time.Hour

// Taken is the record of the latest claim on a delivery. It outlasts the claim until the delivery is evicted,
// so that the next person finds the note.
type Taken struct {
	By    string     `json:"by"`
	Note  string     `json:"note"`
	Until *time.Time `json:"until"` // nil: until its next status
	At    time.Time  `json:"at"`

	// The delivery's status when it was claimed, and the input position of the claiming replica. Only a
	// replica that has reached this position may end the claim: a lagging one would mistake an older
	// status for the next.
	Status   string    `json:"status"`
	Since    time.Time `json:"since"`
	Position string    `json:"position"`
	TopicID  string    `json:"topic_id"`

	// Released marks a claim that was given back. Its Until is in the past, because that is how
	// release 0.5.0 recognizes an ended claim. In Previous, it marks every claim that nobody took over.
	Released bool `json:"released,omitempty"`
	// Replaced marks an earlier note of the claim that follows it in the record.
	Replaced bool   `json:"replaced,omitempty"`
	Previous *Taken `json:"previous,omitempty"` // the last claim before this one that had a note

	size int // of the record, in bytes
}

// Standing is the state of a delivery on one replica.
type Standing struct {
	Status  string
	Since   time.Time
	Live    bool
	Closed  bool            // the delivery has closed, and is not evicted yet
	At      codecs.Position // the input position of this state
	Unknown bool            // the replica is still recovering
	Stale   bool            // the replica is behind, or does not know whether it is
}

// Standings looks up the state of a delivery on this replica.
type Standings func(id string) Standing

// ended reports whether the claim was released or has expired, or its delivery has changed status since.
// In doubt, the claim stays.
func (t *Taken) ended(now time.Time, d Standing) bool {
	switch {
	case t.Released, t.Until != nil && !now.Before(*t.Until), now.Sub(t.At) > maxClaimAge:
		return true
	case d.Unknown, d.Live && d.Status == t.Status && !d.Since.After(t.Since):
		return false
	case d.At.TopicID != t.TopicID: // the offsets of different input topics are not comparable
		return d.Live && d.Since.After(t.Since)
	}
	return t.reachedBy(d)
}

// reachedBy reports whether d is at least as recent as the state in which the claim was made.
func (t *Taken) reachedBy(d Standing) bool {
	position, err := codecs.ParsePosition(t.Position, 0)
	return err == nil && d.At.TopicID == t.TopicID && d.At.Reaches(position)
}

// Taking is a request to claim a delivery.
type Taking struct {
	ID    string
	By    string
	Note  string
	Until time.Time // zero: until its next status
	From  string    // the current holder, for a takeover; otherwise ""

	// With From, keep the previous note or end instead of using Note or Until. That also holds
	// for a retry of a takeover that has succeeded.
	KeepNote, KeepUntil bool
}

// Take returns the records that claim a delivery, or a *TakenError if another person has claimed it.
// The holder may change the note and the expiry. A new note keeps the one that it replaces, and an empty note
// withdraws both. A new claim is rejected with [ErrStale] if the replica is stale.
func (s *State) Take(request *Taking, now time.Time, lookup Standings) ([]Record, error) {
	now = now.UTC().Truncate(time.Second)
	d := lookup(request.ID)
	t := Taken{
		By: request.By, Note: request.Note, Until: optional(request.Until), At: now,
		Status: d.Status, Since: d.Since.UTC(), Position: d.At.String(), TopicID: d.At.TopicID,
	}
	existing, recorded := s.Taken[request.ID]
	holds := recorded && !existing.ended(now, d)
	if holds {
		if existing.By != request.By && existing.By != request.From {
			return nil, &TakenError{existing}
		}
		if request.From != "" && request.KeepNote {
			t.Note = existing.Note
		}
		if request.From != "" && request.KeepUntil {
			t.Until = existing.Until
		}
		// This replica may be behind the one that wrote these.
		t.Status, t.Since, t.Position, t.TopicID = existing.Status, existing.Since, existing.Position, existing.TopicID
	} else if d.Stale {
		return nil, ErrStale
	}
	earlier := existing.beforeClaim(&t, holds)
	if holds && existing.By == request.By {
		t.At, earlier = existing.At, existing.beforeNote(t.Note)
	}
	t.Previous = earlier.linked()
	record := Record{Key: claimPrefix + request.ID, Value: encode(&t)}
	if s.checkBounds(request.ID, record, nil) != nil { // a replaced note must not displace the notes of other deliveries
		t.Previous = earlier.withoutReplacedNote(t.By).linked()
		record.Value = encode(&t)
	}
	removed, err := s.makeRoom(request.ID, record, now, lookup)
	if err != nil {
		return nil, err
	}
	return append([]Record{record}, tombstones(removed)...), nil
}

// Release returns the records that release a claim, or none if by and from have nothing to release. The
// notes stay. It returns a *TakenError if the holder is neither by nor from.
func (s *State) Release(id, by, from string, now time.Time, lookup Standings) ([]Record, error) {
	t, ok := s.Taken[id]
	if !ok || t.Released {
		return nil, nil
	}
	if t.By != by && t.By != from {
		if t.ended(now, lookup(id)) {
			return nil, nil
		}
		return nil, &TakenError{t}
	}
	record := Record{Key: claimPrefix + id}
	if t.Note != "" || t.Previous != nil {
		t.Released, t.Until = true, new(t.At)
		record.Value = encode(&t)
	}
	return append([]Record{record}, tombstones(s.sampleObsolete(id, now, lookup))...), nil
}

// inForce returns the unexpired claims in the form that lists use, and the next expiry.
func (s *State) inForce(lifecycle *codecs.Lifecycle, now time.Time) (map[string]codecs.Taken, time.Time) {
	out := make(map[string]codecs.Taken, len(s.Taken))
	var ends time.Time
	for id, t := range s.Taken {
		status, known := lifecycle.Lookup(t.Status)
		if !known || t.Released {
			continue
		}
		claim := codecs.Taken{By: t.By, Note: t.Note, At: t.At.UnixNano(), Until: codecs.None, Status: status, Since: t.Since.UnixNano()}
		if t.Until != nil {
			if !now.Before(*t.Until) {
				continue
			}
			ends, claim.Until = earlier(ends, *t.Until), t.Until.UnixNano()
		}
		out[id] = claim
	}
	return out, ends
}
