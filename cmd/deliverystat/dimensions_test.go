package main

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

	"deliverystat/e2e/guide"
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
	t.Parallel()
	const deliveries = 100_001
	address := startBroker(t)
	s := &served{address: address, broker: "--kafka-brokers=" + address, http: freeAddress(t), admin: freeAddress(t)}
	require.Zero(t, invoke(t, "topics", "create", s.broker, "--partitions=1", "--replication-factor=1").code)
	own := []string{"--allow-unsafe", "--instance-id=one", "--session-timeout=6s", "--state-dir=" + t.TempDir(), "--http-address=" + s.http, "--admin-address=" + s.admin}
	fetch := func(address, path string) gjson.Result {
		code, body := get(t, "http://"+address+path)
		require.Equal(t, http.StatusOK, code, body)
		return gjson.Parse(body)
	}
	const check = `checks.#(name=="dimensions_bounded")`
	sendWithOwnStores(t, address, deliveries)

	_, log, stop := logged(t, append([]string{"serve", s.broker, "--dimensions=region,store_id"}, own...)...)

	awaitReady(t, s.admin)
	s.awaitCounts(t, map[string]int{"CREATED": deliveries})
	require.False(t, fetch(s.http, "/v1/counts").Get("warnings").Exists())
	require.False(t, fetch(s.http, "/v1/counts?by=region").Get("warnings").Exists())
	page := fetch(s.http, "/v1/counts?by=store_id&order=live&limit=10")
	require.EqualValues(t, deliveries, page.Get("total_groups").Int())
	require.JSONEq(t, `[["too_many_values","store_id",100001]]`, page.Get("warnings.#.[type,reason,count]").Raw)
	ready := fetch(s.admin, "/readyz")
	require.Equal(t, page.Get("warnings.0.detail").Str, ready.Get(check+".detail").Str)
	require.True(t, ready.Get(`checks.#(name=="counts_reliable").ok`).Bool())
	eventually(t, "the gauge exceeds the threshold of the alert", func() (string, bool) {
		_, metrics := get(t, "http://"+s.admin+"/metrics")
		return metrics, strings.Contains(metrics, `deliverystat_dimension_values{dimension="store_id"} 100001`)
	})
	eventually(t, "the warning is logged", func() (string, bool) { return log.String(), strings.Contains(log.String(), "too_many_values") })
	require.Equal(t, 1, strings.Count(stop().stderr, "dimension has too many values"))

	examples, err := guide.Examples("../../deploy/runbooks/DeliverystatTooManyValues.md", "remove-dimension")
	require.NoError(t, err)
	repair := strings.Fields(strings.ReplaceAll(examples[0], "$BROKERS", address))
	printed := regexp.MustCompile(`restart the replicas with (.+)$`).FindStringSubmatch(ready.Get(check + ".detail").Str)
	require.Equal(t, repair[3:], strings.Fields(printed[1]))
	background(t, append(repair[1:], own...)...)

	awaitReady(t, s.admin)
	s.awaitCounts(t, map[string]int{"CREATED": deliveries})
	require.True(t, fetch(s.admin, "/readyz").Get(check+".ok").Bool())
	require.EqualValues(t, deliveries, fetch(s.http, "/v1/counts?by=region").Get("groups.0.live").Int())
}

// The warning prints an empty list if the dimension is the only one.
func TestTheOnlyDimensionCanBeRemoved(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1", "--dimensions=store_id")
	sendWithOwnStores(t, s.address, 2)
	s.awaitCounts(t, map[string]int{"CREATED": 2})
	require.Zero(t, s.stop().code)

	s = serveAt(t, s.address, "1", "--dimensions=", "--accept-new-meaning")

	s.awaitCounts(t, map[string]int{"CREATED": 2})
	_, body := get(t, "http://"+s.http+"/v1/statuses")
	require.JSONEq(t, "[]", gjson.Get(body, "dimensions").Raw)
}
