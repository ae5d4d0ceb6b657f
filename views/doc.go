// Package views is the read side of the tables. Each API replica has its own [Replica] over its own
// state stores, so that reads are local; a replica with the role counts has a [CountsAlone].
// Goka applications use package gokaclient instead.
//
// The package has four jobs:
//   - Following the tables: [Counts] is the view of count-per-status (counts*.go), and [Deliveries]
//     that of latest-delivery (deliveries.go).
//   - Listing and aggregating deliveries: internal/index finds their IDs. deliveryindex.go decides
//     when it is built, and deliverylist.go joins it with the rows.
//   - Measuring lag and staleness: [Freshness] for the input (freshness*.go), and [Sources] for the
//     topics that are republished to it (sources*.go). They poll Kafka in the background (kafka*.go) and
//     read no table, so a request never waits for a broker.
//   - Exporting Prometheus gauges: [Collector] (collector*.go).
//
// # Guarantees
//
// Counts are exact at their position. One immutable snapshot holds all scopes as of one checkpoint
// row, so statuses add up to the number of live deliveries, and the values of a dimension add up to
// the total. A delivery and the checkpoint of its partition are read as of the same epoch. Before
// the first recovery there is no result, rather than a zero. After it, reads continue through
// rebalances and broker outages, and report their age.
//
// Positions are monotonic on one replica for one input topic ID, even across another recovery. A
// recreated topic has a new ID, and a view never returns to an earlier ID. After a truncation of the
// input, a position stands still, and its excess shrinks; freshness and Wait subtract the excess.
//
// A staleness of s means that the result reflects everything that read_committed consumers could
// read s ago. It is measured on this process's clock from the moment the request for the end
// offsets was sent, so it is an upper bound and not an estimate. Transaction markers and aborted
// records do not make a result stale. A forwarded event is unread until its copy is counted. While the brokers are unreachable, staleness grows.
//
// # Limits
//
// A position need not be the end of the input (see the lag), and the staleness bound need not be
// tight. Two replicas, or the counts and deliveries of one, may be at different positions at the
// same instant. Records in a producer's open transaction are not readable yet; a separate metric
// counts them.
//
// # Invariants
//
//   - A row is in the partition of its input record, which may differ from the hash of the delivery ID if the
//     producer wraps the key. So views.Deliveries searches all partitions.
//   - Lists never scan the table. views indexes live deliveries in memory by status and time, ID and order. It
//     builds the index from the scan of a recovery (tablestore.Scanner), or else when the replica has caught up
//     or a list is requested. Closed deliveries are indexed in a temporary file; a scan pins its blocks, and
//     then checks that its page has not changed.
//   - Urgency depends on the time, so the cursor of attention=true holds the time of its first page. The keys
//     of index.AttentionKey stay below 1<<62, which snoozed rows add.
//   - Promises are judged only by readers. Rows keep the times; views compares them with the wall clock, the
//     desk's rules and the successful outcomes, and counts closed deliveries from its own index. So none of
//     those is a setting of the table, and a summary has a delay instead of a verdict.
//   - Snapshots share their unchanged groups, so an update costs only what it changes.
//
// # After a truncation of the input
//
//   - Lag, staleness and status use the offset that the processor has read.
//   - A min_position within the log waits for that record. A position beyond the log, as in a response, waits for all
//     records that the partition has at the time of the request. A replica must ask Kafka which of the two it is. So
//     such a request can take up to three seconds, even without wait.
//   - A replica sees a truncation only while the log is shorter than the position. If the log has grown again before
//     the next probe, min_position can pass a new record until the processor has compared the logs.
//
// # Staleness in special cases
//
//   - Once a deployment has forwarded an event, the staleness of a single delivery covers all partitions, because any
//     of them may hold its next event.
//   - With more than four sources, the replica checks the quiet sources less often, so the staleness can be about a
//     second larger.
//
// # Cost of conditions
//
// Finding overdue, at-risk or silent deliveries scans all live deliveries in memory. While any delivery is scheduled,
// so does finding stuck deliveries. A scan for the flow skips the rows that closed before its period, and serves all
// filters and groupings of that period. Without a request, the flow costs nothing.
package views
