package processors

import (
	"cmp"
	"slices"
)

// backlog is what was decided at its place in the log and is written later, a bounded
// number in each epoch: deletes of rows that were forgotten, and summaries of deliveries
// that the clock has closed. An entry with both has them written together.
type backlog struct {
	queue   []*entry          // the oldest first; those that need nothing any more are skipped
	deletes map[string]*entry // forgotten rows that the table still has, by key
}

func newBacklog() backlog { return backlog{deletes: map[string]*entry{}} }

// addSummary queues the summary of e.
func (b *backlog) addSummary(e *entry) {
	e.needsSummary = true
	b.queue = append(b.queue, e)
}

// addDelete queues the delete of e, and with it the summary that e may need.
func (b *backlog) addDelete(e *entry) {
	e.needsDelete = true
	b.deletes[e.key] = e
	if !e.needsSummary { // else it is in the queue
		b.queue = append(b.queue, e)
	}
}

// cancelDelete drops the delete of e, whose key has a new row.
func (b *backlog) cancelDelete(e *entry) {
	e.needsDelete = false
	delete(b.deletes, e.key)
}

// next returns the oldest entry that needs something, or nil.
func (b *backlog) next() *entry {
	for len(b.queue) > 0 {
		if e := b.queue[0]; e.needsSummary || e.needsDelete {
			return e
		}
		b.queue[0] = nil
		b.queue = b.queue[1:]
	}
	b.queue = nil // and its memory
	return nil
}

// writeBacklog moves the oldest of the backlog to the running epoch: at most so many
// deletes and so many summaries, whose rows may have to be read from the table.
func (p *partition) writeBacklog(deletes, summaries int) error {
	for e := p.backlog.next(); e != nil; e = p.backlog.next() {
		if e.needsSummary && summaries == 0 || e.needsDelete && deletes == 0 {
			return nil
		}
		if e.needsSummary {
			summaries--
			if err := p.writeSummary(e); err != nil {
				return err
			}
		}
		if e.needsDelete {
			deletes--
			e.row = nil
			p.backlog.cancelDelete(e)
			p.running.deletes = append(p.running.deletes, e.key)
		}
	}
	return nil
}

// restoreDeletes queues the deletes of forgotten rows that a recovery has found, in the
// order in which they fell due.
func (b *backlog) restoreDeletes(forgotten []*entry) {
	slices.SortFunc(forgotten, func(a, b *entry) int { return cmp.Or(cmp.Compare(a.due, b.due), cmp.Compare(a.key, b.key)) })
	for _, e := range forgotten {
		e.needsDelete = true
		b.deletes[e.key] = e
		b.queue = append(b.queue, e)
	}
}
