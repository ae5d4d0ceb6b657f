package tablestore

import (
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// leaderCheck finds clients that can no longer learn the leader of a partition. Sarama ignores metadata with a lower leader
// epoch than it has cached, and leader epochs go back when Kafka is restored from an older copy. Its consumer then retries
// the former leader without reporting an error, so the check compares the metadata instead of waiting for failures.
type leaderCheck struct {
	table   string
	copies  []*Copy
	suspect *Copy // whose partition was outdated at the last check
}

// run returns an error if the clients must be replaced. The first client makes the lookup. A single difference proves
// nothing, because an election may fall between the two readings, and a broker may learn of it late.
func (c *leaderCheck) run(clients ...sarama.Client) error {
	previous := c.suspect
	c.suspect = nil
	for _, p := range c.partitionsWithLeader(clients[0]) {
		if !slices.ContainsFunc(clients, func(client sarama.Client) bool { return c.isOutdated(client, p) }) {
			continue
		}
		c.suspect = c.copies[p.ID]
		if c.suspect == previous {
			return fmt.Errorf("the leader epoch of partition %d has gone back to %d, as after a restore of Kafka", p.ID, p.LeaderEpoch)
		}
		break // each further lookup could take seconds
	}
	return nil
}

// partitionsWithLeader describes the followed partitions, in order, as the brokers know them now. It omits those that are
// offline: new clients would not help them, and would interrupt the others.
func (c *leaderCheck) partitionsWithLeader(client sarama.Client) []*sarama.PartitionMetadata {
	if !slices.ContainsFunc(c.copies, (*Copy).needsFollower) {
		return nil
	}
	admin, err := kafka.NewAdmin(client) // not closed: that would close client
	if err != nil {
		return nil
	}
	topics, err := admin.DescribeTopics([]string{c.table})
	if err != nil || len(topics) != 1 {
		return nil
	}
	partitions := slices.DeleteFunc(topics[0].Partitions, func(p *sarama.PartitionMetadata) bool {
		return p.Leader < 0 || int(p.ID) >= len(c.copies) || !c.copies[p.ID].needsFollower()
	})
	slices.SortFunc(partitions, func(a, b *sarama.PartitionMetadata) int { return int(a.ID - b.ID) })
	return partitions
}

func (c *leaderCheck) isOutdated(client sarama.Client, p *sarama.PartitionMetadata) bool {
	_, epoch, err := client.LeaderAndEpoch(c.table, p.ID)
	return errors.Is(err, sarama.ErrLeaderNotAvailable) || err == nil && epoch > p.LeaderEpoch
}

// needsFollower reports whether no session owns the store.
func (c *Copy) needsFollower() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	_, followed := c.writer.(*partitionFollower)
	return followed || c.writer == nil
}
