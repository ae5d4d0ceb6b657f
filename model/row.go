package model

import "deliverystat/internal/wire"

// None is the value of a time that is not set, such as the eviction watermark before any eviction.
const None = wire.NoTime

// OrderKey holds the facts by which the events of one delivery are totally
// ordered. How they compare depends on settings: see counting.Settings.
type OrderKey struct {
	OccurredAt   int64 // event time, Unix nanoseconds
	Status       Status
	ZeroSequence bool  // the event carries the sequence 0
	Sequence     int64 // 0 if it is that, or if there is none
	EventID      string
	Hash         uint64
}

// Sequenced reports whether the event carries a sequence.
func (k *OrderKey) Sequenced() bool { return k.Sequence != 0 || k.ZeroSequence }

// RowDimension is the value of a dimension and the order key of the latest event that carried
// it. Key is nil if that is the row's latest event.
type RowDimension struct {
	Value string // "" = no event carried it
	Key   *OrderKey
}

// StatusTimes holds the first and last event times of one status of a delivery.
type StatusTimes struct {
	Status      Status
	First, Last int64
}

// Closing is how a delivery was closed, and when. The zero Closing is none.
type Closing struct {
	Status   Status // terminal, or ABANDONED
	ClosedAt int64
}

// Row is the value of one delivery in the table latest-delivery: the merged events and the last
// summary sent. It is immutable once shared.
type Row struct {
	Latest     OrderKey // the latest event
	RawStatus  string   // of the latest event, as Event.RawStatus
	Dimensions [NumDimensions]RowDimension
	Timeline   []StatusTimes // ordered by Status, one entry per status seen
	Summarized Closing       // in the last summary sent; none if there was none or it said REOPENED

	// Repeats are event times between the first and the last time of a status, in ascending order. Older ones
	// may be dropped, because exact stays under any reordering would need every event. A row that is [Row.Interleaved]
	// has History instead, or if it is from before the migration, only the repeats of the last status after all others.
	Repeats []int64

	Corrections Corrections

	// Source marks the source whose event has set the status. It depends on the order of the records, so only
	// notifications use it, and no comparison of rows does.
	Source SourceMark

	// The remaining fields are zero in most rows.

	// History is an encoded [History] of all deliveries of the ID, if the timeline does not say enough: the
	// delivery was reopened, for example. Its dimensions are those of earlier deliveries. It replaces Repeats.
	History string
	Since   int64 // when the status began; only with History

	Schedule Schedule // of the current delivery

	ThinnedUntil int64 // the latest event time that was dropped because it only repeated a status
	PartialUntil int64 // the time up to which dropped events may have started a stay

	// ForgottenUntil is the order time up to which events belong to earlier deliveries of the ID that were dropped.
	ForgottenUntil int64

	// RememberedFrom is the order time from which the ending of the row lasts, if the events are earlier. It is set by an
	// event with the header accept-late, whose ending would otherwise have expired before the next such event.
	RememberedFrom int64

	// SkippedEnding means that release 0.12.0 or an earlier one has begun the row, perhaps without reading the ID's ending.
	SkippedEnding bool

	// Withheld means that an earlier summary stands for the closing, such as the one from before a reduced ending. It may have
	// values that the row lacks, so the row has not replaced it.
	Withheld bool

	UnmarkedAt int64 // the latest time of an event that is [Event.Unmarked]; a row with History has it there

	Attributes Attributes // see [Row.CurrentAttributes]

	// ReplacedAttributes are the values that Attributes lacks for the summaries of earlier deliveries of the ID. Only a row
	// with History has any. A name can occur several times, so only attr.Stored reads them.
	ReplacedAttributes Attributes
}

// OpenedAt returns the earliest event time of the delivery.
func (r *Row) OpenedAt() int64 {
	first := r.Latest.OccurredAt
	for i := range r.Timeline {
		first = min(first, r.Timeline[i].First)
	}
	return first
}
