// Package txn implements the producer's side of Kafka's transaction protocol: epochs, sequence numbers, retries and
// throttling. Its callers choose the partitions and build the record batches.
//
// A transaction is [Producer.Begin], then [Producer.Sequence] and [Producer.Produce] for its batches, optionally
// [Producer.CommitOffsets], and [Producer.Commit]. [Producer.WriteMarkers] is a transaction without records, with which
// package hanging replaces lost markers.
//
// The package sends Sarama's protocol requests, because Sarama's own transactional producer has a data race if several
// batches fail at once (https://github.com/IBM/sarama/issues/2913). The request versions are those of Kafka 2.8.
// With the versions of Kafka 4, each commit would change the epoch.
package txn
