package reread

import (
	"context"
	"slices"
	"time"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
)

// doubtHeader returns the header that raises the warning deliveries_in_doubt. A delivery is in doubt if the run cannot
// ensure that the delivery is counted as if the current profile had always been used.
func doubtHeader(at time.Time) kafka.Header {
	return kafka.Header{Key: []byte(replacement.DoubtHeader), Value: replacement.FormatDoubt(at)}
}

// recordDoubt raises the warning deliveries_in_doubt if the counts may still be wrong, and waits until API responses
// show that warning. Only afterwards may the run end the warning profile_changed. So responses show at least one of the
// two warnings, wherever the run is killed.
func (r *run) recordDoubt(ctx context.Context) error {
	partialCorrection := r.scope.changed() && !r.scope.whole
	r.report.LeftUncorrected = partialCorrection && (r.judgment.lastLeft() > 0 || r.leavesEarlierLifecycle())
	if r.DryRun || !r.scope.changed() || len(r.report.Doubts()) == 0 {
		return nil
	}
	now := time.Now()
	for _, in := range r.scope.repaired {
		r.addHeader(in.Partition, doubtHeader(now))
	}
	return r.drain(ctx)
}

// leavesEarlierLifecycle reports whether the input has records from before a change of the lifecycle. Such a
// change also affects the records before --since, which the run does not correct.
func (r *run) leavesEarlierLifecycle() bool {
	if !r.changes.concern(r.accounts.input) {
		return false
	}
	for _, phases := range r.collection.phases {
		for _, then := range phases {
			if !countAlike(then.Settings.Lifecycle, r.collection.settings.Lifecycle) {
				return true
			}
		}
	}
	return false
}

// inDoubt reports whether a delivery may still be counted differently than if the current profile had always been used.
// A run that does not end profile_changed leaves most doubts to the later run that does. Such a run reports only the
// doubts that the later run could not find, because this run's replacement erases the evidence.
func (r *run) inDoubt(d *delivery, x *decision) bool {
	if x.after == nil || !r.changes.any() {
		return false
	}
	c := r.collection
	_, counted := c.counted(x.after, counting.StreamTimeOf(c.rows[d.partition]))
	erased := r.correctionMisleads(d, x, counted) || counted && r.keepsLostReading(d, x)
	if !r.scope.changed() {
		return erased && x.changed
	}
	if erased || r.expiredEarly(d, x) {
		return true
	}
	// If the profile moves events to other IDs, one of those lacks the old reading. It may be counted, although this one is not.
	if r.keepsOldReading(d) && (counted || r.survey.movesEvents) {
		return true
	}
	return counted && (x.staleSummary || r.hasUnknownEvent(d, x))
}

// expiredEarly reports whether a stream time in the future has changed how a delivery counts. Stream time never goes
// back, although the event that has moved it there may be retracted.
//
// Example: the allowed lateness is one hour. At 12:00, a wrong time zone has moved stream time to 15:00. A delivery
// that closed at 11:30 should still be counted, but has already left the counts.
func (r *run) expiredEarly(d *delivery, x *decision) bool {
	c, now := r.collection, r.began.UnixNano()
	at := counting.StreamTimeOf(c.rows[d.partition])
	if at.Time <= counting.AddDuration(now, counting.FutureMargin) {
		return false
	}
	closing, counted := c.counted(x.after, at)
	at.Time = now
	closingNow, countedNow := c.counted(x.after, at)
	return closingNow != closing || countedNow != counted
}

// keepsOldReading reports whether a delivery keeps an event as an earlier profile has read the event. That happens if
// the event's record is lost, or is invalid under the current profile.
func (r *run) keepsOldReading(d *delivery) bool {
	fine := make(map[uint64]bool, len(d.old)) // by hash, because a duplicate stands in for a lost record
	for i := range d.fresh {
		fine[d.fresh[i].Hash] = true
	}
	for i := range d.old {
		e := &d.old[i]
		readByEarlierProfile := fromStream(&e.Event) && !e.entry.current && r.changes.concern(e.origin.topic)
		if !readByEarlierProfile || r.scope.supersedes(e) || r.scope.leavesOut(e) {
			fine[e.Hash] = true
		}
	}
	return slices.ContainsFunc(d.old, func(e tracedEvent) bool { return !fine[e.Hash] })
}

// keepsLostReading reports whether the table has counted an event that a source still retains, but the input does not.
// The run cannot tell how the earlier profile read that event, so the old reading stays in the row beside the new one.
func (r *run) keepsLostReading(d *delivery, x *decision) bool {
	if x.before == nil {
		return false
	}
	input := r.accounts.input
	return slices.ContainsFunc(timesOf(x.before), func(t int64) bool {
		i := slices.IndexFunc(d.fresh, occursAt(t))
		if i < 0 || slices.ContainsFunc(d.old, streamEventAt(t)) {
			return false
		}
		// No old reading stays at a time that this run retracts. d.old lacks such a time after a rejected replacement.
		if x.Retracts(t) {
			return false
		}
		e := &d.fresh[i]
		return e.origin.topic != input && (r.changes.concern(e.origin.topic) || r.changes.concern(input))
	})
}

// hasUnknownEvent reports whether the timeline of a delivery has an event that no topic has any more.
func (r *run) hasUnknownEvent(d *delivery, x *decision) bool {
	return slices.ContainsFunc(timesOf(x.after), func(t int64) bool {
		corrected := slices.ContainsFunc(x.after.Corrections.All(), func(e model.CorrectedEvent) bool {
			return e.OccurredAt == t
		})
		known := slices.ContainsFunc(d.fresh, occursAt(t)) || slices.ContainsFunc(d.old, occursAt(t))
		return !corrected && !known && ledger.Millis(t) >= r.survey.since
	})
}

// timesOf returns the event times that a row remembers.
func timesOf(row *model.Row) (all []int64) {
	for _, t := range row.Timeline {
		all = append(all, t.First, t.Last)
	}
	return all
}

func occursAt(t int64) func(tracedEvent) bool {
	return func(e tracedEvent) bool { return e.OccurredAt == t }
}

func streamEventAt(t int64) func(tracedEvent) bool {
	return func(e tracedEvent) bool { return e.OccurredAt == t && fromStream(&e.Event) }
}

// correctionMisleads reports whether a correction or an import may preserve a mistake of the earlier profile. A
// correction is based on the delivery as the table had it then, and reading the records again does not revise the
// correction.
func (r *run) correctionMisleads(d *delivery, x *decision, counted bool) bool {
	corrected := slices.ContainsFunc(x.after.Corrections.All(), func(e model.CorrectedEvent) bool {
		return !e.FromStream()
	})
	// A row does not list imports.
	imported := slices.ContainsFunc(d.fresh, func(e tracedEvent) bool { return !fromStream(&e.Event) })
	if len(x.Retract) == 0 || !corrected && !imported {
		return false
	}
	old := slices.DeleteFunc(slices.Clone(d.old), func(e tracedEvent) bool { return !fromStream(&e.Event) })
	fresh := slices.DeleteFunc(slices.Clone(old), func(e tracedEvent) bool { return x.Retracts(e.OccurredAt) })
	for _, e := range x.Add {
		if fromStream(&e) {
			fresh = append(fresh, tracedEvent{Event: e})
		}
	}
	gone := slices.DeleteFunc(slices.Clone(old), func(e tracedEvent) bool {
		return slices.ContainsFunc(fresh, occursAt(e.OccurredAt))
	})
	moved := slices.ContainsFunc(gone, func(e tracedEvent) bool { return !r.scope.ignores(&e) })
	if len(fresh) == 0 { // the events may have moved to another delivery ID, which lacks the correction
		return moved || counted && len(gone) > 0
	}
	c := r.collection
	at := counting.StreamTimeOf(c.rows[d.partition])
	was, wanted, is := c.factsOf(d.id, old, at), c.factsOf(d.id, fresh, at), facts(c.settings, x.after, at)
	if !counted || slices.Equal(is, wanted) { // the corrections have no effect
		return false
	}
	if moved { // a correction is stamped after the latest event as it was read
		return true
	}
	return slices.ContainsFunc(is, func(fact model.Setting) bool {
		before, now := counting.ValueOf(was, fact.Name), counting.ValueOf(wanted, fact.Name)
		return fact.Value == before && before != now
	})
}

// factsOf returns what users would see of a delivery that had only the given events.
func (c *collection) factsOf(id string, events []tracedEvent, at counting.StreamTime) []model.Setting {
	r := withEvents(&replacement.Record{Replacement: counting.Replacement{DeliveryID: id}}, slices.Clone(events))
	row, _ := c.settings.Replace(nil, nil, &r.Replacement, at)
	return facts(c.settings, row, at)
}
