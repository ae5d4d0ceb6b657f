package processors

import (
	"cmp"
	"errors"
	"log/slog"
	"sync"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/hanging"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// LatestDeliveryConfig configures the first stage of one process.
type LatestDeliveryConfig struct {
	// Runtime configures the Kafka side; Graph, Callbacks and NewState are set by
	// NewLatestDelivery.
	Runtime  exactlyonce.Config
	Topics   model.Topics
	Settings *counting.Settings
	Decoder  *input.Decoder
	Metrics  *Metrics // default: counted and not exported
	Sources  []string // topics that [NewNormalize] republishes to the input, if any
	// SourcesHash identifies Sources and their profiles, so that processors that differ in them are
	// noticed. 0 is not compared.
	SourcesHash uint64
	// SourceDecoders are those of Sources, by topic. If one reads differently than before, responses warn until
	// deliverystat reread has run.
	SourceDecoders map[string]*input.Decoder

	// Forwarding, if not nil, lets events with the wrong key or partition be forwarded instead of rejected.
	Forwarding Forwarding

	// AcceptNewMeaning allows tables that were written with other settings.
	AcceptNewMeaning bool
	// Rollout lets the process work on a table with other settings, and change them while other processors run.
	// Additions then need no AcceptNewMeaning. Without it, all other processors must be stopped for a change.
	Rollout *Rollout

	AuditEvery        time.Duration    // how often the rows of each partition are recounted; 0 is never
	FullTallyEvery    time.Duration    // default 6h: a quarter of the retention of the tallies
	DeletesPerEpoch   int              // maximum tombstones per partition, and as many again for each 5,000 changed rows; default 5,000
	SummariesPerEpoch int              // the same for summaries of abandoned deliveries, each of which may read a row; default 500
	CachedRows        int              // rows of live deliveries kept in memory by a process that owns every partition; default 400,000, which is about 100 MB; an eighth of that while twice as many are live
	Now               func() time.Time // for audits, repeated tallies and metrics; default time.Now

	drifts *sync.Map     // by partition, the result of an audit that has ended an attempt, for the next attempt
	sole   *soleDecision // shared by all partitions of the process
}

const defaultDeletesPerEpoch = 5_000

func (c *LatestDeliveryConfig) complete() error {
	var errs []error
	if c.Settings == nil {
		errs = append(errs, errors.New("latest-delivery: Settings are required"))
	}
	if c.Decoder == nil {
		errs = append(errs, errors.New("latest-delivery: Decoder is required"))
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	c.Runtime.Logger = cmp.Or(c.Runtime.Logger, slog.New(slog.DiscardHandler))
	if c.Metrics == nil {
		c.Metrics = NewMetrics(nil, c.Settings.Lifecycle)
	}
	c.FullTallyEvery = cmp.Or(c.FullTallyEvery, 6*time.Hour)
	c.DeletesPerEpoch = cmp.Or(c.DeletesPerEpoch, defaultDeletesPerEpoch)
	c.SummariesPerEpoch = cmp.Or(c.SummariesPerEpoch, 500)
	c.CachedRows = cmp.Or(c.CachedRows, 400_000)
	if c.Now == nil {
		c.Now = time.Now //nolint:forbidigo // for repeated tallies and for metrics, not for decisions
	}
	c.drifts = cmp.Or(c.drifts, &sync.Map{})
	c.sole = &soleDecision{}
	return nil
}

// NewLatestDelivery returns the first stage, which runs the callbacks of latestdelivery.go in transactions.
// It writes one row per delivery, and one tally per epoch and partition. Its Run returns a *SettingsError if the table was
// written with other settings that it cannot use.
func NewLatestDelivery(cfg LatestDeliveryConfig) (*exactlyonce.Runtime, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	cfg.Runtime.Graph = LatestDeliveryGraph(&cfg.Topics)
	cfg.Runtime.SideTable = cfg.Topics.Endings
	cfg.Runtime.ReadableOutputs = []string{cfg.Topics.Tallies, cfg.Topics.Events}
	cfg.Runtime.FencedOutput = cfg.Topics.Tallies
	cfg.Runtime.SharedOutput = hanging.Shared{Topic: cfg.Topics.Events, IsOwn: records.IsCopy}
	cfg.Runtime.Callbacks = map[string]exactlyonce.Callback{cfg.Topics.Events: exactlyonce.CallbackOf((*deliveryState).consume)}
	for _, source := range cfg.Sources {
		cfg.Runtime.InputWriters = append(cfg.Runtime.InputWriters, cfg.Topics.NormalizeGroup(source))
	}
	cfg.Runtime.WaitedUpstream = records.IsCopy
	cfg.Runtime.PartitionsAdded = func(was, is int) error {
		return &model.PartitionsError{Input: cfg.Topics.Events, Was: was, Is: is}
	}
	cfg.Runtime.NewState = func(int32) exactlyonce.State { return newDeliveryState(&cfg) }
	return exactlyonce.New(cfg.Runtime)
}
