package gokaclient

import (
	"cmp"
	"hash"
	"sync"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"
)

// EmitterOptions returns the options of an emitter to the input. Emit each event with its delivery
// ID as the key.
func EmitterOptions(base *sarama.Config) []goka.EmitterOption {
	b := newBuilders(base, nil)
	return []goka.EmitterOption{
		goka.WithEmitterHasher(newMurmur2),
		goka.WithEmitterProducerBuilder(b.producer),
		goka.WithEmitterTopicManagerBuilder(b.topicManager),
	}
}

// ViewOptions returns the options of a view of a topic that is written in transactions.
func ViewOptions(base *sarama.Config) []goka.ViewOption {
	b := newBuilders(base, nil)
	return []goka.ViewOption{
		goka.WithViewHasher(newMurmur2),
		goka.WithViewConsumerSaramaBuilder(b.consumer),
		goka.WithViewTopicManagerBuilder(b.topicManager),
	}
}

// ProcessorOptions returns the options of a processor whose inputs, joins or lookups are topics of
// a deployment. The processor partitions its own table and outputs by murmur2 too, so read those
// with [ViewOptions].
//
// Goka creates the processor's table and loop topic with the settings in topics; nil means Goka's
// defaults. A group with the name of one of the service's own fails with [ErrReservedGroup].
func ProcessorOptions(base *sarama.Config, topics *goka.TopicManagerConfig) []goka.ProcessorOption {
	b := newBuilders(base, topics)
	return []goka.ProcessorOption{
		goka.WithHasher(newMurmur2),
		goka.WithProducerBuilder(b.producer),
		goka.WithConsumerGroupBuilder(b.consumerGroup),
		goka.WithConsumerSaramaBuilder(b.consumer),
		goka.WithTopicManagerBuilder(b.topicManager),
	}
}

// builders makes Goka's clients. Each gets its own copy of the configuration, because Goka's
// builders write to it.
type builders struct {
	config sarama.Config
	topics *goka.TopicManagerConfig
}

func newBuilders(base *sarama.Config, topics *goka.TopicManagerConfig) *builders {
	b := &builders{config: *cmp.Or(base, goka.DefaultConfig()), topics: cmp.Or(topics, goka.NewTopicManagerConfig())}
	c := &b.config
	if !c.Version.IsAtLeast(sarama.V2_8_0_0) {
		c.Version = sarama.V2_8_0_0
	}
	c.Metadata.AllowAutoTopicCreation = false
	c.Consumer.IsolationLevel = sarama.ReadCommitted
	c.Consumer.Offsets.Initial = sarama.OffsetOldest
	c.Producer.Idempotent = true
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Retry.Max = max(c.Producer.Retry.Max, 1)
	c.Net.MaxOpenRequests = 1

	// Goka depends on these, and a base from sarama.NewConfig lacks them.
	c.Metadata.Full = true
	c.Consumer.Return.Errors = true
	c.Producer.Return.Successes, c.Producer.Return.Errors = true, true
	c.Consumer.Group.Rebalance.Strategy = nil // deprecated, but it would override GroupStrategies
	c.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{goka.CopartitioningStrategy}
	return b
}

func (b *builders) producer(brokers []string, clientID string, hasher func() hash.Hash32) (goka.Producer, error) {
	return goka.ProducerBuilderWithConfig(new(b.config))(brokers, clientID, hasher)
}

func (b *builders) consumer(brokers []string, clientID string) (sarama.Consumer, error) {
	consumer, err := goka.SaramaConsumerBuilderWithConfig(new(b.config))(brokers, clientID)
	if err != nil {
		return nil, err
	}
	return &serialConsumer{Consumer: consumer}, nil
}

// serialConsumer starts one partition at a time. Goka starts those of a table concurrently, and
// Sarama fails a request with ErrNotConnected while another goroutine is about to dial the broker.
type serialConsumer struct {
	sarama.Consumer
	mu sync.Mutex
}

// ConsumePartition implements sarama.Consumer.
func (c *serialConsumer) ConsumePartition(topic string, partition int32, offset int64) (sarama.PartitionConsumer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.Consumer.ConsumePartition(topic, partition, offset)
}

func (b *builders) consumerGroup(brokers []string, group, clientID string) (sarama.ConsumerGroup, error) {
	if err := checkGroup(group); err != nil {
		return nil, err
	}
	return goka.ConsumerGroupBuilderWithConfig(new(b.config))(brokers, group, clientID)
}
