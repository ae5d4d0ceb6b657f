package republish

import (
	"fmt"
	"time"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors/monitor"
	"deliverystat/processors/records"
)

// checkpointDelay is how long a checkpoint waits for an event to carry it. Then it is sent in
// a record without a value.
const checkpointDelay = time.Minute

func checkpointHeader(c *model.SourceCheckpoint) kafka.Header {
	return kafka.Header{Key: []byte(records.HeaderSourceCheckpoint), Value: stored.AppendSourceCheckpoint(nil, c)}
}

// resume returns the checkpoint of a source partition that does not begin where it had stopped. It
// returns nil if it does, or if it is consumed for the first time.
func (n *State) resume(a *exactlyonce.Assignment) (*model.SourceCheckpoint, error) {
	in := a.Inputs[0]
	if in.Committed < 0 && in.LogStart == 0 && n.cfg.active.Load() == in.TopicID {
		return nil, nil //nolint:nilnil // a partition that was just added need not wait for the lookup
	}
	var stored monitor.SourceCheckpoints
	if needsSourceCheckpoints(*in) && n.cfg.SourceCheckpoints != nil {
		var err error
		if stored, err = n.cfg.SourceCheckpoints(a.Context()); err != nil {
			return nil, fmt.Errorf("reading the checkpoints of source %s: %w", in.Topic, err)
		}
	}
	start := chooseSourceStart(stored, a.Partition, *in)
	in.Lost, in.Goal = start.lost, start.rewoundFrom
	if start.continues {
		return nil, nil //nolint:nilnil // see above
	}
	// Every jump of the offset is reported, even without a new incident: it can undo a rewind.
	c := n.checkpoint()
	if c.Resumed = true; start.replaced {
		c.Incidents = []model.Incident{monitor.Replaced(in.Topic, a.Partition, n.cfg.Now())}
	} else {
		c.Incidents = monitor.Missed(a, in.Topic, start.consumed, n.cfg.Now())
	}
	return c, nil
}

func (n *State) checkpoint() *model.SourceCheckpoint {
	return &model.SourceCheckpoint{Source: n.cfg.Source, TopicID: n.topicID, Partition: n.partition, Next: n.next, PartitionCount: n.partitions}
}

// caughtUp returns a checkpoint once a rewound partition is back where it was, or else nil. Unlike
// those that events carry, it reaches the partition of the input that holds the incident.
func (n *State) caughtUp() *model.SourceCheckpoint {
	if n.rewoundFrom == 0 || n.next < n.rewoundFrom {
		return nil
	}
	n.rewoundFrom = 0
	return n.checkpoint()
}

// dueCheckpoint returns the checkpoint that the running epoch must send although it has no event, or nil.
func (n *State) dueCheckpoint() *model.SourceCheckpoint {
	now := n.cfg.Now()
	if len(n.running.events) > 0 {
		n.cfg.active.Store(n.topicID)
		n.checkpointed, n.checkpointedAt = n.next, now
		return nil
	}
	if n.next == n.checkpointed || now.Sub(n.checkpointedAt) < checkpointDelay || n.cfg.active.Load() != n.topicID {
		// Before the first event nothing is sent: a record in an empty input would start the
		// period in which an initial snapshot may arrive (see Settings.CanEvict).
		return nil
	}
	n.checkpointed, n.checkpointedAt = n.next, now
	return n.linkedCheckpoint()
}
