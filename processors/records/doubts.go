package records

import (
	"encoding/json"
	"slices"
	"strconv"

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
		switch string(h.Key) {
		case HeaderSourceDoubt:
			ok = json.Unmarshal(h.Value, &doubt) == nil
		case HeaderSourceTopic:
			origin.Source = string(h.Value)
		case HeaderSourcePartition:
			partition, _ := strconv.ParseInt(string(h.Value), 10, 32) // here and below: it only appears in a text
			origin.Partition = int32(partition)
		case HeaderSourceOffset:
			origin.From, _ = strconv.ParseInt(string(h.Value), 10, 64)
		}
	}
	doubt.DeliveryID = string(r.Key)
	causes := []model.Cause{model.CauseDeleteIgnored, model.CauseDeleteUndecided, model.CauseDeleteAsTombstone}
	return doubt, origin, ok && slices.Contains(causes, model.Cause(doubt.Cause)) // any producer of the input can write headers
}
