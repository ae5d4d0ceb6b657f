// Package gokaclient lets Goka applications use the topics of a deployment.
//
// Goka's defaults do not fit them: it partitions by FNV-1a instead of murmur2, reads records of
// aborted transactions, and waits during recovery for an offset that holds a transaction marker.
// [EmitterOptions], [ViewOptions] and [ProcessorOptions] fix that. Each takes the *sarama.Config
// with your TLS and SASL settings, or nil for goka.DefaultConfig. They change neither that
// configuration nor Goka's global one, and override these settings in their copies:
//
//   - Consumers use read_committed, and a new consumer group starts at the oldest offset.
//   - Producers are idempotent, with acks=all and one request in flight. Goka's acks=1 loses events in a failover.
//   - Brokers never create a topic automatically, which would give it the wrong settings.
//   - A recovery ends at the last committed record, so views, lookups and joins do not hang on an idle topic.
//   - The protocol version is at least 2.8.
//
// The options assume the default --key-partitioner, murmur2. For fnv1a, append Goka's hasher option
// with goka.DefaultHasher. Goka cannot partition by crc32.
//
// The codecs are in package codecs. [CountsView] reads the counts that GET /v1/counts returns.
// docs/reference/goka.md is the guide, and the examples folder has three programs.
//
// # How the service itself differs from stock Goka
//
// The service uses goka.Processor only to join the consumer group, to copartition the inputs, and to start the recovery
// of each partition. It replaces these parts:
//
//   - The consume loop decodes records, tracks the newest event time, and calls the callbacks directly. It takes only
//     the topics from the graph. Goka's loop commits offsets apart from writes.
//   - Key is the delivery ID in the event. Goka's is the raw record key, which may be quoted or wrapped.
//   - Value, SetValue and Delete change memory, and a row is encoded once per commit. Goka decodes, encodes and sends
//     on every call.
//   - Emit joins the transaction. Goka sends at once, and again after a crash.
//   - Join reads the endings of evicted deliveries as soon as Emit has written them. Goka follows a topic with a delay,
//     so the result would depend on timing.
//   - Loopback runs inline. Goka needs a topic, so totals would leave their transaction.
//   - Visitors run for the keys that are due, at a fixed offset. VisitAll scans the table at no defined offset.
//   - The state store has only committed rows. Goka writes rows before Kafka acknowledges them.
package gokaclient
