package txn

import (
	"bytes"
	"log/slog"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// observe returns the next request of a kind, which the cluster handles as usual.
func observe[R kmsg.Request](cluster *kfake.Cluster, key kmsg.Key) <-chan R {
	seen := make(chan R, 1)
	cluster.ControlKey(key.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.DropControl()
		if typed, ok := request.(R); ok {
			seen <- typed
		}
		return nil, nil, false
	})
	return seen
}

// batchOf returns the next batch of the open transaction.
func batchOf(p *Producer, records int32) []Batch {
	batch := &sarama.RecordBatch{Version: 2, LastOffsetDelta: records - 1, FirstTimestamp: time.Now(), MaxTimestamp: time.Now()}
	for i := range int64(records) {
		batch.Records = append(batch.Records, &sarama.Record{OffsetDelta: i, Value: []byte("event")})
	}
	p.Sequence(topic, 0, batch)
	return []Batch{{Topic: topic, Records: batch}}
}

// expireID makes the coordinator answer the next request for partitions as if it had forgotten the transactional ID.
func expireID(cluster *kfake.Cluster) {
	cluster.ControlKey(kmsg.AddPartitionsToTxn.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		failed := []kmsg.AddPartitionsToTxnResponseTopicPartition{{ErrorCode: int16(sarama.ErrInvalidProducerIDMapping)}}
		return &kmsg.AddPartitionsToTxnResponse{
			Version: request.GetVersion(),
			Topics:  []kmsg.AddPartitionsToTxnResponseTopic{{Topic: topic, Partitions: failed}},
		}, nil, true
	})
}

func TestTheSettingsReachTheBrokers(t *testing.T) {
	cluster, other := open(t)
	inits := observe[*kmsg.InitProducerIDRequest](cluster, kmsg.InitProducerID)
	writes := observe[*kmsg.ProduceRequest](cluster, kmsg.Produce)
	config := Config{ID: "night-shift", Client: other.cfg.Client, Timeout: 47 * time.Second, ReplicationTimeout: 13 * time.Second}

	p, err := Open(t.Context(), config)
	require.NoError(t, err)
	require.NoError(t, begin(t.Context(), p))
	require.Equal(t, []Result{{Offset: 0}}, p.Produce(batchOf(p, 1)))

	require.EqualValues(t, 47_000, (<-inits).TransactionTimeoutMillis)
	write := <-writes
	require.Equal(t, "night-shift", *write.TransactionID)
	require.EqualValues(t, 13_000, write.TimeoutMillis)
	require.EqualValues(t, -1, write.Acks, "all in-sync replicas")
}

func TestOffsetsAreCommittedAsAMemberOfTheGeneration(t *testing.T) {
	cluster, p := open(t)
	commits := observe[*kmsg.TxnOffsetCommitRequest](cluster, kmsg.TxnOffsetCommit)
	former := &sarama.ConsumerGroupMetadata{GroupID: "readers", GenerationID: 7, MemberID: "m-3", GroupInstanceID: new("three")}
	require.NoError(t, p.Begin(t.Context(), "readers", nil))

	err := p.CommitOffsets(t.Context(), former, map[string][]*sarama.PartitionOffsetMetadata{topic: {{Offset: 41}}})

	require.ErrorAs(t, err, new(sarama.KError), "the group has no such member")
	got := <-commits
	received := &sarama.ConsumerGroupMetadata{
		GroupID: got.Group, GenerationID: got.Generation, MemberID: got.MemberID, GroupInstanceID: got.InstanceID,
	}
	require.Equal(t, former, received)
}

func TestSequenceNumbersRestartWithTheEpoch(t *testing.T) {
	cluster, p := open(t)
	require.NoError(t, begin(t.Context(), p))
	require.Equal(t, []Result{{Offset: 0}}, p.Produce(batchOf(p, 3)))
	dropRequest(cluster, kmsg.Produce)
	lost := batchOf(p, 2)
	require.True(t, p.Produce(lost)[0].Retriable)
	require.Equal(t, []Result{{Offset: 3}}, p.Produce(lost))
	require.NoError(t, p.Commit(t.Context()))

	require.NoError(t, begin(t.Context(), p))

	next := batchOf(p, 1)[0].Records
	require.EqualValues(t, 1, next.ProducerEpoch)
	require.Zero(t, next.FirstSequence)
}

func TestAnExpiredIDIsRenewedOnlyBeforeTheTransactionIsOpen(t *testing.T) {
	cluster, p := open(t)
	var log bytes.Buffer
	p.cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	expireID(cluster)
	require.NoError(t, begin(t.Context(), p))
	require.EqualValues(t, 1, p.Identity().Epoch)
	require.Contains(t, log.String(), "transactional_id=writer")
	require.NoError(t, p.Commit(t.Context()))

	expireID(cluster)
	err := p.Begin(t.Context(), "readers", map[string][]int32{topic: {0}})

	require.ErrorIs(t, err, sarama.ErrInvalidProducerIDMapping, "a new epoch would drop the group from the transaction")
}

func TestAbortSendsNothingAfterALostResponse(t *testing.T) {
	cluster, p := open(t)
	ends := observe[*kmsg.EndTxnRequest](cluster, kmsg.EndTxn)
	require.NoError(t, begin(t.Context(), p))
	require.NoError(t, p.Abort(t.Context()))
	require.Len(t, ends, 1)
	require.False(t, (<-ends).Commit)

	ends = observe[*kmsg.EndTxnRequest](cluster, kmsg.EndTxn)
	dropRequest(cluster, kmsg.AddPartitionsToTxn)
	require.NoError(t, begin(t.Context(), p))
	require.NoError(t, p.Abort(t.Context()))
	require.Empty(t, ends)
}

func TestAThrottledProducerCommitsThroughTheSpareClient(t *testing.T) {
	cluster, p := open(t)
	cluster.ControlKey(kmsg.Produce.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		accepted := []kmsg.ProduceResponseTopic{{Topic: topic, Partitions: []kmsg.ProduceResponseTopicPartition{{BaseOffset: 5}}}}
		return &kmsg.ProduceResponse{Version: request.GetVersion(), ThrottleMillis: 3, Topics: accepted}, nil, true
	})
	require.NoError(t, begin(t.Context(), p))
	p.cfg.Spare = p.cfg.Client
	p.cfg.Client = withoutCoordinator{p.cfg.Client}
	p.cfg.RetryFor = time.Second

	require.Equal(t, []Result{{Offset: 5}}, p.Produce(batchOf(p, 1)))

	require.NoError(t, p.Commit(t.Context()))
}
