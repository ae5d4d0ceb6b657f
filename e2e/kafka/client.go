package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Client talks to one cluster. Close it after use.
type Client struct {
	seeds []string
	kgo   *kgo.Client
}

// Connect returns a client of the brokers at addresses, separated by commas.
func Connect(addresses string) (*Client, error) {
	seeds := strings.Split(addresses, ",")
	cl, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.ProducerBatchCompression(kgo.Lz4Compression()))
	if err != nil {
		return nil, fmt.Errorf("making a kafka client: %w", err)
	}
	return &Client{seeds: seeds, kgo: cl}, nil
}

// Close ends the client.
func (c *Client) Close() { c.kgo.Close() }

// Topic describes a topic to be made.
type Topic struct {
	Name       string
	Partitions int32
	Replicas   int16 // 0 means 1
	Configs    map[string]string
}

// DeleteTopic deletes a topic, and returns once a broker reports that it is gone. Until then,
// records for a new topic of that name would go into the old one.
func (c *Client) DeleteTopic(ctx context.Context, topic string) error {
	if err := c.deleteTopics(ctx, topic); err != nil {
		return err
	}
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	req.AllowAutoTopicCreation = false
	for {
		resp, err := req.RequestWith(ctx, c.kgo)
		if err == nil && len(resp.Topics) == 1 && resp.Topics[0].ErrorCode == kerr.UnknownTopicOrPartition.Code {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for the deletion of topic %s: %w", topic, ctx.Err())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// DeleteTopics deletes all topics whose names begin with prefix.
func (c *Client) DeleteTopics(ctx context.Context, prefix string) error {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = nil // all
	resp, err := req.RequestWith(ctx, c.kgo)
	if err != nil {
		return fmt.Errorf("listing topics: %w", err)
	}
	var topics []string
	for _, t := range resp.Topics {
		if strings.HasPrefix(*t.Topic, prefix) {
			topics = append(topics, *t.Topic)
		}
	}
	if len(topics) == 0 {
		return nil
	}
	return c.deleteTopics(ctx, topics...)
}

func (c *Client) deleteTopics(ctx context.Context, topics ...string) error {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.TimeoutMillis = 15000
	req.TopicNames = topics
	for _, topic := range topics {
		t := kmsg.NewDeleteTopicsRequestTopic()
		t.Topic = new(topic)
		req.Topics = append(req.Topics, t)
	}
	resp, err := req.RequestWith(ctx, c.kgo)
	if err != nil {
		return fmt.Errorf("deleting topics %v: %w", topics, err)
	}
	for _, t := range resp.Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return fmt.Errorf("deleting topic %s: %w", *t.Topic, err)
		}
	}
	return nil
}

// CreateTopics makes topics, and returns once every reachable broker reports them and all partitions have a
// leader.
func (c *Client) CreateTopics(ctx context.Context, topics ...Topic) error {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.TimeoutMillis = 15000
	for _, t := range topics {
		rt := kmsg.NewCreateTopicsRequestTopic()
		rt.Topic, rt.NumPartitions, rt.ReplicationFactor = t.Name, t.Partitions, max(1, t.Replicas)
		for k, v := range t.Configs {
			rc := kmsg.NewCreateTopicsRequestTopicConfig()
			rc.Name, rc.Value = k, new(v)
			rt.Configs = append(rt.Configs, rc)
		}
		req.Topics = append(req.Topics, rt)
	}
	resp, err := req.RequestWith(ctx, c.kgo)
	if err != nil {
		return fmt.Errorf("creating topics: %w", err)
	}
	var errs []error
	for _, t := range resp.Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			errs = append(errs, fmt.Errorf("creating topic %s: %w", t.Topic, err))
		}
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	for _, b := range c.kgo.DiscoveredBrokers() {
		if err := awaitTopics(ctx, b, topics); err != nil {
			return err
		}
	}
	for _, t := range topics {
		for _, err := c.Ends(ctx, t.Name, Uncommitted); err != nil; _, err = c.Ends(ctx, t.Name, Uncommitted) {
			select {
			case <-ctx.Done():
				return fmt.Errorf("waiting for new topics: %w (last: %w)", ctx.Err(), err)
			case <-time.After(10 * time.Millisecond):
			}
		}
	}
	return nil
}

// Replicas returns the leader of a partition, which is -1 if there is none, and the other nodes that store the partition.
func (c *Client) Replicas(ctx context.Context, topic string, partition int32) (leader int32, followers []int32, err error) {
	topics, err := kadm.NewClient(c.kgo).ListTopics(ctx, topic)
	if err != nil {
		return -1, nil, fmt.Errorf("describing topic %s: %w", topic, err)
	}
	p := topics[topic].Partitions[partition]
	return p.Leader, slices.DeleteFunc(p.Replicas, func(node int32) bool { return node == p.Leader }), nil
}

// Coordinator returns the node that coordinates a consumer group.
func (c *Client) Coordinator(ctx context.Context, group string) (node int32, err error) {
	found := kadm.NewClient(c.kgo).FindGroupCoordinators(ctx, group)
	if err := found.Error(); err != nil {
		return -1, fmt.Errorf("finding the coordinator of group %s: %w", group, err)
	}
	return found[group].NodeID, nil
}

// awaitTopics waits until a broker reports topics, or is unreachable.
func awaitTopics(ctx context.Context, b *kgo.Broker, topics []Topic) error {
	req := kmsg.NewPtrMetadataRequest()
	for _, t := range topics {
		rt := kmsg.NewMetadataRequestTopic()
		rt.Topic = new(t.Name)
		req.Topics = append(req.Topics, rt)
	}
	return awaitBroker(ctx, "new topics", func() (bool, error) {
		resp, err := req.RequestWith(ctx, b)
		if err != nil {
			return false, fmt.Errorf("describing topics: %w", err)
		}
		return !slices.ContainsFunc(resp.Topics, func(t kmsg.MetadataResponseTopic) bool { return t.ErrorCode != 0 }), nil
	})
}

// awaitBroker repeats a request until a broker knows of a change, or is unreachable. The controller confirms a change
// before the brokers have applied it.
func awaitBroker(ctx context.Context, change string, knows func() (bool, error)) error {
	for {
		known, err := knows()
		if known || err != nil && ctx.Err() == nil {
			return nil // a broker that is down will know when it comes back
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w", change, ctx.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// Partitions returns the number of partitions of topic.
func (c *Client) Partitions(ctx context.Context, topic string) (int32, error) {
	req := kmsg.NewPtrMetadataRequest()
	rt := kmsg.NewMetadataRequestTopic()
	rt.Topic = new(topic)
	req.Topics = append(req.Topics, rt)
	resp, err := req.RequestWith(ctx, c.kgo)
	if err != nil {
		return 0, fmt.Errorf("describing topic %s: %w", topic, err)
	}
	if err := kerr.ErrorForCode(resp.Topics[0].ErrorCode); err != nil {
		return 0, fmt.Errorf("describing topic %s: %w", topic, err)
	}
	return int32(len(resp.Topics[0].Partitions)), nil
}

// Alive reports whether a broker is registered in the cluster. One that is not leads no partition.
func (c *Client) Alive(ctx context.Context, node int32) (bool, error) {
	brokers, err := kadm.NewClient(c.kgo).ListBrokers(ctx)
	if err != nil {
		return false, fmt.Errorf("listing the brokers: %w", err)
	}
	return slices.Contains(brokers.NodeIDs(), node), nil
}

// InSync reports whether every replica of every partition of all topics is in
// sync, Kafka's own topics included; if not, state says which is not.
func (c *Client) InSync(ctx context.Context) (inSync bool, state string, err error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = nil // all
	resp, err := req.RequestWith(ctx, c.kgo)
	if err != nil {
		return false, "", fmt.Errorf("describing all topics: %w", err)
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if len(p.ISR) < len(p.Replicas) {
				return false, fmt.Sprintf("topic %s partition %d: in sync %v of %v", *t.Topic, p.Partition, p.ISR, p.Replicas), nil
			}
		}
	}
	return true, "", nil
}

// DeleteRecords makes the log of a partition begin at offset, as retention does.
func (c *Client) DeleteRecords(ctx context.Context, topic string, partition int32, offset int64) error {
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.TimeoutMillis = 15000
	rt := kmsg.NewDeleteRecordsRequestTopic()
	rt.Topic = topic
	rp := kmsg.NewDeleteRecordsRequestTopicPartition()
	rp.Partition, rp.Offset = partition, offset
	rt.Partitions = append(rt.Partitions, rp)
	req.Topics = append(req.Topics, rt)
	resp, err := req.RequestWith(ctx, c.kgo)
	if err != nil {
		return fmt.Errorf("deleting records of topic %s: %w", topic, err)
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return fmt.Errorf("deleting records of topic %s partition %d: %w", topic, p.Partition, err)
			}
		}
	}
	return nil
}

// Isolation selects the high watermark or the last stable offset.
type Isolation int8

// The ends: all that was written, and what read_committed readers can see.
const (
	Uncommitted Isolation = 0
	Committed   Isolation = 1
)

// Ends returns the end offset of each partition of topic. It waits out elections, which
// brokers also hold by themselves, minutes after one of them has come back.
func (c *Client) Ends(ctx context.Context, topic string, isolation Isolation) ([]int64, error) {
	pause := time.NewTicker(100 * time.Millisecond)
	defer pause.Stop()
	for tries := 300; ; tries-- {
		ends, err := c.ends(ctx, topic, isolation)
		if tries == 0 || !kerr.IsRetriable(err) || errors.Is(err, kerr.UnknownTopicOrPartition) {
			return ends, err
		}
		<-pause.C
	}
}

func (c *Client) ends(ctx context.Context, topic string, isolation Isolation) ([]int64, error) {
	n, err := c.Partitions(ctx, topic)
	if err != nil {
		return nil, err
	}
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID, req.IsolationLevel = -1, int8(isolation)
	rt := kmsg.NewListOffsetsRequestTopic()
	rt.Topic = topic
	for p := range n {
		rp := kmsg.NewListOffsetsRequestTopicPartition()
		rp.Partition, rp.Timestamp = p, -1
		rt.Partitions = append(rt.Partitions, rp)
	}
	req.Topics = append(req.Topics, rt)
	resp, err := req.RequestWith(ctx, c.kgo)
	if err != nil {
		return nil, fmt.Errorf("listing the ends of topic %s: %w", topic, err)
	}
	ends := make([]int64, n)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, fmt.Errorf("listing the ends of topic %s partition %d: %w", topic, p.Partition, err)
			}
			ends[p.Partition] = p.Offset
		}
	}
	return ends, nil
}

// Offsets returns the committed offset of group in each of the n partitions of
// topic, -1 where there is none. Those of an open transaction do not count.
func (c *Client) Offsets(ctx context.Context, group, topic string, n int32) ([]int64, error) {
	return c.offsets(ctx, group, topic, n, false)
}

// StableOffsets is [Client.Offsets], but fails while an open transaction has one of the offsets.
func (c *Client) StableOffsets(ctx context.Context, group, topic string, n int32) ([]int64, error) {
	return c.offsets(ctx, group, topic, n, true)
}

func (c *Client) offsets(ctx context.Context, group, topic string, n int32, stable bool) ([]int64, error) {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.RequireStable = stable
	rg := kmsg.NewOffsetFetchRequestGroup()
	rg.Group = group
	gt := kmsg.NewOffsetFetchRequestGroupTopic()
	gt.Topic = topic
	for p := range n {
		gt.Partitions = append(gt.Partitions, p)
	}
	rg.Topics = append(rg.Topics, gt)
	req.Groups = append(req.Groups, rg)
	resp, err := req.RequestWith(ctx, c.kgo)
	if err != nil {
		return nil, fmt.Errorf("fetching the offsets of group %s: %w", group, err)
	}
	offsets := make([]int64, n)
	for i := range offsets {
		offsets[i] = -1
	}
	for _, g := range resp.Groups {
		if err := kerr.ErrorForCode(g.ErrorCode); err != nil {
			return nil, fmt.Errorf("fetching the offsets of group %s: %w", group, err)
		}
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
					return nil, fmt.Errorf("fetching the offsets of group %s partition %d: %w", group, p.Partition, err)
				}
				offsets[p.Partition] = p.Offset
			}
		}
	}
	return offsets, nil
}
