package profile

import (
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/kafka"
	"deliverystat/operations/setup/topicsample"
	"deliverystat/processors/republish"
	"deliverystat/processors/topics"
)

// TopicSample holds the flags that take a sample from a topic.
type TopicSample struct {
	config.Kafka
	config.SchemaRegistry

	Topic []string `help:"Read the latest records of these topics instead of a file; comma-separated or repeated." placeholder:"NAME" repeatable:""`
}

func (c *TopicSample) check(last int, problems *config.Problems) {
	if len(c.Topic) > 0 {
		c.Topic = command.CheckTopicNames(c.Topic, problems)
		c.Kafka.Check(problems)
		c.SchemaRegistry.Check(problems)
	}
	if last < 1 {
		problems.Add("last", "want 1 or more, got %d", last)
	}
}

// topicTimeout bounds the reading of a topic by profile check.
const topicTimeout = time.Minute

// open connects to Kafka, and to the schema registry if there is one.
func (c *TopicSample) open(ctx context.Context, p *command.Process, name string) (*topicsample.Topics, error) {
	cluster, err := p.Connect(ctx, name, &c.Kafka, kafka.Murmur2)
	if err != nil {
		return nil, err
	}
	missing, err := topics.Missing(cluster.Admin, c.Topic)
	if err != nil {
		return nil, err
	}
	if len(missing) > 0 {
		return nil, fmt.Errorf("topic %s does not exist: check --topic and --kafka-brokers", missing[0])
	}
	return command.OpenTopics(cluster, c.Topic, &c.SchemaRegistry, p.Logger)
}

// read returns the latest records of the topics, and the schemas that deserialize them, which are nil
// without a registry.
func (c *checkCommand) read(ctx context.Context, p *command.Process) ([]*kafka.Record, republish.Schemas, error) {
	ctx, cancel := context.WithTimeout(ctx, topicTimeout)
	defer cancel()
	topic, err := c.open(ctx, p, "check")
	if err != nil {
		return nil, nil, err
	}
	partitions, err := kafka.LastOfTopics(ctx, topic.Client, int64(c.Last), c.Topic...)
	if err != nil {
		return nil, nil, err
	}
	records := interleave(partitions)
	for _, r := range records {
		if err := topic.AwaitSchemas(ctx, r); err != nil {
			return nil, nil, err
		}
	}
	return records, topic.Schemas, nil
}

// interleave merges partitions by record timestamp, and keeps the order within each.
func interleave(partitions [][]*kafka.Record) []*kafka.Record {
	reached := map[*kafka.Record]time.Time{}
	for _, records := range partitions {
		var latest time.Time
		for _, r := range records {
			if r.Timestamp.After(latest) {
				latest = r.Timestamp
			}
			reached[r] = latest
		}
	}
	all := slices.Concat(partitions...)
	slices.SortStableFunc(all, func(a, b *kafka.Record) int { return reached[a].Compare(reached[b]) })
	return all
}
