package notify

import (
	"maps"
	"slices"
	"time"
)

// clock is the time up to which the events of some sources are known to be complete, minus the delay. It never goes back.
type clock struct {
	At        time.Time `json:"clock"`
	NewsSince time.Time `json:"news_since"` // what was due earlier is no news; usually At of the last complete round
	// Behind is that of the observation that has set At. It tells a new writer that a backlog may be arriving.
	Behind time.Duration `json:"behind_ns,omitempty"`

	observed []observation // that do not count yet, the oldest first
}

// youngSources is the name of the clock that waits for all young sources. No topic can have that name.
const youngSources = "*"

// observation says that the events seemed complete until a time. It counts once Kafka has been read up to the other.
type observation struct {
	completeUntil, countsAt time.Time
	behind                  time.Duration // how far completeUntil was behind the wall clock
}

// clocks returns the clock of all sources, and those of single sources.
func (c *checkpoint) clocks() []*clock {
	return slices.AppendSeq([]*clock{&c.clock}, maps.Values(c.SourceClocks))
}

// slowest returns the earliest time of all clocks.
func (c *checkpoint) slowest() time.Time {
	return slices.MinFunc(c.clocks(), func(a, b *clock) int { return a.At.Compare(b.At) }).At
}

// backdateUntil makes all that was due before a time backdated.
func (c *checkpoint) backdateUntil(at time.Time) {
	for _, each := range c.clocks() {
		each.NewsSince = later(each.NewsSince, at)
	}
}

// advance moves all clocks.
func (s *State) advance(f *Facts) {
	c := &s.checkpoint
	if s.pause.Cause != "" { // what is true stays news until the rows are right
		for _, paused := range c.clocks() {
			paused.observed = nil
		}
		return
	}
	s.advanceClock(&c.clock, f.CompleteUntil)
	if c.At.IsZero() {
		return
	}
	if !s.readUntil.IsZero() {
		c.CheckedUntil = later(c.CheckedUntil, s.readUntil.Add(-s.delay))
	}
	if !f.YoungUntil.IsZero() {
		s.advanceSourceClocks(f)
	}
}

// advanceSourceClocks also adds the clocks of new sources, and drops those of retired ones.
func (s *State) advanceSourceClocks(f *Facts) {
	c := &s.checkpoint
	complete := map[string]time.Time{youngSources: f.YoungUntil}
	for _, source := range f.Sources {
		complete[source.Source] = source.Until
	}
	clocks := map[string]*clock{}
	for _, name := range f.UnreadSources {
		if kept := c.SourceClocks[name]; kept != nil {
			clocks[name] = kept
		}
	}
	for name, until := range complete {
		own := c.SourceClocks[name]
		if own == nil { // the clock of all sources has judged its deliveries so far
			own = &clock{At: earlier(c.At, until.Add(-s.delay)), NewsSince: c.NewsSince, Behind: s.now.Sub(until)}
		}
		s.advanceClock(own, until)
		clocks[name] = own
	}
	c.SourceClocks = clocks
}

// advanceClock moves a clock towards the time up to which its events seem complete, which is zero if that is unknown.
//
// An observation counts only once the table reflects all that Kafka had when it was made. While a producer replays a backlog,
// one partition may be minutes of event time ahead of another, so its newest event proves nothing about the others. And a producer
// may send a current event before its backlog, so that gets the delay to arrive.
//
// The clock stands still while the staleness is unknown. While the processors lag, the clock can be behind by twice the
// staleness, plus the delay: an observation is already that stale when it is made, and then waits as long again for the
// table.
func (s *State) advanceClock(c *clock, completeUntil time.Time) {
	if !completeUntil.IsZero() && !s.readUntil.IsZero() {
		o := observation{completeUntil: completeUntil, countsAt: s.now, behind: s.now.Sub(completeUntil)}
		if c.lastBehind()-o.behind > s.delay {
			o.countsAt = s.now.Add(s.delay)
		}
		c.observed = append(c.observed, o)
	}
	for len(c.observed) > 0 && !c.observed[0].countsAt.After(s.readUntil) {
		c.At = later(c.At, c.observed[0].completeUntil.Add(-s.delay))
		c.Behind = c.observed[0].behind
		c.observed = c.observed[1:]
	}
}

// lastBehind returns how far the last observation was behind the wall clock.
func (c *clock) lastBehind() time.Duration {
	if len(c.observed) == 0 {
		return c.Behind
	}
	return c.observed[len(c.observed)-1].behind
}

// SourceClocks returns the clock of each source, by its name.
func (s *State) SourceClocks() map[string]time.Time {
	all := map[string]time.Time{}
	for name, c := range s.checkpoint.SourceClocks {
		if name != youngSources {
			all[name] = c.At
		}
	}
	return all
}

// CheckedUntil returns where the clocks would be if no source were awaited, or the zero time if there is no clock yet.
func (s *State) CheckedUntil() time.Time { return later(s.checkpoint.CheckedUntil, s.checkpoint.At) }

// later returns the later time in UTC. That drops the monotonic reading, which a stored time lacks.
func later(a, b time.Time) time.Time {
	if a.UTC().After(b) {
		return a.UTC()
	}
	return b.UTC()
}

// earlier is the opposite of [later].
func earlier(a, b time.Time) time.Time {
	if a.UTC().Before(b) {
		return a.UTC()
	}
	return b.UTC()
}
