// Package counting has the rules of docs/how-it-works/counting.md as pure functions: what an event does to the row of
// its delivery, and in which state a row is at a given stream time. It uses no Kafka client, no metrics and no
// clock, which the linters enforce. Package processors calls it from its Goka callbacks. The tests of a single rule are
// beside its file, and the tests that need the callbacks are in package processors.
//
//	validate.go       which records are events
//	order.go          which of two events is the later one
//	transition.go     merges an event into the usual row, with timeline.go, since.go and schedule.go
//	simplerow.go      when a row needs a history
//	history.go        derives any other row from a list of its events
//	candidates.go     which values of a dimension a history keeps
//	sequence.go       how sequences correct the order of a history
//	corrections.go    how a history keeps corrections apart from real events
//	attributes.go     the attributes, which no count depends on, with replacedattributes.go
//	samerow.go        whether an event has changed a row, or its summary
//	reports.go        the place of an event that was reported later than it happened
//	deletes.go        which deletes concern a row, and which events undo them
//	yielding.go       when a delete, an estimated closing or a repeated status has no effect
//	reuse.go          when an event starts a new delivery under the same ID
//	inheritance.go    which values a return takes from the previous delivery
//	overruled.go      when an event after an outcome has no effect, with protection.go
//	arrival.go        when a delivery has arrived, which decides whether it is on time
//	replace.go        how reread replaces the events that an earlier profile has read
//	expiry.go         stream time, and when a delivery is closed, abandoned and evicted
//	ending.go         what remains of an evicted row
//	reducedendings.go what the endings and rows of earlier releases have lost
//	summaries.go      which summaries a change causes, with closeddeliveries.go
//	rulechange.go     when the rules of a table have changed, and whether reread has applied them
//	migration.go      how a table of earlier counting rules gets the current ones
//	rowview.go        a row as readers see it
//	flow.go           what a row contributes to the flow of a period
//	settings*.go      the settings on which all of that depends, and what a change of them means
//	addedrules.go     the rules that a table gains by a rollout
//
// The examples in the comments have the built-in statuses, and their times are event times. examples_test.go runs them.
// The latest event of a row is the greatest by the order of order.go.
//
// # Ties and rare cases
//
//   - Between two values of a dimension with the same event time, ties go to the higher sequence, then the later
//     status, then the greater text. A cleared value is the least text.
//   - Events with one time and status are stored as one. Their order in the topic can then decide a dimension or the
//     order ID if those events disagree about it, or if the first of them disagrees with an event between their sequences.
//   - If sequences order two events of one time against their ranks, and a later event follows, a simple row keeps only
//     the order of the ranks. A correction or a delete can then have the wrong effect.
//   - An event with another status interrupts only a status that began at an earlier time, whatever the sequences of
//     equal times are. So after ASSIGNED and PICKED_UP at 10:00, and ASSIGNED again at 14:00, since is 10:00.
//   - If time, sequence and rank are equal, a real event is later than a correction or a delete.
//   - A later closing with another outcome follows an estimate that is not final, as that closing would have followed
//     the lost event. The estimate then stays in the timeline.
//   - An event with another status has no stay if the event is stamped after the start of the current status. An
//     example is a live event within --terminal-skew after the closing.
//   - Events that a final status outranks start no stay, unless another final status follows: RETURNING between a final
//     DELIVERED and a final RETURNED has a stay.
//
// # Unlisted statuses
//
// After an outcome, a status that the lifecycle does not list is overruled until another listed status follows. The
// reopening or the new delivery then dates from the unlisted status, and its values count. After DELIVERED on Monday:
//
//   - RATED at any time, with or without another DELIVERED, leaves the parcel delivered on Monday. The second DELIVERED
//     keeps the time and the courier of the first.
//   - DISPUTED on Monday and DELIVERING on Wednesday are one delivery, which has been live again since Monday.
//   - PAID on Wednesday and then CREATED are a new delivery from PAID on. After a final status, it begins at CREATED.
//   - RATED on Monday and CREATED on Wednesday are a new delivery from CREATED on.
//
// # Events that stand in for others
//
// Such an event sets no status if the better information exists, whichever is read first. It can still supply a
// dimension or a promise.
//
//   - The delete of a database row yields to an earlier closing or removal. D-1 is delivered at 10:45, and its row is
//     deleted at 23:00. D-1 stays DELIVERED.
//   - An estimated closing yields to the real one, up to an hour after the export. An export of 12:00 lacks D-2, so
//     --close-missing closes D-2 at its last event, 10:00. A DELIVERED of 10:30 then replaces that closing.
//   - A keep-alive yields to a delayed event with another status, and to a delayed delete. reconcile repeats D-3's
//     PICKED_UP of 1 December with a time on 6 December. A DELIVERING of 2 December then still sets the status.
//
// # Evictions and endings
//
//   - A partition evicts nothing until its record timestamps span --allowed-lateness. A deployment that is younger than
//     --keep-closed has evicted nothing either, so no event is late yet.
//   - The row of a failed attempt stays for the shorter of --abandon-after, unless that is 0, and --remember-endings.
//   - After a closing by hand, --keep-closed starts at the correction's as_of, if that is later than the last event.
//     closed_at stays.
//   - An event that is older than the closing of an evicted delivery causes a new summary, and the delivery is evicted
//     again at once. After a repeat of the outcome, the row stays for another --keep-closed.
//   - A new delivery keeps the earlier deliveries of its ID, so that their late events still reach them. An earlier
//     delivery is forgotten --remember-endings after its own last event, or once the ID has over 64 events. Its events
//     then have no effect.
//   - A new delivery inherits only if it has a return and lacks the lifecycle's first status. It then takes the dimensions
//     and the order ID that its own events lack from the previous delivery, but no promise and no attribute.
//   - An event has no effect on an evicted delivery if it precedes all known events of the ID by over --remember-endings.
//   - After --accept-late, the ending lasts at least another --allowed-lateness, so that the old events of a delivery meet.
//   - A table that was rebuilt from a partly expired input also rejects events from before that input as late.
//
// The start of the window of closed deliveries is rounded up to a step, which depends on --allowed-lateness:
//
//	lateness of at least   24h  8h  96m  24m  8m  96s  9.6s   0.96s  less
//	step                   15m  5m  1m   15s  5s  1s   100ms  10ms   1ms
//
// # Consequences of the limits
//
// These add to docs/reference/limits.md:
//
//   - After a stray scan within --allowed-lateness of an unprotected DELIVERED, the report loses DELIVERED, and gets
//     ABANDONED instead. After a later scan, it has both. With a protection, a closing that was really withdrawn keeps
//     its first time and courier.
//   - The values that a scan has replaced before its overruling closing was read are right again if the closing has them too.
//   - Two closings that count at the limit of --max-future with one record timestamp are ordered by rank. The live
//     events of that clock stay rejected, so their stays and values are missing.
//   - A closing that is read after the ID's next delivery can cost the earlier delivery an attribute, a dimension, a
//     promise or the order ID.
//
// # Attributes
//
//   - A delivery keeps a renamed or removed attribute until reread. Beyond eight names, the oldest value is dropped.
//   - A correction changes no attribute, unless its file has the attribute's column.
//
// # Changes of the settings
//
//   - Each table partition records the last 32 versions of the settings, and the input offset from which each version
//     applies.
//   - verify --from events and explain switch settings at the same offsets. They read earlier profiles from the table.
//   - Every commit includes the compressed profile. With many hundreds of aliases, a longer --commit-interval reduces
//     that overhead of some kilobytes per partition.
//   - A backlog that evicts thousands of deliveries per commit delays a change of the settings.
//   - A replica that owns all partitions applies a change before reading any record.
package counting
