package reconcile

import (
	"cmp"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// tableRow is the part of a table row that the comparison needs. For an evicted delivery, the values come from the
// ending, which is the short record that remains. There is one tableRow for each delivery, so the size of this type
// decides the memory of a run. The small fields are last, where they need no padding.
type tableRow struct {
	occurredAt, sequence int64 // of the latest event
	newest               int64 // the greatest event time; can differ from occurredAt with --order-by=sequence
	lastEvent            int64 // the time from which the delivery counts as having no events
	since                int64 // when the status began
	opened               int64 // the latest event time of the lifecycle's first status; 0 if there is none
	correctedAsOf        int64 // the as-of time of the latest event if that event is a correction; otherwise 0
	// closedAt is when the delivery got a terminal status. For a live status, closedAt is the time of an abandonment
	// that the row has recorded, perhaps under another --abandon-after. Otherwise closedAt is 0.
	closedAt int64
	// realAt is the time of the last real event, which is an event that is not a correction. If that event has a
	// terminal status, realAt is when the status began. Without a real event, realAt is the time of the first
	// correction.
	realAt    int64
	realOther int64 // the latest time of a real event whose status differs from the row's
	// removedAt and removedSequence are the greatest time and sequence number among the removals and deletes since the
	// latest event. That includes the latest event itself, and deletes that have had no effect. removedAt is 0 if there
	// is no removal or delete.
	removedAt, removedSequence int64
	// undo is set if a delete has given the delivery a final status, which no event can replace. undo then has the
	// events that cancel the deletes; see undoDeletes. The field is a pointer because it is nearly always nil.
	undo *[]model.OrderKey
	// contradictedAt is the time of the first event with the current status that is dated after the exported row.
	// Without such an event, contradictedAt is occurredAt.
	contradictedAt int64

	schedule      scheduleTimes
	promise       firstPromise
	partition     int32
	rawStatus     uint32 // checksum, if the status is UNKNOWN
	status        model.Status
	realStatus    model.Status // of the event at realAt
	present       bool
	ended         bool // the delivery was evicted, and this is its ending
	sequenced     bool
	removed       bool
	removedByHand bool
	statedSince   bool   // a correction has stated when the status began
	deleted       bool   // a change stream has deleted the database row since the latest event
	softDeleted   bool   // one of the deletes since the latest event is a soft delete
	repeated      bool   // several events have had the current status
	tracked       bool   // several of those are dated after the exported row
	hadExported   bool   // an event has had the exported status
	beganAfterRow bool   // all events of the delivery are dated after the exported row
	origin        origin // of the status

	overruling counting.Overruling // of an event with the exported status and time
}

// origin says what has given a delivery its status.
type origin uint8

const (
	byEvent  origin = iota
	byDelete        // a delete in a change stream, if the profile gives deleted rows a terminal status
	byExport
	byUndatedExport // an export that had the terminal status, but not the closing time
	byMissing       // --close-missing
	byHand
)

func tableRowOf(s *counting.Settings, partition int32, row *model.Row) tableRow {
	l, w := s.Lifecycle, &row.Latest
	stored := tableRow{occurredAt: w.OccurredAt, sequence: w.Sequence, sequenced: w.Sequenced(), status: w.Status, partition: partition, present: true}
	times := row.Schedule.Times()
	stored.schedule, stored.lastEvent = scheduleTimes{times.PromisedBy, times.StartsAt}, counting.LastEventAt(row)
	stored.since, stored.promise = row.StatusSince(), firstPromiseOf(s, row)
	var previous, first int64 // the last event time of other statuses, and the first of the current status
	for _, t := range row.Timeline {
		stored.newest = max(stored.newest, t.Last)
		if t.Status == l.First() {
			stored.opened = t.Last
		}
		if t.Status == w.Status {
			first = t.First
			stored.repeated = t.First != t.Last
		} else {
			previous = max(previous, t.Last)
		}
	}
	stored.realStatus, stored.realAt, stored.realOther = w.Status, w.OccurredAt, previous
	switch {
	case l.Terminal(w.Status):
		stored.closedAt = s.ClosedAt(row)
		stored.realAt = stored.closedAt
	case row.Summarized.Status == l.Abandoned():
		stored.closedAt = row.Summarized.ClosedAt
	}
	if w.Status == model.Unknown {
		stored.rawStatus = checksum(row.RawStatus)
	}
	var history model.History
	if l.ReadHistory(row.History, &history) == nil {
		for _, c := range history.Corrections.All() {
			later := c.OccurredAt >= w.OccurredAt
			laterBySequence := s.OrderBy == counting.BySequence && c.Sequence > w.Sequence && c.OccurredAt >= row.OpenedAt()
			if (c.FromStream() || c.Kind == model.CorrectionRemove) && (later || laterBySequence) {
				stored.deleted = stored.deleted || (later && c.FromStream())
				stored.softDeleted = stored.softDeleted || c.Marked()
				stored.removedAt, stored.removedSequence = max(stored.removedAt, c.OccurredAt), max(stored.removedSequence, c.Sequence)
			}
			if c.DeletedRow != "" && c.Kind == model.CorrectionDelete && counting.IsAt(l, &c, w) {
				stored.origin = byDelete
			}
		}
	}
	if stored.origin == byDelete && l.Final(w.Status) {
		stored.undo = undoDeletes(l, &history, w.OccurredAt)
	}
	if row.Corrections == "" {
		return stored
	}
	stored.removed = s.RowState(row, counting.NewStreamTime()).Removed
	if stored.removed {
		stored.removedAt, stored.removedSequence = max(stored.removedAt, w.OccurredAt), max(stored.removedSequence, w.Sequence)
	}
	stored.statedSince = slices.ContainsFunc(row.Corrections.All(), func(c model.CorrectedEvent) bool {
		return c.Since.Equal(time.Unix(0, stored.since))
	})
	stored.findRealEvent(l, row, &history)
	// A row lists only the latest of several repeats as a correction, so the earlier repeats look like real events.
	stored.realAt = min(stored.realAt, stored.lastEvent)
	// A correction hides the delivery's differences from exports that are older than the correction's as-of time. So an
	// as-of time in the future is ignored, or the differences would be hidden until then.
	c := row.Correction()
	if c == nil || time.Until(c.AsOf) >= time.Minute {
		return stored
	}
	stored.removedByHand = stored.removed && !c.FromStream() && !strings.HasPrefix(c.Reason, DefaultReason)
	// A correction that does not know the closing time closes the delivery at the time of the preceding event.
	undated := l.Terminal(w.Status) && stored.closedAt <= previous+1
	stored.correctedAsOf = c.AsOf.UnixNano()
	switch {
	case c.Kind == model.CorrectionClose:
		stored.origin = byHand
	case undated && c.ClosedAt.IsZero():
		stored.origin = byMissing
	case undated:
		stored.origin = byUndatedExport
	case first == w.OccurredAt || stored.realStatus != w.Status:
		stored.origin = byExport
	}
	return stored
}

// relateTo sets the fields that depend on the exported row.
func (stored *tableRow) relateTo(exported *corrections.Row, s *counting.Settings, row *model.Row) {
	l := s.Lifecycle
	stored.overruling = s.Overrules(row, exported.Status, exported.OccurredAt)
	stored.hadExported = slices.ContainsFunc(row.Timeline, func(t model.StatusTimes) bool {
		return t.Status == exported.Status
	})
	stored.beganAfterRow = row.OpenedAt() > exported.OccurredAt
	stored.contradictedAt = stored.occurredAt
	if !stored.repeated || stored.status == exported.Status {
		return
	}
	times := append([]int64{stored.since, row.ThinnedUntil}, row.Repeats...)
	var history model.History
	if l.ReadHistory(row.History, &history) == nil {
		for _, e := range history.Events {
			times = append(times, e.OccurredAt)
		}
	}
	for _, at := range times {
		if at >= stored.since && at > exported.OccurredAt {
			stored.contradictedAt = min(stored.contradictedAt, at)
		}
	}
	stored.tracked = stored.contradictedAt < stored.occurredAt
}

// undoDeletes returns an event that cancels each delete since a time, oldest first, or nil if there are no deletes.
// When a database moves a row, the change stream has a delete and then an insert with the same time, and the insert
// cancels the delete. Each returned event imitates that insert, with the live status that the delivery had then.
func undoDeletes(l *model.Lifecycle, history *model.History, since int64) *[]model.OrderKey {
	var undo []model.OrderKey
	for _, c := range history.Corrections.All() {
		if c.DeletedRow == "" || c.OccurredAt < since {
			continue
		}
		before := model.OrderKey{Status: l.First()}
		for _, e := range history.Events {
			if !l.Terminal(e.Status) && before.OccurredAt <= e.OccurredAt && e.OccurredAt <= c.OccurredAt {
				before = e
			}
		}
		undo = append(undo, model.OrderKey{OccurredAt: c.OccurredAt, Status: before.Status, Sequence: c.Sequence + 1})
	}
	if len(undo) == 0 {
		return nil
	}
	slices.SortFunc(undo, func(a, b model.OrderKey) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) })
	return &undo
}

// findRealEvent sets realStatus, realAt and realOther from the events of row that are not corrections. A delete from a
// change stream counts as a real event.
func (stored *tableRow) findRealEvent(l *model.Lifecycle, row *model.Row, history *model.History) {
	if row.History == "" {
		for _, t := range row.Timeline {
			history.Events = append(history.Events, model.OrderKey{OccurredAt: t.First, Status: t.Status}, model.OrderKey{OccurredAt: t.Last, Status: t.Status})
		}
	}
	marks := append(row.Corrections.All(), history.Corrections.All()...)
	events := slices.DeleteFunc(history.Events, func(e model.OrderKey) bool {
		return slices.ContainsFunc(marks, func(c model.CorrectedEvent) bool {
			return c.DeletedRow == "" && counting.IsAt(l, &c, &e)
		})
	})
	slices.SortStableFunc(events, func(a, b model.OrderKey) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) })
	stored.realStatus, stored.realAt, stored.realOther = model.Unknown, row.OpenedAt(), 0
	for i, e := range events {
		if i == 0 || e.Status != stored.realStatus || !l.Terminal(e.Status) {
			stored.realStatus, stored.realAt = e.Status, e.OccurredAt
		}
		if e.Status != stored.status {
			stored.realOther = e.OccurredAt
		}
	}
}

func checksum(status string) uint32 { return crc32.ChecksumIEEE([]byte(strings.ToLower(status))) }

func (stored *tableRow) key() model.OrderKey {
	return model.OrderKey{OccurredAt: stored.occurredAt, Status: stored.status, Sequence: stored.sequence, ZeroSequence: stored.sequenced && stored.sequence == 0}
}
