package reread

import (
	"cmp"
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
	outdated   []string   // see [delivery.outdatedTopics]
}

// outdatedTopics returns the topics of which the current profile reads a record of d differently than the input has it. The old
// readings of their lost records may be wrong too. The warning profile_changed cannot tell that, because the first run ends it.
func (d *delivery) outdatedTopics(s *scope) (topics []string) {
	type reading struct {
		eventKey
		attributes attr.Values
	}
	old, fresh := map[reading]bool{}, map[reading]bool{}
	for _, e := range d.old {
		if s.supersedes(&e) {
			old[reading{e.key(), e.Attributes}] = true
		}
	}
	for _, e := range d.fresh {
		fresh[reading{e.key(), e.Attributes}] = true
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

// leaveUndecided removes from the replacement what the retained records cannot decide. replace applies it again.
func (t *retention) leaveUndecided(x *decision, replace func()) {
	if t.known == nil || !x.changed && t.known.PartialUntil == 0 { // the usual case
		return
	}
	t.outdated = t.d.outdatedTopics(t.scope)
	for _, adjust := range []func(*decision) bool{t.leaveUncertainOpenings, t.completeReduced, t.leaveUnprovenSummaries} {
		if x.after != nil && adjust(x) {
			replace()
		}
	}
}

// cutAt returns the event time after which Kafka retains every event, or model.None if it retains all.
func (t *retention) cutAt() int64 {
	return counting.AddDuration(t.scope.cutAt(t.d.partition, t.outdated), t.settings.MaxFuture)
}

// lastLost returns the time of the last known event of a delivery that the run has no valid reading of, or model.None.
func (t *retention) lastLost(known *model.Row) int64 {
	last, superseded := int64(model.None), t.d.superseded(t.scope)
	for _, at := range timesOf(known) {
		isValid := func(e tracedEvent) bool {
			mayBeMisread := fromStream(&e.Event) && slices.Contains(t.outdated, e.origin.topic) && !e.entry.current
			return e.OccurredAt == at && (!mayBeMisread || superseded[e.key()] || t.scope.leavesOut(&e))
		}
		if !slices.ContainsFunc(t.d.fresh, occursAt(at)) && !slices.ContainsFunc(t.d.old, isValid) {
			last = max(last, at)
		}
	}
	return last
}

// leaveUncertainOpenings removes the events from before the cut that would open a delivery much earlier. They may belong to
// an earlier delivery whose closing is lost, and whose summary such an opening would cancel. It reports whether x has changed.
//
// Example: a delivery closes on Monday, and its PICKED_UP is sent again on Friday. The ID is reused on Saturday. The table
// has forgotten the first delivery, and Kafka retains only the second one and that PICKED_UP.
func (t *retention) leaveUncertainOpenings(x *decision) (changed bool) {
	cutAt, from := t.cutAt(), int64(model.None)
	if !x.changed || cutAt == model.None {
		return false
	}
	forgottenUntil := max(t.known.PartialUntil, counting.StreamTimeOf(t.checkpoint).Reach)
	after := t.settings.Deliveries(x.after)
	for _, known := range t.settings.Deliveries(t.known) {
		opening := known.OpenedAt()
		if is := deliveryAt(after, opening); is != nil && slices.Contains(timesOf(is), opening) {
			until := min(cutAt, counting.AddDuration(opening, -t.settings.Lateness-1))
			if !opensWith(known, t.settings.Lifecycle.First()) { // then it is likely to lack its first events
				until = min(until, forgottenUntil)
			}
			changed = dropAdded(x.Record, span{max(from, is.OpenedAt()), until}) || changed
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
	for _, was := range t.settings.Deliveries(t.known) {
		closing, is := t.settings.RowState(was, at).Closing(), successorOf(was, after)
		if is == nil || closing == (model.Closing{}) || was == t.known && x.Summarize {
			continue
		}
		switch next := t.settings.RowState(is, at).Closing(); {
		case hidesSummary(was, t.known):
			if x.Completes(is) || !t.settings.SameClosing(closing, next) {
				continue
			}
		case closing != next || !t.changesWithoutProof(x, was, is):
			continue
		default:
			x.staleSummary = true
		}
		drop(x.Record, span{min(was.OpenedAt(), is.OpenedAt()), max(counting.MaxEventTime(was), counting.MaxEventTime(is))})
		changed = true
	}
	return changed
}

// changesWithoutProof reports whether two readings of a delivery with one closing differ only in values that a lost
// record may decide. A value is proven if the delivery had none, or if it comes from an event after all lost ones.
func (t *retention) changesWithoutProof(x *decision, was, is *model.Row) (changes bool) {
	lostUntil := t.lastLost(was)
	if hasNewEvents := !slices.Equal(was.Timeline, is.Timeline); hasNewEvents || was.Partial() {
		lostUntil = max(lostUntil, t.cutAt()) // the table may lack lost events too
	}
	if lostUntil < was.OpenedAt() || was.OpenedAt() != is.OpenedAt() || t.settings.Arrival(was).At != t.settings.Arrival(is).At {
		return false
	}
	later := span{counting.AddDuration(lostUntil, 1), counting.MaxEventTime(is)}
	certain, _ := t.settings.Replace(nil, nil, &counting.Replacement{
		Add: slices.DeleteFunc(slices.Clone(x.Add), func(e model.Event) bool { return !later.has(e.OccurredAt) }),
	}, counting.NewStreamTime())
	old, fresh, proven := valuesOf(was), valuesOf(is), valuesOf(certain)
	for name, value := range fresh {
		if value != old[name] && (old[name] == "" || value == proven[name]) {
			return false
		}
	}
	return !maps.Equal(old, fresh)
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

// span is a range of event times, with both ends.
type span struct{ from, to int64 }

func spanOf(row *model.Row) span { return span{row.OpenedAt(), counting.MaxEventTime(row)} }

func (s span) has(at int64) bool { return s.from <= at && at <= s.to }

// deliveryAt returns the delivery that includes an event time, or nil.
func deliveryAt(deliveries []*model.Row, at int64) *model.Row {
	if i := slices.IndexFunc(deliveries, func(row *model.Row) bool { return spanOf(row).has(at) }); i >= 0 {
		return deliveries[i]
	}
	return nil
}

// successorOf returns the delivery that a replacement has made of a known one, or nil.
func successorOf(known *model.Row, deliveries []*model.Row) *model.Row {
	return cmp.Or(deliveryAt(deliveries, counting.MaxEventTime(known)), deliveryAt(deliveries, known.OpenedAt()))
}

func opensWith(row *model.Row, status model.Status) bool {
	return slices.ContainsFunc(row.Timeline, func(t model.StatusTimes) bool { return t.Status == status && t.First == row.OpenedAt() })
}

// drop removes all that r retracts or adds within a span.
func drop(r *replacement.Record, s span) {
	dropAdded(r, s)
	r.Retract = slices.DeleteFunc(r.Retract, s.has)
	for _, values := range []*attr.Values{&r.RetractAttributes, &r.AddAttributes} {
		*values = attr.Of(slices.DeleteFunc(slices.Collect(attr.Stored(*values)), func(v attr.Value) bool { return s.has(v.At) })...)
	}
}

// dropAdded removes the events that r adds within a span, and reports whether there were any.
func dropAdded(r *replacement.Record, s span) (dropped bool) {
	for i, e := range slices.Backward(r.Add) {
		if s.has(e.OccurredAt) {
			r.Add, r.Origins, dropped = slices.Delete(r.Add, i, i+1), slices.Delete(r.Origins, i, i+1), true
		}
	}
	return dropped
}
