package processors

import (
	"bytes"
	"fmt"

	"deliverystat/codecs"
)

// endingsTable is the table that the callbacks of latest-delivery join and emit to. Its committed endings
// are on disk; in memory are only those of the running and the committing epoch.
type endingsTable struct {
	generation    int64
	readCommitted func(key string) ([]byte, error)
	history       history // memory
	bytes         []byte
	emitted       bool // onExpiry has emitted the ending of the row that it deletes
}

// joinEnding returns the ending of a delivery as a *codecs.Row, or nil.
func (p *partition) joinEnding(id string) (any, error) {
	key := codecs.EndingKey(id)
	value, ok := p.running.endings[key]
	if !ok && p.committing != nil {
		value, ok = p.committing.endings[key]
	}
	if !ok {
		var err error
		if value, err = p.ended.readCommitted(key); err != nil {
			return nil, fmt.Errorf("reading an ending: %w", err)
		}
	}
	row, err := p.ended.history.endingRow(value, p.ended.generation, p.settings.reach(p.stream))
	if row == nil {
		return nil, err
	}
	return row, nil
}

// addEnding adds an ending that a callback has emitted to the running epoch. onExpiry has no row, so its
// ending is written with the tombstone.
func (p *partition) addEnding(id string, value any) {
	if d := value.(*delivery); d.row != nil {
		p.putEnding(id, p.encodeEnding(d.row))
	} else {
		p.ended.emitted = true
	}
}

// encodeEnding returns the history of the ending of row. It is valid until the next call.
func (p *partition) encodeEnding(row *codecs.Row) []byte {
	p.ended.bytes = p.ended.history.appendEnding(p.ended.bytes[:0], row)
	return p.ended.bytes
}

func (p *partition) putEnding(id string, history []byte) {
	p.running.endings[codecs.EndingKey(id)] = codecs.AppendEnding(make([]byte, 0, 1+len(history)), p.ended.generation, history)
}

// prepareEnding keeps the ending of a closed row that is not cached in its entry. Reading the row from disk
// at its eviction would halve the throughput on a backlog; only the rows of a recovery need that.
func (p *partition) prepareEnding(e *entry, row *codecs.Row) {
	if e.closed && p.settings.leavesEnding(e.status) && p.settings.CanForget(p.stream) {
		e.row, e.rowIsEnding = bytes.Clone(p.encodeEnding(row)), true
	}
}

// writeEnding adds the ending of an evicted row to the running epoch, if it needs one.
func (p *partition) writeEnding(e *entry) error {
	switch {
	case !e.needsEnding:
	case e.rowIsEnding:
		p.putEnding(e.key, e.row)
	default:
		row, err := p.row(e)
		if err != nil {
			return err
		}
		p.putEnding(e.key, p.encodeEnding(row))
	}
	e.needsEnding = false
	return nil
}
