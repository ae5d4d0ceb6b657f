package records

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
)

// HeaderForwarded marks the copy of an event that had the wrong key or partition. Its value is the partition, the offset
// and the timestamp of the original, in Unix milliseconds: 3/1207/1796000400000.
const HeaderForwarded = input.HeaderForwarded

// Original is the record of the input from which a copy was forwarded.
type Original struct {
	Partition int32
	Offset    int64
	Timestamp time.Time
}

// IsForwarded reports whether r has [HeaderForwarded].
func IsForwarded(r *kafka.Record) bool { return slices.ContainsFunc(r.Headers, isForwardedHeader) }

func isForwardedHeader(h *kafka.Header) bool { return string(h.Key) == HeaderForwarded }

// OriginalOf returns the original of a forwarded copy. It returns false for any other record.
func OriginalOf(r *kafka.Record) (Original, bool) {
	i := slices.IndexFunc(r.Headers, isForwardedHeader)
	if i < 0 {
		return Original{}, false
	}
	var numbers [3]int64
	rest := r.Headers[i].Value
	for n, bits := range [...]int{31, 63, 63} {
		var digits []byte
		digits, rest, _ = bytes.Cut(rest, []byte("/"))
		number, err := strconv.ParseUint(string(digits), 10, bits)
		if err != nil { // any producer of the input can write headers
			return Original{}, false
		}
		numbers[n] = int64(number)
	}
	return Original{Partition: int32(numbers[0]), Offset: numbers[1], Timestamp: time.UnixMilli(numbers[2])}, true
}

// Timestamp returns the timestamp with which r is decoded and validated, as [counting.RecordTime] does. For a forwarded copy
// it is that of the original, which the brokers may have replaced: a profile can take the event time from it. The header
// never makes a timestamp later, or a producer could pass the check for future events with it.
func Timestamp(r *kafka.Record) int64 {
	if len(r.Headers) > 0 {
		if original, ok := OriginalOf(r); ok && original.Timestamp.Before(r.Timestamp) {
			return counting.RecordTime(original.Timestamp)
		}
	}
	return counting.RecordTime(r.Timestamp)
}

// Copy is an event on its way to the partition of its delivery.
type Copy struct {
	PlacedBy  string // the text whose hash chooses the partition
	Key       []byte // nil is a null key
	Value     []byte
	Headers   []kafka.Header
	Timestamp time.Time
}

// MayForward reports whether r is a kind of record that can be forwarded: no copy, and none with a report or a checkpoint
// of a source, which concern the partition that they were sent to.
func MayForward(r *kafka.Record) bool {
	staysInPlace := func(h *kafka.Header) bool {
		switch string(h.Key) {
		case HeaderForwarded, HeaderSourceReport, HeaderSourceCheckpoint:
			return true
		}
		return false
	}
	return !slices.ContainsFunc(r.Headers, staysInPlace)
}

// CopyOf returns the copy of r. It returns false if the copy would be too large.
func CopyOf(r *kafka.Record, placedBy string) (Copy, bool) {
	headers, size := make([]kafka.Header, 0, len(r.Headers)+1), len(r.Key)+len(r.Value)
	for _, h := range r.Headers {
		headers = append(headers, *h)
		size += len(h.Key) + len(h.Value) + headerOverhead
	}
	at := len(headers)
	if IsReread(r) { // its header must stay the last one
		at--
	}
	original := fmt.Appendf(nil, "%d/%d/%d", r.Partition, r.Offset, r.Timestamp.UnixMilli())
	headers = slices.Insert(headers, at, kafka.Header{Key: []byte(HeaderForwarded), Value: original})
	return Copy{PlacedBy: placedBy, Key: r.Key, Value: r.Value, Headers: headers, Timestamp: r.Timestamp}, size <= MaxValueBytes
}
