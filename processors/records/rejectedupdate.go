package records

import (
	"encoding/json"

	"deliverystat/kafka"
	"deliverystat/model"
)

// HeaderSourceRejected tells the partition of a delivery that a source has rejected a record about it. Its record has
// the delivery ID as its key, the headers of its source, and no value, so it is no event for any reader of the input.
const HeaderSourceRejected = "deliverystat.source.rejected"

// rejection is the value of HeaderSourceRejected.
type rejection struct {
	Status string `json:"status,omitempty"`
	At     int64  `json:"at_ms"` // the timestamp of the rejected record
}

// RejectedHeader returns the header for a record with a timestamp in Unix milliseconds.
func RejectedHeader(m model.RejectedUpdate, at int64) *kafka.Header {
	value, _ := json.Marshal(rejection{m.Status, at}) //nolint:errchkjson // it has only a string and an integer
	return &kafka.Header{Key: []byte(HeaderSourceRejected), Value: value}
}

// RejectedUpdateOf returns the arguments of the [RejectedHeader] of a record, or zeros if it has none.
func RejectedUpdateOf(r *kafka.Record) (m model.RejectedUpdate, at int64) {
	for _, h := range r.Headers {
		var rejected rejection
		if string(h.Key) == HeaderSourceRejected && json.Unmarshal(h.Value, &rejected) == nil {
			return model.RejectedUpdate{DeliveryID: string(r.Key), Status: rejected.Status}, rejected.At
		}
	}
	return model.RejectedUpdate{}, 0
}
