// Package kafkaapi has the parts of the Kafka protocol that Sarama's client does not expose:
// ListOffsets with an isolation level, and which errors are retriable.
package kafkaapi
