// Package debezium runs a Kafka Connect worker with the Debezium connectors for PostgreSQL and
// MySQL. Maven downloads them once.
package debezium
