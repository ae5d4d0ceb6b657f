// Package records has what latest-delivery and the republishing of sources both know about Kafka records: their
// headers, their timestamps, and the dead letter of a rejected one.
package records

import (
	"slices"
	"strconv"

	"deliverystat/codecs/input"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
)

// The headers of a republished event name the record of the source that it came from. Dead
// letters of later stages keep them.
const (
	HeaderSourceTopic     = "deliverystat.source.topic"
	HeaderSourcePartition = "deliverystat.source.partition"
	HeaderSourceOffset    = "deliverystat.source.offset"
	// HeaderSourceIndex is the place of the event among those of its record, from 0. Only
	// events of records that hold several have it, and their dead letters.
	HeaderSourceIndex = "deliverystat.source.index"
)

// HeaderAcceptLate is "true" on a record whose event must be applied even if it is late. An
// operator sets it when replaying late dead letters; producers should not. Events that
// are republished from a source keep it.
const HeaderAcceptLate = "deliverystat.accept_late"

// AcceptsLate reports whether r carries HeaderAcceptLate.
func AcceptsLate(r *input.Record) bool {
	return r.Headers != nil && slices.ContainsFunc(r.Headers(), func(h input.Header) bool { return h.Key == HeaderAcceptLate && string(h.Value) == "true" })
}

// HasAcceptLate is AcceptsLate without a copy of the headers, for a check of every record.
func HasAcceptLate(r *kafka.Record) bool {
	return slices.ContainsFunc(r.Headers, func(h *kafka.Header) bool { return string(h.Key) == HeaderAcceptLate && string(h.Value) == "true" })
}

// HeaderReread marks an event that deliverystat reread has published, and names the record that it came
// from. It is the last header of its record. Such an event is no new traffic, and rejecting it adds
// nothing to the ledger: its original is counted or outstanding already.
const HeaderReread = "deliverystat.reread"

// IsReread reports whether r has [HeaderReread].
func IsReread(r *kafka.Record) bool {
	return len(r.Headers) > 0 && string(r.Headers[len(r.Headers)-1].Key) == HeaderReread
}

// HeaderSourceReport holds a [model.Report]: what the processor of a source has read, rejected and
// settled. It is on a record without a value, or precedes [HeaderSourceCheckpoint].
const HeaderSourceReport = "deliverystat.source.report"

// HeaderSourceCheckpoint holds a [model.SourceCheckpoint]. It is the last header of its record.
const HeaderSourceCheckpoint = "deliverystat.source.checkpoint"

// IsRepublished reports whether the processor of a source has written r: an event, a report or a checkpoint.
func IsRepublished(r *kafka.Record) bool {
	return slices.ContainsFunc(r.Headers, func(h *kafka.Header) bool {
		switch string(h.Key) {
		case HeaderSourceTopic, HeaderSourceReport, HeaderSourceCheckpoint:
			return true
		}
		return false
	})
}

// IsCopy reports whether a processor has written r to the input, for a source or to forward an event.
func IsCopy(r *kafka.Record) bool { return IsRepublished(r) || IsForwarded(r) }

// OriginalInSource returns the topic, partition and offset from which an event was republished, or nil for any other record.
func OriginalInSource(r *kafka.Record) *kafka.Record {
	var original kafka.Record
	for _, h := range r.Headers {
		switch string(h.Key) {
		case HeaderSourceTopic:
			original.Topic = string(h.Value)
		case HeaderSourcePartition:
			partition, _ := strconv.ParseInt(string(h.Value), 10, 32) // here and below: the processor writes a number
			original.Partition = int32(partition)
		case HeaderSourceOffset:
			original.Offset, _ = strconv.ParseInt(string(h.Value), 10, 64)
		}
	}
	if original.Topic == "" {
		return nil
	}
	return &original
}

// TicketOf returns the ticket of a record that is the replay of a dead letter.
func TicketOf(r *kafka.Record) (ledger.Ticket, bool) {
	for _, h := range r.Headers {
		if string(h.Key) == ledger.Header {
			return ledger.ParseTicket(string(h.Value))
		}
	}
	return ledger.Ticket{}, false
}

// TicketHeader is the reverse of [TicketOf].
func TicketHeader(t *ledger.Ticket) kafka.Header {
	return kafka.Header{Key: []byte(ledger.Header), Value: []byte(t.String())}
}
