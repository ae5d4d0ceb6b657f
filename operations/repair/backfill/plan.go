// Package backfill publishes a file of events to the input, for the command import.
package backfill

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/repair/corrections"
)

// plan decides which events are published and in which order, and predicts the result.
type plan struct {
	settings   *counting.Settings
	deliveries []delivery // ordered by ID until decide is called
	index      *corrections.Index
	texts      *corrections.TextCheck
	spellings  corrections.ValueSpellings
	attributes corrections.Attributes
	names      []string // of the attributes that are published
	absent     absentDeliveries
	report     Report
}

// delivery has the rows of one delivery, oldest first.
type delivery struct {
	rows        []corrections.Row
	known       *model.Row // in the table, without dimensions; nil if there is none
	ending      *model.Row // likewise
	mayBeLate   int64      // the order time up to which an event can be late by the end of the import
	hasNewer    bool       // the file has a newer event than the table
	newestFirst bool
}

// newPlan takes ownership of the rows of file.
func newPlan(s *counting.Settings, file *corrections.File) *plan {
	rows := file.Rows
	for i := range rows {
		rows[i].OccurredAt = cmp.Or(rows[i].ClosedAt, rows[i].OccurredAt)
	}
	slices.SortFunc(rows, func(a, b corrections.Row) int {
		if c := strings.Compare(a.ID(), b.ID()); c != 0 {
			return c
		}
		// The rows may be of several deliveries, which Compare does not order.
		if c := cmp.Compare(s.OrderTime(a.OccurredAt, a.Status), s.OrderTime(b.OccurredAt, b.Status)); c != 0 {
			return c
		}
		keyA, keyB := keyOf(&a), keyOf(&b)
		return cmp.Or(s.Compare(&keyA, &keyB), cmp.Compare(a.Line, b.Line))
	})
	p := &plan{settings: s, attributes: file.Attributes, report: Report{
		Rows: len(file.Rows) + file.Ignored + file.Invalid.Count, Ignored: file.Ignored, Invalid: file.Invalid.Count,
		settings: s,
	}}
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].ID() == rows[0].ID() {
			n++
		}
		var kept []corrections.Row
		if !rows[n-1].Removed { // else its earlier rows would make it live
			kept = slices.DeleteFunc(rows[:n], func(r corrections.Row) bool { return r.Removed })
			p.deliveries = append(p.deliveries, delivery{rows: kept, mayBeLate: math.MaxInt64})
		}
		if len(kept) == 1 && kept[0].Updated && kept[0].ClosedAt == 0 && s.Lifecycle.Terminal(kept[0].Status) {
			p.report.undated++
			kept[0].DropPromise() // a rating would make the delivery late
		}
		p.report.Removed, rows = p.report.Removed+n-len(kept), rows[n:]
	}
	p.index = corrections.NewIndex(len(p.deliveries), func(i int32) *corrections.Row { return &p.deliveries[i].rows[0] })
	for i := range p.deliveries {
		p.index.Add(p.deliveries[i].rows[0].ID(), int32(i))
	}
	p.texts = corrections.NewTextCheck(file, p.index)
	p.spellings = corrections.ValueSpellings{}
	p.absent.byID = map[string]corrections.Unmatched{}
	return p
}

func keyOf(r *corrections.Row) model.OrderKey {
	return model.OrderKey{OccurredAt: r.OccurredAt, Status: r.Status, Sequence: r.Sequence, ZeroSequence: r.Sequenced && r.Sequence == 0}
}

func isSameRow(a, b corrections.Row) bool {
	return a.Event() == b.Event() && a.Attributes() == b.Attributes()
}

// visit implements corrections.Visitor.
func (p *plan) visit(id string, _ int32, row *model.Row) {
	p.spellings.Add(row)
	p.attributes.Visit(p.settings.Lifecycle, id, row)
	i, found := p.texts.Find(id, row)
	switch {
	case found:
		p.deliveries[i].known = keep(row)
	case row == nil || p.settings.Lifecycle.Terminal(row.Latest.Status):
		delete(p.absent.byID, id)
	default:
		p.absent.add(id, row)
	}
}

// visitEnding implements corrections.Visitor for endings.
func (p *plan) visitEnding(id string, _ int32, ending *model.Row) {
	if i, found := p.texts.Find(id, ending); found {
		p.deliveries[i].ending = keep(ending)
	}
}

// inTable reports whether a delivery of the file has a row or an ending.
func (p *plan) inTable(i int32) bool {
	return p.deliveries[i].known != nil || p.deliveries[i].ending != nil
}

// keep returns a copy of a visited row without its dimensions.
func keep(row *model.Row) *model.Row {
	if row == nil {
		return nil
	}
	kept := *row
	kept.Timeline, kept.Repeats, kept.Latest.EventID = slices.Clone(row.Timeline), slices.Clone(row.Repeats), strings.Clone(row.Latest.EventID)
	kept.History, kept.Schedule = strings.Clone(row.History), slices.Clone(row.Schedule)
	kept.Dimensions, kept.RawStatus = [model.NumDimensions]model.RowDimension{}, ""
	kept.Attributes, kept.ReplacedAttributes = "", ""
	kept.Corrections = model.Corrections(strings.Clone(string(row.Corrections)))
	return &kept
}

// decide drops the events that must not be published, and orders the deliveries.
func (p *plan) decide(times corrections.StreamTimes, partitionOf func(id string) int32, acceptLate bool, now time.Time) {
	eventTime, _ := times.Newest()
	for i := range p.deliveries {
		for _, row := range p.deliveries[i].rows {
			eventTime = max(eventTime, row.OccurredAt)
		}
	}
	for i := range p.deliveries {
		d := &p.deliveries[i]
		at := times[partitionOf(d.rows[0].ID())]
		after := at
		after.Time, after.LastRecord = eventTime, max(at.LastRecord, now.UnixNano())
		p.decideOn(d, at, after, acceptLate, now)
	}
	p.deliveries = slices.DeleteFunc(p.deliveries, func(d delivery) bool { return len(d.rows) == 0 })
	slices.SortStableFunc(p.deliveries, func(a, b delivery) int {
		return cmp.Compare(a.rows[len(a.rows)-1].OccurredAt, b.rows[len(b.rows)-1].OccurredAt)
	})
}

// decideOn drops the late and duplicate rows of d, and chooses the order of the others. No event can revive a delivery
// whose last event is within the reach, so all rows of a delivery are published, or none. at and after are the
// stream times before and after the import.
func (p *plan) decideOn(d *delivery, at, after counting.StreamTime, acceptLate bool, now time.Time) {
	s, r := p.settings, &p.report
	if d.known != nil && !s.Lifecycle.Terminal(d.known.Latest.Status) && s.RowState(d.known, at).Evicted {
		d.known = nil // abandoned, which leaves no ending
	}
	known, last := s.Recall(d.known, d.ending), d.rows[len(d.rows)-1]
	row, continues := known, false
	for _, each := range d.rows {
		e := each.Event()
		e.Hash = s.Lifecycle.HashEvent(&e)
		t := s.Merge(row, &e)
		continues = continues || row != nil && s.Lifecycle.Terminal(row.Latest.Status) && t.Row.Latest.Status != row.Latest.Status
		row, d.hasNewer = t.Row, d.hasNewer || t.Result == counting.Applied
	}
	if !acceptLate && s.Apply(known, new(last.Event()), at).Result == counting.Late {
		if s.Lifecycle.Terminal(row.Latest.Status) {
			r.BeyondReach += len(d.rows)
		} else {
			r.late = append(r.late, d.rows...)
		}
		d.rows = nil
		return
	}
	n := len(d.rows)
	d.rows = slices.CompactFunc(d.rows, isSameRow)
	r.Redundant += n - len(d.rows)
	for i := range d.rows {
		r.noteStatus(&d.rows[i])
	}
	// The event that starts a new delivery must precede its successors.
	d.newestFirst = !continues && p.abandonedBy(&d.rows[0], after)
	d.mayBeLate = max(at.Reach, max(after.Time, now.UnixNano())+int64(time.Hour-s.RememberEndings))
	p.count(d, s.RowState(row, after))
}

// abandonedBy reports whether the delivery of an event would be abandoned before the next one arrives, with
// a summary that says so.
func (p *plan) abandonedBy(row *corrections.Row, at counting.StreamTime) bool {
	return p.settings.AbandonsAt(max(row.OccurredAt, row.Event().StartsAt)) < at.Time
}

// count adds a delivery whose rows are published to the report. st is its state after the import.
func (p *plan) count(d *delivery, st counting.RowState) {
	r := &p.report
	r.Published += len(d.rows)
	switch {
	case st.Removed:
		r.removed = append(r.removed, d.rows[len(d.rows)-1])
	case st.Status == p.settings.Lifecycle.Abandoned():
		r.abandoned = append(r.abandoned, d.rows[len(d.rows)-1])
	case st.Closed:
		r.Closed++
	default:
		r.Live++
	}
}

// records returns the events to publish. They were not late when the plan was made, and the import's own
// evictions must not make them late. But if the table has the latest event, a delivery that is evicted
// meanwhile must stay evicted.
func (p *plan) records(mark *model.Correction, accept bool) iter.Seq[*corrections.Record] {
	return func(yield func(*corrections.Record) bool) {
		for _, d := range p.deliveries {
			rows := slices.All(d.rows)
			if d.newestFirst {
				rows = slices.Backward(d.rows)
			}
			for _, row := range rows {
				mayBeLate := p.settings.OrderTime(row.OccurredAt, row.Status) <= d.mayBeLate
				r := &corrections.Record{Event: row.Event(), AcceptLate: accept && mayBeLate && d.hasNewer}
				p.spellings.Restore(&r.Event)
				r.Attributes = attr.Of(p.attributes.Of(&row, p.names)...)
				if r.Correction = mark; !yield(r) {
					return
				}
			}
		}
	}
}
