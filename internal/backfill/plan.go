// Package backfill publishes a file of events to the input, for the command import.
package backfill

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"deliverystat/codecs"
	"deliverystat/internal/corrections"
	"deliverystat/processors"
)

// plan decides which events are published and in which order, and predicts the result.
type plan struct {
	settings   *processors.Settings
	deliveries []delivery // ordered by ID until decide is called
	report     Report
}

// delivery has the rows of one delivery, oldest first.
type delivery struct {
	rows        []corrections.Row
	known       *codecs.Row // in the table, without attributes; nil if there is none
	newestFirst bool
	evicted     bool // as soon as it is complete
}

// newPlan takes over rows.
func newPlan(s *processors.Settings, rows []corrections.Row) *plan {
	slices.SortFunc(rows, func(a, b corrections.Row) int {
		if c := strings.Compare(a.ID(), b.ID()); c != 0 {
			return c
		}
		keyA, keyB := keyOf(&a), keyOf(&b)
		return cmp.Or(s.Compare(&keyA, &keyB), cmp.Compare(a.Line, b.Line))
	})
	p := &plan{settings: s}
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].ID() == rows[0].ID() {
			n++
		}
		p.deliveries, rows = append(p.deliveries, delivery{rows: rows[:n]}), rows[n:]
	}
	return p
}

func keyOf(r *corrections.Row) codecs.OrderKey {
	return codecs.OrderKey{OccurredAt: r.OccurredAt, Status: r.Status, Sequence: r.Sequence, ZeroSequence: r.Sequenced && r.Sequence == 0}
}

// visit implements corrections.Visitor.
func (p *plan) visit(id string, _ int32, row *codecs.Row) {
	i, found := slices.BinarySearchFunc(p.deliveries, id, func(d delivery, id string) int { return strings.Compare(d.rows[0].ID(), id) })
	if !found {
		return
	}
	if p.deliveries[i].known = nil; row != nil {
		known := &codecs.Row{Winner: row.Winner, Timeline: slices.Clone(row.Timeline), Horizon: row.Horizon}
		known.Winner.EventID = strings.Clone(row.Winner.EventID)
		p.deliveries[i].known = known
	}
}

// decide drops the late events unless acceptLate, and orders the deliveries.
func (p *plan) decide(times corrections.StreamTimes, partitionOf func(id string) int32, acceptLate bool) {
	eventTime, _ := times.Newest()
	for i := range p.deliveries {
		for _, row := range p.deliveries[i].rows {
			eventTime = max(eventTime, row.OccurredAt)
		}
	}
	for i := range p.deliveries {
		d := &p.deliveries[i]
		p.decideDelivery(d, times[partitionOf(d.rows[0].ID())], eventTime, acceptLate)
	}
	p.deliveries = slices.DeleteFunc(p.deliveries, func(d delivery) bool { return len(d.rows) == 0 })
	// An eviction raises the watermark, behind which a repeated import would find its remaining events.
	slices.SortStableFunc(p.deliveries, func(a, b delivery) int {
		if a.evicted != b.evicted {
			if a.evicted {
				return 1
			}
			return -1
		}
		return cmp.Compare(a.rows[len(a.rows)-1].OccurredAt, b.rows[len(b.rows)-1].OccurredAt)
	})
}

func (p *plan) decideDelivery(d *delivery, at processors.StreamTime, eventTime int64, acceptLate bool) {
	s, r := p.settings, &p.report
	if d.known != nil && s.RowState(d.known, at).Forgotten {
		d.known = nil
	}
	row, kept := d.known, d.rows[:0]
	for _, each := range d.rows {
		e := each.Event()
		e.Hash = s.Lifecycle.HashEvent(&e)
		t := s.Apply(row, &e, at)
		if t.Result == processors.Late {
			if !acceptLate {
				r.late = append(r.late, each)
				continue
			}
			t = s.Merge(row, &e, at)
		}
		if e.Status == codecs.Unknown && e.RawStatus != "" {
			r.Unknown.Add(int64(each.Line), "%s", e.RawStatus)
		}
		row, kept = t.Row, append(kept, each)
	}
	if d.rows = kept; len(kept) == 0 {
		return
	}
	r.Published += len(kept)
	at.Clock = eventTime
	st := s.RowState(row, at)
	d.evicted = st.Forgotten
	// An old first event would be abandoned before the next one arrives, with a summary that says so.
	d.newestFirst = !d.evicted && s.AbandonAfter > 0 && kept[0].OccurredAt+int64(s.AbandonAfter) < eventTime
	switch {
	case st.Status == s.Lifecycle.Abandoned():
		r.abandoned = append(r.abandoned, kept[len(kept)-1])
	case st.Closed:
		r.Closed++
	default:
		r.Live++
	}
}

// records returns the events to publish. Those of unknown deliveries are marked to be accepted:
// they were not late when that was decided, and the import's own evictions must not change it.
func (p *plan) records(mark *codecs.Correction, acceptLate, running bool) iter.Seq[*corrections.Record] {
	return func(yield func(*corrections.Record) bool) {
		for _, d := range p.deliveries {
			rows := slices.All(d.rows)
			if d.newestFirst {
				rows = slices.Backward(d.rows)
			}
			for _, row := range rows {
				r := &corrections.Record{Event: row.Event(), AcceptLate: acceptLate || running && d.known == nil}
				if r.Correction = mark; !yield(r) {
					return
				}
			}
		}
	}
}
