package reread_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// newUndatedShop returns a deployment whose events take their time from the record. The first event of A has
// a wrong key, and A was delivered three days ago. B is live, and its event has a time of its own and a wrong key.
func newUndatedShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{t: t, profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.setProfile("{delivery_id: delivery_id, status: status, occurred_at: [occurred_at, $record]}")
	s.flags = []string{"--profile=" + s.profile, clitest.UsersInputFlag}
	s.Served = clitest.ServeUsersInput(t, "1", s.flags[0])
	s.client = kafkatest.ClientOf(t, s.Address)
	dated := clitest.Event("B", "CREATED", time.Minute)
	dated.Key = "order-2"
	clitest.SendTo(t, s.Address, s.Input, clitest.Record{Key: "order-1", Value: `{"delivery_id":"A","status":"CREATED"}`, Ago: 73 * time.Hour},
		clitest.Record{Key: "A", Value: `{"delivery_id":"A","status":"DELIVERED"}`, Ago: 72 * time.Hour}, dated)
	s.awaitState(0, 2, "events_misplaced/key_mismatch")
	return s
}

func (s *shop) configureInput(name, value string) {
	s.t.Helper()
	admin, err := sarama.NewClusterAdminFromClient(s.client)
	require.NoError(s.t, err)
	require.NoError(s.t, admin.IncrementalAlterConfig(sarama.TopicResource, s.Input,
		map[string]sarama.IncrementalAlterConfigsEntry{name: {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}}, false))
}

func TestRereadKeepsATimestampThatIsTheEventTime(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newUndatedShop(t)
	for _, args := range [][]string{nil, {s.Input}} {
		got := s.reread(args...)
		require.Zero(t, got.Code, got.Stderr)
		_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/counts")
		require.Contains(t, body, `"live":1,`)
		require.Zero(t, s.awaitState(1, 0).Get("closed.DELIVERED").Int())
	}
}

func TestReplayKeepsATimestampThatIsTheEventTime(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newUndatedShop(t)
	fixed := filepath.Join(t.TempDir(), "fixed.jsonl")
	letters := clitest.Invoke(t, "dead-letters", "list", s.Broker, "--output=json").Stdout
	clitest.WriteFile(t, fixed, strings.NewReplacer(`"key":"order-1"`, `"key":"A"`, `"key":"order-2"`, `"key":"B"`).Replace(letters))
	replay := func() clitest.Outcome {
		return clitest.Invoke(t, "dead-letters", "replay", s.Broker, s.flags[0], clitest.UsersInputFlag, "--from="+fixed)
	}

	s.configureInput("message.timestamp.type", "LogAppendTime")
	got := replay()
	require.Contains(t, got.Stdout, "1 sent to parcels; skipped: 1 whose event time is the record timestamp, and parcels has message.timestamp.type=LogAppendTime")
	require.Equal(t, 1, got.Code)
	s.Await(t, `"rejected_events":1`)

	s.configureInput("message.timestamp.type", "CreateTime")
	require.Equal(t, "2 sent to parcels\n", replay().Stdout)
	s.awaitState(1, 0, "events_misplaced/key_mismatch")
}
