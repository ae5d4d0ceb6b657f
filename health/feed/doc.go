// Package feed notices that a topic has stopped or changed, by comparing the topic with its baseline: what it has
// sent in each hour of the last three weeks. The package does no I/O, and never affects a row or a count.
//
// Events are counted by hour as [model.Traffic] where they are read, and travel with the activity of package ledger.
// count-per-status sums them in a [Recorder] for each topic, which also finds the fields that have gone missing.
// The baseline is stored in two parts, Past and Recent of [model.Feed]. Each hour also says which of its slots of
// five minutes had events.
//
// Whether a topic has stopped depends on the wall clock and on the working days, so each reader judges that itself.
// [Judge] returns the one state of a topic that the notifications, the board, the warnings and the alerts share.
// [Gaps] applies the same rules to the earlier pauses of the topic, and returns those for which no backlog has arrived.
// It adds the shorter stops of a feed that fills every slot (shortstops.go).
//
// A judgment answers five questions, each in its own file:
//
//  1. What does the topic usually send at this time? That is the median of up to three earlier weeks or days
//     (baseline.go).
//  2. Since when are events missing? The answer allows for the usual age of the events (age.go).
//  3. Is that pause longer than the baseline explains? Then the topic is silent (silence.go).
//  4. Is the next event due within minutes (busy.go)? Then the topic is awaited, and after 25 minutes interrupted
//     (status.go), unless the pause lacks only a few events (lull.go).
//  5. Has the topic paused at this time of day recently? Then the topic has new opening hours, and questions 3 and 4
//     leave out the closed hours (hours.go). Once such a pause has repeated, it hides no events (repeats.go).
//
// A feed of polls or batches is never awaited in that sense. [BatchesUntil] says how far it has sent its events.
//
// # Short stops and quiet hours
//
//   - An interruption or a silence can leave a gap. So can a stop of 15 minutes that lacks 25 events, if the source
//     usually has an event in every five minutes. That gap has no warning, but status names it.
//   - If the source is not usually busy at that time, an interruption and its wait end after four hours.
//   - The deliveries of a source of hourly batches wait from its first missing batch, although it is silent only after
//     18 to 24 hours. Notifications do not wait for a source that has few events.
//   - New opening hours can leave a gap. If single events follow the closing, the evenings of the next two weeks can
//     warn too.
//   - For two weeks after a long outage or a change to summer time, source_silent comes later. An outage that ends
//     before that warning raises no source_gap.
//   - Without two days of baseline, the metric deliverystat_source_silent is absent.
package feed

import "time"

// Times are in Unix milliseconds, unless they are named otherwise.
const (
	second = int64(time.Second / time.Millisecond)
	minute = 60 * second
	slot   = 5 * minute
	hour   = 60 * minute
	day    = 24 * hour
	week   = 7 * day

	// baselineHours covers the three weeks that are compared, and the hours around their start.
	baselineHours = 22 * 24
)

func nanos(at int64) int64  { return at * int64(time.Millisecond) }
func millis(at int64) int64 { return at / int64(time.Millisecond) }
