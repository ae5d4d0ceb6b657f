// Package counting has the rules of docs/how-it-works/counting.md as pure functions: what an event does to the row of
// its delivery, and in which state a row is at a given stream time. It uses no Kafka client, no metrics and no
// clock, which the linters enforce. Package processors calls it from its Goka callbacks. The tests of a single rule are
// beside its file, and the tests that need the callbacks are in package processors.
//
//	validate.go     which records are events
//	order.go        which of two events is the later one
//	transition.go   merges an event into the usual row, with timeline.go, since.go and schedule.go
//	history.go      derives any other row from a list of its events
//	sequence.go     how sequences correct the order of a history
//	corrections.go  how a history keeps corrections apart from real events
//	named.go        the named attributes, which no count depends on
//	samerow.go      whether an event has changed a row, or its summary
//	reports.go      the place of an event that was reported later than it happened
//	deletes.go      which deletes concern a row, and which events undo them
//	yielding.go     when a delete, an estimated closing or a repeated status has no effect
//	reuse.go        when an event starts a new delivery under the same ID
//	protection.go   when a live event after an outcome is overruled
//	replace.go      how reread replaces the events that an earlier profile has read
//	expiry.go       stream time, and when a delivery is closed, abandoned and evicted
//	ending.go       what remains of an evicted row
//	migration.go    how a table of earlier counting rules gets the current ones
//	rowview.go      a row as readers see it
//	settings*.go    the settings on which all of that depends, and what a change of them means
//
// The examples in the comments have the built-in statuses, and their times are event times. examples_test.go runs them.
// A row's Winner is its latest event by the order of order.go.
package counting
