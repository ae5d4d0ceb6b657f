// Package deployment reads the state of a deployment from Kafka, for all commands: its topics, the facts of its
// warnings, the desk, the sources and the lag. It only reads, and needs no running replica.
//
// The two tables are required. If a source cannot be read, the result says so. The same holds if the desk topic is
// missing, or if the Kafka user lacks its ACL. Any other failure of the desk is an error, because a result without the
// desk would show acknowledged warnings as active.
package deployment
