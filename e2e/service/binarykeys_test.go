//go:build e2e

package service_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// The registry gives no usable response at all, and every key looks like a frame.
func TestBinaryKeysDoNotStallASource(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	d := harness.Install(t)
	source := d.Topic("orders")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	records := []kafka.Record{{Topic: source, Value: []byte("\x00\xff\xff\xff\xffdamaged")}}
	for i := range 300 {
		key := append([]byte{0, byte(i)}, "14 other bytes"...)
		records = append(records, kafka.Record{Topic: source, Key: key, Value: d.Record(fmt.Sprint("W-", i), "CREATED", 0).Value})
	}
	d.Produce(records...)

	awaitWave(d, d.Serve("one", "--sources="+source, "--schema-registry-url="+server.URL), "CREATED")
	require.Equal(t, map[string]int64{"unknown_schema": 1}, d.DeadLetters())
}
