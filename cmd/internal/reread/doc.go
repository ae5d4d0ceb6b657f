// Package reread reads the sources and the input again with the current profile, and corrects what the table has counted of them.
//
// A run has these steps:
//
//  1. It waits until the processors have consumed what there is.
//  2. It collects, by delivery, the table's rows and endings, the old reading of each record, which is in the input, and the
//     new one. Dead letters stand in for the rejected records that their topics have lost (collection.go, read.go).
//  3. It compares the two readings of each record, and stops if the new profile does not fit the earlier records (survey.go, guards.go).
//  4. For each delivery, it applies a replacement as the processor would, and publishes it if that changes something (decide.go).
//     So it needs no memory of earlier runs: it can be killed, repeated, or run twice at once.
//  5. It adds the live events again that a replacement has overtaken, and looks for what was rejected on arrival (replace.go).
//  6. If deliveries stay in doubt, it records that, and waits until responses have that warning (doubt.go, lost.go).
//  7. Only then does it send the reports that settle rejected events and repair incidents (accounts.go).
//
// A table that cannot take replacements gets each event again instead, which counts once however often it is
// published. Of the input, only the dead letters and the skipped offsets are read then, unless it is named.
package reread
