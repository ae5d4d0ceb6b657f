// Package reconcile compares an export of the system of record with the table latest-delivery, and corrects
// the differences by publishing events. The export is a file, so no database driver or credentials are needed.
// ledger.go holds both sides; compare.go, evidence.go, times.go, gaps.go, correct.go and guards.go decide without I/O;
// run.go does the reading, waiting and publishing; and record.go stores the verdict.
package reconcile
