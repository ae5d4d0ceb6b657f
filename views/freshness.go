package views

import (
	"context"
	"log/slog"
	"time"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
	"deliverystat/views/internal/freshness"
)

// Log is the input topic as [Freshness] queries it. [KafkaLog] implements it.
type Log interface {
	// Probe fetches the current end offsets.
	Probe(ctx context.Context) (*Probe, error)
	// VisibleEnd returns 1 + the offset of the last committed record in [from, end) of a partition,
	// or from if there is none. A probe must have found the last stable offset at end or beyond.
	VisibleEnd(ctx context.Context, partition int32, from, end int64) (int64, error)
	// Close closes the connections.
	Close() error
}

// Probe is the end offsets of the input topic at one time.
type Probe struct {
	TopicID string
	At      time.Time // when Stable was requested: every record that was readable then is below Stable
	Stable  []int64   // last stable offset, by partition
	High    []int64   // high watermark, by partition, fetched before Stable
}

// logAdapter makes a Log a freshness.Log.
type logAdapter struct{ Log }

func (l logAdapter) Probe(ctx context.Context) (*freshness.Probe, error) {
	p, err := l.Log.Probe(ctx)
	return (*freshness.Probe)(p), err
}

// KafkaLog is the [Log] of a topic on Kafka. It is not safe for concurrent use.
type KafkaLog freshness.KafkaLog

// NewKafkaLog returns the Log of a topic. It connects on first use, so the brokers may still be down.
func NewKafkaLog(config kafka.ClientConfig, topic string) *KafkaLog {
	return (*KafkaLog)(freshness.NewKafkaLog(config, topic))
}

// Probe implements Log. It fails if the topic is recreated or a leader changes meanwhile.
func (l *KafkaLog) Probe(ctx context.Context) (*Probe, error) {
	p, err := (*freshness.KafkaLog)(l).Probe(ctx)
	return (*Probe)(p), err
}

// VisibleEnd implements Log. Offsets that retention deleted unread count as records.
func (l *KafkaLog) VisibleEnd(ctx context.Context, partition int32, from, end int64) (int64, error) {
	return (*freshness.KafkaLog)(l).VisibleEnd(ctx, partition, from, end)
}

// Close implements Log.
func (l *KafkaLog) Close() error { return (*freshness.KafkaLog)(l).Close() }

// FreshnessConfig configures a Freshness.
type FreshnessConfig struct {
	Log Log
	// Positions returns the current positions of the views. If one stops below the end of the log,
	// Freshness checks whether a committed record follows it.
	Positions     func() []codecs.Position
	Interval      time.Duration // between probes; default 200ms
	SettleTimeout time.Duration // for the checks that follow one probe; default 2s
	Logger        *slog.Logger
}

// Freshness measures the lag and staleness of a position against the end offsets of the input,
// which it fetches a few times a second. While the brokers do not respond, staleness grows.
type Freshness freshness.Tracker

// NewFreshness returns a Freshness, which probes once Run is called.
func NewFreshness(cfg FreshnessConfig) *Freshness {
	return (*Freshness)(freshness.NewTracker(freshness.TrackerConfig{
		Log: logAdapter{cfg.Log}, Positions: cfg.Positions, Interval: cfg.Interval, SettleTimeout: cfg.SettleTimeout, Logger: cfg.Logger,
	}))
}

// Run probes until ctx ends, waits for the request in flight, and closes the log.
func (f *Freshness) Run(ctx context.Context) error { return (*freshness.Tracker)(f).Run(ctx) }

// Of returns the lag and staleness of the partitions that p names, without blocking. Lag is the
// number of offsets from p to the last known committed record, including the transaction markers
// in between; -1 if unknown. A result at p reflects every record that read_committed consumers
// could read staleness ago. Known is false if no such bound has been proved yet.
func (f *Freshness) Of(p codecs.Position) (lag int64, staleness time.Duration, known bool) {
	age := (*freshness.Tracker)(f).Age(p)
	return age.Lag, age.Staleness, age.Known
}

// Partitions returns how many partitions the topic had at the last probe, 0 before the first.
func (f *Freshness) Partitions() int { return (*freshness.Tracker)(f).Partitions() }

// PartitionEnd is the distance from a position to the end of one input partition.
type PartitionEnd struct {
	Lag  int64 // offsets up to the last committed record; -1 if unknown
	Open int64 // offsets that an open transaction holds back: high watermark minus last stable offset
}

// Ends returns the distance from p to the end of each input partition, or nil before the first probe.
func (f *Freshness) Ends(p codecs.Position) (ends []PartitionEnd) {
	(*freshness.Tracker)(f).Ends(p, func(_ int, lag, open int64) { ends = append(ends, PartitionEnd{lag, open}) })
	return ends
}

// Sources extends [Freshness] to the topics that are republished to the input. Its methods never
// wait for a broker.
type Sources freshness.Sources

// newSources watches no source if cfg is nil.
func newSources(cfg *freshness.SourcesConfig, counts *Counts, input *Freshness) *Sources {
	return (*Sources)(freshness.NewSources(cfg, (*freshness.Tracker)(input), counts.Snapshot))
}

func (cfg *Config) sources() *freshness.SourcesConfig {
	return &freshness.SourcesConfig{Client: cfg.Client, Topics: cfg.Topics, Sources: cfg.Sources, StaleAfter: cfg.StaleAfter}
}

func (s *Sources) impl() *freshness.Sources { return (*freshness.Sources)(s) }

// Of returns the freshness of a position of the input. A source that ACLs hide is listed, but
// affects neither lag nor staleness.
func (s *Sources) Of(p codecs.Position) codecs.Freshness { return s.impl().Of(p) }

// Status returns the state of each source.
func (s *Sources) Status() []codecs.SourceStatus { return s.impl().Status() }

// Removed returns an incident for each source that is no longer consumed and has unread records.
func (s *Sources) Removed() (incidents []codecs.Incident) { return s.impl().Removed() }

// ProbeRemoved is [Sources.Removed] for a command. It needs the Client and Topics of cfg.
func ProbeRemoved(ctx context.Context, cfg *Config, removed []codecs.SourceOffsets) (incidents []codecs.Incident) {
	return freshness.ProbeRemoved(ctx, cfg.sources(), removed)
}
