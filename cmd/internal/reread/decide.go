package reread

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"deliverystat/cmd/internal/corrections"
	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/replacement"
	"deliverystat/internal/table"
	"deliverystat/processors"
)

// tracedEvent is an event as one profile has read it, and where.
type tracedEvent struct {
	codecs.Event
	entry  *entry
	origin origin // zero if it is unknown
	copied bool   // a former input has it, and origin is in the source that this was filled from
}

// fromStream reports whether an event is one of the system of record, and no correction by an operator.
func fromStream(e *codecs.Event) bool { return e.Correction == nil || e.Correction.FromStream() }

// delivery is what a run has read about one unit.
type delivery struct {
	unit
	key         []byte
	row, ending []byte
	old, fresh  []tracedEvent // without those that a replacement has retracted
	surveyed    []tracedEvent // new readings that replace nothing
	named       []int64       // by earlier replacements, which the table may have rejected
}

// delivery decodes the entries of a unit.
func (c *collection) delivery(u unit, entries []entry) *delivery {
	d := &delivery{unit: u, key: []byte(u.id)}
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
		case replacement.Is(e.value):
			if r, err := c.codec.Decode(e.value); err == nil { // else the processors have rejected it too
				d.apply(list, r, e)
			}
		default:
			if event, err := c.codec.DecodeEvent(e.value); err == nil { // this process has encoded it
				if *list = append(*list, tracedEvent{event, e, e.origin, e.kind == copyEntry}); e.kind == letterEntry {
					d.fresh[len(d.fresh)-1].origin = origin{}
				}
			}
		}
	}
	return d
}

// apply applies a replacement to the old or the fresh readings.
func (d *delivery) apply(list *[]tracedEvent, r *replacement.Record, e *entry) {
	d.named = append(d.named, r.Retract...)
	*list = slices.DeleteFunc(*list, func(earlier tracedEvent) bool {
		return r.Retracts(earlier.OccurredAt) && (e.kind == oldEntry || earlier.copied || earlier.origin.topic == e.origin.topic)
	})
	for i, event := range r.Add {
		added := tracedEvent{event, e, e.origin, false} // one that a source has passed on has the origin of its record there
		switch first, known := parseOrigin(r.Origins[i]); {
		case e.origin == origin{}:
			added.origin = first
		case e.kind == newEntry && known && first.topic != e.origin.topic:
			added.origin, added.copied = first, true
		}
		*list = append(*list, added)
	}
}

// record returns the replacement that gives d its new reading. It names only the times of old events that may be wrong. Others may be
// those of events that no topic has any more, and a profile that is unchanged takes nothing away.
//
// Old events without a new reading are added again. Unless all is true, that is limited to those which would be lost otherwise:
// another run may be replacing them.
func (d *delivery) record(s *scope, all bool) *replacement.Record {
	type key struct {
		hash  uint64
		topic string
	}
	events := slices.DeleteFunc(slices.Clone(d.fresh), func(e tracedEvent) bool { return e.copied && s.supersedes(&e) })
	fresh, superseded := make(map[uint64]bool, len(events)), make(map[key]bool, len(d.old))
	for i := range events {
		fresh[events[i].Hash] = true
	}
	for i := range d.old {
		if e := &d.old[i]; s.supersedes(e) { // and so are its duplicates in that topic, although they may have expired
			superseded[key{e.Hash, e.origin.topic}] = true
		}
	}
	named := slices.Clone(d.named)
	wanted := func(e *tracedEvent) bool { return all || e.entry.kind == wantedEntry }
	for i := range d.old { // under other settings, the same event may have had another status
		e := &d.old[i]
		if gone := superseded[key{e.Hash, e.origin.topic}]; gone && !fresh[e.Hash] || e.entry.earlier && (gone || wanted(e)) {
			named = append(named, e.OccurredAt)
		}
	}
	slices.Sort(named)
	r := &replacement.Record{Replacement: counting.Replacement{DeliveryID: d.id, Retract: slices.Compact(named)}}
	for _, e := range d.old {
		if !superseded[key{e.Hash, e.origin.topic}] && (wanted(&e) || r.Retracts(e.OccurredAt)) {
			e.origin = s.origin(&e)
			events = append(events, e)
		}
	}
	return withEvents(r, events)
}

// overtaken takes the entries that have reached the input during a run, and returns the events that precede a replacement.
// That did not know them, and may have retracted one for its time, or the event that had overwritten its attribute.
func overtaken(entries []entry) []entry {
	isReplacement := func(e entry) bool { return replacement.Is(e.value) }
	for len(entries) > 0 && !isReplacement(entries[len(entries)-1]) {
		entries = entries[:len(entries)-1]
	}
	return slices.DeleteFunc(entries, isReplacement)
}

// withEvents gives r the events in order of time. Of the duplicates in a topic, it takes the one whose record is retained longest.
func withEvents(r *replacement.Record, events []tracedEvent) *replacement.Record {
	events = placeUndatedDeletes(r, events)
	slices.SortFunc(events, func(a, b tracedEvent) int {
		return cmp.Or(cmp.Compare(a.OccurredAt, b.OccurredAt), cmp.Compare(a.Hash, b.Hash), cmp.Compare(a.origin.topic, b.origin.topic),
			cmp.Compare(b.origin.offset, a.origin.offset))
	})
	for _, e := range slices.CompactFunc(events, func(a, b tracedEvent) bool { return a.Hash == b.Hash && a.origin.topic == b.origin.topic }) {
		r.Add, r.Origins = append(r.Add, e.Event), append(r.Origins, e.origin.String())
	}
	return r
}

// decision is what a run does about a delivery.
type decision struct {
	*replacement.Record
	before, after *codecs.Row // nil if the table has nothing
	changed       bool
	former        *counting.Settings // under which users have last seen the delivery
}

// decide applies the replacement of d to its row and ending as the processor will. correcting are the settings with which the
// commands make corrections.
func (c *collection) decide(d *delivery, s *scope, correcting *processors.Settings) (x decision, err error) {
	at := counting.StreamTimeOf(c.rows[d.partition])
	row, ending, err := c.stored(d, c.settings)
	if err != nil {
		return x, err
	}
	x.before = cmp.Or(row, ending)
	x.Record = d.record(s, s.whole || x.before == nil && len(d.fresh) > 0) // what the table has forgotten may have closed it
	if x.before != nil && c.settings.EndedByDelete(x.before) {
		retractCleanups(x.Record)
	}
	x.former = c.phases[d.partition].Current().Settings
	if row == nil && ending != nil && s.changed() {
		for _, then := range c.phases[d.partition] { // its last summary may be from any of them
			_, was, err := c.stored(d, then.Settings)
			if err == nil && was != nil && outcome(then.Settings, was) != outcome(c.settings, ending) {
				x.former, x.Summarize = then.Settings, true
			}
		}
	}
	x.after, x.changed = c.settings.Replace(row, ending, &x.Replacement, at)
	if x.changed && x.before != nil && x.after != nil {
		if e, outranked := outrankedCorrection(d.id, x.before, x.after); outranked && corrections.Supersede(correcting, &e, &x.after.Winner) {
			e.Hash = c.settings.Lifecycle.HashEvent(&e)
			i := sort.Search(len(x.Add), func(i int) bool { return x.Add[i].OccurredAt > e.OccurredAt })
			x.Add, x.Origins = slices.Insert(x.Add, i, e), slices.Insert(x.Origins, i, "")
			x.after, x.changed = c.settings.Replace(row, ending, &x.Replacement, at)
		}
	}
	return x, nil
}

// outcome returns the status and the closing time of an ending.
func outcome(s *counting.Settings, ending *codecs.Row) string {
	return fmt.Sprint(s.Lifecycle.Name(ending.Winner.Status), s.ClosedAt(ending))
}

// stored returns the row and the ending of d under some settings; see [table.Delivery].
func (c *collection) stored(d *delivery, s *counting.Settings) (row, ending *codecs.Row, err error) {
	return table.Delivery(s, c.rows[d.partition], table.Stored{ID: d.id, Row: d.row, Ending: d.ending})
}

// outrankedCorrection returns the correction that has set the state of a delivery, if an event from before its as_of now
// undoes it. A correction is stamped just after the latest event that the table had, which a wrong zone has made too early.
func outrankedCorrection(id string, before, after *codecs.Row) (e codecs.Event, outranked bool) {
	c, w := before.Correction(), &before.Winner
	if c == nil || c.FromStream() || after.Winner == *w || after.Winner.OccurredAt > c.AsOf.UnixNano() || after.Winner.Status == w.Status && c.Kind != codecs.CorrectionRemove {
		return e, false
	}
	e = codecs.Event{DeliveryID: id, Status: w.Status, OccurredAt: w.OccurredAt, Sequence: w.Sequence, Sequenced: w.Sequenced(), Correction: c}
	for a, value := range before.Attributes {
		if value.Key == nil {
			e.Attributes[a] = value.Value
		}
	}
	return e, true
}

// counted reports whether a row is live or in the window of closed deliveries at a stream time, and how it has closed.
func (c *collection) counted(row *codecs.Row, at counting.StreamTime) (codecs.Closing, bool) {
	st := c.settings.RowState(row, at)
	if st.Removed || st.Closed && st.ClosedAt < counting.AddDuration(at.Clock, -c.settings.Lateness) {
		return codecs.Closing{}, false
	}
	return st.Closing(), true
}
