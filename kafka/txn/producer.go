package txn

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// Config configures a [Producer]. The caller closes the clients.
type Config struct {
	ID     string // the transactional ID
	Client sarama.Client
	// Spare reaches the coordinators once a write quota has paused a connection of Client. A transaction that
	// stayed open during the pause would block readers, and might time out. Spare need not be connected yet.
	Spare sarama.Client

	Timeout            time.Duration // after which the brokers abort a transaction
	ReplicationTimeout time.Duration // how long a leader waits for its followers
	// RetryFor limits the retries of a request; 0 leaves that to the context. The time starts at the first failure,
	// because a connection that was dropped while idle fails only after the read timeout.
	RetryFor time.Duration

	Throttled func(broker int32, pause time.Duration) // is called when a broker demands a pause; may be nil
	Logger    *slog.Logger                            // may be nil
}

// Identity is what the coordinator has assigned to the current owner of a transactional ID.
type Identity struct {
	ID    int64
	Epoch int16
}

// Producer runs one transaction at a time. It is not safe for concurrent use. After a transaction has failed,
// only [Producer.Abort] may be called.
type Producer struct {
	cfg       Config
	delays    backoff.Exponential // between the attempts of a request to a coordinator
	identity  Identity
	timeout   time.Duration            // of the transactions of this epoch
	sequences map[topicPartition]int32 // of the next record

	previous     Status // of the transactional ID before Open; zero if that is unknown
	firstEpoch   int16  // of this producer with its present producer ID
	hasCommitted bool   // Commit has succeeded

	open         bool      // a transaction has begun, and EndTxn was not sent
	responseLost bool      // a request of this epoch had no response, and may still reach a broker
	failedTopics []string  // of the last call of Produce
	pausedUntil  time.Time // by a quota; zero if no broker has demanded a pause yet
}

// Open takes over a transactional ID. That fences the previous producer, and completes or aborts its transaction.
func Open(ctx context.Context, cfg Config) (*Producer, error) {
	p := newProducer(cfg)
	if err := p.readPrevious(ctx); err != nil {
		return nil, err
	}
	if err := p.nextEpoch(ctx); err != nil {
		return nil, err
	}
	return p, nil
}

// ErrInUse means that a transactional ID has an unfinished transaction.
var ErrInUse = errors.New("the transactional ID is in use")

// OpenIdle is [Open] for the ID of another process, which may have returned. It aborts no transaction that the
// coordinator lists as unfinished, and fails with [ErrInUse] instead.
func OpenIdle(ctx context.Context, cfg Config) (*Producer, error) {
	p := newProducer(cfg)
	var err error
	if p.previous, err = p.status(ctx); err != nil {
		return nil, err
	}
	if p.previous.Unfinished() {
		return nil, ErrInUse
	}
	if err := p.nextEpoch(ctx); err != nil {
		return nil, err
	}
	return p, nil
}

func newProducer(cfg Config) *Producer {
	return &Producer{
		cfg:       cfg,
		delays:    backoff.Exponential{Min: 2 * time.Millisecond, Max: maxRetryDelay},
		identity:  Identity{ID: -1, Epoch: -1},
		timeout:   cfg.Timeout,
		sequences: map[topicPartition]int32{},
	}
}

// Identity returns the producer ID and epoch. [Producer.Begin] may change both.
func (p *Producer) Identity() Identity { return p.identity }

// nextEpoch makes the brokers reject all earlier requests with the transactional ID. Only the first call takes the ID
// over. A later call presents the current identity, so it fails if this producer was fenced. The coordinator may abort
// the successor's open transaction before that, which the successor handles like any failed commit.
func (p *Producer) nextEpoch(ctx context.Context) error {
	return p.askCoordinator(ctx, p.initProducerID)
}

func (p *Producer) initProducerID(coordinator *sarama.Broker) error {
	response, err := coordinator.InitProducerID(&sarama.InitProducerIDRequest{
		Version: 4, TransactionalID: &p.cfg.ID, ProducerID: p.identity.ID, ProducerEpoch: p.identity.Epoch,
		TransactionTimeout: p.timeout,
	})
	if err != nil {
		return err
	}
	if err := kafka.ErrorOf(response.Err); err != nil {
		return err
	}
	if response.ProducerID != p.identity.ID {
		p.firstEpoch = response.ProducerEpoch
	}
	p.identity = Identity{response.ProducerID, response.ProducerEpoch}
	p.responseLost = false
	clear(p.sequences)
	return nil
}

// Begin opens a transaction that writes to the given partitions of each topic. If group is not empty, the transaction
// can also commit the offsets of that consumer group.
func (p *Producer) Begin(ctx context.Context, group string, partitions map[string][]int32) error {
	return p.begin(ctx, p.cfg.Timeout, group, partitions)
}

func (p *Producer) begin(ctx context.Context, timeout time.Duration, group string, partitions map[string][]int32) error {
	// A late request would become part of this transaction. A late EndTxn would even commit half of it.
	if p.responseLost || timeout != p.timeout {
		p.timeout = timeout
		if err := p.nextEpoch(ctx); err != nil {
			return fmt.Errorf("renewing the producer epoch: %w", err)
		}
	}
	if group != "" {
		if err := p.add(ctx, func(b *sarama.Broker) error { return p.addGroup(b, group) }); err != nil {
			return fmt.Errorf("adding the consumer group: %w", err)
		}
	}
	// The coordinator logs all partitions of the transaction at each step, so the long list is added last.
	if len(partitions) > 0 {
		if err := p.add(ctx, func(b *sarama.Broker) error { return p.addPartitions(b, partitions) }); err != nil {
			return fmt.Errorf("adding partitions: %w", err)
		}
	}
	return nil
}

// add sends a request that opens or extends the transaction. The coordinator expires a transactional ID that is idle
// for transactional.id.expiration.ms. Only the first request renews the ID, because that abandons an open transaction.
func (p *Producer) add(ctx context.Context, request func(*sarama.Broker) error) error {
	err := p.askCoordinator(ctx, request)
	if !p.open && errors.Is(err, sarama.ErrInvalidProducerIDMapping) {
		if err := p.nextEpoch(ctx); err != nil {
			return fmt.Errorf("renewing the expired transactional ID %s: %w", p.cfg.ID, err)
		}
		if p.cfg.Logger != nil {
			p.cfg.Logger.Info("renewed an expired transactional ID", "transactional_id", p.cfg.ID)
		}
		err = p.askCoordinator(ctx, request)
	}
	if err != nil {
		return err
	}
	p.open = true
	return nil
}

// addGroup adds the group's partition of __consumer_offsets to the transaction.
func (p *Producer) addGroup(coordinator *sarama.Broker, group string) error {
	response, err := coordinator.AddOffsetsToTxn(&sarama.AddOffsetsToTxnRequest{
		Version: 3, TransactionalID: p.cfg.ID, ProducerID: p.identity.ID, ProducerEpoch: p.identity.Epoch,
		GroupID: group,
	})
	if err != nil {
		return err
	}
	return kafka.ErrorOf(response.Err)
}

func (p *Producer) addPartitions(coordinator *sarama.Broker, partitions map[string][]int32) error {
	response, err := coordinator.AddPartitionsToTxn(&sarama.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: p.cfg.ID, ProducerID: p.identity.ID, ProducerEpoch: p.identity.Epoch,
		TopicPartitions: partitions,
	})
	if err != nil {
		return err
	}
	return partitionError(response.Errors)
}

// partitionError returns the error of a failed partition, or nil if none has failed.
func partitionError(byTopic map[string][]*sarama.PartitionError) (err error) {
	for topic, results := range byTopic {
		for _, result := range results {
			if result.Err == sarama.ErrNoError {
				continue
			}
			err = &PartitionError{Topic: topic, Partition: result.Partition, Err: kafka.ErrorOf(result.Err)}
			if result.Err != sarama.ErrOperationNotAttempted { // which means that another partition has the cause
				return err
			}
		}
	}
	return err
}

// CommitOffsets adds consumed offsets to the transaction. It fails for a member of an old generation.
func (p *Producer) CommitOffsets(
	ctx context.Context, meta *sarama.ConsumerGroupMetadata, offsets map[string][]*sarama.PartitionOffsetMetadata,
) error {
	request := &sarama.TxnOffsetCommitRequest{
		Version: 3, TransactionalID: p.cfg.ID, ProducerID: p.identity.ID, ProducerEpoch: p.identity.Epoch,
		GroupID: meta.GroupID, Topics: offsets,
		GenerationID: meta.GenerationID, MemberID: meta.MemberID, GroupInstanceID: meta.GroupInstanceID,
	}
	return p.askGroupCoordinator(ctx, meta.GroupID, func(coordinator *sarama.Broker) error {
		response, err := coordinator.TxnOffsetCommit(request)
		if err != nil {
			return err
		}
		return partitionError(response.Topics)
	})
}

// Commit commits the transaction. After an error, the outcome is unknown.
func (p *Producer) Commit(ctx context.Context) error {
	err := p.end(ctx, true)
	p.hasCommitted = p.hasCommitted || err == nil
	return err
}

// markersTimeout is the timeout of [Producer.WriteMarkers], and of no other transaction. The coordinator shows other
// processes nothing else by which they could recognize such a transaction.
const markersTimeout = 9999 * time.Millisecond

// WriteMarkers runs a transaction without records, which commits or aborts. The coordinator writes its marker to each of
// the partitions, and to the offsets of group unless that is empty. A marker ends whatever the producer ID has left open
// in its partition, in any epoch.
func (p *Producer) WriteMarkers(ctx context.Context, group string, partitions map[string][]int32, commit bool) error {
	if err := p.begin(ctx, markersTimeout, group, partitions); err != nil {
		return err
	}
	return p.end(ctx, commit)
}

// Abort aborts the open transaction, if there is one. After a lost response, Abort leaves the transaction to the next
// producer or to its timeout. Both of those change the epoch, so that the brokers reject a late request.
func (p *Producer) Abort(ctx context.Context) error {
	if !p.open || p.responseLost {
		return nil
	}
	return p.end(ctx, false)
}

func (p *Producer) end(ctx context.Context, commit bool) error {
	p.open = false
	return p.askCoordinator(ctx, func(coordinator *sarama.Broker) error {
		response, err := coordinator.EndTxn(&sarama.EndTxnRequest{
			Version: 3, TransactionalID: p.cfg.ID, ProducerID: p.identity.ID, ProducerEpoch: p.identity.Epoch,
			TransactionResult: commit,
		})
		if err != nil {
			return err
		}
		return kafka.ErrorOf(response.Err)
	})
}
