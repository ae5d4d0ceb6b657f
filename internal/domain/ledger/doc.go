// Package ledger accounts for the records that are not counted. It does no I/O, and never affects a
// row or a count.
//
// Every rejected event is booked in a [Book], and its dead letter carries a [Ticket]. When a record
// with that ticket is accepted or ignored, the event is settled. Settling is idempotent, so a replay
// can be repeated. The books are committed in the checkpoint rows of latest-delivery, and their
// balances travel in the tallies.
//
// A share needs the events of all partitions. So a [Meter] counts them by hour of record time where
// they are read, and count-per-status adds them up in a [Monitor], which decides on the warnings.
// [Summarize] turns its checkpoint row into what responses show.
package ledger

import "time"

// Times are record timestamps in Unix milliseconds, unless they are named otherwise.
const (
	minute = int64(time.Minute / time.Millisecond)
	hour   = 60 * minute
	day    = 24 * hour
)

// Day returns the day of a record timestamp, as a [codecs.Series] has it.
func Day(at int64) int64 { return at / day }

// Millis converts Unix nanoseconds to a time of this package. Times before 1970 become 0.
func Millis(nanos int64) int64 { return max(0, nanos/int64(time.Millisecond)) }
