package schemas

import (
	"time"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/model"
)

// needsKey reports whether the key can change what a record means. One random binary key in 256
// looks like a frame, and must not make its partition depend on the registry.
func (r *Registry) needsKey(record *kafka.Record) (needed bool) {
	decoder := r.o.Decoders[record.Topic]
	if decoder == nil || decoder.ReadsKey() {
		return true
	}
	value := r.open(record, valuePart)
	if value.reason != "" {
		return false
	}
	keyless := input.Record{Value: value.text, Topic: record.Topic, Timestamp: record.Timestamp.UnixNano(), Headers: func() []input.Header {
		headers := make([]input.Header, len(record.Headers))
		for i, h := range record.Headers {
			headers[i] = input.Header{Key: string(h.Key), Value: h.Value}
		}
		return headers
	}}
	keyless.Trace = &changeevent.Trace{}
	var d input.Decoded
	decoder.DecodeAll(&keyless, &d, func(e input.Element) {
		// The key names a deleted row, and tells which of its columns are real. Otherwise it supplies only the delivery ID.
		needed = needed || d.Event.Correction.FromStream() || keyless.Trace.Deletes && !decoder.IgnoresDeletes()
		if !needed && d.Reason == model.MissingField {
			one := keyless
			one.Value = e.Value()
			_, hasID := decoder.DeliveryIDOf(&one)
			needed = !hasID
		}
	})
	return needed
}

// prefetch requests the schema of a key without waiting for it, at a low rate. Once the schema of
// real framed keys is known, their records are no longer decoded twice.
func (r *Registry) prefetch(id ref) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.prefetched) >= r.o.Retry {
		r.prefetched = time.Now()
		r.request(id) // ends within requestTimeout
	}
}
