package exactlyonce

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/kafka/offsetmetadata"
)

func admitAll(*sarama.ConsumerMessage) bool { return true }

// The fake broker cannot truncate a log, so the test changes what the session remembers of its last record.
// TestATruncatedSourceIsNoticed in e2e/service has an unclean election on Apache Kafka.
func TestTheLastRecordIsComparedAfterAnElection(t *testing.T) {
	broker := twoFakeBrokers(t)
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
	op.inputs[0].last.Sum++
	op.mu.Unlock()
	elect()
	w.produce(t, 200)
	wait(t, 60*time.Second, func() bool { return ended.all() == 1 }, func() string { return "the attempt goes on" })
	consume()
	require.Equal(t, map[string]int{"topic": 1}, ended.count)
	w.requireExact(t)
}

// formerLeader changes the records of partition 0 as they arrive, as if they came from a log that is truncated later.
type formerLeader struct {
	diverges atomic.Bool
	received atomic.Int64
}

func (l *formerLeader) OnConsume(m *sarama.ConsumerMessage) {
	if m.Partition != 0 {
		return
	}
	if l.diverges.Load() {
		m.Key = []byte("lost")
	}
	l.received.Store(m.Offset + 1)
}

// While a commit waits for a failed broker, the records of both leaders queue up in the claim.
func TestWaitingRecordsAreComparedAfterAnElection(t *testing.T) {
	for name, ends := range map[string]int{"clean": 0, "unclean": 1} {
		t.Run(name, func(t *testing.T) {
			broker := twoFakeBrokers(t)
			w := newWorld(t, broker.ListenAddrs())
			var ended endings
			var leader formerLeader
			rt, _ := w.replica(t, "a").run(t, func(c *Config) {
				c.Observer = &ended
				c.Client.Tune = func(s *sarama.Config) { s.Consumer.Interceptors = []sarama.ConsumerInterceptor{&leader} }
			})
			receive := func() {
				w.produce(t, 40)
				wait(t, 60*time.Second, func() bool { return leader.received.Load() == int64(w.perPart[0]) }, func() string { return "not received" })
			}
			receive()
			w.waitConsumed(t)

			op := rt.current.Load().session.Load().byID[0]
			op.mu.Lock()
			resume := sync.OnceFunc(op.mu.Unlock)
			defer resume()
			receive()
			leader.diverges.Store(ends > 0)
			receive()
			leader.diverges.Store(false)
			require.NoError(t, broker.MoveTopicPartition(w.Input, 0, 1-broker.LeaderFor(w.Input, 0)))
			receive()
			resume()

			w.waitConsumed(t)
			w.requireExact(t)
			require.Equal(t, ends, ended.all())
		})
	}
}

func TestTheLastConsumedRecordIsKnownBeforeAndAfterItsCommit(t *testing.T) {
	op := &ownedPartition{inputs: []Input{{Topic: "in", Start: 10, last: offsetmetadata.LastRecord{Sum: 42, Before: 2}}}}
	offset, sum := op.lastConsumed("in")
	require.Equal(t, int64(7), offset, "two transaction markers follow the record")
	require.Equal(t, uint64(42), sum)

	op.record = kafka.Record{Topic: "in", Offset: 10, Key: []byte("k"), Value: []byte("v")}
	op.consumed("in", 10)
	offset, sum = op.lastConsumed("in")
	require.Equal(t, int64(10), offset)
	require.Equal(t, kafka.Sum("k", []byte("v")), sum)
}
