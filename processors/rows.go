package processors

import (
	"bytes"
	"fmt"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// scratch holds the row of the running callback. All other rows are kept as bytes: decoded rows take
// three times the memory, and a fifth of the CPU time in garbage collection.
type scratch struct {
	row     stored.RowBuffer // the decoded row
	value   delivery         // of the running callback
	message eventMessage
	bytes   []byte
}

// row returns the row of e, or nil if e is nil. The row is valid until the next call, and until
// e is saved.
func (p *partition) row(e *entry) (*model.Row, error) {
	if e == nil {
		return nil, nil
	}
	if e.row != nil && !e.rowIsEnding {
		if !e.closed { // an abandoned delivery must not displace live ones
			p.rows.touch(e)
		}
		return p.scratch.row.Unpack(e.row), nil
	}
	encoded, err := p.encodedRow(e)
	if err != nil {
		return nil, err
	}
	row, err := p.decode(encoded)
	if err != nil {
		return nil, err
	}
	p.rows.keep(e, row)
	return row, nil
}

// encodedRow returns the newest row of e, which is not in the cache.
func (p *partition) encodedRow(e *entry) ([]byte, error) {
	switch {
	case e.epoch == p.running.number:
		return p.running.changes[e.slot].row, nil
	case p.committing != nil && e.epoch == p.committing.number:
		return p.committing.changes[e.slot].row, nil
	}
	return p.readCommitted(e.key)
}

// decode decodes a row. The result is valid until the next call.
func (p *partition) decode(row []byte) (*model.Row, error) {
	decoded, err := p.settings.ReadRow(&p.scratch.row, row)
	if err != nil {
		return nil, fmt.Errorf("decoding a row: %w", err)
	}
	return decoded, nil
}

// save writes the row of e in the running epoch. A row that stays in the cache is encoded when
// the epoch ends, once for all its events; encoding it for each would take a seventh of the CPU time.
func (p *partition) save(e *entry, row *model.Row) {
	p.running.add(e)
	if e.dirty = p.rows.keep(e, row); !e.dirty {
		p.running.changes[e.slot].row = p.encode(row)
		p.prepareEnding(e, row)
	}
}

// encodeDirty encodes the changed rows that are only in the cache.
func (p *partition) encodeDirty() {
	for i := range p.running.changes {
		c := &p.running.changes[i]
		if e := c.entry; e.dirty {
			c.row, e.dirty = p.encode(p.scratch.row.Unpack(e.row)), false
			p.rows.dropIfUnused(e)
		}
	}
}

func (p *partition) encode(row *model.Row) []byte {
	p.scratch.bytes = stored.AppendRow(p.settings.Lifecycle, p.scratch.bytes[:0], row)
	return bytes.Clone(p.scratch.bytes)
}
