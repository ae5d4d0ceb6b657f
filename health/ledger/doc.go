// Package ledger accounts for the records that are not counted. It does no I/O, and never affects a
// row or a count.
//
// Every rejected event is recorded in a [Book], and its dead letter carries a [Ticket]. Accepting
// or ignoring a record with that ticket settles the event. Settling is idempotent, so a replay can
// be repeated. The command reread settles the events of sources with a [model.Report] instead.
// Tickets are consecutive numbers, because offsets do not form ranges. A recent rate
// would not do, because good events erase it. The books are committed in the checkpoint rows of
// latest-delivery, so they need no further topic and no further ACL.
// Tallies carry their balances.
//
// The share of rejected events needs all partitions, which only count-per-status sees. So a [Meter]
// counts events by hour of record time where they are read, and count-per-status sums them in a
// [Monitor], which raises the warnings and gives package feed the arrivals. [Summarize] prepares its checkpoint row for
// responses.
package ledger

import "time"

// Times are record timestamps in Unix milliseconds, unless they are named otherwise.
const (
	minute = int64(time.Minute / time.Millisecond)
	hour   = 60 * minute
	day    = 24 * hour
)

// Day returns the day of a record timestamp, as stored in a [model.Series].
func Day(at int64) int64 { return at / day }

// Millis converts Unix nanoseconds to a time of this package. Times before 1970 become 0.
func Millis(nanos int64) int64 { return max(0, nanos/int64(time.Millisecond)) }
