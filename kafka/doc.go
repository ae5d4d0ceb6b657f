// Package kafka has the non-transactional Kafka client code: client configuration
// ([ClientConfig]), key partitioning ([Hasher]), topic metadata ([Cluster]), the offsets of a
// partition ([Log]), its end for read_committed consumers ([VisibleEnd]), and its records up to
// that end ([Records]). It knows nothing of deliveries or of this service's consumer groups.
//
// Package txn sends the requests of transactions.
//
// # Invariants
//
//   - An empty fetch proves nothing. Read through [Log], which passes an offset only with a batch, or at
//     the tail of a compacted log that the broker declares local.
//   - The last offset may be a transaction marker, which no consumer receives. Never wait for high watermark −
//     1.
package kafka
