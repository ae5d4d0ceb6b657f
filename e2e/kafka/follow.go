package kafka

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Table is a running fold of a compacted topic: the last value of each key
// that read_committed readers can see.
type Table struct {
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu   sync.Mutex
	rows map[string]*kgo.Record
	err  error
}

// consumer returns a read_committed consumer at the beginning of topic.
func (c *Client) consumer(topic string) (*kgo.Client, error) {
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.seeds...), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond))
	if err != nil {
		return nil, fmt.Errorf("making a reader: %w", err)
	}
	return cl, nil
}

// Consume passes each committed record of topic to receive, from its beginning until ctx ends or an error occurs.
func (c *Client) Consume(ctx context.Context, topic string, receive func(*Record) error) error {
	cl, err := c.consumer(topic)
	if err != nil {
		return err
	}
	defer cl.Close()
	for {
		fetches := cl.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("consuming topic %s: %w", topic, err)
		}
		for r := range fetches.RecordsAll() {
			if err := receive(new(record(r))); err != nil {
				return err
			}
		}
	}
}

// Follow folds topic from its beginning until Close.
func (c *Client) Follow(topic string) (*Table, error) {
	cl, err := c.consumer(topic)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	t := &Table{cancel: cancel, rows: map[string]*kgo.Record{}}
	t.done.Go(func() {
		defer cl.Close()
		for ctx.Err() == nil {
			t.fold(cl.PollFetches(ctx))
		}
	})
	return t, nil
}

func (t *Table) fold(fetches kgo.Fetches) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, e := range fetches.Errors() {
		t.err = fmt.Errorf("following topic %s: %w", e.Topic, e.Err)
	}
	fetches.EachRecord(func(r *kgo.Record) {
		if r.Value == nil {
			delete(t.rows, string(r.Key))
			return
		}
		t.rows[string(r.Key)] = r
	})
}

// Get returns the value of key, nil if there is none.
func (t *Table) Get(key string) ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.rows[key]; r != nil {
		return r.Value, t.err
	}
	return nil, t.err
}

// Position returns where the value of key is.
func (t *Table) Position(key string) (partition int32, offset int64, found bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.rows[key]; r != nil {
		return r.Partition, r.Offset, true
	}
	return 0, 0, false
}

// Close ends the fold.
func (t *Table) Close() {
	t.cancel()
	t.done.Wait()
}
