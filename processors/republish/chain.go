package republish

import (
	"slices"
	"sync"

	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// A broker that fails while it completes a transaction can commit the offsets of a source and lose
// its events in some partitions of the input. So the last event of an epoch in each partition carries
// a checkpoint that names the event before the epoch, and latest-delivery notices a missing link.

// chain is what a process has republished of one source partition.
type chain struct {
	topicID string
	next    int64   // the source offset after the last epoch
	sent    []int64 // by input partition, 1 + the offset of the last event; 0 if unknown
}

// Chains holds the chain of each source partition. It outlives the attempts of a process, because
// a commit that loses events also fails its attempt.
type Chains struct{ sync.Map }

// resume returns the chain for an assignment that continues where the last epoch has ended, or before
// it if that was aborted. In any other case nothing is known.
func (c *Chains) resume(partition, inputPartitions int32, in *exactlyonce.Input, continues bool) []int64 {
	sent := make([]int64, inputPartitions)
	if v, ok := c.Load(partition); ok && continues {
		if last := v.(chain); last.topicID == in.TopicID && in.Start <= last.next {
			for p, offset := range last.sent {
				if offset <= in.Start {
					sent[p] = offset
				}
			}
		}
	}
	return sent
}

// link gives the running epoch a checkpoint for the last event in each partition of the input.
func (n *State) link() {
	ep := n.running
	if len(ep.events) > 0 {
		c, sent := *n.checkpoint(), slices.Clone(n.sent)
		for i := range ep.events {
			c.EventTime = max(c.EventTime, ep.events[i].occurredAt)
		}
		linked := make([]bool, max(1, len(sent)))
		for i := len(ep.events) - 1; i >= 0 && len(ep.links) < len(linked); i-- {
			e := &ep.events[i]
			if p := n.inputPartition(ep.bytes[e.key:e.offset]); !linked[p] {
				if linked[p] = true; len(sent) > 0 {
					c.Previous, sent[p] = sent[p], e.sourceOffset+1
				}
				ep.links = append(ep.links, link{i, c})
			}
		}
		slices.Reverse(ep.links)
		n.sent = sent
	}
	n.cfg.Chains.Store(n.partition, chain{n.topicID, n.next, n.sent})
}

// linkedCheckpoint returns a checkpoint for a record without a value. It names the previous event too,
// or it would hide a missing link.
func (n *State) linkedCheckpoint() *model.SourceCheckpoint {
	c := n.checkpoint()
	if len(n.sent) > 0 {
		c.Previous = n.sent[n.inputPartition([]byte(reportKey(n.cfg.Source, n.partition)))]
	}
	return c
}

// link is the checkpoint that an event of an epoch carries.
type link struct {
	event      int
	checkpoint model.SourceCheckpoint
}

func (n *State) inputPartition(key []byte) int32 {
	return n.cfg.Hasher.Partition(key, max(1, n.cfg.InputPartitions))
}
