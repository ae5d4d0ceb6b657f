package processors

import (
	"slices"
	"strconv"
	"sync"
	"time"
	"unsafe"

	"deliverystat/codecs"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
)

// sourceEpoch is what one epoch read from one partition of a source.
type sourceEpoch struct {
	consumed bool // a record was read, even if it was no event
	events   []sourceEvent
	bytes    []byte         // of the events
	headers  []kafka.Header // of the events, once they are written
	letters  []deadLetter
	ignored  int64
	repairs  repairCounts
	lost     int64
	report   []codecs.Recent // nil if there is nothing to report

	resumed    *codecs.Checkpoint // before the events; may be nil
	checkpoint *codecs.Checkpoint // after them; may be nil
	caughtUp   *codecs.Checkpoint // after them, at the end of a rewind; may be nil
}

// sourceEvent is an event, where it was read, and whether it is to be applied even
// if it is late.
type sourceEvent struct {
	// In sourceEpoch.bytes, one after the other: the delivery ID, the offset in decimal, and the native event.
	key, offset, value, end int
	occurredAt              int64
	index                   int       // among the events of the record, -1 if it is the only one
	timestamp               time.Time // of the record, by which the event was admitted
	acceptLate              bool
}

// sourceEpochs holds committed epochs, emptied. A backlog would allocate 500 bytes per event otherwise.
var sourceEpochs = sync.Pool{New: func() any { return new(sourceEpoch) }} //nolint:gochecknoglobals // a pool is shared

// recycle reuses the memory of a committed epoch, unless that has grown in a backlog which is over.
func (ep *sourceEpoch) recycle() {
	if cap(ep.events) > 1024+32*len(ep.events) {
		return
	}
	*ep = sourceEpoch{events: ep.events[:0], bytes: ep.bytes[:0], headers: ep.headers[:0]}
	sourceEpochs.Put(ep)
}

// add encodes an event at once: its strings would keep the whole fetched batch in memory.
func (ep *sourceEpoch) add(e *codecs.Event, l *codecs.Lifecycle, r *kafka.Record, index int, acceptLate bool) {
	key := len(ep.bytes)
	b := append(ep.bytes, e.DeliveryID...)
	offset := len(b)
	b = strconv.AppendInt(b, r.Offset, 10)
	ep.bytes = codecs.AppendNative(b, e, l)
	ep.events = append(ep.events, sourceEvent{
		key: key, offset: offset, value: len(b), end: len(ep.bytes),
		occurredAt: e.OccurredAt, index: index, timestamp: r.Timestamp, acceptLate: acceptLate,
	})
}

// normalizeEpoch writes an epoch of a source.
type normalizeEpoch struct {
	*sourceEpoch
	cfg       *NormalizeConfig
	partition int32
}

// Write implements exactlyonce.Epoch.
func (ep normalizeEpoch) Write(w *exactlyonce.Writer) error {
	origin := [...]kafka.Header{
		{Key: []byte(HeaderSourceTopic), Value: []byte(ep.cfg.Source)},
		{Key: []byte(HeaderSourcePartition), Value: strconv.AppendInt(nil, int64(ep.partition), 10)},
		{Key: []byte(HeaderSourceOffset)},
	}
	w.Records = slices.Grow(w.Records, len(ep.events)+len(ep.letters)+len(ep.report)+2)
	now := ep.cfg.Now()
	if c := ep.resumed; c != nil {
		ep.writeHeader(w, c.Partition, checkpointHeader(c))
	}
	if c := ep.checkpoint; c != nil && len(ep.events) == 0 {
		ep.writeHeader(w, c.Partition, checkpointHeader(c))
	}
	headers := slices.Grow(ep.headers, len(origin)*len(ep.events)+1)
	for i := range ep.events {
		e := &ep.events[i]
		origin[len(origin)-1].Value = ep.bytes[e.offset:e.value]
		first := len(headers)
		headers = append(headers, origin[:]...)
		if e.index >= 0 {
			headers = append(headers, *indexHeader(e.index))
		}
		if e.acceptLate {
			headers = append(headers, kafka.Header{Key: []byte(HeaderAcceptLate), Value: []byte("true")})
		}
		if ep.cfg.Settings.delayed(e, now) {
			headers = append(headers, kafka.Header{Key: []byte(headerSourceDelayed), Value: []byte("true")})
		}
		if i == len(ep.events)-1 {
			headers = append(headers, checkpointHeader(ep.checkpoint))
		}
		key := unsafe.String(&ep.bytes[e.key], e.offset-e.key) //nolint:gosec // unchanged until the epoch is committed
		w.RecordNotBefore(e.timestamp, ep.cfg.Topics.Events, key, ep.bytes[e.value:e.end], headers[first:])
	}
	ep.headers = headers
	if c := ep.caughtUp; c != nil {
		ep.writeHeader(w, c.Partition, checkpointHeader(c))
	}
	for i := range ep.letters {
		key, value, headers := ep.letters[i].record()
		w.Record(ep.cfg.Topics.DeadLetters, key, value, headers)
	}
	for i := range ep.report {
		ep.writeHeader(w, ep.report[i].Partition, kafka.Header{Key: []byte(HeaderSourceReport), Value: codecs.AppendRecent(nil, ep.report[i:i+1])})
	}
	return nil
}

// writeHeader sends a header about a partition of the source to latest-delivery. The record has no
// value, so it is no event for any reader of the input.
func (ep normalizeEpoch) writeHeader(w *exactlyonce.Writer, partition int32, h kafka.Header) {
	w.Record(ep.cfg.Topics.Events, ep.cfg.Source+"/"+strconv.Itoa(int(partition)), nil, []kafka.Header{h})
}
