package reread

import (
	"maps"
	"slices"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// Retention cuts through some deliveries. Their retained events can look like a correction although the table is right, so
// a replacement leaves such a delivery alone unless those events prove the table wrong.

// retention judges what the retained records of one ID can decide.
type retention struct {
	d          *delivery
	scope      *scope
	settings   *counting.Settings
	checkpoint *model.CheckpointRow
	known      *model.Row // all that the table has of the ID
}

// leaveUndecided removes from the replacement what the retained records cannot decide. replace applies it again.
func (t *retention) leaveUndecided(x *decision, replace func()) {
	if t.known == nil && x.after != nil && t.leaveForgotten(x) {
		replace()
	}
	if t.known == nil || !x.changed && t.known.PartialUntil == 0 { // the usual case
		return
	}
	for _, adjust := range []func(*decision) bool{t.leaveUncertainOpenings, t.completeReduced, t.leaveRicherSummary} {
		if x.after != nil && adjust(x) {
			replace()
		}
	}
	for x.after != nil && t.leaveUnprovenSummaries(x) { // a return can then inherit another value
		replace()
	}
	x.completes = x.changed && t.known.PartialUntil != 0
}

// outdatedTopics returns the topics of which the current profile reads an event within a span differently than the input has it.
// The old readings of their lost records may be wrong too. The warning profile_changed cannot tell that, because the first run
// ends it.
func (t *retention) outdatedTopics(within span) (topics []string) {
	type reading struct {
		eventKey
		attributes attr.Values
	}
	old, fresh := map[reading]bool{}, map[reading]bool{}
	for _, e := range t.d.old {
		if within.has(e.OccurredAt) && t.scope.supersedes(&e) {
			old[reading{e.key(), e.Attributes}] = true
		}
	}
	for _, e := range t.d.fresh {
		if within.has(e.OccurredAt) && !e.entry.current {
			fresh[reading{e.key(), e.Attributes}] = true
		}
	}
	for _, readings := range []map[reading]bool{old, fresh} {
		for r := range readings {
			if old[r] != fresh[r] && !slices.Contains(topics, r.topic) {
				topics = append(topics, r.topic)
			}
		}
	}
	return topics
}

// cutAt returns the event time after which Kafka retains every event, or model.None if it retains all.
func (t *retention) cutAt(outdated []string) int64 {
	return counting.AddDuration(t.scope.cutAt(t.d.partition, outdated), t.settings.MaxFuture)
}

// uncheckedTimes returns the times of the known events of a delivery that the run cannot check. If a topic is outdated, the run
// needs both readings of its events, because a wrong value stays in the table unless it is retracted.
func (t *retention) uncheckedTimes(known *model.Row, outdated []string) (times []int64) {
	superseded, inputCut := t.d.superseded(t.scope), t.cutAt(nil)
	isRight := func(e *tracedEvent) bool { return !fromStream(&e.Event) || !slices.Contains(outdated, e.origin.topic) }
	for _, at := range timesOf(known) {
		wasRetracted := slices.Contains(t.d.named, at)
		isChecked := func(e tracedEvent) bool {
			if e.OccurredAt != at {
				return false
			}
			// An earlier run may have added the event beside an old reading that the input had lost.
			isOnlyReading := !replacement.Is(e.entry.value) || wasRetracted || at > inputCut
			return isRight(&e) || superseded[e.key()] && isOnlyReading || t.scope.leavesOut(&e)
		}
		isCurrent := func(e tracedEvent) bool { return e.OccurredAt == at && (isRight(&e) || e.entry.current) }
		isGone := wasRetracted && !slices.ContainsFunc(t.d.old, occursAt(at))
		if !isGone && !slices.ContainsFunc(t.d.old, isChecked) && !slices.ContainsFunc(t.d.fresh, isCurrent) {
			times = append(times, at)
		}
	}
	return times
}

// lastOf returns the latest of some times, or model.None.
func lastOf(times []int64) int64 {
	if len(times) == 0 {
		return model.None
	}
	return slices.Max(times)
}

// leaveForgotten removes the closed deliveries that the table may have counted and forgotten, and of which Kafka may have deleted
// records. Their summaries would replace richer ones. It reports whether x has changed.
//
// Example: the table lacks an ID, because its ending has expired. The new profile accepts a later event of that ID.
func (t *retention) leaveForgotten(x *decision) (changed bool) {
	reach := counting.StreamTimeOf(t.checkpoint).Reach
	if t.settings.GreatestOrderTime(x.after) <= reach { // the report counts all its records as too old
		return false
	}
	if t.cutAt(t.outdatedTopics(allTimes())) == model.None {
		return false
	}
	for _, is := range t.settings.Deliveries(x.after) {
		if is.OpenedAt() <= reach && (is != x.after || t.settings.Lifecycle.Terminal(is.Latest.Status)) {
			changed = drop(x.Record, spanOf(is)) || changed
		}
	}
	x.staleSummary = changed
	return changed
}

// leaveUncertainOpenings removes the events that would open a delivery much earlier, and before the cut. They may belong to
// an earlier delivery whose closing is lost, and whose summary such an opening would cancel. It reports whether x has changed.
//
// Example: a delivery closes on Monday, and its PICKED_UP is sent again on Friday. The ID is reused on Saturday. The table
// has forgotten the first delivery, and Kafka retains only the second one and that PICKED_UP.
func (t *retention) leaveUncertainOpenings(x *decision) (changed bool) {
	cutAt, from := t.scope.cutAt(t.d.partition, t.outdatedTopics(allTimes())), int64(model.None)
	if !x.changed || cutAt == model.None {
		return false
	}
	forgottenUntil := max(t.known.PartialUntil, counting.StreamTimeOf(t.checkpoint).Reach)
	after := t.settings.Deliveries(x.after)
	for _, known := range t.settings.Deliveries(t.known) {
		opening := known.OpenedAt()
		keepsOpening := !x.Retracts(opening) || x.addsWithin(span{opening, opening})
		if is := deliveryAt(after, opening); is != nil && keepsOpening {
			earlier := span{max(from, is.OpenedAt()), counting.AddDuration(opening, -t.settings.Lateness-1)}
			uncertain := span{earlier.from, min(earlier.to, cutAt-1)}
			if !opensWith(known, t.settings.Lifecycle.First()) { // then it is likely to lack its first events
				uncertain.to = min(uncertain.to, forgottenUntil)
			}
			if x.addsWithin(uncertain) {
				changed = dropAdded(x.Record, earlier) || changed
			}
		}
		from = counting.MaxEventTime(known) + 1
	}
	x.staleSummary = x.staleSummary || changed
	return changed
}

// leaveUnprovenSummaries removes from the replacement each closed delivery whose summary may be right, although the
// replacement would change it. It reports whether x has changed.
//
// Example: the courier was read from the signature of DELIVERED, and is now read from ASSIGNED, which Kafka has deleted.
// The replacement would only take the courier away.
func (t *retention) leaveUnprovenSummaries(x *decision) (changed bool) {
	if !x.changed {
		return false
	}
	at, after := counting.StreamTimeOf(t.checkpoint), t.settings.Deliveries(x.after)
	before := t.settings.Deliveries(t.known)
	for i, was := range before {
		closing, is := t.settings.RowState(was, at).Closing(), successorOf(was, after)
		if is == nil || closing == (model.Closing{}) {
			continue
		}
		switch next := t.settings.RowState(is, at).Closing(); {
		case hidesSummary(was, t.known):
			if !is.Partial() || !t.settings.SameClosing(closing, next) || was == t.known && x.Summarize {
				continue
			}
		case closing != next || !t.changesWithoutProof(x, before[:i+1], is):
			continue
		default:
			x.staleSummary = true
		}
		changed = drop(x.Record, spanOf(was, is)) || changed
	}
	return changed
}

// changesWithoutProof reports whether two readings of a delivery with one closing differ only in values that a lost
// record may decide. A value is proven if the delivery had none, or if it comes from an event after all lost ones
// that is not overruled. The known delivery is the last of before.
func (t *retention) changesWithoutProof(x *decision, before []*model.Row, is *model.Row) bool {
	was := before[len(before)-1]
	lostUntil, lost := t.lostUntil(before, is)
	if !lost || was.OpenedAt() != is.OpenedAt() || t.settings.Arrival(was).At != t.settings.Arrival(is).At {
		return false
	}
	later := span{counting.AddDuration(lostUntil, 1), counting.MaxEventTime(is)}
	effective := t.settings.WithoutOverruled(x.after, x.Add)
	outdated := t.outdatedTopics(spanOf(was, is))
	certain := t.rowOf(slices.DeleteFunc(effective, func(e model.Event) bool { return !later.has(e.OccurredAt) || t.isOldReading(&e, outdated) }))
	old, fresh, proven := valuesOf(was), valuesOf(is), valuesOf(certain)
	for name, value := range fresh {
		if value != old[name] && (old[name] == "" || value == proven[name]) {
			return false
		}
	}
	return !maps.Equal(old, fresh)
}

// isOldReading reports whether only an earlier profile has read an event of one of these topics in this way.
func (t *retention) isOldReading(e *model.Event, topics []string) bool {
	isSame := func(other tracedEvent) bool {
		return other.Hash == e.Hash && slices.Contains(topics, other.origin.topic)
	}
	return slices.ContainsFunc(t.d.old, isSame) && !slices.ContainsFunc(t.d.fresh, isSame)
}

// lostUntil reports whether the values of a delivery may depend on events that the run cannot check. until is the time after which
// the run has the right reading of each event, if only from a source. The known delivery is the last of before. A return also
// depends on the previous delivery.
func (t *retention) lostUntil(before []*model.Row, is *model.Row) (until int64, lost bool) {
	first := len(before) - 1
	was := before[first]
	outdated := t.outdatedTopics(spanOf(was, is))
	unchecked, cut := t.uncheckedTimes(was, outdated), int64(model.None)
	if t.hasNewEvents(is) || was.Partial() {
		cut = t.cutAt(outdated) // the table may lack lost events too
	}
	for inherits := t.settings.Inherits(is); inherits; inherits = t.settings.Inherits(before[first]) {
		if first == 0 {
			opening := before[0].OpenedAt()
			if max(t.known.ForgottenUntil, t.known.PartialUntil) > counting.AddDuration(opening, -t.settings.RememberEndings) {
				cut, lost = max(cut, opening-1), true // the table has forgotten the previous delivery
			}
			break
		}
		first--
		unchecked = append(unchecked, t.uncheckedTimes(before[first], outdated)...)
	}
	lost = lost || max(cut, lastOf(unchecked)) >= before[first].OpenedAt()
	unread := slices.DeleteFunc(unchecked, func(at int64) bool { return slices.ContainsFunc(t.d.fresh, occursAt(at)) })
	return max(cut, lastOf(unread)), lost
}

// hasNewEvents reports whether a delivery has a time that the table has for none of the deliveries of its ID.
func (t *retention) hasNewEvents(is *model.Row) bool {
	var known []int64
	for _, was := range t.settings.Deliveries(t.known) {
		known = append(known, timesOf(was)...)
	}
	return slices.ContainsFunc(timesOf(is), func(at int64) bool { return !slices.Contains(known, at) })
}

// rowOf returns the row of an ID that has only these events, or nil.
func (t *retention) rowOf(events []model.Event) *model.Row {
	row, _ := t.settings.Replace(nil, nil, &counting.Replacement{Add: events}, counting.NewStreamTime())
	return row
}

// valuesOf returns the dimensions, the order ID, the attributes and the promises that a delivery has. row may be nil.
func valuesOf(row *model.Row) map[string]string {
	values := map[string]string{}
	if row == nil {
		return values
	}
	for v := range row.CurrentAttributes().All() {
		values["attr."+v.Name] = v.Text
	}
	for a := range model.NumDimensions {
		values[a.String()] = row.Dimensions[a].Value
	}
	times := row.Schedule.Times()
	for name, at := range map[string]int64{"first_promised_by": times.FirstPromisedBy, "promised_by": times.PromisedBy, "starts_at": times.StartsAt} {
		if at != 0 {
			values[name] = counting.FormatTime(at)
		}
	}
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	return values
}
