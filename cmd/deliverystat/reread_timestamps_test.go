package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

// newUndatedShop returns a deployment whose events take their time from the record. The first event of A has
// a wrong key, and A was delivered three days ago. B is live, and its event has a time of its own and a wrong key.
func newUndatedShop(t *testing.T, version codecs.Rules) *shop {
	t.Helper()
	address := installVersion(t, version)
	s := &shop{t: t, profile: filepath.Join(t.TempDir(), "orders.yaml"), client: clientOf(t, address)}
	s.setProfile("{delivery_id: delivery_id, status: status, occurred_at: [occurred_at, $record]}")
	s.flags = []string{"--profile=" + s.profile}
	s.served = serveInstalled(t, address, s.flags...)
	dated := event("B", "CREATED", time.Minute)
	dated.key = "order-2"
	send(t, s.address, sent{key: "order-1", value: `{"delivery_id":"A","status":"CREATED"}`, ago: 73 * time.Hour},
		sent{key: "A", value: `{"delivery_id":"A","status":"DELIVERED"}`, ago: 72 * time.Hour}, dated)
	s.awaitState(0, 2, "events_misplaced/key_mismatch")
	return s
}

func (s *shop) configureInput(name, value string) {
	s.t.Helper()
	admin, err := sarama.NewClusterAdminFromClient(s.client)
	require.NoError(s.t, err)
	require.NoError(s.t, admin.IncrementalAlterConfig(sarama.TopicResource, "delivery-events",
		map[string]sarama.IncrementalAlterConfigsEntry{name: {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}}, false))
}

func TestRereadKeepsATimestampThatIsTheEventTime(t *testing.T) {
	t.Parallel()
	for _, version := range []codecs.Rules{codecs.Rules3, codecs.Rules4} {
		s := newUndatedShop(t, version)
		for _, args := range [][]string{nil, {"delivery-events"}} {
			got := s.reread(args...)
			require.Zero(t, got.code, got.stderr)
			_, body := get(t, "http://"+s.http+"/v1/counts")
			require.Contains(t, body, `"live":1,`)
			require.Zero(t, s.awaitState(1, 0).Get("closed.DELIVERED").Int())
		}
	}
}

func TestReplayKeepsATimestampThatIsTheEventTime(t *testing.T) {
	t.Parallel()
	s := newUndatedShop(t, codecs.Rules4)
	fixed := filepath.Join(t.TempDir(), "fixed.jsonl")
	letters := invoke(t, "dead-letters", "list", s.broker, "--output=json").stdout
	write(t, fixed, strings.NewReplacer(`"key":"order-1"`, `"key":"A"`, `"key":"order-2"`, `"key":"B"`).Replace(letters))
	replay := func() outcome { return invoke(t, "dead-letters", "replay", s.broker, s.flags[0], "--from="+fixed) }

	s.configureInput("message.timestamp.type", "LogAppendTime")
	got := replay()
	require.Contains(t, got.stdout, "1 sent to delivery-events; skipped: 1 whose event time is the record timestamp, and delivery-events has message.timestamp.type=LogAppendTime")
	require.Equal(t, 1, got.code)
	s.await(t, `"rejected_events":1`)

	s.configureInput("message.timestamp.type", "CreateTime")
	require.Equal(t, "2 sent to delivery-events\n", replay().stdout)
	s.awaitState(1, 0, "events_misplaced/key_mismatch")
}
