// Package referencemodel computes the expected rows and counts that tests compare the processors
// with.
//
// [Model] is the reference for one partition. It keeps all events and computes every result from
// scratch, which makes it easy to review. [Fast] gives the same counts at a constant cost per
// event, and [History] gives them for every position of a log with several partitions.
//
// The package shares no code with the processors: it uses package codecs for events and
// statuses, and implements the counting semantics independently. It does no I/O and reads no
// clock. Its types are not safe for concurrent use.
package referencemodel
