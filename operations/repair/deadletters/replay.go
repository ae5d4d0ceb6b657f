package deadletters

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/counting/replacement"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/kafka/syncproducer"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors/republish"
)

// Replay sends dead letters back to their topics in the order in which they are offered. Late
// terminal events are held in memory and sent last, oldest first: such an event evicts its
// delivery as soon as it is applied, so an event sent after it would start the delivery again.
type Replay struct {
	Topics     []string       // the input, and the sources that are republished to it
	AcceptLate bool           // send late events too, marked to be applied
	Decoder    *input.Decoder // of the input
	Lifecycle  *model.Lifecycle
	Sources    map[string]*input.Decoder // by topic
	Client     sarama.Client             // describes the topics
	// Books are the ledgers of the input's partitions. The events that they have settled are skipped:
	// by now they may be late, and would be outstanding again.
	Books []ledger.Book
	// OpenTable is called only if a live event from the future is offered, whose delivery may have closed since.
	OpenTable func(context.Context) (*corrections.Table, error)
	// OpenSchemas is called only if an event of a source from the future is offered. It is nil without a schema registry.
	OpenSchemas func() (republish.Schemas, error)

	// Counts of the offered dead letters, by outcome.
	Sent         int // acknowledged; in a dry run, selected
	Late         int // skipped because AcceptLate is not set
	Settled      int // skipped because an earlier replay has settled them
	Incomplete   int // skipped because the record was truncated
	Elsewhere    int // skipped because the record came from another topic
	Replacements int // skipped because they may be outdated
	Dated        int // skipped because the event time is a record timestamp that cannot be kept
	Closed       int // skipped because they are live events from the future, and a later record has closed the delivery
	Unchecked    int // selected although they are from the future, and such a closing cannot be ruled out

	WhyUnchecked error // for the first of Unchecked

	schemas    republish.Schemas
	schemasErr error // why schemas is not used
	tableErr   error // why closings may be incomplete

	expected map[string]int64    // the latest timestamp of the rejected records, by delivery ID that is yet to be looked up
	closings map[string]*closing // by delivery ID; nil for one without a closing

	obstacle string // for the first of Dated
	policies map[string]*timestampPolicy
	written  []string            // topics of the selected dead letters
	batch    *syncproducer.Batch // nil in a dry run
	terminal []terminalEvent
}

type terminalEvent struct {
	at      int64 // event time
	message *sarama.ProducerMessage
}

// Connect opens the producer. Without it, the replay is a dry run.
func (r *Replay) Connect(ctx context.Context, client kafka.ClientConfig) error {
	partitioner := func(topic string) sarama.Partitioner {
		byKey := client.Hasher.Partitioner()(topic)
		if topic == r.Topics[0] {
			return byKey
		}
		return samePartition{byKey}
	}
	r.batch = &syncproducer.Batch{Client: client, Partitioner: partitioner}
	return r.batch.Connect(ctx, r.Topics[0])
}

// samePartition returns a record of a source to the partition that it came from, because the
// partitioner of the source's producers is unknown. That also keeps the order of the dead letters,
// so the ledger holds their settlement in one range.
type samePartition struct{ sarama.Partitioner }

// Partition implements sarama.Partitioner.
func (s samePartition) Partition(m *sarama.ProducerMessage, n int32) (int32, error) {
	if p, ok := m.Metadata.(int32); ok && p >= 0 && p < n {
		return p, nil
	}
	return s.Partitioner.Partition(m, n)
}

// Offer reports whether l is replayed, and if so buffers it until a batch is full or Close is called.
func (r *Replay) Offer(ctx context.Context, l *Letter) (bool, error) {
	late := l.Reason == model.TooLate
	topic := r.topicOf(l)
	switch {
	case r.isSettled(l):
		r.Settled++
		return false, nil
	case replacement.Is(l.Value):
		r.Replacements++
		return false, nil
	case l.Incomplete != "":
		r.Incomplete++
		return false, nil
	case !slices.Contains(r.Topics, topic):
		r.Elsewhere++
		return false, nil
	case late && !r.AcceptLate:
		r.Late++
		return false, nil
	}
	live, doubt := r.liveFromFuture(ctx, l)
	switch closed, err := r.isClosedSince(ctx, l, live); {
	case err != nil:
		return false, err
	case closed:
		r.Closed++
		return false, nil
	}
	timestamp, possible, err := r.timestamp(l, topic)
	if !possible {
		return false, err
	}
	if len(live) > 0 {
		doubt = cmp.Or(doubt, r.tableErr)
	}
	if doubt != nil {
		r.Unchecked, r.WhyUnchecked = r.Unchecked+1, cmp.Or(r.WhyUnchecked, doubt)
	}
	if !slices.Contains(r.written, topic) {
		r.written = append(r.written, topic)
	}
	if r.batch == nil {
		r.Sent++
		return true, nil
	}
	m := l.message(topic, late)
	if m.Timestamp = timestamp; late {
		var event input.Decoded
		r.Decoder.Decode(l.Record(), &event)
		if event.Outcome == input.IsEvent && r.Lifecycle.Terminal(event.Event.Status) {
			r.terminal = append(r.terminal, terminalEvent{event.Event.OccurredAt, m})
			return true, nil
		}
	}
	return true, r.send(ctx, m)
}

func (r *Replay) topicOf(l *Letter) string { return cmp.Or(l.Source.Topic, r.Topics[0]) }

func (r *Replay) decoderOf(topic string) *input.Decoder { return cmp.Or(r.Sources[topic], r.Decoder) }

func (r *Replay) isSettled(l *Letter) bool {
	ticket, booked := ledger.ParseTicket(l.Rejection)
	return booked && slices.ContainsFunc(r.Books, func(b ledger.Book) bool { return b.Settled(ticket) })
}

// timestamp returns the record timestamp for the replay of l, zero for the present. It is the original one if the
// event time comes from it, or may: the processors can have a profile or a schema that the replay lacks.
func (r *Replay) timestamp(l *Letter, topic string) (at time.Time, possible bool, err error) {
	decoder := r.decoderOf(topic)
	if l.Source.Time.UnixMilli() <= 0 || decoder == nil {
		return at, true, nil
	}
	dated, readable := datedByRecord(decoder, l.Record())
	if !dated && (readable || l.Reason == model.Future) { // only a later timestamp makes a future event valid
		return at, true, nil
	}
	if r.policies == nil {
		r.policies = map[string]*timestampPolicy{}
	}
	if r.policies[topic] == nil {
		if r.policies[topic], err = describeTimestamps(r.Client, topic); err != nil {
			return at, false, err
		}
	}
	obstacle := r.policies[topic].obstacle(l.Source.Time)
	if obstacle == "" {
		return l.Source.Time, true, nil
	}
	if dated {
		r.Dated, r.obstacle = r.Dated+1, cmp.Or(r.obstacle, obstacle)
	}
	return at, !dated, nil
}

// send buffers m, and flushes a full batch.
func (r *Replay) send(ctx context.Context, m *sarama.ProducerMessage) error {
	if r.batch.Add(m); !r.batch.Full() {
		return nil
	}
	return r.flush(ctx)
}

// flush sends the buffered messages and waits for their acknowledgments.
func (r *Replay) flush(ctx context.Context) error {
	err := r.batch.Flush(ctx)
	if r.Sent = r.batch.Sent; err != nil {
		return fmt.Errorf("replaying dead letters: %w", err)
	}
	return nil
}

// Close sends the buffered messages unless err is set, disconnects, and returns the first error.
func (r *Replay) Close(ctx context.Context, err error) error {
	if r.batch == nil {
		return err
	}
	slices.SortStableFunc(r.terminal, func(a, b terminalEvent) int { return cmp.Compare(a.at, b.at) })
	for i := 0; i < len(r.terminal) && err == nil; i++ {
		err = r.send(ctx, r.terminal[i].message)
	}
	if err == nil {
		err = r.flush(ctx)
	}
	r.batch.Close()
	return err
}

// Destinations returns the topics to which dead letters are sent, in the order of Topics.
func (r *Replay) Destinations() []string {
	return slices.DeleteFunc(slices.Clone(r.Topics), func(topic string) bool { return !slices.Contains(r.written, topic) })
}

// LeftOut describes the skipped dead letters; "" if there are none.
func (r *Replay) LeftOut() string {
	var parts []string
	add := func(n int, what string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, what))
		}
	}
	add(r.Settled, "already replayed")
	add(r.Late, "late (deliverystat reconcile --repair corrects their deliveries)")
	add(r.Closed, "from the future whose deliveries have closed since")
	add(r.Replacements, "replacements (deliverystat reread sends those that are still needed)")
	add(r.Incomplete, "truncated because of their size")
	add(r.Elsewhere, "from other topics (list them in --sources)")
	add(r.Dated, "whose event time is the record timestamp, and "+r.obstacle)
	return strings.Join(parts, ", ")
}
