package table

import (
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/processors/records"
)

// Record returns a Kafka record in the form that a decoder reads. The result shares the value and the headers with r.
func Record(r *kafka.Record) *input.Record {
	return &input.Record{
		Key:       string(r.Key),
		Value:     r.Value,
		Topic:     r.Topic,
		Timestamp: records.Timestamp(r),
		Forwarded: records.IsForwarded(r),
		Headers: func() []input.Header {
			headers := make([]input.Header, len(r.Headers))
			for i, h := range r.Headers {
				headers[i] = input.Header{Key: string(h.Key), Value: h.Value}
			}
			return headers
		},
	}
}

// Copy is [Record] for the copy that forwarding would make of r, whose key a decoder does not check.
func Copy(r *kafka.Record) *input.Record {
	record := Record(r)
	record.Forwarded = true
	return record
}

// Header returns the value of the last header with a name, or nil. A dead letter keeps the headers of the rejected
// record, and the processors append their own. So an earlier header of the same name describes another record.
func Header(r *kafka.Record, name string) []byte {
	for _, h := range slices.Backward(r.Headers) {
		if string(h.Key) == name {
			return h.Value
		}
	}
	return nil
}
