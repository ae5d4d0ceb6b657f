// Package desk models what the operations desk sets at runtime: thresholds, working days, and claims
// on deliveries. It validates changes and does no I/O; package desk/store keeps the result in Kafka.
//
// [State] mirrors the desk topic: one record for each [Rule], one with the working days, and one per
// claim. [State.SetThresholds], [State.SetCalendar], [State.Take] and [State.Release] return the records
// that a change writes, or the reason why it is rejected. [State.InForce] returns the thresholds and
// claims that are effective at a given time.
//
// Nothing in this package changes a count.
//
// # Invariants
//
//   - A released claim is stored with a past until, by which release 0.5.0 recognizes its end. So its note can
//     stay in the same record.
package desk
