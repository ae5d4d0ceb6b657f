// Package reread reads the sources and the input again with the current profile, and corrects what the table has
// counted of them. The old reading of a record is the event that an earlier profile has made of it, which is in the
// input. The new reading is the event that the current profile makes of the same record.
//
// A run has these steps:
//
//  1. Wait until the processors have consumed the existing records.
//  2. Collect, by delivery, the table's rows and endings, and both readings of each record. A dead letter stands in
//     for a rejected record that its topic has lost (collection.go, table.go, read.go). With --since, only the
//     deliveries that can change are kept (selection.go).
//  3. Compare the two readings of each record, and stop if the new profile does not fit the earlier records
//     (survey.go, guards.go).
//  4. For each delivery, apply a replacement as the processor would, and publish the replacement if it changes
//     something (decide.go, and attributes.go for attributes). So a run needs no memory of earlier runs: it can
//     be killed, repeated, or run twice at once. What the retained records cannot decide is left out of the
//     replacement (retention.go, reduced.go).
//  5. Add again the live events that a replacement has overtaken, and look for replacements that were rejected on
//     arrival (replace.go).
//  6. If some deliveries could not be checked, record that doubt, and wait until responses show its warning
//     (doubt.go, lost.go).
//  7. Only then send the reports that settle rejected events and repair incidents (accounts.go).
//
// # Thresholds and temporary files
//
//   - events-ignored needs at least three deliveries that lose a counted record, event-time-shifted at least three shifted
//     times, and field-missing at least three deliveries that are left without the field.
//   - With --since, a run stores only the deliveries that can change. After a change of the profile, it stores all of
//     them, because the guards also compare the earlier records.
//   - events-ignored and field-missing refuse a run if all records before some time are affected, or all records of the
//     topic's last 24 hours. A refused dry run exits with code 2 too.
//
// # Deleted records
//
//   - Another outcome, opening, arrival or closing time proves a summary wrong. So does a value that the summary lacks,
//     or that comes from an event after all deleted ones, unless that event is overruled. The summary is then replaced
//     as a whole, so it can lose a value of a deleted event.
//   - If the earlier profile has ignored or misread a deleted record of an ID, nothing shows where the delivery begins.
//     Then even a delivery whose own records are all retained may stay uncorrected.
//   - An event from before the oldest retained record does not move an opening, if it may belong to an earlier delivery
//     that the table has forgotten. If the table has forgotten the whole ID, a closed delivery that began more than
//     --remember-endings ago keeps its summary.
//   - Stale summaries do not affect the exit code. A run that cannot read the retained records exits with code 1.
//
// # Deliveries in doubt
//
// These causes leave the reason deliveries_in_doubt, and do not affect the exit code:
//
//   - Kafka has deleted events of a delivery that is counted or gets another ID, or records that the old profile may
//     have ignored.
//   - An event of a counted delivery is invalid under the new profile.
//   - A correction or an import repeats a wrong value, zone or ID.
//   - An event time in the future has expired a delivery early.
//   - Records before --since need the new profile too, as when producers were updated one by one.
//
// # The members of a replacement
//
// A replacement has the same key as the events of its delivery.
//
//   - retract has the event times of the events to take back, and add has the native events to add.
//   - origin has the topic, partition and offset of an event's record, and the event's index in a list, or -1.
//   - summarize gives a closed or evicted delivery a new summary.
//   - complete_from is the event time from which add has every event of the ID. A partial delivery that has opened
//     since then is whole again.
//   - retract_attributes has the stored values to take back, each with name, value and the time at of its event.
//     add_attributes has the values that no added event carries. sequence and rank order values with the same time.
//   - In a repair of attributes, delivery_id is a placeholder, and attributes_of names the delivery.
package reread
