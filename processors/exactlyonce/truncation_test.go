package exactlyonce

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/internal/testtier"
)

// The fake broker cannot truncate a log, so the test changes what the session remembers of its last record.
// TestATruncatedSourceIsNoticed in e2e/service has an unclean election on Apache Kafka.
func TestTheLastRecordIsComparedAfterAnElection(t *testing.T) {
	testtier.Slow(t)
	broker, err := kfake.NewCluster(kfake.NumBrokers(2))
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	w := newWorld(t, broker.ListenAddrs())
	var ended endings
	rt, _ := w.replica(t, "a").run(t, func(c *Config) { c.Observer = &ended })
	consume := func() {
		w.produce(t, 200)
		w.waitConsumed(t)
	}
	elect := func() {
		require.NoError(t, broker.MoveTopicPartition(w.Input, 0, 1-broker.LeaderFor(w.Input, 0)))
	}
	consume()

	elect()
	consume()
	require.Zero(t, ended.all(), "an election alone ends no attempt")

	op := rt.current.Load().session.Load().byID[0]
	op.mu.Lock()
	op.inputs[0].last.sum++
	op.mu.Unlock()
	elect()
	w.produce(t, 200)
	wait(t, 60*time.Second, func() bool { return ended.all() == 1 }, func() string { return "the attempt goes on" })
	consume()
	require.Equal(t, map[string]int{"topic": 1}, ended.count)
	w.requireExact(t)
}
