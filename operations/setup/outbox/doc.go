// Package outbox checks the pipeline from a database's outbox to a Kafka topic: whether the
// events of a delivery can be reordered or lost, and whether they have been.
//
// It uses two sources: the newest records of the topic, whose headers name the connector and the position in
// the database log ([Tail]), and the Kafka Connect REST API ([Connect]). It never queries the database, and so
// needs no credentials or drivers. What neither source shows is reported as not seen, which is not a failure.
package outbox
