// Package closings counts closed deliveries in buckets of event time, so that a reader can apply
// one window to all partitions, whatever each of them has evicted.
//
// The buckets travel in tallies and in the counts table as reserved scopes. The second stage of
// release 02ee008 drops unknown fields but stores unknown scopes, and its readers ignore them. So
// the buckets are complete as soon as every partition has sent one full tally with them, and a
// full tally of an older release removes them again.
//
//	scope            status                live                     closed
//	~                the [Layout] as text  1                        0
//	~ROW/SCOPE       0, 1, 2, …            bucket × 256 + status    deliveries
//
// The total of the first says how many partitions have buckets. Of the others, only the
// contributions are meaningful. Their entries are named by position, not by bucket: when a
// partition changes its release, 02ee008 keeps one difference for each name in its checkpoint row,
// which has to fit into a record.
package closings
