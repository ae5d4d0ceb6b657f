package input

import (
	"deliverystat/codecs/changeevent"
	"deliverystat/model"
)

// Header is one record header.
type Header struct {
	Key   string
	Value []byte
}

// HeaderForwarded marks the copy of an event that had the wrong key or partition.
const HeaderForwarded = "deliverystat.forwarded"

// Record is one record of an input topic as Kafka delivered it.
type Record struct {
	Key   string
	Value []byte // nil for a tombstone
	// Headers returns the record's headers. It is called only if the value lacks a field. It may be
	// nil if there are none.
	Headers   func() []Header
	Timestamp int64 // record timestamp, Unix nanoseconds; never the event time
	Topic     string
	// MarksDefaults says that Value was converted from Protobuf, and that a default which was not
	// sent is a string whose first character is a \u escape. An optional field treats it as absent.
	MarksDefaults bool
	// Zoneless, if not nil, is set to true when a decoder reads an event time that has no zone of its
	// own. It is not in [Decoded], which is equal for equal events.
	Zoneless *bool
	// Trace, if not nil, collects what the decoder notices in the records of one partition. Only deliverystat itself sets it.
	Trace *changeevent.Trace
	// Forwarded says that the record is a forwarded copy, which has the key of its original. So its key is not checked.
	Forwarded bool
	// SkipHash leaves the Hash of an event unset, for a caller that only encodes the event again.
	SkipHash bool
}

// Outcome classifies a decoded record: an event, ignored, or rejected.
type Outcome uint8

// The outcomes of decoding a record.
const (
	IsEvent    Outcome = iota
	IsIgnored          // an update or delete of an outbox row, an update of a closed row, most tombstones
	IsRejected         // rejected with a Reason; the record becomes a dead letter
)

// Decoded is the result of decoding a record.
type Decoded struct {
	Outcome Outcome
	Event   model.Event  // if IsEvent
	Reason  model.Reason // if IsRejected
	Detail  string       // one sentence for the dead letter, if IsRejected; if IsEvent, why promised_by or starts_at was dropped
	// Repairs lists the optional fields that were trimmed or dropped, if IsEvent.
	Repairs Repairs
	// ForeignKey says that the key of a forwarded copy is not the delivery ID in any form, if IsEvent.
	ForeignKey bool
	// More is the number of events beyond the first, if a list is rejected as a whole.
	More int
	// Cause, whatever the outcome, says why the counts may now differ from the table that a change stream follows.
	Cause model.Cause
	// RejectedUpdate, if IsRejected, has the delivery ID and the listed status of the record, if both can be read.
	RejectedUpdate model.RejectedUpdate
	// StatedAt, unless it is 0, is the event time in the record, which its validation has replaced by an earlier one.
	StatedAt int64
}

// StatedTime returns the event time as the record has it. Only that time can show a wrong zone or clock.
func (d *Decoded) StatedTime() int64 {
	if d.StatedAt != 0 {
		return d.StatedAt
	}
	return d.Event.OccurredAt
}

func (d *Decoded) reject(reason model.Reason, detail string) {
	*d = Decoded{Outcome: IsRejected, Reason: reason, Detail: detail}
}

// rejectAll rejects n events as one record.
func (d *Decoded) rejectAll(n int, reason model.Reason, detail string) {
	d.reject(reason, detail)
	d.More = max(0, n-1)
}
