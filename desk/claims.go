package desk

import (
	"time"

	"deliverystat/codecs"
)

// Bounds of the claims, far above normal use.
const (
	maxClaims     = 10_000
	maxClaimBytes = 8 << 20
	maxNote       = 500 // characters
	maxName       = 64  // characters
	cleanupBatch  = 200 // claims that one change checks for expiry
)

// maxClaimAge is the age at which a claim expires regardless of its delivery, which another deployment
// may have counted.
const maxClaimAge = 35 * 24 * time.Hour

// Taken is the record of a claim on a delivery.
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

	size int // of the record, in bytes
}

// Standing is the state of a delivery on one replica.
type Standing struct {
	Status  string
	Since   time.Time
	Live    bool
	At      codecs.Position // the input position of this state
	Unknown bool            // the replica is still recovering
	Stale   bool            // the replica is behind, or does not know whether it is
}

// Standings looks up the state of a delivery on this replica.
type Standings func(id string) Standing

// ended reports whether the claim has expired, or its delivery has changed status since. In doubt, the
// claim stays.
func (t *Taken) ended(now time.Time, d Standing) bool {
	switch {
	case t.Until != nil && !now.Before(*t.Until), now.Sub(t.At) > maxClaimAge:
		return true
	case d.Unknown, d.Live && d.Status == t.Status && !d.Since.After(t.Since):
		return false
	case d.At.TopicID != t.TopicID: // the offsets of different input topics are not comparable
		return d.Live && d.Since.After(t.Since)
	}
	position, err := codecs.ParsePosition(t.Position, 0)
	return err == nil && d.At.Reaches(position)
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
// The holder may change the note and the expiry. A new claim is rejected with [ErrStale] if the replica
// is stale.
func (s *State) Take(request *Taking, now time.Time, lookup Standings) ([]Record, error) {
	now = now.UTC().Truncate(time.Second)
	d := lookup(request.ID)
	t := Taken{
		By: request.By, Note: request.Note, Until: optional(request.Until), At: now,
		Status: d.Status, Since: d.Since.UTC(), Position: d.At.String(), TopicID: d.At.TopicID,
	}
	if existing, ok := s.Taken[request.ID]; ok && !existing.ended(now, d) {
		if existing.By != request.By && existing.By != request.From {
			return nil, &TakenError{existing}
		}
		if existing.By == request.By {
			t.At = existing.At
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
	records := []Record{{Key: claimPrefix + request.ID, Value: encode(&t)}}
	tombstones := s.cleanUp(request.ID, now, lookup)
	if _, again := s.Taken[request.ID]; !again && len(s.Taken)-len(tombstones) >= maxClaims {
		return nil, reject("id", "%d deliveries are already claimed, and the maximum is %d: release unused claims", len(s.Taken), maxClaims)
	}
	if s.bytes+len(records[0].Value) > maxClaimBytes && len(tombstones) == 0 {
		return nil, reject("note", "the notes exceed %d bytes in total: release unused claims", maxClaimBytes)
	}
	return append(records, tombstones...), nil
}

// Release returns the records that release a claim, or none if the delivery is unclaimed. It returns a
// *TakenError if the holder is neither by nor from.
func (s *State) Release(id, by, from string, now time.Time, lookup Standings) ([]Record, error) {
	existing, ok := s.Taken[id]
	if !ok {
		return nil, nil
	}
	if existing.By != by && existing.By != from && !existing.ended(now, lookup(id)) {
		return nil, &TakenError{existing}
	}
	return append([]Record{{Key: claimPrefix + id}}, s.cleanUp(id, now, lookup)...), nil
}

// cleanUp returns tombstones for ended claims, other than that on delivery except. It checks a sample
// of the claims, or all of them once a bound is reached.
func (s *State) cleanUp(except string, now time.Time, lookup Standings) []Record {
	var tombstones []Record
	checked := 0
	for id, t := range s.Taken { // map order is random, so every claim is sampled eventually
		if checked++; checked > cleanupBatch && len(s.Taken) < maxClaims && s.bytes < maxClaimBytes || len(tombstones) == cleanupBatch {
			break
		}
		if id != except && t.ended(now, lookup(id)) {
			tombstones = append(tombstones, Record{Key: claimPrefix + id})
		}
	}
	return tombstones
}

// inForce returns the unexpired claims in the form that lists use, and the next expiry.
func (s *State) inForce(lifecycle *codecs.Lifecycle, now time.Time) (map[string]codecs.Taken, time.Time) {
	out := make(map[string]codecs.Taken, len(s.Taken))
	var ends time.Time
	for id, t := range s.Taken {
		status, known := lifecycle.Lookup(t.Status)
		if !known {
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
