//go:build chaos

package chaos_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/chaos"
	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
	"deliverystat/processors/simulator"
)

const (
	partitions = 6
	prefix     = "chaos-"
	// Event time runs so much faster than wall time that deliveries are closed, abandoned and evicted within
	// seconds, under every fault.
	acceleration = 30
	lateness     = 90 * time.Second  // 3 s of wall time
	abandonAfter = 300 * time.Second // 10 s of wall time
	remembered   = 15 * time.Minute  // --remember-endings: 30 s of wall time
	pace         = 600               // records a second
	portion      = 20                // records in a write
)

// compaction goes on all the time, in small segments, and deletes tombstones after a
// minute. What is younger than 20 s it leaves alone: a view that is connected is
// never further behind, as with the hour that the service demands.
var compaction = map[string]string{
	"segment.ms": "10000", "min.cleanable.dirty.ratio": "0.01", "min.compaction.lag.ms": "20000", "max.compaction.lag.ms": "30000",
	"delete.retention.ms": "60000",
}

// rig is a deployment under fire: three brokers behind proxies, three replicas and one with the role
// counts, two writers, and a reader for each replica.
type rig struct {
	*harness.Deployment // its client and commands bypass the proxies
	*chaos.History
	written  *chaos.History // of the writers: History, unless they write to a source
	brokers  *broker.Proxied
	replicas []*replica.Replica
	counts   *replica.Replica // has only the role counts; nil in a shop, which has it among the replicas
	twinned  *replica.Replica // had a twin a moment ago
	disks    []string         // where each has its state; "" for one on no disk of its own
	rules    referencemodel.Rules
	decoder  *input.Decoder
	modelled *referencemodel.History // of the input that checkSoFar has read

	audits           atomic.Int64 // scrapes that showed an audit of every partition
	drifted          atomic.Bool  // a scrape showed that an audit found wrong counts
	delayed          atomic.Int64 // events that were written after their deliveries were evicted
	mode             atomic.Int32 // of the writers
	kills            int          // of replicas and brokers
	writing, reading context.CancelFunc
	writers, readers sync.WaitGroup
}

// deploy starts everything but the load.
func deploy(t *testing.T) *rig {
	t.Helper()
	harness.AllowLongWaits(t) // some faults outlast the timeouts of sessions and transactions
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	brokers, err := broker.StartProxied(ctx, t.TempDir(), 3, "log.cleaner.backoff.ms=1000")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, brokers.Close()) })
	r := &rig{
		Deployment: harness.NewDeploymentOn(t, brokers),
		History:    &chaos.History{},
		brokers:    brokers,
		rules:      referencemodel.DefaultRules(),
	}
	r.Prefix = prefix
	r.written = r.History
	r.rules.Lateness, r.rules.AbandonAfter, r.rules.RememberEndings = lateness, abandonAfter, remembered
	r.modelled = referencemodel.NewHistory(r.rules, partitions)
	r.decoder, err = input.NewDecoder(input.FormatAuto, r.rules.Lifecycle)
	require.NoError(t, err)
	if throughSource() {
		r.written = &chaos.History{}
		require.NoError(t, r.Client.CreateTopics(ctx, kafka.Topic{
			Name: sourceTopic, Partitions: partitions, Replicas: 3, Configs: map[string]string{"min.insync.replicas": "2"},
		}))
	}
	create := []string{"topics", "create", "--notify", "--replication-factor=3", fmt.Sprint("--partitions=", partitions)}
	r.MustRun(create, sourceFlags()...)
	for _, table := range []string{"latest-delivery-table", "delivery-endings", "count-per-status-table"} {
		require.NoError(t, r.Client.Configure(ctx, prefix+table, compaction))
	}
	for _, name := range []string{"one", "two", "three"} {
		r.disks = append(r.disks, disk(t))
		r.replicas = append(r.replicas, r.prepare(replica.Options{Disk: r.disks[len(r.disks)-1], Name: name}))
	}
	r.counts = r.prepare(replica.Options{Name: "counts", Flags: []string{"--roles=counts"}})
	for _, one := range r.serving() {
		require.NoError(t, one.Start())
	}
	r.awaitReady(r.serving()...)
	return r
}

// serving returns all replicas that serve counts.
func (r *rig) serving() []*replica.Replica {
	if r.counts == nil {
		return r.replicas
	}
	return append(slices.Clone(r.replicas), r.counts)
}

// prepare makes a replica that does not run yet. Options need a name.
func (r *rig) prepare(o replica.Options) *replica.Replica {
	r.T.Helper()
	o.Brokers = r.brokers.ClientAddresses()
	o.Flags = append(o.Flags,
		"--session-timeout=6s", "--audit-interval=2s", "--stale-after=5s", "--max-staleness=30s", "--allow-unsafe",
		"--allowed-lateness="+lateness.String(), "--abandon-after="+abandonAfter.String(), "--remember-endings="+remembered.String(),
	)
	o.Flags = append(o.Flags, sourceFlags()...)
	if !slices.Contains(o.Flags, "--roles=processors") { // notifications need the role api
		o.Flags = append(o.Flags, notifyFlags...)
	}
	return r.NewReplicaWith(o)
}

// supervise requires that a replica runs. Only one that has just had a twin may have
// ended by itself, for each of the two may have seen the other: it is started again.
func (r *rig) supervise(one *replica.Replica) {
	r.T.Helper()
	if one.Process().Running() {
		return
	}
	if code := one.Process().ExitCode(); one != r.twinned || code != 1 {
		r.T.Fatalf("replica %s ended with code %d", one.Name, code)
	}
	r.twinned = nil
	require.NoError(r.T, one.Start())
}

func (r *rig) awaitReady(replicas ...*replica.Replica) {
	r.T.Helper()
	for _, one := range replicas {
		harness.Eventually(r.T, "replica "+one.Name+" is ready", func() (string, bool) {
			r.supervise(one)
			ready, state := one.Ready(r.T.Context())
			return state, ready
		})
	}
}

// load starts writers, for as long as length at most, and readers.
func (r *rig) load(seed uint64, length time.Duration) {
	r.T.Helper()
	n := int(length.Seconds() * pace)
	span := max(time.Minute, acceleration*length)
	m, err := simulator.New(simulator.Options{
		Events: n, Deliveries: n / 6, Seed: seed, End: time.Now().Add(-time.Minute), Span: span,
		Duplicates: 0.1, OutOfOrder: 0.1, Late: 0.02, Malformed: 0.01, UnknownStatus: 0.02,
	})
	require.NoError(r.T, err)
	writing, cancel := context.WithCancel(r.T.Context())
	r.writing = cancel
	reading, cancel := context.WithCancel(r.T.Context())
	r.reading = cancel
	r.T.Cleanup(func() { r.writing(); r.reading(); r.writers.Wait(); r.readers.Wait() })
	w := &writer{rig: r, market: m, at: time.Now().Add(-time.Minute - span)}
	r.writers.Go(func() { w.run(writing, w.produce) })
	r.writers.Go(func() { w.run(writing, w.transact) })
	for _, one := range r.serving() {
		r.readers.Go(func() { r.watch(reading, one) })
	}
}

// settle stops the writers and waits until every replica reflects everything.
func (r *rig) settle() (source, log [][]kafka.Record) {
	r.T.Helper()
	r.writing()
	r.writers.Wait() // what they began is acknowledged after this only
	if throughSource() {
		source = r.awaitRepublished()
	}
	r.AwaitDecided(r.Topic("delivery-events"))
	log, err := r.Client.ReadAll(r.T.Context(), prefix+"delivery-events")
	require.NoError(r.T, err)
	end := make([]int64, partitions)
	for p, records := range log {
		if n := len(records); n > 0 {
			end[p] = records[n-1].Offset + 1
		}
	}
	for _, one := range r.serving() {
		harness.Eventually(r.T, "replica "+one.Name+" reflects everything", func() (string, bool) {
			counts, err := one.Counts(r.T.Context(), "")
			if err != nil {
				return err.Error(), false
			}
			next, err := position(counts.AsOf.Position)
			require.NoError(r.T, err)
			reached := counts.AsOf.LagRecords == 0
			for p := range end {
				reached = reached && next[p] >= end[p] // beyond it where aborted records follow
			}
			return fmt.Sprintf("%+v of %v", counts.AsOf, end), reached
		})
	}
	r.reading()
	r.readers.Wait()
	return source, log
}

// checkSoFar marks the test as failed if a response was wrong. The test goes on, so that judge can report the rest.
func (r *rig) checkSoFar() {
	r.T.Helper()
	log, err := r.Client.ReadFrom(r.T.Context(), r.Events(), r.modelled.End())
	if err != nil {
		r.T.Log("check postponed:", err) // leaders may still be moving after a fault
		return
	}
	for p, records := range harness.LogRecords(log) {
		for _, record := range records {
			misplaced := processorstest.Partition([]byte(record.Key), partitions) != int32(p)
			r.modelled.Append(int32(p), record.Offset, processorstest.Entry(r.decoder, &record, misplaced))
		}
	}
	truth := func(next []int64) (live, closed map[string]int) { return r.modelled.Counts("", next) }
	for _, wrong := range chaos.CheckNew(r.History, truth, r.modelled.End()) {
		r.T.Error(wrong)
	}
}

// judge settles, and requires that no response was ever wrong.
func (r *rig) judge() *chaos.Report {
	r.T.Helper()
	r.awaitCleared()
	source, log := r.settle()
	letters := map[model.Reason]int{}
	if throughSource() {
		letters = r.requireRepublishedOnce(source, log)
	}
	records := harness.LogRecords(log)
	world := processorstest.Truth(r.rules, r.decoder, records)
	report := chaos.Check(r.History, func(next []int64) (map[string]int, map[string]int) { return world.Counts("", next) }, valuesOf(log))
	require.Empty(r.T, report.Wrong)
	for reason, n := range world.DeadLetters() {
		letters[reason] += n
	}
	require.Equal(r.T, letters, r.DecidedDeadLetters(), "dead letters by reason")
	models := r.models(records)
	r.requireRows(models)
	r.requireNotifications(models)
	r.MustRun([]string{"verify"})
	// The lateness is 3 s of wall time, so a source that waits for a failover loses events, and verify says so.
	// requireRepublishedOnce and the model have checked what it would.
	if !throughSource() {
		r.MustRun([]string{"verify"}, "--from=events")
	}
	for _, one := range r.serving() {
		r.MustRun([]string{"verify"}, "--url=http://"+one.HTTP)
	}
	return report
}

// valuesOf returns the values of a topic by partition and offset.
func valuesOf(log [][]kafka.Record) []map[int64]string {
	values := make([]map[int64]string, len(log))
	for p, records := range log {
		values[p] = map[int64]string{}
		for _, record := range records {
			values[p][record.Offset] = string(record.Value)
		}
	}
	return values
}

// models returns what the reference model makes of each partition of the input.
func (r *rig) models(log [][]processorstest.LogRecord) []*referencemodel.Model {
	models := make([]*referencemodel.Model, len(log))
	for p := range log {
		models[p] = referencemodel.New(r.rules)
		for _, e := range log[p] {
			models[p].Apply(processorstest.Entry(r.decoder, &e, processorstest.Partition([]byte(e.Key), partitions) != int32(p)))
		}
	}
	return models
}

// requireRows requires that the folded table has the rows of the models. Tombstones may follow in later epochs, so
// it waits for them.
func (r *rig) requireRows(models []*referencemodel.Model) {
	r.T.Helper()
	harness.Eventually(r.T, "every evicted delivery has its tombstone", func() (string, bool) {
		table, err := r.Client.ReadAll(r.T.Context(), prefix+"latest-delivery-table")
		require.NoError(r.T, err)
		pending, causes := 0, ""
		for p, changes := range table {
			rows := map[string][]byte{}
			for _, c := range changes {
				if rows[string(c.Key)] = c.Value; c.Value == nil {
					delete(rows, string(c.Key))
				}
			}
			checkpointRow := rows[model.CheckpointRowKey]
			delete(rows, model.CheckpointRowKey)
			saved := len(rows)
			want := models[p].Rows()
			for id, delivery := range want {
				row, err := stored.ReadRow(r.rules.Lifecycle, rows[id])
				require.NoError(r.T, err, "row of %s in partition %d", id, p)
				require.Equal(r.T, delivery.OccurredAt, row.Latest.OccurredAt, "row of %s", id)
				require.Equal(r.T, delivery.RawStatus, row.RawStatus, "row of %s", id)
				require.Equal(r.T, delivery.Timeline, row.Timeline, "row of %s", id)
			}
			if surplus := len(rows) - len(want); surplus > 0 {
				pending += surplus
				causes += fmt.Sprintf("; %d in partition %d, %s", surplus, p, r.causeOfSurplus(checkpointRow, saved))
			}
		}
		return fmt.Sprintf("%d evicted rows have no tombstone%s", pending, causes), pending == 0
	})
	r.requireEndings(models)
}

// causeOfSurplus says why a partition of the table, which has so many rows, has more than the model. The checkpoint row
// tells a fault of the processor from one of Kafka, because it has the number of rows that the processor has left.
//
// Kafka loses tombstones if a broker is out of sync for longer than delete.retention.ms, and then becomes the leader.
// That is only a minute here; see compaction.
func (r *rig) causeOfSurplus(checkpointRow []byte, rows int) string {
	checkpoint, err := stored.ReadCheckpointRow(checkpointRow)
	require.NoError(r.T, err)
	switch {
	case checkpoint.Rows < int64(rows):
		return fmt.Sprintf("whose log lacks %d tombstones that the processor has committed", int64(rows)-checkpoint.Rows)
	case checkpoint.Deferred:
		return fmt.Sprintf("whose processor still has deferred writes at offset %d", checkpoint.Next)
	default:
		return fmt.Sprintf("whose processor has not evicted them at offset %d", checkpoint.Next)
	}
}

// requireEndings requires an ending for each delivery that the reference model remembers. They are written
// with the tombstones.
func (r *rig) requireEndings(models []*referencemodel.Model) {
	r.T.Helper()
	r.AwaitDecided(r.Topic("delivery-endings"))
	log, err := r.Client.ReadAll(r.T.Context(), prefix+"delivery-endings")
	require.NoError(r.T, err)
	checked := 0
	for p, records := range log {
		saved := map[string]bool{}
		for _, record := range records {
			saved[string(record.Key)] = record.Value != nil
		}
		for id := range models[p].Endings() {
			require.True(r.T, saved[stored.EndingKey(id)], "delivery %s of partition %d has no ending", id, p)
			checked++
		}
	}
	require.Positive(r.T, checked, "endings")
}

// watch asks a replica until ctx ends.
func (r *rig) watch(ctx context.Context, one *replica.Replica) {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		before, ok := r.ask(ctx, one)
		if ok && i%10 == 0 {
			r.compareGauges(ctx, one, before)
		}
		if status := model.Status(i % r.rules.Lifecycle.Len()); ok && one != r.counts && !r.rules.Lifecycle.Terminal(status) {
			r.list(ctx, one, r.rules.Lifecycle.Name(status))
		}
	}
}

// list asks for the live deliveries in a status.
func (r *rig) list(ctx context.Context, one *replica.Replica, status string) {
	a, err := one.Get(ctx, "/v1/deliveries?order=since&limit=3&status="+status)
	if err != nil || a.Status == http.StatusServiceUnavailable && a.Header.Get("Retry-After") != "" {
		return // dead, or not there yet
	}
	var page struct {
		Deliveries []struct {
			Status string `json:"status"`
		} `json:"deliveries"`
		Total int64        `json:"total"`
		AsOf  replica.AsOf `json:"as_of"`
	}
	err = json.Unmarshal(a.Body, &page)
	strange := a.Status != http.StatusOK || err != nil || len(page.Deliveries) != int(min(3, page.Total))
	for _, d := range page.Deliveries {
		strange = strange || d.Status != status
	}
	next, err := position(page.AsOf.Position)
	if strange || err != nil {
		r.AddUnexpected(fmt.Sprintf("list of %s, replica %s: %d %s", status, one.Name, a.Status, a.Body))
		return
	}
	r.AddList(chaos.List{Replica: one.Name, At: time.Now(), Next: next, Status: status, Total: page.Total})
}

func (r *rig) ask(ctx context.Context, one *replica.Replica) (chaos.Response, bool) {
	a, err := one.Get(ctx, "/v1/counts")
	if err != nil {
		return chaos.Response{}, false // dead, or frozen
	}
	var body replica.Counts
	switch {
	case a.Status == http.StatusServiceUnavailable && a.Header.Get("Retry-After") != "":
		r.AddRejection()
		return chaos.Response{}, false
	case a.Status != http.StatusOK || json.Unmarshal(a.Body, &body) != nil:
		r.AddUnexpected(fmt.Sprintf("replica %s: %d %s", one.Name, a.Status, a.Body))
		return chaos.Response{}, false
	}
	next, err := position(body.AsOf.Position)
	if err != nil {
		r.AddUnexpected(err.Error())
		return chaos.Response{}, false
	}
	response := chaos.Response{
		Replica: one.Name, At: time.Now(), Next: next, Live: body.Counts, Closed: body.Closed, Sum: body.Live,
		Lag: body.AsOf.LagRecords, From: "counts",
	}
	r.AddResponse(response)
	return response, true
}

// compareGauges reads the gauges as a response, if the replica did not move on
// meanwhile.
func (r *rig) compareGauges(ctx context.Context, one *replica.Replica, before chaos.Response) {
	metrics, err := one.Metrics(ctx)
	if err != nil {
		return
	}
	for status, n := range metrics.By("deliverystat_count_drift", "status") {
		if n != 0 {
			r.T.Errorf("replica %s: an audit found %d deliveries in %s more than were counted", one.Name, n, status)
			r.drifted.Store(true)
		}
	}
	if _, audited := metrics["deliverystat_audit_last_success_timestamp_seconds"]; audited {
		r.audits.Add(1)
	}
	after, ok := r.ask(ctx, one)
	live := metrics.By("deliverystat_deliveries", "status")
	if !ok || !slices.Equal(before.Next, after.Next) || len(live) == 0 {
		return
	}
	var sum int64
	for n := range maps.Values(live) {
		sum += n
	}
	r.AddResponse(chaos.Response{
		Replica: one.Name, At: after.At, Next: after.Next, Live: live, Closed: metrics.By("deliverystat_closed_deliveries", "status"),
		Sum: sum, Lag: after.Lag, From: "gauges",
	})
}

// position reads the position of a response; -1 where nothing is reflected.
func position(text string) ([]int64, error) {
	if text == "" {
		return slices.Repeat([]int64{-1}, partitions), nil
	}
	p, err := model.ParsePosition(text, partitions)
	if err != nil {
		return nil, err
	}
	return p.Next, nil
}
