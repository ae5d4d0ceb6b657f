package reread

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

// survey compares the old and the new reading of each record before anything is published. The old reading is the event
// that the table has counted. The new reading is what the current profile makes of the record. The guards judge the
// result. All times are record timestamps in milliseconds. The only I/O is to the temporary file of ignored.
type survey struct {
	topics     map[string]*topicSurvey
	ignored    *spill // the offsets and timestamps of the records that are ignored now, which belong to no delivery
	since      int64  // of --since, or 0
	recentFrom int64  // earlier records affect no live count, and the input may have lost their old readings

	movesEvents bool // the current profile reads some event with another delivery ID
}

// topicSurvey is the result for one topic.
type topicSurvey struct {
	filter      trend            // worse records were counted, and are ignored now
	firstShared int64            // when the first record was written that both profiles count
	zone        map[int64]*trend // by hour; worse records have event times that the new profile shifts by a zone
	fields      map[string]*trend

	improved  period // records that the new profile corrects
	differing period // records with any difference

	// The timestamps of the last improved record and the last differing record before --since, or 0.
	lastImprovedLeft, lastDifferingLeft int64
}

// trend says when records are worse, and when records pass a check. A record is worse if the record fails the check
// only with the new profile.
type trend struct {
	worse, passed period
	victims       int64 // the deliveries that lose an event, or lose a field altogether; for a zone, the worse records
}

// period is when some records were written.
type period struct{ first, last, records int64 }

func (p *period) add(at int64) { p.merge(period{at, at, 1}) }

func (p *period) merge(other period) {
	switch {
	case other.records == 0:
	case p.records == 0:
		*p = other
	default:
		*p = period{min(p.first, other.first), max(p.last, other.last), p.records + other.records}
	}
}

func newSurvey(since, recentFrom time.Time) *survey {
	return &survey{topics: map[string]*topicSurvey{}, ignored: newSpill(), since: max(0, since.UnixMilli()), recentFrom: max(0, recentFrom.UnixMilli())}
}

func (s *survey) topic(name string) *topicSurvey {
	if s.topics[name] == nil {
		s.topics[name] = &topicSurvey{firstShared: math.MaxInt64, zone: map[int64]*trend{}, fields: map[string]*trend{}}
	}
	return s.topics[name]
}

func trendOf[K comparable](all map[K]*trend, key K) *trend {
	if all[key] == nil {
		all[key] = &trend{}
	}
	return all[key]
}

// addIgnored must be called at most once for each record.
func (s *survey) addIgnored(o origin, at int64) {
	block := unit{o.partition, o.topic + "/" + strconv.FormatInt(o.offset/maxValues, 10)}
	s.ignored.add(block, binary.AppendVarint(binary.AppendVarint(nil, o.offset), at))
}

// compare is called once, when all records are in the collection.
func (s *survey) compare(c *collection, read *scope, progress func(format string, args ...any)) error {
	compared := 0
	err := c.scan(func(u unit, entries []entry) error {
		compared++
		progress("checking the new reading: %d deliveries", compared)
		s.compareDelivery(c.delivery(u, entries), read, c.settings.Dimensions)
		return nil
	})
	if err != nil {
		return err
	}
	return s.ignored.each(func(block unit, values [][]byte) error {
		topic, _, _ := strings.Cut(block.id, "/")
		t, log := s.topic(topic), read.log(topicPartition{topic, block.partition})
		for _, value := range values {
			r := fieldReader{value}
			offset, at := r.number(), r.number()
			if log.has(offset, isCounted) && !log.has(offset, hasEvent) {
				t.filter.worse.add(at)
				s.addDifference(t, at, false)
			}
		}
		return nil
	})
}

func (s *survey) addDifference(t *topicSurvey, at int64, improved bool) {
	left := at < s.since
	t.differing.add(at)
	if left {
		t.lastDifferingLeft = max(t.lastDifferingLeft, at)
	}
	if improved {
		t.improved.add(at)
	}
	if improved && left {
		t.lastImprovedLeft = max(t.lastImprovedLeft, at)
	}
}

func (s *survey) compareDelivery(d *delivery, read *scope, dimensions []model.Dimension) {
	olds, hashes := make(map[origin]*model.Event, len(d.old)), make(map[uint64]bool, len(d.old))
	var filtered []string // the topics of which the delivery loses an event
	for i := range d.old {
		old := &d.old[i]
		o := read.origin(old)
		olds[o], hashes[old.Hash] = &old.Event, true
		read.log(o.topicPartition).set(o.offset, isCounted)
		if read.ignores(old) && !slices.Contains(filtered, o.topic) {
			filtered = append(filtered, o.topic)
			s.topic(o.topic).filter.victims++
		}
	}
	s.movesEvents = s.movesEvents || d.givesEventAway(read)
	var kept feed.Fields
	lost := map[*topicSurvey]feed.Fields{}
	for _, e := range slices.Concat(d.fresh, d.surveyed) {
		kept |= feed.Counting(&e.Event, dimensions)
		if !e.isSurveyed() {
			continue
		}
		t, old, at := s.topic(e.origin.topic), olds[e.origin], e.entry.timestamp
		if e.entry.current {
			old = &e.Event
		}
		t.compareTimes(old, &e)
		if e.entry.kind == futureEntry { // an event that is rejected as future keeps the old reading
			continue
		}
		log := read.log(e.origin.topicPartition)
		t.filter.passed.add(at)
		if log.has(e.origin.offset, wasTakenBefore) {
			t.firstShared = min(t.firstShared, at)
		}
		lost[t] |= t.compareFields(old, &e, dimensions)
		switch {
		case e.entry.current, hashes[e.Hash]:
		case old != nil:
			s.addDifference(t, at, improves(old, &e, dimensions))
		// This delivery has no old reading of the record. The new reading is an improvement if the processors have
		// ignored or rejected the record. Otherwise the event was counted under another ID, or a replacement has kept
		// only a duplicate of the event.
		case at >= s.recentFrom:
			s.addDifference(t, at, !log.has(e.origin.offset, wasTaken) || log.has(e.origin.offset, wasRejected))
		}
	}
	for t, fields := range lost {
		for name := range (fields &^ kept).Names() {
			t.fields[name].victims++
		}
	}
}

// givesEventAway reports whether the current profile reads an event of a delivery with another delivery ID.
func (d *delivery) givesEventAway(read *scope) bool {
	if !slices.ContainsFunc(d.old, func(e tracedEvent) bool { return !e.entry.current }) { // the usual case
		return false
	}
	stays := make(map[origin]bool, len(d.fresh))
	for i := range d.fresh {
		o := d.fresh[i].origin
		o.index = wholeRecord // another profile may split the record differently
		stays[o] = true
	}
	return slices.ContainsFunc(d.old, func(e tracedEvent) bool {
		o := read.origin(&e)
		o.index = wholeRecord
		return !stays[o] && read.supersedes(&e) && !read.ignores(&e)
	})
}

// isSurveyed reports whether the current profile has read e from a record that a producer has written to its topic.
func (e *tracedEvent) isSurveyed() bool {
	readFromItsTopic := !e.copied && e.origin != origin{} && e.entry.kind != letterEntry
	return readFromItsTopic && fromStream(&e.Event)
}

// compareTimes applies the check of event_time_shifted to an event. old is nil if the table does not have the event.
func (t *topicSurvey) compareTimes(old *model.Event, e *tracedEvent) {
	if old != nil && old.OccurredAt == e.OccurredAt { // the new profile has not changed the time
		return
	}
	at := e.entry.timestamp
	hour := trendOf(t.zone, at/time.Hour.Milliseconds())
	// A shift is a distance between event time and record timestamp that looks like a zone offset. The record is worse
	// only if the new profile has caused the shift. A shift that the old reading had too may be the age of a backlog.
	if old != nil && e.entry.shift != 0 && shiftBetween(old, &e.Event) == e.entry.shift {
		hour.worse.add(at)
	} else {
		hour.passed.add(at)
	}
}

// shiftBetween returns the minutes by which a change of the zone has moved an event, or 0.
func shiftBetween(old, fresh *model.Event) int64 {
	return ledger.ShiftOf(ledger.Millis(fresh.OccurredAt), ledger.Millis(old.OccurredAt)).Minutes
}

// compareFields applies the check of field_missing to an event, and returns the fields that the event has lost.
func (t *topicSurvey) compareFields(old *model.Event, e *tracedEvent, dimensions []model.Dimension) (lost feed.Fields) {
	has := feed.Counting(&e.Event, dimensions)
	if old != nil {
		lost = feed.Counting(old, dimensions) &^ has
	}
	for name := range has.Names() {
		trendOf(t.fields, name).passed.add(e.entry.timestamp)
	}
	for name := range lost.Names() {
		trendOf(t.fields, name).worse.add(e.entry.timestamp)
	}
	return lost
}

// improves reports whether the new reading of an event corrects something: a status, a dimension, a missing field or a
// shifted time. A new reading that only loses a field is no improvement.
func improves(old *model.Event, e *tracedEvent, dimensions []model.Dimension) bool {
	otherValue := slices.ContainsFunc(dimensions, func(a model.Dimension) bool {
		return e.Dimensions[a] != "" && e.Dimensions[a] != old.Dimensions[a]
	})
	gained := feed.Counting(&e.Event, dimensions) &^ feed.Counting(old, dimensions)
	oldShift := ledger.ShiftOf(ledger.Millis(old.OccurredAt), e.entry.timestamp).Minutes
	unshifted := oldShift != 0 && oldShift == shiftBetween(&e.Event, old)
	correctsValue := e.Status != old.Status || otherValue
	return correctsValue || gained != 0 || unshifted
}
