package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/desk"
	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/syncproducer"
)

// Patience is the timeout of [Store.Change], after which it fails as unconfirmed.
const Patience = 8 * time.Second

// Topic is the topic that holds the desk state.
type Topic struct {
	Client kafka.ClientConfig
	Name   string
	Writer string // the transactional ID that all writers share
}

// Change commits the records that decide returns, and returns the resulting state. base is the
// state that was read so far, and may be empty. It waits for the replacement of a crashed broker,
// and takes no longer than 30 seconds.
func (t *Topic) Change(ctx context.Context, base *desk.State, decide desk.Decide) (*desk.State, error) {
	ctx, cancel := context.WithTimeout(ctx, kafka.ElectionBudget)
	defer cancel()
	type result struct {
		state *desk.State
		err   error
	}
	c := &change{topic: t, decide: decide}
	done := make(chan result, 1)
	go func() { // Sarama takes no context; its connections close soon after ctx is done
		state, err := c.run(ctx, base)
		done <- result{state, err}
	}()
	select {
	case r := <-done:
		return r.state, r.err
	case <-ctx.Done():
		prevented := c.phase.CompareAndSwap(deciding, timedOut)
		return nil, &desk.UnconfirmedError{Maybe: !prevented, Cause: ctx.Err()}
	}
}

// The phases of a change. One that has timed out never commits.
const (
	deciding int32 = iota
	committing
	timedOut
)

// change is one change, in as many attempts as it takes.
type change struct {
	topic  *Topic
	decide desk.Decide
	phase  atomic.Int32

	written []desk.Record // by an attempt whose commit was not confirmed
}

func (c *change) run(ctx context.Context, base *desk.State) (*desk.State, error) {
	retry := backoff.Exponential{Min: 20 * time.Millisecond, Max: 320 * time.Millisecond}
	for {
		state, err := c.attempt(ctx, base)
		switch rejection, rejected := errors.AsType[*rejectedError](err); {
		case err == nil:
			return state, nil
		case rejected:
			return nil, rejection.error
		case kafka.Forbidden(err) && c.written == nil:
			return nil, fmt.Errorf("%w; %s", err, aclHint)
		}
		// The jitter keeps two writers from fencing each other in turns.
		if ctx.Err() != nil || kafka.Forbidden(err) || backoff.Pause(ctx, rand.N(retry.Next())) != nil {
			return nil, &desk.UnconfirmedError{Maybe: c.written != nil, Cause: err}
		}
	}
}

// rejectedError is the rejection of a change, which is not retried.
type rejectedError struct{ error }

// attempt fences the previous producer, reads, decides and writes.
func (c *change) attempt(ctx context.Context, base *desk.State) (*desk.State, error) {
	producer, err := syncproducer.Fence(ctx, c.topic.Client, c.topic.Name, c.topic.Writer, sarama.NewManualPartitioner) // the only partition is 0
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	client := producer.Client
	end, err := c.topic.log(client).End()
	if err != nil {
		return nil, err
	}
	if end < base.Next { // the topic was recreated
		base = &desk.State{}
	}
	state, found, err := c.topic.read(ctx, client, base, end)
	if err != nil {
		return nil, err
	}
	if c.written != nil && slices.ContainsFunc(found, func(r desk.Record) bool {
		return r.Offset == c.written[0].Offset && r.Key == c.written[0].Key && bytes.Equal(r.Value, c.written[0].Value)
	}) {
		return state, nil // the previous attempt committed, and only its response was lost
	}
	c.written = nil
	c.phase.CompareAndSwap(committing, deciding)
	if err := c.topic.checkCleanupPolicy(client); err != nil {
		return nil, &rejectedError{err}
	}
	records, err := c.decide(state)
	if err != nil {
		return nil, &rejectedError{err}
	}
	if len(records) == 0 {
		return state, nil
	}
	return c.write(ctx, producer, state, records)
}

func (t *Topic) checkCleanupPolicy(client sarama.Client) error {
	if err := syncproducer.CheckCompacted(client, t.Name); err != nil {
		return fmt.Errorf("%w: retention would delete thresholds and claims; deliverystat topics create --dry-run prints the command that fixes it", err)
	}
	return nil
}

var errConcurrentWrite = errors.New("the topic was modified concurrently")

// write writes records that were decided on state.
func (c *change) write(ctx context.Context, producer *syncproducer.Transactional, state *desk.State, records []desk.Record) (*desk.State, error) {
	messages := make([]*sarama.ProducerMessage, len(records))
	for i, r := range records {
		messages[i] = &sarama.ProducerMessage{Topic: c.topic.Name, Key: sarama.StringEncoder(r.Key)}
		if r.Value != nil {
			messages[i].Value = sarama.ByteEncoder(r.Value)
		}
	}
	if err := producer.Write(ctx, messages); err != nil {
		return nil, errors.Join(fmt.Errorf("writing to %s: %w", c.topic.Name, err), producer.Abort(ctx))
	}
	first, last := messages[0].Offset, messages[len(messages)-1].Offset
	for i, m := range messages {
		records[i].Offset = m.Offset
	}
	// A broker that has just become the leader may not have known the end yet.
	between, found, err := c.topic.read(ctx, producer.Client, state, first)
	if err == nil && len(found) > 0 {
		err = errConcurrentWrite
	}
	if err != nil {
		return nil, errors.Join(err, producer.Abort(ctx))
	}
	if !c.phase.CompareAndSwap(deciding, committing) { // the caller has timed out
		return nil, errors.Join(ctx.Err(), producer.Abort(ctx))
	}
	c.written = records
	if err := producer.Commit(ctx); err != nil {
		return nil, fmt.Errorf("committing to %s: %w", c.topic.Name, err)
	}
	return between.Apply(records, last+1)
}

// read applies the committed records from base up to end, and returns the new state and those records.
func (t *Topic) read(ctx context.Context, client sarama.Client, base *desk.State, end int64) (*desk.State, []desk.Record, error) {
	oldest, err := t.log(client).Start()
	if err != nil {
		return nil, nil, err
	}
	var found []desk.Record
	for r, err := range kafka.Records(ctx, client, t.Name, 0, max(base.Next, oldest), end) {
		if err != nil {
			return nil, nil, err
		}
		found = append(found, recordOf(r))
	}
	state, _ := base.Apply(found, end) // Store.Run logs invalid records
	return state, found, nil
}

// Read returns the committed state.
func (t *Topic) Read(ctx context.Context, client sarama.Client) (*desk.State, error) {
	_, visible, err := t.log(client).VisibleBounds(ctx, 0)
	if err != nil {
		return nil, err
	}
	state, _, err := t.read(ctx, client, &desk.State{}, visible)
	return state, err
}

func (t *Topic) log(client sarama.Client) *kafka.Log {
	return &kafka.Log{Client: client, Topic: t.Name}
}

func recordOf(r *kafka.Record) desk.Record {
	return desk.Record{Offset: r.Offset, Key: string(r.Key), Value: r.Value}
}
