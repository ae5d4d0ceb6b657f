package processors

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"

	"deliverystat/codecs"
	"deliverystat/internal/domain/counting"
	"deliverystat/internal/domain/ledger"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
)

// The headers that a dead letter has in addition to those of its record. The names of the
// first four are those of Kafka Connect's dead letter queues.
const (
	HeaderTopic     = "__connect.errors.topic"
	HeaderPartition = "__connect.errors.partition"
	HeaderOffset    = "__connect.errors.offset"
	HeaderMessage   = "__connect.errors.exception.message" // one sentence

	HeaderReason    = "deliverystat.reason"    // a codecs.Reason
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

// HeaderAcceptLate is "true" on a record whose event must be applied even if it is late. An
// operator sets it when replaying late dead letters; producers should not. Events that
// are republished from a source keep it.
const HeaderAcceptLate = "deliverystat.accept_late"

// acceptsLate reports whether r carries HeaderAcceptLate.
func acceptsLate(r *codecs.Record) bool {
	if r.Headers == nil {
		return false
	}
	for _, h := range r.Headers() {
		if h.Key == HeaderAcceptLate && string(h.Value) == "true" {
			return true
		}
	}
	return false
}

// hasAcceptLate is acceptsLate without a copy of the headers, for a check of every record.
func hasAcceptLate(r *kafka.Record) bool {
	return slices.ContainsFunc(r.Headers, func(h *kafka.Header) bool { return string(h.Key) == HeaderAcceptLate && string(h.Value) == "true" })
}

// maxValueBytes is the maximum size of key, value and headers of a dead letter, without the
// headers that are added here.
const maxValueBytes = exactlyonce.MaxRecordBytes - 100_000

// deadLetter is a rejected record with its reason.
type deadLetter struct {
	topic     string
	partition int32
	offset    int64
	timestamp int64 // milliseconds
	key       string
	value     []byte
	headers   []*kafka.Header
	verdict   counting.Verdict
	ticket    *ledger.Ticket // nil if the record keeps the one that it has, or was rejected before
}

// deadLetterOf returns the dead letter of r.
func deadLetterOf(r *kafka.Record, v counting.Verdict, ticket *ledger.Ticket) deadLetter {
	return deadLetter{
		topic:     r.Topic,
		partition: r.Partition,
		offset:    r.Offset,
		timestamp: r.Timestamp.UnixMilli(),
		key:       string(r.Key),
		value:     r.Value,
		headers:   r.Headers,
		verdict:   v,
		ticket:    ticket,
	}
}

// record returns the dead letter as a Kafka record. It has the key, value and headers of the
// rejected record, so that it can be replayed, unless that was too large.
func (d *deadLetter) record() (key string, value []byte, headers []kafka.Header) {
	headers = make([]kafka.Header, 0, len(d.headers)+8)
	add := func(name string, value []byte) {
		headers = append(headers, kafka.Header{Key: []byte(name), Value: value})
	}
	size := len(d.key)
	for _, h := range d.headers {
		if d.ticket != nil && string(h.Key) == ledger.Header {
			continue
		}
		headers = append(headers, *h)
		size += len(h.Key) + len(h.Value) + 16
	}
	if size > maxValueBytes {
		headers = headers[:0]
		add(HeaderHeadersDropped, []byte("true"))
		size = len(d.key)
	}
	key, value = d.key, d.value
	if room := max(0, maxValueBytes-size); len(value) > room {
		sum := sha256.Sum256(value)
		add(HeaderValueLength, strconv.AppendInt(nil, int64(len(value)), 10))
		add(HeaderValueHash, []byte(hex.EncodeToString(sum[:])))
		value = value[:room]
	}
	if len(key) > maxValueBytes {
		add(HeaderKeyLength, strconv.AppendInt(nil, int64(len(key)), 10))
		key = key[:maxValueBytes]
	}
	if d.ticket != nil {
		headers = append(headers, ticketHeader(d.ticket))
	}
	add(HeaderTopic, []byte(d.topic))
	add(HeaderPartition, strconv.AppendInt(nil, int64(d.partition), 10))
	add(HeaderOffset, strconv.AppendInt(nil, d.offset, 10))
	add(HeaderMessage, []byte(d.verdict.Detail))
	add(HeaderReason, []byte(d.verdict.Reason))
	add(HeaderTimestamp, strconv.AppendInt(nil, d.timestamp, 10))
	return key, value, headers
}
