package reread

import (
	"bytes"
	"cmp"
	"slices"
	"sort"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
)

// The examples in this file are run by decide_internal_test.go. Their times are event times.
//
// A reading is the event that a profile makes of a record. The table has counted the old readings, and the current
// profile gives the new readings. A replacement is a record that retracts a delivery's events at certain times, and
// adds other events.

// tracedEvent is an event as one profile has read it, with the record that it was read from.
type tracedEvent struct {
	model.Event
	entry  *entry
	origin origin // zero if unknown
	copied bool   // read from a former input topic; origin is then the record in that input's source
}

// fromStream reports whether an event comes from the system of record, and is not a correction by an operator.
func fromStream(e *model.Event) bool { return e.Correction == nil || e.Correction.FromStream() }

// delivery is what a run has read about one delivery ID in one partition.
type delivery struct {
	unit
	key         []byte
	row, ending []byte
	old, fresh  []tracedEvent // the old and the new readings, without retracted events
	surveyed    []tracedEvent // new readings that only the guards see
	named       []int64       // the times that earlier replacements retract, even rejected replacements

	summarized bool // the input has a replacement under the current settings, whose run has decided on new summaries

	replaced []model.Event // the old readings with attributes that earlier replacements have retracted or read again
	repairs  attr.Values   // the latest repaired values
}

// delivery decodes the entries of a unit.
func (c *collection) delivery(u unit, entries []entry) *delivery {
	readings := len(entries) / 2 // most records have two entries
	d := &delivery{unit: u, key: []byte(u.id), old: make([]tracedEvent, 0, readings), fresh: make([]tracedEvent, 0, readings)}
	for i := range entries {
		e, list := &entries[i], &d.fresh
		if len(e.key) > 0 {
			d.key = e.key
		}
		switch e.kind {
		case oldEntry, wantedEntry:
			list = &d.old
		case leftOutEntry, futureEntry:
			list = &d.surveyed
		default:
		}
		switch {
		case e.kind == rowEntry:
			d.row = e.value
		case e.kind == endingEntry:
			d.ending = e.value
		case e.kind == repairEntry:
			if r, err := replacement.DecodeRepair(e.value); err == nil { // the processors have rejected an invalid one too
				d.repairs = attr.Merge(d.repairs, r.Values)
			}
		case replacement.Is(e.value):
			if r, err := c.codec.Decode(e.value); err == nil { // the processors have rejected an invalid one too
				d.apply(list, r, e)
			}
		default:
			event, err := d.decodeEvent(c.codec, e.value)
			if err != nil { // cannot happen, because this process has encoded the event
				continue
			}
			traced := tracedEvent{event, e, e.origin, e.kind == copyEntry}
			if e.kind == letterEntry { // the dead letter's offset may belong to another record by now
				traced.origin = origin{}
			}
			*list = append(*list, traced)
		}
	}
	return d
}

// decodeEvent decodes the next event of d, unless a new reading has the same bytes. Sources are read before the input, and
// both have the events of a delivery in the same order. So only the new reading at the next index of d.old is tried.
func (d *delivery) decodeEvent(codec replacement.Codec, value []byte) (model.Event, error) {
	if next := len(d.old); next < len(d.fresh) && bytes.Equal(d.fresh[next].entry.value, value) {
		return d.fresh[next].Event, nil
	}
	return codec.DecodeEvent(value)
}

// apply applies an earlier replacement, which the entry e holds, to the old or the new readings. A replacement in the
// input retracts the events of all topics. A replacement in a source retracts only the events of that source, and
// copied events.
//
// Example: the input has DELIVERED at 10:00, and then a replacement that retracts 10:00 and adds PICKED_UP at 10:00.
// The old reading is PICKED_UP alone.
func (d *delivery) apply(list *[]tracedEvent, r *replacement.Record, e *entry) {
	d.named = append(d.named, r.Retract...)
	d.summarized = d.summarized || e.kind == oldEntry && !e.earlier
	*list = slices.DeleteFunc(*list, func(earlier tracedEvent) bool {
		inScope := e.kind == oldEntry || earlier.copied || earlier.origin.topic == e.origin.topic
		isRetracted := inScope && r.Retracts(earlier.OccurredAt)
		if isRetracted && earlier.Attributes != "" {
			d.replaced = append(d.replaced, earlier.Event)
		}
		return isRetracted
	})
	earlier := len(*list)
	for i, event := range r.Add {
		// If a source has passed the replacement on, the event has the origin of the replacement in that source.
		added := tracedEvent{event, e, e.origin, false}
		switch first, known := parseOrigin(r.Origins[i]); {
		case e.origin == origin{}:
			added.origin = first
		case e.kind == newEntry && known && first.topic != e.origin.topic:
			added.origin, added.copied = first, true
		}
		*list = append(*list, added)
	}
	d.dropFormerValues((*list)[:earlier], (*list)[earlier:])
}

// eventKey is the same for the duplicates of an event in one topic. Attributes are no part of it.
type eventKey struct {
	hash  uint64
	topic string
}

func (e *tracedEvent) key() eventKey { return eventKey{e.Hash, e.origin.topic} }

// superseded returns the old events whose records this run has read again. Duplicates of such an event in the same topic
// are superseded too, although their records may have expired.
func (d *delivery) superseded(s *scope) map[eventKey]bool {
	all := make(map[eventKey]bool, len(d.old))
	for i := range d.old {
		if e := &d.old[i]; s.supersedes(e) {
			all[e.key()] = true
		}
	}
	return all
}

// record returns the replacement that gives d its new reading. The replacement retracts only the times of old events
// that may be wrong. An event at another time may have expired from every topic, and could not be added again. So an
// unchanged profile takes nothing away.
//
// An old event whose record was not read again is added unchanged, if all is true or the entry is a wantedEntry.
// Otherwise such an event is added only if the event's time is retracted, because another run may be replacing the
// event.
//
// A retraction names a time, and not an event. So an event that no topic retains is retracted only if the event has
// exactly the time of a retracted event of the same delivery.
//
// Example: the old readings are CREATED at 09:00, whose record has expired, and DELIVERED at 10:00, whose record now
// reads PICKED_UP. The replacement retracts 10:00, and adds PICKED_UP. It also adds CREATED if all is true, or if
// CREATED has the time 10:00 too.
func (d *delivery) record(s *scope, all bool) *replacement.Record {
	events := slices.DeleteFunc(slices.Clone(d.fresh), func(e tracedEvent) bool { return e.copied && s.supersedes(&e) })
	fresh, superseded := make(map[uint64]bool, len(events)), d.superseded(s)
	for i := range events {
		fresh[events[i].Hash] = true
	}
	times := slices.Clone(d.named)
	wanted := func(e *tracedEvent) bool { return all || e.entry.kind == wantedEntry }
	for i := range d.old {
		e := &d.old[i]
		isSuperseded := superseded[e.key()]
		readsDifferently := isSuperseded && !fresh[e.Hash]
		// Under earlier settings, the table may have counted the same event with another status.
		needsNewSettings := e.entry.earlier && (isSuperseded || wanted(e))
		if readsDifferently || needsNewSettings {
			times = append(times, e.OccurredAt)
		}
	}
	slices.Sort(times)
	r := &replacement.Record{Replacement: counting.Replacement{DeliveryID: d.id, Retract: slices.Compact(times)}}
	for _, e := range d.old {
		if !superseded[e.key()] && (wanted(&e) || r.Retracts(e.OccurredAt)) {
			e.origin = s.origin(&e)
			events = append(events, e)
		}
	}
	return withEvents(r, events)
}

// overtaken takes the entries of a delivery that have reached the input during a run, and returns the events before the
// last replacement. That replacement was made without those events. The replacement may have retracted such an event,
// because the event has a retracted time. The replacement may also have retracted the event that had overwritten an
// attribute of such an event. So the caller adds the returned events again.
//
// Example: during a run, the input gets PICKED_UP at 10:00, the run's replacement, and DELIVERED at 10:30.
// Only PICKED_UP is returned.
func overtaken(entries []entry) []entry {
	isReplacement := func(e entry) bool { return replacement.Is(e.value) && e.kind != repairEntry }
	for len(entries) > 0 && !isReplacement(entries[len(entries)-1]) {
		entries = entries[:len(entries)-1]
	}
	return slices.DeleteFunc(entries, func(e entry) bool { return replacement.Is(e.value) })
}

// withEvents adds the events to r in the order of their times. Among duplicates in one topic, the event with the
// highest offset is added, because Kafka retains that record longest.
//
// Example: a topic has PICKED_UP of 10:00 at the offsets 1 and 3, and CREATED of 09:00 at offset 2. r gets CREATED,
// and then the PICKED_UP of offset 3.
func withEvents(r *replacement.Record, events []tracedEvent) *replacement.Record {
	events = placeUndatedDeletes(r, events)
	slices.SortFunc(events, func(a, b tracedEvent) int {
		return cmp.Or(
			cmp.Compare(a.OccurredAt, b.OccurredAt), cmp.Compare(a.Hash, b.Hash),
			cmp.Compare(a.origin.topic, b.origin.topic), cmp.Compare(a.Attributes, b.Attributes), cmp.Compare(b.origin.offset, a.origin.offset),
		)
	})
	isDuplicate := func(a, b tracedEvent) bool { return a.key() == b.key() && a.Attributes == b.Attributes }
	events = slices.CompactFunc(events, isDuplicate)
	r.Add, r.Origins = slices.Grow(r.Add, len(events)), slices.Grow(r.Origins, len(events))
	for _, e := range events {
		r.Add, r.Origins = append(r.Add, e.Event), append(r.Origins, e.origin.String())
	}
	return r
}

// decision is what a run does about a delivery.
type decision struct {
	*replacement.Record
	before, after *model.Row // nil if the table has nothing
	changed       bool
	former        *counting.Settings // the settings under which users have last seen the delivery

	readAnew     bool            // earlier settings have given a delivery another summary
	hidden       []model.Closing // under earlier settings, of the deliveries whose summaries may have values that the table lacks
	completes    bool            // a delivery with a reduced ending gets events again that the ending has lacked
	staleSummary bool            // a summary may be outdated, and stays because the retained events cannot decide
}

// decide applies the replacement of d to its row and ending, as the processor will. correcting are the settings with
// which the commands make corrections. A correction that the new reading would undo is added again after the
// latest event; see [outrankedCorrection].
func (c *collection) decide(d *delivery, s *scope, correcting *counting.Settings) (x decision, err error) {
	at := counting.StreamTimeOf(c.rows[d.partition])
	row, ending, err := c.stored(d, c.settings)
	if err != nil {
		return x, err
	}
	x.before = cmp.Or(row, ending)
	// If the table has forgotten the delivery, an old event may be its closing, so all old events are added again.
	evicted := x.before == nil && len(d.fresh) > 0
	x.Record = d.record(s, s.whole || evicted)
	if x.before != nil && c.settings.EndedByDelete(x.before) {
		retractCleanups(x.Record)
	}
	x.former = c.phases[d.partition].Current().Settings
	known := c.settings.Recall(row, ending)
	if known != nil && (s.changed() || x.retractsEarlierEvent(d)) {
		c.applyNewSettings(&x, d, row, known)
	}
	if known != nil {
		x.correctValues(d, s, c.settings, known)
	}
	replace := func() { x.after, x.changed = c.settings.Replace(row, ending, &x.Replacement, at) }
	replace()
	retained := retention{d: d, scope: s, settings: c.settings, checkpoint: c.rows[d.partition], known: known}
	retained.leaveUndecided(&x, replace)
	if !x.changed || x.before == nil || x.after == nil {
		return x, nil
	}
	e, outranked := outrankedCorrection(d.id, x.before, x.after)
	if !outranked {
		return x, nil
	}
	moved := corrections.Supersede(correcting, &e, &x.after.Latest)
	if moved {
		e.Hash = c.settings.Lifecycle.HashEvent(&e)
		i := sort.Search(len(x.Add), func(i int) bool { return x.Add[i].OccurredAt > e.OccurredAt })
		x.Add, x.Origins = slices.Insert(x.Add, i, e), slices.Insert(x.Origins, i, "")
		replace()
	}
	return x, nil
}

// stored returns the row and the ending of d under some settings; see [table.Delivery].
func (c *collection) stored(d *delivery, s *counting.Settings) (row, ending *model.Row, err error) {
	return table.Delivery(s, c.rows[d.partition], d.stored())
}

func (d *delivery) stored() table.Stored { return table.Stored{ID: d.id, Row: d.row, Ending: d.ending} }

// outrankedCorrection returns the correction that has set the state of a delivery, if an event from before the
// correction's as_of now undoes the correction. A correction is stamped just after the latest event that the table had.
// If a wrong time zone has made that event too early, the correction is too early as well.
//
// Example: PICKED_UP at 10:00 was read as 08:00. At 12:00 an operator closed the delivery, which added CANCELLED just
// after 08:00. The new reading of 10:00 would make the delivery live, so the correction is returned. It is not returned
// for an event at 13:00, which the operator could not know.
func outrankedCorrection(id string, before, after *model.Row) (e model.Event, outranked bool) {
	c, w := before.Correction(), &before.Latest
	if c == nil || c.FromStream() || after.Latest == *w {
		return e, false
	}
	happenedLater := after.Latest.OccurredAt > c.AsOf.UnixNano()
	hasSameEffect := after.Latest.Status == w.Status && c.Kind != model.CorrectionRemove
	if happenedLater || hasSameEffect {
		return e, false
	}
	e = model.Event{
		DeliveryID: id, Status: w.Status, OccurredAt: w.OccurredAt,
		Sequence: w.Sequence, Sequenced: w.Sequenced(), Correction: c,
	}
	for a, value := range before.Dimensions {
		if value.Key == nil {
			e.Dimensions[a] = value.Value
		}
	}
	e.Attributes = valuesOfLatest(before)
	return e, true
}

// counted reports whether a row is live, or in the window of closed deliveries, at a stream time. It also returns how
// the row has closed. With an allowed lateness of one hour, DELIVERED at 10:00 is counted until stream time passes
// 11:00.
func (c *collection) counted(row *model.Row, at counting.StreamTime) (model.Closing, bool) {
	st := c.settings.RowState(row, at)
	if st.Removed || st.Closed && st.ClosedAt < counting.AddDuration(at.Time, -c.settings.Lateness) {
		return model.Closing{}, false
	}
	return st.Closing(), true
}
