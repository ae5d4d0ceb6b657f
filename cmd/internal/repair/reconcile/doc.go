// Package reconcile compares an export of the system of record with the table latest-delivery, and corrects
// the differences by publishing events. The export is a file, so no database driver or credentials are needed.
//
// ledger.go holds both sides, and compare.go finds the differences. precedence.go and repair.go decide which of them
// are corrected, and correct.go with which events. Only run.go, deadletters.go and record.go use Kafka.
package reconcile
