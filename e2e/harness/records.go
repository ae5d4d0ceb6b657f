package harness

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
)

// BaseTime is an hour before the suite started, so that events relative to it are not in the future.
var BaseTime = time.Now().Add(-time.Hour).UTC().Truncate(time.Second)

// Record returns an event that occurred some seconds after [BaseTime], in the partition that Java's producers choose.
func (d *Deployment) Record(id, status string, seconds int) kafka.Record {
	d.T.Helper()
	value, err := json.Marshal(map[string]string{
		"event_id": fmt.Sprintf("%s-%s-%d", id, status, seconds), "delivery_id": id, "status": status,
		"occurred_at": BaseTime.Add(time.Duration(seconds) * time.Second).Format(time.RFC3339Nano),
	})
	require.NoError(d.T, err)
	return kafka.Record{
		Topic: d.Events(), Partition: kafka.JavaPartition([]byte(id), Partitions), Key: []byte(id), Value: value,
	}
}

// MinutesOn returns a time relative to the creation of the deployment. [BaseTime] would not do for thresholds, because
// a suite runs long enough for a delivery to get stuck.
func (d *Deployment) MinutesOn(minutes int) time.Time {
	return d.Created.Add(time.Duration(minutes) * time.Minute)
}

// RecordWith returns an event at d.MinutesOn(minutes), with further fields as name, value, name, value.
func (d *Deployment) RecordWith(id, status string, minutes int, fields ...any) kafka.Record {
	d.T.Helper()
	event := map[string]any{"delivery_id": id, "status": status, "occurred_at": d.MinutesOn(minutes)}
	for i := 0; i < len(fields); i += 2 {
		event[fields[i].(string)] = fields[i+1]
	}
	record := d.Record(id, status, 0)
	var err error
	record.Value, err = json.Marshal(event)
	require.NoError(d.T, err)
	return record
}

// RecordAgo returns an event of some time ago. members are further JSON members, whose %q stand for the times ahead.
func (d *Deployment) RecordAgo(id, status string, ago time.Duration, members string, ahead ...time.Duration) kafka.Record {
	times := []any{id, status, time.Now().Add(-ago).Format(time.RFC3339)}
	for _, later := range ahead {
		times = append(times, time.Now().Add(later).Format(time.RFC3339))
	}
	r := d.Record(id, status, 0)
	r.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q`+members+`}`, times...)
	return r
}

// RecordInRegion returns an event with a region.
func (d *Deployment) RecordInRegion(id, status, region string, at time.Time) kafka.Record {
	return kafka.Record{
		Topic: d.Events(), Partition: kafka.JavaPartition([]byte(id), Partitions), Key: []byte(id),
		Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"region":%q,"occurred_at":%d}`, id, status, region, at.UnixMilli()),
	}
}

// Produce writes records, and waits until the broker has acknowledged them.
func (d *Deployment) Produce(records ...kafka.Record) {
	d.T.Helper()
	_, err := d.Client.Produce(d.T.Context(), records...)
	require.NoError(d.T, err)
}

// DeadLetters counts the visible dead letters by reason.
func (d *Deployment) DeadLetters() map[string]int64 {
	d.T.Helper()
	log, err := d.Client.ReadAll(d.T.Context(), d.Topic("delivery-events-dead-letter"))
	require.NoError(d.T, err)
	reasons := map[string]int64{}
	for _, r := range slices.Concat(log...) {
		reason := Header(r, "deliverystat.reason")
		require.NotEmpty(d.T, reason, "the reason of dead letter %d in partition %d", r.Offset, r.Partition)
		reasons[reason]++
	}
	return reasons
}

// Header returns the value of a record's header, or "" if the header is missing.
func Header(r kafka.Record, name string) string {
	for _, h := range r.Headers {
		if h.Key == name {
			return string(h.Value)
		}
	}
	return ""
}
