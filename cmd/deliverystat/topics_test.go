package main

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// makeTopic makes a topic by hand.
func makeTopic(t *testing.T, broker, name string, partitions int32, settings map[string]string) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin([]string{broker}, sarama.NewConfig())
	require.NoError(t, err)
	defer func() { require.NoError(t, admin.Close()) }()
	detail := &sarama.TopicDetail{NumPartitions: partitions, ReplicationFactor: 1, ConfigEntries: map[string]*string{}}
	for k, v := range settings {
		detail.ConfigEntries[k] = &v
	}
	require.NoError(t, admin.CreateTopic(name, detail, false))
}

func TestTopicsAreCreatedOnce(t *testing.T) {
	broker := "--kafka-brokers=" + startBroker(t)

	first := invoke(t, "topics", "create", broker, "--topic-prefix=a-", "--partitions=3", "--replication-factor=1")

	require.Equal(t, 0, first.code, first.stderr)
	require.Equal(t, "created a-delivery-events\ncreated a-delivery-endings\ncreated a-latest-delivery-table\ncreated a-status-tallies\n"+
		"created a-count-per-status-table\ncreated a-delivery-events-dead-letter\ncreated a-delivery-summaries\n"+
		"created a-delivery-desk\ncreated a-counts-history\n", first.stdout)

	again := invoke(t, "topics", "create", broker, "--topic-prefix=a-", "--replication-factor=1")
	require.Equal(t, 0, again.code, again.stderr)
	require.NotContains(t, again.stdout, "created")

	check := invoke(t, "topics", "check", broker, "--topic-prefix=a-", "--allow-unsafe")
	require.Equal(t, 0, check.code, check.stdout)
	require.True(t, strings.HasSuffix(check.stdout, "\n9 topics are configured correctly\n"), check.stdout)
	strict := invoke(t, "topics", "check", broker, "--topic-prefix=a-")
	require.Equal(t, 1, strict.code)
	require.Contains(t, strict.stdout, "unsafe: topic a-delivery-events has replication factor 1: losing one broker loses its records\n")
	require.Len(t, strict.lines(), 1)
	require.NotContains(t, strict.stdout, "configured correctly")
}

// Serve goes on without a source that does not exist, but a check is asked whether
// all is there. With sources we write to the input, so batches must fit there too.
func TestAMissingSourceFailsTheCheck(t *testing.T) {
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	makeTopic(t, address, "delivery-events", 2, map[string]string{"max.message.bytes": "1000"})
	makeTopic(t, address, "orders", 2, nil)

	created := invoke(t, "topics", "create", broker, "--replication-factor=1", "--sources=orders,parcels=easypost")
	checked := invoke(t, "topics", "check", broker, "--allow-unsafe", "--sources=orders,parcels=easypost")
	without := invoke(t, "topics", "check", broker, "--allow-unsafe")

	require.Equal(t, 2, created.code)
	require.Contains(t, created.stdout, "warning: source parcels does not exist: its owner must create it\n")
	require.NotContains(t, created.stdout, "orders")
	require.Equal(t, []string{"deliverystat: existing topics are misconfigured: topic delivery-events has max.message.bytes=1000, want at least 1048576"}, created.lines())
	require.Equal(t, 1, checked.code)
	require.Contains(t, checked.stdout, "wrong: source parcels does not exist\n")
	require.Contains(t, checked.stdout, "wrong: topic delivery-events has max.message.bytes=1000, want at least 1048576\n")
	require.Equal(t, []string{"deliverystat: topic check failed with 2 errors; to print the commands that fix the settings, run: " +
		"deliverystat topics create " + broker + " --sources=orders,parcels=easypost --allow-unsafe=true --replication-factor=1 --dry-run"}, checked.lines())
	require.Equal(t, 0, without.code, without.stdout)
	require.Contains(t, without.stdout, "9 topics are configured correctly\n")

	makeTopic(t, address, "parcels", 2, nil)
	makeTopic(t, address, "big", 2, nil)
	again := invoke(t, "topics", "check", broker, "--allow-unsafe", "--events-topic=big", "--sources=orders,parcels=easypost")
	require.Equal(t, 0, again.code, again.stdout)
	require.Contains(t, again.stdout, "\n11 topics are configured correctly\n")

	itself := invoke(t, "topics", "check", broker, "--sources=status-tallies")
	require.Equal(t, 2, itself.code)
	require.Contains(t, itself.stderr, "--sources: status-tallies is written by this deployment")
}

// Installs of a release that had fewer features upgrade without a new topic.
func TestTopicsOfFeaturesMayBeMissing(t *testing.T) {
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	for _, name := range []string{"delivery-events", "delivery-events-dead-letter", "delivery-summaries"} {
		makeTopic(t, address, name, 2, nil)
	}
	makeTopic(t, address, "latest-delivery-table", 2, map[string]string{"cleanup.policy": "compact"})
	makeTopic(t, address, "count-per-status-table", 1, map[string]string{"cleanup.policy": "compact"})
	makeTopic(t, address, "status-tallies", 1, nil)

	checked := invoke(t, "topics", "check", broker, "--allow-unsafe")

	require.Equal(t, 0, checked.code, checked.stdout+checked.stderr)
	require.Contains(t, checked.stdout, "warning: topic delivery-endings does not exist: until it is created, no table can remember the endings of evicted deliveries\n")
	require.True(t, strings.HasSuffix(checked.stdout, "warning: topic delivery-desk does not exist: until it is created, thresholds change only with a restart, and deliveries cannot be claimed\n"+
		"warning: topic counts-history does not exist: until it is created, no history of the counts is recorded\n"+
		"create the missing topics with: deliverystat topics create "+broker+" --allow-unsafe=true --replication-factor=1\n"+
		"6 topics are configured correctly\n"), checked.stdout)
	httpAddress, admin := freeAddress(t), freeAddress(t)
	_, stop := background(t, "serve", broker, "--allow-unsafe", "--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	eventually(t, "it is ready", func() (string, bool) {
		code, body := get(t, "http://"+admin+"/readyz")
		return body, code == http.StatusOK
	})
	served := stop()
	require.Equal(t, 0, served.code, served.stderr)
	require.Equal(t, 1, strings.Count(served.stderr, "topics for optional features are missing"), served.stderr)
	require.Contains(t, served.stderr, "deliverystat topics create "+broker)
}

// A pipeline whose user may only make the topics of a former release goes on working.
func TestTopicsOfFeaturesMayBeForbidden(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer cluster.Close()
	cluster.ControlKey(int16(kmsg.CreateTopics), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		request := r.(*kmsg.CreateTopicsRequest)
		if name := request.Topics[0].Topic; name != "delivery-desk" && name != "counts-history" {
			return nil, nil, false
		}
		response := request.ResponseKind().(*kmsg.CreateTopicsResponse)
		topic := kmsg.NewCreateTopicsResponseTopic()
		topic.Topic, topic.ErrorCode = request.Topics[0].Topic, int16(sarama.ErrTopicAuthorizationFailed)
		response.Topics = append(response.Topics, topic)
		return response, nil, true
	})

	got := invoke(t, "topics", "create", "--kafka-brokers="+cluster.ListenAddrs()[0], "--replication-factor=1")

	require.Equal(t, 0, got.code, got.stderr)
	require.Contains(t, got.stdout, "created delivery-summaries\nwarning: creating topic delivery-desk: ")
	require.Contains(t, got.stdout, "; until it exists, thresholds change only with a restart, and deliveries cannot be claimed\n")
}

func TestTablesTakeThePartitionsOfAnInputThatExists(t *testing.T) {
	address := startBroker(t)
	makeTopic(t, address, "delivery-events", 5, nil)

	got := invoke(t, "topics", "create", "--kafka-brokers="+address, "--partitions=3", "--replication-factor=1")

	require.Equal(t, 0, got.code, got.stderr)
	admin, err := sarama.NewClusterAdmin([]string{address}, sarama.NewConfig())
	require.NoError(t, err)
	defer func() { require.NoError(t, admin.Close()) }()
	described, err := admin.DescribeTopics([]string{"latest-delivery-table", "delivery-endings", "count-per-status-table", "status-tallies"})
	require.NoError(t, err)
	counts := map[string]int{}
	for _, d := range described {
		counts[d.Name] = len(d.Partitions)
	}
	require.Equal(t, map[string]int{"latest-delivery-table": 5, "delivery-endings": 5, "count-per-status-table": 1, "status-tallies": 1}, counts)
}

func TestWrongTopicsAreNamed(t *testing.T) {
	address := startBroker(t)
	makeTopic(t, address, "delivery-events", 4, nil)
	makeTopic(t, address, "latest-delivery-table", 5, map[string]string{"cleanup.policy": "compact"})
	makeTopic(t, address, "count-per-status-table", 1, map[string]string{"cleanup.policy": "delete"})

	created := invoke(t, "topics", "create", "--kafka-brokers="+address, "--replication-factor=1")
	checked := invoke(t, "topics", "check", "--kafka-brokers="+address, "--allow-unsafe")
	served := invoke(t, "serve", "--kafka-brokers="+address, "--allow-unsafe", "--state-dir="+t.TempDir(),
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error")

	require.Equal(t, 2, created.code)
	require.Equal(t, []string{"deliverystat: existing topics are misconfigured: topic latest-delivery-table has 5 partitions, want 4; " +
		"topic count-per-status-table has cleanup.policy=delete, want compact"}, created.lines())
	require.Contains(t, created.stdout, "created status-tallies\n", "what is missing is created all the same")
	require.Equal(t, 1, checked.code)
	require.Contains(t, checked.stdout, "wrong: topic latest-delivery-table has 5 partitions, want 4")
	require.Equal(t, 2, served.code)
	require.Len(t, served.lines(), 1)
	for _, part := range []string{
		"topic latest-delivery-table has 5 partitions, want 4", "topic count-per-status-table has cleanup.policy=delete, want compact",
		"deliverystat topics create --kafka-brokers=" + address,
	} {
		require.Contains(t, served.stderr, part)
	}
}

func TestServeNamesMissingTopicsAndTheCommandThatMakesThem(t *testing.T) {
	address := startBroker(t)

	got := invoke(t, "serve", "--kafka-brokers="+address, "--topic-prefix=x-", "--events-topic=orders", "--state-dir="+t.TempDir(),
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error")

	require.Equal(t, 2, got.code)
	require.Equal(t, []string{"deliverystat: topic check failed: topic orders does not exist; " +
		"topic x-latest-delivery-table does not exist; topic x-status-tallies does not exist; " +
		"topic x-count-per-status-table does not exist; topic x-delivery-events-dead-letter does not exist; topic x-delivery-summaries does not exist; " +
		"create the missing topics with: deliverystat topics create --kafka-brokers=" + address + " --topic-prefix=x- --events-topic=orders --replication-factor=1"}, got.lines())
}

// Whatever settings a cluster asks for, the line that is printed has them.
func TestThePrintedLineMakesTheTopics(t *testing.T) {
	example := httptest.NewTLSServer(http.NotFoundHandler())
	example.Close()
	pair, text := certificate(t, example)
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.TLS(&tls.Config{Certificates: []tls.Certificate{pair}}),
		kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "me", "hunter2"))
	require.NoError(t, err)
	defer cluster.Close()
	authority, password := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "password")
	write(t, authority, text)
	write(t, password, "hunter2\n")
	env := []string{"DELIVERYSTAT_KAFKA_SASL_MECHANISM=SCRAM-SHA-512", "DELIVERYSTAT_KAFKA_SASL_USER=me"}
	for i, command := range []string{
		"serve --log-level=error --http-address=127.0.0.1:0 --admin-address=127.0.0.1:0 --state-dir=" + t.TempDir(), "topics check", "simulate --events=1",
	} {
		flags := []string{
			"--kafka-brokers=" + cluster.ListenAddrs()[0], "--kafka-tls-ca-file=" + authority, "--kafka-sasl-password-file=" + password,
			"--topic-prefix=p" + strconv.Itoa(i) + ".",
		}
		got := invokeWith(t, env, slices.Concat(strings.Fields(command), flags, []string{"--sources=orders,parcels=easypost"})...)
		_, line, found := strings.Cut(got.stderr, ": deliverystat topics create ")
		require.True(t, found, got.stderr)
		require.Contains(t, line, "--sources=orders,parcels=easypost")

		made := invoke(t, slices.Concat([]string{"topics", "create"}, strings.Fields(line))...)

		require.Equal(t, 0, made.code, made.stderr)
		checked := invokeWith(t, env, slices.Concat([]string{"topics", "check", "--allow-unsafe"}, flags)...)
		require.Equal(t, 0, checked.code, checked.stdout+checked.stderr)
	}
}

// Both are unsafe where one broker is all there is, so serve says how to go on.
func TestServeRejectsUnsafeTopics(t *testing.T) {
	address := startBroker(t)
	require.Equal(t, 0, invoke(t, "topics", "create", "--kafka-brokers="+address, "--replication-factor=1").code)

	got := invoke(t, "serve", "--kafka-brokers="+address, "--state-dir="+t.TempDir(),
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error")

	require.Equal(t, 2, got.code)
	require.Len(t, got.lines(), 1)
	require.True(t, strings.HasSuffix(got.lines()[0], "(--allow-unsafe accepts unsafe settings, for development and tests)"), got.stderr)
}

func TestMoreReplicasThanBrokers(t *testing.T) {
	got := invoke(t, "topics", "create", "--kafka-brokers="+startBroker(t))

	require.Equal(t, 2, got.code)
	require.Equal(t, []string{"deliverystat: creating topic delivery-events with --replication-factor=3: not enough brokers; set --replication-factor to at most the number of brokers"}, got.lines())
}

func TestACompactedSourceIsNoted(t *testing.T) {
	address := startBroker(t)
	flags := []string{"--kafka-brokers=" + address, "--sources=orders,parcels", "--allow-unsafe"}
	makeTopic(t, address, "orders", 2, map[string]string{"cleanup.policy": "compact,delete"})
	makeTopic(t, address, "parcels", 2, nil)
	require.Zero(t, invoke(t, append([]string{"topics", "create", "--replication-factor=1"}, flags...)...).code)
	const finding = "source orders has cleanup.policy=compact,delete: an event that is compacted away before it is read is lost without a warning"

	checked := invoke(t, append([]string{"topics", "check"}, flags...)...)

	require.Zero(t, checked.code, checked.stderr)
	require.Contains(t, checked.stdout, "note: "+finding)
	require.Equal(t, 1, strings.Count(checked.stdout, "note: "))
	require.Contains(t, checked.stdout, "11 topics are configured correctly\n")

	admin := freeAddress(t)
	_, log, _ := logged(t, append([]string{
		"serve", "--instance-id=one", "--state-dir=" + t.TempDir(), "--http-address=" + freeAddress(t), "--admin-address=" + admin,
	}, flags...)...)
	awaitReady(t, admin)
	require.Contains(t, log.String(), finding)
}
