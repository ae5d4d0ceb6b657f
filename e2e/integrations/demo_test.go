//go:build e2e

package integrations_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/registry"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

func TestTheDemoNeedsOnlyThePermissionToRead(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	c := scenario.NewCompany(harness.NewDeploymentOn(t, s.Cluster), "parcels")
	records := c.World.History()
	backlog := records[:len(records)-100]
	c.Publish(backlog)
	login := s.CreateUser("evaluator")
	c.Cluster = harness.ClusterAt(s.Login)

	refused := c.Run([]string{"demo", "--topic=" + c.Source}, login...)
	require.Equal(t, 2, refused.ExitCode, refused.Stderr)
	require.Contains(t, refused.Stderr, "ask for an ACL that allows Read on the topic")
	require.NoError(t, s.Client.Allow(t.Context(), kafka.Permission{User: "evaluator", Operation: "Read", Kind: "Topic", Name: c.Source}))

	demo := c.StartDemo(login...)
	c.AwaitGauges(demo, c.World.Published(backlog))
	c.Publish(records[len(backlog):])
	c.AwaitGauges(demo, c.World.Published(records))
	harness.AwaitNotStale(t, demo)
}

// The status is only in the names of the topics.
func TestThreeTopicsCountAlikeInTheDemoAndInServe(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	c := &scenario.Company{Deployment: harness.NewDeploymentOn(t, s.Cluster)}
	login := s.CreateUser("evaluator")
	topics := []string{"order-created", "order-picked-up", "order-delivered"}
	for step, topic := range topics {
		require.NoError(t, s.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: int32(step + 1)}))
		require.NoError(t, s.Client.Allow(t.Context(), kafka.Permission{User: "evaluator", Operation: "Read", Kind: "Topic", Name: topic}))
		var records []kafka.Record
		for id := range []int{300, 280, 250}[step] {
			at := time.Now().Add(time.Duration(id+20*step-300) * time.Minute)
			value := fmt.Appendf(nil, `{"orderId":%d,"at":%q}`, id, at.Format(time.RFC3339))
			records = append(records, kafka.Record{Topic: topic, Partition: int32(min(step, id%5)), Value: value, Timestamp: at})
		}
		c.Produce(records...)
	}
	list := strings.Join(topics, ",")
	asReader := " --kafka-brokers=" + harness.ClusterAt(s.Login).Addresses() + " --topic=" + list + " " + strings.Join(login, " ")
	const deployment = " --kafka-brokers=my-kafka:9092 --topic-prefix=acme- --allow-unsafe"

	for name, script := range map[string]string{
		"demo": "deliverystat demo" + asReader,
		"serve": "set -e; deliverystat profile propose" + asReader + " > saved.yaml\n" +
			"deliverystat profile check saved.yaml --fail-on-unknown" + asReader + "\n" +
			"deliverystat topics create --replication-factor=1" + deployment + "\n" +
			"exec deliverystat serve --profile=saved.yaml --sources=" + list + deployment,
	} {
		r := c.Start(name, script)
		harness.Eventually(t, name+" has the counts", func() (string, bool) {
			metrics, err := r.Metrics(t.Context())
			live, closed := metrics.By("deliverystat_deliveries", "status"), metrics.By("deliverystat_closed_deliveries", "status")
			return fmt.Sprint(live, closed, err), live["CREATED"] == 20 && live["PICKED_UP"] == 30 && closed["DELIVERED"] == 250
		})
	}
}

func TestTheDemoReadsAvro(t *testing.T) {
	t.Parallel()
	r, err := registry.New(t.Context(), t.TempDir())
	require.NoError(t, err)
	require.NoError(t, r.Start(t.Context()))
	t.Cleanup(func() { _ = r.Stop(t.Context()) }) // the context has ended, so this kills the registry
	c := scenario.NewCompany(harness.NewDeployment(t), "parcels")
	records := c.World.History()
	var plain []registry.Record
	for _, record := range records {
		var payload any
		require.NoError(t, json.Unmarshal(record.Value, &payload))
		value, err := json.Marshal(map[string]any{"schema": connectSchema("event", payload), "payload": payload})
		require.NoError(t, err)
		plain = append(plain, registry.Record{Topic: c.Source, Value: value})
	}
	avro, err := r.ToAvro(t.Context(), plain)
	require.NoError(t, err)
	for i := range records {
		records[i].Value = avro[i].Value
	}
	c.Publish(records)

	require.Contains(t, c.Run([]string{"demo", "--topic=" + c.Source}).Stderr, "--schema-registry-url")
	c.WriteFile("client.properties", fmt.Sprintln("schema.registry.url="+r.URL()))
	demo := c.StartDemo("--kafka-config-file=client.properties")

	c.AwaitGauges(demo, c.World.Published(records))
	c.AwaitFewStuck(demo)
}

// connectSchema returns the Kafka Connect schema of a decoded JSON value without arrays.
func connectSchema(name string, value any) map[string]any {
	switch value := value.(type) {
	case map[string]any:
		var fields []any
		for _, member := range slices.Sorted(maps.Keys(value)) {
			fields = append(fields, connectSchema(member, value[member]))
		}
		return map[string]any{"field": name, "type": "struct", "name": "carrier." + name, "fields": fields}
	case float64:
		return map[string]any{"field": name, "type": "double"}
	default:
		return map[string]any{"field": name, "type": "string"}
	}
}
