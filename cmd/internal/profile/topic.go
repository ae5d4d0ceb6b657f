package profile

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/brokers"
	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/exit"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
	"deliverystat/schemas"
)

// TopicSample holds the flags that take a sample from a topic.
type TopicSample struct {
	config.Kafka
	config.SchemaRegistry

	Topic string `help:"Read the latest records of this topic instead of a file." placeholder:"NAME"`
	Last  int    `help:"Number of records to read from --topic; at least one of each partition." default:"10000"`
}

func (c *TopicSample) check(problems *config.Problems) {
	if c.Topic != "" {
		c.Kafka.Check(problems)
		c.SchemaRegistry.Check(problems)
	}
	if c.Last < 1 {
		problems.Add("last", "want 1 or more, got %d", c.Last)
	}
}

// topicTimeout bounds the reading of a topic.
const topicTimeout = time.Minute

// read returns the latest records of the topic, and the schemas that deserialize them, which are nil
// without a registry.
func (c *TopicSample) read(ctx context.Context, p *command.Process, command string) ([]*kafka.Record, processors.Schemas, error) {
	ctx, cancel := context.WithTimeout(ctx, topicTimeout)
	defer cancel()
	cluster, err := p.Connect(ctx, command, &c.Kafka, kafka.Murmur2)
	if err != nil {
		return nil, nil, err
	}
	partitions, err := brokers.Last(ctx, cluster.Client, c.Topic, int64(c.Last))
	if err != nil {
		return nil, nil, err
	}
	records := interleave(partitions)
	if len(c.SchemaRegistryURL) == 0 {
		return records, nil, nil
	}
	client, err := c.SchemaClient(p.Logger)
	if err != nil {
		return nil, nil, exit.With(exit.Usage, err)
	}
	urls := strings.Join(c.SchemaRegistryURL, ",")
	registry := schemas.New(schemas.Options{Client: client, Name: urls, Logger: p.Logger})
	for _, r := range records {
		for wait := registry.Missing(r); wait != nil; wait = registry.Missing(r) {
			if wait(ctx); ctx.Err() != nil {
				return nil, nil, fmt.Errorf("the schema registry at %s did not return the schemas of %s", urls, c.Topic)
			}
		}
	}
	return records, registry, nil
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
