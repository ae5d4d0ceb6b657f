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
//   - Events with one time and status are stored as one. Arrival order can then decide a dimension or the order ID if
//     those events disagree about it, or if the first of them disagrees with an event between their sequences.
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
