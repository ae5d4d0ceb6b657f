// Package kafkaapi has the parts of the Kafka protocol that Sarama's client does not expose:
// ListOffsets with an isolation level, and what kind of failure an error is. It also lets a function be a dialer.
package kafkaapi
