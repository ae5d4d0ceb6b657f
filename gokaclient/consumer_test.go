package gokaclient_test

import (
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"
	"github.com/lovoo/goka/storage"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/gokaclient"
	"deliverystat/internal/testtier"
)

// slowOpen pauses Broker.Open between marking a broker as opened and locking it, as a busy machine
// can. Sarama validates the configuration there, and logs a TLS configuration that is not enabled.
type slowOpen struct{ sarama.StdLogger }

func (slowOpen) Println(v ...any) {
	if strings.HasPrefix(fmt.Sprint(v...), "Net.TLS is disabled") {
		time.Sleep(100 * time.Millisecond) //nolint:forbidigo // the injected delay, not a wait
	}
}

// withSlowOpen makes every client with this configuration meet slowOpen.
func withSlowOpen(config *sarama.Config) *sarama.Config {
	config.Net.TLS.Config = &tls.Config{MinVersion: tls.VersionTLS12}
	return config
}

func TestMain(m *testing.M) {
	sarama.Logger = slowOpen{sarama.Logger}
	os.Exit(m.Run())
}

func TestPartitionsRecoverWhileTheirBrokerConnectionIsOpening(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(8, "table"))
	transact(t, connect(t, cluster, kgo.TransactionalID("writer")), commit, numbered("table", 100, "row")...)
	config := withSlowOpen(goka.DefaultConfig())
	view, err := goka.NewView(cluster.ListenAddrs(), "table", new(codec.String),
		append(gokaclient.ViewOptions(config), goka.WithViewStorageBuilder(storage.MemoryBuilder()))...)
	require.NoError(t, err)
	recovered := view.WaitRunning()

	start(t, view.Run)

	receive(t, "recovery", recovered)
}

// The broker rejects offset lookups until it has seen one for every partition. Lookups that
// waited for each other would use up their retries, and an outage would block once per partition.
func TestAPartitionWithoutALeaderDoesNotBlockTheOthers(t *testing.T) {
	t.Parallel()
	const partitions = 8
	cluster := newCluster(t, kfake.SeedTopics(partitions, "table"))
	seen := map[int32]bool{}
	cluster.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		partition := r.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Partition
		if seen[partition] = true; len(seen) == partitions {
			return nil, nil, false
		}
		response := r.ResponseKind().(*kmsg.ListOffsetsResponse)
		response.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "table", Partitions: []kmsg.ListOffsetsResponseTopicPartition{
			{Partition: partition, ErrorCode: int16(sarama.ErrNotLeaderForPartition)},
		}}}
		return response, nil, true
	})
	view, err := goka.NewView(cluster.ListenAddrs(), "table", new(codec.String),
		append(gokaclient.ViewOptions(goka.DefaultConfig()), goka.WithViewStorageBuilder(storage.MemoryBuilder()))...)
	require.NoError(t, err)
	recovered := view.WaitRunning()

	start(t, view.Run)

	receive(t, "recovery", recovered)
}
