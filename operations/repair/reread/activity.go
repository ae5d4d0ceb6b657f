package reread

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// activity is what a run learns about the traffic of a topic. Events that are read again do not count as new traffic.
// But such events end the warnings that a wrong profile has caused. A shift is an offset between event times and record
// timestamps that suggests a wrong time zone.
type activity struct {
	known     model.TopicLedger // what was recorded about the topic before the run
	newest    int64             // the record timestamp of the last valid event, in milliseconds
	eventTime int64             // the newest event time
	slots     feed.Slots

	// duringShift counts the events from the period of known.Shift. shifted counts how many of these events still have
	// that shift with the current profile.
	duringShift, shifted int64

	fields     []feed.Review // one for each incident of a missing field in known
	dimensions []string      // the dimensions by which deliveries are counted
}

// add records a valid event and the event's shift. timestamp is the record timestamp in milliseconds.
func (a *activity) add(d *input.Decoded, timestamp int64, shift model.Shift) {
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

// readActivity reads what the processor count-per-status has recorded about the topics.
func (r *run) readActivity(ctx context.Context) error {
	counted, err := table.CountsCheckpointRow(ctx, r.table.Client, r.table.Topics.CountsTable)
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

// activities returns the reports that end the warnings events_ignored, event_time_shifted, field_missing and
// source_gap. The reports add nothing to the numbers of events.
func (r *run) activities() (all []model.Activity) {
	for _, t := range r.report.Topics {
		a := model.Activity{Source: t.known.Source}
		if last := min(t.newest, t.known.LastIgnored); t.known.Ignored > 0 && last > t.known.LastEvent {
			a.Last = last // the records that were ignored after the last known event include a valid event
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
			// Only a changed profile can repair a missing field. With the same profile, the table already has every
			// field that the events have.
			if repair, ok := review.Repair(ledger.Reached); ok && r.scope.changed() {
				all = append(all, repair)
			} else if note := fmt.Sprintf(fieldStays, review.Incident.Field, t.Name); feed.Counted(&review.Incident, t.dimensions) && !slices.Contains(r.report.Notes, note) {
				r.report.Notes = append(r.report.Notes, note)
			}
		}
	}
	return all
}

// eventTimes returns checkpoint headers that advance the newest event time of each source. known are the source offsets
// of one input partition. A checkpoint must have an offset, so each header repeats an offset from known.
func (r *run) eventTimes(known []model.SourceOffsets) (all []kafka.Header) {
	for _, s := range known {
		for _, t := range r.report.Topics {
			if t.Name == s.Source && t.eventTime > s.EventTime && len(s.Partitions) > 0 {
				all = append(all, kafka.Header{Key: []byte(records.HeaderSourceCheckpoint), Value: stored.AppendSourceCheckpoint(nil, &model.SourceCheckpoint{
					Source: s.Source, TopicID: s.TopicID, PartitionCount: s.PartitionCount,
					Partition: s.Partitions[0].Partition, Next: s.Partitions[0].Next, EventTime: t.eventTime,
				})})
			}
		}
	}
	return all
}
