package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/operations/repair/deadletters"
)

// findDeadLetters names a dead letter (a rejected record) as the cause of a difference, if the rejected record may be
// the event that the table lacks. Of several such records, the one that is read last is named.
func (r *run) findDeadLetters(ctx context.Context, report *Report) error {
	if len(report.Differences) == 0 {
		return nil
	}
	r.Progress.Show("searching the dead letters")
	for letter, err := range deadletters.Read(ctx, r.table.Client, r.table.Topics.DeadLetters, time.Time{}) {
		if err != nil {
			return err
		}
		id := r.deliveryOf(letter)
		i, found := slices.BinarySearchFunc(report.Differences, id, func(d Difference, id string) int {
			return strings.Compare(d.ID, id)
		})
		if !found {
			continue
		}
		d, stored := &report.Differences[i], r.ledger.lookup(id)
		// A record that was written before the table's latest event cannot be a later event that the table lacks.
		// Record timestamps are rounded down to milliseconds.
		if stored.present && letter.Source.Time.Add(time.Millisecond).UnixNano() < stored.occurredAt {
			continue
		}
		if d.Cause == causeMissedEvent || d.Cause == causeNeverSeen || d.Cause == causeDeadLetter {
			d.Cause = causeDeadLetter
			d.Detail = fmt.Sprintf("%s at %s/%d offset %d: %s", letter.Reason, letter.Source.Topic, letter.Source.Partition, letter.Source.Offset, letter.Detail)
		}
	}
	return nil
}

// deliveryOf returns the delivery ID of a dead letter. The record key is a delivery ID in some sources and not in
// others, so the decoder of the record's own source is tried first. That decoder either rejects the record for the same
// reason again, or reads an event that a later check, such as that for lateness, has rejected.
func (r *run) deliveryOf(letter *deadletters.Letter) string {
	record := letter.Record()
	record.Timestamp = letter.Source.Time.UnixNano()
	for _, decoder := range r.Decoders {
		var d input.Decoded
		decoder.AnyKey().Decode(record, &d)
		if d.Outcome == input.IsEvent || d.Reason == letter.Reason && d.Detail == letter.Detail {
			if id, ok := decoder.DeliveryIDOf(record); ok {
				return id
			}
		}
	}
	for _, decoder := range r.Decoders {
		if id, ok := decoder.DeliveryID(letter.Value); ok {
			return id
		}
	}
	return strings.Trim(string(letter.Key), `"`)
}
