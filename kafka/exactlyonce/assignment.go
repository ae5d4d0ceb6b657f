package exactlyonce

import (
	"cmp"
	"errors"
	"fmt"
)

// errStaleAssignment ends an attempt whose group is assigned other partitions than its input has.
// A static member that rejoins gets its previous assignment back without a rebalance, also after
// a restart. So the runtime leaves the group before the next attempt, which forces one.
var errStaleAssignment = errors.New("the group's assignment is out of date, forcing a rebalance")

// checkAssignment compares the assignments of all members with the partitions that the inputs had
// when the session began. checked is false if the assignments are currently unavailable.
func (s *session) checkAssignment() (checked bool, err error) {
	assigned, ok := s.assignedPartitions()
	if !ok {
		return false, nil
	}
	for _, topic := range s.a.cfg.Graph.InputStreams().Topics() {
		identity, err := s.a.cluster.Topic(topic)
		if err != nil {
			return false, nil //nolint:nilerr // the watchdog asks again
		}
		if assigned[topic] != identity.Partitions {
			return true, fmt.Errorf("topic %s has %d partitions and %d are assigned: %w", topic, identity.Partitions, assigned[topic], errStaleAssignment)
		}
	}
	return true, nil
}

// assignedPartitions counts the assigned partitions of a stable group, by topic.
func (s *session) assignedPartitions() (assigned map[string]int, ok bool) {
	admin, err := s.a.cluster.Admin()
	if err != nil {
		return nil, false
	}
	groups, err := admin.DescribeConsumerGroups([]string{s.a.cfg.group})
	if err != nil || len(groups) != 1 || groups[0].State != "Stable" {
		return nil, false
	}
	assigned = map[string]int{}
	for _, member := range groups[0].Members {
		assignment, err := member.GetMemberAssignment()
		if err != nil {
			return nil, false
		}
		if assignment != nil {
			for topic, partitions := range assignment.Topics {
				assigned[topic] += len(partitions)
			}
		}
	}
	// Some Kafka services do not report assignments.
	return assigned, len(assigned) > 0 && s.Context().Err() == nil
}

// checkInputs fails if an input has more partitions than the table was built for. Extending the
// table does not help: its rows stay where they are.
func (a *Attempt) checkInputs() error {
	if !a.cfg.hasTable {
		return nil
	}
	table, err := a.cluster.Topic(a.cfg.table)
	if err != nil {
		return err
	}
	was := cmp.Or(int(a.builtFor.Load()), table.Partitions)
	for _, topic := range a.cfg.Graph.InputStreams().Topics() {
		input, err := a.cluster.Topic(topic)
		if err != nil {
			return err
		}
		if input.Partitions > was {
			return at("topic", a.cfg.partitionsChanged(topic, was, input.Partitions))
		}
		if input.Partitions == was {
			a.builtFor.Store(int64(was))
		}
	}
	return nil
}

// partitionsChanged returns the error that ends an attempt when an input was extended.
func (c *Config) partitionsChanged(topic string, was, is int) error {
	switch {
	case !c.hasTable:
		return fmt.Errorf("topic %s has %d partitions and had %d: %w", topic, is, was, errStaleAssignment)
	case c.PartitionsAdded != nil && is > was:
		return c.PartitionsAdded(was, is)
	default:
		return fmt.Errorf("topic %s has %d partitions and had %d: keys now map to different partitions", topic, is, was)
	}
}
