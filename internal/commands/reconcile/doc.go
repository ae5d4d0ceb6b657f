// Package reconcile compares an export of the system of record with the table latest-delivery, and
// corrects the differences by publishing events. ledger.go holds both sides, judge.go and
// correct.go decide without I/O, and run.go does the reading, waiting and publishing.
package reconcile
