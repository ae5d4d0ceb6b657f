package model

// Reason is why a record was rejected. The set is closed, since it is a metric label.
type Reason string

// The reasons. Those below the blank line are assigned by package processors.
const (
	Unreadable       Reason = "unreadable"         // not JSON, or an unknown shape
	WrongType        Reason = "wrong_type"         // a field has the wrong JSON type
	MissingField     Reason = "missing_field"      // delivery_id, status or occurred_at is missing
	InvalidID        Reason = "invalid_id"         // not 1–256 bytes of UTF-8 without control characters
	InvalidTime      Reason = "invalid_time"       // not a time, or before 2015
	AttributeTooLong Reason = "attribute_too_long" // only in stored dead letters and warnings
	KeyMismatch      Reason = "key_mismatch"       // the record key is not the delivery ID
	UnknownSchema    Reason = "unknown_schema"     // not in the schema registry; assigned by package schemas
	UnusableSchema   Reason = "unusable_schema"    // in the registry, but it does not compile

	NoSequence     Reason = "no_sequence" // --order-by=sequence and the event has none
	WrongPartition Reason = "wrong_partition"
	Future         Reason = "future" // later than the record's timestamp + max-future
	TooLate        Reason = "late"
)

// Reasons returns all reasons.
func Reasons() []Reason {
	return []Reason{
		Unreadable, WrongType, MissingField, InvalidID, InvalidTime, AttributeTooLong, KeyMismatch, UnknownSchema, UnusableSchema,
		NoSequence, WrongPartition, Future, TooLate,
	}
}
