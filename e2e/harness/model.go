package harness

import (
	"encoding/json"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// ModelHistory reads the input, and returns the reference model's counts at each position, also by dimensions.
func (d *Deployment) ModelHistory(dimensions ...model.Dimension) *referencemodel.History {
	d.T.Helper()
	log, err := d.Client.ReadAll(d.T.Context(), d.Events())
	require.NoError(d.T, err)
	rules := referencemodel.DefaultRules()
	rules.Dimensions = dimensions
	w := referencemodel.NewHistory(rules, len(log))
	for p, records := range log {
		for _, r := range records {
			w.Append(int32(p), r.Offset, ModelEntry(rules.Lifecycle, r))
		}
	}
	return w
}

// ModelEntry decodes a record of simulate for the reference model: a native event in either spelling, or a malformed
// record.
func ModelEntry(lifecycle *model.Lifecycle, r kafka.Record) referencemodel.Entry {
	entry := referencemodel.Entry{Timestamp: r.Timestamp.UnixNano(), Reason: model.Unreadable}
	var fields map[string]any
	if json.Unmarshal(r.Value, &fields) != nil {
		return entry
	}
	text := func(snake, camel string) string {
		for _, name := range []string{snake, camel} {
			if s, ok := fields[name].(string); ok {
				return s
			}
		}
		return ""
	}
	id, raw := text("delivery_id", "deliveryId"), text("status", "status")
	at, ok := occurredAt(fields["occurred_at"], fields["occurredAt"])
	if id == "" || id != string(r.Key) || raw == "" || !ok || len(raw) > 256 {
		return entry
	}
	status, known := lifecycle.Parse(raw)
	if !known {
		status = model.Unknown
	}
	sequence, _ := fields["sequence"].(float64)
	entry.Reason = ""
	entry.Event = &model.Event{
		DeliveryID: id, EventID: text("event_id", "eventId"), Status: status, OccurredAt: at,
		Sequence: int64(sequence), Sequenced: sequence != 0,
		Dimensions: [model.NumDimensions]string{
			model.OrderID: text("order_id", "orderId"), model.StoreID: text("store_id", "storeId"),
			model.Region: text("region", "region"), model.Service: text("service", "service"),
		},
	}
	return entry
}

// occurredAt reads a text with a zone or a number of milliseconds.
func occurredAt(spellings ...any) (int64, bool) {
	for _, v := range spellings {
		switch v := v.(type) {
		case string:
			at, err := time.Parse(time.RFC3339Nano, v)
			return at.UnixNano(), err == nil
		case float64:
			return time.UnixMilli(int64(v)).UnixNano(), true
		}
	}
	return 0, false
}

// DecidedDeadLetters counts the dead letters as the reference model does. It waits for open transactions, whose
// records become visible in one partition after another.
func (d *Deployment) DecidedDeadLetters() map[model.Reason]int {
	d.T.Helper()
	d.AwaitDecided(d.Topic("delivery-events-dead-letter"))
	reasons := map[model.Reason]int{}
	for reason, n := range d.DeadLetters() {
		reasons[model.Reason(reason)] = int(n)
	}
	return reasons
}

// LogRecords converts the partitions of a topic for [processorstest.Truth].
func LogRecords(partitions [][]kafka.Record) [][]processorstest.LogRecord {
	log := make([][]processorstest.LogRecord, len(partitions))
	for p, records := range partitions {
		for _, r := range records {
			log[p] = append(log[p], logRecord(r))
		}
	}
	return log
}

func logRecord(r kafka.Record) processorstest.LogRecord {
	headers := make([]input.Header, len(r.Headers))
	for i, h := range r.Headers {
		headers[i] = input.Header{Key: h.Key, Value: h.Value}
	}
	return processorstest.LogRecord{
		Record:  processorstest.Record{Key: string(r.Key), Value: r.Value, Timestamp: r.Timestamp},
		Offset:  r.Offset,
		Headers: func() []input.Header { return headers },
	}
}
