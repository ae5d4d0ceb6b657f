package setup_test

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

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestTopicsAreCreatedOnce(t *testing.T) {
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)

	first := clitest.Invoke(t, "topics", "create", broker, "--topic-prefix=a-", "--partitions=3", "--replication-factor=1")

	require.Equal(t, 0, first.Code, first.Stderr)
	require.Equal(t, "created a-delivery-events\ncreated a-delivery-endings\ncreated a-latest-delivery-table\ncreated a-status-tallies\n"+
		"created a-count-per-status-table\ncreated a-delivery-events-dead-letter\ncreated a-delivery-summaries\n"+
		"created a-delivery-desk\ncreated a-counts-history\n", first.Stdout)

	again := clitest.Invoke(t, "topics", "create", broker, "--topic-prefix=a-", "--replication-factor=1")
	require.Equal(t, 0, again.Code, again.Stderr)
	require.NotContains(t, again.Stdout, "created")

	check := clitest.Invoke(t, "topics", "check", broker, "--topic-prefix=a-", "--allow-unsafe")
	require.Equal(t, 0, check.Code, check.Stdout)
	require.True(t, strings.HasSuffix(check.Stdout, "\n9 topics are configured correctly\n"), check.Stdout)
	strict := clitest.Invoke(t, "topics", "check", broker, "--topic-prefix=a-")
	require.Equal(t, 1, strict.Code)
	require.Regexp(t, `^unsafe: topic a-delivery-events has replication factor 1: .* \(likewise [a-z-]+(, [a-z-]+)+\)\n$`, strict.Stdout)
	require.Len(t, strict.Lines(), 1)
	require.NotContains(t, strict.Stdout, "configured correctly")
}

// Serve goes on without a source that does not exist, but a check is asked whether
// all is there. With sources we write to the input, so batches must fit there too.
func TestAMissingSourceFailsTheCheck(t *testing.T) {
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	kafkatest.MakeTopic(t, address, "delivery-events", 2, map[string]string{"max.message.bytes": "1000"})
	kafkatest.MakeTopic(t, address, "orders", 2, nil)

	created := clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1", "--sources=orders,parcels=easypost")
	checked := clitest.Invoke(t, "topics", "check", broker, "--allow-unsafe", "--sources=orders,parcels=easypost")
	without := clitest.Invoke(t, "topics", "check", broker, "--allow-unsafe")

	require.Equal(t, 2, created.Code)
	require.Contains(t, created.Stdout, "warning: source parcels does not exist: check its spelling, or have its owner create it\n")
	require.NotContains(t, created.Stdout, "orders")
	require.Equal(t, []string{"deliverystat: existing topics are misconfigured: topic delivery-events has max.message.bytes=1000, want at least 1048576"}, created.Lines())
	require.Equal(t, 1, checked.Code)
	require.Contains(t, checked.Stdout, "wrong: source parcels does not exist\n")
	require.Contains(t, checked.Stdout, "wrong: topic delivery-events has max.message.bytes=1000, want at least 1048576\n")
	require.Equal(t, []string{"deliverystat: topic check failed with 2 errors; to print the commands that fix the settings, run: " +
		"deliverystat topics create " + broker + " --sources=orders,parcels=easypost --allow-unsafe=true --replication-factor=1 --dry-run"}, checked.Lines())
	require.Equal(t, 0, without.Code, without.Stdout)
	require.Contains(t, without.Stdout, "9 topics are configured correctly\n")

	kafkatest.MakeTopic(t, address, "parcels", 2, nil)
	kafkatest.MakeTopic(t, address, "big", 2, nil)
	again := clitest.Invoke(t, "topics", "check", broker, "--allow-unsafe", "--events-topic=big", "--sources=orders,parcels=easypost")
	require.Equal(t, 0, again.Code, again.Stdout)
	require.Contains(t, again.Stdout, "\n9 topics and 2 sources are configured correctly\n")

	itself := clitest.Invoke(t, "topics", "check", broker, "--sources=status-tallies")
	require.Equal(t, 2, itself.Code)
	require.Contains(t, itself.Stderr, "--sources: status-tallies is written by this deployment")
}

func TestTopicsOfFeaturesMayBeMissing(t *testing.T) {
	testtier.Slow(t)
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	for _, name := range []string{"delivery-events", "delivery-events-dead-letter"} {
		kafkatest.MakeTopic(t, address, name, 2, nil)
	}
	kafkatest.MakeTopic(t, address, "delivery-summaries", 2, map[string]string{"retention.ms": "5443200000"}) // 63 days
	kafkatest.MakeTopic(t, address, "latest-delivery-table", 2, map[string]string{"cleanup.policy": "compact"})
	kafkatest.MakeTopic(t, address, "delivery-endings", 2, map[string]string{"cleanup.policy": "compact"})
	kafkatest.MakeTopic(t, address, "count-per-status-table", 1, map[string]string{"cleanup.policy": "compact"})
	kafkatest.MakeTopic(t, address, "status-tallies", 1, nil)

	checked := clitest.Invoke(t, "topics", "check", broker, "--allow-unsafe")

	require.Equal(t, 0, checked.Code, checked.Stdout+checked.Stderr)
	require.True(t, strings.HasSuffix(checked.Stdout, "warning: topic delivery-desk does not exist: until it is created, thresholds change only with a restart, and deliveries cannot be claimed\n"+
		"warning: topic counts-history does not exist: until it is created, no history of the counts is recorded\n"+
		"create the missing topics with: deliverystat topics create "+broker+" --allow-unsafe=true --replication-factor=1\n"+
		"7 topics are configured correctly\n"), checked.Stdout)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	_, stop := clitest.Background(t, "serve", broker, "--allow-unsafe", "--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	clitest.Eventually(t, "it is ready", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+admin+"/readyz")
		return body, code == http.StatusOK
	})
	served := stop()
	require.Equal(t, 0, served.Code, served.Stderr)
	require.Equal(t, 1, strings.Count(served.Stderr, "topics for optional features are missing"), served.Stderr)
	require.Contains(t, served.Stderr, "deliverystat topics create "+broker)
}

// A pipeline whose user may only make the topics of a former release goes on working.
func TestTopicsOfFeaturesMayBeForbidden(t *testing.T) {
	testtier.Slow(t)
	cluster := kafkatest.Start(t)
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

	got := clitest.Invoke(t, "topics", "create", "--kafka-brokers="+cluster.ListenAddrs()[0], "--replication-factor=1")

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "created delivery-summaries\nwarning: creating topic delivery-desk: ")
	require.Contains(t, got.Stdout, "; until it exists, thresholds change only with a restart, and deliveries cannot be claimed\n")
}

func TestTablesTakeThePartitionsOfAnInputThatExists(t *testing.T) {
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "delivery-events", 5, nil)

	got := clitest.Invoke(t, "topics", "create", "--kafka-brokers="+address, "--partitions=3", "--replication-factor=1")

	require.Equal(t, 0, got.Code, got.Stderr)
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
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "delivery-events", 4, nil)
	kafkatest.MakeTopic(t, address, "latest-delivery-table", 5, map[string]string{"cleanup.policy": "compact"})
	kafkatest.MakeTopic(t, address, "count-per-status-table", 1, map[string]string{"cleanup.policy": "delete"})

	created := clitest.Invoke(t, "topics", "create", "--kafka-brokers="+address, "--replication-factor=1")
	checked := clitest.Invoke(t, "topics", "check", "--kafka-brokers="+address, "--allow-unsafe")
	served := clitest.Invoke(t, "serve", "--kafka-brokers="+address, "--allow-unsafe", "--state-dir="+t.TempDir(),
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error")

	require.Equal(t, 2, created.Code)
	require.Equal(t, []string{"deliverystat: existing topics are misconfigured: topic latest-delivery-table has 5 partitions, want 4; " +
		"topic count-per-status-table has cleanup.policy=delete, want compact"}, created.Lines())
	require.Contains(t, created.Stdout, "created status-tallies\n", "what is missing is created all the same")
	require.Equal(t, 1, checked.Code)
	require.Contains(t, checked.Stdout, "wrong: topic latest-delivery-table has 5 partitions, want 4")
	require.Equal(t, 2, served.Code)
	require.Len(t, served.Lines(), 1)
	for _, part := range []string{
		"topic latest-delivery-table has 5 partitions, want 4", "topic count-per-status-table has cleanup.policy=delete, want compact",
		"deliverystat topics create --kafka-brokers=" + address,
	} {
		require.Contains(t, served.Stderr, part)
	}
}

func TestServeNamesMissingTopicsAndTheCommandThatMakesThem(t *testing.T) {
	address := kafkatest.StartBroker(t)

	got := clitest.Invoke(t, "serve", "--kafka-brokers="+address, "--topic-prefix=x-", "--events-topic=orders", "--state-dir="+t.TempDir(),
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error")

	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: topic check failed: topic orders does not exist; " +
		"topic x-delivery-endings does not exist; topic x-latest-delivery-table does not exist; topic x-status-tallies does not exist; " +
		"topic x-count-per-status-table does not exist; topic x-delivery-events-dead-letter does not exist; topic x-delivery-summaries does not exist; " +
		"a single broker can lose data; to accept that for development and tests, add --allow-unsafe; " +
		"create the missing topics with: deliverystat topics create --kafka-brokers=" + address + " --topic-prefix=x- --events-topic=orders --replication-factor=1 --allow-unsafe"}, got.Lines())
}

// Whatever settings a cluster asks for, the line that is printed has them.
func TestThePrintedLineMakesTheTopics(t *testing.T) {
	testtier.Slow(t)
	example := httptest.NewTLSServer(http.NotFoundHandler())
	example.Close()
	pair, text := clitest.Certificate(t, example)
	cluster := kafkatest.Start(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{pair}}),
		kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "me", "hunter2"))
	authority, password := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "password")
	clitest.WriteFile(t, authority, text)
	clitest.WriteFile(t, password, "hunter2\n")
	env := []string{"DELIVERYSTAT_KAFKA_SASL_MECHANISM=SCRAM-SHA-512", "DELIVERYSTAT_KAFKA_SASL_USER=me"}
	for i, command := range []string{
		"serve --log-level=error --http-address=127.0.0.1:0 --admin-address=127.0.0.1:0 --state-dir=" + t.TempDir(), "topics check", "simulate --events=1",
	} {
		flags := []string{
			"--kafka-brokers=" + cluster.ListenAddrs()[0], "--kafka-tls-ca-file=" + authority, "--kafka-sasl-password-file=" + password,
			"--topic-prefix=p" + strconv.Itoa(i) + ".",
		}
		got := clitest.InvokeWith(t, env, slices.Concat(strings.Fields(command), flags, []string{"--sources=orders,parcels=easypost"})...)
		_, line, found := strings.Cut(got.Stderr, ": deliverystat topics create ")
		require.True(t, found, got.Stderr)
		require.Contains(t, line, "--sources=orders,parcels=easypost")

		made := clitest.Invoke(t, slices.Concat([]string{"topics", "create"}, strings.Fields(line))...)

		require.Equal(t, 0, made.Code, made.Stderr)
		checked := clitest.InvokeWith(t, env, slices.Concat([]string{"topics", "check", "--allow-unsafe"}, flags)...)
		require.Equal(t, 0, checked.Code, checked.Stdout+checked.Stderr)
	}
}

// Both are unsafe where one broker is all there is, so serve says how to go on.
func TestServeRejectsUnsafeTopics(t *testing.T) {
	address := kafkatest.StartBroker(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", "--kafka-brokers="+address, "--replication-factor=1").Code)

	got := clitest.Invoke(t, "serve", "--kafka-brokers="+address, "--state-dir="+t.TempDir(),
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error")

	require.Equal(t, 2, got.Code)
	require.Len(t, got.Lines(), 1)
	require.True(t, strings.HasSuffix(got.Lines()[0], "for development and tests, add --allow-unsafe"), got.Stderr)
}

func TestMoreReplicasThanBrokers(t *testing.T) {
	got := clitest.Invoke(t, "topics", "create", "--kafka-brokers="+kafkatest.StartBroker(t))

	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: creating topic delivery-events with --replication-factor=3: not enough brokers; set --replication-factor to at most the number of brokers; " +
		"for a single broker, add --replication-factor=1 --allow-unsafe, and give serve --allow-unsafe too"}, got.Lines())
}

func TestACompactedSourceIsNoted(t *testing.T) {
	testtier.Slow(t)
	address := kafkatest.StartBroker(t)
	flags := []string{"--kafka-brokers=" + address, "--sources=orders,parcels", "--allow-unsafe"}
	kafkatest.MakeTopic(t, address, "orders", 2, map[string]string{"cleanup.policy": "compact,delete"})
	kafkatest.MakeTopic(t, address, "parcels", 2, nil)
	require.Zero(t, clitest.Invoke(t, append([]string{"topics", "create", "--replication-factor=1"}, flags...)...).Code)
	const finding = "source orders has cleanup.policy=compact,delete: an event that is compacted away before it is read is lost without a warning"

	checked := clitest.Invoke(t, append([]string{"topics", "check"}, flags...)...)

	require.Zero(t, checked.Code, checked.Stderr)
	require.Contains(t, checked.Stdout, "note: "+finding)
	require.Equal(t, 1, strings.Count(checked.Stdout, "note: "))
	require.Contains(t, checked.Stdout, "9 topics and 2 sources are configured correctly\n")

	admin := clitest.FreeAddress(t)
	_, log, _ := clitest.Logged(t, append([]string{
		"serve", "--instance-id=one", "--state-dir=" + t.TempDir(), "--http-address=" + clitest.FreeAddress(t), "--admin-address=" + admin,
	}, flags...)...)
	clitest.AwaitReady(t, admin)
	require.Contains(t, log.String(), finding)
}
