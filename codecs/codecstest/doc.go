// Package codecstest provides captured input records for tests: what Debezium wrote to Kafka from
// an outbox table, with and without its EventRouter, and the expected final statuses.
//
// The records are embedded. Reading them panics if they are corrupt, because every test that uses
// them would be meaningless.
package codecstest
