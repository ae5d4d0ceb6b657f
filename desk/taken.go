package desk

import (
	"time"

	"deliverystat/codecs"
)

// Bounds of what may be taken at once, far above what a desk has in hand.
const (
	maxTaken      = 10_000
	maxTakenBytes = 8 << 20
	maxNote       = 500 // characters
	maxName       = 64  // characters
	cleaned       = 200 // records that a change looks at, to remove those that have ended
)

// forgotten is the age at which a record is removed whatever became of its delivery, which
// another install may have counted.
const forgotten = 35 * 24 * time.Hour

// Taken is the record of a taken delivery.
type Taken struct {
	By    string     `json:"by"`
	Note  string     `json:"note"`
	Until *time.Time `json:"until"` // nil: until its next status
	At    time.Time  `json:"at"`

	// Of the delivery when it was taken, and what the replica that took it had read of the
	// input by then: one that is behind must not think that its older status is a later one.
	Status   string    `json:"status"`
	Since    time.Time `json:"since"`
	Position string    `json:"position"`
	TopicID  string    `json:"topic_id"`

	size int // of the record, in bytes
}

// Standing is where a delivery stands on the replica that asks.
type Standing struct {
	Status  string
	Since   time.Time
	Live    bool
	At      codecs.Position // what that reflects
	Unknown bool            // the replica cannot tell now
	Stale   bool            // the replica is behind, or does not know whether it is
}

// Standings tells where a delivery stands.
type Standings func(id string) Standing

// over reports whether a taken delivery is free again: its time is up, or it has had another
// status since. Where that is not certain it is not.
func (t *Taken) over(now time.Time, d Standing) bool {
	switch {
	case t.Until != nil && !now.Before(*t.Until), now.Sub(t.At) > forgotten:
		return true
	case d.Unknown, d.Live && d.Status == t.Status && !d.Since.After(t.Since):
		return false
	case d.At.TopicID != t.TopicID: // counted from another input, whose offsets say nothing
		return d.Live && d.Since.After(t.Since)
	}
	position, err := codecs.ParsePosition(t.Position, 0)
	return err == nil && d.At.Reaches(position)
}

// Taking is the wish to take a delivery.
type Taking struct {
	ID    string
	By    string
	Note  string
	Until time.Time // zero: until its next status
	From  string    // the person that has it and gives it up; "" if nobody has it

	// With From, keep the previous note or end instead of using Note or Until. That also holds
	// for a retry of a takeover that has succeeded.
	KeepNote, KeepUntil bool
}

// Take returns the records by which somebody takes a delivery, or a *TakenError if another
// person has it. Whoever has it may change the note and the time. A delivery that nobody has
// is refused with [ErrStale] where its standing is stale.
func (s *State) Take(want *Taking, now time.Time, standings Standings) ([]Record, error) {
	now = now.UTC().Truncate(time.Second)
	d := standings(want.ID)
	t := Taken{
		By: want.By, Note: want.Note, Until: optional(want.Until), At: now,
		Status: d.Status, Since: d.Since.UTC(), Position: d.At.String(), TopicID: d.At.TopicID,
	}
	if had, ok := s.Taken[want.ID]; ok && !had.over(now, d) {
		if had.By != want.By && had.By != want.From {
			return nil, &TakenError{had}
		}
		if had.By == want.By {
			t.At = had.At
		}
		if want.From != "" && want.KeepNote {
			t.Note = had.Note
		}
		if want.From != "" && want.KeepUntil {
			t.Until = had.Until
		}
		// This replica may be behind the one that wrote these.
		t.Status, t.Since, t.Position, t.TopicID = had.Status, had.Since, had.Position, had.TopicID
	} else if d.Stale {
		return nil, ErrStale
	}
	records := []Record{{Key: takenPrefix + want.ID, Value: encode(&t)}}
	free := s.ended(want.ID, now, standings)
	if _, again := s.Taken[want.ID]; !again && len(s.Taken)-len(free) >= maxTaken {
		return nil, refuse("id", "%d deliveries are already claimed, and the maximum is %d: release unused claims", len(s.Taken), maxTaken)
	}
	if s.bytes+len(records[0].Value) > maxTakenBytes && len(free) == 0 {
		return nil, refuse("note", "the notes exceed %d bytes in total: release unused claims", maxTakenBytes)
	}
	return append(records, free...), nil
}

// Release returns the records by which a delivery is given back, none if nobody has it, or a
// *TakenError if another person has it than by or from.
func (s *State) Release(id, by, from string, now time.Time, standings Standings) ([]Record, error) {
	had, ok := s.Taken[id]
	if !ok {
		return nil, nil
	}
	if had.By != by && had.By != from && !had.over(now, standings(id)) {
		return nil, &TakenError{had}
	}
	return append([]Record{{Key: takenPrefix + id}}, s.ended(id, now, standings)...), nil
}

// ended returns records that delete what has ended, but for that of one delivery. It looks at
// some of them, or at all where there is no room left.
func (s *State) ended(except string, now time.Time, standings Standings) []Record {
	var free []Record
	looked := 0
	for id, t := range s.Taken { // in an order that differs each time, so that all have their turn
		if looked++; looked > cleaned && len(s.Taken) < maxTaken && s.bytes < maxTakenBytes || len(free) == cleaned {
			break
		}
		if id != except && t.over(now, standings(id)) {
			free = append(free, Record{Key: takenPrefix + id})
		}
	}
	return free
}

// inForce returns what is taken as lists need it, and when the next one ends by its time.
func (s *State) inForce(lifecycle *codecs.Lifecycle, now time.Time) (map[string]codecs.Taken, time.Time) {
	out := make(map[string]codecs.Taken, len(s.Taken))
	var ends time.Time
	for id, t := range s.Taken {
		status, known := lifecycle.Lookup(t.Status)
		if !known {
			continue
		}
		taken := codecs.Taken{By: t.By, Note: t.Note, At: t.At.UnixNano(), Until: codecs.None, Status: status, Since: t.Since.UnixNano()}
		if t.Until != nil {
			if !now.Before(*t.Until) {
				continue
			}
			if ends.IsZero() || t.Until.Before(ends) {
				ends = *t.Until
			}
			taken.Until = t.Until.UnixNano()
		}
		out[id] = taken
	}
	return out, ends
}
