package reconcile

import (
	"hash/crc32"
	"iter"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/commands/corrections"
	"deliverystat/processors"
)

// tableRow is the part of a table row, or of an ending, that the comparison needs.
type tableRow struct {
	occurredAt, sequence int64 // of the latest event
	newest               int64 // event time in the row, which with --order-by=sequence may be another
	opened               int64 // the latest event time of the lifecycle's first status; 0 if there is none
	correctedAsOf        int64 // 0 unless the latest event is a correction
	abandonedAt          int64 // 0 unless the row has recorded that, perhaps under another --abandon-after
	partition            int32
	rawStatus            uint32 // checksum, if the status is UNKNOWN
	status               codecs.Status
	present              bool
	ended                bool // the delivery was evicted, and this is its ending
	sequenced            bool
	closedByHand         bool
}

// closing is what the correction of a closed delivery needs besides its tableRow.
type closing struct {
	at         int64
	attributes [codecs.NumAttributes]string
}

func tableRowOf(l *codecs.Lifecycle, partition int32, row *codecs.Row) tableRow {
	w := &row.Winner
	h := tableRow{occurredAt: w.OccurredAt, sequence: w.Sequence, sequenced: w.Sequenced(), status: w.Status, partition: partition, present: true}
	for _, t := range row.Timeline {
		if h.newest = max(h.newest, t.Last); t.Status == l.First() {
			h.opened = t.Last
		}
	}
	if row.Summarized.Status == l.Abandoned() {
		h.abandonedAt = row.Summarized.ClosedAt
	}
	if w.Status == codecs.Unknown {
		h.rawStatus = checksum(row.RawStatus)
	}
	// A mark that is dated in the future must not hide its delivery until then.
	if c := row.Correction(); c != nil && time.Until(c.AsOf) < time.Minute {
		h.correctedAsOf, h.closedByHand = c.AsOf.UnixNano(), c.Kind == codecs.CorrectionClose
	}
	return h
}

func checksum(status string) uint32 { return crc32.ChecksumIEEE([]byte(strings.ToLower(status))) }

func (h *tableRow) key() codecs.OrderKey {
	return codecs.OrderKey{OccurredAt: h.occurredAt, Status: h.status, Sequence: h.sequence, ZeroSequence: h.sequenced && h.sequence == 0}
}

// ledger has the export's and the table's state of each delivery. It keeps some 150 bytes per row
// of the export, and nothing for closed deliveries that the export does not name.
type ledger struct {
	settings *processors.Settings
	exported []corrections.Row // the latest row of each delivery
	tableRow []tableRow        // at the same index
	index    rowIndex
	others   map[string]tableRow // not in the export, and without a terminal status
	closings map[int32]*closing  // by index, where a table with endings has another outcome than the export

	inputStart int64 // see corrections.Table.InputStart

	newest int64 // time in the export; codecs.None if it is empty
	// precision is the coarsest unit of which all exported times are multiples. Databases and
	// spreadsheets drop fractions or seconds that the events have.
	precision time.Duration

	partial   bool // deliveries that the export lacks are not compared
	updatedAt bool // see corrections.File
	// finished means that the as-of time is the end of the export's query, not its snapshot.
	finished bool
}

// newLedger takes ownership of rows.
func newLedger(s *processors.Settings, rows []corrections.Row) *ledger {
	l := &ledger{
		settings: s, exported: rows[:0], index: newRowIndex(len(rows)), others: map[string]tableRow{}, closings: map[int32]*closing{},
		newest: codecs.None, inputStart: codecs.None,
	}
	units := []time.Duration{time.Minute, time.Second, time.Millisecond, time.Microsecond, time.Nanosecond}
	for _, row := range rows {
		l.newest = max(l.newest, row.OccurredAt)
		for row.OccurredAt%int64(units[0]) != 0 {
			units = units[1:]
		}
		i, repeated := l.index.add(row.ID(), l.exported)
		if !repeated {
			l.exported = append(l.exported, row)
			continue
		}
		a, b := row.Event(), l.exported[i].Event()
		if keyA, keyB := processors.KeyOf(&a), processors.KeyOf(&b); s.Compare(&keyA, &keyB) > 0 {
			l.exported[i] = row
		}
	}
	l.tableRow, l.precision = make([]tableRow, len(l.exported)), units[0]
	return l
}

// visit implements corrections.Visitor.
func (l *ledger) visit(id string, partition int32, row *codecs.Row) {
	i, exported := l.index.find(id, l.exported)
	switch {
	case exported:
		l.set(i, partition, row)
	case row == nil || l.settings.Lifecycle.Terminal(row.Winner.Status):
		delete(l.others, id)
	default:
		l.others[id] = tableRowOf(l.settings.Lifecycle, partition, row)
	}
}

// exports reports whether the export has a delivery.
func (l *ledger) exports(id string) bool {
	_, exported := l.index.find(id, l.exported)
	return exported
}

// visitEnding implements corrections.Visitor for the endings of exported deliveries. A row is more recent
// than an ending, and leaves a new one when it is evicted.
func (l *ledger) visitEnding(id string, partition int32, ending *codecs.Row) {
	if i, exported := l.index.find(id, l.exported); exported && (!l.tableRow[i].present || l.tableRow[i].ended) {
		l.set(i, partition, ending)
		l.tableRow[i].ended = ending != nil
	}
}

// set records the table's state of an exported delivery.
func (l *ledger) set(i, partition int32, row *codecs.Row) {
	delete(l.closings, i)
	if l.tableRow[i] = (tableRow{}); row == nil {
		return
	}
	l.tableRow[i] = tableRowOf(l.settings.Lifecycle, partition, row)
	if s, status := l.settings, row.Winner.Status; s.HasEndings() && s.Lifecycle.Terminal(status) && status != l.exported[i].Status {
		c := &closing{at: s.RowState(row, processors.NewStreamTime()).ClosedAt}
		for a := range row.Attributes {
			c.attributes[a] = strings.Clone(row.Attributes[a].Value)
		}
		l.closings[i] = c
	}
}

// delivery is one delivery on both sides.
type delivery struct {
	id      string
	export  *corrections.Row // nil if the export lacks it
	closing *closing         // see ledger.closings
	tableRow
}

// lookup returns the current state of a delivery.
func (l *ledger) lookup(id string) delivery {
	if i, exported := l.index.find(id, l.exported); exported {
		return delivery{id, &l.exported[i], l.closings[i], l.tableRow[i]}
	}
	return delivery{id: id, tableRow: l.others[id]}
}

func (l *ledger) all() iter.Seq[delivery] {
	return func(yield func(delivery) bool) {
		for i := range l.exported {
			if !yield(delivery{l.exported[i].ID(), &l.exported[i], l.closings[int32(i)], l.tableRow[i]}) {
				return
			}
		}
		for id, h := range l.others {
			if !yield(delivery{id: id, tableRow: h}) {
				return
			}
		}
	}
}
