package processors

import (
	"cmp"
	"slices"
)

// deferredWrites are the tombstones and endings of evicted rows, and the summaries of abandoned deliveries that are
// not written yet. Their place in the log is decided, but a jump in stream time can cause millions, so
// each epoch writes a bounded number. An entry that needs both has them written together.
type deferredWrites struct {
	queue      []*entry          // the oldest first; those that need nothing any more are skipped
	tombstones map[string]*entry // evicted rows that the table still has, by key
	writeAll   bool              // the running epoch must write everything
}

func newDeferredWrites() deferredWrites { return deferredWrites{tombstones: map[string]*entry{}} }

// addSummary queues the summary of e.
func (b *deferredWrites) addSummary(e *entry) {
	e.needsSummary = true
	b.queue = append(b.queue, e)
}

// addTombstone queues the tombstone of e, and with it the summary that e may need.
func (b *deferredWrites) addTombstone(e *entry) {
	e.needsTombstone = true
	b.tombstones[e.key] = e
	if !e.needsSummary { // else it is in the queue
		b.queue = append(b.queue, e)
	}
}

// cancelTombstone drops the tombstone of e, whose key has a new row.
func (b *deferredWrites) cancelTombstone(e *entry) {
	e.needsTombstone = false
	delete(b.tombstones, e.key)
}

// next returns the oldest entry that needs something, or nil.
func (b *deferredWrites) next() *entry {
	for len(b.queue) > 0 {
		if e := b.queue[0]; e.needsSummary || e.needsTombstone {
			return e
		}
		b.queue[0] = nil
		b.queue = b.queue[1:]
	}
	b.queue = nil // and its memory
	return nil
}

// writeDeferred adds the oldest deferred writes to the running epoch, up to the given numbers.
func (p *partition) writeDeferred(tombstones, summaries int) error {
	for e := p.deferred.next(); e != nil; e = p.deferred.next() {
		if e.needsSummary && summaries == 0 || e.needsTombstone && tombstones == 0 {
			return nil
		}
		if e.needsSummary {
			summaries--
			if err := p.summarize(e); err != nil {
				return err
			}
		}
		if e.needsTombstone {
			tombstones--
			if err := p.writeTombstone(e); err != nil {
				return err
			}
		}
	}
	return nil
}

// writeTombstone adds the deferred tombstone of e to the running epoch, together with its ending.
func (p *partition) writeTombstone(e *entry) error {
	if err := p.writeEnding(e); err != nil {
		return err
	}
	e.row = nil
	p.deferred.cancelTombstone(e)
	p.running.tombstones = append(p.running.tombstones, e.key)
	return nil
}

// restoreTombstones queues the tombstones of evicted rows that a recovery has found, in the
// order in which they fell due.
func (b *deferredWrites) restoreTombstones(evicted []*entry) {
	slices.SortFunc(evicted, func(a, b *entry) int { return cmp.Or(cmp.Compare(a.due, b.due), cmp.Compare(a.key, b.key)) })
	for _, e := range evicted {
		e.needsTombstone = true
		b.tombstones[e.key] = e
		b.queue = append(b.queue, e)
	}
}
