// Package simulator generates the events of simulated deliveries.
//
// [Market] generates a fixed number of events, which depend only on its [Options]. Deliveries
// are created, assigned, picked up and closed in several regions by several courier services.
// The events have the defects of real input: duplicates, out-of-order events, events after a
// delivery has closed, unknown statuses, clock skew, and malformed records. [Schedules] adds
// promised times, start times and reassignments. [Live] generates an unbounded stream at the
// caller's pace, for demonstrations.
//
// The package does no I/O and reads no clock. Its types are not safe for concurrent use.
package simulator
