package model

import "time"

// MaxStartAhead is how far after its event time an event can schedule the start of a delivery. It bounds
// for how long a delivery without further events stays live, and so the input that a rebuild needs.
const MaxStartAhead = 30 * 24 * time.Hour

// Event is one decoded delivery event.
type Event struct {
	DeliveryID string // 1–256 bytes of UTF-8 without control characters
	EventID    string // "" if the source has none
	Status     Status
	RawStatus  string // the name as sent where it is not the canonical one, else ""
	OccurredAt int64  // event time, Unix nanoseconds
	Sequence   int64  // per delivery, 0 if missing
	Sequenced  bool   // the event carries a sequence
	Dimensions [NumDimensions]string
	Hash       uint64 // of the canonical content: the last component of the order key

	// These are Unix nanoseconds, and 0 if the event has none.
	PromisedBy int64 // when the delivery was promised to be complete
	StartsAt   int64 // when work on a scheduled delivery is to begin; at most [MaxStartAhead] after OccurredAt

	// ReportedAt, unless it is 0, orders the event among the others of its delivery, and OccurredAt only dates it. It is
	// the time of the report of a closing with closed_at, or the time at which a change was logged. The hash does not cover it.
	ReportedAt int64
	ReportedIn uint16 // a hash of the topic of that report. The clocks of different topics are not compared
	// Unmarked says that the record has a field of the profile's setting removed, without a value that removes the delivery.
	// The hash does not cover it.
	Unmarked bool
	// InsertedIn, unless it is 0, is a hash of the topic whose change stream has inserted the delivery's database row with this
	// event; see [Correction.CommittedIn]. The hash of the event does not cover it.
	InsertedIn uint32

	Attributes Attributes // the hash does not cover them

	Correction *Correction // nil for an event of the system of record
}
