package corrections

import "time"

// Shifts counts the differences between the times of a file and those of the table that are close to a zone offset, or to 0.
type Shifts struct {
	Total    int // of all differences
	byOffset map[time.Duration]int
}

// Add counts a time of the file that is so many nanoseconds ahead of the table's.
func (s *Shifts) Add(nanos int64) {
	const step, tolerance = 15 * time.Minute, time.Minute
	s.Total++
	if s.byOffset == nil {
		s.byOffset = map[time.Duration]int{}
	}
	ahead := time.Duration(nanos)
	if offset := ahead.Round(step); offset.Abs() <= 14*time.Hour && (ahead-offset).Abs() <= tolerance {
		s.byOffset[offset]++
	}
}

// Agreeing returns the number of times that agree with the table.
func (s *Shifts) Agreeing() int { return s.byOffset[0] }

// Check refuses a file in which most times differ by one zone offset, unless more than a tiny share of the times agree.
// A wrong zone shifts all times, whereas a job that updates closed rows after a fixed delay leaves the other rows equal.
func (s *Shifts) Check() *Refusal {
	const fewest = 10
	for offset, n := range s.byOffset {
		isMajority := n >= fewest && 2*n > s.Total
		hardlyAnyAgree := s.Agreeing() <= n/200
		if offset != 0 && isMajority && hardlyAnyAgree {
			return GuardZone.Refuse("the times of %d rows differ from those of their events by %v: check the time zone of the export (--zone), "+
				"and the zone in the profile", n, offset)
		}
	}
	return nil
}
