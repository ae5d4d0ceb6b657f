// Package mirror copies topics to the demo's in-memory broker, and says how current the copy is.
//
// The original cluster receives only Metadata, ListOffsets and Fetch requests. The copy has the partitions, keys,
// headers and timestamps of the committed records, but not their offsets.
package mirror

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/sourceprogress"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/views"
)

// Errors that end [Mirror.Run].
var (
	ErrFull    = errors.New("the demo has reached its limit")
	ErrChanged = errors.New("the topic was recreated, has more partitions, or has lost unread records")
)

// Size is an amount of records.
type Size struct {
	Records int64
	Bytes   int64 // of keys, values and headers
}

func sizeOf(r *kafka.Record) Size {
	bytes := len(r.Key) + len(r.Value)
	for _, header := range r.Headers {
		bytes += len(header.Key) + len(header.Value)
	}
	return Size{Records: 1, Bytes: int64(bytes)}
}

func (s Size) plus(other Size) Size {
	return Size{Records: s.Records + other.Records, Bytes: s.Bytes + other.Bytes}
}

// shareOf returns how much of a limit s takes; 1 is the whole limit.
func (s Size) shareOf(limit Size) float64 {
	return max(float64(s.Records)/float64(limit.Records), float64(s.Bytes)/float64(limit.Bytes))
}

// Config describes a mirror.
type Config struct {
	Topics   []string
	From, To *brokers.Cluster
	Limit    Size // of all copies together
	Coverage
	Logger *slog.Logger
}

// Mirror is the copy of some topics. Its methods may be called while [Mirror.Run] runs.
type Mirror struct {
	Config
	copies     []*topicCopy // in the order of Topics
	partitions int          // of all topics

	mu      sync.Mutex
	backlog Backlog
	size    Size
}

// topicCopy is the copy of one topic.
type topicCopy struct {
	*Mirror
	name     string
	identity kafka.TopicIdentity
	original views.Log   // open during Run
	expired  atomic.Bool // see trial.TopicExtent

	// By partition. Only Run uses these fields.
	next []int64 // offset to read in the original
	ends []int64 // end offset of the copy
	open sourceprogress.OpenWatch

	checkpoints []checkpoint // oldest first; guarded by mu
}

// New creates the empty copies.
func New(cfg Config) (*Mirror, error) {
	m := &Mirror{Config: cfg}
	for _, name := range cfg.Topics {
		t, err := m.create(name)
		if err != nil {
			return nil, err
		}
		m.copies = append(m.copies, t)
		m.partitions += t.identity.Partitions
	}
	return m, nil
}

func (m *Mirror) create(name string) (*topicCopy, error) {
	identity, err := kafka.DescribeTopic(m.From.Client, name)
	if err != nil {
		return nil, err
	}
	n := identity.Partitions
	settings := map[string]*string{"retention.ms": new("-1"), "max.message.bytes": new(fmt.Sprint(sarama.MaxRequestSize))}
	detail := &sarama.TopicDetail{NumPartitions: int32(n), ReplicationFactor: 1, ConfigEntries: settings}
	if err := m.To.Admin.CreateTopic(name, detail, false); err != nil {
		return nil, fmt.Errorf("creating the in-memory copy of %s: %w", name, err)
	}
	return &topicCopy{
		Mirror: m, name: name, identity: identity,
		next: make([]int64, n), ends: make([]int64, n), open: sourceprogress.OpenWatch{},
	}, nil
}

// pollInterval is the time between two requests for the end offsets. It adds to the staleness of the counts.
const pollInterval = 250 * time.Millisecond

// Run copies the backlog, and then each new record until ctx ends. After the backlog, Run outlasts any outage.
func (m *Mirror) Run(ctx context.Context) error {
	for _, t := range m.copies {
		t.original = views.NewKafkaLog(m.From.Config, t.name)
		defer func() { _ = t.original.Close() }() // only read from
	}
	if err := m.copyBacklog(ctx); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, t := range m.copies {
		group.Go(func() error { return t.follow(ctx) })
	}
	return group.Wait()
}

func (t *topicCopy) follow(ctx context.Context) error {
	for failing := false; ctx.Err() == nil; {
		err := t.copyNew(ctx)
		if errors.Is(err, ErrFull) || errors.Is(err, ErrChanged) {
			return fmt.Errorf("following %s: %w", t.name, err)
		}
		if err != nil && !failing && ctx.Err() == nil {
			t.Logger.Warn("failed to read the topic; retrying, while the counts grow stale", "topic", t.name, "err", err)
		}
		failing = err != nil
		_ = backoff.Pause(ctx, pollInterval) // the loop sees that ctx has ended
	}
	return ctx.Err()
}

// probe returns the end offsets of the original.
func (t *topicCopy) probe(ctx context.Context) (*views.Probe, error) {
	ends, err := t.original.Probe(ctx)
	if err != nil {
		return nil, err
	}
	if ends.TopicID != t.identity.ID || len(ends.Stable) != t.identity.Partitions {
		return nil, ErrChanged
	}
	return ends, nil
}
