package reread

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/health/feed"
	"deliverystat/internal/health/ledger"
	"deliverystat/processors"
	"deliverystat/processors/audit"
	"deliverystat/processors/kafka"
)

// activity is what a run learns about the traffic of a topic. Its events are no new traffic, but they end the warnings
// that came from reading them wrongly.
type activity struct {
	known     codecs.TopicLedger // before the run
	newest    int64              // the record timestamp of the last valid event, in milliseconds
	eventTime int64              // the newest of a source
	slots     feed.Slots

	// The events during the shift of known, and those that still have it.
	duringShift, shifted int64

	fields     []feed.Review // of the incidents of known
	dimensions []string      // that are counted
}

// add records a valid event and its shift. Its record has a timestamp in milliseconds.
func (a *activity) add(d *codecs.Decoded, timestamp int64, shift codecs.Shift) {
	e := &d.Event
	a.eventTime = max(a.eventTime, e.OccurredAt)
	if !fromStream(e) {
		return
	}
	a.newest = max(a.newest, timestamp)
	a.slots.Add(timestamp)
	for i := range a.fields {
		a.fields[i].Add(d, timestamp)
	}
	if known := &a.known.Shift; known.First <= timestamp && timestamp <= known.Last {
		a.duringShift++
		if shift.Minutes == known.Minutes {
			a.shifted++
		}
	}
}

// readActivity reads what count-per-status knows about the topics.
func (r *run) readActivity(ctx context.Context) error {
	counted, err := audit.CountsProgress(ctx, r.table.Client, r.table.Topics.CountsTable)
	for i := 0; counted != nil && i < len(counted.Topics); i++ {
		known := counted.Topics[i]
		r.lastIgnored[r.accounts.topic(known.Source)] = known.LastIgnored
		mayHaveWarning := known.Ignored > 0 || known.Shift.Events > 0 || len(known.Feed.Fields) > 0
		if mayHaveWarning && r.covers(known.Source) {
			t := r.report.topic(cmp.Or(known.Source, r.accounts.input))
			t.known, t.dimensions = known, ledger.CommonDimensions(counted.Partitions)
			for _, in := range known.Feed.Fields {
				t.fields = append(t.fields, feed.Review{Incident: in, Lifecycle: r.table.Settings.Lifecycle})
			}
		}
	}
	return err
}

const fieldStays = "field_missing stays recorded for %s of %s until deliverystat reread has ended profile_changed " +
	"with a changed profile that finds the field in the events which lacked it"

// activities returns what ends events_ignored, event_time_shifted, field_missing and source_gap. It counts as no event.
func (r *run) activities() (all []codecs.Activity) {
	for _, t := range r.report.Topics {
		a := codecs.Activity{Source: t.known.Source}
		if last := min(t.newest, t.known.LastIgnored); t.known.Ignored > 0 && last > t.known.LastEvent {
			a.Last = last // the topic seems to have had only ignored records since an earlier event
		}
		replacesOldTimes := r.scope.whole || r.scope.changed()
		shiftIsGone := 4*t.shifted < t.duringShift && t.shifted < t.known.Shift.Events
		if replacesOldTimes && shiftIsGone {
			a.Unshifted = t.known.Shift.Last
		}
		a.Start = max(a.Last, a.Unshifted) / time.Hour.Milliseconds()
		if a.Start > 0 {
			all = append(all, a)
		}
		switch {
		case r.report.Corrected == 0: // the run has filled no gap
		case t.Name == r.accounts.input:
			all = append(all, t.slots.Activities("")...)
		default:
			all = append(all, t.slots.Activities(t.Name)...)
		}
		for _, review := range t.fields {
			// With the same profile, the table has all that the events have.
			if repair, ok := review.Repair(ledger.Reached); ok && r.scope.changed() {
				all = append(all, repair)
			} else if note := fmt.Sprintf(fieldStays, review.Incident.Field, t.Name); feed.Counted(&review.Incident, t.dimensions) && !slices.Contains(r.report.Notes, note) {
				r.report.Notes = append(r.report.Notes, note)
			}
		}
	}
	return all
}

// eventTimes returns checkpoints that advance the newest event time of the sources of a partition, and repeat
// an offset that it knows.
func (r *run) eventTimes(known []codecs.SourceOffsets) (all []kafka.Header) {
	for _, s := range known {
		for _, t := range r.report.Topics {
			if t.Name == s.Source && t.eventTime > s.EventTime && len(s.Partitions) > 0 {
				all = append(all, kafka.Header{Key: []byte(processors.HeaderSourceCheckpoint), Value: codecs.AppendCheckpoint(nil, &codecs.Checkpoint{
					Source: s.Source, TopicID: s.TopicID, PartitionCount: s.PartitionCount,
					Partition: s.Partitions[0].Partition, Next: s.Partitions[0].Next, EventTime: t.eventTime,
				})})
			}
		}
	}
	return all
}
