// Package outbox judges the way from a database's outbox to a Kafka topic: whether
// the events of each delivery can get out of order or lost, and whether they have.
//
// All evidence comes from two places: the newest records of the topic, whose
// headers name the connector and the position in the database's log ([Tail]), and
// the REST API of Kafka Connect ([Connect]). The database itself is never asked.
// What neither of the two shows is reported as not seen, which is no fault.
package outbox
