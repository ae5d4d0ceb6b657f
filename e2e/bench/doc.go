// Command bench compares deliverystat with its alternatives (package peers) and with minimal Go
// consumers, on a real Kafka on the local machine. It writes a Markdown report, BENCHMARKS.md.
//
// All systems run the same job on the same events: keep the latest event of each delivery by event time, and
// count the deliveries per status. A result is valid only if the final counts are exact. Competitors use their
// recommended settings. The systems take turns, each with its own topics and disk, so that background load
// affects them equally.
//
// The input is one hour of simulated deliveries, as `deliverystat simulate` generates them.
// Deliveries start continuously, change status minutes apart and end in several ways; a quarter
// are still live at the end. As in real input, far more deliveries are live than an epoch or a
// cache holds events. Some events are duplicated or out of order.
//
// The events are native and keyed by delivery, or in one of these shapes (shape.go), keyed by order
// and read through --sources with a profile of eight or nine paths: the same native events; nested
// company JSON of about 1 KB, which Pathway and Kafka Streams read too; Debezium change events
// without schemas; the company events as Avro, with a stand-in for the registry.
//
//   - Throughput: a system processes a preloaded topic. It is timed from its first read, which
//     excludes JVM or Python startup, until its committed counts are exact. CPU seconds are user
//     and system time in that interval, and bytes written include the process and the brokers; all
//     come from /proc. The floors are bare consumers, timed from process start to exit. Ratios are
//     computed within a round. Peers that take minutes run in the first round only. An unmeasured
//     run of each deliverystat configuration first warms up the broker for all.
//   - Latency: under a steady load, probe events are timed from just before they are produced
//     until the committed counts reflect them: in the response of /v1/counts or, with --roles
//     processors and for peers, in the counts topic. An unmeasured run first warms up the broker.
//     Through a source, the benchmark first finds the probe in the input. Peers run in the first
//     round only.
//   - Memory (-backlog): the peak RSS for a longer backlog of the same deliveries in a source.
//   - Idle and low traffic (-quiet): CPU time and TCP connections of an idle replica with one source,
//     then the growth of the log segments while two replicas count 100 native events per second.
//   - Recovery: a system is killed with kill -9, more events are produced, and it is timed from
//     its restart until its counts are exact for all input.
//   - Start: a replica with no local state restores a table of millions of live deliveries, with
//     one role and with both. The table grows from one size (-rows) to the next.
//   - Failover (-takeovers): how long a replica takes to replace one that is killed and
//     immediately removed from the group, and what standing by costs.
//
// Flags skip or enlarge parts of the benchmark:
//
//	go run ./e2e/bench -report BENCHMARKS.md                # make bench: all of it
//	go run ./e2e/bench -events=5000000 -deliveries=835000 -systems=processors,deliverystat,pathway -rates= -kills=0 -starts=0 -takeovers=0
//	go run ./e2e/bench -rounds=0 -rates= -kills=0 -takeovers=0 -rows=10000000
//	go run ./e2e/bench -brokers=3
//	go run ./e2e/bench -systems=deliverystat -timed=deliverystat -baseline=bin/deliverystat-0.1.0
//
// The cost of endings is measured separately, against a release without them (make bench-endings):
//
//	go run ./e2e/bench endings -baseline=bin/3375c1c -endings=30000000
//
// Pathway keeps all state in memory, so it is excluded from the recovery benchmark.
package main
