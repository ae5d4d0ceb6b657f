package backfill

import (
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
)

// visitEnding implements corrections.Visitor for endings.
func (p *plan) visitEnding(id string, _ int32, ending *codecs.Row) {
	if i, found := p.texts.Find(id, ending); found {
		p.deliveries[i].ending = keep(ending)
	}
}

// decideWithEndings is fold and arrange for a table with endings. There no event can revive a delivery
// whose last event is within the reach, so all rows of a delivery are published, or none. at and after are the
// stream times before and after the import.
func (p *plan) decideWithEndings(d *delivery, at, after counting.StreamTime, acceptLate bool, now time.Time) {
	s, r := p.settings, &p.report
	if d.known != nil && !s.Lifecycle.Terminal(d.known.Winner.Status) && s.RowState(d.known, at).Forgotten {
		d.known = nil // abandoned, which leaves no ending
	}
	known, last := s.Recall(d.known, d.ending), d.rows[len(d.rows)-1]
	row, continues := known, false
	for _, each := range d.rows {
		e := each.Event()
		e.Hash = s.Lifecycle.HashEvent(&e)
		t := s.Merge(row, &e, at)
		continues = continues || row != nil && s.Lifecycle.Terminal(row.Winner.Status) && t.Row.Winner.Status != row.Winner.Status
		row, d.hasNewer = t.Row, d.hasNewer || t.Result == counting.Applied
	}
	if !acceptLate && s.Apply(known, new(last.Event()), at).Result == counting.Late {
		if s.Lifecycle.Terminal(row.Winner.Status) {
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
	d.mayBeLate = max(at.Reach, max(after.Clock, now.UnixNano())+int64(time.Hour-s.RememberEndings))
	p.count(d, s.RowState(row, after))
}
