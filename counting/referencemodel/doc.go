// Package referencemodel computes the expected rows and counts that tests compare the processors
// with.
//
// [Unbounded] never evicts, and defines the counts as a function of the set of
// events. [Model] is the reference for one partition, with evictions and late events.
// Both keep all events and compute every result from scratch, which makes them easy to review. [Fast]
// gives the counts of Model for long logs, and [History] gives them for every position of a log with
// several partitions.
//
// The models order events by their event times. They leave out what only some change streams and closed_at add: reports,
// undated deletes and soft deletes. The tests of those rules compare with a simulated database table.
//
// The package shares no code with the processors: it uses package model for events and
// statuses, and implements the counting semantics independently. It does no I/O and reads no
// clock. Its types are not safe for concurrent use.
package referencemodel
