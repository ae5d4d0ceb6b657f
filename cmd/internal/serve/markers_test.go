package serve_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// An input that is written by transactions ends in markers that nobody can read. All
// groups come to the end all the same, as operators see it, and the counts verify there.
func TestGroupsReachTheEndOfATransactionalInput(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	admin := clitest.FreeAddress(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	clitest.Background(t, "serve", broker, "--allow-unsafe", "--instance-id=one", "--session-timeout=6s",
		"--state-dir="+t.TempDir(), "--http-address="+clitest.FreeAddress(t), "--admin-address="+admin)
	clitest.AwaitReady(t, admin)
	producer, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.TransactionalID("orders"), kgo.DefaultProduceTopic("delivery-events"))
	require.NoError(t, err)
	t.Cleanup(producer.Close)
	for i := range 3 {
		require.NoError(t, producer.BeginTransaction())
		id := fmt.Sprintf("D-%d", i)
		value := fmt.Sprintf(`{"delivery_id":%q,"status":"CREATED","occurred_at":%q}`, id, time.Now().UTC().Format(time.RFC3339Nano))
		require.NoError(t, producer.ProduceSync(t.Context(), &kgo.Record{Key: []byte(id), Value: []byte(value)}).FirstErr())
		require.NoError(t, producer.EndTransaction(t.Context(), kgo.TryCommit))
	}

	clitest.Eventually(t, "no group lags", func() (string, bool) {
		lags, err := kadm.NewClient(producer).Lag(t.Context(), "latest-delivery", "count-per-status")
		if err != nil || lags.Error() != nil {
			return fmt.Sprint(err, lags.Error()), false
		}
		state, left := "", int64(0)
		lags.Each(func(l kadm.DescribedGroupLag) {
			state += fmt.Sprintf("%s: %d ", l.Group, l.Lag.Total())
			left += l.Lag.Total()
		})
		return state, left == 0
	})
	for _, from := range []string{"table", "events"} {
		verified := clitest.Invoke(t, "verify", broker, "--from="+from)
		require.Equal(t, 0, verified.Code, verified.Stderr)
		require.Contains(t, verified.Stdout, "no difference: 3 live and 0 closed deliveries")
	}
}
