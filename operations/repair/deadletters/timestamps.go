package deadletters

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/processors/topics"
)

// datedByRecord reports whether a copy of r with a later timestamp would be decoded to other events, as with
// occurred_at: $record, or a delete without a commit time. readable is false if d rejects any part of r.
func datedByRecord(d *input.Decoder, r *input.Record) (dated, readable bool) {
	readable = true
	times := func(r *input.Record) (all []int64) {
		var decoded input.Decoded
		d.DecodeAll(r, &decoded, func(input.Element) {
			if readable = readable && decoded.Outcome != input.IsRejected; decoded.Outcome == input.IsEvent {
				all = append(all, decoded.Event.OccurredAt)
			}
		})
		return all
	}
	later := *r
	later.Timestamp = max(r.Timestamp, time.Now().UnixNano()) + int64(time.Hour) // after any that a copy can get
	dated = !slices.Equal(times(r), times(&later))
	return dated, readable
}

// timestampPolicy is what a topic does with the timestamps of its producers.
type timestampPolicy struct {
	topic    string
	settings map[string]string
}

// describeTimestamps returns the policy of a topic.
func describeTimestamps(client sarama.Client, topic string) (*timestampPolicy, error) {
	admin, err := kafka.NewAdmin(client) // closing it would close the client
	if err != nil {
		return nil, fmt.Errorf("describing topic %s: %w", topic, err)
	}
	described, err := topics.Describe(admin, []topics.Spec{{Name: topic}})
	return &timestampPolicy{topic, described[topic].Settings}, err
}

// obstacle returns why a record may not keep that timestamp, and the fix. It returns "" if it does keep it.
func (p *timestampPolicy) obstacle(at time.Time) string {
	switch kind := p.settings["message.timestamp.type"]; kind {
	case "CreateTime":
	case "":
		return p.topic + " does not show its message.timestamp.type, so it may overwrite the timestamp: grant DescribeConfigs on it"
	default:
		return p.topic + " has message.timestamp.type=" + kind + ", which overwrites the timestamp: set CreateTime for the repair"
	}
	// The second name is that of Kafka before 3.6. The minute is for the time until the record is sent.
	limit, err := strconv.ParseInt(cmp.Or(p.settings["message.timestamp.before.max.ms"], p.settings["message.timestamp.difference.max.ms"]), 10, 64)
	if err == nil && time.Since(at.Add(-time.Minute)).Milliseconds() > limit {
		return p.topic + " rejects that timestamp: raise its message.timestamp.before.max.ms for the repair"
	}
	return ""
}
