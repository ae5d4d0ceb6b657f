package referencemodel

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"deliverystat/model"
)

// History has the correct counts of a log with several partitions at every position. After the log
// was appended once, a query costs a binary search per partition.
type History struct {
	rules      Rules
	partitions []*prefixes
}

// prefixes holds the counts of one partition after each offset that has changed them.
type prefixes struct {
	reference  *Fast
	next       int64                // next offset to append
	scopes     map[string][]counts  // by scope, in log order
	closings   map[string][]closing // by scope
	streamTime []streamTime
	verdicts   map[Verdict]int
}

// counts are the absolute counts by status from an offset on.
type counts struct {
	offset int64
	n      []int32
}

type streamTime struct{ offset, at int64 }

// NewHistory returns the history of an empty input.
func NewHistory(rules Rules, partitions int) *History {
	h := &History{rules: rules}
	for range partitions {
		p := &prefixes{reference: NewFast(rules), scopes: map[string][]counts{}, verdicts: map[Verdict]int{}}
		p.reference.changed = p.record
		p.closings = map[string][]closing{}
		p.reference.closing = func(scope string, c closing) {
			c.offset, c.latest = p.next, c.at
			if earlier := p.closings[scope]; len(earlier) > 0 {
				c.latest = max(c.at, earlier[len(earlier)-1].latest)
			}
			p.closings[scope] = append(p.closings[scope], c)
		}
		h.partitions = append(h.partitions, p)
	}
	return h
}

// Append adds the record at offset. The offsets of a partition must increase. They may have gaps,
// for example at transaction markers. Append panics if they do not increase, because all later
// results would be wrong.
func (h *History) Append(partition int32, offset int64, e Entry) Verdict {
	p := h.partitions[partition]
	if offset < p.next {
		panic(fmt.Sprintf("referencemodel: offset %d of partition %d after %d", offset, partition, p.next-1))
	}
	p.next = offset
	v := p.reference.Apply(e)
	if n := len(p.streamTime); n == 0 || p.streamTime[n-1].at != p.reference.StreamTime {
		p.streamTime = append(p.streamTime, streamTime{offset, p.reference.StreamTime})
	}
	p.verdicts[v]++
	p.next = offset + 1
	return v
}

// record stores the counts of a scope after the current record.
func (p *prefixes) record(scope string, n []int32) {
	history := p.scopes[scope]
	if last := len(history) - 1; last >= 0 && history[last].offset == p.next {
		copy(history[last].n, n)
		return
	}
	p.scopes[scope] = append(history, counts{p.next, slices.Clone(n)})
}

// End returns the position after all records that were appended.
func (h *History) End() []int64 {
	next := make([]int64, len(h.partitions))
	for i, p := range h.partitions {
		next[i] = p.next
	}
	return next
}

// Counts returns the live and the closed deliveries of a scope by status name at a position: next
// has the next offset of each partition. A negative or missing offset means that no record of the
// partition is counted. The result has all statuses. Closed deliveries are those within the window.
func (h *History) Counts(scope string, next []int64) (live, closed map[string]int) {
	live, _ = h.Remembered(scope, next)
	return live, h.ClosedFrom(scope, next, h.rules.ClosedSince(h.EventTime(next)))
}

// Remembered is Counts with all closed deliveries that are not evicted.
func (h *History) Remembered(scope string, next []int64) (live, closed map[string]int) {
	total := make([]int32, h.rules.Lifecycle.Len())
	for i, p := range h.partitions[:min(len(next), len(h.partitions))] {
		history := p.scopes[scope]
		if at := sort.Search(len(history), func(j int) bool { return history[j].offset >= next[i] }); at > 0 {
			for s, n := range history[at-1].n {
				total[s] += n
			}
		}
	}
	return named(h.rules.Lifecycle, total)
}

// EventTime returns the latest event time of all valid events before next, or model.None.
func (h *History) EventTime(next []int64) int64 {
	newest := int64(model.None)
	for i, p := range h.partitions[:min(len(next), len(h.partitions))] {
		at := sort.Search(len(p.streamTime), func(j int) bool { return p.streamTime[j].offset >= next[i] })
		if at > 0 {
			newest = max(newest, p.streamTime[at-1].at)
		}
	}
	return newest
}

// Scopes returns every scope that ever counted a delivery, sorted.
func (h *History) Scopes() []string {
	var scopes []string
	for _, p := range h.partitions {
		scopes = slices.AppendSeq(scopes, maps.Keys(p.scopes))
	}
	slices.Sort(scopes)
	return slices.Compact(scopes)
}

// Results returns how many records had each result.
func (h *History) Results() map[Result]int {
	results := map[Result]int{}
	for _, p := range h.partitions {
		for v, n := range p.verdicts {
			results[v.Result] += n
		}
	}
	return results
}

// DeadLetters returns how many records were rejected for each reason.
func (h *History) DeadLetters() map[model.Reason]int {
	reasons := map[model.Reason]int{}
	for _, p := range h.partitions {
		for v, n := range p.verdicts {
			if v.Result == DeadLetter {
				reasons[v.Reason] += n
			}
		}
	}
	return reasons
}
