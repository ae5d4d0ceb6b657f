package republish

import (
	"slices"
	"strconv"
	"time"
	"unsafe"

	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// epoch is what one epoch read from one partition of a source.
type epoch struct {
	consumed    bool // a record was read, even if it was no event
	events      []sourceEvent
	bytes       []byte         // of the events
	headers     []kafka.Header // of the events, once they are written
	deadLetters []records.DeadLetter
	ignored     int64
	doubts      int // among the events
	repairs     records.RepairCounts
	lost        int64
	activity    *model.Report  // for the last event; may be nil
	reports     []sourceReport // in records of their own
	links       []link         // in the order of their events

	resumed    *model.SourceCheckpoint // before the events; may be nil
	checkpoint *model.SourceCheckpoint // of an epoch without events; may be nil
	caughtUp   *model.SourceCheckpoint // after the events, at the end of a rewind; may be nil
}

// sourceEvent is an event, where it was read, and whether it is to be applied even
// if it is late.
type sourceEvent struct {
	// In epoch.bytes, one after the other: the delivery ID, the offset in decimal, and the native event.
	key, offset, value, end int
	sourceOffset            int64
	occurredAt              int64
	index                   int       // among the events of the record, -1 if it is the only one
	timestamp               time.Time // of the record, by which the event was admitted
	acceptLate              bool
	replayed                *ledger.Ticket // that the event has settled, or nil
	doubt                   *kafka.Header  // of a record that has no event; see State.addDoubt
}

// recycled returns an empty epoch with the memory of ep, unless that has grown in a backlog which is over.
// A backlog would allocate 500 bytes per event otherwise. ep may be nil.
func (ep *epoch) recycled() *epoch {
	if ep == nil || cap(ep.events) > 1024+32*len(ep.events) {
		return &epoch{}
	}
	*ep = epoch{events: ep.events[:0], bytes: ep.bytes[:0], headers: ep.headers[:0]}
	return ep
}

// add completes e, which was read from r, and encodes it at once: its strings would keep the whole fetched batch in memory.
func (ep *epoch) add(id string, r *kafka.Record, e sourceEvent, appendValue func([]byte) []byte) {
	e.sourceOffset, e.timestamp = r.Offset, r.Timestamp
	e.key, e.offset = len(ep.bytes), len(ep.bytes)+len(id)
	b := strconv.AppendInt(append(ep.bytes, id...), r.Offset, 10)
	ep.bytes = appendValue(b)
	e.value, e.end = len(b), len(ep.bytes)
	ep.events = append(ep.events, e)
}

// epochWriter writes an epoch of a source.
type epochWriter struct {
	*epoch
	cfg       *Config
	partition int32
	reading   kafka.Header
}

// Write implements exactlyonce.Epoch.
func (ep epochWriter) Write(w *exactlyonce.Writer) error {
	origin := [...]kafka.Header{
		{Key: []byte(records.HeaderSourceTopic), Value: []byte(ep.cfg.Source)},
		{Key: []byte(records.HeaderSourcePartition), Value: strconv.AppendInt(nil, int64(ep.partition), 10)},
		{Key: []byte(records.HeaderSourceOffset)},
	}
	w.Records = slices.Grow(w.Records, len(ep.events)+len(ep.deadLetters)+len(ep.reports)+2)
	if c := ep.resumed; c != nil {
		ep.writeHeaders(w, c.Partition, checkpointHeader(c))
	}
	if c := ep.checkpoint; c != nil {
		ep.writeHeaders(w, c.Partition, checkpointHeader(c))
	}
	headers := slices.Grow(ep.headers, len(origin)*len(ep.events)+len(ep.links)+2)
	links := ep.links
	for i := range ep.events {
		e := &ep.events[i]
		origin[len(origin)-1].Value = ep.bytes[e.offset:e.value]
		first := len(headers)
		headers = append(headers, origin[:]...)
		if e.index >= 0 {
			headers = append(headers, *indexHeader(e.index))
		}
		if e.acceptLate {
			headers = append(headers, kafka.Header{Key: []byte(records.HeaderAcceptLate), Value: []byte("true")})
		}
		if e.replayed != nil {
			headers = append(headers, records.TicketHeader(e.replayed))
		}
		value := ep.bytes[e.value:e.end]
		if e.doubt != nil {
			headers, value = append(headers, *e.doubt), nil
		}
		if i == len(ep.events)-1 && ep.activity != nil {
			headers = append(headers, ep.reading, reportHeader(ep.activity))
		}
		if i == links[0].event { // the last event has a link
			headers, links = append(headers, checkpointHeader(&links[0].checkpoint)), links[1:]
		}
		key := unsafe.String(&ep.bytes[e.key], e.offset-e.key) //nolint:gosec // unchanged until the epoch is committed
		w.RecordNotBefore(e.timestamp, ep.cfg.Events, key, value, headers[first:])
	}
	ep.headers = headers
	if c := ep.caughtUp; c != nil {
		ep.writeHeaders(w, c.Partition, checkpointHeader(c))
	}
	for i := range ep.deadLetters {
		key, value, headers := ep.deadLetters[i].Record()
		w.Record(ep.cfg.DeadLetters, key, value, headers)
	}
	for i := range ep.reports {
		r := &ep.reports[i]
		headers := []kafka.Header{ep.reading, reportHeader(&r.Report)}
		if r.checkpoint != nil {
			headers = append(headers, checkpointHeader(r.checkpoint))
		}
		ep.writeHeaders(w, r.partition, headers...)
	}
	return nil
}

// writeHeaders sends headers about a partition of the source to latest-delivery. The record has no
// value, so it is no event for any reader of the input.
func (ep epochWriter) writeHeaders(w *exactlyonce.Writer, partition int32, headers ...kafka.Header) {
	w.Record(ep.cfg.Events, reportKey(ep.cfg.Source, partition), nil, headers)
}

func reportKey(source string, partition int32) string {
	return source + "/" + strconv.Itoa(int(partition))
}
