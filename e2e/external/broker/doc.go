// Package broker runs a real Apache Kafka cluster of KRaft nodes on loopback, for tests and
// benchmarks.
//
// [Jars] downloads the jars with Maven, once, into e2e/.cache. A [Cluster] keeps its data,
// configuration and logs in the given directory and listens on free ports. Its nodes can be
// killed, stopped and restarted individually, and never outlive the program that started them.
//
// It is not configured like a production cluster: nothing is fsynced, the replication factor is
// limited by the number of nodes, and heaps are small.
package broker
