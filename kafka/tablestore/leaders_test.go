package tablestore

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// outage makes the broker of a ledger report partition 1 with a high leader epoch, and optionally as offline.
type outage struct {
	ended   atomic.Bool
	lookups atomic.Int64
}

func (l *ledger) beginOutage(t *testing.T, isOffline bool) *outage {
	t.Helper()
	client := kafkatest.Connect(t, l)
	healthy, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
	require.NoError(t, err)
	partitions := healthy.Topics[0].Partitions
	affected := &partitions[slices.IndexFunc(partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Partition == 1 })]
	affected.LeaderEpoch = 7
	if isOffline {
		affected.Leader, affected.ErrorCode = -1, int16(sarama.ErrLeaderNotAvailable)
	}
	o := &outage{}
	l.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		l.KeepControl()
		if o.ended.Load() {
			return nil, nil, false
		}
		o.lookups.Add(1)
		response := *healthy
		response.SetVersion(r.GetVersion())
		return &response, nil, true
	})
	return o
}

func TestAFollowerReconnectsOnlyOnceTheLeaderEpochHasGoneBack(t *testing.T) {
	testtier.Slow(t)
	l := newLedger(t)
	l.write(t, 2)
	o := l.beginOutage(t, true)
	var clients atomic.Int64
	logger := slog.New(slog.NewTextHandler(t.Output(), nil))
	stores := NewStores(t.TempDir(), time.Millisecond, logger)
	f, err := NewFollower(FollowerConfig{
		Client: kafka.ClientConfig{Brokers: l.ListenAddrs(), ClientID: "test", Tune: func(s *sarama.Config) {
			s.Metadata.Retry.Max = 0 // so that only the checks and the partitions look up the topic, and neither waits
			clients.Add(1)
		}},
		Stores: stores, Table: "ledger", Boundary: epochEnd, StallAfter: 60 * time.Millisecond, Logger: logger,
	})
	require.NoError(t, err)
	a := &auditor{}
	f.SendTo(a)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- f.Run(ctx) }()
	defer func() {
		cancel()
		require.NoError(t, <-done)
		require.NoError(t, stores.Close())
	}()

	require.Eventually(t, func() bool {
		var sum []byte
		_ = f.View(0, func(get func(string) ([]byte, error)) (err error) { // fails until the table is known
			sum, err = get(epochEnd)
			return err
		})
		return string(sum) == strconv.Itoa(l.sums[0]) && o.lookups.Load() > 100
	}, patience, 5*time.Millisecond, "the other partition is followed")
	require.EqualValues(t, 2, clients.Load(), "one client for lookups and one for the consumer, throughout the outage")

	o.ended.Store(true) // the leader is back with the epoch 0
	l.write(t, 2)

	l.requirePublished(t, f, a)
}

// The client has never seen the partition offline, so only its cached epoch shows the restore.
func TestTheSecondCheckReportsALowerLeaderEpoch(t *testing.T) {
	l := newLedger(t)
	o := l.beginOutage(t, false)
	config := kafka.ClientConfig{Brokers: l.ListenAddrs(), ClientID: "test"}
	client, err := kafka.Connect(config.Brokers, config.Sarama(), "ledger")
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	check := leaderCheck{table: "ledger", copies: []*Copy{{}, {}}}
	require.NoError(t, check.run(client))
	require.NoError(t, check.run(client))

	o.ended.Store(true)

	require.NoError(t, check.run(client), "an election may explain one difference")
	require.ErrorContains(t, check.run(client), "partition 1 has gone back to 0")
}
