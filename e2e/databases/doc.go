// Package databases compares the counts with real tables, through outboxes and change streams. Besides Kafka, it
// needs PostgreSQL, MySQL, Kafka Connect with Debezium, and Python to install DuckDB.
//
//	make e2e-databases
package databases
