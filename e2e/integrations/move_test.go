//go:build e2e

package integrations_test

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"go.yaml.in/yaml/v3"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/external/maven"
	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// The steps of deploy/disasters.md run as printed, with MirrorMaker 2 between two brokers.
func TestAMoveKeepsWhatOnlyThreeTopicsHave(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the history has one record a minute
	m := newMove(t)
	m.set(scenario.FirstDayExamples(t, "settings", "single-broker"), "profile: built-in\napi-token-file: ''")
	m.typed("deliverystat topics create --partitions=2")
	for i := range 10 {
		event := fmt.Appendf(nil, `{"delivery_id":"D-%d","status":"PICKED_UP","occurred_at":%q}`, i, time.Now().Add(-time.Hour).Format(time.RFC3339))
		_, err := m.old.Client.Produce(t.Context(), kafka.Record{Topic: "my-events", Value: event})
		require.NoError(t, err)
	}
	first := m.serve(m.old, "first")
	m.await(first, "/v1/counts", "live", "10")
	m.typed(`deliverystat close D-1 --status=CANCELLED --reason=test
deliverystat remove D-2 --reason=test
deliverystat rules set stuck-after PICKED_UP=4h
deliverystat rules set working-days Mon-Fri --zone=Asia/Seoul --holidays=2027-02-08`)
	_, err := m.old.Client.ProduceTransaction(t.Context(), "aborted", false, kafka.Record{Topic: "acme-delivery-desk", Key: []byte("stuck-after")})
	require.NoError(t, err)
	rules := m.typed("deliverystat rules get")
	require.Regexp(t, `(?s)4h.*2027-02-08`, rules)
	minute := m.firstRecordedMinute()
	past := "/v1/counts?at=" + minute.UTC().Format(time.RFC3339)
	const point = "[counts,closed,as_of.position]"
	var recorded string
	harness.Eventually(t, "the history is served", func() (string, bool) {
		response, err := first.Get(t.Context(), past)
		recorded = gjson.GetBytes(response.Body, point).Raw
		return fmt.Sprint(err, recorded), response.Status == http.StatusOK
	})
	requireKept := func(r *replica.Replica) {
		m.await(r, "/v1/counts", "[live,closed.CANCELLED,warnings]", "[8,1]")
		m.await(r, "/v1/counts?stuck=true", "stuck_total", "0") // with the default threshold, all would be stuck
		m.await(r, past, point, recorded)
		require.Equal(t, rules, m.typed("deliverystat rules get"))
	}
	m.stop(first)

	m.mirror(m.example("mirror-settings"), m.old, m.next, "old.", "acme-delivery-events", "acme-delivery-desk", "acme-counts-history", "my-events")
	m.set(m.example("moved-settings"))
	m.typed(m.example("moved-topics"))
	moved := m.serve(m.next, "moved")
	requireKept(moved)
	m.typed(m.example("moved-check"))
	m.stop(moved)
	m.set("sources: [my-events]")
	moved = m.serve(m.next, "moved")
	requireKept(moved)
	m.stop(moved)

	t.Log("the first cluster loses its desk and its history")
	for _, topic := range []string{"acme-delivery-desk", "acme-counts-history"} {
		require.NoError(t, m.old.Client.DeleteTopic(t.Context(), topic))
	}
	m.mirror(m.example("restore-settings"), m.next, m.old, "backup.", "old.acme-delivery-desk", "old.acme-counts-history")
	m.set("kafka-brokers: my-kafka:9092", m.example("restored-settings"))
	m.typed(strings.NewReplacer("new-kafka", "my-kafka", "old.", "backup.old.").Replace(m.example("moved-topics")))
	restored := m.serve(m.old, "first")
	requireKept(restored)
	m.typed(m.example("moved-check") + "deliverystat rules set stuck-after PICKED_UP=10m\ndeliverystat rules unset working-days")
	m.await(restored, "/v1/counts?stuck=true", "stuck_total", "8")
}

// move is a reader with two Kafka clusters and the file deliverystat.yaml.
type move struct {
	t         *testing.T
	old, next *harness.Deployment
	here      *strings.Replacer // of the page's addresses
	settings  map[string]any
	file      string
}

func newMove(t *testing.T) *move {
	t.Helper()
	start := func() *harness.Deployment {
		cluster, err := broker.Start(t.Context(), t.TempDir(), 1)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, cluster.Close()) })
		d := harness.NewDeploymentOn(t, cluster)
		d.Prefix = "acme-"
		require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: "my-events", Partitions: 1}))
		return d
	}
	m := &move{t: t, old: start(), next: start(), settings: map[string]any{}, file: filepath.Join(t.TempDir(), "deliverystat.yaml")}
	m.here = strings.NewReplacer("my-kafka:9092", m.old.Cluster.Addresses(), "new-kafka:9092", m.next.Cluster.Addresses())
	return m
}

func (m *move) example(name string) string {
	m.t.Helper()
	blocks, err := guide.Examples("../../deploy/disasters.md", name)
	require.NoError(m.t, err)
	return blocks[0]
}

// set adds or changes settings of deliverystat.yaml.
func (m *move) set(texts ...string) {
	m.t.Helper()
	for _, text := range texts {
		var changed map[string]any
		require.NoError(m.t, yaml.Unmarshal([]byte(m.here.Replace(text)), &changed))
		maps.Copy(m.settings, changed)
	}
	text, err := yaml.Marshal(m.settings)
	require.NoError(m.t, err)
	require.NoError(m.t, os.WriteFile(m.file, text, 0o600))
}

// typed runs lines of deliverystat and of kafka-configs.sh, and returns what the last one prints.
func (m *move) typed(commands string) (out string) {
	m.t.Helper()
	for line := range strings.Lines(m.here.Replace(commands)) {
		words := strings.Fields(line)
		if words[0] == "kafka-configs.sh" {
			out = harness.KafkaTool(m.t, "org.apache.kafka.tools.ConfigCommand", words[1:]...)
			continue
		}
		require.Equal(m.t, "deliverystat", words[0])
		result, err := harness.Binary.Run(m.t.Context(), []string{"DELIVERYSTAT_CONFIG=" + m.file}, words[1:]...)
		require.NoError(m.t, err)
		require.Zero(m.t, result.ExitCode, "%s%s%s", line, result.Stdout, result.Stderr)
		out = result.Stdout
	}
	return out
}

func (m *move) serve(d *harness.Deployment, name string) *replica.Replica {
	m.t.Helper()
	r := d.Serve(name, "--config="+m.file)
	harness.AwaitReady(m.t, r)
	return r
}

func (m *move) stop(r *replica.Replica) {
	m.t.Helper()
	_, err := r.Stop()
	require.NoError(m.t, err)
}

// await waits until a part of a response has this JSON.
func (m *move) await(r *replica.Replica, path, part, want string) {
	m.t.Helper()
	harness.Eventually(m.t, fmt.Sprintf("%s of %s is %s", part, path, want), func() (string, bool) {
		response, err := r.Get(m.t.Context(), path)
		return fmt.Sprint(err, string(response.Body)), gjson.GetBytes(response.Body, part).Raw == want
	})
}

// records returns the committed records of all partitions.
func (m *move) records(d *harness.Deployment, topic string) (all []kafka.Record) {
	m.t.Helper()
	partitions, err := d.Client.ReadAll(m.t.Context(), topic)
	require.NoError(m.t, err)
	for _, records := range partitions {
		all = append(all, records...)
	}
	return all
}

// firstRecordedMinute waits until the history has a record, and returns its minute once that is over.
// A copy with a new timestamp then belongs to another minute.
func (m *move) firstRecordedMinute() (minute time.Time) {
	m.t.Helper()
	harness.Eventually(m.t, "the history has a minute that is over", func() (string, bool) {
		history := m.records(m.old, "acme-counts-history")
		if len(history) == 0 {
			return "no record", false
		}
		minute = history[0].Timestamp.Truncate(time.Minute)
		return minute.String(), time.Since(minute) > time.Minute
	})
	return minute
}

// mirror runs MirrorMaker with the page's properties until it has copied the topics.
func (m *move) mirror(properties string, from, to *harness.Deployment, prefix string, topics ...string) {
	m.t.Helper()
	cache, err := broker.CacheDir()
	require.NoError(m.t, err)
	jars, err := maven.Build(m.t.Context(), cache, "mirror", os.DirFS("testdata/mirror"))
	require.NoError(m.t, err)
	properties = strings.Replace(m.here.Replace(properties), "replication.factor = 3", "replication.factor = 1", 1)
	for _, internal := range []string{"checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", "offset.storage", "status.storage", "config.storage"} {
		properties += internal + ".replication.factor = 1\n" // each cluster has one broker
	}
	running, err := process.Start(filepath.Join(to.Dir, "mirror.log"), nil, "java", "-XX:TieredStopAtLevel=1", "-cp", jars,
		"org.apache.kafka.connect.mirror.MirrorMaker", to.WriteFile("mirror.properties", properties))
	require.NoError(m.t, err)
	defer func() { require.NoError(m.t, running.Kill()) }()
	for _, topic := range topics {
		want := len(m.records(from, topic))
		harness.Eventually(m.t, fmt.Sprintf("%s%s has %d records", prefix, topic, want), func() (string, bool) {
			if _, err := to.Client.Partitions(m.t.Context(), prefix+topic); err != nil {
				log, _ := os.ReadFile(filepath.Join(to.Dir, "mirror.log")) // only for the report
				return fmt.Sprintf("%v\n%.3000s", err, log), false
			}
			got := len(m.records(to, prefix+topic))
			return fmt.Sprint(got), got == want
		})
	}
}
