// Package kafka has the Kafka client code that needs no transaction of its own. Like the packages below it, it
// knows nothing of deliveries.
//
//   - Connections: [ClientConfig], the [Dialer], which passes over dead bootstrap hosts ([Hosts]), and the retry loop
//     of all read-only requests ([Request]).
//   - Metadata: topics ([Cluster]), groups ([DescribeGroup]) and key partitioning ([Hasher]).
//   - Logs: a [Log] has the offsets of a partition, and its end for read_committed consumers ([VisibleEnd]).
//
// # Reading a log
//
//	Records         the committed records between two offsets; most other readers build on it
//	ReadLog         up to the end, and then on until the caller is done
//	Follower        without an end, across lost connections
//	Merge           several partitions, in order of timestamp
//	FindLast        backward, to the last record that matches
//	FindVersions    backward, to the last record of each of some keys
//	Log.Batches     the batches with their markers, whatever the outcome of their transactions
//	LastRecords     the newest records of a partition; LastOfTopics those of whole topics
//
// Package tablestore has its own consumer, because it copies whole batches into a state store. Package views fetches
// several partitions in one request, to measure staleness. Package txn sends the requests of transactions.
//
// # Unreachable brokers
//
// A command waits for new leaders, but a wrong address, a refused login and a missing topic fail at once. A bootstrap host
// that accepts no connection costs a few seconds, and the log names it. Topics that are not used have no effect.
//
// # Invariants
//
//   - An empty fetch proves nothing. Read through [Log], which passes an offset only with a batch, or at
//     the tail of a compacted log that the broker declares local.
//   - The last offset may be a transaction marker, which no consumer receives. Never wait for high watermark − 1.
//   - TLS is in the [Dialer], not in Sarama's settings, so that each connection uses the current CA file. Change a
//     client's dialer only through [DialerOf] and [Dialer.Install]: a dialer that replaces it connects without TLS.
package kafka
