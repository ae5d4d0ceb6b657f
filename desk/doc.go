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
package desk
