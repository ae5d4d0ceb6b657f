package processors

import (
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"strings"

	"deliverystat/counting"
	"deliverystat/model"
)

// scannedPerEpoch is how many rows one epoch checks for their due time, in a few milliseconds.
const scannedPerEpoch = 2000

// coldRows are the live deliveries that have no entry. Their rows are committed, not cached, and far from due. An event
// has to read such a row from the disk anyway, and derives the entry from it, as a recovery does. The zero value takes no rows.
//
// A row becomes cold only if it is due in over half of --abandon-after. Once one is due in a quarter of that period, a
// scan of the table gives entries to all rows that are due in half of it. That scan is spread over many epochs.
type coldRows struct {
	seed       maphash.Seed     // random, so that no producer can choose keys that collide
	orderTimes map[uint64]int64 // by the hash of the key, so the map has no pointers; the times are for the sampler
	due        int64            // no cold row is due earlier

	cursor   string // the last key that the running scan has checked; "" between scans
	dueAfter int64  // the value of due after that scan
}

func newColdRows() coldRows {
	return coldRows{seed: maphash.MakeSeed(), orderTimes: map[uint64]int64{}, due: math.MaxInt64, dueAfter: math.MaxInt64}
}

func (c *coldRows) hash(key string) uint64 { return maphash.String(c.seed, key) }

// has is wrong for one key in 2^64 / rows. Reading the row of that key then ends the attempt, and the next one has another seed.
func (c *coldRows) has(key string) bool {
	if len(c.orderTimes) == 0 {
		return false
	}
	_, ok := c.orderTimes[c.hash(key)]
	return ok
}

// isFar reports whether a live row with this due time may be cold.
func (p *partition) isFar(due int64) bool {
	return due > counting.AddDuration(p.stream.Time, p.settings.AbandonAfter/2)
}

// cool makes a committed row cold, and reports whether it could.
func (p *partition) cool(key string, state counting.RowState, orderTime int64) bool {
	c := &p.cold
	if c.orderTimes == nil || state.Closed || !p.isFar(state.Due) || c.has(key) {
		return false
	}
	c.orderTimes[c.hash(key)] = orderTime
	c.due, c.dueAfter = min(c.due, state.Due), min(c.dueAfter, state.Due)
	return true
}

// coolDropped removes the entries whose rows have left the cache. No epoch may be committing. A live row that the
// running epoch has changed is dirty, and so is still in the cache.
func (p *partition) coolDropped() {
	for _, e := range p.rows.dropped {
		if e.row != nil || e.needsSummary || p.index.entries.get(e.key) != e {
			continue
		}
		if p.cool(e.key, e.state(), e.orderTime) {
			p.index.remove(e)
		}
	}
	p.rows.dropped = nil
}

// find returns the entry of a delivery, or nil if the table lacks it.
func (p *partition) find(id string) (*entry, error) {
	if e := p.index.entries.get(id); e != nil || !p.cold.has(id) {
		return e, nil
	}
	value, err := p.readCommitted(id)
	if err != nil {
		return nil, err
	}
	d, err := p.decodeCold(id, value)
	if err != nil {
		return nil, err
	}
	e := p.warm(strings.Clone(id), &d) // id shares the memory of the record
	p.rows.keep(e, d.row)
	return e, nil
}

// decodeCold returns the value that a row had when it became cold.
func (p *partition) decodeCold(key string, value []byte) (delivery, error) {
	row, err := p.decode(value)
	if err != nil {
		return delivery{}, err
	}
	at := p.stream
	at.Time = min(at.Time, p.cold.due) // onExpiry must abandon it, and retract it from the counts
	d := p.storedDelivery(row, at)
	if d.Closed || d.orderTime != p.cold.orderTimes[p.cold.hash(key)] {
		return delivery{}, errors.New("a row differs from the live delivery with the same hash")
	}
	return d, nil
}

// warm gives a cold row an entry.
func (p *partition) warm(key string, d *delivery) *entry {
	delete(p.cold.orderTimes, p.cold.hash(key))
	if len(p.cold.orderTimes) == 0 {
		p.cold.orderTimes = map[uint64]int64{} // a map never shrinks
	}
	d.scopes = p.tally.setOf(d, 0)
	e := newEntry(key, d)
	p.index.add(e)
	return e
}

// warmEarly continues the scan for one epoch, if a cold row may be due soon.
func (p *partition) warmEarly() error {
	if p.cold.cursor == "" && p.cold.due >= counting.AddDuration(p.stream.Time, p.settings.AbandonAfter/4) {
		return nil
	}
	return p.scanCold()
}

// warmDue completes the scan at once if a cold row may be due already. That takes a jump in stream time, or a backlog.
func (p *partition) warmDue() error {
	for p.cold.orderTimes != nil && p.cold.due < p.stream.Time {
		if err := p.scanCold(); err != nil {
			return err
		}
	}
	return nil
}

// scanCold checks the next rows of the table, and gives entries to the cold ones that are no longer far from due.
func (p *partition) scanCold() error {
	c := &p.cold
	if c.cursor == "" {
		c.dueAfter = math.MaxInt64
	}
	rows, err := p.ctx.assignment.Table.Scan(c.cursor, scannedPerEpoch)
	if err != nil {
		return fmt.Errorf("scanning the table: %w", err)
	}
	for _, row := range rows {
		c.cursor = row.Key
		if row.Key == model.CheckpointRowKey || !c.has(row.Key) || p.index.entries.get(row.Key) != nil {
			continue
		}
		d, err := p.decodeCold(row.Key, row.Value)
		if err != nil {
			return err
		}
		if p.isFar(d.Due) {
			c.dueAfter = min(c.dueAfter, d.Due)
		} else {
			p.warm(row.Key, &d)
		}
	}
	if len(rows) < scannedPerEpoch || len(c.orderTimes) == 0 {
		c.cursor, c.due = "", c.dueAfter
	}
	return nil
}
