// Package outbox checks the pipeline from a database's outbox to a Kafka topic: whether the
// events of a delivery can be reordered or lost, and whether they have been.
//
// It uses two sources: the newest records of the topic, whose headers name the connector and the position in
// the database log ([Tail]), and the Kafka Connect REST API ([Connect]). It never queries the database, and so
// needs no credentials or drivers. What neither source shows is reported as not seen, which is not a failure.
//
// The package checks that:
//
//   - Each key comes from one connector, which has one running task. SQL Server may have one task per database.
//   - An event that cannot be sent, such as an oversized one, stops the connector instead of being dropped.
//   - Each key is in the right partition.
//   - Records are in commit order, according to Debezium's source block in the header source.
//   - A PostgreSQL connector has slot.failover. Only the servers can confirm that a failover works.
//
// For MySQL, the delay from commit to connector is known only in whole seconds.
package outbox
