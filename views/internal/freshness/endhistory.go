package freshness

import (
	"slices"
	"sort"
	"time"

	"deliverystat/codecs"
)

// resolution is how finely the past is remembered: a probe goes once those
// beside it are closer to each other than their age divided by this. So a bound
// of some age is too wide by no more than that part of it, and a few hundred
// probes suffice for years.
const resolution = 32

// maxGaps bounds the remembered gaps of one partition.
const maxGaps = 8

// Probe is the end offsets of a topic at one time. views.Probe documents the fields.
type Probe struct {
	TopicID      string
	At           time.Time
	Stable, High []int64
}

// observation is an entry of an endHistory.
type observation struct {
	*Probe
	republished codecs.Position // only in a handover: the source offsets whose events are below Stable
}

// gap is a range of offsets [from, to) of one partition that holds no committed
// record: only transaction markers, aborted records, or what compaction and
// retention have left of others.
type gap struct{ from, to int64 }

// endHistory is where the input topic ended at the times of the probes, as long as it was
// the same topic with the same partitions. It is immutable: each new fact makes a new one.
type endHistory struct {
	topicID string
	probes  []*observation // oldest first; no end ever goes back
	gaps    [][]gap        // by partition, oldest knowledge first
	former  *endHistory    // of the time before, which answers may still be of
}

// with adds a probe.
func (e *endHistory) with(p *observation) *endHistory {
	if e == nil || e.topicID != p.TopicID || len(e.gaps) != len(p.Stable) {
		return &endHistory{topicID: p.TopicID, probes: []*observation{p}, gaps: make([][]gap, len(p.Stable)), former: e}
	}
	next := *e
	if covers(p.Stable, e.newest().Stable) {
		next.probes = append(thin(e.probes, p.At), p)
	} else {
		// An end that went back means that an unclean election cut the log:
		// what lay beyond it proves nothing any more.
		keep := len(e.probes)
		for keep > 0 && !covers(p.Stable, e.probes[keep-1].Stable) {
			keep--
		}
		next.probes = append(slices.Clone(e.probes[:keep]), p)
		next.gaps = make([][]gap, len(e.gaps))
	}
	return &next
}

// covers reports whether a is at least b in every partition.
func covers(a, b []int64) bool {
	for i := range b {
		if a[i] < b[i] {
			return false
		}
	}
	return true
}

// thin returns a copy of probes without those that are not needed any more.
func thin(probes []*observation, now time.Time) []*observation {
	kept := make([]*observation, 0, len(probes)+1)
	for i, p := range probes {
		if i > 0 && i < len(probes)-1 {
			before, after := kept[len(kept)-1].At, probes[i+1].At
			if after.Sub(before) < now.Sub(after)/resolution {
				continue
			}
		}
		kept = append(kept, p)
	}
	return kept
}

// withGap adds what was found out about one partition.
func (e *endHistory) withGap(partition int32, g gap) *endHistory {
	if g.from >= g.to {
		return e
	}
	next := *e
	next.gaps = slices.Clone(e.gaps)
	gaps := slices.Clone(e.gaps[partition])
	// A gap that continues the last one is the same gap.
	if n := len(gaps); n > 0 && g.from <= gaps[n-1].to && g.from >= gaps[n-1].from {
		gaps[n-1].to = max(gaps[n-1].to, g.to)
	} else {
		gaps = append(gaps, g)
	}
	if len(gaps) > maxGaps {
		gaps = gaps[1:]
	}
	next.gaps[partition] = gaps
	return &next
}

// skipGaps returns the offset that a reader at next has really reached: behind
// the gap that it is in.
func (e *endHistory) skipGaps(partition int, next int64) int64 {
	for again := true; again; {
		again = false
		for _, g := range e.gaps[partition] {
			if g.from <= next && next < g.to {
				next, again = g.to, true
			}
		}
	}
	return next
}

// visible returns the end below which the last committed record before end
// lies, as far as known.
func (e *endHistory) visible(partition int, end int64) int64 {
	for _, g := range e.gaps[partition] {
		if g.from < end && end <= g.to {
			return g.from
		}
	}
	return end
}

// skipped returns the offsets of p behind their gaps, -1 in the partitions that p does not
// name; false if it names none, or is of another topic or of a time when there
// were fewer.
func (e *endHistory) skipped(p codecs.Position) (next []int64, ok bool) {
	if p.TopicID != e.topicID || len(p.Next) < len(e.gaps) {
		return nil, false
	}
	next = make([]int64, len(e.gaps))
	for i := range next {
		next[i] = -1
		if p.Next[i] >= 0 {
			next[i], ok = e.skipGaps(i, p.Next[i]), true
		}
	}
	return next, ok
}

// reached returns the newest probe whose ends p reaches in every partition that
// it names, or nil.
func (e *endHistory) reached(p codecs.Position) *observation {
	for ; e != nil; e = e.former {
		next, ok := e.skipped(p)
		if !ok {
			continue
		}
		// No end goes back, so those reached come first.
		n := sort.Search(len(e.probes), func(i int) bool {
			for partition, end := range e.probes[i].Stable {
				if next[partition] >= 0 && next[partition] < end {
					return true
				}
			}
			return false
		})
		if n > 0 {
			return e.probes[n-1]
		}
	}
	return nil
}

// newest returns the last probe.
func (e *endHistory) newest() *observation { return e.probes[len(e.probes)-1] }

// lag returns the committed records of one partition that p does not reflect
// yet, counted in offsets up to the newest known end; false if p does not name
// the partition.
func (e *endHistory) lag(partition int, p codecs.Position) (int64, bool) {
	end := e.newest().Stable[partition]
	if partition >= len(p.Next) { // it is new: nobody reads it yet
		return e.visible(partition, end), true
	}
	next := p.Next[partition]
	if next < 0 {
		return 0, false
	}
	if p.TopicID != e.topicID {
		return e.visible(partition, end), true // none of this life is reflected
	}
	if e.skipGaps(partition, next) >= end {
		return 0, true
	}
	return e.visible(partition, end) - next, true
}

// pastGaps returns p with each offset moved behind the gap that it is in. e may be nil.
func (e *endHistory) pastGaps(p codecs.Position) codecs.Position {
	if e != nil {
		if next, ok := e.skipped(p); ok {
			p.Next = next
		}
	}
	return p
}

// age returns how far p is behind: see [Tracker.Age]. e may be nil.
func (e *endHistory) age(p codecs.Position, now time.Time) codecs.Age {
	if e == nil {
		return codecs.Age{Lag: -1}
	}
	var age codecs.Age
	for partition := range e.gaps {
		n, _ := e.lag(partition, p)
		age.Lag += n
	}
	if reached := e.reached(p); reached != nil {
		// The monotonic clock stands still while the machine is suspended, and the wall
		// clock may be set back.
		age.Staleness, age.Known = max(now.Sub(reached.At), now.Round(0).Sub(reached.At)), true
	}
	return age
}
