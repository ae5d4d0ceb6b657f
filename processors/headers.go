package processors

import (
	"time"

	"deliverystat/internal/counting"
	"deliverystat/processors/internal/records"
)

// The headers of republished events and of dead letters. docs/reference/topics.md describes each.
const (
	HeaderSourceTopic      = records.HeaderSourceTopic
	HeaderSourcePartition  = records.HeaderSourcePartition
	HeaderSourceOffset     = records.HeaderSourceOffset
	HeaderSourceIndex      = records.HeaderSourceIndex
	HeaderSourceCheckpoint = records.HeaderSourceCheckpoint
	HeaderSourceReport     = records.HeaderSourceReport
	HeaderReread           = records.HeaderReread
	HeaderAcceptLate       = records.HeaderAcceptLate
	HeaderTopic            = records.HeaderTopic
	HeaderPartition        = records.HeaderPartition
	HeaderOffset           = records.HeaderOffset
	HeaderMessage          = records.HeaderMessage
	HeaderReason           = records.HeaderReason
	HeaderTimestamp        = records.HeaderTimestamp
	HeaderValueLength      = records.HeaderValueLength
	HeaderValueHash        = records.HeaderValueHash
	HeaderKeyLength        = records.HeaderKeyLength
	HeaderHeadersDropped   = records.HeaderHeadersDropped
)

// RecordTime converts the timestamp of a record to Unix nanoseconds, or to codecs.None if there is none.
func RecordTime(t time.Time) int64 { return counting.RecordTime(t) }
