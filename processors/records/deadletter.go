package records

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"

	"deliverystat/counting"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
)

// The headers that a dead letter has in addition to those of its record. The names of the
// first four are those of Kafka Connect's dead letter queues.
const (
	HeaderTopic     = "__connect.errors.topic"
	HeaderPartition = "__connect.errors.partition"
	HeaderOffset    = "__connect.errors.offset"
	HeaderMessage   = "__connect.errors.exception.message" // one sentence

	HeaderReason    = "deliverystat.reason"    // a model.Reason
	HeaderTimestamp = "deliverystat.timestamp" // of the record, Unix milliseconds

	// HeaderValueLength and HeaderValueHash, a SHA-256 in hex, are those of a value that
	// was too large. The dead letter has only its beginning.
	HeaderValueLength = "deliverystat.value.length"
	HeaderValueHash   = "deliverystat.value.sha256"
	// HeaderKeyLength is the length of a key that was too large.
	HeaderKeyLength = "deliverystat.key.length"
	// HeaderHeadersDropped is "true" if the headers of the record were too large.
	HeaderHeadersDropped = "deliverystat.headers.dropped"
)

// MaxValueBytes is the maximum size of key, value and headers of a dead letter, without the
// headers that are added here.
const MaxValueBytes = exactlyonce.MaxRecordBytes - 100_000

// headerOverhead is more than the bytes that a header takes besides its key and its value.
const headerOverhead = 16

// DeadLetter is a rejected record with its reason.
type DeadLetter struct {
	topic     string
	partition int32
	offset    int64
	timestamp int64 // milliseconds
	key       string
	Value     []byte
	Headers   []*kafka.Header
	Verdict   counting.Verdict
	ticket    *ledger.Ticket // nil if the record keeps the one that it has, or was rejected before
}

// DeadLetterOf returns the dead letter of r.
func DeadLetterOf(r *kafka.Record, v counting.Verdict, ticket *ledger.Ticket) DeadLetter {
	return DeadLetter{
		topic:     r.Topic,
		partition: r.Partition,
		offset:    r.Offset,
		timestamp: r.Timestamp.UnixMilli(),
		key:       string(r.Key),
		Value:     r.Value,
		Headers:   r.Headers,
		Verdict:   v,
		ticket:    ticket,
	}
}

// Record returns the dead letter as a Kafka record. It has the key, value and headers of the
// rejected record, so that it can be replayed, unless that was too large.
func (d *DeadLetter) Record() (key string, value []byte, headers []kafka.Header) {
	headers = make([]kafka.Header, 0, len(d.Headers)+8)
	add := func(name string, value []byte) {
		headers = append(headers, kafka.Header{Key: []byte(name), Value: value})
	}
	size := len(d.key)
	for _, h := range d.Headers {
		if d.ticket != nil && string(h.Key) == ledger.Header {
			continue
		}
		headers = append(headers, *h)
		size += len(h.Key) + len(h.Value) + headerOverhead
	}
	if size > MaxValueBytes {
		headers = headers[:0]
		add(HeaderHeadersDropped, []byte("true"))
		size = len(d.key)
	}
	key, value = d.key, d.Value
	if room := max(0, MaxValueBytes-size); len(value) > room {
		sum := sha256.Sum256(value)
		add(HeaderValueLength, strconv.AppendInt(nil, int64(len(value)), 10))
		add(HeaderValueHash, []byte(hex.EncodeToString(sum[:])))
		value = value[:room]
	}
	if len(key) > MaxValueBytes {
		add(HeaderKeyLength, strconv.AppendInt(nil, int64(len(key)), 10))
		key = key[:MaxValueBytes]
	}
	if d.ticket != nil {
		headers = append(headers, TicketHeader(d.ticket))
	}
	add(HeaderTopic, []byte(d.topic))
	add(HeaderPartition, strconv.AppendInt(nil, int64(d.partition), 10))
	add(HeaderOffset, strconv.AppendInt(nil, d.offset, 10))
	add(HeaderMessage, []byte(d.Verdict.Detail))
	add(HeaderReason, []byte(d.Verdict.Reason))
	add(HeaderTimestamp, strconv.AppendInt(nil, d.timestamp, 10))
	return key, value, headers
}
