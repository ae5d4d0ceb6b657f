package serve_test

import (
	"encoding/binary"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// A source whose records are Avro is counted as any other. While its registry is down it
// waits, which shows, and the other source goes on. A schema that nobody knows is a dead
// letter.
func TestASourceInAvroWaitsForItsRegistry(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const row = `{"type":"record","name":"Row","fields":[{"name":"delivery_id","type":"string"},{"name":"status","type":"string"},` +
		`{"name":"occurred_at","type":{"type":"long","logicalType":"timestamp-micros"}}]}`
	registry := srfake.New()
	t.Cleanup(registry.Close)
	registry.SeedSchema("orders-value", 1, 7, sr.Schema{Schema: row})
	registry.SeedSchema("orders-key", 1, 8, sr.Schema{Schema: `"string"`})
	var up atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "reader" || password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
		} else if !up.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		} else {
			registry.Handler().ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	password := filepath.Join(t.TempDir(), "password")
	clitest.WriteFile(t, password, "secret\n")
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	kafkatest.MakeTopic(t, address, "parcels", 1, nil)
	s := clitest.ServeAt(t, address, "2", "--sources=orders,parcels", "--schema-registry-url="+server.URL, "--schema-registry-user=reader", "--schema-registry-password-file="+password)
	framed := func(id uint32, schema string, v any) string {
		payload, err := avro.MustParse(schema).Encode(v)
		require.NoError(t, err)
		return string(append(binary.BigEndian.AppendUint32([]byte{0}, id), payload...))
	}
	of := func(id, status string) map[string]any {
		return map[string]any{"delivery_id": id, "status": status, "occurred_at": time.Now().Add(-time.Minute)}
	}
	clitest.SendTo(t, address, "orders",
		clitest.Record{Key: framed(8, `"string"`, "D-1"), Value: framed(7, row, of("D-1", "ASSIGNED"))},
		clitest.Record{Key: "D-2", Value: framed(4711, `"string"`, "?")},
		clitest.Record{Key: "D-3", Value: framed(7, row, of("D-3", "PICKED_UP"))})
	clitest.SendTo(t, address, "parcels", clitest.Record{Value: clitest.Event("P-1", "CREATED", time.Minute).Value})

	s.Await(t, `"CREATED":1,"ASSIGNED":0`)
	clitest.Eventually(t, "the wait shows", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+s.Admin+"/readyz")
		return body, code == http.StatusOK && strings.Contains(body, "source orders/0 has waited at offset 0 for schema 7 for ") &&
			strings.Contains(body, server.URL+" returned HTTP 503")
	})
	up.Store(true)
	s.Await(t, `"CREATED":1,"ASSIGNED":1,"PICKUP_REQUESTED":0,"PICKED_UP":1`)
	clitest.Eventually(t, "nothing waits", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+s.Admin+"/readyz")
		return body, !strings.Contains(body, "waited")
	})
	deadLetters := clitest.Invoke(t, "dead-letters", "list", s.Broker, "--reason=unknown_schema")
	require.Equal(t, 0, deadLetters.Code, deadLetters.Stderr)
	require.Contains(t, deadLetters.Stdout, "schema 4711 was not found in the registry")
	got := clitest.Invoke(t, "verify", "--from=events", s.Broker)
	require.Equal(t, 0, got.Code, "nothing behind the log asks the registry: %s", got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, `note: not compared: source "orders"; pass the same --sources`)
	got = clitest.Invoke(t, "verify", "--from=events", s.Broker, "--sources=orders,parcels")
	require.Contains(t, got.Stdout, "note: not compared: 3 events of orders/0 in offsets 0 to 2; pass the same --schema-registry-url", got.Stderr)
	got = clitest.Invoke(t, "verify", "--from=events", s.Broker, "--sources=orders,parcels",
		"--schema-registry-url="+server.URL, "--schema-registry-user=reader", "--schema-registry-password-file="+password)
	require.Equal(t, 0, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "note: rejected as unknown_schema: 1 event of orders/0 in offsets 1 to 1\n")
	require.Contains(t, got.Stdout, "no difference")
	require.NotContains(t, got.Stdout, "not compared")

	proposed := clitest.Invoke(t, "profile", "propose", s.Broker, "--topic=orders", "--schema-registry-url="+server.URL, "--schema-registry-user=reader", "--schema-registry-password-file="+password)
	require.Equal(t, 0, proposed.Code, proposed.Stderr)
	require.Contains(t, proposed.Stdout, "The events use the native format")
}
