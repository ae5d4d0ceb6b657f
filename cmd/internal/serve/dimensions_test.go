package serve_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/e2e/guide"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// sendWithOwnStores creates n deliveries in one region, each with its ID as its store.
func sendWithOwnStores(t *testing.T, broker string, n int) {
	t.Helper()
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	producer, err := sarama.NewSyncProducer([]string{broker}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	messages, now := make([]*sarama.ProducerMessage, n), time.Now().UnixMilli()
	for i := range messages {
		id := fmt.Sprint("D-", i)
		value := fmt.Sprintf(`{"delivery_id":%q,"status":"CREATED","occurred_at":%d,"region":"north","store_id":%[1]q}`, id, now)
		messages[i] = &sarama.ProducerMessage{Topic: "delivery-events", Key: sarama.StringEncoder(id), Value: sarama.StringEncoder(value)}
	}
	require.NoError(t, producer.SendMessages(messages))
}

func TestADimensionThatHoldsAnIDIsReportedAndRemovedAsPrinted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const deliveries = 100_001
	address := kafkatest.StartBroker(t)
	s := &clitest.Served{Address: address, Broker: "--kafka-brokers=" + address, HTTP: clitest.FreeAddress(t), Admin: clitest.FreeAddress(t)}
	require.Zero(t, clitest.Invoke(t, "topics", "create", s.Broker, "--partitions=1", "--replication-factor=1").Code)
	own := []string{"--allow-unsafe", "--instance-id=one", "--session-timeout=6s", "--state-dir=" + t.TempDir(), "--http-address=" + s.HTTP, "--admin-address=" + s.Admin}
	fetch := func(address, path string) gjson.Result {
		code, body := clitest.Get(t, "http://"+address+path)
		require.Equal(t, http.StatusOK, code, body)
		return gjson.Parse(body)
	}
	const check = `checks.#(name=="dimensions_bounded")`
	sendWithOwnStores(t, address, deliveries)

	_, log, stop := clitest.Logged(t, append([]string{"serve", s.Broker, "--dimensions=region,store_id"}, own...)...)

	clitest.AwaitReady(t, s.Admin)
	s.AwaitCounts(t, map[string]int{"CREATED": deliveries})
	require.False(t, fetch(s.HTTP, "/v1/counts").Get("warnings").Exists())
	require.False(t, fetch(s.HTTP, "/v1/counts?by=region").Get("warnings").Exists())
	page := fetch(s.HTTP, "/v1/counts?by=store_id&order=live&limit=10")
	require.EqualValues(t, deliveries, page.Get("total_groups").Int())
	require.JSONEq(t, `[["too_many_values","store_id",100001]]`, page.Get("warnings.#.[type,reason,count]").Raw)
	ready := fetch(s.Admin, "/readyz")
	require.Equal(t, page.Get("warnings.0.detail").Str, ready.Get(check+".detail").Str)
	require.True(t, ready.Get(`checks.#(name=="counts_reliable").ok`).Bool())
	clitest.Eventually(t, "the gauge exceeds the threshold of the alert", func() (string, bool) {
		_, metrics := clitest.Get(t, "http://"+s.Admin+"/metrics")
		return metrics, strings.Contains(metrics, `deliverystat_dimension_values{dimension="store_id"} 100001`)
	})
	clitest.Eventually(t, "the warning is logged", func() (string, bool) { return log.String(), strings.Contains(log.String(), "too_many_values") })
	require.Equal(t, 1, strings.Count(stop().Stderr, "dimension has too many values"))

	examples, err := guide.Examples("../../../deploy/runbooks/DeliverystatTooManyValues.md", "remove-dimension")
	require.NoError(t, err)
	repair := strings.Fields(strings.ReplaceAll(examples[0], "$BROKERS", address))
	printed := regexp.MustCompile(`restart the replicas with (.+)$`).FindStringSubmatch(ready.Get(check + ".detail").Str)
	require.Equal(t, repair[3:], strings.Fields(printed[1]))
	clitest.Background(t, append(repair[1:], own...)...)

	clitest.AwaitReady(t, s.Admin)
	s.AwaitCounts(t, map[string]int{"CREATED": deliveries})
	require.True(t, fetch(s.Admin, "/readyz").Get(check+".ok").Bool())
	require.EqualValues(t, deliveries, fetch(s.HTTP, "/v1/counts?by=region").Get("groups.0.live").Int())
}

// The warning prints an empty list if the dimension is the only one.
func TestTheOnlyDimensionCanBeRemoved(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--dimensions=store_id")
	sendWithOwnStores(t, s.Address, 2)
	s.AwaitCounts(t, map[string]int{"CREATED": 2})
	require.Zero(t, s.Stop().Code)

	s = clitest.ServeAt(t, s.Address, "1", "--dimensions=", "--accept-new-meaning")

	s.AwaitCounts(t, map[string]int{"CREATED": 2})
	_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/statuses")
	require.JSONEq(t, "[]", gjson.Get(body, "dimensions").Raw)
}
