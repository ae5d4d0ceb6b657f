package views

import (
	"bytes"
	"context"
	"math"
	"slices"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// closedAttempts is how often a list of closed deliveries is made before the index is held for it.
const closedAttempts = 3

// listClosed is list for closed deliveries. The scan takes too long to hold the index, and the
// table has moved on by its end. The rows of the page are still those of the scanned position
// unless one of them has changed: then it returns errMoved.
func (d *Deliveries) listClosed(ctx context.Context, q *codecs.LiveQuery, still bool) (page codecs.LivePage, ready bool, err error) {
	held, ready := d.hold()
	if !ready {
		return codecs.LivePage{}, false, nil
	}
	defer held.release()
	scan, err := d.beginClosed(q, held)
	defer scan.release()
	if err != nil {
		return codecs.LivePage{}, false, err
	}
	if !still {
		held.release()
	}
	listed, err := scan.run(ctx)
	if err != nil {
		return codecs.LivePage{}, false, err
	}
	shown, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if err := d.Wait(shown, held.at.Position); err != nil {
		return codecs.LivePage{}, false, err
	}
	page = listed.empty(held.at)
	for i, r := range listed.rows {
		row, _, err := d.read(r.partition, string(r.id))
		if err != nil {
			return codecs.LivePage{}, false, err
		}
		// The index learns of a change before the table shows it.
		if row == nil || !still && scan.changed(held.partitions[r.partition], &r) {
			return codecs.LivePage{}, false, errMoved
		}
		page.Deliveries[i], _ = d.cfg.Settings.Delivery(string(r.id), row, held.stands[r.partition].progress)
	}
	return page, true, nil
}

// closedScan is a query over the closed deliveries of all partitions at one position.
type closedScan struct {
	q          *codecs.LiveQuery
	statuses   int
	since      int64
	search     *pattern // nil: any
	partitions []closedPartition
}

type closedPartition struct {
	closedSnapshot
	of            *liveRows
	evictedBefore int64 // rows that were due earlier are evicted, although their tombstone may follow later
}

// beginClosed pins what q may need. The caller releases the result, also after an error.
func (d *Deliveries) beginClosed(q *codecs.LiveQuery, held *heldIndex) (*closedScan, error) {
	s := &closedScan{q: q, statuses: d.cfg.Settings.Lifecycle.Len(), since: math.MinInt64}
	if q.ClosedSince != 0 {
		s.since = q.ClosedSince
	}
	if q.Search != "" {
		s.search = newPattern(q.Search)
	}
	for i, p := range held.partitions {
		if err := p.rows.closed.err; err != nil {
			return s, err
		}
		part := closedPartition{p.rows.closed.snapshot(q.OrderID, s.since), p.rows, math.MinInt64}
		if at := processors.StreamTimeOf(held.stands[i].progress); d.cfg.Settings.CanForget(at) {
			part.evictedBefore = at.Clock
		}
		s.partitions = append(s.partitions, part)
	}
	return s, nil
}

func (s *closedScan) release() {
	for i := range s.partitions {
		s.partitions[i].release()
	}
}

// changed reports whether a listed row was written or deleted since the scan began.
func (s *closedScan) changed(p *livePartition, r *listedRow) bool {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.rows != s.partitions[r.partition].of || bitSet(r.block.removed, r.record)
}

func (s *closedScan) run(ctx context.Context) (page, error) {
	out, first, buffer := page{counts: make([]int64, s.statuses)}, newFirstRows(s.q), make([]byte, closedBlockSize)
	for number := range s.partitions {
		p := &s.partitions[number]
		for _, b := range slices.Backward(p.blocks) { // mostly the newest first, which sorts out the rest early
			if err := ctx.Err(); err != nil {
				return page{}, err
			}
			err := p.scan(&b, buffer, func(r *closedRecord) {
				if r.due < p.evictedBefore || !s.matches(r) {
					return
				}
				if out.counts[r.status]++; s.q.Status != nil && *s.q.Status != r.status {
					return
				}
				out.total++
				row := listedRow{id: r.id, partition: int32(number), block: b.block, record: r.number}
				if s.q.Order == codecs.ByClosing {
					row.time = -r.closedAt
				}
				if s.q.Limit > 0 && first.wants(&row) {
					row.id = bytes.Clone(row.id)
					first.keep(row)
				}
			})
			if err != nil {
				return page{}, err
			}
		}
	}
	out.rows, out.more = first.end()
	return out, nil
}

// matches reports whether a record is asked for, in whatever status.
func (s *closedScan) matches(r *closedRecord) bool {
	for _, w := range s.q.Where {
		if string(r.attributes[w.Dimension]) != w.Value {
			return false
		}
	}
	order := r.attributes[codecs.OrderID]
	return r.closedAt >= s.since && (s.q.OrderID == "" || string(order) == s.q.OrderID) &&
		(s.search == nil || s.search.in(r.id) || s.search.in(order))
}

// closedOfOrder finds the closed deliveries for LiveQuery.WithClosed. That reads only a few
// blocks, so the index stays held.
func (d *Deliveries) closedOfOrder(ctx context.Context, q *codecs.LiveQuery, held *heldIndex) ([]listedRow, error) {
	scan, err := d.beginClosed(&codecs.LiveQuery{Where: q.Where, OrderID: q.OrderID, Order: codecs.ByClosing, Limit: q.Limit}, held)
	defer scan.release()
	if err != nil {
		return nil, err
	}
	listed, err := scan.run(ctx)
	return listed.rows, err
}
