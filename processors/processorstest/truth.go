package processorstest

import (
	"encoding/binary"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// LogRecord is one record of the input as the broker has it.
type LogRecord struct {
	Record
	Offset  int64
	Headers func() []input.Header // may be nil
}

// Entry converts r for the reference model. misplaced means that its key belongs to another
// partition.
func Entry(d *input.Decoder, r *LogRecord, misplaced bool) referencemodel.Entry {
	timestamp := r.Timestamp.UnixNano()
	var decoded input.Decoded
	d.Decode(&input.Record{Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: timestamp}, &decoded)
	entry := referencemodel.Entry{Timestamp: timestamp, Reason: decoded.Reason}
	switch {
	case decoded.Outcome != input.IsEvent:
	case misplaced:
		entry.Reason = model.WrongPartition
	default:
		entry.Event = &decoded.Event
		entry.AcceptLate = r.Headers != nil && slices.ContainsFunc(r.Headers(), func(h input.Header) bool {
			return h.Key == "deliverystat.accept_late" && string(h.Value) == "true"
		})
	}
	return entry
}

// Entries converts records for the model of a single partition.
func Entries(d *input.Decoder, records []Record) []referencemodel.Entry {
	entries := make([]referencemodel.Entry, len(records))
	for i, r := range records {
		entries[i] = Entry(d, &LogRecord{Record: r}, false)
	}
	return entries
}

// Truth returns the expected results of a recorded input, which is given by partition.
func Truth(rules referencemodel.Rules, d *input.Decoder, log [][]LogRecord) *referencemodel.History {
	w := referencemodel.NewHistory(rules, len(log))
	for p, records := range log {
		for _, r := range records {
			misplaced := Partition([]byte(r.Key), int32(len(log))) != int32(p)
			w.Append(int32(p), r.Offset, Entry(d, &r, misplaced))
		}
	}
	return w
}

// Partition is the partition among n where Kafka's Java clients put key: the low 31 bits of its
// murmur2 hash, modulo n. It is independent of the service's implementation, which it checks.
func Partition(key []byte, n int32) int32 {
	const m = 0x5bd1e995
	h := uint32(0x9747b28c) ^ uint32(len(key))
	for ; len(key) >= 4; key = key[4:] {
		k := binary.LittleEndian.Uint32(key) * m
		h = h*m ^ (k^k>>24)*m
	}
	for i, b := range key {
		h ^= uint32(b) << (8 * i)
	}
	if len(key) > 0 {
		h *= m
	}
	h = (h ^ h>>13) * m
	h ^= h >> 15
	return int32(h&0x7fffffff) % n
}
