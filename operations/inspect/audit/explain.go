package audit

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
)

// Step is one record of a delivery with its result, or a change of the state of the delivery.
type Step struct {
	Offset int64 // of the record that caused the step, which may be of another delivery
	What   Result
	Why    string // one sentence
	Usual  bool   // it is what anybody would expect, so Why is of little interest

	// Own is true for a record of the delivery itself. Only then are the other fields set.
	Own      bool
	Origin   Location     // where its producer has written it; set by Source.Explain
	Recorded int64        // timestamp of the record, Unix nanoseconds
	Event    *model.Event // nil if the record could not be read as one
	Reason   model.Reason // of a dead letter
	Changes  attr.Values  // the attributes to which Event has given another text
}

// Explanation explains the state of one delivery. It needs all records of its partition in log
// order, because the events of other deliveries advance stream time. All decisions are made by a
// [processors.Replay]; an Explanation only describes them.
type Explanation struct {
	ID         string
	Steps      []Step
	Rejections []Rejection // found by Source.Explain
	Notes      []string    // what limits the explanation

	settings *counting.Settings
	decoder  *input.Decoder
	replay   *processors.Replay
	ending   *model.Row // as in replay, which would decode it for each record
}

// NewExplanation returns an explanation before the first record.
func NewExplanation(s *counting.Settings, d *input.Decoder, id string) *Explanation {
	return &Explanation{ID: id, settings: s, decoder: d, replay: processors.NewReplay(s)}
}

// Record processes the next record. misplaced means that its key belongs to another partition.
func (x *Explanation) Record(offset int64, r *input.Record, misplaced bool) {
	var d input.Decoded
	x.decoder.Decode(r, &d)
	x.recordDecoded(offset, r, &d, misplaced)
}

// recordDecoded is [Explanation.Record]. d is r as the explanation's decoder reads it, and a step keeps its event.
func (x *Explanation) recordDecoded(offset int64, r *input.Record, d *input.Decoded, misplaced bool) {
	row, before := x.replay.Row(x.ID), x.replay.StreamTime()
	var stored attr.Values
	if row != nil {
		stored = row.Attributes // which the replay may change in place
	}
	verdict := x.replay.Apply(r, d, misplaced)
	if row = x.expire(offset, row, before); row == nil {
		stored = ""
	}
	if !x.isOwn(r, d) {
		return
	}
	step := Step{Offset: offset, What: resultOf(verdict.Result), Own: true, Recorded: r.Timestamp, Reason: verdict.Reason}
	if replacement.IsRepair(r.Value) {
		x.addRepair(step, r, verdict)
		return
	}
	if replacement.Is(r.Value) {
		x.addReplacement(step, r, verdict, row)
		return
	}
	ended := row == nil && x.ending != nil
	if ended {
		stored = x.ending.Attributes
	}
	row, x.ending = x.settings.Recall(row, x.ending), x.replay.Ending(x.ID)
	if d.Outcome == input.IsEvent {
		step.Event = &d.Event
	}
	next := row
	switch verdict.Result {
	case counting.Applied, counting.Duplicate, counting.Stale:
		next = x.settings.Merge(row, &d.Event).Row
		if ended && x.settings.NewEndingCodec().SameEnding(row, next) {
			step.Why, next = x.whyStillEnded(row), row
		} else {
			step.Why, step.Usual = x.why(verdict, row, next, &d.Event), x.isUsual(verdict, row, next, &d.Event)
			step.Changes = changedValues(stored, next, &d.Event)
		}
	case counting.Ignored:
		step.Why = "the record is not a delivery event"
		if d.Outcome == input.IsEvent {
			step.Why = "the delete does not concern the delivery: it is unknown or removed, or another row with its ID was cleaned up"
		}
	default:
		step.Why = verdict.Detail
	}
	if d.StatedAt != 0 && verdict.Reason == "" {
		step.Usual = false
		step.Why += "; it is dated " + counting.FormatTime(d.StatedAt) + ", and counts at the record's timestamp plus --max-future"
	}
	inherited := ""
	if next != row {
		inherited = x.inherited(row, next, &d.Event)
	}
	if inherited != "" && !x.settings.Restarts(row, next) { // otherwise the step of the new delivery says so
		step.Usual = false
		step.Why += "; the delivery inherits " + inherited
	}
	x.Steps = append(x.Steps, step)
	if ended && next != row && x.settings.KeepsOutcome(row, next) {
		x.addRecall(offset, next)
	} else {
		x.addChange(offset, row, next, inherited)
	}
}

// changedValues returns the attributes whose texts e changes. stored are those before e, and next is the row after
// it. A value loses against one with a later stamp, and a new delivery of the ID inherits none.
func changedValues(stored attr.Values, next *model.Row, e *model.Event) attr.Values {
	if next == nil {
		return ""
	}
	was, is := stored.Since(next.OpenedAt()), stored.With(e.Attributes, counting.StampOf(e)).Since(next.OpenedAt())
	isUnchanged := func(v attr.Value) bool { return v.Text == was.Get(v.Name) }
	return attr.Of(slices.DeleteFunc(slices.Collect(attr.Stored(is)), isUnchanged)...)
}

// enter changes the settings before the next record.
func (x *Explanation) enter(p *table.Phase) {
	former := x.settings.Lifecycle
	was, existed := x.Delivery()
	for _, step := range x.Steps {
		if step.Event != nil {
			translate(step.Event, former, p.Settings.Lifecycle)
		}
	}
	x.replay.Switch(p.Settings)
	x.settings, x.decoder, x.ending = p.Settings, p.Decoder, x.replay.Ending(x.ID)
	why := fmt.Sprintf("settings number %d apply from this offset", p.Number)
	if !existed {
		if x.ending != nil && x.Ending() == nil {
			x.addStep(p.From, Changed, why+", under which its outcome is not terminal; it was evicted, so it is not counted until an event is read again")
		}
		return
	}
	is, exists := x.Delivery()
	name := p.Settings.Lifecycle.Name(is.Status)
	switch {
	case !exists && x.ending != nil:
		x.addStep(p.From, Evicted, why+", under which only its ending is kept")
	case !exists:
		x.addStep(p.From, Forgotten, why+", under which it is evicted")
	case is.Closed && !was.Closed:
		x.addStep(p.From, Closed, fmt.Sprintf("%s, under which it closed as %s at %s", why, name, counting.FormatTime(is.ClosedAt)))
	case was.Closed && !is.Closed:
		x.addStep(p.From, Reopened, why+", under which it is live as "+name)
	case name != former.Name(was.Status):
		x.addStep(p.From, Changed, fmt.Sprintf("%s, under which it is %s, no longer %s", why, name, former.Name(was.Status)))
	default:
		x.addStep(p.From, Changed, why)
	}
}

// isOwn reports whether r is a record of the delivery, by its content or by its key.
func (x *Explanation) isOwn(r *input.Record, d *input.Decoded) bool {
	switch {
	case d.Outcome == input.IsEvent:
		return d.Event.DeliveryID == x.ID
	case replacement.Is(r.Value):
		return replacement.DeliveryID(r.Value) == x.ID
	case r.Key == x.ID:
		return true
	case d.Outcome == input.IsRejected:
		id, ok := x.decoder.DeliveryIDOf(r)
		return ok && id == x.ID
	}
	return false
}

// expire adds a step if the delivery was abandoned or evicted since the stream time before, or its ending
// has expired. It returns nil if it was evicted.
func (x *Explanation) expire(offset int64, row *model.Row, before counting.StreamTime) *model.Row {
	at := x.replay.StreamTime()
	if x.ending != nil && x.settings.RememberedFrom(x.ending) <= at.Reach {
		if x.ending = nil; row == nil {
			x.addStep(offset, Forgotten, "its ending has expired: the endings now reach back to "+counting.FormatTime(at.Reach))
		}
	}
	if row == nil {
		return nil
	}
	was, is := x.settings.RowState(row, before), x.settings.RowState(row, at)
	if is.Closed && !was.Closed {
		x.addStep(offset, Abandoned, x.whyAbandoned(row, is, at))
	}
	if is.Evicted {
		x.addEviction(offset, row, at)
		return nil
	}
	return row
}

func (x *Explanation) addEviction(offset int64, row *model.Row, at counting.StreamTime) {
	why := x.whyEvicted(x.settings.RowState(row, at), at)
	if ending := endingOf(x.settings, row, at); ending != nil {
		x.ending = row
		x.addStep(offset, Evicted, why+"; its ending is remembered until stream time "+counting.FormatTime(ending.Until))
		x.Steps[len(x.Steps)-1].Usual = true
		return
	}
	x.addStep(offset, Forgotten, why)
}

// addRecall adds a step if an evicted delivery has got a row with its former outcome, and is not evicted again at once.
func (x *Explanation) addRecall(offset int64, row *model.Row) {
	if st := x.settings.RowState(row, x.replay.StreamTime()); !st.Evicted {
		x.addStep(offset, Closed, fmt.Sprintf("it has a row again, and stays %s since %s",
			x.settings.Lifecycle.Name(st.Status), counting.FormatTime(st.ClosedAt)))
	}
}

// addChange adds a step if the event that changed row to next has also changed its state.
func (x *Explanation) addChange(offset int64, row, next *model.Row, inherited string) {
	if next == row {
		return
	}
	at := x.replay.StreamTime()
	var was counting.RowState
	if x.settings.Restarts(row, next) {
		x.addStep(offset, Restarted, x.whyRestarted(next, inherited))
	} else if row != nil {
		was = x.settings.RowState(row, at)
	}
	is := x.settings.RowState(next, at)
	name := x.settings.Lifecycle.Name
	moved := x.settings.Lifecycle.Terminal(is.Status) &&
		(is.ClosedAt > was.ClosedAt || is.ClosedAt != was.ClosedAt && is.ClosedAt != next.StatusSince())
	switch {
	case is.Removed && was.Removed:
	case is.Removed:
		x.addStep(offset, Removed, "it is in no count until a later event arrives")
	case was.Removed:
		x.addStep(offset, Restored, "it is counted again, as "+name(is.Status))
	case is.Closed && is.Status == x.settings.Lifecycle.Abandoned() && !was.Closed:
		x.addStep(offset, Abandoned, x.whyAbandoned(next, is, at))
	case is.Closed && (!was.Closed || is.Status != was.Status || moved):
		x.addStep(offset, Closed, fmt.Sprintf("%s at %s closes the delivery", name(is.Status), counting.FormatTime(is.ClosedAt)))
		x.Steps[len(x.Steps)-1].Usual = !was.Closed && is.ClosedAt == next.Latest.OccurredAt
	case was.Closed && !is.Closed:
		x.addStep(offset, Reopened, fmt.Sprintf("it is now %s, was %s", name(is.Status), name(was.Status)))
	}
	if is.Evicted {
		x.addEviction(offset, cmp.Or(x.replay.Ending(x.ID), next), at)
	}
}

func (x *Explanation) addStep(offset int64, what Result, why string) {
	x.Steps = append(x.Steps, Step{Offset: offset, What: what, Why: why})
}

// Delivery returns the delivery after the records so far, in the form that readers see. ok is
// false if the delivery is unknown, removed or evicted.
func (x *Explanation) Delivery() (d model.Delivery, ok bool) {
	return deliver(x.settings, x.ID, x.replay.Row(x.ID), x.replay.StreamTime())
}

// Ending returns the ending after the records so far. It is nil unless the delivery is evicted and remembered.
func (x *Explanation) Ending() *Ending {
	if x.replay.Row(x.ID) != nil {
		return nil
	}
	return endingOf(x.settings, x.replay.Ending(x.ID), x.replay.StreamTime())
}

// compareWithEnding is Compare for a table that may have an ending in place of a row.
func (x *Explanation) compareWithEnding(row, ending *model.Row, checkpoint *model.CheckpointRow) string {
	s, at := x.settings, counting.StreamTimeOf(checkpoint)
	if row != nil || x.replay.Row(x.ID) != nil {
		return x.Compare(row, checkpoint)
	}
	describe := func(e *Ending) string {
		if e == nil {
			return "none"
		}
		return s.Lifecycle.Name(e.Status) + " at " + counting.FormatTime(e.ClosedAt)
	}
	got, want := describe(endingOf(s, ending, at)), describe(endingOf(s, x.replay.Ending(x.ID), at))
	if got == want {
		return ""
	}
	return fmt.Sprintf("the ending is %s in the table but %s according to the events", got, want)
}

// Compare compares the delivery with its row in the table, which is nil if there is none.
// checkpoint is the checkpoint row of the table, and must be of the same position. Compare returns
// the differences that readers can see, or "".
func (x *Explanation) Compare(row *model.Row, checkpoint *model.CheckpointRow) string {
	want, wanted := x.Delivery()
	got, found := deliver(x.settings, x.ID, row, counting.StreamTimeOf(checkpoint))
	switch {
	case wanted && !found:
		return "the table has no row, but the events produce one"
	case !wanted && found:
		return "the table has a row, but the events produce none"
	case wanted:
		return x.differences(got, want)
	}
	return ""
}

// differences describes how the delivery in the table differs from want.
func (x *Explanation) differences(got, want model.Delivery) string {
	if x.predatesStatus(got.Timeline, want.Timeline) {
		x.Notes = append(x.Notes, "events that were applied before the profile mapped their status stay UNKNOWN in the table's timeline, "+
			"where the delivery has had its status since "+counting.FormatTime(got.Since))
		got.Timeline, got.Since = want.Timeline, want.Since
	}
	var parts []string
	add := func(what string, got, want any) {
		if !reflect.DeepEqual(got, want) {
			parts = append(parts, fmt.Sprintf("%s is %v in the table but %v according to the events", what, got, want))
		}
	}
	name := x.settings.Lifecycle.Name
	add("status", name(got.Status), name(want.Status))
	add("raw status", got.RawStatus, want.RawStatus)
	add("event time", counting.FormatTime(got.OccurredAt), counting.FormatTime(want.OccurredAt))
	add("since", counting.FormatTime(got.Since), counting.FormatTime(want.Since))
	add("closed at", counting.FormatTime(got.ClosedAt), counting.FormatTime(want.ClosedAt))
	for a := range model.NumDimensions {
		add(a.String(), got.Dimensions[a], want.Dimensions[a])
	}
	for s := range x.settings.Lifecycle.Len() {
		status := model.Status(s)
		add("timeline of "+name(status), times(got, status), times(want, status))
	}
	return strings.Join(parts, "; ")
}

// predatesStatus reports whether two timelines differ only in that got has events as UNKNOWN whose
// status the profile knows by now. A row keeps the name that was sent for its latest event only.
func (x *Explanation) predatesStatus(got, want []model.StatusTimes) bool {
	if len(got) == 0 || got[0].Status != model.Unknown || slices.Equal(got, want) {
		return false
	}
	for _, t := range got { // each of its times is that of an event
		for _, at := range []int64{t.First, t.Last} {
			if !slices.ContainsFunc(x.Steps, func(s Step) bool {
				return s.Event != nil && s.Event.OccurredAt == at && (t.Status == s.Event.Status || t.Status == model.Unknown)
			}) {
				return false
			}
		}
	}
	return !slices.ContainsFunc(want, func(t model.StatusTimes) bool {
		return !hasEvent(got, t.Status, t.First) || !hasEvent(got, t.Status, t.Last)
	})
}

// times returns the times of a status in the timeline of d.
func times(d model.Delivery, status model.Status) string {
	for _, t := range d.Timeline {
		if t.Status == status {
			return counting.FormatTime(t.First) + " to " + counting.FormatTime(t.Last)
		}
	}
	return "nothing"
}

func deliver(s *counting.Settings, id string, row *model.Row, at counting.StreamTime) (model.Delivery, bool) {
	if row == nil {
		return model.Delivery{}, false
	}
	checkpoint := &model.CheckpointRow{
		StreamTime: at.Time, Watermark: at.Watermark, FirstRecord: at.FirstRecord, LastRecord: at.LastRecord,
		Backlog: at.Backlog,
	}
	return s.Delivery(id, row, checkpoint)
}
