// Package demo runs an in-memory broker, the service and an event producer in one process. The events are simulated,
// or come from a file or from a topic of a real cluster.
// Everything listens on loopback, and all files are in one temporary directory that is removed
// when [Run] returns.
//
// # Following a topic
//
// The copy of a topic is counted as a source, and no transaction is used in the real cluster. A topic that exceeds the
// limit is read from the earliest time that leaves room for new records. The terminal, the board and a warning name
// that time. The same warning appears if Kafka has deleted older records, and the rest is too short for whole
// deliveries.
//
// The counts become stale once the cluster has been unreachable for --stale-after. The demo exits if the cluster fails
// before the demo has caught up, or if the topic is recreated, gains partitions, or loses unread records.
//
// Of the attributes that the demo enables, a null clears the courier if the events repeat the courier.
//
// # The report
//
// After a file, or once it has caught up with the topics, the demo accounts for every delivery: as live, as closed, or
// as closed before the window of the closed counts. The board and the API leave out that last group.
//
// On a terminal, each typed line may be JSON, a CSV header row, or a row below that header.
package demo
