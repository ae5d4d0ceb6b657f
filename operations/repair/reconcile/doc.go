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
// Two times differ only if they decide the day of a closing, the promise, the stuck count or the window of closed
// deliveries.
//
// # Files
//
// ledger.go holds both sides, and compare.go finds the differences. precedence.go and repair.go decide which of them
// are corrected, and correct.go with which events. The files attribute*.go do the same for attributes.
// Only run.go, attributerun.go, deadletters.go and record.go use Kafka.
//
// # Exports and reports
//
//   - A JSON array must end with ]. Otherwise the file is refused as truncated.
//   - For reconcile, a row whose main time is missing, invalid or in the future is neither proved nor corrected. If
//     most rows are like that, the exit code is 2.
//   - A time without a zone in the hour that daylight saving repeats is not proved. Prefer exports in UTC.
//   - A lone occurred_at may be a renamed updated_at, so it never moves the start of a status later. It does if the
//     export has updated_at too. A profile does not change which columns date a status.
//   - A closed delivery that only one side has is no difference if the absence proves nothing. For example, the table
//     has forgotten a delivery of last year, no export has a deleted row, and a query may leave out all cancelled
//     deliveries. reconcile assumes such a query if over 10 deliveries have an outcome that no row has.
//   - A run that only lists differences prints the command that repairs them, if the export is a regular file. If a
//     difference has the cause newer_event, a column is disputed, or the job has refused corrections, a line Caution:
//     says what to check instead.
//   - missing-region also refuses a file with area in place of region, because the added deliveries would be in no
//     region. That takes three conditions: the events carry a counted dimension that the file lacks, a column other
//     than attr_NAME was not read, and the run would add a delivery. This check does not apply to --repair, so a spare
//     column never stops the job.
//   - A delivery gets a keep-alive if its last event would let it be abandoned within 30 hours. With the default
//     settings, a keep-alive is at most one day older than the export, so that delivery stays live for at least six
//     days.
//   - An unreadable value is reported, and is neither proved nor corrected. If a whole column is unreadable, the exit
//     code is 2.
//   - A missing closed row and the differences other_closed_at and other_since need a column that dates the status.
//     closed_only_here needs an older closed row in the export. An empty cell proves no dimension, order ID, promised
//     time or start time.
//   - If a file is dated by --as-of=now, the deletes after its newest row are not compared.
//   - Changes that are left to the next run, and counts that are not proved, do not affect the exit code.
//   - In the CSV output, text that a spreadsheet would evaluate starts with an apostrophe.
//
// # Corrections
//
//   - A correction adds the delivery, or sets the status, time or value of its row. A row that is marked as removed
//     removes the delivery. The causes unknown_status, overruled_scan, overruled_status and final_status have no
//     correction.
//   - After a final status, a live row starts a new delivery, once --allowed-lateness has passed.
//   - A final status that a correction has set can be replaced after --allowed-lateness by a live row, and after twice
//     as long by an outcome that is not final.
//   - An --abandon-after under 31 hours keeps a delivery live for less than 30 hours.
//
// # The job
//
// Package comparison has the limit of a run and the rules of its warning. They have these effects:
//
//   - The differences that no job corrects are measured for each day of the export. So a week of known differences,
//     such as refunds in a status that the lifecycle lacks, blocks no repair.
//   - A revival with the delivery's last status is outside the limit of a run, because it only withdraws the guess that
//     a silent delivery has ended.
//   - The job copies wrong statuses in a small share of the deliveries. That includes the rest of a batch, once real
//     events have overwritten all but nine of its rows, or other updates have moved their times.
//   - While a batch waits, so do the differences that show no lost step, such as a step within a minute of the last
//     event. Those are not marked as suspect.
//   - The differences of a steady loss vary from run to run, and must not end and raise the warning
//     differs_from_database in turn. So if the new differences are as many as those that have ended, the warning stays
//     until none has lasted for four runs.
//   - A run with fewer than 3 differences, or fewer than 0.1%, always ends the warning.
//   - The verdict has the key database-comparison, and contains no delivery IDs. Above 1,000 differences, the number of
//     repeated differences is an estimate.
//   - All repairs wait if the differences that no job corrects, or that show no lost event, are 5% of one day's
//     deliveries.
//   - The lost events of a locker look like a batch, and by chance so can a few minutes of a rush. The report lists the
//     rows of a batch first, also without --repair.
//   - The job copies the later runs of a faulty statement, if each changes under 10 rows whose deliveries have had
//     events since its first run.
//   - With exit code 2 or 3, no result is recorded, except for a refusal by the guard zone or ids.
//   - Once the delay of a trailing database is subtracted from --as-of, a standing warning ends when that delay has
//     passed.
//   - A comparison with a few differences ends a gap too, if the next run finds those deliveries right.
//
// # Attributes
//
//   - A column is disputed if it contradicts at least 10, and over half, of the values of live deliveries.
//   - A column is disputed if it contradicts as many of the values that events have carried, in live or in closed
//     deliveries. The values of earlier exports are left out, because they would confirm their own column.
//   - A column is disputed if it contradicts a value that an event has carried, and agrees with no such value.
//   - Surrounding blanks, as in a CHAR(n) column, are no difference. They are stored only if events spell the value
//     that way, and the next repair removes those of an earlier export.
//   - A number that has lost its leading zeros, or has another format, counts as equal. The other numbers of that
//     column may be damaged too, so the run writes none of them, and says so. An exported number with more leading
//     zeros than the stored one is a difference.
//   - Likewise, M?ller counts as equal to a stored Müller, and the run then writes no value of that column that
//     contains a question mark.
//   - The job takes no value from a row that waits for a person, because the same mistake may have changed the value.
//     If everything waits, the job writes no value at all.
//   - If memory runs short for the attributes, the run fills only those that a delivery has never had, and says so. The
//     result on the counts is still recorded.
//   - A repaired value is ordered just after the stored value and the delivery's latest event. So a repeat of an old
//     event loses, and any later event wins, even one that a phone sends late.
//   - A correction that closes or creates a delivery carries the values of its row, so the first summary has them.
//   - A value that the closing event itself has carried stays.
//
// # Confirmed times
//
//   - A row confirms the time of a delivery, as the end of a warning may require, if a column dates the status, or if
//     updated_at equals the start of the status in deliverystat.
package reconcile
