package processors

import (
	"fmt"
	"strings"

	"deliverystat/codecs"
)

// partition holds the state of one partition of latest-delivery: stream time, an index of
// all rows, their counts, and the rows that the running epoch and the committing one have
// changed. All decisions are made here. The only I/O is reading rows that are not in memory.
type partition struct {
	settings      *Settings
	stream        StreamTime
	index         *index
	tally         *tally
	rows          rowCache
	running       *epoch
	committing    *epoch // being committed, or nil
	spare         *epoch // for the next cut, or nil
	deferred      deferredWrites
	readCommitted func(key string) ([]byte, error) // reads a committed row
	scratch       scratch
	coalesced     int // events that only replaced a row of the running epoch
}

func newPartition(s *Settings, cachedRows int, readCommitted func(key string) ([]byte, error)) *partition {
	p := &partition{
		settings:      s,
		stream:        NewStreamTime(),
		index:         newIndex(0),
		rows:          newRowCache(cachedRows),
		running:       newEpoch(1, s.Lifecycle),
		deferred:      newDeferredWrites(),
		readCommitted: readCommitted,
	}
	p.tally = newTally(s, &p.stream)
	p.scratch.next.times = make([]codecs.StatusTimes, 0, s.Lifecycle.Len())
	return p
}

// read processes one record. The package documentation states the order of its steps.
func (p *partition) read(rec *codecs.Record, d *codecs.Decoded, misplaced bool) (Verdict, error) {
	p.stream.record(rec.Timestamp)
	if r := p.settings.ValidateEvent(d, rec.Timestamp, misplaced); r.Result != Applied {
		if err := p.expire(); err != nil {
			return Verdict{}, err
		}
		p.running.stats.count(r)
		return r, nil
	}
	event := &d.Event
	p.stream.Clock = max(p.stream.Clock, event.OccurredAt)
	if err := p.expire(); err != nil {
		return Verdict{}, err
	}
	e := p.index.entries.get(event.DeliveryID)
	row, err := p.row(e)
	if err != nil {
		return Verdict{}, err
	}
	t := p.settings.apply(row, event, p.stream, &p.scratch.next)
	r := Verdict{Result: t.Result}
	switch {
	case t.Result != Late:
	case acceptsLate(rec):
		t = p.settings.merge(row, event, p.stream, &p.scratch.next)
		r = Verdict{Result: t.Result, Detail: "the event is late, but has the accept-late header"}
	default:
		r = p.settings.rejectLate(row, event, p.stream)
	}
	if t.Row != row {
		if err := p.write(e, event.DeliveryID, row, t.Row); err != nil {
			return Verdict{}, err
		}
		if err := p.expire(); err != nil {
			return Verdict{}, err
		}
	}
	p.running.stats.count(r)
	if t.Result == Applied {
		p.running.stats.applied = append(p.running.stats.applied, event.OccurredAt)
	}
	return r, nil
}

// write replaces old, the row of e, by row. Both e and old are nil if the delivery is
// unknown. If it was evicted before and a summary is still missing, that is written first.
func (p *partition) write(e *entry, id string, old, row *codecs.Row) error {
	st := p.settings.RowState(row, p.stream)
	var summarized codecs.Closing
	if e == nil {
		if former := p.deferred.tombstones[id]; former != nil {
			if former.needsSummary {
				if err := p.writeSummary(former); err != nil {
					return err
				}
			}
			p.deferred.cancelTombstone(former)
		}
		e = &entry{
			key:    strings.Clone(id), // id shares the memory of the record
			scopes: p.tally.setOf(row, nil),
			due:    st.Due,
			status: st.Status,
			closed: st.Closed,
		}
		p.index.add(e)
		p.tally.add(e.scopes, e.status, e.closed, +1)
		p.running.stats.transition(noStatus, st.Status, false, st.Closed)
	} else {
		if e.closed {
			p.tally.addClosing(e.scopes, p.settings.RowState(old, p.stream), -1)
		}
		p.running.stats.addDurations(p.settings.Lifecycle, old, row)
		summarized = old.Summarized
		if e.needsSummary {
			e.needsSummary = false
			summarized = p.summarize(e.key, old)
		}
		p.changeState(e, p.tally.setOf(row, e.scopes), st.Status, st.Closed, st.Due)
	}
	p.tally.addClosing(e.scopes, st, +1)
	if st.Closed || summarized != (codecs.Closing{}) {
		summarized = p.summarize(e.key, row)
	} else if e.epoch == p.running.number {
		p.coalesced++
	}
	row.Summarized = summarized
	e.orderTime = p.settings.GreatestOrderTime(row)
	p.save(e, row)
	return nil
}

// changeState moves e from its old counts to the new ones: -1 there, +1 here.
func (p *partition) changeState(e *entry, scopes *scopeSet, status codecs.Status, closed bool, due int64) {
	if e.status != status || e.scopes != scopes {
		p.tally.add(e.scopes, e.status, e.closed, -1)
		p.tally.add(scopes, status, closed, +1)
	}
	if e.status != status {
		p.running.stats.transition(int(e.status), status, e.closed, closed)
	}
	e.scopes = scopes
	p.index.update(e, status, closed, due)
}

// expire abandons and evicts all rows that are due, in order of due time and then of key.
// It needs only the index, not the rows.
func (p *partition) expire() error {
	s := p.settings
	for {
		e := p.index.next(p.stream.Clock, s.CanForget(p.stream))
		switch {
		case e == nil:
			return nil
		case e.closed:
			if err := p.evict(e); err != nil {
				return err
			}
		default: // the clock has passed the latest event time + abandon-after
			st := s.closedState(s.Lifecycle.Abandoned(), e.due, e.due, p.stream)
			p.changeState(e, e.scopes, st.Status, st.Closed, st.Due)
			p.tally.addClosing(e.scopes, st, +1)
			p.deferred.addSummary(e)
		}
	}
}

// evict removes e, and raises the eviction watermark to its latest order time.
func (p *partition) evict(e *entry) error {
	p.stream.Horizon = max(p.stream.Horizon, e.orderTime)
	p.tally.add(e.scopes, e.status, e.closed, -1)
	p.running.stats.evicted(e.status)
	p.index.remove(e)
	if e.epoch != p.running.number {
		if !e.needsSummary {
			e.row = nil
		}
		p.deferred.addTombstone(e)
		return nil
	}
	// The committed row is an older one, which may not be due. A recovery would restore it,
	// so the delete must be part of this epoch.
	if e.needsSummary {
		if err := p.writeSummary(e); err != nil {
			return err
		}
	}
	p.running.changes[e.slot].row, e.row, e.dirty = nil, nil, false
	return nil
}

// restore adds a committed row to the index and the counts. A row that is evicted and not
// deleted yet is not added but returned.
func (p *partition) restore(key string, value []byte) (evicted *entry, err error) {
	row, err := p.decode(value)
	if err != nil {
		return nil, err
	}
	st := p.settings.RowState(row, p.stream)
	e := &entry{
		key:       key,
		due:       st.Due,
		orderTime: p.settings.GreatestOrderTime(row),
		status:    st.Status,
		closed:    st.Closed,
	}
	needsSummary := row.Summarized != st.closing()
	if st.Forgotten {
		// The eviction watermark is there already, unless the settings have changed.
		p.stream.Horizon = max(p.stream.Horizon, e.orderTime)
		e.needsSummary = needsSummary
		return e, nil
	}
	e.scopes = p.tally.setOf(row, nil)
	p.index.load(e)
	p.tally.add(e.scopes, e.status, e.closed, +1)
	p.tally.addClosing(e.scopes, st, +1)
	if needsSummary {
		p.deferred.addSummary(e)
	}
	return nil, nil
}

// rowCount returns how many rows the table has once all epochs up to the running one are committed.
func (p *partition) rowCount() int64 { return int64(p.index.entries.used + len(p.deferred.tombstones)) }

// endEpoch ends the running epoch and begins the next one. It adds at most the given numbers of
// deletes and summaries from the backlog.
func (p *partition) endEpoch(tombstones, summaries int) (*epoch, error) {
	if err := p.writeDeferred(tombstones, summaries); err != nil {
		return nil, err
	}
	p.encodeDirty()
	p.committing = p.running
	p.running, p.spare = p.spare, nil
	if p.running == nil {
		p.running = newEpoch(0, p.settings.Lifecycle)
	}
	p.running.number = p.committing.number + 1
	return p.committing, nil
}

// committed releases the committing epoch after its transaction was committed. Its rows can
// be read from the table from now on.
func (p *partition) committed() {
	p.committing.recycle()
	p.committing, p.spare = nil, p.committing
}

// rejectLate returns the verdict on a late event.
func (s *Settings) rejectLate(row *codecs.Row, e *codecs.Event, at StreamTime) Verdict {
	watermark := at.Horizon
	if row != nil {
		watermark = row.Horizon
	}
	return Verdict{Late, codecs.TooLate, fmt.Sprintf(
		"the order time %s is not after %s, up to which deliveries may have been evicted",
		formatTime(s.OrderTime(e.OccurredAt, e.Status)), formatTime(watermark))}
}
