package records

import (
	"time"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
)

// Decoded is the record that a partition is processing. Its memory is reused for the next one.
type Decoded struct {
	Record   input.Record
	Decoded  input.Decoded
	headers  []*kafka.Header
	Zoneless bool // see input.Record
	Trace    changeevent.Trace

	next int64 // the offset after the previous record; 0 if there was none
}

// Init prepares in for the records of a topic. in must not be copied afterwards.
func (in *Decoded) Init(topic string) {
	in.Record.Topic, in.Record.Zoneless, in.Record.Trace = topic, &in.Zoneless, &in.Trace
	in.Record.Headers = func() []input.Header { // most records are decoded without their headers
		headers := make([]input.Header, len(in.headers))
		for i, h := range in.headers {
			headers[i] = input.Header{Key: string(h.Key), Value: h.Value}
		}
		return headers
	}
}

// Reset copies the headers and the timestamp of the next record. The caller sets the key and the value.
func (in *Decoded) Reset(r *kafka.Record) {
	in.headers, in.Zoneless, in.Record.Timestamp = r.Headers, false, Timestamp(r)
	in.Record.Forwarded = IsForwarded(r)
	in.Trace.Begin()
}

// ForLedger returns what the ledger needs to know about the decoded event, which has that verdict.
func (in *Decoded) ForLedger(v *counting.Verdict, replayed bool, decoder *input.Decoder) ledger.Event {
	d := &in.Decoded
	scheduled := d.Event.StartsAt != 0 || d.Outcome == input.IsRejected && decoder.MayHaveStart(in.Record.Value)
	return ledger.Event{Decoded: d, Reason: v.Reason, Zoneless: in.Zoneless, Times: in.Trace.Times, Replayed: replayed, Scheduled: scheduled}
}

// Incident returns what the decoded event of r shows about a change stream of that source, if anything.
// It must be called for each event.
func (in *Decoded) Incident(r *kafka.Record, source string, now func() time.Time) (model.Incident, bool) {
	d, next := &in.Decoded, in.next
	in.next = r.Offset + 1
	if d.Cause == "" || d.Cause == model.CauseDeleteAsTombstone && mayHaveHadDelete(r, next, now()) {
		return model.Incident{}, false
	}
	at := in.Record.Timestamp
	if at == model.None || at > now().UnixNano() {
		at = now().UnixNano()
	}
	return model.Incident{Cause: d.Cause, Source: source, Partition: r.Partition, From: r.Offset, To: r.Offset + 1, Count: 1, At: at}, true
}

// Pass takes the place of [Decoded.Incident] for a record that was forwarded.
func (in *Decoded) Pass(r *kafka.Record) { in.next = r.Offset + 1 }

// minCompactionAge is less than the age at which compaction usually reaches a record, whose segment must be closed first.
const minCompactionAge = 10 * time.Minute

// mayHaveHadDelete reports whether the delete of a tombstone that names no delivery may have been read before a restart, or
// compacted. next is the offset after the previous record. A gap of one offset before a recent record is a transaction marker.
func mayHaveHadDelete(r *kafka.Record, next int64, now time.Time) bool {
	return next == 0 || r.Offset > next+1 || r.Offset > next && now.Sub(r.Timestamp) > minCompactionAge
}

// Reject records the decoded event, or all of a rejected list, in a book. It returns their series and their ticket.
func (in *Decoded) Reject(book *ledger.Book, event *model.Series, log string, partition int32) (*model.Series, *ledger.Ticket) {
	event.Count = int64(1 + in.Decoded.More)
	series := book.Reject(event, log)
	ticket := ledger.Last(series, partition)
	ticket.More = event.Count - 1
	return series, &ticket
}

// Clock gives the ledger the times of records.
type Clock struct {
	latest int64 // no earlier timestamp is far ahead; saves reading the wall clock for each record
}

// Millis returns a record timestamp for the ledger, or the present if there is none or it is far ahead.
func (c *Clock) Millis(at int64, clock func() time.Time) int64 {
	if at == model.None || at > c.latest {
		now := clock()
		if c.latest = now.Add(counting.FutureMargin).UnixNano(); at == model.None || at > c.latest {
			at = now.UnixNano()
		}
	}
	return ledger.Millis(at)
}

// RepairCounts are the events of one epoch with invalid optional fields, by what was repaired.
type RepairCounts map[input.Repairs]int64

// Count adds the repairs of an event, unless it was rejected.
func (c *RepairCounts) Count(d *input.Decoded, v *counting.Verdict) {
	if d.Repairs == 0 || v.Reason != "" {
		return
	}
	if *c == nil {
		*c = RepairCounts{}
	}
	(*c)[d.Repairs]++
}
