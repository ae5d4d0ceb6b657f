package kafka

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// Cluster looks up topic metadata and offsets, and retries during leader elections.
type Cluster struct {
	sarama.Client

	mu     sync.Mutex
	topics map[string]TopicIdentity // cached at the first lookup

	ends sync.Map // topicAtBroker → *recentEnds
}

// TopicIdentity is what must not change of a topic while its records are processed.
type TopicIdentity struct {
	ID         string // Kafka's UUID, in hex: it changes when the topic is recreated
	Partitions int    // decides the partition of each key
}

// TopicError is a problem with a topic that needs an operator.
type TopicError struct{ Problem string }

func (e *TopicError) Error() string { return e.Problem }

// NewCluster connects, and discovers the brokers with the metadata of topic.
func NewCluster(c ClientConfig, topic string) (*Cluster, error) {
	client, err := Connect(c.Brokers, c.Sarama(), topic)
	if err != nil {
		return nil, err
	}
	return &Cluster{Client: client, topics: map[string]TopicIdentity{}}, nil
}

// Admin returns an admin client that is closed together with the client.
func (c *Cluster) Admin() (sarama.ClusterAdmin, error) {
	return sarama.NewClusterAdminFromClient(c.Client)
}

// Topic returns the identity of a topic as cached at its first lookup since ForgetTopics.
func (c *Cluster) Topic(topic string) (TopicIdentity, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t, ok := c.topics[topic]; ok {
		return t, nil
	}
	t, err := DescribeTopic(c.Client, topic)
	if err == nil {
		c.topics[topic] = t
	}
	return t, err
}

// ForgetTopics clears the cache of Topic.
func (c *Cluster) ForgetTopics() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.topics)
}

// DescribeTopic returns the identity of a topic as it is now.
func DescribeTopic(client sarama.Client, topic string) (TopicIdentity, error) {
	found, err := describeTopics(client, topic)
	if err != nil {
		return TopicIdentity{}, fmt.Errorf("describing topic %s: %w", topic, err)
	}
	if len(found) != 1 {
		return TopicIdentity{}, fmt.Errorf("describing topic %s: %d topics in the response", topic, len(found))
	}
	return identityOf(found[0])
}

func describeTopics(client sarama.Client, topics ...string) ([]*sarama.TopicMetadata, error) {
	admin, err := NewAdmin(client) // not closed: that would close client
	if err != nil {
		return nil, err
	}
	return admin.DescribeTopics(topics)
}

func identityOf(topic *sarama.TopicMetadata) (TopicIdentity, error) {
	switch err := topic.Err; {
	case errors.Is(err, sarama.ErrUnknownTopicOrPartition):
		return TopicIdentity{}, &TopicError{fmt.Sprintf("topic %s does not exist", topic.Name)}
	case !errors.Is(err, sarama.ErrNoError):
		return TopicIdentity{}, fmt.Errorf("describing topic %s: %w", topic.Name, err)
	}
	return TopicIdentity{hex.EncodeToString(topic.Uuid[:]), len(topic.Partitions)}, nil
}

// Repartitioned is a topic whose number of partitions has changed.
type Repartitioned struct {
	Topic   string
	Was, Is int
}

// CompareTopics compares the cached identities of topics with the current ones, in one request. It returns a [*TopicError] if a
// topic was recreated. It leaves out a topic whose lookup fails, because the next call may find out.
func (c *Cluster) CompareTopics(topics ...string) (changed []Repartitioned, _ error) {
	cached := map[string]TopicIdentity{}
	for _, topic := range topics {
		if was, err := c.Topic(topic); err == nil {
			cached[topic] = was
		}
	}
	found, _ := describeTopics(c.Client, topics...)
	for _, topic := range found {
		was, known := cached[topic.Name]
		switch is, err := identityOf(topic); {
		case err != nil || !known:
		case is.ID != was.ID:
			return nil, &TopicError{fmt.Sprintf("topic %s was recreated: the offsets belong to the previous topic", topic.Name)}
		case is.Partitions != was.Partitions:
			changed = append(changed, Repartitioned{topic.Name, was.Partitions, is.Partitions})
		}
	}
	return changed, nil
}

// TopicConfig returns the value of one topic setting.
func (c *Cluster) TopicConfig(topic, name string) (string, error) {
	admin, err := NewAdmin(c.Client)
	if err != nil {
		return "", err
	}
	entries, err := admin.DescribeConfig(sarama.ConfigResource{ //nolint:staticcheck // only one resource is needed
		Type: sarama.TopicResource, Name: topic, ConfigNames: []string{name},
	})
	if err != nil {
		return "", fmt.Errorf("describing the configuration of topic %s: %w", topic, err)
	}
	for _, e := range entries {
		if e.Name == name {
			return e.Value, nil
		}
	}
	return "", fmt.Errorf("topic %s has no setting %s", topic, name)
}

// Offset returns the offset at a time in Unix milliseconds, sarama.OffsetOldest or sarama.OffsetNewest.
func (c *Cluster) Offset(ctx context.Context, topic string, partition int32, at int64) (int64, error) {
	l := Log{Client: c, Topic: topic, Partition: partition}
	offset, _, err := l.OffsetAt(ctx, at, sarama.ReadUncommitted)
	return offset, err
}

// Readable reports whether a committed record can be read at or after a position. If not,
// next is the offset after any transaction markers there, or the position if the request fails.
func (c *Cluster) Readable(ctx context.Context, partition int32, at ReadPosition) (next int64, readable bool) {
	next, readable, _ = c.Unread(ctx, partition, at, 0)
	return next, readable
}

// Unread is [Cluster.Readable] for watchdogs. If the broker responds without a batch for as long
// as patience (see [Log.Patience]), the partition is not idle either, and withheld says so.
// A record that is newer than half of patience may be overlooked.
func (c *Cluster) Unread(ctx context.Context, partition int32, at ReadPosition, patience time.Duration) (next int64, readable bool, withheld *EmptyFetchError) {
	l := Log{Client: c, Topic: at.Topic, Partition: partition, Patience: patience}
	end, err := c.recentEnd(&l, patience/2)
	if err != nil || end <= at.Offset {
		return at.Offset, false, nil //nolint:nilerr // withheld is only for empty responses
	}
	next, readable, err = l.NextRecord(ctx, at.Offset)
	if err != nil {
		withheld, _ = errors.AsType[*EmptyFetchError](err)
		return at.Offset, false, withheld
	}
	return next, readable, nil
}

// ReadPosition is a consumer's next offset in its partition of a topic.
type ReadPosition struct {
	Topic  string
	Offset int64
}

// StallTimer records since when a consumer's position is unchanged.
type StallTimer struct {
	ReadPosition
	Since time.Time // zero before the first check
}

// Stands reports whether the position is unchanged since the last call, and else restarts the timer.
func (t *StallTimer) Stands(at ReadPosition, now time.Time) bool {
	if !t.Since.IsZero() && t.ReadPosition == at {
		return true
	}
	*t = StallTimer{at, now}
	return false
}

// Members returns the members of a group's current generation: their member IDs by
// instance ID, or by client ID where a member is not static. A group that does not exist
// has none.
func Members(admin sarama.ClusterAdmin, group string) (map[string]string, error) {
	described, err := DescribeGroup(admin, group)
	if err != nil {
		return nil, err
	}
	members := map[string]string{}
	for _, m := range described.Members {
		members[InstanceOf(m)] = m.MemberId
	}
	return members, nil
}
