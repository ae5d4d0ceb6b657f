package exactlyonce

import (
	"context"
	"fmt"
	"runtime/debug"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// Callback takes one record into the running epoch of its partition. The record is valid
// for the time of the call. The callback gets the state of the partition, which nobody else
// touches meanwhile. An error or a panic ends the
// attempt, and nothing of the epoch is committed.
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

// batch is how many records are taken under one lock, if so many are waiting.
const batch = 64

// consumeClaim takes the records of a claim until the session ends.
func (s *session) consumeClaim(claim sarama.ConsumerGroupClaim) {
	op, f := s.byID[claim.Partition()], s.a.cfg.Callbacks[claim.Topic()]
	for s.a.failure() == nil {
		select {
		case m, ok := <-claim.Messages():
			if !ok {
				return
			}
			for m != nil && s.waitFor(op, m) {
				m = s.consume(op, f, m, claim)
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

// missing returns what waits until m can be consumed, or nil if it can be now.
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

// consume takes m, and what waits behind it, into the running epoch. It returns a record
// that it took from the claim and that cannot be consumed yet, if there is one.
func (s *session) consume(op *ownedPartition, f Callback, m *sarama.ConsumerMessage, claim sarama.ConsumerGroupClaim) (left *sarama.ConsumerMessage) {
	op.lockForEvent()
	defer op.mu.Unlock()
	op.waiting = claim.HighWaterMarkOffset() - m.Offset - 1
	defer func() {
		if v := recover(); v != nil { // half a callback must never be committed
			r := &op.record
			_ = s.a.fail(at("callback", fmt.Errorf("callback panicked at %s/%d/%d: %v\n%s", r.Topic, r.Partition, r.Offset, v, debug.Stack())))
		}
	}()
	defer notify(s.pending)
	left = s.take(op, m, claim.Messages())
	defer clear(op.batch) // and what was fetched with it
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
		if op.consumed(r.Topic, r.Offset) {
			notify(s.epochFull)
		}
	}
	if state, ok := op.state.(Coalescer); ok {
		op.size = max(1, op.size-state.Coalesced())
	}
	return left
}

// take puts m, and what waits behind it, into the batch of op: no more than fits into the
// running epoch. It returns a record that it took and that cannot be consumed yet, if there
// is one.
func (s *session) take(op *ownedPartition, m *sarama.ConsumerMessage, messages <-chan *sarama.ConsumerMessage) (left *sarama.ConsumerMessage) {
	op.batch = append(op.batch[:0], recordOf(m))
	for size := op.size + sizeOf(m.Value); len(op.batch) < batch && !overfull(size, op.limit); size += sizeOf(m.Value) {
		select {
		case m = <-messages:
			if m == nil { // the claim has ended
				return nil
			}
			if s.missing(m) != nil {
				return m
			}
			op.batch = append(op.batch, recordOf(m))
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
