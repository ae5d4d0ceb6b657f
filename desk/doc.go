// Package desk models what the operations desk sets at runtime: thresholds, working days, and claims
// and notes on deliveries. It validates changes and does no I/O; package desk/store keeps the result in Kafka.
//
// [State] mirrors the desk topic: one record for each [Rule], one with the working days, and one for each
// claim, each note and each delivery of a batch. Methods such as [State.SetThresholds], [State.Take] and [State.Undo]
// return the records that a change writes, or the reason why it is rejected. [State.InForce] returns the thresholds and
// claims that are effective at a given time.
//
// Nothing in this package changes a count.
//
// # Invariants
//
//   - Only its author removes a note, except for the cleanup in cleanup.go.
//   - A stored claim can contain notes that have no record of their own. [State.MigrateNotes] gives them one,
//     and so does an edit, in the transaction that replaces the claim.
//
// # Notes and limits
//
//   - A note in PUT /v1/deliveries/ID/taken adds a note, unless the current claim already has that text. Without the
//     member, the current claim keeps its note, also in a takeover. An empty text takes the note off the claim, and
//     withdraws the note if the holder wrote it.
//   - Each change of a claim or a note also deletes some records of evicted deliveries.
//   - owners in /v1/rules lists the names for the filter owner. A name can remain after its deliveries have closed.
//   - A later batch deletes the records of an expired one, which include the text of each replaced claim's note.
//   - At the limit of 10,000 claims, the oldest ended claims are deleted, but not their notes.
//   - rules set warns if the latest history record lacks the --where value. The check needs readable history, and a
//     dimension with at most 30 values.
//   - Thresholds and calendars ignore the letter case of a value, although the counts have seoul and Seoul as two
//     regions.
//   - Each rule can have 500 thresholds. There can be 100 calendars with up to 1,000 holidays each.
//   - rules set and rules unset reject another profile than that of serve. Like the board and status, rules set also
//     warns of a threshold that is not below --abandon-after. Both checks need permission to read
//     latest-delivery-table.
//   - A file of holidays has one date or range on each line. Names of holidays, a header row and comments after # are
//     ignored.
package desk
