//go:build chaos

package chaos_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/proxy"
	"deliverystat/e2e/replica"
)

// shop is a deployment as its users see it: a topic that they write, and replicas that they ask.
type shop struct {
	*harness.Deployment

	replicas     []*replica.Replica
	proxy        *proxy.Proxy // in front of the broker, for replicas that use its address
	topic, group string       // the producers' topic, and the group that consumes it
	partitions   int32
	flags        []string // that name the topic
	inputFlags   []string // those that readers need too
	workers      []*replica.Replica
	began        time.Time

	oracle    chaos.Oracle
	written   time.Time     // of the last acknowledgment
	uncounted []chaos.Event // acknowledged, and not yet seen in a timeline; without ignored records
	corrected bool          // reconcile was run
}

// newShop creates the topics. The producers' topic is a source, or else the input itself.
func newShop(t *testing.T, cluster *broker.Proxied, prefix string, source bool) *shop {
	t.Helper()
	d := harness.NewDeploymentOn(t, cluster)
	d.Prefix = prefix
	s := &shop{
		Deployment: d, proxy: cluster.Proxies[0],
		topic: prefix + "delivery-events", group: prefix + "latest-delivery", partitions: 4, began: time.Now().Truncate(time.Second),
	}
	if source {
		s.topic = prefix + "orders"
		s.group, s.flags = prefix+"normalize-"+s.topic, []string{"--sources=" + s.topic}
		require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: s.topic, Partitions: s.partitions}))
	}
	s.command("topics", "create", "--partitions=4", "--replication-factor=1")
	return s
}

func (s *shop) command(args ...string) string { s.T.Helper(); return s.exits(0, args...) }

func (s *shop) exits(code int, args ...string) string {
	s.T.Helper()
	result := s.Run(slices.Concat(args, s.flags), "--allow-unsafe")
	require.Equal(s.T, code, result.ExitCode, "%v\n%s%s", args, result.Stdout, result.Stderr)
	return result.Stdout
}

// open starts two replicas with the default roles, and one each with api and counts, which have no source configured. It
// returns when they have counted 200 new deliveries.
func (s *shop) open(flags ...string) {
	s.T.Helper()
	s.start(flags...)
	s.send(kafka.JavaPartition, s.events(200, "CREATED", -96*time.Hour))
	s.expectExact()
}

func serveFlags(flags ...string) []string {
	return append([]string{"--session-timeout=6s", "--stale-after=5s", "--allow-unsafe"}, flags...)
}

// start is open without the deliveries.
func (s *shop) start(flags ...string) {
	s.T.Helper()
	working := slices.Concat(s.flags, flags)
	s.replicas = nil
	for i, flags := range [][]string{working, working, append([]string{"--roles=api"}, s.inputFlags...), append([]string{"--roles=counts"}, s.inputFlags...)} {
		one := s.NewReplicaWith(replica.Options{Name: fmt.Sprint(s.Prefix, i), Flags: serveFlags(flags...)})
		require.NoError(s.T, one.Start())
		s.replicas = append(s.replicas, one)
	}
	s.workers = s.replicas[:2]
	harness.AwaitReady(s.T, s.replicas...)
}

// roll restarts processors one after the other, with other flags.
func (s *shop) roll(workers []*replica.Replica, flags ...string) {
	s.T.Helper()
	for _, one := range workers {
		_, err := one.Stop()
		require.NoError(s.T, err)
		one.SetFlags(serveFlags(flags...)...)
		require.NoError(s.T, one.Start())
		harness.AwaitReady(s.T, one)
	}
}

// whileDown kills the processors, lets something happen, and starts them again.
func (s *shop) whileDown(happen func()) {
	s.T.Helper()
	for _, one := range s.workers {
		require.NoError(s.T, one.Kill())
	}
	happen()
	for _, one := range s.workers {
		require.NoError(s.T, one.Start())
	}
}

// onEmptyGroup repeats an operation until the killed members have left the group.
func (s *shop) onEmptyGroup(operation func() error) {
	s.T.Helper()
	harness.Eventually(s.T, "the group is empty", func() (string, bool) {
		err := operation()
		return fmt.Sprint(err), err == nil
	})
}

func (s *shop) ends() []int64 {
	s.T.Helper()
	ends, err := s.Client.Ends(s.T.Context(), s.topic, kafka.Uncommitted)
	require.NoError(s.T, err)
	return ends
}

// events moves the first n deliveries to a status, at a time relative to the start of the test.
func (s *shop) events(n int, status string, at time.Duration) []chaos.Event {
	events := make([]chaos.Event, n)
	for i := range events {
		events[i] = chaos.Event{Delivery: fmt.Sprint("D-", i), Status: status, At: s.began.Add(at)}
	}
	return events
}

func (s *shop) records(partitioner func([]byte, int32) int32, events []chaos.Event) []kafka.Record {
	records := make([]kafka.Record, len(events))
	for i, e := range events {
		records[i] = kafka.Record{
			Topic: s.topic, Partition: partitioner([]byte(e.Delivery), s.partitions), Key: []byte(e.Delivery), Timestamp: e.At,
			Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q}`, e.Delivery, e.Status, e.At.Format(time.RFC3339)),
		}
	}
	return records
}

func (s *shop) send(partitioner func([]byte, int32) int32, events []chaos.Event) {
	s.T.Helper()
	s.produce(s.records(partitioner, events), events)
}

func (s *shop) produce(records []kafka.Record, events []chaos.Event) {
	s.T.Helper()
	_, err := s.Client.Produce(s.T.Context(), records...)
	require.NoError(s.T, err)
	s.acknowledged(events)
}

func (s *shop) acknowledged(events []chaos.Event) {
	s.oracle.Acknowledged(events...)
	s.written, s.uncounted = time.Now(), append(s.uncounted, events...)
}

// checkedResponse is a response with the oracle's verdict.
type checkedResponse struct {
	replica.Counts
	Since time.Time `json:"closed_since"`

	current    bool // it is not stale, and claims to reflect all that was acknowledged
	difference string
	warning    *replica.Warning // that names the cause
}

// await asks the replicas in turn until all give a response for which done holds. No response on the way
// may be current and differ from the oracle, unless it has the warning "type/reason" of cause.
func (s *shop) await(what, cause string, done func(*checkedResponse) bool) (last checkedResponse) {
	s.T.Helper()
	// Each probe checks the responses, so a back-off could miss a wrong one.
	harness.Wait{Interval: 50 * time.Millisecond}.Until(s.T, what, func() (state string, all bool) {
		for _, one := range s.replicas {
			if !one.Process().Running() && slices.Contains(s.workers, one) && !s.workers[0].Process().Running() {
				continue // see whileDown
			}
			asked := time.Now()
			a, err := one.Get(s.T.Context(), "/v1/counts")
			if err != nil || a.Status != http.StatusOK {
				state += fmt.Sprintf("%s: %v %s\n", one.Name, err, a.Body)
				continue
			}
			var j checkedResponse
			require.NoError(s.T, json.Unmarshal(a.Body, &j))
			j.current = !j.AsOf.Stale && asked.Sub(s.written).Seconds() > j.AsOf.StalenessSeconds
			j.difference = s.oracle.Difference(j.Counts.Counts, j.Closed, j.Since)
			if i := slices.IndexFunc(j.Warnings, func(w replica.Warning) bool { return w.Type+"/"+w.Reason == cause }); i >= 0 {
				j.warning = &j.Warnings[i]
			}
			if j.current && j.difference != "" && j.warning == nil {
				s.T.Fatalf("replica %s is wrong and looks healthy: %s\n%s", one.Name, j.difference, a.Body)
			}
			if last = j; !done(&j) {
				state += fmt.Sprintf("%s: %s %s", one.Name, j.difference, a.Body)
			}
		}
		return state, state == ""
	})
	return last
}

func (s *shop) expectExact() { s.T.Helper(); s.expectRepaired("") }

// expectRepaired requires exact responses without warnings. Until then they may have that of cause.
func (s *shop) expectRepaired(cause string) {
	s.T.Helper()
	j := s.await("responses are exact and have no warning", cause, func(j *checkedResponse) bool {
		return j.current && j.difference == "" && len(j.Warnings) == 0 && j.AsOf.LagRecords == 0
	})
	s.requireAccounted(&j)
}

// expectWarning requires current responses with a warning, in the gauges too.
func (s *shop) expectWarning(cause string) *replica.Warning {
	s.T.Helper()
	j := s.await("responses warn of "+cause, cause, func(j *checkedResponse) bool { return j.current && j.warning != nil })
	s.requireGauges(j.warning.Type)
	s.requireAccounted(&j)
	return j.warning
}

// expectStale requires stale responses with a warning.
func (s *shop) expectStale(cause string) checkedResponse {
	s.T.Helper()
	j := s.await("responses are stale because of "+cause, cause, func(j *checkedResponse) bool {
		return j.AsOf.Stale && j.warning != nil && j.AsOf.StalenessSeconds > 5
	})
	require.Greater(s.T, s.requireGauges(j.warning.Type)["deliverystat_staleness_seconds"], 5.0)
	a, err := s.replicas[2].Get(s.T.Context(), "/v1/counts?max_staleness=5s")
	require.NoError(s.T, err)
	require.Equal(s.T, http.StatusServiceUnavailable, a.Status)
	return j
}

// requireGauges requires that the API-only replica is ready, and exports the counts and the warning.
func (s *shop) requireGauges(warning string) replica.Metrics {
	s.T.Helper()
	m, err := s.replicas[2].Metrics(s.T.Context())
	require.NoError(s.T, err)
	require.Positive(s.T, m.By("deliverystat_warnings", "type")[warning])
	require.NotEmpty(s.T, m.By("deliverystat_deliveries", "status"))
	require.Equal(s.T, 1.0, m["deliverystat_ready"])
	return m
}
