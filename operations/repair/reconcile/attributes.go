package reconcile

import (
	"iter"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/repair/corrections"
)

// This file compares the attributes of the deliveries that have a row in the table. The comparison runs after
// that of the counts, and feeds nothing back into it.

// tableAttributes is what the comparison of attributes needs of a row.
type tableAttributes struct {
	values     attr.Values
	openedAt   int64
	fromExport uint8 // a bit for each of the values, in their order; see [counting.IsFromExport]
}

// find returns a stored value, which is zero if there is none, and whether an event has carried it.
func (a *tableAttributes) find(name string) (_ attr.Value, fromEvent bool) {
	bit := uint8(1)
	for v := range attr.Stored(a.values) {
		if v.Name == name {
			return v, a.fromExport&bit == 0
		}
		bit <<= 1
	}
	return attr.Value{}, false
}

// setAttributes records the attributes of an exported delivery. row may be nil.
func (l *ledger) setAttributes(i int32, row *model.Row) {
	if !l.attributes.HasColumns() {
		return
	}
	l.tableAttributes[i] = tableAttributes{}
	if row == nil {
		return
	}
	stored := &l.tableAttributes[i]
	stored.values, stored.openedAt = attr.Values(strings.Clone(string(row.CurrentAttributes()))), row.OpenedAt()
	bit := uint8(1)
	for v := range attr.Stored(stored.values) {
		if counting.IsFromExport(l.settings.Lifecycle, row, &v) {
			stored.fromExport |= bit
		}
		bit <<= 1
	}
}

// valueVerdict is the result of comparing one attribute of one delivery.
type valueVerdict uint8

const (
	valueEqual        valueVerdict = iota
	valueTooRecent                 // the table's value may be newer than the export
	valueOfClosing                 // the closing event has another value, which no lost event can explain
	valueMissing                   // the first of the verdicts that are differences
	valueContradicted              // the export has another value, or none
)

func (v valueVerdict) differs() bool { return v >= valueMissing }

// finding is an attribute of a delivery that has a value on at least one side.
type finding struct {
	verdict  valueVerdict
	exported attr.Value         // with the stamp of its repair
	stored   attr.Value         // zero if no event has carried the attribute
	damage   corrections.Damage // without which the exported value would be the stored one

	fromEvent bool // an event has carried the stored value, so it can confirm or refute the export's column
	closed    bool // the delivery is closed
}

// key identifies a contradiction across runs.
func (f *finding) key(id string) uint32 {
	return uint32(xxhash.Sum64String(id + "\x00" + f.exported.Name + "\x00" + f.exported.Text + "\x00" + f.stored.Text))
}

// attributeOf is an attribute of a delivery.
type attributeOf struct{ id, name string }

// attributeComparer compares the attributes at one position of the table.
type attributeComparer struct {
	*comparer
	names []string
	later laterValues
}

// laterValues says which values have reached Kafka after the export may have been read.
type laterValues struct {
	afterExport, afterNewest corrections.LaterEvents // as in ledger
	repaired                 map[attributeOf]bool    // from a newer export
}

// all yields the findings of each delivery that is live on both sides, or has the same closing on both sides. The findings
// are valid until the next delivery.
func (c *attributeComparer) all() iter.Seq2[*delivery, []finding] {
	return func(yield func(*delivery, []finding) bool) {
		var findings []finding
		var d delivery
		for i := range int32(len(c.tableAttributes)) {
			d = c.at(i)
			closed := c.hasSameClosing(&d)
			if !closed && !c.liveOnBothSides(&d) {
				continue
			}
			findings = findings[:0]
			for _, exported := range c.attributes.Of(d.export, c.names) {
				f := c.compareValue(i, exported)
				f.closed = closed
				if exported.Text == "" && (closed || f.stored.Text == "") { // as in an event, a closing clears nothing
					continue
				}
				if f.verdict == valueContradicted {
					f.verdict = c.judge(&d, &f)
				}
				f.exported.Stamp = attr.Above(f.stored.Stamp, latestExported(&d, c.tableAttributes[i].openedAt))
				findings = append(findings, f)
			}
			if !yield(&d, findings) {
				return
			}
		}
	}
}

// compareValue compares an exported value of the row with the index i. Two values that do not agree are contradicted,
// whatever their times are. A value that an earlier export has padded counts as missing, because nothing is lost with it.
func (c *attributeComparer) compareValue(i int32, exported attr.Value) finding {
	f := finding{exported: exported, verdict: valueContradicted}
	f.stored, f.fromEvent = c.tableAttributes[i].find(exported.Name)
	agrees, damage := c.attributes.Agrees(&c.exported[i], exported.Text, f.stored.Text)
	switch {
	case !agrees:
	case !f.fromEvent && f.stored.Text != exported.Text && corrections.IsPadded(f.stored.Text) && damage == corrections.Undamaged:
		f.verdict = valueMissing
	default:
		f.verdict, f.damage = valueEqual, damage
	}
	return f
}

// hasSameClosing reports whether both sides agree on the closing of a delivery that is not evicted yet. The event that
// named its courier may have been lost although the closing has arrived.
func (c *attributeComparer) hasSameClosing(d *delivery) bool {
	if d.export == nil || d.ended || !c.settings.Lifecycle.Terminal(d.export.Status) || c.usedAgain(d) {
		return false
	}
	st := c.state(&d.tableRow)
	return !st.Evicted && !st.Removed && st.Status == d.export.Status
}

func (c *attributeComparer) liveOnBothSides(d *delivery) bool {
	if d.export == nil || c.settings.Lifecycle.Terminal(d.export.Status) {
		return false
	}
	st := c.state(&d.tableRow)
	return !st.Evicted && !st.Closed
}

// judge returns the verdict on two values that do not agree.
func (c *attributeComparer) judge(d *delivery, f *finding) valueVerdict {
	wasCarried := f.stored.Name != ""
	switch {
	case !wasCarried && d.opened > d.export.OccurredAt+c.tolerance() && !c.reflects(d, d.opened):
		return valueTooRecent // the row may be that of an earlier delivery with this ID
	case !wasCarried:
		return valueMissing
	case f.closed && f.fromEvent && f.stored.At >= d.since && f.stored.Rank == uint8(d.status): // not of an overruled scan
		return valueOfClosing
	case !c.reflects(d, f.stored.At), c.later.repaired[attributeOf{d.id, f.stored.Name}]:
		return valueTooRecent
	case f.stored.Text == "" && f.stored.At < d.export.OccurredAt:
		return valueMissing
	}
	return valueContradicted
}

// reflects reports whether the database had seen a delivery's event with the time at when it was exported. The time of
// the export cannot show that, because a read replica may have stopped. The export's newest row can.
//
// Example: the newest row is from 12:00. A courier of 12:30 stays. So does a courier of 11:50 that has reached Kafka at
// 12:30. A courier of 11:50 that has arrived at once is replaced, even if an UPDATE has left the row's time at 11:00.
func (c *attributeComparer) reflects(d *delivery, at int64) bool {
	if at > c.asOf || c.later.afterExport.Include(d.id, at) {
		return false
	}
	ahead := at - d.export.OccurredAt
	isEventOfRow := 0 <= ahead && ahead < int64(min(c.precision, time.Second))
	switch {
	case isEventOfRow, c.overridden(corrections.GuardAge):
		return true
	case c.later.afterNewest.Include(d.id, at):
		return false
	}
	return ahead < 0 || at+c.tolerance() < c.newest
}

// latestExported returns the stamp of a delivery's latest event, but no later time than that of the exported row. A
// repair is stamped just above that. The time of the export would outrank an event that a phone sends late.
func latestExported(d *delivery, openedAt int64) attr.Stamp {
	if d.occurredAt > d.export.OccurredAt+int64(time.Second) {
		return attr.Stamp{At: max(d.export.OccurredAt, openedAt)} // an earlier value would belong to a former delivery
	}
	return attr.Stamp{At: d.occurredAt, Sequence: d.sequence, Rank: uint8(d.status)}
}
