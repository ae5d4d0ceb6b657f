// Package closings counts closed deliveries in buckets of event time, so that a reader can apply
// one window to all partitions, whatever each of them has evicted.
//
// Tallies and the counts table carry the buckets as reserved scopes. The buckets are complete
// once every partition has sent a full tally with them.
//
//	scope            status                live                     closed
//	~                the [Layout] as text  1                        0
//	~ROW/SCOPE       0, 1, 2, …            bucket × 256 + status    deliveries
//
// The total of "~" is the number of partitions with buckets. For the other scopes, only the
// contributions are meaningful. Their entries are named by index, not by bucket, which bounds
// the number of names.
package closings
