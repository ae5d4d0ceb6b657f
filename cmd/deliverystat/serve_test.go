package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/codecs"
	local "deliverystat/e2e/process"
	"deliverystat/processors/kafka"
	"deliverystat/processors/simulator"
)

// patience bounds a hang; nothing is measured.
const patience = 2 * time.Minute

// freeAddress returns an address on which nobody listens.
func freeAddress(t *testing.T) string {
	t.Helper()
	ports, err := local.FreePorts(1)
	require.NoError(t, err)
	return fmt.Sprintf("127.0.0.1:%d", ports[0])
}

// get sends a GET to a server of the test; code is 0 if it does not respond.
func get(t *testing.T, url string) (code int, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	require.NoError(t, err)
	return respond(t, request)
}

// respond is get for any request.
func respond(t *testing.T, request *http.Request) (code int, body string) {
	t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { require.NoError(t, response.Body.Close()) }()
	b, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(b)
}

// eventually waits for a condition, and fails with the last state seen.
func eventually(t *testing.T, what string, probe func() (state string, ok bool)) {
	t.Helper()
	deadline := time.NewTimer(patience)
	defer deadline.Stop()
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for {
		state, ok := probe()
		if ok {
			return
		}
		select {
		case <-ticker.C:
		case <-deadline.C:
			t.Fatalf("%s: not within %v; last seen: %s", what, patience, state)
		}
	}
}

func awaitReady(t *testing.T, admin string) {
	t.Helper()
	eventually(t, "ready", func() (string, bool) {
		code, body := get(t, "http://"+admin+"/readyz")
		return body, code == http.StatusOK
	})
}

type counts struct {
	Counts map[string]int `json:"counts"`
	Live   int            `json:"live"`
	Closed map[string]int `json:"closed"`
	AsOf   struct {
		LagRecords int64 `json:"lag_records"`
	} `json:"as_of"`
}

// requireTruth waits until a replica that reflects everything says what truth
// does.
func requireTruth(t *testing.T, http string, truth simulator.Truth) {
	t.Helper()
	eventually(t, "the counts are the truth", func() (string, bool) {
		code, body := get(t, "http://"+http+"/v1/counts")
		var c counts
		if code != 200 || json.Unmarshal([]byte(body), &c) != nil {
			return body, false
		}
		return fmt.Sprintf("%s, want %+v", body, truth), c.AsOf.LagRecords == 0 && c.Live == truth.Live &&
			fmt.Sprint(c.Counts) == fmt.Sprint(truth.Counts) && fmt.Sprint(c.Closed) == fmt.Sprint(truth.Closed)
	})
}

func readTruth(t *testing.T, path string) simulator.Truth {
	t.Helper()
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	var truth simulator.Truth
	require.NoError(t, json.Unmarshal(b, &truth))
	return truth
}

// One replica counts a simulated market exactly, and every way to verify it
// agrees, while it runs and after.
func TestServeCountsASimulatedMarket(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + startBroker(t)
	httpAddress, admin := freeAddress(t), freeAddress(t)
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=4", "--replication-factor=1").code)
	_, stop := background(t, "serve", broker, "--allow-unsafe", "--dimensions=region", "--instance-id=one", "--session-timeout=6s",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	awaitReady(t, admin)
	path := filepath.Join(t.TempDir(), "truth.json")

	simulated := invoke(t, "simulate", broker, "--events=5000", "--deliveries=900", "--seed=3", "--duplicates=0.1",
		"--out-of-order=0.1", "--late=0.05", "--malformed=0.01", "--unknown-status=0.01", "--truth="+path)

	require.Equal(t, 0, simulated.code, simulated.stderr)
	require.Equal(t, "5000 events sent to delivery-events\n", simulated.stdout)
	truth := readTruth(t, path)
	require.Equal(t, 5000, truth.Events)
	require.Equal(t, 50, truth.Malformed)
	requireTruth(t, httpAddress, truth)

	var closed int
	for _, n := range truth.Closed {
		closed += n
	}
	for _, flags := range []string{"", "--from=events", "--url=http://" + httpAddress, "--url=http://" + httpAddress + " --from=events"} {
		verified := invoke(t, append([]string{"verify", broker}, strings.Fields(flags)...)...)
		if strings.Contains(verified.stdout, "key_mismatch") { // a valid event under another key is missing from the counts
			require.Contains(t, verified.stderr, "events are missing from the table", flags)
			for line := range strings.Lines(verified.stdout) {
				require.Regexp(t, "^(note: |warning|rejected as key_mismatch: )", line, flags)
			}
			continue
		}
		require.Equal(t, 0, verified.code, "%s\n%s%s", flags, verified.stdout, verified.stderr)
		require.Contains(t, verified.stdout, fmt.Sprintf("no difference: %d live and %d closed deliveries", truth.Live, closed))
	}
	_, metrics := get(t, "http://"+admin+"/metrics")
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
	_, config := get(t, "http://"+admin+"/config")
	require.Contains(t, config, `"dimensions": "region"`)
	_, partitions := get(t, "http://"+admin+"/partitions")
	require.Regexp(t, `"group": "latest-delivery",\s+"partition": 3,\s+"owner": "one",\s+"state": "running",\s+"position": \d+,\s+"lag_records": 0\b`, partitions)

	stopped := stop()
	require.Equal(t, 0, stopped.code, stopped.stderr)
	code, _ := get(t, "http://"+admin+"/livez")
	require.Zero(t, code)
	require.Equal(t, 0, invoke(t, "verify", broker).code)
}

// What the tokens of a replica are read from gives verify the one to send.
func TestVerifyReadsTokensAsServeDoes(t *testing.T) {
	broker := "--kafka-brokers=" + startBroker(t)
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--replication-factor=1").code)
	path := filepath.Join(t.TempDir(), "tokens")
	write(t, path, "# board\n\n first \nsecond\n")
	sent := make(chan string, 1)
	replica := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent <- r.Header.Get("Authorization")
		w.WriteHeader(http.StatusTeapot)
	}))
	defer replica.Close()

	got := invoke(t, "verify", broker, "--url="+replica.URL, "--api-token-file="+path)

	require.Equal(t, 1, got.code)
	require.Contains(t, got.stderr, "418")
	require.Equal(t, "Bearer first", <-sent)
}

// Somebody wrote a row into the table by hand: verify finds it, and says where.
func TestVerifyFindsARowThatWasNotCounted(t *testing.T) {
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	httpAddress, admin := freeAddress(t), freeAddress(t)
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").code)
	_, stop := background(t, "serve", broker, "--allow-unsafe", "--instance-id=one", "--session-timeout=6s",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	awaitReady(t, admin)
	path := filepath.Join(t.TempDir(), "truth.json")
	require.Equal(t, 0, invoke(t, "simulate", broker, "--events=100", "--deliveries=20", "--truth="+path).code)
	requireTruth(t, httpAddress, readTruth(t, path))
	require.Equal(t, 0, stop().code)
	forgeRow(t, address)

	got := invoke(t, "verify", broker)

	require.Equal(t, 1, got.code)
	require.Contains(t, got.stdout, "totals of count-per-status-table: all CREATED: live ")
	require.Contains(t, got.stdout, "contribution of partition 1: all CREATED: live ")
	require.NotContains(t, got.stdout, "contribution of partition 0")
	require.Len(t, got.lines(), 1)
	require.Contains(t, got.stderr, "counts differ in 2 places from the rows of latest-delivery-table")
}

func TestVerifyNamesAMissingTopic(t *testing.T) {
	got := invoke(t, "verify", "--kafka-brokers="+startBroker(t))

	require.Equal(t, 2, got.code)
	require.Equal(t, []string{"deliverystat: topic latest-delivery-table does not exist; " +
		"topic count-per-status-table does not exist"}, got.lines())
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

			got := invoke(t, args...)

			require.Equal(t, 2, got.code)
			require.Equal(t, []string{"deliverystat: --" + flag + ": listen tcp " + taken.Addr().String() + ": bind: address already in use; change --" + flag}, got.lines())
		})
	}
}

// No broker at first: serve says which one it waits for, is alive but not
// ready, and can be stopped.
func TestServeCanBeStoppedWithoutABroker(t *testing.T) {
	nobody, httpAddress, admin := freeAddress(t), freeAddress(t), freeAddress(t)
	_, stop := background(t, "serve", "--kafka-brokers="+nobody, "--state-dir="+t.TempDir(), "--log-format=text", "--instance-id=one",
		"--http-address="+httpAddress, "--admin-address="+admin)
	eventually(t, "alive", func() (string, bool) {
		code, body := get(t, "http://"+admin+"/livez")
		return body, code == 200
	})
	ready, reasons := get(t, "http://"+admin+"/readyz")
	startup, _ := get(t, "http://"+admin+"/startupz")
	apiStatus, _ := get(t, "http://"+httpAddress+"/v1/counts")
	_, metrics := get(t, "http://"+admin+"/metrics")

	got := stop()

	require.Equal(t, 503, ready, reasons)
	require.Equal(t, 503, startup)
	require.Equal(t, 503, apiStatus)
	require.Contains(t, metrics, `deliverystat_replica_info{instance_id="one"} 1`)
	require.Equal(t, 0, got.code, got.stderr)
	require.Contains(t, got.stderr, `msg="waiting for Kafka" brokers=`+nobody)
}

// The broker has its topics and an event, and closes every connection until serve waits for it.
func TestServeWaitsForABroker(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	address := cluster.ListenAddrs()[0]
	s := &served{http: freeAddress(t), admin: freeAddress(t), broker: "--kafka-brokers=" + address}
	require.Equal(t, 0, invoke(t, "topics", "create", s.broker, "--partitions=1", "--replication-factor=1").code)
	send(t, address, event("D-1", "ASSIGNED", time.Minute))
	var up atomic.Bool
	cluster.Control(func(kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		return nil, net.ErrClosed, !up.Load()
	})
	_, log, stop := logged(t, "serve", s.broker, "--allow-unsafe", "--state-dir="+t.TempDir(), "--instance-id=one", "--session-timeout=6s",
		"--http-address="+s.http, "--admin-address="+s.admin)
	eventually(t, "serve waits", func() (string, bool) { return log.String(), strings.Contains(log.String(), "waiting for Kafka") })

	up.Store(true)

	awaitReady(t, s.admin)
	s.await(t, `"ASSIGNED":1`)
	require.Equal(t, 0, stop().code)
}

// A format that demands a wrapper is that of the sources: what is republished from
// them has none. A recount with the same flags reads it too.
func TestASourceOfChangeEventsIsCounted(t *testing.T) {
	t.Parallel()
	address := startBroker(t)
	makeTopic(t, address, "orders.deliveries", 1, nil)
	const format = "--events-format=debezium-change"
	s := serveAt(t, address, "2", "--sources=orders.deliveries", format)
	row := event("D-1", "ASSIGNED", time.Minute).value
	sendTo(t, address, "orders.deliveries", sent{key: `{"id":7}`, value: `{"before":null,"after":` + row + `,"op":"c"}`})

	s.await(t, `"ASSIGNED":1`)

	for _, again := range [][]string{{"verify", "--from=events"}, {"explain", "D-1"}} {
		got := invoke(t, append(again, s.broker, format)...)
		require.Equal(t, 0, got.code, got.stdout+got.stderr)
	}
}

// A source that does not exist stops nothing but itself: /readyz names it, and the
// replica is ready. So does it end in good order, which it could not while a
// client looks for the topic.
func TestAMissingSourceIsNamed(t *testing.T) {
	t.Parallel()
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").code)
	httpAddress, admin := freeAddress(t), freeAddress(t)
	serve := []string{
		"serve", broker, "--allow-unsafe", "--state-dir=" + t.TempDir(), "--instance-id=one", "--session-timeout=6s", "--sources=orders",
		"--http-address=" + httpAddress, "--admin-address=" + admin, "--log-level=error",
	}
	reason := regexp.MustCompile(`"processors_working: group normalize-orders: .*topic orders does not exist"`)
	named := func(want bool) {
		t.Helper()
		eventually(t, "the missing source is named, or is not missing", func() (string, bool) {
			code, body := get(t, "http://"+admin+"/readyz")
			return body, code == http.StatusOK && reason.MatchString(body) == want
		})
	}
	_, stop := background(t, serve...)
	named(true)
	require.Equal(t, outcome{}, stop())

	_, stop = background(t, serve...)
	named(true)
	makeTopic(t, address, "orders", 3, nil)
	named(false)
	require.Equal(t, outcome{}, stop())
}

// Another key partitioner could put such keys where they lie, and every event would be
// rejected all the same.
func TestAFirstStartOnForeignKeysNamesSources(t *testing.T) {
	t.Parallel()
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	makeTopic(t, address, "orders", 4, nil)
	records := map[string]string{}
	for i := range 50 {
		records[fmt.Sprintf("O-%d", i)] = event(fmt.Sprintf("D-%d", i), "CREATED", 0).value
	}
	sendBy(t, address, "orders", kafka.CRC32, records)
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--events-topic=orders", "--replication-factor=1").code)
	serve := []string{"serve", broker, "--allow-unsafe", "--state-dir=" + t.TempDir(), "--http-address=127.0.0.1:0", "--log-level=error"}

	got := invoke(t, append(serve, "--events-topic=orders", "--admin-address=127.0.0.1:0")...)

	require.Equal(t, 2, got.code)
	const advice = "--sources=orders --events-topic=delivery-events"
	require.Equal(t, []string{"deliverystat: the keys of topic orders are not the delivery IDs, in 50 of 50 sampled records: " +
		"read this topic with " + advice + ", and pass the same flags to deliverystat topics create"}, got.lines())

	created := invoke(t, append([]string{"topics", "create", broker, "--replication-factor=1"}, strings.Fields(advice)...)...)
	require.Equal(t, 0, created.code, created.stderr)
	admin := freeAddress(t)
	_, _ = background(t, append(append(serve, "--admin-address="+admin), strings.Fields(advice)...)...)
	awaitReady(t, admin)
}

// sendBy writes records to a topic, each to the partition that a key hash names.
func sendBy(t *testing.T, broker, topic string, hasher kafka.Hasher, records map[string]string) {
	t.Helper()
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = hasher.Partitioner()
	producer, err := sarama.NewSyncProducer([]string{broker}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	for key, value := range records {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(value)})
		require.NoError(t, err)
	}
}

// All keys of the input lie where librdkafka puts them.
func TestAFirstStartOnAnotherPartitionerIsRejected(t *testing.T) {
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=4", "--replication-factor=1").code)
	require.Equal(t, 0, invoke(t, "simulate", broker, "--events=300", "--deliveries=60", "--key-partitioner="+string(kafka.CRC32)).code)
	httpAddress, admin := freeAddress(t), freeAddress(t)
	serve := []string{
		"serve", broker, "--allow-unsafe", "--state-dir=" + t.TempDir(), "--instance-id=one", "--session-timeout=6s",
		"--http-address=" + httpAddress, "--admin-address=" + admin, "--log-level=error",
	}

	got := invoke(t, serve...)

	require.Equal(t, 2, got.code)
	require.Len(t, got.lines(), 1)
	require.Contains(t, got.stderr, "keys of topic delivery-events do not match --key-partitioner=murmur2")
	require.Contains(t, got.stderr, "--key-partitioner=crc32 would match")

	_, stop := background(t, append(serve, "--key-partitioner=crc32")...)
	awaitReady(t, admin)
	require.Equal(t, 0, stop().code)
}

// startBrokerCountingJoins starts a broker that counts the requests to join the group latest-delivery.
func startBrokerCountingJoins(t *testing.T) (address string, joins *atomic.Int64) {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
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
	t.Parallel()
	address, joins := startBrokerCountingJoins(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").code)
	httpAddress, admin, state := freeAddress(t), freeAddress(t), t.TempDir()
	serve := []string{
		"serve", broker, "--allow-unsafe", "--state-dir=" + state, "--instance-id=one", "--session-timeout=6s",
		"--http-address=" + httpAddress, "--admin-address=" + admin, "--log-level=error",
	}
	_, stop := background(t, serve...)
	awaitReady(t, admin)
	require.Equal(t, 0, stop().code)
	require.Positive(t, joins.Swap(0))

	got := invoke(t, append(serve, "--allowed-lateness=12h")...)

	require.Equal(t, 2, got.code)
	require.Len(t, got.lines(), 1)
	require.Contains(t, got.stderr, `allowed-lateness is "24h0m0s" in the table but "12h0m0s" in the configuration`)
	require.Contains(t, got.stderr, "--accept-new-meaning")
	require.Zero(t, joins.Load(), "requests to join latest-delivery")

	got = invoke(t, append(serve, "--allowed-lateness=12h", "--roles=api")...)
	require.Equal(t, 2, got.code, "a reader would show other standings")
	require.Contains(t, got.stderr, `allowed-lateness is "24h0m0s" in the table but "12h0m0s" in the configuration`)

	profile := filepath.Join(t.TempDir(), "profile.yaml")
	write(t, profile, "name: x\nevent: {delivery_id: id, status: status, occurred_at: at}\n")
	got = invoke(t, append(serve, "--profile="+profile)...)

	require.Equal(t, 2, got.code)
	require.Regexp(t, `: the mapping of the profile has changed \("delivery_id at \S+" added`, got.stderr)

	got = invoke(t, append(serve, "--key-partitioner=crc32")...)

	require.Equal(t, 2, got.code, "it would reject what the others apply")
	require.Contains(t, got.stderr, `key-partitioner is "murmur2" in the table but "crc32" in the configuration`)

	got = invoke(t, append(serve, "--events-format=cloudevents")...)

	require.Equal(t, 2, got.code)
	require.Contains(t, got.stderr, `events-format is "auto" in the table but "cloudevents" in the configuration`)

	makeTopic(t, address, "orders", 1, nil)
	got = invoke(t, append(serve, "--events-topic=orders")...)

	require.Equal(t, 2, got.code, "two inputs in one table would never get apart again")
	require.Contains(t, got.stderr, `events-topic is "delivery-events" in the table but "orders" in the configuration`)
}

// The input is counted again as it was read, or not at all: the table says how, and its
// profile has to be given only if it is a file.
func TestVerifyTakesWhatItNeedsFromTheTable(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + startBroker(t)
	httpAddress, admin, profile := freeAddress(t), freeAddress(t), filepath.Join(t.TempDir(), "profile.yaml")
	write(t, profile, "name: x\nevent: {delivery_id: id, status: status, occurred_at: at}\n")
	for _, used := range []string{"built-in", "korean", profile} {
		prefix := "--topic-prefix=" + filepath.Base(used) + "-"
		require.Equal(t, 0, invoke(t, "topics", "create", broker, prefix, "--partitions=1", "--replication-factor=1").code)
		_, stop := background(t, "serve", broker, prefix, "--allow-unsafe", "--profile="+used, "--state-dir="+t.TempDir(),
			"--instance-id=one", "--session-timeout=6s", "--http-address="+httpAddress, "--admin-address="+admin, "--log-level=error")
		eventually(t, "the counts table is written", func() (string, bool) {
			_, body := get(t, "http://"+httpAddress+"/v1/counts")
			return body, strings.Contains(body, `"live":0`)
		})
		require.Equal(t, 0, stop().code)
	}

	for _, test := range []struct {
		prefix, profile string
		code            int
	}{
		{"built-in-", "built-in", 0},
		{"built-in-", profile, 0}, // read from the table
		{"korean-", "built-in", 0},
		{"profile.yaml-", profile, 0},
		{"profile.yaml-", "built-in", 2},
	} {
		got := invoke(t, "verify", broker, "--from=events", "--timeout=20s", "--topic-prefix="+test.prefix,
			"--profile="+test.profile, "--events-format=native", "--key-partitioner=crc32")
		require.Equal(t, test.code, got.code, got.stderr)
		if test.code == 2 {
			require.Equal(t, []string{"deliverystat: the table was written with a different profile: pass the same --profile as to serve"}, got.lines())
		}
	}
}

// A replica that can not use its disk must not take partitions from one that can.
func TestServeNeedsItsStateDirectory(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + startBroker(t)
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").code)
	state, admin := t.TempDir(), freeAddress(t)
	serve := []string{"serve", broker, "--allow-unsafe", "--session-timeout=6s", "--http-address=127.0.0.1:0", "--log-level=error"}
	_, stop := background(t, append(serve, "--instance-id=one", "--state-dir="+state, "--admin-address="+admin)...)
	awaitReady(t, admin)

	got := invoke(t, append(serve, "--instance-id=two", "--state-dir="+state, "--admin-address=127.0.0.1:0")...)
	require.Equal(t, 2, got.code)
	require.Equal(t, []string{"deliverystat: --state-dir: " + state + ": locked by another process: each replica needs its own --state-dir"}, got.lines())
	got = invoke(t, append(serve, "--instance-id=two", "--state-dir=/dev/null/x", "--admin-address=127.0.0.1:0")...)
	require.Equal(t, 2, got.code)
	require.Equal(t, []string{"deliverystat: --state-dir: mkdir /dev/null: not a directory; use a writable directory"}, got.lines())
	require.Equal(t, 0, stop().code)
}

// The table is looked at while somebody else commits an epoch: what was its last
// record a moment ago is a row, and the checkpoint row comes behind.
func TestOtherSettingsAreSeenBehindARunningEpoch(t *testing.T) {
	t.Parallel()
	address, joins := startBrokerCountingJoins(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").code)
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
	admin := freeAddress(t)
	serve := []string{
		"serve", broker, "--allow-unsafe", "--session-timeout=6s", "--state-dir=" + t.TempDir(),
		"--http-address=" + freeAddress(t), "--admin-address=" + admin,
	}
	ended := make(chan outcome, 1)
	go func() { ended <- invoke(t, serve...) }()
	eventually(t, "it starts", func() (string, bool) {
		code, body := get(t, "http://"+admin+"/livez")
		return body, code == http.StatusOK
	})
	put(codecs.ProgressKey, codecs.AppendProgress(nil, &codecs.Progress{Settings: []codecs.Setting{{Name: "allowed-lateness", Value: "48h0m0s"}}}))

	got := <-ended
	require.Equal(t, 2, got.code)
	require.Contains(t, got.stderr, `allowed-lateness is "48h0m0s" in the table but "24h0m0s" in the configuration`)
	require.Zero(t, joins.Load(), "requests to join latest-delivery")
}

// A table without a semantics version is from release 0.1.0. It keeps version 1, and all who read
// its input go by them, until it is moved.
func TestATableKeepsSemanticsVersion1(t *testing.T) {
	t.Parallel()
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").code)
	httpAddress, admin, state := freeAddress(t), freeAddress(t), t.TempDir()
	count := func(created int, flags ...string) outcome {
		_, stop := background(t, append([]string{
			"serve", broker, "--allow-unsafe", "--state-dir=" + state, "--instance-id=one", "--session-timeout=6s",
			"--http-address=" + httpAddress, "--admin-address=" + admin, "--log-format=text",
		}, flags...)...)
		eventually(t, "the counts are there", func() (string, bool) {
			_, body := get(t, "http://"+httpAddress+"/v1/counts")
			return body, strings.Contains(body, fmt.Sprintf(`"CREATED":%d`, created)) && strings.Contains(body, `"lag_records":0`)
		})
		got := stop()
		require.Equal(t, 0, got.code, got.stderr)
		return got
	}
	count(0)
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	client, err := sarama.NewClient([]string{address}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	producer, err := sarama.NewSyncProducerFromClient(client)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	put := func(topic, key string, value []byte) {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key), Value: sarama.ByteEncoder(value)})
		require.NoError(t, err)
	}
	rules := codecs.Setting{Name: "rules", Value: "4"}
	checkpointRow := lastCheckpointRow(t, client, 0)
	require.Contains(t, checkpointRow.Settings, rules, "of a new table")
	checkpointRow.Settings = slices.DeleteFunc(checkpointRow.Settings, func(s codecs.Setting) bool { return s == rules || s.Name == "remember-endings" })
	checkpointRow.Endings = codecs.Endings{}
	put("latest-delivery-table", codecs.ProgressKey, codecs.AppendProgress(nil, checkpointRow))
	instant := time.Now().Truncate(time.Minute).UnixMilli()
	back := func(id string) {
		for sequence, status := range []string{"ASSIGNED", "CREATED"} {
			put("delivery-events", id, fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%d,"sequence":%d}`,
				id, status, instant, sequence))
		}
	}
	agreed := func() {
		t.Helper()
		got := invoke(t, "verify", broker, "--from=events")
		require.Equal(t, 0, got.code, got.stderr+got.stdout)
		got = invoke(t, "explain", broker, "a")
		require.Equal(t, 0, got.code, got.stderr+got.stdout)
		require.Contains(t, got.stdout, "by lifecycle rank")
	}

	back("a")
	got := count(0)

	require.Contains(t, got.stderr, "restart every replica with --accept-new-meaning")
	require.Equal(t, checkpointRow.Settings, lastCheckpointRow(t, client, 0).Settings, "the first release has to accept it")
	agreed()

	back("b")
	got = count(1, "--accept-new-meaning")

	require.Contains(t, got.stderr, "changed the settings of the partition")
	require.Contains(t, lastCheckpointRow(t, client, 0).Settings, rules)
}

// Processors that partition the input differently cannot work side by side.
func TestAnotherPartitionerWaitsForTheOthers(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + startBroker(t)
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").code)
	httpAddress, oldAdmin, admin := freeAddress(t), freeAddress(t), freeAddress(t)
	serve := []string{"serve", broker, "--allow-unsafe", "--session-timeout=6s", "--log-format=text"}
	_, stopOld := background(t, append(serve, "--roles=processors", "--instance-id=old", "--state-dir="+t.TempDir(), "--admin-address="+oldAdmin)...)
	require.Equal(t, 0, invoke(t, "simulate", broker, "--events=300", "--deliveries=50").code)
	eventually(t, "the table is written", func() (string, bool) {
		_, metrics := get(t, "http://"+oldAdmin+"/metrics")
		return metrics, strings.Contains(metrics, `deliverystat_events_total{result="applied"} 300`)
	})
	require.Equal(t, 0, invoke(t, "simulate", broker, "--events=300", "--deliveries=50").code)

	_, stop := background(t, append(serve, "--instance-id=new", "--state-dir="+t.TempDir(), "--admin-address="+admin, "--http-address="+httpAddress,
		"--allowed-lateness=48h", "--key-partitioner=crc32", "--accept-new-meaning")...)
	require.Equal(t, 0, stopOld().code) // and stays a member until its session ends
	awaitReady(t, admin)

	eventually(t, "the counts have the new window", func() (string, bool) { // until the first commit they state the old one
		_, body := get(t, "http://"+httpAddress+"/v1/counts")
		return body, strings.Contains(body, `"closed_window_seconds":172800`)
	})
	got := stop()
	require.Equal(t, 0, got.code)
	require.Contains(t, got.stderr, "still has old")
	require.Contains(t, got.stderr, "changed the settings of the partition")
}

// One process has the processors role, another the api role.
func TestRolesCanBeSplit(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + startBroker(t)
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").code)
	httpAddress, works, responses := freeAddress(t), freeAddress(t), freeAddress(t)
	_, stopWork := background(t, "serve", broker, "--allow-unsafe", "--roles=processors", "--instance-id=works", "--session-timeout=6s",
		"--state-dir="+t.TempDir(), "--admin-address="+works)
	_, stopAPI := background(t, "serve", broker, "--allow-unsafe", "--roles=api", "--instance-id=answers",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+responses)
	awaitReady(t, works)
	awaitReady(t, responses)
	path := filepath.Join(t.TempDir(), "truth.json")
	require.Equal(t, 0, invoke(t, "simulate", broker, "--events=300", "--deliveries=50", "--truth="+path).code)

	requireTruth(t, httpAddress, readTruth(t, path))

	eventually(t, "what one writes of the past, the other answers", func() (string, bool) {
		code, body := get(t, "http://"+httpAddress+"/v1/counts/history")
		return body, code == http.StatusOK && strings.Contains(body, `"at":`)
	})
	_, metrics := get(t, "http://"+works+"/metrics")
	require.Contains(t, metrics, `deliverystat_events_total{result="applied"} 300`)
	require.Contains(t, metrics, "deliverystat_ready 1")
	require.NotContains(t, metrics, "deliverystat_deliveries{")
	_, metrics = get(t, "http://"+responses+"/metrics")
	require.Contains(t, metrics, `deliverystat_deliveries{status="CREATED"}`)
	require.Contains(t, metrics, "deliverystat_ready 1")
	require.NotContains(t, metrics, "deliverystat_events_total")
	require.Equal(t, 0, stopWork().code)
	require.Equal(t, 0, stopAPI().code)
}

// What the brokers will never allow is not tried for ever.
func TestASessionTimeoutThatTheBrokersRejectIsNamed(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + startBroker(t)
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").code)

	got := invoke(t, "serve", broker, "--allow-unsafe", "--instance-id=one", "--state-dir="+t.TempDir(), "--session-timeout=48h",
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error")

	require.Equal(t, 2, got.code)
	require.Contains(t, got.stderr, "--session-timeout=48h0m0s is outside the range that the brokers allow")
}

// A replica whose broker has gone ends in good order all the same, whatever its
// clients are looking for.
func TestServeStopsWithoutABroker(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer cluster.Close()
	broker := "--kafka-brokers=" + cluster.ListenAddrs()[0]
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=4", "--replication-factor=1").code)
	httpAddress, admin := freeAddress(t), freeAddress(t)
	_, stop := background(t, "serve", broker, "--allow-unsafe", "--instance-id=one", "--session-timeout=6s", "--sources=orders", "--standby",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	awaitReady(t, admin)
	cluster.Close()
	eventually(t, "the attempts of both processors have ended", func() (string, bool) {
		_, body := get(t, "http://"+admin+"/readyz")
		return body, strings.Contains(body, "group latest-delivery: ") && strings.Contains(body, "group count-per-status: ")
	})

	stopped := stop()

	require.Equal(t, 0, stopped.code, "each part has stopped within its bound: %s", stopped.stderr)
}
