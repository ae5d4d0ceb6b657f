// Package kafkaapi has the parts of the Kafka protocol that Sarama's client does not expose:
// ListOffsets with an isolation level, and what kind of failure an error is. It also lets a function be a dialer.
//
// # Invariants
//
//   - TLS is in the dialer (kafkaapi.Dialer), not in Sarama's settings, so that each connection uses the
//     current CA file. Change a client's dialer only through DialerOf and Install: a dialer that replaces it
//     connects without TLS.
package kafkaapi
