package processors

import (
	"math"
	"time"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

// decodedRecord is the record that a partition is processing. Its memory is reused for the next one.
type decodedRecord struct {
	record   codecs.Record
	decoded  codecs.Decoded
	headers  []*kafka.Header
	zoneless bool // see codecs.Record
}

// init prepares in for the records of a topic. in must not be copied afterwards.
func (in *decodedRecord) init(topic string) {
	in.record.Topic, in.record.Zoneless = topic, &in.zoneless
	in.record.Headers = func() []codecs.Header { // most records are decoded without their headers
		headers := make([]codecs.Header, len(in.headers))
		for i, h := range in.headers {
			headers[i] = codecs.Header{Key: string(h.Key), Value: h.Value}
		}
		return headers
	}
}

// reset copies the headers and the timestamp of the next record. The caller sets the key and the value.
func (in *decodedRecord) reset(r *kafka.Record) {
	in.headers, in.zoneless, in.record.Timestamp = r.Headers, false, RecordTime(r.Timestamp)
}

// RecordTime converts the timestamp of a record to Unix nanoseconds, for codecs.Record. It returns
// codecs.None if there is no timestamp, and does not overflow, whatever a producer wrote.
func RecordTime(t time.Time) int64 {
	const maxMillis = math.MaxInt64 / int64(time.Millisecond)
	switch ms := t.UnixMilli(); {
	case t.IsZero() || ms < 0:
		return codecs.None
	case ms > maxMillis:
		return math.MaxInt64
	default:
		return t.UnixNano()
	}
}
