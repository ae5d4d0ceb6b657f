package views

import (
	"slices"
	"sort"
	"time"

	"deliverystat/model"
)

// resolution is the precision of the history: a probe is dropped once its neighbors are closer to each
// other than their age divided by this. So staleness is overestimated by at most that fraction, and a few
// hundred probes cover years.
const resolution = 32

// maxGaps bounds the gaps kept for one partition.
const maxGaps = 8

// observation is an entry of an endHistory.
type observation struct {
	*Probe
	began       time.Time      // before all requests of the probe
	republished model.Position // only in a handover: the offsets whose republished or forwarded events are below Stable
}

// gap is a range of offsets [from, to) of one partition without a committed record: only transaction
// markers, aborted records, or offsets that compaction or retention has emptied.
type gap struct{ from, to int64 }

// endHistory is the end offsets of a topic over time, for one topic ID and partition count. It is
// immutable: an update returns a copy.
type endHistory struct {
	topicID  string
	probes   []*observation // oldest first; end offsets never decrease
	gaps     [][]gap        // by partition, in the order of discovery
	previous *endHistory    // of the previous topic ID or partition count, to which positions may still refer

	rolledBack bool // the log has lost records that the views reflect, so no probe is valid
}

// describes reports whether a probe has the topic ID and the partition count of e, which may be nil.
func (e *endHistory) describes(p *Probe) bool {
	return e != nil && e.topicID == p.TopicID && len(e.gaps) == len(p.Stable)
}

func (e *endHistory) with(p *observation) *endHistory {
	if e != nil && e.rolledBack {
		e = nil
	}
	if !e.describes(p.Probe) {
		return &endHistory{topicID: p.TopicID, probes: []*observation{p}, gaps: make([][]gap, len(p.Stable)), previous: e}
	}
	next := *e
	if covers(p.Stable, e.newest().Stable) {
		next.probes = append(thin(e.probes, p.At), p)
	} else {
		// An unclean leader election has truncated the log, so probes beyond the new end are invalid.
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

// thin returns a copy of probes, reduced to the resolution.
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

func (e *endHistory) withGap(partition int32, g gap) *endHistory {
	if g.from >= g.to {
		return e
	}
	next := *e
	next.gaps = slices.Clone(e.gaps)
	gaps := slices.Clone(e.gaps[partition])
	// Merge a gap that continues the last one.
	if n := len(gaps); n > 0 && g.from <= gaps[n-1].to && g.from >= gaps[n-1].from {
		gaps[n-1].to = max(gaps[n-1].to, g.to)
	} else {
		gaps = append(gaps, g)
	}
	next.gaps[partition] = gaps[max(0, len(gaps)-maxGaps):]
	return &next
}

// skipGaps returns the end of the gap that contains next, or else next.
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

// visible returns end without the known gap just before it.
func (e *endHistory) visible(partition int, end int64) int64 {
	for _, g := range e.gaps[partition] {
		if g.from < end && end <= g.to {
			return g.from
		}
	}
	return end
}

// skipped returns the offsets of p past their gaps, and -1 for partitions that p does not name. It returns
// false if p names none, has another topic ID, or has too few partitions.
func (e *endHistory) skipped(p model.Position) (next []int64, ok bool) {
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

// reached returns the newest probe whose end offsets p has reached in every partition that it names, or
// nil.
func (e *endHistory) reached(p model.Position) *observation {
	for ; e != nil; e = e.previous {
		next, ok := e.skipped(p)
		if !ok {
			continue
		}
		// End offsets never decrease, so the reached probes come first.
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

func (e *endHistory) newest() *observation { return e.probes[len(e.probes)-1] }

// lag returns the number of offsets from p to the last known committed record of a partition, or false if
// p does not name the partition.
func (e *endHistory) lag(partition int, p model.Position) (int64, bool) {
	switch end := e.newest().Stable[partition]; {
	case partition < len(p.Next) && p.Next[partition] < 0:
		return 0, false
	case partition >= len(p.Next), p.TopicID != e.topicID: // no processor consumes a new partition or a recreated topic yet
		return e.visible(partition, end), true
	case e.skipGaps(partition, p.Next[partition]) >= end:
		return 0, true
	default:
		return e.visible(partition, end) - p.Next[partition], true
	}
}

// pastGaps returns p with each offset moved past the gap that contains it. e may be nil.
func (e *endHistory) pastGaps(p model.Position) model.Position {
	if e != nil {
		if next, ok := e.skipped(p); ok {
			p.Next = next
		}
	}
	return p
}

// age returns the lag and staleness of p. e may be nil.
func (e *endHistory) age(p model.Position, now time.Time) model.Age {
	if e == nil || e.rolledBack {
		return model.Age{Lag: -1}
	}
	var age model.Age
	for partition := range e.gaps {
		n, _ := e.lag(partition, p)
		age.Lag += n
	}
	if reached := e.reached(p); reached != nil {
		// The monotonic clock stops while the machine is suspended, and the wall clock may be set back.
		age.Staleness, age.Known = max(now.Sub(reached.At), now.Round(0).Sub(reached.At)), true
	}
	return age
}
