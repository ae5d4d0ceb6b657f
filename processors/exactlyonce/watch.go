package exactlyonce

import (
	"fmt"
	"strings"
	"time"

	"deliverystat/processors/kafka"
)

// A session is believed to work as long as it heartbeats, and it may do that while
// a callback hangs, or while sarama's consumer of a partition has gone silent.
// The watchdog believes the log instead: a record that can be read, and that was
// not taken for Config.StallAfter, is a stall. Before a partition runs that is a
// record of its table. So is an offset below the end for which the broker returns no batch, as
// when tiered storage is slow: only a batch shows what is there.
//
// Idle partitions have no such record, and neither has one that is held back by
// an open transaction, or whose broker does not answer. One whose state is being
// rebuilt reads nothing, nor does one that waits for what is missing to read a record.
// A rebalance is no part of a session.
//
// An idle partition may end in transaction markers, which consumers do not see. It moves
// behind them: to an operator the group would never have read all otherwise, and once
// retention has removed them they would pass for records that were lost.

// looks is how often the watchdog looks within Config.StallAfter.
const checksPerTimeout = 6

// watch ends the attempt when partitions of the session stand still.
func (s *session) watch() {
	a := s.a
	stalls := make([]kafka.StallTimer, len(s.byID))
	for checked := false; ; {
		if !checked {
			var err error
			if checked, err = s.checkAssignment(); err != nil {
				_ = a.fail(at("topic", err))
				return
			}
		}
		if kafka.Pause(s.Context(), a.cfg.StallAfter/checksPerTimeout) != nil {
			return
		}
		if err := s.changed(); err != nil {
			_ = a.fail(at("topic", err))
			return
		}
		if a.cfg.pacer.pause(time.Now()) > a.cfg.StallAfter/checksPerTimeout { // waiting for a quota is no stall
			clear(stalls)
		}
		var stalled []string
		var cause error // the last empty fetch among them
		for p, op := range s.byID {
			if op == nil || !op.reads() {
				stalls[p] = kafka.StallTimer{}
				continue
			}
			if !stalls[p].Stands(op.position(a.cfg.table), time.Now()) {
				continue
			}
			at := stalls[p].ReadPosition
			next, readable, withheld := a.cluster.Unread(s.Context(), op.id, at, a.cfg.StallAfter/checksPerTimeout)
			if !readable && withheld == nil {
				stalls[p] = kafka.StallTimer{} // idle, or nobody knows
				if next > at.Offset && op.running.Load() && op.skip(at.Offset, next) {
					notify(s.pending)
				}
			} else if time.Since(stalls[p].Since) >= a.cfg.StallAfter && op.position(a.cfg.table) == at { // the lookup may take seconds
				stalled = append(stalled, fmt.Sprintf("%s/%d at offset %d", at.Topic, op.id, at.Offset))
				if withheld != nil {
					cause = withheld
				}
			}
		}
		a.cfg.crash("watched")
		if len(stalled) > 0 && s.Context().Err() == nil { // the end of the session cuts lookups short
			err := fmt.Errorf("%s: records are available, but none was consumed for %v", strings.Join(stalled, ", "), a.cfg.StallAfter)
			if cause != nil {
				err = fmt.Errorf("%w: %w", err, cause)
			}
			_ = a.fail(at("stalled", err))
			return
		}
	}
}

// changed returns what has changed about an input or the table since the session
// began; nil if nothing has, or if that is not known. The brokers serve the offset of a
// former topic from the new one as soon as it is long enough.
func (s *session) changed() error {
	topics, table := s.a.cfg.Graph.InputStreams().Topics(), s.a.cfg.table
	if s.a.cfg.hasTable {
		topics = append(topics, table)
	}
	for _, topic := range topics {
		was, is, err := s.a.cluster.CompareTopic(topic)
		if err != nil {
			return err
		}
		if is.Partitions != was.Partitions && topic != table { // rows stay in the partition of their input
			return s.a.cfg.partitionsChanged(topic, was.Partitions, is.Partitions)
		}
	}
	return nil
}

// position returns where the partition goes on: in its first input, for Status knows no
// other, or before it runs in its table.
func (op *ownedPartition) position(table string) kafka.ReadPosition {
	if op.running.Load() {
		return kafka.ReadPosition{Topic: op.inputs[0].Topic, Offset: op.next.Load()}
	}
	return kafka.ReadPosition{Topic: table, Offset: op.table.Next()}
}

// reads reports whether the partition takes records: of its input, or of its table up to
// the end, which is looked for first. That may have to wait for an open transaction, and
// a record of the input for what is missing to read it.
func (op *ownedPartition) reads() bool {
	if op.running.Load() {
		return !op.missing.Load()
	}
	return op.table.Next() < op.target.Load()
}
