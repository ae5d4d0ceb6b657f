// Package demo runs an in-memory broker, the service and an event producer in one process. The events are simulated,
// or come from a file or from a topic of a real cluster.
// Everything listens on loopback, and all files are in one temporary directory that is removed
// when [Run] returns.
package demo
