package views

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// TruncatedLog is a log whose lower end offsets always stem from a truncation.
type TruncatedLog struct{ Log }

func (TruncatedLog) endsBefore(context.Context, int32, int64) bool { return true }

// ElectingLog is a log whose lower end offsets always stem from a new leader that has all records.
type ElectingLog struct{ Log }

func (ElectingLog) endsBefore(context.Context, int32, int64) bool { return false }

// A broker that shuts down reports its partitions without a leader, under an epoch that an older copy never reaches.
func TestATruncationIsFoundAlthoughTheLeaderEpochHasGoneBack(t *testing.T) {
	testtier.Slow(t)
	broker := kafkatest.Start(t, kfake.SeedTopics(1, "input"))
	client := kafkatest.Connect(t, broker)
	leaderless, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
	require.NoError(t, err)
	p := &leaderless.Topics[0].Partitions[0]
	p.Leader, p.LeaderEpoch, p.ErrorCode = -1, 9, kerr.LeaderNotAvailable.Code
	var shuttingDown atomic.Bool
	broker.ControlKey(int16(kmsg.Metadata), func(request kmsg.Request) (kmsg.Response, error, bool) {
		broker.KeepControl()
		response := *leaderless
		response.Version = request.GetVersion()
		return &response, nil, shuttingDown.Load()
	})
	log := NewKafkaLog(kafka.ClientConfig{Brokers: broker.ListenAddrs(), ClientID: "test"}, "input")
	t.Cleanup(func() { require.NoError(t, log.Close()) })
	shuttingDown.Store(true)
	_, err = log.Probe(t.Context())
	require.Error(t, err)
	shuttingDown.Store(false)

	var found []bool
	for range 2 {
		_, err := log.Probe(t.Context())
		require.NoError(t, err)
		found = append(found, log.endsBefore(t.Context(), 0, 5))
	}

	require.Contains(t, found, true)
}
