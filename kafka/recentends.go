package kafka

import (
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// recentEnds lets the watchdogs of all partitions that one broker leads share one request for the high watermarks.
type recentEnds struct {
	mu        sync.Mutex // held during the request, so that the other watchdogs wait for its response
	requested time.Time
	blocks    map[int32]*sarama.OffsetResponseBlock // nil if the request has failed
}

type topicAtBroker struct {
	topic  string
	broker int32
}

// recentEnd returns a high watermark that was requested at most maxAge ago. If the shared request has no such watermark, as
// during the election of another partition's leader, the partition gets a request of its own.
func (c *Cluster) recentEnd(l *Log, maxAge time.Duration) (int64, error) {
	if maxAge == 0 {
		return l.End()
	}
	leader, err := c.Leader(l.Topic, l.Partition)
	if err != nil {
		return l.End()
	}
	shared, _ := c.ends.LoadOrStore(topicAtBroker{l.Topic, leader.ID()}, &recentEnds{})
	if block := shared.(*recentEnds).get(c, l.Topic, leader, maxAge)[l.Partition]; block != nil {
		return block.Offset, nil
	}
	return l.End()
}

func (e *recentEnds) get(client sarama.Client, topic string, leader *sarama.Broker, maxAge time.Duration) map[int32]*sarama.OffsetResponseBlock {
	e.mu.Lock()
	defer e.mu.Unlock()
	if time.Since(e.requested) <= maxAge {
		return e.blocks
	}
	e.requested = time.Now()
	led := map[int32]*sarama.Broker{}
	partitions, _ := client.WritablePartitions(topic) // after an error, each partition gets its own request
	for _, partition := range partitions {
		if broker, err := client.Leader(topic, partition); err == nil && broker == leader {
			led[partition] = leader
		}
	}
	e.blocks, _ = ListOffsets(client.Config().Version, topic, led, sarama.OffsetNewest, sarama.ReadUncommitted) // likewise
	return e.blocks
}
