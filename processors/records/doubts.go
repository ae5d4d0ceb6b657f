package records

import (
	"encoding/json"
	"slices"

	"deliverystat/codecs/changeevent"
	"deliverystat/kafka"
	"deliverystat/model"
)

// HeaderSourceDoubt holds a [changeevent.Doubt] as JSON. Its record has the delivery ID as its key, the headers
// of its source, and no value, so it is no event for any reader of the input.
const HeaderSourceDoubt = "deliverystat.source.doubt"

// DoubtHeader returns the header of a doubt.
func DoubtHeader(doubt *changeevent.Doubt) *kafka.Header {
	value, _ := json.Marshal(doubt) //nolint:errchkjson // it has only a string and integers
	return &kafka.Header{Key: []byte(HeaderSourceDoubt), Value: value}
}

// DoubtOf returns the doubt that a record of the input carries, and the source, partition and offset of its delete.
func DoubtOf(r *kafka.Record) (doubt changeevent.Doubt, origin model.Incident, ok bool) {
	for _, h := range r.Headers {
		if string(h.Key) == HeaderSourceDoubt {
			ok = json.Unmarshal(h.Value, &doubt) == nil
		}
	}
	if original := OriginalInSource(r); original != nil {
		origin = model.Incident{Source: original.Topic, Partition: original.Partition, From: original.Offset}
	}
	doubt.DeliveryID = string(r.Key)
	causes := []model.Cause{model.CauseDeleteIgnored, model.CauseDeleteUndecided, model.CauseDeleteAsTombstone}
	return doubt, origin, ok && slices.Contains(causes, model.Cause(doubt.Cause)) // any producer of the input can write headers
}
