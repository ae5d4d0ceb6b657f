package desk

import (
	"crypto/rand"
	"slices"
	"time"

	"deliverystat/model"
)

// Bounds of one record.
const (
	maxNote = 500 // characters
	maxName = 64  // characters
)

// maxClaimAge is the age at which a claim expires regardless of its delivery, which another deployment
// may have counted.
const maxClaimAge = 35 * 24 * time.Hour

// Claim is the record of the latest claim on a delivery. It outlasts the claim, because it names the owner.
type Claim struct {
	By    string     `json:"by"`
	Note  string     `json:"note"`  // a copy of the text of the claim's note
	Until *time.Time `json:"until"` // nil: until its next status
	At    time.Time  `json:"at"`

	Status string `json:"status"` // of the delivery when it was claimed
	seen

	// Previous names the author of a note that a takeover has kept. In stored records, it can also begin a chain of
	// earlier claims with notes; see [Claim.writers].
	Previous *Claim `json:"previous,omitempty"`
	// Released marks a stored claim that was given back. In Previous, it marks every claim that nobody took over.
	Released bool `json:"released,omitempty"`
}

// seen is what a replica knew of a delivery when it wrote a record. Only a replica that has reached this position may
// end a claim or delete a record: a lagging one would mistake an older status for the next.
type seen struct {
	Since    time.Time `json:"since"` // the start of the delivery's status
	Position string    `json:"position"`
	TopicID  string    `json:"topic_id"`
}

func seenOf(d Standing) seen {
	return seen{Since: d.Since.UTC(), Position: d.At.String(), TopicID: d.At.TopicID}
}

// reachedBy reports whether d is at least as recent as the state in which the record was written.
func (s *seen) reachedBy(d Standing) bool {
	position, err := model.ParsePosition(s.Position, 0)
	return err == nil && d.At.TopicID == s.TopicID && d.At.Reaches(position)
}

// precedes reports whether a record of the time at is about an earlier delivery with the same ID.
func (s *seen) precedes(at, began time.Time) bool { return began.After(at) && began.After(s.Since) }

// Precedes reports whether the claim is about an earlier delivery than the one that began at this time.
func (t *Claim) Precedes(began time.Time) bool { return t.precedes(t.At, began) }

// Standing is the state of a delivery on one replica.
type Standing struct {
	Status  string
	Since   time.Time
	Began   time.Time // its first event
	Live    bool
	Closed  bool           // the delivery has closed, and is not evicted yet
	Removed bool           // the delivery was removed, and a correction can still restore it
	At      model.Position // the input position of this state
	Unknown bool           // the replica is still recovering
	Stale   bool           // the replica is behind, or does not know whether it is
}

// Standings looks up the state of a delivery on this replica.
type Standings func(id string) Standing

// ended reports whether the claim was released or has expired, or its delivery has changed status since.
// In doubt, the claim stays.
func (t *Claim) ended(now time.Time, d Standing) bool {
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

// ClaimRequest is a request to claim a delivery.
type ClaimRequest struct {
	ID    string
	By    string
	Note  string
	Until time.Time // zero: until its next status
	From  string    // the current holder, for a takeover; otherwise ""

	// Keep the note or the end of a claim that has not ended, instead of using Note or Until.
	KeepNote, KeepUntil bool
}

// Take returns the records that claim a delivery, or a *ClaimedError if another person has claimed it.
// A note is added unless the claim has that text. An empty note takes the note off the claim, and withdraws it if the
// caller both holds the claim and wrote the note. If only the note is refused, the error is a *NotesFullError, and the
// records still claim the delivery.
func (s *State) Take(request *ClaimRequest, now time.Time, lookup Standings) ([]Record, error) {
	e := s.edit(now, lookup)
	d := e.open(request.ID)
	held := d.isHeldBy(request.By)
	if err := e.take(d, request); err != nil {
		return nil, err
	}
	var refused error
	switch note := d.ClaimNote(); {
	case request.KeepNote, note != nil && note.Text == request.Note:
	case request.Note != "":
		refused = e.addNote(d, rand.Text(), request.By, request.Note)
	case note != nil && held && note.By == request.By:
		d.removeNote(note.ID)
	default:
		d.claimNote = ""
	}
	return e.records(), refused
}

// take makes request.By the holder. A claim that has not ended keeps its note.
func (e *edit) take(d *draft, request *ClaimRequest) error {
	next := Claim{By: request.By, Until: optional(request.Until), At: e.now, Status: d.standing.Status, seen: seenOf(d.standing)}
	current := d.current()
	switch {
	case d.standing.Unknown:
		return ErrRecovering
	case !d.standing.Live:
		return ErrNotLive
	case current == nil && d.standing.Stale:
		return ErrStale
	case current == nil:
		if err := e.makeRoomForClaim(d); err != nil {
			return err
		}
		d.Claim, d.claimNote = &next, ""
		return nil
	case current.By == request.By:
		next.At = current.At
	case current.By == request.From:
		d.TakenOver = true
	default:
		return &ClaimedError{*d.record()}
	}
	if request.KeepUntil {
		next.Until = current.Until
	}
	next.Status, next.seen = current.Status, current.seen // this replica may be behind the one that wrote these
	d.Claim = &next
	return nil
}

// hasEndedClaimOf reports whether the delivery has a claim that has ended, and that belongs to one of the owners.
func (d *draft) hasEndedClaimOf(owners ...string) bool {
	return d.current() == nil && d.Claim != nil && slices.Contains(owners, d.Claim.By)
}

// passOn makes by the owner of an ended claim. The claim stays ended, so its delivery still needs attention.
func (d *draft) passOn(by string) {
	if d.Claim.By == by {
		return
	}
	next := *d.Claim
	next.By, next.At = by, d.now
	d.Claim, d.claimNote = &next, ""
}

// Release returns the records that release a claim, or none if by and from have nothing to release. The
// notes stay. It returns a *ClaimedError if the holder is neither by nor from.
func (s *State) Release(id, by, from string, now time.Time, lookup Standings) ([]Record, error) {
	e := s.edit(now, lookup)
	if released, err := e.open(id).release(by, from); !released {
		return nil, err
	}
	return e.records(), nil
}

// release removes the claim of by or from, also one that has ended, and reports whether there was one.
func (d *draft) release(by, from string) (bool, error) {
	switch {
	case d.Claim != nil && (d.Claim.By == by || d.Claim.By == from):
		d.Claim, d.claimNote = nil, ""
		return true, nil
	case d.current() != nil:
		return false, &ClaimedError{*d.record()}
	default:
		return false, nil
	}
}

// inForce returns the unexpired claims in the form that lists use, and the next expiry.
func (s *State) inForce(lifecycle *model.Lifecycle, now time.Time) (map[string]model.Claim, time.Time) {
	out := make(map[string]model.Claim, len(s.Claims))
	var ends time.Time
	for id, t := range s.Claims {
		status, known := lifecycle.Lookup(t.Status)
		if !known || t.Released {
			continue
		}
		claim := model.Claim{By: t.By, Note: t.Note, At: t.At.UnixNano(), Until: model.None, Status: status, Since: t.Since.UnixNano()}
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
