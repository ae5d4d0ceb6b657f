// Package databases compares the counts with real tables, through outboxes and change streams. Besides Kafka, it
// needs PostgreSQL, MySQL, and Kafka Connect with Debezium.
//
//	make e2e-databases
package databases
