// Package kafka has the non-transactional Kafka client code: client configuration
// ([ClientConfig]), key partitioning ([Hasher]), topic metadata ([Cluster]), the offsets of a
// partition ([Log]), its end for read_committed consumers ([VisibleEnd]), and its records up to
// that end ([Records]). It knows nothing of deliveries or of this service's consumer groups.
//
// Package exactlyonce writes the transactions.
package kafka
