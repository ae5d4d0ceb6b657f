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
package reread
