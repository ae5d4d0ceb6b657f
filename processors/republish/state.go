// Package republish is the stage normalize: it republishes the events of a source to the input, keyed by delivery ID.
// With them go checkpoints and reports, from which package monitor learns what was missed or rejected.
package republish

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/processors/monitor"
	"deliverystat/processors/records"
)

// Config is what the partitions of one source share in one process. processors.NormalizeConfig describes the fields.
type Config struct {
	ReaderConfig
	Events, DeadLetters string // the topics that it writes
	Hasher              kafka.Hasher
	Log                 *slog.Logger
	Metrics             *Metrics
	Now                 func() time.Time
	SourceCheckpoints   func(context.Context) (monitor.SourceCheckpoints, error) // may be nil
	InputPartitions     int32
	SourcesHash         uint64
	Chains              *Chains

	active atomic.Value // the topic ID from which this process has last republished an event
}

// State is one partition of a source during one assignment.
type State struct {
	cfg        *Config
	partition  int32
	reading    kafka.Header // names the profile: the owner of a partition of the input may have another
	running    *epoch
	committing *epoch // being committed, or nil
	spare      *epoch // the last committed one, or nil; a shared pool would mix the sizes of partitions
	accounts   accounts
	current    *Reader
	record     *kafka.Record // of the running callback
	onEvent    func(*input.Decoded, input.Element, counting.Verdict)

	partitions     int32
	topicID        string
	next           int64 // next offset to consume
	checkpointed   int64 // next of the last checkpoint, -1 before the first
	checkpointedAt time.Time
	rewoundFrom    int64   // how far it was consumed before a rewind; 0 once it is there again
	sent           []int64 // as in chain; shared, so it is replaced and not changed
}

// NewState returns the state for one assignment of a partition.
func NewState(cfg *Config) *State {
	n := &State{
		cfg: cfg, running: &epoch{}, current: NewReader(&cfg.ReaderConfig),
		checkpointed: -1, checkpointedAt: cfg.Now(),
		reading: kafka.Header{Key: []byte(replacement.Header), Value: []byte(replacement.Readings{cfg.Source: cfg.Decoder.Reading()}.String())},
	}
	n.current.SelectFields()
	n.current.in.Record.SkipHash = true
	n.onEvent = func(_ *input.Decoded, e input.Element, verdict counting.Verdict) { n.add(n.record, &e, verdict) }
	return n
}

// Recover starts an assigned partition at its offset. It notes if that offset was reset, or records were deleted unread.
func (n *State) Recover(a *exactlyonce.Assignment) error {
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
		n.cfg.Log.Warn("source offset was reset or is no longer valid", "topic", in.Topic, "partition", a.Partition, "offset", in.Start)
	}
	n.running.resumed, n.running.lost, n.rewoundFrom = resumed, in.Lost, in.Goal
	n.sent = n.cfg.Chains.resume(a.Partition, n.cfg.InputPartitions, in, resumed == nil)
	if in.Lost > 0 {
		n.cfg.Log.Error("source records were deleted before they were read", "topic", in.Topic, "partition", a.Partition,
			"records", in.Lost, "retention_end", in.LogStart)
	}
	return nil
}

// Consume is the callback for each record of the source.
func (n *State) Consume(r *kafka.Record) error {
	n.next, n.running.consumed = r.Offset+1, true
	n.accounts.replayed = nil
	if ticket, ok := records.TicketOf(r); ok && ticket.InSource {
		n.accounts.replayed = new(ticket)
	}
	// The source is a former input, from which the tables are rebuilt. Its earlier records have the events that this one retracts.
	if replacement.Is(r.Value) {
		if id := replacement.DeliveryID(r.Value); id != "" {
			n.running.add(id, r, sourceEvent{index: -1}, func(b []byte) []byte { return append(b, r.Value...) })
			return nil
		}
	}
	n.record = r
	n.current.Read(r, n.onEvent)
	for _, doubt := range n.current.in.Trace.Doubts { // among the events, because only a later one resolves a doubt
		n.addDoubt(doubt.DeliveryID, r, records.DoubtHeader(&doubt))
	}
	return nil
}

// addDoubt sends a header about r to the partition of a delivery, because only that knows whether the delivery is affected.
func (n *State) addDoubt(id string, r *kafka.Record, header *kafka.Header) {
	n.running.add(id, r, sourceEvent{index: -1, doubt: header}, func(b []byte) []byte { return b })
	n.running.doubts++
}

// add republishes or rejects one event of r, independently of its other events.
func (n *State) add(r *kafka.Record, e *input.Element, verdict counting.Verdict) {
	n.running.repairs.Count(&n.current.in.Decoded, &verdict)
	replayed := n.accounts.replayed
	ticket := n.account(r, verdict)
	switch {
	case verdict.Reason != "":
		rejected := records.DeadLetterOf(r, verdict, ticket)
		if e.Index >= 0 { // a record of this event alone can be replayed without repeating the others
			rejected.Value = e.Value()
			rejected.Headers = append(slices.Clip(rejected.Headers), indexHeader(e.Index))
		}
		n.running.deadLetters = append(n.running.deadLetters, rejected)
		if m := n.current.in.Decoded.RejectedUpdateIn(n.cfg.Settings.Lifecycle); m.DeliveryID != "" && replayed == nil {
			n.addDoubt(m.DeliveryID, r, records.RejectedHeader(m, n.accounts.clock.Millis(n.current.in.Record.Timestamp, n.cfg.Now)))
		}
	case verdict.Result == counting.Ignored:
		n.running.ignored++
	default:
		event := &n.current.in.Decoded.Event
		n.running.add(event.DeliveryID, r, sourceEvent{occurredAt: event.OccurredAt, index: e.Index, acceptLate: records.HasAcceptLate(r), replayed: replayed},
			func(b []byte) []byte { return input.AppendNative(b, event, n.cfg.Settings.Lifecycle) })
	}
}

func indexHeader(index int) *kafka.Header {
	return &kafka.Header{Key: []byte(records.HeaderSourceIndex), Value: strconv.AppendInt(nil, int64(index), 10)}
}

// Skip advances past offsets that have no record to consume, such as transaction markers.
func (n *State) Skip(_ string, next int64) { n.next = next }

// Cut ends the running epoch, and returns what its transaction must write, or nil if there is nothing.
func (n *State) Cut() exactlyonce.Epoch {
	n.running.checkpoint, n.running.caughtUp = n.dueCheckpoint(), n.caughtUp()
	n.link()
	if !n.running.consumed && n.running.resumed == nil && n.running.checkpoint == nil && n.running.caughtUp == nil {
		n.spare, n.running.events, n.running.bytes, n.running.headers = nil, nil, nil, nil // an idle partition keeps no memory
		return nil
	}
	n.addReports()
	n.committing, n.running, n.spare = n.running, n.spare.recycled(), nil
	return epochWriter{n.committing, n.cfg, n.partition, n.reading}
}

// Committed adds the committed epoch to the metrics, and keeps its memory for a later epoch.
func (n *State) Committed() {
	if n.committing != nil {
		n.cfg.Metrics.add(n.cfg.Source, n.committing, n.cfg.Now())
		n.committing, n.spare = nil, n.committing
	}
}
