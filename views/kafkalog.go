package views

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// requestTimeout bounds each request of a KafkaLog, and so the time to shut down.
const requestTimeout = 5 * time.Second

var errChanged = errors.New("the topic was recreated, or its partitions or leaders changed, during the lookup")

// KafkaLog is the [Log] of a topic on Kafka. It is not safe for concurrent use.
type KafkaLog struct {
	config  kafka.ClientConfig
	topic   string
	client  sarama.Client // nil until connected
	id      string
	leaders []int32 // by partition
	stable  []int64 // last stable offsets of the last probe

	peekDenied bool // by the ACLs; more attempts would flood the authorizer log of the brokers
}

// NewKafkaLog returns the Log of a topic. It connects on first use, so the brokers may still be down.
func NewKafkaLog(config kafka.ClientConfig, topic string) *KafkaLog {
	return &KafkaLog{config: config, topic: topic}
}

// Close implements Log.
func (l *KafkaLog) Close() error {
	if l.client == nil {
		return nil
	}
	err := l.client.Close()
	l.client = nil
	return err
}

// Probe implements Log with one request per leader and isolation level. It describes the topic before and
// after, to reject offsets of a recreated topic, or from a leader that does not know that it was deposed.
func (l *KafkaLog) Probe(context.Context) (*Probe, error) {
	p, err := l.probe()
	if err != nil && l.client != nil {
		l.id, l.stable = "", nil
		_ = l.client.RefreshMetadata(l.topic) // the next probe reports a lasting error
	}
	return p, err
}

func (l *KafkaLog) probe() (*Probe, error) {
	if err := l.connect(); err != nil {
		return nil, err
	}
	if l.id == "" {
		if err := l.describe(); err != nil {
			return nil, err
		}
	}
	p := &Probe{TopicID: l.id, At: time.Now()}
	leaders := l.leaders
	var err error
	if p.High, err = l.ends(leaders, sarama.OffsetNewest, sarama.ReadUncommitted); err != nil {
		return nil, err
	}
	if slices.Equal(p.High, l.stable) { // nothing was written, and no transaction was open
		p.Stable = l.stable
	} else {
		p.At = time.Now() // must precede the request for Stable
		if p.Stable, err = l.ends(leaders, sarama.OffsetNewest, sarama.ReadCommitted); err != nil {
			return nil, err
		}
	}
	if err := l.describe(); err != nil {
		return nil, err
	}
	if p.TopicID != l.id || !slices.Equal(leaders, l.leaders) {
		return nil, errChanged
	}
	l.stable = p.Stable
	return p, nil
}

// VisibleEnd implements Log. Offsets that were deleted unread count as records: a position is not fresh
// before a processor has passed them, and so reported the loss.
func (l *KafkaLog) VisibleEnd(ctx context.Context, partition int32, from, end int64) (int64, error) {
	if err := l.connect(); err != nil {
		return 0, err
	}
	log := kafka.Log{Client: l.client, Topic: l.topic, Partition: partition, AwaitOpen: true}
	start, err := log.Start()
	if err != nil {
		return 0, err
	}
	return log.VisibleEnd(ctx, min(max(from, start), end), end)
}

// endsBefore implements endChecker. A broker accepts a fetch beyond its high watermark if it has the records.
func (l *KafkaLog) endsBefore(ctx context.Context, partition int32, offset int64) bool {
	log := kafka.Log{Client: l.client, Topic: l.topic, Partition: partition}
	_, _, err := log.NextRecord(ctx, offset)
	truncated := errors.Is(err, sarama.ErrOffsetOutOfRange)
	if err != nil && !truncated {
		// Leader epochs go back with Kafka, and Sarama ignores metadata with a lower epoch than it has cached. A client
		// that has seen the partition without a leader would never find one, so the next probe gets a new client.
		_ = l.Close() // it only reads
	}
	return truncated
}

func (l *KafkaLog) connect() (err error) {
	if l.client != nil {
		return nil
	}
	config := l.config.Sarama()
	config.Net.DialTimeout = requestTimeout
	config.Net.ReadTimeout = requestTimeout
	config.Net.WriteTimeout = requestTimeout
	// A probe that fails is repeated soon, so it does not retry.
	config.Metadata.Retry.Max = 1
	config.Metadata.Retry.BackoffFunc = nil
	config.Metadata.Retry.Backoff = 100 * time.Millisecond
	l.client, err = kafka.Connect(l.config.Brokers, config, l.topic)
	return err
}

// describe fetches the topic's ID and leaders.
func (l *KafkaLog) describe() error {
	broker := l.client.LeastLoadedBroker()
	if broker == nil {
		return fmt.Errorf("describing topic %s: %w", l.topic, sarama.ErrOutOfBrokers)
	}
	request := sarama.NewMetadataRequest(l.client.Config().Version, []string{l.topic})
	response, err := broker.GetMetadata(request)
	if err != nil {
		return fmt.Errorf("describing topic %s: %w", l.topic, err)
	}
	if len(response.Topics) != 1 {
		return fmt.Errorf("describing topic %s: %d topics in the response", l.topic, len(response.Topics))
	}
	topic := response.Topics[0]
	if !errors.Is(topic.Err, sarama.ErrNoError) {
		return fmt.Errorf("describing topic %s: %w", l.topic, topic.Err)
	}
	l.id = hex.EncodeToString(topic.Uuid[:])
	slices.SortFunc(topic.Partitions, func(a, b *sarama.PartitionMetadata) int { return cmp.Compare(a.ID, b.ID) })
	l.leaders = make([]int32, len(topic.Partitions))
	for i, p := range topic.Partitions {
		l.leaders[i] = p.Leader
	}
	return nil
}

// ends lists an offset of each partition, from the given leaders.
func (l *KafkaLog) ends(leaders []int32, at int64, isolation sarama.IsolationLevel) ([]int64, error) {
	brokers := make(map[int32]*sarama.Broker, len(leaders))
	for partition, id := range leaders {
		leader, err := l.client.Broker(id)
		if err != nil {
			return nil, fmt.Errorf("finding the leader of %s/%d: %w", l.topic, partition, err)
		}
		brokers[int32(partition)] = leader
	}
	blocks, err := kafka.ListOffsets(l.client.Config().Version, l.topic, brokers, at, isolation)
	if err != nil {
		return nil, err
	}
	offsets := make([]int64, len(leaders))
	for partition := range offsets {
		offsets[partition] = blocks[int32(partition)].Offset
	}
	return offsets, nil
}
