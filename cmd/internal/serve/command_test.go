package serve_test

import (
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
)

// One replica counts a simulated market exactly, and every way to verify it
// agrees, while it runs and after.
func TestServeCountsASimulatedMarket(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=4", "--replication-factor=1").Code)
	_, stop := clitest.Background(t, "serve", broker, "--allow-unsafe", "--dimensions=region", "--instance-id=one", "--session-timeout=6s",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	clitest.AwaitReady(t, admin)
	path := filepath.Join(t.TempDir(), "truth.json")

	simulated := clitest.Invoke(t, "simulate", broker, "--events=5000", "--deliveries=900", "--seed=3", "--duplicates=0.1",
		"--out-of-order=0.1", "--late=0.05", "--malformed=0.01", "--unknown-status=0.01", "--truth="+path)

	require.Equal(t, 0, simulated.Code, simulated.Stderr)
	require.Equal(t, "5000 events sent to delivery-events\n", simulated.Stdout)
	truth := clitest.ReadTruth(t, path)
	require.Equal(t, 5000, truth.Events)
	require.Equal(t, 50, truth.Malformed)
	clitest.RequireTruth(t, httpAddress, truth)

	var closed int
	for _, n := range truth.Closed {
		closed += n
	}
	for _, flags := range []string{"", "--from=events", "--url=http://" + httpAddress, "--url=http://" + httpAddress + " --from=events"} {
		verified := clitest.Invoke(t, append([]string{"verify", broker}, strings.Fields(flags)...)...)
		if strings.Contains(verified.Stdout, "key_mismatch") { // a valid event under another key is missing from the counts
			require.Contains(t, verified.Stderr, "events are missing from the table", flags)
			for line := range strings.Lines(verified.Stdout) {
				require.Regexp(t, "^(note: |warning|rejected as key_mismatch: )", line, flags)
			}
			continue
		}
		require.Equal(t, 0, verified.Code, "%s\n%s%s", flags, verified.Stdout, verified.Stderr)
		require.Contains(t, verified.Stdout, fmt.Sprintf("no difference: %d live and %d closed deliveries", truth.Live, closed))
	}
	_, metrics := clitest.Get(t, "http://"+admin+"/metrics")
	for _, line := range []string{
		`deliverystat_dead_letters_total{reason="key_mismatch"} `,
		`deliverystat_rebalances_total{group="latest-delivery"} 1`,
		`deliverystat_attempts_total{group="count-per-status",reason="fenced"} 0`,
		`deliverystat_transactions_total{group="latest-delivery",result="failed"} 0`,
		`deliverystat_recovery_remaining_records{group="latest-delivery",partition="3"} 0`,
		`deliverystat_recovery_remaining_records{group="latest-delivery-table",partition="3"} 0`,
		`deliverystat_recovery_remaining_records{group="count-per-status-table",partition="0"} 0`,
		`deliverystat_build_info{`, `deliverystat_settings_info{hash="`, `deliverystat_ready 1`, `go_goroutines `,
		`deliverystat_deliveries_by_region{region="`,
	} {
		require.Contains(t, metrics, line)
	}
	_, config := clitest.Get(t, "http://"+admin+"/config")
	require.Contains(t, config, `"dimensions": "region"`)
	_, partitions := clitest.Get(t, "http://"+admin+"/partitions")
	require.Regexp(t, `"group": "latest-delivery",\s+"partition": 3,\s+"owner": "one",\s+"state": "running",\s+"position": \d+,\s+"lag_records": 0\b`, partitions)

	stopped := stop()
	require.Equal(t, 0, stopped.Code, stopped.Stderr)
	code, _ := clitest.Get(t, "http://"+admin+"/livez")
	require.Zero(t, code)
	require.Equal(t, 0, clitest.Invoke(t, "verify", broker).Code)
}

func TestAPortInUseIsNamed(t *testing.T) {
	for _, flag := range []string{"http-address", "admin-address"} {
		t.Run(flag, func(t *testing.T) {
			taken, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
			require.NoError(t, err)
			defer func() { require.NoError(t, taken.Close()) }()
			args := []string{
				"serve", "--kafka-brokers=127.0.0.1:1", "--state-dir=" + t.TempDir(),
				"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--" + flag + "=" + taken.Addr().String(),
			}

			got := clitest.Invoke(t, args...)

			require.Equal(t, 2, got.Code)
			require.Len(t, got.Lines(), 1)
			require.Contains(t, got.Stderr, "deliverystat: --"+flag+": listen tcp "+taken.Addr().String()+": bind: address already in use; change --"+flag)
		})
	}
}

// No broker at first: serve says which one it waits for, is alive but not
// ready, and can be stopped.
func TestServeCanBeStoppedWithoutABroker(t *testing.T) {
	nobody, httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t), clitest.FreeAddress(t)
	_, stop := clitest.Background(t, "serve", "--kafka-brokers="+nobody, "--state-dir="+t.TempDir(), "--log-format=text", "--instance-id=one",
		"--http-address="+httpAddress, "--admin-address="+admin)
	clitest.Eventually(t, "alive", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+admin+"/livez")
		return body, code == 200
	})
	ready, reasons := clitest.Get(t, "http://"+admin+"/readyz")
	startup, _ := clitest.Get(t, "http://"+admin+"/startupz")
	apiStatus, _ := clitest.Get(t, "http://"+httpAddress+"/v1/counts")
	_, metrics := clitest.Get(t, "http://"+admin+"/metrics")

	got := stop()

	require.Equal(t, 503, ready, reasons)
	require.Equal(t, 503, startup)
	require.Equal(t, 503, apiStatus)
	require.Contains(t, metrics, `deliverystat_replica_info{instance_id="one"} 1`)
	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stderr, `msg="waiting for Kafka" brokers=`+nobody)
}

// The broker has its topics and an event, and closes every connection until serve waits for it.
func TestServeWaitsForABroker(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster := kafkatest.Start(t)
	address := cluster.ListenAddrs()[0]
	s := &clitest.Served{Address: address, HTTP: clitest.FreeAddress(t), Admin: clitest.FreeAddress(t), Broker: "--kafka-brokers=" + address}
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", s.Broker, "--partitions=1", "--replication-factor=1").Code)
	clitest.Send(t, address, clitest.Event("D-1", "ASSIGNED", time.Minute))
	var up atomic.Bool
	cluster.Control(func(kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		return nil, net.ErrClosed, !up.Load()
	})
	_, log, stop := clitest.Logged(t, "serve", s.Broker, "--allow-unsafe", "--state-dir="+t.TempDir(), "--instance-id=one", "--session-timeout=6s",
		"--http-address="+s.HTTP, "--admin-address="+s.Admin)
	clitest.Eventually(t, "serve waits", func() (string, bool) { return log.String(), strings.Contains(log.String(), "waiting for Kafka") })

	up.Store(true)

	clitest.AwaitReady(t, s.Admin)
	s.Await(t, `"ASSIGNED":1`)
	require.Equal(t, 0, stop().Code)
}

// A format that demands a wrapper is that of the sources: what is republished from
// them has none. A recount with the same flags reads it too.
func TestASourceOfChangeEventsIsCounted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders.deliveries", 1, nil)
	const format = "--events-format=debezium-change"
	s := clitest.ServeAt(t, address, "2", "--sources=orders.deliveries", format)
	row := clitest.Event("D-1", "ASSIGNED", time.Minute).Value
	clitest.SendTo(t, address, "orders.deliveries", clitest.Record{Key: `{"id":7}`, Value: `{"before":null,"after":` + row + `,"op":"c"}`})

	s.Await(t, `"ASSIGNED":1`)

	for _, again := range [][]string{{"verify", "--from=events"}, {"explain", "D-1"}} {
		got := clitest.Invoke(t, append(again, s.Broker, format)...)
		require.Equal(t, 0, got.Code, got.Stdout+got.Stderr)
	}
}

// A source that does not exist stops nothing but itself: /readyz names it, and the
// replica is ready. So does it end in good order, which it could not while a
// client looks for the topic.
func TestAMissingSourceIsNamed(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	serve := []string{
		"serve", broker, "--allow-unsafe", "--state-dir=" + t.TempDir(), "--instance-id=one", "--session-timeout=6s", "--sources=orders",
		"--http-address=" + httpAddress, "--admin-address=" + admin, "--log-level=error",
	}
	reason := regexp.MustCompile(`"processors_working: group normalize-orders: .*topic orders does not exist"`)
	named := func(want bool) {
		t.Helper()
		clitest.Eventually(t, "the missing source is named, or is not missing", func() (string, bool) {
			code, body := clitest.Get(t, "http://"+admin+"/readyz")
			return body, code == http.StatusOK && reason.MatchString(body) == want
		})
	}
	_, stop := clitest.Background(t, serve...)
	named(true)
	require.Equal(t, clitest.Outcome{}, stop())

	_, stop = clitest.Background(t, serve...)
	named(true)
	kafkatest.MakeTopic(t, address, "orders", 3, nil)
	named(false)
	require.Equal(t, clitest.Outcome{}, stop())
}

// Another key partitioner could put such keys where they lie, and every event would be
// rejected all the same.
func TestAFirstStartOnForeignKeysNamesSources(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	kafkatest.MakeTopic(t, address, "orders", 4, nil)
	records := map[string]string{}
	for i := range 50 {
		records[fmt.Sprintf("O-%d", i)] = clitest.Event(fmt.Sprintf("D-%d", i), "CREATED", 0).Value
	}
	clitest.SendBy(t, address, "orders", kafka.CRC32, records)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--events-topic=orders", "--replication-factor=1").Code)
	serve := []string{"serve", broker, "--allow-unsafe", "--state-dir=" + t.TempDir(), "--http-address=127.0.0.1:0", "--log-level=error"}

	got := clitest.Invoke(t, append(serve, "--events-topic=orders", "--admin-address=127.0.0.1:0")...)

	require.Equal(t, 2, got.Code)
	const advice = "--sources=orders --topic-prefix=orders-v2-"
	require.Contains(t, got.Stderr, "the keys of topic orders are not the delivery IDs, in 50 of 50 sampled records")
	require.Regexp(t, "run topics create and serve with "+advice+` \(or another prefix.*\) and without --events-topic`, got.Stderr)

	created := clitest.Invoke(t, append([]string{"topics", "create", broker, "--replication-factor=1"}, strings.Fields(advice)...)...)
	require.Equal(t, 0, created.Code, created.Stderr)
	admin := clitest.FreeAddress(t)
	_, _ = clitest.Background(t, append(append(serve, "--admin-address="+admin), strings.Fields(advice)...)...)
	clitest.AwaitReady(t, admin)
}

// All keys of the input lie where librdkafka puts them.
func TestAFirstStartOnAnotherPartitionerIsRejected(t *testing.T) {
	testtier.Slow(t)
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, clitest.UsersInputFlag, "--partitions=4", "--replication-factor=1").Code)
	require.Equal(t, 0, clitest.Invoke(t, "simulate", broker, clitest.UsersInputFlag, "--events=300", "--deliveries=60", "--key-partitioner="+string(kafka.CRC32)).Code)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	serve := []string{
		"serve", broker, clitest.UsersInputFlag, "--allow-unsafe", "--state-dir=" + t.TempDir(), "--instance-id=one", "--session-timeout=6s",
		"--http-address=" + httpAddress, "--admin-address=" + admin, "--log-level=error",
	}

	got := clitest.Invoke(t, serve...)

	require.Equal(t, 2, got.Code)
	require.Len(t, got.Lines(), 1)
	require.Contains(t, got.Stderr, "keys of topic parcels do not match --key-partitioner=murmur2")
	require.Contains(t, got.Stderr, "--key-partitioner=crc32 would match")

	_, stop := clitest.Background(t, append(serve, "--key-partitioner=crc32")...)
	clitest.AwaitReady(t, admin)
	require.Equal(t, 0, stop().Code)
}

// startBrokerCountingJoins starts a broker that counts the requests to join the group latest-delivery.
func startBrokerCountingJoins(t *testing.T) (address string, joins *atomic.Int64) {
	t.Helper()
	cluster := kafkatest.Start(t)
	joins = new(atomic.Int64)
	cluster.ControlKey(int16(kmsg.JoinGroup), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		if r.(*kmsg.JoinGroupRequest).Group == "latest-delivery" {
			joins.Add(1)
		}
		return nil, nil, false
	})
	return cluster.ListenAddrs()[0], joins
}

// A replica with other settings than the tables does not work on them.
func TestOtherSettingsAreRejected(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address, joins := startBrokerCountingJoins(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)
	httpAddress, admin, state := clitest.FreeAddress(t), clitest.FreeAddress(t), t.TempDir()
	serve := []string{
		"serve", broker, "--allow-unsafe", "--state-dir=" + state, "--instance-id=one", "--session-timeout=6s",
		"--http-address=" + httpAddress, "--admin-address=" + admin, "--log-level=error",
	}
	_, stop := clitest.Background(t, serve...)
	clitest.AwaitReady(t, admin)
	clitest.Send(t, address, clitest.Event("D-1", "CREATED", time.Minute))
	(&clitest.Served{Address: address, HTTP: httpAddress}).Await(t, `"live":1`)
	require.Equal(t, 0, stop().Code)
	require.Positive(t, joins.Swap(0))

	got := clitest.Invoke(t, append(serve, "--allowed-lateness=12h")...)

	require.Equal(t, 2, got.Code)
	require.Len(t, got.Lines(), 1)
	require.Contains(t, got.Stderr, `allowed-lateness is "24h0m0s" in the table but "12h0m0s" in the configuration`)
	require.Contains(t, got.Stderr, "--accept-new-meaning")
	require.Zero(t, joins.Load(), "requests to join latest-delivery")

	got = clitest.Invoke(t, append(serve, "--allowed-lateness=12h", "--roles=api")...)
	require.Equal(t, 2, got.Code, "a reader would show other standings")
	require.Contains(t, got.Stderr, `allowed-lateness is "24h0m0s" in the table but "12h0m0s" in the configuration`)

	profile := filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, profile, "name: x\nevent: {delivery_id: id, status: status, occurred_at: at}\n")
	got = clitest.Invoke(t, append(serve, "--profile="+profile)...)

	require.Equal(t, 2, got.Code)
	require.Regexp(t, `: the mapping of the profile has changed \("delivery_id at \S+" added`, got.Stderr)

	got = clitest.Invoke(t, append(serve, "--key-partitioner=crc32")...)

	require.Equal(t, 2, got.Code, "it would reject what the others apply")
	require.Contains(t, got.Stderr, `key-partitioner is "murmur2" in the table but "crc32" in the configuration`)

	got = clitest.Invoke(t, append(serve, "--events-format=cloudevents")...)

	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, `events-format is "auto" in the table but "cloudevents" in the configuration`)

	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	got = clitest.Invoke(t, append(serve, "--events-topic=orders")...)

	require.Equal(t, 2, got.Code, "two inputs in one table would never get apart again")
	require.Contains(t, got.Stderr, `events-topic is "delivery-events" in the table but "orders" in the configuration`)
}

// A replica that can not use its disk must not take partitions from one that can.
func TestServeNeedsItsStateDirectory(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)
	state, admin := t.TempDir(), clitest.FreeAddress(t)
	serve := []string{"serve", broker, "--allow-unsafe", "--session-timeout=6s", "--http-address=127.0.0.1:0", "--log-level=error"}
	_, stop := clitest.Background(t, append(serve, "--instance-id=one", "--state-dir="+state, "--admin-address="+admin)...)
	clitest.AwaitReady(t, admin)

	got := clitest.Invoke(t, append(serve, "--instance-id=two", "--state-dir="+state, "--admin-address=127.0.0.1:0")...)
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "deliverystat: --state-dir: "+state+": locked by another process: each replica needs its own --state-dir")
	got = clitest.Invoke(t, append(serve, "--instance-id=two", "--state-dir=/dev/null/x", "--admin-address=127.0.0.1:0")...)
	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: --state-dir: mkdir /dev/null: not a directory; use a writable directory"}, got.Lines())
	require.Equal(t, 0, stop().Code)
}

// The table is looked at while somebody else commits an epoch: what was its last
// record a moment ago is a row, and the checkpoint row comes behind.
func TestOtherSettingsAreSeenBehindARunningEpoch(t *testing.T) {
	t.Parallel()
	address, joins := startBrokerCountingJoins(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	producer, err := sarama.NewSyncProducer([]string{address}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	put := func(key string, value []byte) {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "latest-delivery-table", Key: sarama.StringEncoder(key), Value: sarama.ByteEncoder(value)})
		require.NoError(t, err)
	}
	put("D-1", []byte("a row"))
	admin := clitest.FreeAddress(t)
	serve := []string{
		"serve", broker, "--allow-unsafe", "--session-timeout=6s", "--state-dir=" + t.TempDir(),
		"--http-address=" + clitest.FreeAddress(t), "--admin-address=" + admin,
	}
	ended := make(chan clitest.Outcome, 1)
	go func() { ended <- clitest.Invoke(t, serve...) }()
	clitest.Eventually(t, "it starts", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+admin+"/livez")
		return body, code == http.StatusOK
	})
	put(model.CheckpointRowKey, stored.AppendCheckpointRow(nil, &model.CheckpointRow{Settings: []model.Setting{{Name: "allowed-lateness", Value: "48h0m0s"}}}))

	got := <-ended
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, `allowed-lateness is "48h0m0s" in the table but "24h0m0s" in the configuration`)
	require.Zero(t, joins.Load(), "requests to join latest-delivery")
}

// Processors that partition the input differently cannot work side by side.
func TestAnotherPartitionerWaitsForTheOthers(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)
	httpAddress, oldAdmin, admin := clitest.FreeAddress(t), clitest.FreeAddress(t), clitest.FreeAddress(t)
	serve := []string{"serve", broker, "--allow-unsafe", "--session-timeout=6s", "--log-format=text"}
	_, stopOld := clitest.Background(t, append(serve, "--roles=processors", "--instance-id=old", "--state-dir="+t.TempDir(), "--admin-address="+oldAdmin)...)
	require.Equal(t, 0, clitest.Invoke(t, "simulate", broker, "--events=300", "--deliveries=50").Code)
	clitest.Eventually(t, "the table is written", func() (string, bool) {
		_, metrics := clitest.Get(t, "http://"+oldAdmin+"/metrics")
		return metrics, strings.Contains(metrics, `deliverystat_events_total{result="applied"} 300`)
	})
	require.Equal(t, 0, clitest.Invoke(t, "simulate", broker, "--events=300", "--deliveries=50").Code)

	_, stop := clitest.Background(t, append(serve, "--instance-id=new", "--state-dir="+t.TempDir(), "--admin-address="+admin, "--http-address="+httpAddress,
		"--allowed-lateness=48h", "--key-partitioner=crc32", "--accept-new-meaning")...)
	require.Equal(t, 0, stopOld().Code) // and stays a member until its session ends
	clitest.AwaitReady(t, admin)

	clitest.Eventually(t, "the counts have the new window", func() (string, bool) { // until the first commit they state the old one
		_, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts")
		return body, strings.Contains(body, `"closed_window_seconds":172800`)
	})
	got := stop()
	require.Equal(t, 0, got.Code)
	require.Contains(t, got.Stderr, "still has old")
	require.Contains(t, got.Stderr, "changed the settings of the partition")
}

// One process has the processors role, another the api role.
func TestRolesCanBeSplit(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	httpAddress, works, responses := clitest.FreeAddress(t), clitest.FreeAddress(t), clitest.FreeAddress(t)
	_, stopWork := clitest.Background(t, "serve", broker, "--allow-unsafe", "--roles=processors", "--instance-id=works", "--session-timeout=6s",
		"--state-dir="+t.TempDir(), "--admin-address="+works)
	_, stopAPI := clitest.Background(t, "serve", broker, "--allow-unsafe", "--roles=api", "--instance-id=answers",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+responses)
	clitest.AwaitReady(t, works)
	clitest.AwaitReady(t, responses)
	path := filepath.Join(t.TempDir(), "truth.json")
	require.Equal(t, 0, clitest.Invoke(t, "simulate", broker, "--events=300", "--deliveries=50", "--truth="+path).Code)

	clitest.RequireTruth(t, httpAddress, clitest.ReadTruth(t, path))

	clitest.Eventually(t, "what one writes of the past, the other answers", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts/history")
		return body, code == http.StatusOK && strings.Contains(body, `"at":`)
	})
	_, metrics := clitest.Get(t, "http://"+works+"/metrics")
	require.Contains(t, metrics, `deliverystat_events_total{result="applied"} 300`)
	require.Contains(t, metrics, "deliverystat_ready 1")
	require.NotContains(t, metrics, "deliverystat_deliveries{")
	_, metrics = clitest.Get(t, "http://"+responses+"/metrics")
	require.Contains(t, metrics, `deliverystat_deliveries{status="CREATED"}`)
	require.Contains(t, metrics, "deliverystat_ready 1")
	require.NotContains(t, metrics, "deliverystat_events_total")
	require.Equal(t, 0, stopWork().Code)
	require.Equal(t, 0, stopAPI().Code)
}

// What the brokers will never allow is not tried for ever.
func TestASessionTimeoutThatTheBrokersRejectIsNamed(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)

	got := clitest.Invoke(t, "serve", broker, "--allow-unsafe", "--instance-id=one", "--state-dir="+t.TempDir(), "--session-timeout=48h",
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error")

	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "--session-timeout=48h0m0s is outside the range that the brokers allow")
}

// A replica whose broker has gone ends in good order all the same, whatever its
// clients are looking for.
func TestServeStopsWithoutABroker(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster := kafkatest.Start(t)
	broker := "--kafka-brokers=" + cluster.ListenAddrs()[0]
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=4", "--replication-factor=1").Code)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	_, stop := clitest.Background(t, "serve", broker, "--allow-unsafe", "--instance-id=one", "--session-timeout=6s", "--sources=orders", "--standby",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	clitest.AwaitReady(t, admin)
	cluster.Close()
	clitest.Eventually(t, "the attempts of both processors have ended", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+admin+"/readyz")
		return body, strings.Contains(body, "group latest-delivery: ") && strings.Contains(body, "group count-per-status: ")
	})

	stopped := stop()

	require.Equal(t, 0, stopped.Code, "each part has stopped within its bound: %s", stopped.Stderr)
}
