// Command bench compares deliverystat with what would be taken instead (package
// peers), and with the least that any consumer in Go has to do, on a real Kafka on
// this machine. It writes a report in Markdown: BENCHMARKS.md.
//
// All have the same job and the same events in the native format: keep the latest
// event of each delivery by event time, and count the deliveries per status. A
// figure counts only if the counts were exact in the end. The systems take turns,
// each with topics and a disk of its own, so that what else the machine does hits
// all alike.
//
// The events are those of an hour of a simulated market, as `deliverystat simulate`
// makes them: deliveries begin all the time, take their steps minutes apart, end in
// several ways, and a quarter is still under way in the end. So many more are under
// way than an epoch or a cache has events, as in any real input. Some events are sent
// twice, some overtake each other.
//
//   - Throughput: a preloaded topic is worked off. The clock runs from when the
//     process begins to read, so the start of a JVM or of Python is left out, until its
//     committed counts are exact. CPU seconds are user and system time of that while,
//     bytes written are those of the process and of the brokers, all out of /proc. The
//     floors are bare consumers, timed from the start of their process to its end.
//     Ratios are taken within a round. Peers that take minutes are in the first only.
//   - Latency: beside a steady load, some events are timed from just before they are
//     produced until the committed counts reflect them: until the answer of
//     /v1/counts does, with --roles processors and for peers until the topic of the
//     counts does. One run before, which does not count, warms up the broker.
//   - Recovery: a system is killed by kill -9, some events more are produced, and it
//     is timed from its new start until its counts are exact, all input included.
//   - Start: a replica without a disk begins with a table of millions of rows, all of
//     deliveries under way, with one role and with both. The index for lists is made
//     afterwards, and has a row of its own.
//   - Takeover: how long a replica takes to stand in for another that is killed and
//     taken out at once, and what that costs beforehand.
//
// The flags say what is left out and what is larger:
//
//	go run ./e2e/bench -report BENCHMARKS.md                # make bench: all of it
//	go run ./e2e/bench -events=5000000 -deliveries=835000 -systems=processors,deliverystat,pathway -rates= -kills=0 -starts=0 -takeovers=0
//	go run ./e2e/bench -rounds=0 -rates= -kills=0 -takeovers=0 -rows=10000000
//	go run ./e2e/bench -brokers=3
//	go run ./e2e/bench -systems=deliverystat -timed=deliverystat -baseline=bin/deliverystat-0.1.0
//
// Pathway keeps everything in memory, so it has no part in recoveries.
package main
