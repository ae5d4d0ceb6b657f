// Package handover learns on which sources a delivery depends: the one that has set its status, and those that usually
// send its next event. It does no I/O, and never affects a count.
//
// latest-delivery marks each row with the source of its status ([Mark]), and reports what each event shows ([Observe]).
// count-per-status sums that for each source, and stores the sums with the baselines of the feeds. The writer of the
// notifications derives [Dependencies] from the sums.
//
// A mark depends on the order of the records. So nothing that compares rows may look at it, and an ending has none.
package handover
