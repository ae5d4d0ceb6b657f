package verify_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// What the tokens of a replica are read from gives verify the one to send.
func TestVerifyReadsTokensAsServeDoes(t *testing.T) {
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)
	path := filepath.Join(t.TempDir(), "tokens")
	clitest.WriteFile(t, path, "# board\n\n first \nsecond\n")
	sent := make(chan string, 1)
	replica := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent <- r.Header.Get("Authorization")
		w.WriteHeader(http.StatusTeapot)
	}))
	defer replica.Close()

	got := clitest.Invoke(t, "verify", broker, "--url="+replica.URL, "--api-token-file="+path)

	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stderr, "418")
	require.Equal(t, "Bearer first", <-sent)
}

// Somebody wrote a row into the table by hand: verify finds it, and says where.
func TestVerifyFindsARowThatWasNotCounted(t *testing.T) {
	testtier.Slow(t)
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	_, stop := clitest.Background(t, "serve", broker, "--allow-unsafe", "--instance-id=one", "--session-timeout=6s",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	clitest.AwaitReady(t, admin)
	path := filepath.Join(t.TempDir(), "truth.json")
	require.Equal(t, 0, clitest.Invoke(t, "simulate", broker, "--events=100", "--deliveries=20", "--truth="+path).Code)
	clitest.RequireTruth(t, httpAddress, clitest.ReadTruth(t, path))
	require.Equal(t, 0, stop().Code)
	forgeRow(t, address)

	got := clitest.Invoke(t, "verify", broker)

	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "totals of count-per-status-table: all CREATED: live ")
	require.Contains(t, got.Stdout, "contribution of partition 1: all CREATED: live ")
	require.NotContains(t, got.Stdout, "contribution of partition 0")
	require.Len(t, got.Lines(), 1)
	require.Contains(t, got.Stderr, "counts differ in 2 places from the rows of latest-delivery-table")
	require.True(t, strings.HasPrefix(got.Stdout, "The counts differ from the recount in 2 places.\n"), got.Stdout)
	asJSON := clitest.Invoke(t, "verify", broker, "--output=json")
	require.Equal(t, 1, asJSON.Code)
	require.Equal(t, `[false,"counts_differ",2]`, gjson.Get(asJSON.Stdout, "[ok,result,differences.#]").Raw)
}

func TestVerifyNamesAMissingTopic(t *testing.T) {
	got := clitest.Invoke(t, "verify", "--kafka-brokers="+kafkatest.StartBroker(t))

	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: topic latest-delivery-table does not exist; " +
		"topic count-per-status-table does not exist"}, got.Lines())
}

// The input is counted again as it was read, or not at all: the table says how, and its
// profile has to be given only if it is a file.
func TestVerifyTakesWhatItNeedsFromTheTable(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	httpAddress, admin, profile := clitest.FreeAddress(t), clitest.FreeAddress(t), filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, profile, "name: x\nevent: {delivery_id: id, status: status, occurred_at: at}\n")
	for _, used := range []string{"built-in", "korean", profile} {
		prefix := "--topic-prefix=" + filepath.Base(used) + "-"
		require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, prefix, "--partitions=1", "--replication-factor=1").Code)
		_, stop := clitest.Background(t, "serve", broker, prefix, "--allow-unsafe", "--profile="+used, "--state-dir="+t.TempDir(),
			"--instance-id=one", "--session-timeout=6s", "--http-address="+httpAddress, "--admin-address="+admin, "--log-level=error")
		clitest.Eventually(t, "the counts table is written", func() (string, bool) {
			_, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts")
			return body, strings.Contains(body, `"live":0`)
		})
		require.Equal(t, 0, stop().Code)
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
		got := clitest.Invoke(t, "verify", broker, "--from=events", "--timeout=20s", "--topic-prefix="+test.prefix,
			"--profile="+test.profile, "--events-format=native", "--key-partitioner=crc32")
		require.Equal(t, test.code, got.Code, got.Stderr)
		if test.code == 2 {
			require.Equal(t, []string{"deliverystat: the table was written with a different profile: pass the same --profile as to serve"}, got.Lines())
		}
	}
}
