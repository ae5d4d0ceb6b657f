package processors

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/hanging"
	"deliverystat/model"
	"deliverystat/processors/monitor"
	"deliverystat/processors/records"
	"deliverystat/processors/republish"
)

// NormalizeConfig configures the republishing of one source in one process.
type NormalizeConfig struct {
	// Runtime configures the Kafka side; Graph, Callbacks and NewState are set by
	// NewNormalize. Client.Hasher is the key hash of the input of the first
	// stage.
	Runtime  exactlyonce.Config
	Topics   model.Topics
	Source   string // topic
	Settings *counting.Settings
	Decoder  *input.Decoder     // of the records of the source; their keys do not matter
	Schemas  republish.Schemas  // deserializes records that have a schema; nil for none
	Metrics  *republish.Metrics // default: counted and not exported
	Now      func() time.Time
	// SourceCheckpoints returns those of all partitions of the input. It is called when the group's
	// offset was reset or has expired. If it is nil, records that were deleted meanwhile go unnoticed.
	SourceCheckpoints func(context.Context) (monitor.SourceCheckpoints, error)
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
	cfg.Runtime.Graph = NormalizeGraph(&cfg.Topics, cfg.Source)
	cfg.Runtime.ReadableOutputs = []string{cfg.Topics.Events}
	cfg.Runtime.SharedOutput = hanging.Shared{Topic: cfg.Topics.Events, IsOwn: records.IsCopy, Original: records.OriginalInSource}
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
	return &republish.Config{
		ReaderConfig: republish.ReaderConfig{Source: c.Source, Settings: c.Settings, Decoder: c.Decoder, Schemas: c.Schemas},
		Events:       c.Topics.Events, DeadLetters: c.Topics.DeadLetters, Hasher: c.Runtime.Client.Hasher,
		Log: c.Runtime.Logger.With("group", c.Topics.NormalizeGroup(c.Source)), Metrics: c.Metrics, Now: c.Now,
		InputPartitions: c.InputPartitions, SourcesHash: c.SourcesHash, Chains: cmp.Or(c.chains, &republish.Chains{}),
		SourceCheckpoints: c.SourceCheckpoints,
	}
}

// NewSourceMetrics registers the metrics of the sources with reg, which may be nil. Dead letters are added to
// those of the first stage in counted, because both are in the same topic.
func NewSourceMetrics(reg prometheus.Registerer, sources []string, counted *Metrics) *republish.Metrics {
	return republish.NewMetrics(reg, sources, delayBuckets(), counted.deadLetters, counted.repairs.add)
}
