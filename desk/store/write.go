package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/desk"
	"deliverystat/internal/base/backoff"
	"deliverystat/internal/kafkaio/syncproducer"
	"deliverystat/processors/kafka"
)

// Patience is how long a change may take before its caller hears that it was not confirmed.
const Patience = 8 * time.Second

// transactionTimeout is after how long the brokers end the transaction of a writer that has
// died. Until then nobody sees what comes after it, but the next writer ends it at once.
const transactionTimeout = 10 * time.Second

// Topic is where the desk's state is.
type Topic struct {
	Client kafka.ClientConfig
	Name   string
	Writer string // the transactional ID that all writers share
}

// Change changes what is set, and returns what is set then. base is what is known of the topic,
// an empty state if nothing is. It takes no longer than [Patience].
func (t *Topic) Change(ctx context.Context, base *desk.State, decide desk.Decide) (*desk.State, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	type result struct {
		state *desk.State
		err   error
	}
	c := &change{topic: t, decide: decide}
	done := make(chan result, 1)
	go func() { // Sarama knows no contexts; its connections close soon after ctx is done
		state, err := c.run(ctx, base)
		done <- result{state, err}
	}()
	select {
	case r := <-done:
		return r.state, r.err
	case <-ctx.Done():
		if c.phase.CompareAndSwap(deciding, givenUp) {
			return nil, &desk.UnconfirmedError{Cause: ctx.Err()}
		}
		return nil, &desk.UnconfirmedError{Maybe: true, Cause: ctx.Err()}
	}
}

// The phases of a change. One that was given up never commits.
const (
	deciding int32 = iota
	committing
	givenUp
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
		var decided *decidedError
		switch {
		case err == nil:
			return state, nil
		case errors.As(err, &decided):
			return nil, decided.error
		case ctx.Err() != nil || final(err):
			if !final(err) || c.written != nil {
				return nil, &desk.UnconfirmedError{Maybe: c.written != nil, Cause: err}
			}
			return nil, fmt.Errorf("%w; %s", err, granted)
		}
		// Another writer may have ended our transaction, and we would end its next one.
		if kafka.Pause(ctx, rand.N(retry.Next())) != nil {
			return nil, &desk.UnconfirmedError{Maybe: c.written != nil, Cause: err}
		}
	}
}

// decidedError is a refusal, which no other attempt changes.
type decidedError struct{ error }

// final reports whether another attempt would fail as well, for lack of a permission.
func final(err error) bool {
	for _, code := range []sarama.KError{
		sarama.ErrTopicAuthorizationFailed, sarama.ErrTransactionalIDAuthorizationFailed, sarama.ErrClusterAuthorizationFailed,
	} {
		if errors.Is(err, code) {
			return true
		}
	}
	return false
}

// attempt fences the previous producer, reads, decides and writes.
func (c *change) attempt(ctx context.Context, base *desk.State) (*desk.State, error) {
	producer, err := c.topic.openProducer(ctx)
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	client := producer.Client
	end, err := c.topic.log(client).End()
	if err != nil {
		return nil, err
	}
	if end < base.Next { // it was recreated
		base = &desk.State{}
	}
	state, found, err := c.topic.read(ctx, client, base, end)
	if err != nil {
		return nil, err
	}
	if c.written != nil && contains(found, c.written[0]) {
		return state, nil // it was committed, and only the answer got lost
	}
	c.written = nil
	c.phase.CompareAndSwap(committing, deciding)
	if err := c.topic.checkKeeps(client); err != nil {
		return nil, &decidedError{err}
	}
	records, err := c.decide(state)
	if err != nil {
		return nil, &decidedError{err}
	}
	if len(records) == 0 {
		return state, nil
	}
	return c.write(ctx, producer, state, records)
}

// checkKeeps returns an error if the cluster tells that the topic deletes records by their age.
// Not every cluster tells that, and not to every user.
func (t *Topic) checkKeeps(client sarama.Client) error {
	policy, err := (&kafka.Cluster{Client: client}).TopicConfig(t.Name, "cleanup.policy")
	if err == nil && strings.Contains(policy, "delete") {
		return fmt.Errorf("topic %s has cleanup.policy=%s, want compact: retention would delete thresholds and claims; "+
			"deliverystat topics create --dry-run prints the command that fixes it", t.Name, policy)
	}
	return nil
}

func contains(found []desk.Record, record desk.Record) bool {
	for _, r := range found {
		if r.Offset == record.Offset && r.Key == record.Key && bytes.Equal(r.Value, record.Value) {
			return true
		}
	}
	return false
}

// errMoved means that somebody else has written since the decision.
var errMoved = errors.New("the topic was modified concurrently")

// write writes records that were decided on state.
func (c *change) write(ctx context.Context, producer *syncproducer.Producer, state *desk.State, records []desk.Record) (*desk.State, error) {
	if err := producer.BeginTxn(); err != nil {
		return nil, fmt.Errorf("beginning a transaction: %w", err)
	}
	messages := make([]*sarama.ProducerMessage, len(records))
	for i, r := range records {
		messages[i] = &sarama.ProducerMessage{Topic: c.topic.Name, Key: sarama.StringEncoder(r.Key)}
		if r.Value != nil {
			messages[i].Value = sarama.ByteEncoder(r.Value)
		}
	}
	if _, err := producer.Send(messages); err != nil {
		return nil, errors.Join(fmt.Errorf("writing to %s: %w", c.topic.Name, err), producer.AbortTxn())
	}
	first, last := messages[0].Offset, messages[0].Offset
	for i, m := range messages {
		records[i].Offset = m.Offset
		first, last = min(first, m.Offset), max(last, m.Offset)
	}
	// A broker that has just become the leader may not have known the end yet.
	between, found, err := c.topic.read(ctx, producer.Client, state, first)
	if err == nil && len(found) > 0 {
		err = errMoved
	}
	if err != nil {
		return nil, errors.Join(err, producer.AbortTxn())
	}
	if !c.phase.CompareAndSwap(deciding, committing) { // nobody waits for it any more
		return nil, errors.Join(ctx.Err(), producer.AbortTxn())
	}
	c.written = records
	if err := producer.CommitTxn(); err != nil {
		return nil, fmt.Errorf("committing to %s: %w", c.topic.Name, err)
	}
	return between.Apply(records, last+1)
}

// openProducer fences the previous writer: it aborts that writer's open transaction, or waits for
// its commit to complete. The producer gives up soon after ctx is done.
func (t *Topic) openProducer(ctx context.Context) (*syncproducer.Producer, error) {
	s := t.impatient(ctx).Sarama()
	s.Producer.Retry.BackoffFunc = until(ctx, kafka.Backoff(10*time.Millisecond, 200*time.Millisecond))
	s.Producer.Transaction.Timeout = transactionTimeout
	s.Producer.Transaction.Retry.Max = 50
	s.Producer.Transaction.Retry.BackoffFunc = until(ctx, kafka.Backoff(5*time.Millisecond, 200*time.Millisecond))
	kafka.CloseAfter(ctx, s)
	return syncproducer.Open(t.Client.Brokers, s, syncproducer.Options{
		Topic: t.Name, Retries: 10, Idempotent: true, TransactionalID: t.Writer,
		Partitioner: sarama.NewManualPartitioner, // the only partition is 0
	})
}

// impatient returns the configuration of clients that tell early that a broker is away.
func (t *Topic) impatient(ctx context.Context) kafka.ClientConfig {
	c := t.Client
	tune := c.Tune
	c.Tune = func(s *sarama.Config) {
		s.Metadata.Retry.Max = 3
		s.Net.DialTimeout = 3 * time.Second
		if tune != nil {
			tune(s)
		}
	}
	return c.Until(ctx)
}

// until returns waits that end when ctx is done.
func until(ctx context.Context, wait func(retries, maxRetries int) time.Duration) func(retries, maxRetries int) time.Duration {
	return func(retries, maxRetries int) time.Duration {
		if ctx.Err() != nil {
			return time.Millisecond
		}
		return wait(retries, maxRetries)
	}
}

// read returns the state at an offset that all committed records before are known of, and the
// records since base.
func (t *Topic) read(ctx context.Context, client sarama.Client, base *desk.State, end int64) (*desk.State, []desk.Record, error) {
	from := base.Next
	oldest, err := t.log(client).Start()
	if err != nil {
		return nil, nil, err
	}
	var found []desk.Record
	for r, err := range kafka.Records(ctx, client, t.Name, 0, max(from, oldest), end) {
		if err != nil {
			return nil, nil, err
		}
		found = append(found, recordOf(r))
	}
	state, _ := base.Apply(found, end) // the follower logs what is wrong
	return state, found, nil
}

// Read returns what is set now, as far as everybody can read it.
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
