// Package deployment reads the state of a deployment from Kafka, for all commands: its topics, the facts of its
// warnings, the desk, the sources and the lag. It only reads, and needs no running replica.
//
// The two tables are required. The desk topic and the sources are optional: if such a topic is missing, or if the Kafka
// user lacks its ACL, the result says so. Any other failure is an error, because a result without the desk would show
// acknowledged warnings as active.
package deployment
