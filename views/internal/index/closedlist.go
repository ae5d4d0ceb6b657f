package index

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"

	"deliverystat/internal/fold"
	"deliverystat/model"
)

// ClosedScan is a query over the closed deliveries of all partitions at one position.
type ClosedScan struct {
	q          *model.LiveQuery
	statuses   int
	since      int64
	search     *fold.Pattern // nil: any
	partitions []closedPartition
	live       *Page // may be nil
	err        error // of a partition whose index has failed
}

type closedPartition struct {
	closedSnapshot
	values        closedValueFilter
	index         *partitionIndex
	rows          *liveRows // of index when the scan began
	evictedBefore int64     // rows that were due earlier are evicted, although their tombstone may follow later
}

// ScanClosed prepares a query for closed deliveries, which can run after Unlock. The caller releases it.
func (l *Locked) ScanClosed(q *model.LiveQuery) *ClosedScan {
	s := &ClosedScan{q: q, statuses: l.settings.Lifecycle.Len(), since: cmp.Or(q.ClosedSince, math.MinInt64)}
	if q.Search != "" {
		s.search = fold.NewPattern(q.Search, q.SearchWhole)
	}
	for _, p := range l.partitions {
		if s.err = p.rows.closed.err; s.err != nil {
			break
		}
		values := p.rows.closed.valueFilter(q.Attributes)
		part := closedPartition{p.rows.closed.snapshot(q.OrderID, values, s.since), values, p, p.rows, l.settings.EvictsBefore(p.at)}
		s.partitions = append(s.partitions, part)
	}
	return s
}

// Merge makes the scan return the live deliveries of its query too. live is their page for the same cursor and limit.
func (s *ClosedScan) Merge(live *Page) { s.live = live }

// Release lets the index reuse the blocks of the scan.
func (s *ClosedScan) Release() {
	for i := range s.partitions {
		s.partitions[i].release()
	}
}

// Changed reports whether the row of a closed entry was written or tombstoned since the scan began. The
// index must not be locked.
func (s *ClosedScan) Changed(e *Entry) bool {
	p := &s.partitions[e.Partition]
	p.index.mu.RLock()
	defer p.index.mu.RUnlock()
	return p.index.rows != p.rows || bitSet(e.block.removed, e.record)
}

// Run returns the page. It fails if ctx ends or the temporary file cannot be read.
func (s *ClosedScan) Run(ctx context.Context) (Page, error) {
	if s.err != nil {
		return Page{}, s.err
	}
	out, first, buffer := Page{counts: make([]int64, s.statuses)}, newFirstRows(s.q), make([]byte, closedBlockSize)
	isFirstPage := s.q.After == nil // which alone has the counts
	if s.live != nil {
		out.total, out.more = s.live.total, s.live.more
		copy(out.counts, s.live.counts)
		for _, e := range s.live.Entries {
			first.keep(e)
		}
	}
	for _, b := range s.newestFirst() {
		if !isFirstPage && s.q.Order == model.ByClosing && b.outside(&first) {
			continue
		}
		if err := ctx.Err(); err != nil {
			return Page{}, err
		}
		p := &s.partitions[b.partition]
		err := p.scan(b.pinnedBlock, buffer, func(r *closedRecord) {
			if r.due < p.evictedBefore || !s.matches(r) || !p.values.matches(r.values) {
				return
			}
			if isFirstPage {
				out.counts[r.status]++
			}
			if s.q.Status != nil && *s.q.Status != r.status {
				return
			}
			if isFirstPage {
				out.total++
			}
			row := Entry{ID: r.id, Partition: b.partition, block: b.block, record: r.number}
			if s.q.Order == model.ByClosing {
				row.time = -s.timeOf(r)
			}
			if s.q.Limit > 0 && first.wants(&row) {
				row.ID = bytes.Clone(row.ID)
				first.keep(row)
			}
		})
		if err != nil {
			return Page{}, err
		}
	}
	entries, more := first.end()
	out.Entries, out.more = entries, out.more || more
	return out, nil
}

// timeOf returns the time by which the scan selects and orders a record.
func (s *ClosedScan) timeOf(r *closedRecord) int64 {
	if s.q.Late {
		return r.arrival.at
	}
	return r.closedAt
}

// scannedBlock is a block of one of the partitions of a scan.
type scannedBlock struct {
	*pinnedBlock
	partition int32
}

// newestFirst returns the blocks of all partitions. In this order, the end of a page is known early.
func (s *ClosedScan) newestFirst() (blocks []scannedBlock) {
	for number, p := range s.partitions {
		for i := range p.blocks {
			blocks = append(blocks, scannedBlock{&p.blocks[i], int32(number)})
		}
	}
	slices.SortFunc(blocks, func(a, b scannedBlock) int { return cmp.Compare(b.newest, a.newest) })
	return blocks
}

// outside reports whether all records of a block precede the cursor or follow the page, in the order ByClosing.
func (b *pinnedBlock) outside(first *firstRows) bool {
	return -b.oldest < first.after.time || first.last != nil && -b.newest > first.last.time
}

// matches applies all filters but the status and the attributes.
func (s *ClosedScan) matches(r *closedRecord) bool {
	for _, w := range s.q.Where {
		if string(r.dimensions[w.Dimension]) != w.Value {
			return false
		}
	}
	if s.q.Late && r.arrival.punctuality != model.Late {
		return false
	}
	order := r.dimensions[model.OrderID]
	return s.timeOf(r) >= s.since && (s.q.OrderID == "" || string(order) == s.q.OrderID) &&
		(s.search == nil || s.search.In(r.id) || s.search.In(order) || r.values.include(s.search))
}
