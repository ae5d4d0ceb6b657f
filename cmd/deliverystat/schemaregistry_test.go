package main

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
)

// A source whose records are Avro is counted as any other. While its registry is down it
// waits, which shows, and the other source goes on. A schema that nobody knows is a dead
// letter.
func TestASourceInAvroWaitsForItsRegistry(t *testing.T) {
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
	write(t, password, "secret\n")
	address := startBroker(t)
	makeTopic(t, address, "orders", 1, nil)
	makeTopic(t, address, "parcels", 1, nil)
	s := serveAt(t, address, "2", "--sources=orders,parcels", "--schema-registry-url="+server.URL, "--schema-registry-user=reader", "--schema-registry-password-file="+password)
	framed := func(id uint32, schema string, v any) string {
		payload, err := avro.MustParse(schema).Encode(v)
		require.NoError(t, err)
		return string(append(binary.BigEndian.AppendUint32([]byte{0}, id), payload...))
	}
	of := func(id, status string) map[string]any {
		return map[string]any{"delivery_id": id, "status": status, "occurred_at": time.Now().Add(-time.Minute)}
	}
	sendTo(t, address, "orders",
		sent{key: framed(8, `"string"`, "D-1"), value: framed(7, row, of("D-1", "ASSIGNED"))},
		sent{key: "D-2", value: framed(4711, `"string"`, "?")},
		sent{key: "D-3", value: framed(7, row, of("D-3", "PICKED_UP"))})
	sendTo(t, address, "parcels", sent{value: event("P-1", "CREATED", time.Minute).value})

	s.await(t, `"CREATED":1,"ASSIGNED":0`)
	eventually(t, "the wait shows", func() (string, bool) {
		code, body := get(t, "http://"+s.admin+"/readyz")
		return body, code == http.StatusOK && strings.Contains(body, "source orders/0 has waited at offset 0 for schema 7 for ") &&
			strings.Contains(body, server.URL+" returned HTTP 503")
	})
	up.Store(true)
	s.await(t, `"CREATED":1,"ASSIGNED":1,"PICKUP_REQUESTED":0,"PICKED_UP":1`)
	eventually(t, "nothing waits", func() (string, bool) {
		_, body := get(t, "http://"+s.admin+"/readyz")
		return body, !strings.Contains(body, "waited")
	})
	deadLetters := invoke(t, "dead-letters", "list", s.broker, "--reason=unknown_schema")
	require.Equal(t, 0, deadLetters.code, deadLetters.stderr)
	require.Contains(t, deadLetters.stdout, "schema 4711 was not found in the registry")
	got := invoke(t, "verify", "--from=events", s.broker)
	require.Equal(t, 0, got.code, "nothing behind the log asks the registry: %s", got.stdout+got.stderr)
	require.Contains(t, got.stdout, `note: not compared: source "orders"; pass the same --sources`)
	got = invoke(t, "verify", "--from=events", s.broker, "--sources=orders,parcels")
	require.Contains(t, got.stdout, "note: not compared: 3 events of orders/0 in offsets 0 to 2; pass the same --schema-registry-url", got.stderr)
	got = invoke(t, "verify", "--from=events", s.broker, "--sources=orders,parcels",
		"--schema-registry-url="+server.URL, "--schema-registry-user=reader", "--schema-registry-password-file="+password)
	require.Equal(t, 0, got.code, got.stdout+got.stderr)
	require.Contains(t, got.stdout, "note: rejected as unknown_schema: 1 event of orders/0 in offsets 1 to 1\nno difference")
	require.NotContains(t, got.stdout, "not compared")

	proposed := invoke(t, "profile", "propose", s.broker, "--topic=orders", "--schema-registry-url="+server.URL, "--schema-registry-user=reader", "--schema-registry-password-file="+password)
	require.Equal(t, 0, proposed.code, proposed.stderr)
	require.Contains(t, proposed.stdout, "The events use the native format")
}
