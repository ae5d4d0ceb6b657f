package processors

import (
	"bytes"
	"fmt"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

// endingsTable is the table that the callbacks of latest-delivery join and emit to. Its committed endings
// are on disk; in memory are only those of the running and the committing epoch.
type endingsTable struct {
	generation    int64
	readCommitted func(key string) ([]byte, error)
	bytes         []byte
	emitted       bool // onExpiry has emitted the ending of the row that it deletes
}

// endingChanges are the records that an epoch writes to the endings topic; a nil value is a tombstone.
type endingChanges struct {
	all    []tablestore.Change
	latest map[string]int // indexes by key
}

// put replaces an earlier change of the key, because a late event deletes an ending and writes it again.
func (c *endingChanges) put(key string, value []byte) {
	if i, found := c.latest[key]; found {
		c.all[i].Value = value
		return
	}
	c.latest[key] = len(c.all)
	c.all = append(c.all, tablestore.Change{Key: key, Value: value})
}

func (c *endingChanges) find(key string) (value []byte, found bool) {
	i, found := c.latest[key]
	if !found {
		return nil, false
	}
	return c.all[i].Value, true
}

// joinEnding returns the ending of a delivery as a *model.Row, or nil.
func (p *partition) joinEnding(id string) (any, error) {
	row, err := p.ending(id)
	if row == nil {
		return nil, err
	}
	return row, nil
}

// ending returns the ending of a delivery as a row, or nil.
func (p *partition) ending(id string) (*model.Row, error) {
	key := stored.EndingKey(id)
	value, ok := p.running.endings.find(key)
	if !ok && p.committing != nil {
		value, ok = p.committing.endings.find(key)
	}
	if !ok {
		var err error
		if value, err = p.ended.readCommitted(key); err != nil {
			return nil, fmt.Errorf("reading an ending: %w", err)
		}
	}
	return p.endingCodec.Decode(value, p.ended.generation, p.settings.Reach(p.stream))
}

// addEnding takes what a callback has emitted to the endings. A nil value deletes the ending. Any other is that of
// onExpiry, which has no row, so the ending is written with the tombstone.
func (p *partition) addEnding(id string, value any) {
	if value == nil {
		p.running.endings.put(stored.EndingKey(id), nil)
	} else {
		p.ended.emitted = true
	}
}

// encodeEnding returns the history of the ending of row. It is valid until the next call.
func (p *partition) encodeEnding(row *model.Row) []byte {
	p.ended.bytes = p.endingCodec.Append(p.ended.bytes[:0], row)
	return p.ended.bytes
}

func (p *partition) putEnding(id string, history []byte) {
	p.running.endings.put(stored.EndingKey(id), stored.AppendEnding(make([]byte, 0, 1+len(history)), p.ended.generation, history))
}

// prepareEnding keeps the ending of a closed row that is not cached in its entry. Reading the row from disk
// at its eviction costs over a quarter of the throughput on a backlog. The endings of rows that stay for longer than
// the allowed lateness would fill the memory.
func (p *partition) prepareEnding(e *entry, row *model.Row) {
	dueSoon := e.closed && e.due <= counting.AddDuration(p.stream.Time, p.settings.Lateness)
	if dueSoon && p.settings.LeavesEnding(e.state()) && p.settings.CanEvict(p.stream) && !row.SkippedEnding {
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
		if err == nil && row.SkippedEnding { // the new ending overwrites any earlier one
			var ending *model.Row
			ending, err = p.ending(e.key)
			row = p.settings.Recall(row, ending)
		}
		if err != nil {
			return err
		}
		p.putEnding(e.key, p.encodeEnding(row))
	}
	e.needsEnding = false
	return nil
}
