// Package processorstest provides shared support for testing the processors: input generators
// for property tests ([Rules], [Records]), the expected results of a recorded input ([Truth]),
// and a behaviour suite ([Run]) that runs against both an embedded and a real broker.
//
// Generated inputs are deliberately small and dense, with few deliveries, a short time span and
// many equal times. Ties, duplicates, closings, abandonment and eviction therefore occur in every
// run, and failures shrink to a few records.
//
// The package treats the service as a black box behind [Harness]. Only tests may import it.
package processorstest
