// Command bench compares deliverystat with its alternatives (package peers) and with minimal Go
// consumers, on a real Kafka on the local machine. It prints its results, and BENCHMARKS.md has a selection of them.
//
// All systems run the same job on the same events: keep the latest event of each delivery by event time, and
// count the deliveries per status. A result is valid only if the final counts are exact. Competitors use their
// recommended settings. The systems take turns, each with its own topics and disk, so that background load
// affects them equally. Every other round has the opposite order. A JVM runs for at most a few minutes in each round,
// and may be faster after hours. The first run on a new broker takes longer, because the broker's code is not compiled yet.
//
// The input is simulated deliveries, as `deliverystat simulate` generates them. Deliveries start continuously,
// change status several times and end in several ways; a quarter are still live at the end. As in real input, far
// more deliveries are live than an epoch or a cache holds events. Some events are duplicated or out of order.
//
// The headline run is an ordinary deployment's backlog: nested company JSON of about 1 KB over six days of event time, in a
// source that is keyed by order. IDs are UUIDs, every event has a promise, and the region is a dimension. An old
// tombstone at the start of the input makes the installation older than a day, so it evicts about half of the
// deliveries and writes their endings, which is checked. Its counts must equal those of the reference model, with the
// deliveries that were closed in the last day. Pathway, Flink and Kafka Streams read the same records. They do nothing with
// promises or regions and evict nothing, so their counts must equal the latest statuses of all deliveries.
//
// The same events are also keyed by delivery, and read as the input with --profile. Then neither deliverystat nor Kafka
// Streams has to repartition them.
//
// The other inputs span an hour, in which nothing is evicted (shape.go). Native events of about 200 bytes are keyed by
// delivery and read directly. These are read through --sources: the same company JSON; the company events as Avro,
// with a stand-in for the registry; Debezium change events without schemas; and native events.
//
// The parts run in this order. If one fails, the others still run, the report says so, and the exit code is 1.
//
//   - throughput: a system processes a preloaded topic. It is timed from its first read, which
//     excludes JVM or Python startup, until its committed counts are exact. CPU seconds are user
//     and system time in that interval, and bytes written include the process and the brokers; all
//     come from /proc. The floors are bare consumers, timed from process start to exit. Ratios are computed
//     within a round, and the systems that read company JSON run in two more rounds. Unmeasured runs of deliverystat,
//     direct and through a source, first warm up the broker for all.
//   - processors: 1, 2, 4 and 8 replicas with --roles processors count one backlog of company JSON. The
//     rebalance of the source's group is held until all have joined, and they are timed from its release.
//     A replica's rows are its transitions from no status, which must add up to the deliveries.
//   - latency: under a steady load, probe events are timed from just before they are produced
//     until the committed counts reflect them: in the response of /v1/counts or, with --roles
//     processors and for peers, in the counts topic. An unmeasured run first warms up the broker, and
//     the load runs for 3 s before the first probe, or 10 s on a JVM. Through a source, the benchmark
//     first finds the probe in the input. Every system runs in every round.
//   - backlog: the peak RSS for a longer backlog of the same deliveries in a source.
//   - reread: a replica reads a source of native events. reread then runs with the same profile, and again after
//     a restart with a profile that swaps two dimensions. The CPU time of serve is taken when its counts are exact
//     and it is idle: for the first reading since its start, and for a run since just before it. The memory of reread
//     and the size of its temporary file are sampled every 50 ms. GOMEMLIMIT is not set. One more source spans six
//     days, with UUIDs and promises, and is only read again unchanged.
//   - dimensions: replicas with the same number of deliveries count by 17 regions or by many stores, at
//     five events per second, while they are polled and scraped. They run at the same time, after the audits
//     that follow a start. RSS is read afterwards, and the live heap after forced garbage collections.
//   - viewers: a probe requests plain counts at a fixed rate, while 700 keep-alive clients in another
//     process request either plain counts or an aggregate query without a pause. Any response but
//     200 within 15 s is a failure. This part and the previous one have their own input (population.go).
//   - desk: a replica counts by region and by store, with a promise in every event. One board without a filter refreshes
//     its lists, first without rules and then with regional thresholds and working days. Then many boards, each of one
//     person and one region, follow the stream and send the requests of the web page (board.go), while one delivery is claimed
//     each second. The CPU time is that of the whole replica. Each round runs with equal clocks, and then with clocks five seconds apart.
//   - day: a system counts a small backlog of company JSON and 15 s at 1,000 events per second, and then reads it at 100, 10 and 0 events per second, with
//     current event times. deliverystat has a source, --notify and otherwise default settings. At each rate, CPU time,
//     requests and the growth of the log segments are measured in one window, in which nothing queries the system. Requests are
//     the TCP segments with data that ss reports for the connections to the brokers. Then probes are timed as in the part
//     latency, while the rate stays the same; at 0 events per second, they are over a second apart. The broker's CPU time
//     includes the benchmark's own producer and consumer. The time of JIT compiler threads is subtracted, but a JVM that has
//     run for hours may still need less CPU time than here.
//   - layouts: deployments with more replicas, sources or partitions count a backlog, idle, and read 10 events per second, which
//     go to random sources. The costs are measured as in the part day. Requests that require fresh counts follow.
//     At the end, one replica restarts with an empty disk.
//   - recovery: a system is killed with kill -9, more events are produced, and it is timed from
//     its restart until its counts are exact for all input. Wrong counts are final after 30 s without a
//     change, or after 5 s if Goka has committed the ends of both its input topics.
//   - starts: a replica with no local state starts beside a table of live deliveries: with the role
//     counts, with the role processors, and with processors and api. The table grows from one size
//     (-rows) to the next.
//   - takeovers: how long a replica takes to replace one that is killed and immediately removed from
//     the group, and what standing by costs.
//
// -only selects parts, -binary saves the build with the release flags, and -help lists the sizes:
//
//	go run ./e2e/bench -only=throughput,latency,day,recovery    # make bench
//	go run ./e2e/bench -only=dimensions,viewers -binary=bin/deliverystat -profile=bin/profile
//	go run ./e2e/bench -only=throughput -events=5000000 -deliveries=835000 -systems=processors,deliverystat,pathway
//	go run ./e2e/bench -only=starts -rows=10000000
//	go run ./e2e/bench -only=reread -reread-events=1000000
//	go run ./e2e/bench -brokers=3
//	go run ./e2e/bench -only=day -day-systems=notifying -baseline=bin/published    # a part of make bench-releases
//
// The cost of endings is measured separately, against --remember-endings=0 (make bench-endings):
//
//	go run ./e2e/bench endings -endings=30000000
//
// With -baseline, it is measured against another binary beside that binary's own endings. Each delivery has a UUID, an
// order ID, two dimensions, a promise and three attributes. The part "sizes" measures only endings that the service has
// written, after a restore. Their size in Kafka is before compression, and without the markers of transactions. The part
// "first" also has IDs that are reused weekly. The part "late" sends one further scan for each evicted delivery of a day.
// The part "month" copies endings under new IDs. A restore leaves many level-0 tables, each of which a lookup checks until
// some thousand lookups have started a compaction.
//
// So are the cost and the latency of notifications (make bench-notify). Two replicas read one input, of which one has
// --notify. CPU time is that of windows in which no notification changes. Latency is from due_at plus the delay until
// a read_committed consumer has the record. A failover kills the writer, and closes a delivery with an open notification:
//
//	go run ./e2e/bench notify -live=1000000 -open=50000
//
// So are the commands, the lists, the start and Kafka's disk space after a month of steady traffic (make bench-commands):
//
//	go run ./e2e/bench commands -baseline=bin/1cd76950 -per-day=100000
//
// That benchmark writes Kafka's segment files itself: UUIDs, six events per delivery, 8 partitions, and one transaction for
// every 32 events, which is its size at a million deliveries a day. The input has nine days. The table has a week of
// tombstones, and its last six hours are not compacted. close, import and reread are dry runs. The growth of the topics is
// that of transactions that the service has written. CPU times vary much between runs, so compare a command with the
// bare consumers of the same run.
//
// Some benchmarks need the harness, and are therefore tests in e2e/service:
//
//   - make bench-memory: a replica restores a table of live parcels, and processes 440,000 scans. It is measured at rest 45 s
//     later, when it has returned the garbage to the system. Another part lets event time jump by six and by eight days.
//   - make bench-routes: the median of 21 requests, on a day of orders in 40 regions and 300 stores, or on 14 days of kept
//     ones. Each list is computed anew. The requests for counts share their results, as those of boards do.
//   - make bench-backlog: two replicas get a burst through a source, while one delivery after another is closed by hand.
//
// The allowances of docs/how-to/size-a-deployment.md follow from those, from the parts layouts, dimensions, desk and
// reread, and from make bench-reconcile. These benchmarks help with a change of the code:
//
//	make bench-releases                         # this revision and the last release, in pairs
//	make bench-join                             # the staleness of a replica while another joins
//	make bench-flow                             # the flow among a million live parcels
//	make bench-forwarding                       # a backlog of events with another partitioner
//	make bench-outbox                           # one Debezium connector
//	go test -tags slow -v -run StaySmall ./processors  # the size of tallies
//	make bench-demo                             # demo --topic beside demo --events
//	go test ./views -run '^$' -bench Scrape     # the gauges of a million live parcels
//	go run ./e2e/bench/api                      # requests per second by route; needs wrk
//	go test ./views -run '^$' -bench LiveIndex  # lists over a million live deliveries
//	go test ./views -run '^$' -bench Attention  # the same for attention=true
//	go test ./api ./views -run '^$' -bench 'Stores|ClosedIndex'  # many stores, and closed deliveries
//	go test ./views/history -run '^$' -bench .  # five weeks of history
//	go test ./kafka/tablestore -run '^$' -bench Restore  # single reads before and after compaction
//	go test ./codecs/input ./codecs/stored -run '^$' -bench .  # events and rows
//	go test ./codecs/schemas -run '^$' -bench Source  # the ways to decode JSON and Avro
//	go run ./e2e/bench -only=throughput -systems=deliverystat,promises      # what a promise in every event costs
//	go run ./e2e/bench -only=throughput -systems=deliverystat,two-replicas  # faster only on separate cores
//
// go tool pprof -top -cum cmd/deliverystat/release.pgo shows where a backlog spends its time. Releases are compiled
// with that profile, which make pgo records. No part dominates it: counting, decoding the source, and encoding and
// compressing for Kafka each take about a fifth or less.
//
// Pathway keeps all state in memory, so it is excluded from the recovery benchmark.
package main
