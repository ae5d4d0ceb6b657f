package ledger

import (
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// A wrong time zone puts event times at a constant distance from their record timestamps. For a
// backlog, the distance changes while it is published.
const (
	zoneStep      = 15 * minute
	minShift      = 30 * minute
	maxShift      = 26 * hour  // from the westernmost zone to the easternmost
	shiftAccuracy = 2 * minute // covers the producer's delay and its clock
)

// ShiftOf returns the shift of one event, which is zero unless it is a difference between two zones.
func ShiftOf(eventTime, at int64) model.Shift {
	distance, sign := eventTime-at, int64(1)
	if distance < 0 {
		distance, sign = -distance, -1
	}
	offset := (distance + zoneStep/2) / zoneStep * zoneStep
	if offset < minShift || offset > maxShift || max(distance-offset, offset-distance) > shiftAccuracy {
		return model.Shift{}
	}
	return model.Shift{Minutes: sign * offset / minute, Events: 1, First: at, Last: at}
}

// ShiftOfEvent returns the shift of an event whose record has the timestamp at. checked is false if no zone can be
// wrong.
//
// A change has up to three times: that of its row, of its commit and of its record. If two of them agree, the third is
// wrong.
func ShiftOfEvent(e Event, at int64) (shift model.Shift, checked bool) {
	if e.Outcome != input.IsEvent {
		return shift, false
	}
	if e.Times.Commit == 0 { // nearly every event
		if e.Zoneless {
			shift = ShiftOf(Millis(e.StatedTime()), at)
		}
		return shift, e.Zoneless
	}
	eventTime, commit, row := Millis(e.StatedTime()), Millis(e.Times.Commit), Millis(e.Times.Row)
	near := func(a, b int64) bool { return max(a-b, b-a) <= shiftAccuracy }
	ofCommit, ofRow := ShiftOf(commit, at), ShiftOf(row, commit)
	switch commitDates := near(eventTime, commit); {
	case ofCommit.Events > 0 && near(row, at) && !commitDates:
		return shift, e.Zoneless
	case ofCommit.Events > 0 && near(row, at):
		shift, shift.Cause, shift.Proved = ofCommit, model.CauseCommitTime, true
	case ofRow.Events > 0 && near(Millis(e.Times.RowAsUTC), commit):
		shift, shift.Cause, shift.Proved = ofRow, model.CauseUnixTimes, true
	case !commitDates:
		return ShiftOf(eventTime, at), e.Zoneless
	case ofRow.Events > 0 && e.Zoneless:
		shift = ofRow
	case ofCommit.Events > 0 && (e.Zoneless || !near(row, commit)):
		shift, shift.Cause = ofCommit, model.CauseCommitTime
	default:
		return shift, true
	}
	shift.First, shift.Last = at, at
	return shift, true
}

func sameShift(a, b model.Shift) bool { return a.Minutes == b.Minutes && a.Cause == b.Cause }

// vote combines two shifts by the Boyer-Moore majority vote: one that most events have remains.
func vote(a, b model.Shift) model.Shift {
	if a.Events < b.Events {
		a, b = b, a
	}
	if b.Events > 0 && sameShift(a, b) {
		a.Events, a.Proved = a.Events+b.Events, a.Proved || b.Proved
		a.First, a.Last = min(a.First, b.First), max(a.Last, b.Last)
		return a
	}
	a.Events -= b.Events
	if a.Events == 0 {
		return model.Shift{}
	}
	return a
}

// lastingShift returns the shift of the last of hours, if most zoneless events have had it for at
// least an hour. A proved shift need not last.
func lastingShift(hours []model.Window) (shift model.Shift, ok bool) {
	var zoneless int64
	for i := range slices.Backward(hours) {
		w := &hours[i]
		if w.Zoneless == 0 {
			continue
		}
		if w.Shift.Events == 0 || zoneless > 0 && !sameShift(w.Shift, shift) {
			break
		}
		shift, zoneless = vote(shift, w.Shift), zoneless+w.Zoneless
		if (shift.Proved || shift.Last-shift.First >= hour) && shift.Events >= feed.MinEvents {
			return shift, 2*shift.Events > zoneless
		}
	}
	return shift, false
}

// noteShift updates the shift of a topic after the last of hours has changed. First is kept while
// the shift continues, so that an acknowledgment stays valid.
func noteShift(t *model.TopicLedger, hours []model.Window) {
	shift, ok := lastingShift(hours)
	switch w := &hours[len(hours)-1]; {
	case !ok:
		// Only an hour that is over can show that most of its events were right.
		if i := len(hours) - 2; i >= 0 && t.Shift.Events > 0 && w.Zoneless > 0 {
			before := &hours[i]
			checkedAfterShift := before.Zoneless > 0 && before.First > t.Shift.Last
			if checkedAfterShift && !sameShift(before.Shift, t.Shift) {
				t.ShiftEnded = true
			}
		}
	case shift.Last <= t.Shift.Last:
	case sameShift(shift, t.Shift) && !t.ShiftEnded:
		t.Shift.Last = shift.Last
	default:
		t.Shift, t.ShiftEnded = shift, false
	}
}

// endShift forgets the shift of a topic, and the hours that would raise it again.
func endShift(t *model.TopicLedger) {
	t.Shift, t.ShiftEnded = model.Shift{}, false
	for i := range t.Hours {
		t.Hours[i].Zoneless, t.Hours[i].Shift = 0, model.Shift{}
	}
}
