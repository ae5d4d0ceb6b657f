package samples

import (
	"time"

	"deliverystat/codecs"
)

// Decode reads a record as one of the input.
func Decode(decoder *codecs.Decoder, r *Record) (out codecs.Decoded) {
	record := RecordOf(decoder, r)
	decoder.Decode(&record, &out)
	return out
}

// RecordOf returns a record as the input would have it, whose key is the delivery ID.
func RecordOf(decoder *codecs.Decoder, r *Record) codecs.Record {
	record := codecs.Record{Key: string(r.Key), Value: r.Value, Timestamp: r.Time}
	if id, ok := decoder.DeliveryID(r.Value); ok {
		record.Key = id
	}
	if r.Headers != nil {
		record.Headers = func() []codecs.Header { return r.Headers }
	}
	if record.Timestamp == 0 {
		record.Timestamp = time.Now().UnixNano()
	}
	return record
}
