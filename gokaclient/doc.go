// Package gokaclient lets Goka applications use the topics of a deployment.
//
// Goka's defaults do not fit them: it partitions by FNV-1a instead of murmur2, reads records of
// aborted transactions, and waits during recovery for an offset that holds a transaction marker.
// [EmitterOptions], [ViewOptions] and [ProcessorOptions] fix that. Each takes the *sarama.Config
// with your TLS and SASL settings, or nil for goka.DefaultConfig. They change neither that
// configuration nor Goka's global one, and override these settings in their copies:
//
//   - Consumers use read_committed, and a new consumer group starts at the oldest offset.
//   - Producers are idempotent, with acks=all and one request in flight.
//   - Brokers never create a topic automatically.
//   - The protocol version is at least 2.8.
//
// The options assume the default --key-partitioner, murmur2. For fnv1a, append Goka's hasher option
// with goka.DefaultHasher. Goka cannot partition by crc32.
//
// The codecs are in package codecs. [CountsView] reads the counts that GET /v1/counts returns.
// docs/reference/goka.md is the guide, and the examples folder has three programs.
package gokaclient
