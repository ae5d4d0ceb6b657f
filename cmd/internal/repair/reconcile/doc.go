// Package reconcile compares an export of the system of record with the table latest-delivery, and corrects
// the differences by publishing events. The export is a file, so no database driver or credentials are needed.
//
// # How a row and an event are weighed
//
// These questions are asked in this order. In the examples, the export is as of 20:00.
//
//  1. Is a recorded export older than it claims (stall)? Then it is dated at its newest row. Example: the newest row
//     is from 12:00, and three deliveries were picked up in the afternoon.
//  2. Has the table changed too late for the export (laterChange)? Then there is no difference. Example: the row has
//     ASSIGNED, and PICKED_UP reaches Kafka at 20:01.
//  3. Has that change only repeated an older status (onlyRepeated)? Then the difference stands after all. Example: the
//     row has CANCELLED at 11:00, and a tracker has sent DELIVERING every minute since 10:00.
//  4. Could that repeat be a new attempt (mayHaveReturned)? Then the event wins. Example: the row has FAILED at 11:00,
//     and the only events are DELIVERING at 10:00 and at 20:01.
//  5. Does the profile ignore the exported outcome (overruledByFinal)? Then the difference is left out. Example: the
//     row has RETURNED at 12:00, after a final DELIVERED at 10:00. So is a live row that follows a stray scan
//     (overrulesScan).
//  6. Is the row at least as new as the event (order)? Then the row wins, subject to 9. Example: the row has DELIVERED
//     at 11:00, and the last event is PICKED_UP at 10:00.
//  7. Is the older row a step forward that no event has reported (missedStep)? Then the row wins, subject to 9.
//     Example: SQL cancels a delivery and leaves updated_at at 10:00:00, and ASSIGNED is stamped 10:00:01.
//  8. Any other older row has the cause newer_event. The row wins unless whyEventWins finds one of three reasons.
//     The row moves backwards: ASSIGNED at 11:00 against DELIVERED at 12:00. The event is not well before the newest
//     row: both are from 12:00. Or no person attends, and the events have left the row's status (rowMayTrail): FAILED
//     at 11:00 against a second attempt at 12:00. --apply counts as attended only with --override=age or
//     backwards, and a sequence can show that the event was only resent.
//  9. With --repair, would an outdated export explain the difference (mayBeOutdated)? Then a later export decides.
//     Example: the newest row is this one, touched at 13:00, and a phone's event of 12:00 has arrived at 14:00.
//
// whyLeft also keeps --repair from undoing what a person has done, and the job from moving a delivery backwards.
// Finally, the job's limit (job.go) and the guards (guards.go) judge all corrections together.
//
// # Times and promises
//
// A phone may report late. If an event has closed a delivery at 14:00, a closed_at until 14:55 is no difference, except
// with --apply. With --repair, or with --record alone, the start of a live status has the same tolerance.
//
// If only the first event had a promise, for 12:00, an exported 11:00 replaces that promise. 13:00 counts as a revision,
// because the export may have a postponement.
//
// # Files
//
// ledger.go holds both sides, and compare.go finds the differences. precedence.go and repair.go decide which of them
// are corrected, and correct.go with which events. The files attribute*.go do the same for named attributes.
// Only run.go, attributerun.go, deadletters.go and record.go use Kafka.
package reconcile
