package audit

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"deliverystat/codecs"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// effects looks up events in the rows of the table. Unlike a replay, that needs no earlier events,
// so it works on whatever part of a log is retained, and on sources.
type effects struct {
	rows     *Recounted
	complete []bool // by partition: the input has all events of the table

	mu      sync.Mutex
	pending map[uint64]bool // hashes of the events in the input beyond the position of the table
	rowless map[string]rowless
	tooOld  int
	spans   spans
	faults  []string
	notes   []string
}

// rowless is the latest event of a delivery that has no row, and whose events are behind the
// eviction watermark. That is normal if the delivery was evicted.
type rowless struct {
	key     codecs.OrderKey
	at      place
	home    int32
	evicted bool // a row of this event would be evicted by now
	inInput bool // the input has it as a valid event
}

// reflects reports whether row shows that e was applied.
func reflects(s *processors.Settings, row *codecs.Row, e *codecs.Event) bool {
	key := processors.KeyOf(e)
	newer := func(than *codecs.OrderKey) bool {
		key.Hash = than.Hash // which changes when a profile maps one more field
		return s.Compare(&key, than) > 0
	}
	if newer(&row.Winner) {
		return false
	}
	for _, d := range s.Dimensions {
		if has := row.Attributes[d]; e.Attributes[d] != "" && (has.Value == "" || has.Key != nil && newer(has.Key)) {
			return false
		}
	}
	return hasEvent(row.Timeline, e.Status, e.OccurredAt)
}

// hasEvent reports whether a timeline covers an event. One that was applied before the profile had
// its status stays UNKNOWN there.
func hasEvent(timeline []codecs.StatusTimes, status codecs.Status, at int64) bool {
	return slices.ContainsFunc(timeline, func(t codecs.StatusTimes) bool {
		return (t.Status == status || t.Status == codecs.Unknown) && t.First <= at && at <= t.Last
	})
}

// home returns the partition that has a row of id, or else the one that id belongs to.
func (x *effects) home(id string) int32 {
	tables := x.rows.tables
	p := kafka.Hasher(x.rows.Settings[0].KeyPartitioner).Partition([]byte(id), int32(len(tables)))
	if tables[p].Value(id) == nil { // other producers may wrap the key
		if i := slices.IndexFunc(tables, func(t *DeliveryTable) bool { return t.Value(id) != nil }); i >= 0 {
			return int32(i)
		}
	}
	return p
}

// lookUp records e if it has had no effect on partition home of the table. inInput means that e
// is a valid event of that partition. latest reports whether e is the latest event of its row.
func (x *effects) lookUp(e *codecs.Event, at place, home int32, inInput bool) (latest bool, err error) {
	s, table := x.rows.Settings[home], x.rows.tables[home]
	value, watermark := table.Value(e.DeliveryID), table.Progress().Horizon
	if value != nil {
		row, err := s.Lifecycle.ReadRow(value)
		if err != nil {
			return false, fmt.Errorf("reading the row of %q: %w", e.DeliveryID, err)
		}
		switch {
		case s.RowState(row, processors.StreamTimeOf(table.Progress())).Forgotten: // its tombstone is pending
			value = nil
		case reflects(s, row, e):
			return row.Winner.Hash == e.Hash, nil
		default:
			watermark = row.Horizon
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case !inInput && x.pending[e.Hash]:
	case s.OrderTime(e.OccurredAt, e.Status) > watermark:
		x.spans.add(withoutEffect, at, e.DeliveryID)
	default:
		if !x.complete[home] {
			x.tooOld++
		}
		if value == nil {
			x.addRowless(e, rowless{key: processors.KeyOf(e), at: at, home: home, inInput: inInput})
		}
	}
	return false, nil
}

func (x *effects) addRowless(e *codecs.Event, r rowless) {
	s, now := x.rows.Settings[r.home], processors.StreamTimeOf(x.rows.tables[r.home].Progress())
	r.key.Hash = 0 // as in reflects
	if known, ok := x.rowless[e.DeliveryID]; ok {
		if c := s.Compare(&r.key, &known.key); c < 0 || c == 0 && !r.inInput {
			return
		}
	}
	r.key.EventID = strings.Clone(e.EventID) // e shares the memory of its batch
	r.evicted = s.RowState(s.Merge(nil, e, now).Row, now).Forgotten
	x.rowless[strings.Clone(e.DeliveryID)] = r
}

// count counts a record that was not looked up.
func (x *effects) count(what outcome, at place) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.spans.add(what, at, "")
}

// note adds a line to the report's notes.
func (x *effects) note(format string, args ...any) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.notes = append(x.notes, fmt.Sprintf(format, args...))
}

// report adds the results to r, once all logs were read.
func (x *effects) report(r *Report) {
	for id, last := range x.rowless {
		switch {
		case last.evicted:
		case !x.complete[last.home]:
			x.spans.add(lateOrSkipped, last.at, id)
		case !last.inInput: // else the replay has judged it
			x.spans.add(withoutEffect, last.at, id)
		}
	}
	if x.tooOld > 0 {
		x.note("not compared: %s behind the eviction watermark (the delivery was evicted, or the event was late)", plural(x.tooOld, "event"))
	}
	faults, notes := x.spans.lines()
	r.Faults = slices.Sorted(slices.Values(append(faults, x.faults...)))
	r.Notes = slices.Sorted(slices.Values(append(notes, x.notes...)))
}
