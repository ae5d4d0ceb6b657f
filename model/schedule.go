package model

// Schedule holds the promised times and start times that the events of a delivery have stated, in event
// order. Events that only repeat a value are left out, apart from the last one.
type Schedule []Scheduled

// Scheduled is what one event has stated, with its place in the order. A time is 0 if the event has none.
type Scheduled struct {
	PromisedBy, StartsAt int64

	OccurredAt, Sequence int64 // as in OrderKey
	Status               Status
	ZeroSequence         bool
}

// Key returns the order key of the event, without the event ID and hash, which are not kept.
func (s *Scheduled) Key() OrderKey {
	return OrderKey{OccurredAt: s.OccurredAt, Status: s.Status, Sequence: s.Sequence, ZeroSequence: s.ZeroSequence}
}

// ScheduleTimes are the times of a [Schedule] that count, in Unix nanoseconds. Each is 0 if there is none.
type ScheduleTimes struct {
	PromisedBy      int64 // the latest promise, past which a live delivery is overdue
	FirstPromisedBy int64 // the first one, past which an arrival is late
	StartsAt        int64 // the latest start, before which a delivery is neither stuck nor abandoned
}

// Times returns the times that count.
func (s Schedule) Times() (t ScheduleTimes) {
	for i := range s {
		if at := s[i].PromisedBy; at != 0 {
			if t.PromisedBy = at; t.FirstPromisedBy == 0 {
				t.FirstPromisedBy = at
			}
		}
		if at := s[i].StartsAt; at != 0 {
			t.StartsAt = at
		}
	}
	return t
}

// Punctuality says how a delivery stands with its promise.
type Punctuality uint8

// The values of Punctuality.
const (
	NotJudged Punctuality = iota // it has no promise or still has time, will not arrive, or its delay is unknown
	AtRisk                       // live and awaited, and within the margin of its latest promise
	Overdue                      // live and awaited, and past its latest promise
	OnTime                       // arrived by its first promise
	Late                         // arrived after it
)

// String returns the name in the API, or "" for NotJudged.
func (p Punctuality) String() string {
	return [...]string{"", "at_risk", "overdue", "on_time", "late"}[p]
}
