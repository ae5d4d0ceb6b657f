package audit

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"deliverystat/counting"
	"deliverystat/internal/humanize"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// effects looks up events in the rows and endings of the table. Unlike a replay, that needs no earlier events,
// so it works on whatever part of a log is retained, and on sources.
type effects struct {
	rows     *Recounted
	endings  *endingSet // nil if the table has none
	complete []bool     // by partition: the input has all events of the table

	forwarded originals // complete once lookups begin

	mu          sync.Mutex
	retractions map[string][]retraction // by delivery ID; unchanged once lookups begin
	pending     map[uint64]bool         // hashes of the events in the input beyond the position of the table
	rowless     map[string]rowless
	tooOld      int
	spans       spans
	faults      []string
	notes       []string
	remedy      Remedy // for the state of the sources
}

// rowless is the latest event of a delivery that has neither a row nor an ending, and whose events are
// beyond the reach. That is normal if the delivery was evicted.
type rowless struct {
	key     model.OrderKey
	at      place
	home    int32
	evicted bool // a row of this event would be evicted by now
	inInput bool // the input has it as a valid event
}

// home returns the partition that has a row or an ending of id, or else the one that id belongs to.
func (x *effects) home(id string) int32 {
	tables := x.rows.tables
	p := kafka.Hasher(x.rows.Settings[0].KeyPartitioner).Partition([]byte(id), int32(len(tables)))
	if tables[p].Rows[id] == nil { // other producers may wrap the key
		if i := slices.IndexFunc(tables, func(t *table.Snapshot) bool { return t.Rows[id] != nil }); i >= 0 {
			return int32(i)
		}
		if ending, found := x.endings.find(id); found {
			return ending.partition
		}
	}
	return p
}

// lookUp records e if it has had no effect on partition home of the table. inInput means that e
// is a valid event of that partition. latest reports whether e is the latest event of its row.
func (x *effects) lookUp(e *model.Event, at place, home int32, inInput bool) (latest bool, err error) {
	// What such a delete does depends on the row at its place in the log, which only a replay has.
	if x.rows.Settings[home].DependsOnRow(e) || x.retracted(e, at) {
		return false, nil
	}
	s, table := x.rows.Settings[home], x.rows.tables[home]
	now := counting.StreamTimeOf(table.Checkpoint)
	var stored []byte
	if found, ok := x.endings.find(e.DeliveryID); ok && found.partition == home {
		stored = found.value
	}
	if table.Rows[e.DeliveryID] == nil && plainlyEnded(s, &table.Checkpoint.Endings, stored, e) {
		return false, nil
	}
	row, ending, err := deliveryIn(table, x.rows.Settings[home], e.DeliveryID, stored)
	if err != nil {
		return false, err
	}
	if row == nil && ending != nil && !s.RowState(ending, now).Closed && !hasProtectedOutcome(s.Lifecycle, ending) {
		ending = nil // it was evicted while its status was terminal, so the table lacks a live delivery
	}
	if reflects(s, row, ending, e) {
		return row != nil && row.Latest.Hash == e.Hash, nil
	}
	reach := now.Reach
	if !inInput { // a rebuilt table has not seen what its input had lost
		reach = max(reach, s.OrderTime(counting.SeenFrom(table.Checkpoint), e.Status))
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case !inInput && x.pending[e.Hash]:
	case at.reason == model.Future: // a closing that the source has had before the table gained its rule
		x.spans.add(rejected, at, "")
	case s.OrderTime(e.OccurredAt, e.Status) > reach:
		x.spans.add(withoutEffect, at, e.DeliveryID)
	case revived(s, row, e, now):
		x.spans.add(liveAgain, at, e.DeliveryID)
	default:
		if !x.complete[home] {
			x.tooOld++
		}
		if row == nil && ending == nil {
			x.addRowless(e, rowless{key: counting.KeyOf(e), at: at, home: home, inInput: inInput})
		}
	}
	return false, nil
}

func (x *effects) addRowless(e *model.Event, r rowless) {
	s, now := x.rows.Settings[r.home], counting.StreamTimeOf(x.rows.tables[r.home].Checkpoint)
	r.key.Hash = 0 // as in isNewer
	if known, ok := x.rowless[e.DeliveryID]; ok {
		if c := s.Compare(&r.key, &known.key); c < 0 || c == 0 && !r.inInput {
			return
		}
	}
	r.key.EventID = strings.Clone(e.EventID) // e shares the memory of its batch
	// A table that had no endings has evicted abandoned rows as early as others.
	early := *s
	early.RememberEndings, early.KeepClosed = 0, 0
	r.evicted = early.RowState(early.Merge(nil, e).Row, now).Evicted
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
		x.note("not compared: %s older than the endings reach", humanize.Count(x.tooOld, "event"))
	}
	faults, notes := x.spans.lines()
	r.Faults = slices.Sorted(slices.Values(append(faults, x.faults...)))
	r.Remedy = max(x.spans.remedy(), x.remedy)
	r.Notes = slices.Sorted(slices.Values(append(notes, x.notes...)))
}
