package hanging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// Scope has the places to which a kind of producer writes.
type Scope struct {
	Client sarama.Client

	// Readable has the topics that may be read, and WriteOnly the others.
	Readable, WriteOnly []string
	// Shared is the topic among those to which other applications write too, if there is one. It must tolerate
	// repeated records.
	Shared Shared

	// Group is the consumer group whose offsets of Inputs the transactions commit; "" for none. The transactional IDs
	// of its members begin with its name and a slash.
	Group  string
	Inputs []string

	// Stored, if not nil, reports whether a state store ends with a record.
	Stored func(ctx context.Context, r *kafka.Record) (bool, error)
	// ResumedAt, if not nil, returns the committed offset at which this process has taken over a partition of Inputs. Later
	// commits would hide how far the previous owner had come.
	ResumedAt func(topic string, partition int32) (offset int64, ok bool)
}

// Shared describes a topic with records of other applications.
type Shared struct {
	Topic string
	// IsOwn reports whether this application has written a record.
	IsOwn func(*kafka.Record) bool
	// Original, if not nil, returns the topic, partition and offset from which a record was copied, or nil.
	Original func(*kafka.Record) *kafka.Record
}

// UnknownProducer is the [Transaction.Producer] in a place that does not show it.
const UnknownProducer = -1

// Transaction is an open transaction in one partition.
type Transaction struct {
	// Group is set if the transaction is open in the offsets of that consumer group. The next three fields then
	// describe the committed offset that it is about to replace.
	Group string

	Topic     string
	Partition int32
	Offset    int64 // of its first record

	Producer int64 // the producer ID, or UnknownProducer
}

// retryBudget is for how long a lookup is repeated, which covers a planned change of the leader.
const retryBudget = 2 * time.Second

// Open returns the transactions that are open now. Of a write-only partition, it returns only the oldest.
func (s *Scope) Open(ctx context.Context) ([]Transaction, error) {
	producers, err := s.producers(ctx, s.Readable...)
	if err != nil {
		return nil, err
	}
	open := openOf(producers)
	for _, topic := range s.WriteOnly {
		blocked, err := s.blocked(ctx, topic)
		if err != nil {
			return nil, err
		}
		open = append(open, blocked...)
	}
	pending, err := s.pendingOffsets(ctx)
	return append(open, pending...), err
}

// OpenIn returns the transactions that are open in some readable partitions. It asks once, and leaves out a partition that
// answers with an error, so that such a partition does not hide the transactions of the others.
func OpenIn(client sarama.Client, partitions map[string][]int32) ([]Transaction, error) {
	producers, _, err := describeProducers(client, partitions)
	if err != nil {
		return nil, fmt.Errorf("describing producers: %w", err)
	}
	return openOf(producers), nil
}

func openOf(producers []partitionProducer) (open []Transaction) {
	for _, p := range producers {
		if p.CurrentTxnStartOffset >= 0 {
			open = append(open, p.transaction())
		}
	}
	return open
}

// partitionProducer is what a partition knows of one producer.
type partitionProducer struct {
	sarama.ProducerState

	topic     string
	partition int32
}

func (p *partitionProducer) transaction() Transaction {
	return Transaction{Topic: p.topic, Partition: p.partition, Offset: p.CurrentTxnStartOffset, Producer: p.ProducerID}
}

// producers describes the producers of all partitions of some topics, which needs the permission to read them.
func (s *Scope) producers(ctx context.Context, topics ...string) (all []partitionProducer, err error) {
	partitions, err := s.partitions(topics)
	if err != nil {
		return nil, err
	}
	err = kafka.Request{Client: s.Client, Budget: retryBudget}.Do(ctx, func() (err error) {
		var partitionErr error
		all, partitionErr, err = describeProducers(s.Client, partitions)
		return cmp.Or(err, partitionErr)
	})
	if err != nil {
		return nil, fmt.Errorf("describing producers: %w", err)
	}
	return all, nil
}

// describeProducers returns the producers of the partitions that answer, and the first error of another partition.
func describeProducers(client sarama.Client, partitions map[string][]int32) (all []partitionProducer, partitionErr, err error) {
	admin, err := kafka.TransactionAdmin(client)
	if err != nil {
		return nil, nil, err
	}
	described, err := admin.DescribeProducers(partitions)
	if err != nil {
		return nil, nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(partitions)) {
		for _, partition := range partitions[topic] {
			result := described[topic][partition]
			if err := kafka.ErrorOf(result.ErrorCode); err != nil && partitionErr == nil {
				partitionErr = fmt.Errorf("%s/%d: %w", topic, partition, err)
			}
			for _, state := range result.ActiveProducers {
				all = append(all, partitionProducer{state, topic, partition})
			}
		}
	}
	return all, partitionErr, nil
}

func (s *Scope) partitions(topics []string) (map[string][]int32, error) {
	all := map[string][]int32{}
	for _, topic := range topics {
		var err error
		if all[topic], err = s.Client.Partitions(topic); err != nil {
			return nil, fmt.Errorf("partitions of %s: %w", topic, err)
		}
	}
	return all, nil
}

// blocked returns the partitions of a topic whose last stable offset is below the high watermark.
func (s *Scope) blocked(ctx context.Context, topic string) ([]Transaction, error) {
	ends, err := s.ends(ctx, topic, sarama.ReadUncommitted)
	if err != nil {
		return nil, err
	}
	stable, err := s.ends(ctx, topic, sarama.ReadCommitted)
	if err != nil {
		return nil, err
	}
	var open []Transaction
	for _, p := range slices.Sorted(maps.Keys(ends)) {
		if at := stable[p]; at != nil && at.Offset < ends[p].Offset {
			open = append(open, Transaction{Topic: topic, Partition: p, Offset: at.Offset, Producer: UnknownProducer})
		}
	}
	return open, nil
}

func (s *Scope) ends(ctx context.Context, topic string, isolation sarama.IsolationLevel) (ends map[int32]*sarama.OffsetResponseBlock, err error) {
	err = kafka.Request{Client: s.Client, Topic: topic, Budget: retryBudget}.Do(ctx, func() error {
		partitions, err := s.Client.Partitions(topic)
		if err != nil {
			return fmt.Errorf("partitions of %s: %w", topic, err)
		}
		leaders := map[int32]*sarama.Broker{}
		for _, p := range partitions {
			if leaders[p], err = s.Client.Leader(topic, p); err != nil {
				return fmt.Errorf("finding the leader of %s/%d: %w", topic, p, err)
			}
		}
		ends, err = kafka.ListOffsets(s.Client.Config().Version, topic, leaders, sarama.OffsetNewest, isolation)
		return err
	})
	return ends, err
}

// pendingOffsets returns the offsets of the group that an open transaction has written.
func (s *Scope) pendingOffsets(ctx context.Context) ([]Transaction, error) {
	if s.Group == "" {
		return nil, nil
	}
	partitions, err := s.partitions(s.Inputs)
	if err != nil {
		return nil, err
	}
	stable, err := s.offsets(ctx, partitions, true)
	if err != nil {
		return nil, err
	}
	var open []Transaction
	for _, topic := range s.Inputs {
		for _, p := range partitions[topic] {
			if block := stable.GetBlock(topic, p); block != nil && errors.Is(block.Err, sarama.ErrUnstableOffsetCommit) {
				open = append(open, Transaction{Group: s.Group, Topic: topic, Partition: p, Producer: UnknownProducer})
			}
		}
	}
	if len(open) == 0 {
		return nil, nil
	}
	// The offsets of a busy group are often pending. The committed offset tells one transaction from the next.
	committed, err := s.offsets(ctx, partitions, false)
	if err != nil {
		return nil, err
	}
	for i := range open {
		open[i].Offset = offsetIn(committed, open[i].Topic, open[i].Partition)
	}
	return open, nil
}

// offsets fetches the committed offsets of the group. With stable, a pending offset is an error of its partition.
func (s *Scope) offsets(ctx context.Context, partitions map[string][]int32, stable bool) (response *sarama.OffsetFetchResponse, err error) {
	request := sarama.NewOffsetFetchRequest(s.Client.Config().Version, s.Group, partitions)
	request.RequireStable = stable
	err = kafka.Request{Client: s.Client, Group: s.Group, Budget: retryBudget}.Do(ctx, func() error {
		coordinator, err := s.Client.Coordinator(s.Group)
		if err != nil {
			return err
		}
		if response, err = coordinator.FetchOffset(request); err != nil {
			_ = coordinator.Close() // opened again by the next lookup
			return err
		}
		if code := response.GroupError(); !errors.Is(code, sarama.ErrNoError) && !errors.Is(code, sarama.ErrGroupIDNotFound) {
			return code
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("fetching the committed offsets of %s: %w", s.Group, err)
	}
	return response, nil
}

// offsetIn returns a committed offset, or -1.
func offsetIn(response *sarama.OffsetFetchResponse, topic string, partition int32) int64 {
	if block := response.GetBlock(topic, partition); block != nil && errors.Is(block.Err, sarama.ErrNoError) {
		return block.Offset
	}
	return -1
}

func (s *Scope) log(topic string, partition int32) *kafka.Log {
	return &kafka.Log{Client: s.Client, Topic: topic, Partition: partition}
}
