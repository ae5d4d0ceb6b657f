// Package kafkaapi has the parts of the Kafka protocol that Sarama's client does not expose:
// ListOffsets with an isolation level, and what kind of failure an error is. It also has the retry loop of all
// read-only requests ([Request]), and the dialer, which passes over dead bootstrap hosts ([Hosts]).
//
// # Invariants
//
//   - TLS is in the dialer (kafkaapi.Dialer), not in Sarama's settings, so that each connection uses the
//     current CA file. Change a client's dialer only through DialerOf and Install: a dialer that replaces it
//     connects without TLS.
package kafkaapi
