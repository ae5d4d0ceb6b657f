package exactlyonce

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// Callback processes one record in the running epoch, with exclusive access to its partition's state. The
// record is valid during the call. An error or a panic ends the attempt, and the epoch is not committed.
type Callback func(State, *kafka.Record) error

// CallbackOf makes a Callback of a method of the application's State.
func CallbackOf[S State](method func(S, *kafka.Record) error) Callback {
	return func(s State, r *kafka.Record) error {
		own, ok := s.(S)
		if !ok {
			return fmt.Errorf("state of %s/%d is a %T", r.Topic, r.Partition, s)
		}
		return method(own, r)
	}
}

// maxBatchRecords is the maximum number of records consumed under one lock.
const maxBatchRecords = 64

// consumeClaim consumes the records of a claim until the session ends.
func (s *session) consumeClaim(claim sarama.ConsumerGroupClaim) {
	op, f := s.byID[claim.Partition()], s.a.cfg.Callbacks[claim.Topic()]
	truncation := truncationCheck{s: s, op: op, claim: claim, epoch: unknownLeaderEpoch}
	for s.a.failure() == nil {
		select {
		case m, ok := <-claim.Messages():
			if !ok {
				return
			}
			for m != nil && s.waitFor(op, m) {
				if !truncation.passes(m) {
					return
				}
				m = s.consume(op, f, m, claim, truncation.admits)
			}
		case <-s.Context().Done():
			return
		}
	}
}

// waitFor waits until m can be consumed. It reports false if the session ends before.
func (s *session) waitFor(op *ownedPartition, m *sarama.ConsumerMessage) bool {
	wait := s.missing(m)
	if wait == nil {
		return true
	}
	op.missing.Store(true)
	defer op.missing.Store(false)
	for ; wait != nil && s.Context().Err() == nil; wait = s.missing(m) {
		wait(s.Context())
	}
	return wait == nil
}

// missing returns a function that waits until m can be consumed, or nil if it already can.
func (s *session) missing(m *sarama.ConsumerMessage) func(context.Context) {
	if s.a.cfg.Missing == nil {
		return nil
	}
	r := recordOf(m)
	return s.a.cfg.Missing(&r)
}

func recordOf(m *sarama.ConsumerMessage) kafka.Record {
	return kafka.Record{
		Topic: m.Topic, Partition: m.Partition, Offset: m.Offset, Timestamp: m.Timestamp,
		Key: m.Key, Value: m.Value, Headers: m.Headers,
	}
}

// admission reports whether a queued record may join a batch.
type admission func(*sarama.ConsumerMessage) bool

// consume runs the callback for m and the records queued after it. left is as for fillBatch.
func (s *session) consume(op *ownedPartition, f Callback, m *sarama.ConsumerMessage, claim sarama.ConsumerGroupClaim,
	admits admission,
) (left *sarama.ConsumerMessage) {
	op.lockForEvent()
	defer op.mu.Unlock()
	op.lag = claim.HighWaterMarkOffset() - m.Offset - 1
	defer func() {
		if v := recover(); v != nil { // half a callback must never be committed
			r := &op.record
			_ = s.a.fail(at("callback", fmt.Errorf("callback panicked at %s/%d/%d: %v\n%s", r.Topic, r.Partition, r.Offset, v, debug.Stack())))
		}
	}()
	defer notify(s.pending)
	left = s.fillBatch(op, m, claim.Messages(), admits)
	defer clear(op.batch) // releases the fetch response
	if state, ok := op.state.(Prefetcher); ok && len(op.batch) > 1 {
		state.Prefetch(op.batch)
	}
	for i := range op.batch {
		op.record = op.batch[i]
		r := &op.record
		if err := f(op.state, r); err != nil {
			_ = s.a.fail(at("callback", fmt.Errorf("callback at %s/%d/%d: %w", r.Topic, r.Partition, r.Offset, err)))
			return nil
		}
		if waited := s.a.cfg.WaitedUpstream; waited != nil && !op.waitedUpstream {
			op.waitedUpstream = waited(r)
		}
		if op.consumed(r.Topic, r.Offset) {
			notify(s.epochFull)
		}
	}
	if state, ok := op.state.(Coalescer); ok {
		op.size = max(1, op.size-state.Coalesced())
	}
	return left
}

// fillBatch puts m and the records queued after it into op.batch, as far as they fit into the epoch. left is
// a record that it has dequeued but that cannot be consumed yet, or nil.
func (s *session) fillBatch(op *ownedPartition, m *sarama.ConsumerMessage, messages <-chan *sarama.ConsumerMessage,
	admits admission,
) (left *sarama.ConsumerMessage) {
	op.batch = append(op.batch[:0], recordOf(m))
	for size := op.size + sizeOf(m.Value); len(op.batch) < maxBatchRecords && !overfull(size, op.limit); size += sizeOf(m.Value) {
		select {
		case m = <-messages:
			if m == nil { // the claim has ended
				return nil
			}
			if !admits(m) {
				return m
			}
			n := len(op.batch)
			op.batch = append(op.batch, recordOf(m)) // a record elsewhere would be allocated for the call
			if missing := s.a.cfg.Missing; missing != nil && missing(&op.batch[n]) != nil {
				op.batch = slices.Delete(op.batch, n, n+1)
				return m
			}
		default:
			return nil
		}
	}
	return nil
}

// notify does a non-blocking send: one pending signal is enough.
func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
