package notify

import (
	"time"

	"deliverystat/health/handover"
	"deliverystat/model"
)

// timing is what follows in one round from the sources on which a delivery depends.
type timing struct {
	handover.Dependency

	clock       time.Time // the slowest of their clocks
	judgedUntil time.Time // that time in the last complete round
	newsSince   time.Time // what was due earlier is backdated
}

// origin is a status, and the source that has set it.
type origin struct {
	mark   model.SourceMark
	status model.Status
}

// timingOf returns the timing of the deliveries of an origin.
func (s *State) timingOf(o origin, f *Facts) timing {
	t, known := s.timings[o]
	if !known {
		t = s.checkpoint.timingOf(f.Dependencies.Of(o.mark, s.lifecycle.Checksum(o.status)))
		s.timings[o] = t
	}
	return t
}

func (c *checkpoint) timingOf(d handover.Dependency) timing {
	slowest := c.SourceClocks[youngSources]
	if d.OnAll || slowest == nil {
		slowest = &c.clock
	}
	t := timing{Dependency: d, clock: slowest.At, judgedUntil: slowest.NewsSince}
	for _, name := range d.Sources {
		if own := c.SourceClocks[name]; own != nil {
			t.clock, t.judgedUntil = earlier(t.clock, own.At), earlier(t.judgedUntil, own.NewsSince)
		}
	}
	t.newsSince = t.judgedUntil
	if !d.OnAll { // in its previous status, the delivery may have waited for any other source
		t.newsSince = c.oldestNews()
	}
	return t
}

// oldestNews returns the earliest NewsSince of all clocks.
func (c *checkpoint) oldestNews() time.Time {
	oldest := c.NewsSince
	for _, own := range c.SourceClocks {
		oldest = earlier(oldest, own.NewsSince)
	}
	return oldest
}

// judged is a delivery with its timing. The delivery is nil if the table does not have it.
type judged struct {
	*model.Delivery
	timing
}

// judge returns a delivery with its timing, given its open conditions. d may be nil.
//
// A new status can make a delivery depend on a source that is behind. Its clock then stays just after the due times of
// its open conditions, which would otherwise be cleared.
func (s *State) judge(d *model.Delivery, open [numKinds]*condition, f *Facts) *judged {
	var o origin
	if d != nil {
		o = origin{d.Source, d.Status}
	}
	j := &judged{d, s.timingOf(o, f)}
	for _, c := range open {
		if c != nil {
			j.clock = later(j.clock, c.DueAt.Add(time.Nanosecond))
		}
	}
	return j
}
