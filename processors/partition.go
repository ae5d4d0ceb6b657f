package processors

import (
	"cmp"
	"errors"
	"iter"
	"strings"

	"github.com/lovoo/goka"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/health/feed"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors/monitor"
)

// partition runs the callbacks of latest-delivery for one partition, and is their table. It decides
// when each callback runs, and keeps what they write: an index of the rows, a cache, and the changes of
// the running and the committing epoch. Its only I/O is reading rows and endings that are not in memory.
type partition struct {
	latestDelivery
	ctx txContext

	index         *index
	cold          coldRows
	rows          rowCache
	running       *epoch
	committing    *epoch // being committed, or nil
	spare         *epoch // for the next epoch, or nil
	deferred      deferredWrites
	ended         endingsTable
	readCommitted func(key string) ([]byte, error)
	replacements  replacement.Codec
	scratch       scratch
	unknown       monitor.Unknown
	placement     placement
	coalesced     int // events that only replaced a row of the running epoch
}

func newPartition(s *counting.Settings, cachedRows int, readCommitted func(key string) ([]byte, error)) *partition {
	p := &partition{
		index:         newIndex(),
		rows:          newRowCache(cachedRows),
		running:       newEpoch(1, s.Lifecycle),
		deferred:      newDeferredWrites(),
		readCommitted: readCommitted,
	}
	p.settings, p.stream = s, counting.NewStreamTime()
	p.tally = newTally(s, &p.stream)
	p.ctx = txContext{assignment: &exactlyonce.Assignment{}, record: &kafka.Record{}, emit: p.addSummary}
	p.endingCodec = s.NewEndingCodec()
	p.ctx.join, p.ctx.emitJoined = p.joinEnding, p.addEnding
	p.replacements = replacement.NewCodec(s.Lifecycle)
	return p
}

// process handles one record, in the order of "Steps for each record" in doc.go.
// The verdict is valid until the next call.
func (p *partition) process(rec *input.Record, d *input.Decoded, sender model.SourceMark, misplaced bool) (*counting.Verdict, error) {
	p.stream.Record(rec.Timestamp)
	msg := &p.scratch.message
	msg.sender, msg.change, msg.overruled = sender, feed.Change{}, ""
	if d.Outcome == input.IsIgnored && replacement.Is(rec.Value) {
		msg.event = nil
		verdict, err := p.replace(rec)
		msg.verdict = verdict
		p.running.stats.count(&msg.verdict, model.None)
		return &msg.verdict, err
	}
	msg.event, msg.record, msg.verdict = &d.Event, rec, p.settings.ValidateEvent(d, rec.Timestamp, misplaced)
	if msg.verdict.Result == counting.Applied && p.settings.DependsOnRow(&d.Event) {
		row, err := p.Row(d.Event.DeliveryID)
		if err != nil {
			return &msg.verdict, err
		}
		if p.settings.KeptForReaders(row, p.stream) {
			row = nil // a cleanup of the database must not renew the row, or have an effect that depends on --keep-closed
		}
		if !p.settings.AdmitDelete(row, &d.Event) { // before the delete can advance stream time
			msg.verdict.Result = counting.Ignored
		}
	}
	valid := msg.verdict.Result == counting.Applied
	if valid {
		p.stream.Time = max(p.stream.Time, d.Event.OccurredAt)
	}
	err := p.expire()
	if valid && err == nil {
		err = p.applyEvent(msg)
	}
	p.running.stats.count(&msg.verdict, d.Event.OccurredAt)
	return &msg.verdict, err
}

// Row implements monitor.Table. The row is valid until the next one is read.
func (p *partition) Row(id string) (*model.Row, error) {
	e, err := p.find(id)
	if err != nil {
		return nil, err
	}
	return p.row(e)
}

// IsLive implements monitor.Table.
func (p *partition) IsLive(id string) bool {
	e := p.index.entries.get(id)
	return e != nil && !e.closed || e == nil && p.cold.has(id)
}

// load returns the key, the entry and the row of a delivery for a callback. The last two are nil if the table lacks it.
func (p *partition) load(id string) (key string, e *entry, row *model.Row, err error) {
	if e, err = p.find(id); err != nil {
		return "", nil, nil, err
	}
	if e != nil {
		row, err = p.row(e)
		return e.key, e, row, err
	}
	if evicted := p.deferred.tombstones[id]; evicted != nil {
		err = p.completeEviction(evicted)
	}
	return strings.Clone(id), nil, nil, err // id shares the memory of the record
}

// completeEviction adds the deferred summary and ending of an evicted row to the running epoch, before a record of its
// delivery is processed. The summary must precede those of a new row, and the record may depend on the ending, or change it.
//
// The tombstone commits with them, because an evicted row is never written again. A recovery that found the row could
// not tell that its summary and its ending were written, and would repeat them.
func (p *partition) completeEviction(evicted *entry) error {
	if !evicted.needsSummary && !evicted.needsEnding {
		return nil
	}
	if err := p.summarize(evicted); err != nil {
		return err
	}
	return p.writeTombstone(evicted)
}

// applyEvent calls onEvent.
func (p *partition) applyEvent(msg *eventMessage) error {
	key, e, row, err := p.load(msg.event.DeliveryID)
	if err != nil {
		return err
	}
	rewritten, summaries := e != nil && e.epoch == p.running.number, len(p.running.summaries)
	written, err := p.call(p.onEvent, key, e, row, msg)
	if !written || err != nil {
		return err
	}
	if rewritten && len(p.running.summaries) == summaries {
		p.coalesced++
	}
	return p.expire()
}

// expire calls onExpiry for all rows that are due, in order of due time and then of key. Goka's
// VisitAll would scan the whole table, at no defined offset.
func (p *partition) expire() error {
	if err := p.warmDue(); err != nil {
		return err
	}
	for {
		e := p.index.next(p.stream.Time, p.settings.EvictsBefore(p.stream))
		if e == nil {
			return nil
		}
		if written, err := p.call(p.onExpiry, e.key, e, nil, nil); !written || err != nil {
			return cmp.Or(err, errors.New("a row that is due did not expire"))
		}
	}
}

// summarize calls onSummaryDue if e needs a summary.
func (p *partition) summarize(e *entry) error {
	if !e.needsSummary {
		return nil
	}
	row, err := p.row(e)
	if err != nil {
		return err
	}
	e.needsSummary = false
	_, err = p.call(p.onSummaryDue, e.key, e, row, nil)
	return err
}

// call runs a callback for a key, and stores what it has written. e is nil if the table lacks the key.
// row is the row of e, or nil if the callback does not need it.
func (p *partition) call(callback goka.ProcessCallback, key string, e *entry, row *model.Row, msg any) (written bool, err error) {
	var value any
	if e != nil {
		d := &p.scratch.value
		d.RowState = e.state()
		d.scopes, d.orderTime, d.row = e.scopes, e.orderTime, row
		if e.closed && row != nil {
			d.RowState = p.settings.RowState(row, p.stream)
		}
		value = d
	}
	switch value, written = p.ctx.call(callback, key, value, msg); {
	case !written, e != nil && e.needsTombstone: // an evicted row only gets its last summary
	case value == nil:
		if row != nil { // it is retracted and not due, so a recovery would restore it: its tombstone cannot wait
			p.running.add(e)
			e.needsSummary = false
		}
		err = p.remove(e)
	case e == nil:
		p.insert(key, value.(*delivery))
	default:
		p.update(e, row, value.(*delivery))
	}
	return written, err
}

// insert stores the first value of a key.
func (p *partition) insert(key string, d *delivery) {
	if evicted := p.deferred.tombstones[key]; evicted != nil {
		p.deferred.cancelTombstone(evicted)
	}
	p.placement.add(key)
	e := newEntry(key, d)
	p.index.add(e)
	p.unknown.Set(key, d.RowState, d.row, p.settings.Lifecycle)
	p.running.stats.transition(noStatus, e.metered())
	p.save(e, d.row)
}

// update replaces the value of e. oldRow is nil if it was not loaded.
func (p *partition) update(e *entry, oldRow *model.Row, d *delivery) {
	if !e.recalled || d.Status != e.status {
		p.running.stats.transition(e.metered(), counted(d.RowState))
		e.recalled = false
	}
	p.unknown.Remove(e.key, e.status)
	p.unknown.Set(e.key, d.RowState, d.row, p.settings.Lifecycle)
	e.scopes, e.orderTime = d.scopes, d.orderTime
	p.index.update(e, d.Status, d.Closed, d.Due)
	if d.row == nil {
		p.deferred.addSummary(e)
		return
	}
	p.running.stats.addDurations(p.settings.Lifecycle, oldRow, d.row)
	e.needsSummary = false
	p.save(e, d.row)
}

// remove deletes e from the index, and writes its tombstone in this epoch or a later one.
func (p *partition) remove(e *entry) error {
	e.needsEnding, p.ended.emitted = p.ended.emitted, false
	if e.epoch == p.running.number {
		// The committed row is an older one, which may not be due. A recovery would restore it,
		// so the tombstone must be part of this epoch.
		if err := p.summarize(e); err != nil {
			return err
		}
		if err := p.writeEnding(e); err != nil {
			return err
		}
		p.running.changes[e.slot].row, e.row, e.dirty = nil, nil, false
	} else {
		if !e.needsSummary && !e.needsEnding {
			e.row = nil
		}
		p.deferred.addTombstone(e)
	}
	p.running.stats.transition(e.metered(), noStatus)
	p.unknown.Remove(e.key, e.status)
	p.index.remove(e)
	return nil
}

// restoreAll restores an empty partition from the committed rows.
func (p *partition) restoreAll(rows iter.Seq2[string, []byte], backlog bool) error {
	var evicted []*entry
	for key, value := range rows {
		if key == model.CheckpointRowKey {
			continue
		}
		e, err := p.restore(key, value, backlog)
		if err != nil {
			return err
		}
		if e != nil {
			evicted = append(evicted, e)
		}
	}
	p.index.entries.flush()
	p.deferred.restoreTombstones(evicted)
	return nil
}

// restore adds a committed row to the index and the counts. If the row is evicted and only its
// tombstone is pending, restore returns its entry instead. Before a backlog, it also prepares the endings;
// otherwise evictions are rare enough to read the disk, and a failover should not wait.
func (p *partition) restore(key string, value []byte, backlog bool) (evicted *entry, err error) {
	row, err := p.decode(value)
	if err != nil {
		return nil, err
	}
	p.placement.add(key)
	d := p.storedDelivery(row, p.stream)
	if d.Evicted {
		p.stream.Evict(d.orderTime) // changes nothing unless the settings have changed
		p.tally.markChanged(d)
		evicted = newEntry(key, &d)
		evicted.needsSummary, evicted.needsEnding = d.summaryDue(), p.settings.LeavesEnding(d.RowState)
		return evicted, nil
	}
	d.scopes = p.tally.setOf(&d, 0)
	p.unknown.Set(key, d.RowState, row, p.settings.Lifecycle)
	p.tally.add(&d, +1)
	if !d.summaryDue() && p.cool(key, d.RowState, d.orderTime) {
		return nil, nil
	}
	e := newEntry(key, &d)
	p.index.load(e)
	if backlog {
		p.prepareEnding(e, row)
	}
	if d.summaryDue() {
		p.deferred.addSummary(e)
	}
	return nil, nil
}

// storedDelivery returns the value of a committed row, without its scopes.
func (p *partition) storedDelivery(row *model.Row, at counting.StreamTime) delivery {
	return delivery{RowState: p.settings.RowState(row, at), orderTime: p.settings.GreatestOrderTime(row), row: row}
}

// rowCount returns how many rows the table has once all epochs up to the running one are committed.
func (p *partition) rowCount() int64 {
	return int64(p.index.entries.used + len(p.cold.orderTimes) + len(p.deferred.tombstones))
}

// endEpoch ends the running epoch and begins the next one. It adds at most the given numbers of
// deferred tombstones and summaries.
func (p *partition) endEpoch(tombstones, summaries int) (*epoch, error) {
	if err := p.writeDeferred(tombstones, summaries); err != nil {
		return nil, err
	}
	p.encodeDirty()
	p.rows.adapt(p.tally.live())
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
	p.coolDropped()
}
