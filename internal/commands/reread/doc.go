// Package reread reads sources again with the current profile, and publishes their events to the input.
//
// A run has four steps. It waits until the processors have consumed what there is. It publishes the
// events of the dead letters whose records it will not read, and then those of the sources. It waits until
// they are processed, and looks for those that were rejected on arrival. Only then does it send the reports
// that settle rejected events and repair incidents. An event counts once however often it is published,
// and reports are idempotent, so a run can be repeated or killed at any point.
//
// The input itself is a topic like the sources, except that only its dead letters and skipped offsets are
// read unless it is named: its other records are counted already, and it may have other consumers.
package reread
