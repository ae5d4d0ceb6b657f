package proposal

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
)

// ErrNoRecords is returned for an empty source.
var ErrNoRecords = errors.New("no records")

// maxPerDelivery keeps a placeholder such as "0" in the place of an ID from filling the sample.
const maxPerDelivery = maxRows / 10

// entry is a record that a sampler holds.
type entry struct {
	samples.Record

	number   int    // the order of reading
	reached  int64  // see [AddFunc]
	size     int    // see maxKept
	priority uint64 // the sample has the lowest; the hash of the delivery ID, if there is one
	news     []fieldValue
	partial  bool // kept for a rare value, without the earlier records of its delivery
}

// clone returns a copy that shares no memory with the source, where one record would retain a whole fetch response.
func (e *entry) clone() *entry {
	c := *e
	c.Key, c.Value = bytes.Clone(e.Key), bytes.Clone(e.Value)
	c.Headers = slices.Clone(e.Headers)
	for i := range c.Headers {
		c.Headers[i].Value = bytes.Clone(c.Headers[i].Value)
	}
	return &c
}

func inSourceOrder(a, b *entry) int {
	return cmp.Or(cmp.Compare(a.reached, b.reached), a.number-b.number)
}

// sampler reduces a source to the records that fit into a [Sample], in one pass. It keeps all records of a small
// source. Of a larger source, it keeps the deliveries whose IDs have the lowest hashes. A slice of time would instead
// cut every delivery that lasts longer than the slice.
type sampler struct {
	choose func(first []*entry) *input.Profile // returns the profile that reads the IDs, or nil

	read     int
	current  entry
	kept     []*entry
	size     int            // of the kept entries
	sampling bool           // the source does not fit
	ids      *idReader      // nil if the records cannot be assigned to single deliveries
	limit    uint64         // the lowest priority that was dropped
	lengths  map[uint64]int // the number of kept entries, by priority
	rare     rareValues
}

func newSampler(choose func([]*entry) *input.Profile) *sampler {
	return &sampler{choose: choose, limit: math.MaxUint64, lengths: map[uint64]int{}, rare: newRareValues()}
}

func (s *sampler) add(record *samples.Record, reached int64) {
	s.read++
	e := &s.current
	*e = entry{Record: *record, number: s.read, reached: reached}
	s.rare.scan(e)
	if s.sampling {
		s.offer(e)
		return
	}
	s.keep(e)
	if len(s.kept) > maxRows || s.size > maxKept {
		s.startSampling()
	}
}

func (s *sampler) keep(e *entry) {
	s.kept = append(s.kept, e.clone())
	s.size += e.size
}

func (s *sampler) startSampling() {
	first := s.kept
	s.ids = newIDReader(s.choose(first), first)
	s.sampling = true
	s.kept = nil
	s.size = 0
	for _, e := range first {
		s.offer(e)
	}
}

func (s *sampler) offer(e *entry) {
	switch {
	case s.ids != nil:
		e.priority = s.ids.hash(e)
	case e.reached > 0: // the newest records of a topic
		e.priority = math.MaxInt64 - uint64(e.reached) - uint64(e.number)
	default: // the first records of a file
		e.priority = uint64(e.number)
	}
	s.rare.offer(e)
	if e.priority >= s.limit || s.lengths[e.priority] == maxPerDelivery {
		return
	}
	s.lengths[e.priority]++
	s.keep(e)
	if len(s.kept) > 2*maxRows || s.size > 2*maxKept {
		s.shrink()
	}
}

// shrink drops whole deliveries until a fifth of the sample is free for the records with rare values.
func (s *sampler) shrink() {
	slices.SortFunc(s.kept, func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.priority, b.priority), a.number-b.number)
	})
	for len(s.kept) > 1 {
		last := s.kept[len(s.kept)-1]
		fits := len(s.kept) <= maxRows*4/5 && s.size <= maxKept*4/5
		isOnlyDelivery := last.priority == s.kept[0].priority
		if fits && (last.priority < s.limit || isOnlyDelivery) {
			break
		}
		s.limit = last.priority
		s.size -= last.size
		s.kept = slices.Delete(s.kept, len(s.kept)-1, len(s.kept))
	}
	maps.DeleteFunc(s.lengths, func(priority uint64, _ int) bool { return priority >= s.limit })
}

// entries returns the sampled records in the order of the source.
func (s *sampler) entries() []*entry {
	var rare []*entry
	if s.sampling {
		s.shrink()
		rare = s.rare.missingFrom(s.kept)
	}
	all := slices.Concat(s.kept, rare)
	slices.SortStableFunc(all, inSourceOrder)
	return slices.CompactFunc(all, func(a, b *entry) bool { return a.number == b.number })
}

func (s *sampler) sample(source *Source, given *Given) *Sample {
	sample := &Sample{given: *given}
	for _, e := range s.entries() {
		sample.add(&e.Record, e.partial)
	}
	sample.origin = origin{
		name: source.Name, topics: source.Topics, records: s.read, truncated: source.Truncated, now: source.Now,
		omissions: source.Omissions,
		extents:   source.Extents,
	}
	if len(sample.examined) == sample.records {
		sample.origin.share = s.share()
	}
	return sample
}

// share returns the sampled fraction of the deliveries, or 0 if the sample is not taken by ID.
func (s *sampler) share() float64 {
	if s.ids == nil {
		return 0
	}
	return float64(s.limit) / math.MaxUint64
}

func (s *sampler) propose(source *Source, given *Given) (*Proposal, error) {
	if err := source.Read(s.add); err != nil {
		return nil, err
	}
	if s.read == 0 {
		if len(source.Topics) > 1 {
			return nil, fmt.Errorf("%s have %w", source.Name, ErrNoRecords)
		}
		return nil, fmt.Errorf("%s has %w", source.Name, ErrNoRecords)
	}
	return s.sample(source, given).propose()
}
