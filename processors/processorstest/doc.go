// Package processorstest provides shared support for testing the processors: input generators
// for property tests ([Rules], [Records]), and the expected results of a recorded input ([Truth]).
// [Exemptions] lists the cases that the properties leave out.
//
// Generated inputs are deliberately small and dense, with few deliveries, a short time span and
// many equal times. Ties, duplicates, closings, abandonment and eviction therefore occur in every
// run, and failures shrink to a few records.
//
// Only tests may import it.
package processorstest
