package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/cespare/xxhash/v2"

	"deliverystat/model"
)

// These limit the size of a checkpoint row. Beyond them, the balance may stay too high. It never
// gets too low, unless there are more pairs of source and reason than series.
const (
	maxSeries = 512
	maxRanges = 16_000
)

// Book holds the rejected events of one partition. Settled series stay until they expire, because
// the processor of a source may continue them.
type Book []model.Series

// Reject records the event at offset event.First, or a list of event.Count, in the series with the same source,
// reason, day and partition. It starts a missing series with an ID derived from log, which must uniquely
// identify this pass over the topic and partition. The result is valid until b changes again.
func (b *Book) Reject(event *model.Series, log string) *model.Series {
	i := slices.IndexFunc(*b, func(s model.Series) bool {
		samePlace := s.Source == event.Source && s.Partition == event.Partition && s.InSource == event.InSource
		sameKind := s.Day == event.Day && s.Reason == event.Reason
		return samePlace && sameKind && s.Count > 0
	})
	if i < 0 {
		i = b.add(event)
		(*b)[i].ID = xxhash.Sum64(fmt.Appendln(nil, log, event.First, event.Reason))
	}
	s := &(*b)[i]
	s.Count, s.Last, s.At = s.Count+max(1, event.Count), event.First, max(s.At, event.At)
	return s
}

// Last returns the ticket of the last event of s, which was rejected in the given partition.
func Last(s *model.Series, partition int32) Ticket {
	return Ticket{InSource: s.InSource, Partition: partition, Reason: s.Reason, Day: s.Day, Series: s.ID, Number: s.Count - 1}
}

// Has reports whether b has the series with an ID.
func (b Book) Has(id uint64) bool { return b.find(id) >= 0 }

// Settled reports whether b has settled the event of a ticket.
func (b Book) Settled(t Ticket) bool {
	i := b.find(t.Series)
	if i < 0 {
		return false
	}
	all := b[i].Settled
	at := sort.Search(len(all), func(i int) bool { return all[i].To > t.Number })
	return at < len(all) && all[at].From <= t.Number
}

func (b Book) find(id uint64) int {
	for i := range slices.Backward(b) {
		if b[i].ID == id {
			return i
		}
	}
	return -1
}

// Merge merges another copy of a series into b. It is idempotent.
func (b *Book) Merge(other *model.Series) {
	i := b.find(other.ID)
	if i < 0 {
		i = b.add(other)
	}
	s := &(*b)[i]
	if other.Count > s.Count {
		s.Count, s.First, s.Last, s.At = other.Count, other.First, other.Last, max(s.At, other.At)
	}
	for _, r := range other.Settled {
		if 0 <= r.From && r.From < r.To {
			s.Settled = union(s.Settled, r, b.ranges() < maxRanges)
		}
	}
}

// union adds r to ordered ranges. Unless mayGrow, it omits a range that touches no other.
func union(all []model.Range, r model.Range, mayGrow bool) []model.Range {
	from := sort.Search(len(all), func(i int) bool { return all[i].To >= r.From })
	to := sort.Search(len(all), func(i int) bool { return all[i].From > r.To })
	if from < to {
		r = model.Range{From: min(r.From, all[from].From), To: max(r.To, all[to-1].To)}
	} else if !mayGrow {
		return all
	}
	return slices.Replace(all, from, to, r)
}

func (b Book) ranges() (n int) {
	for i := range b {
		n += len(b[i].Settled)
	}
	return n
}

// add appends an empty series like s, and returns its index.
func (b *Book) add(s *model.Series) int {
	if len(*b) >= maxSeries {
		b.shrink()
	}
	added := *s
	added.Count, added.Settled, added.Carried = 0, nil, 0
	*b = append(*b, added)
	return len(*b) - 1
}

// shrink removes one series: a settled one, or else the oldest whose outstanding events a later one
// can carry, preferably of the same day. The tickets of a removed series no longer settle anything.
func (b *Book) shrink() {
	drop := slices.IndexFunc(*b, func(s model.Series) bool { return outstanding(&s) <= 0 })
	if drop < 0 {
		drop = b.carry(true)
	}
	if drop < 0 {
		drop = max(0, b.carry(false))
	}
	*b = slices.Delete(*b, drop, drop+1)
}

// carry moves the outstanding events of a series to a later one, and returns the former's index or
// -1.
func (b Book) carry(sameDay bool) int {
	for i := range b {
		for j := i + 1; j < len(b); j++ {
			s, later := &b[i], &b[j]
			dayFits := later.Day == s.Day || !sameDay
			if dayFits && later.Reason == s.Reason && later.Source == s.Source {
				later.Carried, later.At = later.Carried+outstanding(s), max(later.At, s.At)
				return i
			}
		}
	}
	return -1
}

// outstanding is negative for a series that only holds settlements for another partition.
func outstanding(s *model.Series) int64 {
	n := s.Count + s.Carried
	for _, r := range s.Settled {
		if s.Count > 0 {
			r.To = min(r.To, s.Count)
		}
		n -= max(0, r.To-r.From)
	}
	return n
}

// Checkpoint applies a source checkpoint. It removes the series that a rewind has completely read
// again, because events that are still rejected were recorded again. An abandoned rewind removes
// none.
func (b *Book) Checkpoint(c *model.SourceCheckpoint) {
	replaced := slices.ContainsFunc(c.Incidents, func(in model.Incident) bool {
		return in.Cause == model.CauseTopicReplaced
	})
	for i := range slices.Backward(*b) {
		switch s := &(*b)[i]; {
		case !s.InSource || s.Partition != c.Partition || s.Source != c.Source:
		case c.Resumed:
			s.Rewound = s.First >= c.Next && s.Carried == 0 && !replaced
		case s.Rewound && s.Last < c.Next:
			*b = slices.Delete(*b, i, i+1)
		}
	}
}

// Expire removes the series whose last event is before the time that is given for it.
func (b *Book) Expire(before func(*model.Series) int64) {
	*b = slices.DeleteFunc(*b, func(s model.Series) bool { return s.At < before(&s) })
}

// Clone returns a copy that shares nothing with b, nil if it is empty.
func (b Book) Clone() []model.Series {
	all := append([]model.Series(nil), b...)
	for i := range all {
		all[i].Settled = slices.Clone(all[i].Settled)
	}
	return all
}

// Balances returns the outstanding events of b.
func (b Book) Balances() []model.Balance {
	var all []model.Balance
	for i := range b {
		s := &b[i]
		all = append(all, model.Balance{Source: s.Source, Reason: s.Reason, Day: s.Day, Count: outstanding(s)})
	}
	return sum(all)
}

// Outstanding returns the sums of the balances of all partitions, ordered by topic, reason and day.
func Outstanding(partitions []model.PartitionCounts) []model.Balance {
	var all []model.Balance
	for i := range partitions {
		all = append(all, partitions[i].Rejected...)
	}
	// A settlement outlives the series that it settles.
	return slices.DeleteFunc(sum(all), func(b model.Balance) bool { return b.Count < 0 })
}

// sum orders balances, and adds up those of one topic, reason and day. It omits zeros.
func sum(all []model.Balance) (sums []model.Balance) {
	slices.SortFunc(all, compareBalances)
	for len(all) > 0 {
		b := all[0]
		for all = all[1:]; len(all) > 0 && compareBalances(b, all[0]) == 0; all = all[1:] {
			b.Count += all[0].Count
		}
		if b.Count != 0 {
			sums = append(sums, b)
		}
	}
	return sums
}

func compareBalances(a, b model.Balance) int {
	return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Day, b.Day))
}
