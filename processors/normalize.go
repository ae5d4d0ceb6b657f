package processors

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/internal/monitor"
	"deliverystat/processors/internal/republish"
	"deliverystat/processors/kafka"
)

// NormalizeConfig configures the republishing of one source in one process.
type NormalizeConfig struct {
	// Runtime configures the Kafka side; Graph, Callbacks and NewState are set by
	// NewNormalize. Client.Hasher is the key hash of the input of the first
	// stage.
	Runtime  exactlyonce.Config
	Topics   Topics
	Source   string // topic
	Settings *Settings
	Decoder  *codecs.Decoder // of the records of the source; their keys do not matter
	Schemas  Schemas         // deserializes records that have a schema; nil for none
	Metrics  *SourceMetrics  // default: counted and not exported
	Now      func() time.Time
	// Checkpoints returns those of all partitions of the input. It is called when the group's
	// offset was reset or has expired. If it is nil, records that were deleted meanwhile go unnoticed.
	Checkpoints func(context.Context) (Checkpoints, error)
	// InputPartitions is the partition count of the input. If it is 0, events that a broker loses
	// from a committed transaction go unnoticed.
	InputPartitions int32
	SourcesHash     uint64 // as in LatestDeliveryConfig

	chains *republish.Chains // shared by all partitions of the process
}

// sourceEpochEvents limits the epochs of a source partition. Unlike rows, events do not coalesce,
// so larger epochs would only take more memory.
const sourceEpochEvents = 4000

// NewNormalize prepares the republishing of one source: each event
// of a record goes to the input of the first stage exactly once, as a native event
// whose key is the delivery ID. A rejected event becomes a dead letter with its
// source offset. Nothing is promised about the order of events of one
// delivery that come from different partitions or sources: event time decides.
func NewNormalize(cfg NormalizeConfig) (*exactlyonce.Runtime, error) {
	if cfg.Settings == nil || cfg.Decoder == nil || cfg.Source == "" {
		return nil, errors.New("normalize: Source, Settings and Decoder are required")
	}
	shared := cfg.complete()
	cfg.Runtime.MaxEpochEvents = cmp.Or(cfg.Runtime.MaxEpochEvents, sourceEpochEvents)
	cfg.Runtime.Graph = cfg.Topics.Normalize(cfg.Source)
	cfg.Runtime.Callbacks = map[string]exactlyonce.Callback{cfg.Source: exactlyonce.CallbackOf((*republish.State).Consume)}
	cfg.Runtime.NewState = func(int32) exactlyonce.State { return republish.NewState(shared) }
	if cfg.Schemas != nil {
		cfg.Runtime.Missing = cfg.Schemas.Missing
	}
	return exactlyonce.New(cfg.Runtime)
}

// complete sets the defaults, and returns the configuration for package republish.
func (c *NormalizeConfig) complete() *republish.Config {
	c.Runtime.Client.Hasher = cmp.Or(c.Runtime.Client.Hasher, kafka.Murmur2)
	c.Runtime.Logger = cmp.Or(c.Runtime.Logger, slog.New(slog.DiscardHandler))
	if c.Metrics == nil {
		c.Metrics = NewSourceMetrics(nil, []string{c.Source}, NewMetrics(nil, c.Settings.Lifecycle))
	}
	if c.Now == nil {
		c.Now = time.Now //nolint:forbidigo // for the delay metric and checkpoints, not for decisions
	}
	shared := &republish.Config{
		ReaderConfig: c.reader(), Events: c.Topics.Events, DeadLetters: c.Topics.DeadLetters, Hasher: c.Runtime.Client.Hasher,
		Log: c.Runtime.Logger.With("group", c.Topics.NormalizeGroup(c.Source)), Metrics: c.Metrics.metrics, Now: c.Now,
		InputPartitions: c.InputPartitions, SourcesHash: c.SourcesHash, Chains: cmp.Or(c.chains, &republish.Chains{}),
	}
	if c.Checkpoints != nil {
		shared.Checkpoints = func(ctx context.Context) (monitor.Checkpoints, error) {
			all, err := c.Checkpoints(ctx)
			return monitor.Checkpoints(all), err
		}
	}
	return shared
}

func (c *NormalizeConfig) reader() republish.ReaderConfig {
	return republish.ReaderConfig{Source: c.Source, Settings: c.Settings.rules(), Decoder: c.Decoder, Schemas: c.Schemas}
}

// SourceMetrics counts what was republished in this process, by source. Sum over replicas.
type SourceMetrics struct{ metrics *republish.Metrics }

// NewSourceMetrics registers the metrics with reg, which may be nil. Dead letters are added to
// those of the first stage in counted, because both are in the same topic.
func NewSourceMetrics(reg prometheus.Registerer, sources []string, counted *Metrics) *SourceMetrics {
	return &SourceMetrics{republish.NewMetrics(reg, sources, delayBuckets(), counted.deadLetters, counted.repairs.add)}
}

// Checkpoints are the greatest checkpoints of each source in a partition of the input.
type Checkpoints []codecs.SourceOffsets

// Read applies the checkpoint of the next record of the partition, if it has one.
func (all *Checkpoints) Read(r *kafka.Record) { (*monitor.Checkpoints)(all).Read(r) }

// Schemas deserializes records that were written with the schemas of a registry; see [republish.Schemas].
type Schemas interface{ republish.Schemas }

// OpenRecord sets the key and the value of to to those of r, deserialized by s unless that is nil.
func OpenRecord(s Schemas, r *kafka.Record, to *codecs.Record) (reason codecs.Reason, detail string) {
	return republish.OpenRecord(s, r, to)
}

// SourceReader decodes and validates the records of a source. It is not safe for concurrent use.
type SourceReader struct {
	reader *republish.Reader
	each   func(*codecs.Decoded, codecs.Element, Verdict)          // of the running Read
	relay  func(*codecs.Decoded, codecs.Element, counting.Verdict) // calls each; a closure per record would be allocated
}

// NewSourceReader returns a reader that decides as [NewNormalize] does. It uses the fields Source,
// Settings, Decoder and Schemas of cfg.
func NewSourceReader(cfg *NormalizeConfig) *SourceReader {
	s := &SourceReader{reader: republish.NewReader(new(cfg.reader()))}
	s.relay = func(d *codecs.Decoded, e codecs.Element, v counting.Verdict) { s.each(d, e, releasedVerdict(v)) }
	return s
}

// Read calls each for every event of r, or once if r is ignored or rejected as a whole. The decoded
// event is valid only during the call. The caller must have waited for [Schemas.Missing].
func (s *SourceReader) Read(r *kafka.Record, each func(*codecs.Decoded, codecs.Element, Verdict)) {
	s.each = each
	s.reader.Read(r, s.relay)
}

// Shift returns what the event of the running callback of [SourceReader.Read] shows about a wrong time zone.
func (s *SourceReader) Shift() codecs.Shift { return s.reader.Shift() }
