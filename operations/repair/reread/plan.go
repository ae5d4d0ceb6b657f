package reread

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// plan returns the offsets to read of some topics.
func (r *run) plan(ctx context.Context, topics ...string) (spans []kafka.Span, err error) {
	for _, topic := range topics {
		isInput := topic == r.accounts.input
		_, ranges, err := r.table.StableRanges(ctx, topic)
		if errors.As(err, new(*kafka.TopicError)) {
			r.report.Notes = append(r.report.Notes, "source "+topic+" does not exist, so only its dead letters were read")
			continue
		} else if err != nil {
			return nil, err
		}
		for p, retained := range ranges {
			span, to := kafka.Span{Topic: topic, Partition: int32(p), From: retained.Start, To: retained.End}, int64(math.MaxInt64)
			if isInput { // only as far as the table was read, because a later event would look like a difference
				to = r.collection.rows[p].Counted()
			}
			span.To = max(span.From, min(span.To, to))
			if err := r.planSpan(ctx, &span, to); err != nil {
				return nil, err
			}
			spans = append(spans, span)
		}
	}
	return spans, nil
}

// planSpan moves the start of a span past the records that are too old or before --since. planSpan also records in the
// accounts that the remaining records are read up to the offset to.
func (r *run) planSpan(ctx context.Context, span *kafka.Span, to int64) error {
	useful, err := r.offsetAt(ctx, span, r.firstUseful())
	if err != nil {
		return err
	}
	from := useful
	if !r.Since.IsZero() {
		if from, err = r.offsetAt(ctx, span, r.Since); err != nil {
			return err
		}
	}
	isInput := span.Topic == r.accounts.input
	holdsOnlyOldReadings := isInput && len(r.readers) > 0
	if useful > span.From && r.Since.IsZero() && !holdsOnlyOldReadings {
		r.report.topic(span.Topic).Older += useful - span.From
	}
	log := r.accounts.log(topicPartition{span.Topic, span.Partition})
	log.read, log.from, log.to = !isInput || r.covers(""), from, to
	wanted := r.scope.log(topicPartition{span.Topic, span.Partition})
	wanted.end = span.To
	if from > span.From { // otherwise the run wants the whole partition, including deleted records
		wanted.from = from
	}
	span.From = from
	switch {
	// A replacement retracts all events at a time. Events from before --since may have such a time, and must be
	// collected so that the replacement can add them again.
	case isInput:
		span.From = min(from, useful)
		r.collection.dropPhasesBefore(span.Partition, span.From)
	case r.surveysEarlier():
		span.From = min(from, useful)
	}
	return nil
}

// surveysEarlier reports whether the records before --since are read for the guards. The guards need those records to
// decide whether the run may end the warning profile_changed.
func (r *run) surveysEarlier() bool {
	return !r.Since.IsZero() && r.changes.any()
}

// firstUseful returns the record timestamp before which nothing is read, or zero to read everything. An event from
// before r.limits cannot be published alone, because the table may have forgotten the delivery. But a replacement may
// need such an event for a delivery that the table still has, so the run reads further back.
func (r *run) firstUseful() time.Time {
	s := r.table.Settings
	first := r.limits.firstUseful(s)
	switch oldest := time.Now().Add(-s.RememberEndings).Add(-s.AbandonAfter).Add(-s.Lateness); {
	case s.AbandonAfter == 0:
		return time.Time{}
	case oldest.Before(first):
		return oldest
	}
	return first
}

// offsetAt returns the first offset of a span whose record timestamp is not before since. Without such a record, the
// result is the end of the span.
func (r *run) offsetAt(ctx context.Context, span *kafka.Span, since time.Time) (int64, error) {
	if since.UnixMilli() <= 0 || span.From >= span.To {
		return span.From, nil
	}
	log := kafka.Log{Client: r.table.Client, Topic: span.Topic, Partition: span.Partition}
	first, _, err := log.OffsetAt(ctx, since.UnixMilli(), sarama.ReadUncommitted)
	if first < 0 || first > span.To {
		first = span.To
	}
	return max(span.From, first), err
}
