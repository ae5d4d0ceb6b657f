// Package mirror copies a topic to the demo's in-memory broker, and says how current the copy is.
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
	"time"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/base/brokers"
	"deliverystat/internal/kafkaio/sourceprogress"
	"deliverystat/processors/kafka"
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
	Topic    string
	From, To *brokers.Cluster
	Limit    Size // of the copy
	Logger   *slog.Logger
}

// Mirror is the copy of one topic. Its methods may be called while [Mirror.Run] runs.
type Mirror struct {
	Config
	identity kafka.TopicIdentity

	// By partition. Only Run uses these fields.
	next []int64 // offset to read in the original
	ends []int64 // end offset of the copy
	open sourceprogress.OpenWatch

	mu          sync.Mutex
	backlog     Backlog
	size        Size
	checkpoints []checkpoint // oldest first
}

// New creates the empty copy.
func New(cfg Config) (*Mirror, error) {
	identity, err := kafka.DescribeTopic(cfg.From.Client, cfg.Topic)
	if err != nil {
		return nil, err
	}
	n := identity.Partitions
	settings := map[string]*string{"retention.ms": new("-1"), "max.message.bytes": new(fmt.Sprint(sarama.MaxRequestSize))}
	detail := &sarama.TopicDetail{NumPartitions: int32(n), ReplicationFactor: 1, ConfigEntries: settings}
	if err := cfg.To.Admin.CreateTopic(cfg.Topic, detail, false); err != nil {
		return nil, fmt.Errorf("creating the in-memory copy of %s: %w", cfg.Topic, err)
	}
	return &Mirror{
		Config: cfg, identity: identity,
		next: make([]int64, n), ends: make([]int64, n), open: sourceprogress.OpenWatch{},
	}, nil
}

// pollInterval is the time between two requests for the end offsets. It adds to the staleness of the counts.
const pollInterval = 250 * time.Millisecond

// Run copies the backlog, and then each new record until ctx ends. After the backlog, Run outlasts any outage.
func (m *Mirror) Run(ctx context.Context) error {
	original := views.NewKafkaLog(m.From.Config, m.Topic)
	defer func() { _ = original.Close() }() // only read from
	ends, err := m.probe(ctx, original)
	if err != nil {
		return err
	}
	if err := m.copyBacklog(ctx, ends); err != nil {
		return err
	}
	for failing := false; ctx.Err() == nil; {
		err := m.copyNew(ctx, original)
		if errors.Is(err, ErrFull) || errors.Is(err, ErrChanged) {
			return err
		}
		if err != nil && !failing && ctx.Err() == nil {
			m.Logger.Warn("failed to read the topic; retrying, while the counts grow stale", "topic", m.Topic, "err", err)
		}
		failing = err != nil
		_ = kafka.Pause(ctx, pollInterval) // the loop sees that ctx has ended
	}
	return ctx.Err()
}

// probe returns the end offsets of the original.
func (m *Mirror) probe(ctx context.Context, original views.Log) (*views.Probe, error) {
	ends, err := original.Probe(ctx)
	if err != nil {
		return nil, err
	}
	if ends.TopicID != m.identity.ID || len(ends.Stable) != m.identity.Partitions {
		return nil, ErrChanged
	}
	return ends, nil
}
