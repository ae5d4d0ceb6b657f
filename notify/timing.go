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
	judgedUntil time.Time // that time in the last complete round; what was due earlier is no news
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
		if before, found := s.timingsBefore[o]; found { // it may have depended on a slower source
			t.judgedUntil = earlier(t.judgedUntil, later(before.clock, before.judgedUntil))
		}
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
	return t
}

// isNews reports whether no round could have reported a condition of a delivery that began at a time.
//
// The condition may be from an earlier status, in which the delivery has waited for a slower source. The row does not say
// which source had set that status, so each one counts that hands deliveries over to the present source.
func (s *State) isNews(d *judged, began int64, f *Facts) bool {
	if began >= d.judgedUntil.UnixNano() {
		return true
	}
	marks := append(f.Dependencies.Predecessors(d.Source), d.Source, 0)
	for i := 1; i < len(d.Stays); i++ {
		for _, mark := range marks {
			earlierStay := origin{mark, d.Stays[i-1].Status}
			if began <= d.Stays[i].Since && began >= s.timingOf(earlierStay, f).judgedUntil.UnixNano() {
				return true
			}
		}
	}
	return false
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
