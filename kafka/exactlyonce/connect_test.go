package exactlyonce

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// A metadata request for all topics waits for the leaders of unrelated ones too. So none is sent, not
// even after a leader has moved.
func TestOtherTopicsWithoutALeaderDelayNothing(t *testing.T) {
	testtier.Slow(t)
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, "strangers"))
	w := newWorld(t, cluster.ListenAddrs())
	w.produce(t, 400)
	strangers := cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Metadata}, Topic: "strangers", Partitions: []int32{0}, Err: kerr.LeaderNotAvailable, Count: -1})
	moved := cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: w.table(), Partitions: []int32{2}, Err: kerr.NotLeaderForPartition})

	r := w.replica(t, "a")
	stop := r.inProcess(t, nil)
	w.waitConsumed(t)

	stop()
	require.Equal(t, 1, moved.Hits())
	require.Zero(t, strangers.Hits())
	w.requireExact(t, r.Dir)
}
