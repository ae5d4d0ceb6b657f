package processors

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/domain/counting"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
)

// The headers of a republished event name the record of the source that it came from. Dead
// letters of later stages keep them.
const (
	HeaderSourceTopic     = "deliverystat.source.topic"
	HeaderSourcePartition = "deliverystat.source.partition"
	HeaderSourceOffset    = "deliverystat.source.offset"
	// HeaderSourceIndex is the place of the event among those of its record, from 0. Only
	// events of records that hold several have it, and their dead letters.
	HeaderSourceIndex = "deliverystat.source.index"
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

	chains *chains // shared by all partitions of the process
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
	if cfg.Runtime.Client.Hasher == "" {
		cfg.Runtime.Client.Hasher = kafka.Murmur2
	}
	if cfg.Runtime.Logger == nil {
		cfg.Runtime.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Metrics == nil {
		cfg.Metrics = NewSourceMetrics(nil, []string{cfg.Source}, NewMetrics(nil, cfg.Settings.Lifecycle))
	}
	if cfg.Now == nil {
		cfg.Now = time.Now //nolint:forbidigo // for the delay metric and checkpoints, not for decisions
	}
	if cfg.Runtime.MaxEpochEvents == 0 {
		cfg.Runtime.MaxEpochEvents = sourceEpochEvents
	}
	cfg.Runtime.Graph = cfg.Topics.Normalize(cfg.Source)
	cfg.Runtime.Callbacks = map[string]exactlyonce.Callback{cfg.Source: exactlyonce.CallbackOf((*normalizeState).consume)}
	active := &atomic.Value{}
	cfg.chains = &chains{}
	cfg.Runtime.NewState = func(int32) exactlyonce.State { return newNormalizeState(&cfg, active) }
	if cfg.Schemas != nil {
		cfg.Runtime.Missing = cfg.Schemas.Missing
	}
	return exactlyonce.New(cfg.Runtime)
}

// normalizeState is one partition of a source during one assignment.
type normalizeState struct {
	cfg        *NormalizeConfig
	log        *slog.Logger
	partition  int32
	running    *sourceEpoch
	committing *sourceEpoch // being committed, or nil
	spare      *sourceEpoch // the last committed one, or nil; a shared pool would mix the sizes of partitions
	accounts   sourceAccounts
	current    SourceReader
	record     *kafka.Record // of the running callback
	onEvent    func(*codecs.Decoded, codecs.Element, Verdict)

	partitions     int32
	topicID        string
	next           int64 // next offset to consume
	checkpointed   int64 // next of the last checkpoint, -1 before the first
	checkpointedAt time.Time
	rewoundFrom    int64         // how far it was consumed before a rewind; 0 once it is there again
	sent           []int64       // as in chain; shared, so it is replaced and not changed
	active         *atomic.Value // the topic ID from which this process has last republished an event
}

func newNormalizeState(cfg *NormalizeConfig, active *atomic.Value) *normalizeState {
	n := &normalizeState{
		cfg: cfg, log: cfg.Runtime.Logger.With("group", cfg.Topics.NormalizeGroup(cfg.Source)), running: &sourceEpoch{},
		checkpointed: -1, checkpointedAt: cfg.Now(), active: active,
	}
	n.current.start(cfg)
	n.current.selectFields()
	n.current.record.SkipHash = true
	n.onEvent = func(_ *codecs.Decoded, e codecs.Element, v Verdict) {
		n.add(n.record, &e, counting.Verdict{Result: counting.Result(v.Result), Reason: v.Reason, Detail: v.Detail})
	}
	return n
}

// Recover implements exactlyonce.State.
func (n *normalizeState) Recover(a *exactlyonce.Assignment) error {
	n.partition = a.Partition
	in := a.Inputs[0]
	n.topicID, n.next, n.partitions = in.TopicID, in.Start, a.Partitions
	// With another profile the same offsets would get other numbers, so no two assignments share a series.
	n.accounts.log = fmt.Sprint(in.TopicID, "/", a.Partition, "/", n.cfg.Now().UnixNano())
	resumed, err := n.resume(a)
	if err != nil {
		return err
	}
	if resumed != nil {
		n.log.Warn("source offset was reset or is no longer valid", "topic", in.Topic, "partition", a.Partition, "offset", in.Start)
	}
	n.running.resumed, n.running.lost, n.rewoundFrom = resumed, in.Lost, in.Goal
	n.sent = n.cfg.chains.resume(a.Partition, n.cfg.InputPartitions, in, resumed == nil)
	if in.Lost > 0 {
		n.log.Error("source records were deleted before they were read", "topic", in.Topic, "partition", a.Partition,
			"records", in.Lost, "retention_end", in.LogStart)
	}
	return nil
}

// consume is the callback for each record of the source.
func (n *normalizeState) consume(r *kafka.Record) error {
	n.next, n.running.consumed = r.Offset+1, true
	n.accounts.replayed = nil
	if ticket, ok := ticketOf(r); ok && ticket.InSource {
		n.accounts.replayed = new(ticket)
	}
	n.record = r
	n.current.Read(r, n.onEvent)
	return nil
}

// add republishes or rejects one event of r, independently of its other events.
func (n *normalizeState) add(r *kafka.Record, e *codecs.Element, verdict counting.Verdict) {
	n.running.repairs.count(&n.current.decoded, &verdict)
	replayed := n.accounts.replayed
	ticket := n.account(r, verdict)
	switch {
	case verdict.Reason != "":
		rejected := deadLetterOf(r, verdict, ticket)
		if e.Index >= 0 { // a record of this event alone can be replayed without repeating the others
			rejected.value = e.Value()
			rejected.headers = append(slices.Clip(rejected.headers), indexHeader(e.Index))
		}
		n.running.deadLetters = append(n.running.deadLetters, rejected)
	case verdict.Result == counting.Ignored:
		n.running.ignored++
	default:
		n.running.add(&n.current.decoded.Event, n.cfg.Settings.Lifecycle, r, e.Index, hasAcceptLate(r), replayed)
	}
}

func indexHeader(index int) *kafka.Header {
	return &kafka.Header{Key: []byte(HeaderSourceIndex), Value: strconv.AppendInt(nil, int64(index), 10)}
}

// Skip implements exactlyonce.State.
func (n *normalizeState) Skip(_ string, next int64) { n.next = next }

// Cut implements exactlyonce.State.
func (n *normalizeState) Cut() exactlyonce.Epoch {
	n.running.checkpoint, n.running.caughtUp = n.dueCheckpoint(), n.caughtUp()
	n.link()
	if !n.running.consumed && n.running.resumed == nil && n.running.checkpoint == nil && n.running.caughtUp == nil {
		n.spare, n.running.events, n.running.bytes, n.running.headers = nil, nil, nil, nil // an idle partition keeps no memory
		return nil
	}
	n.addReports()
	n.committing, n.running, n.spare = n.running, n.spare.recycled(), nil
	return normalizeEpoch{n.committing, n.cfg, n.partition}
}

// Committed implements exactlyonce.State.
func (n *normalizeState) Committed() {
	if n.committing != nil {
		n.cfg.Metrics.add(n.cfg.Source, n.committing, n.cfg.Now())
		n.committing, n.spare = nil, n.committing
	}
}
