package deadletters

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/domain/ledger"
	"deliverystat/internal/kafkaio/syncproducer"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
)

// Bounds of what is sent at once.
const (
	atOnceRecords = 500
	atOnceBytes   = 4 << 20
)

// Replay sends letters back to where they came from, in the order in which they
// are offered, but for late events that end a delivery: those go last, the oldest
// first. Such an end is forgotten as soon as it is applied, and what came after it
// would begin the delivery anew. They are kept in memory until then.
type Replay struct {
	Topics     []string        // the input, and the sources that are republished to it
	AcceptLate bool            // send late events too, marked to be applied
	Decoder    *codecs.Decoder // of the input
	Lifecycle  *codecs.Lifecycle
	// Books are those of the input's partitions. The events that they have settled are left out:
	// by now they may be late, and would be outstanding again.
	Books []ledger.Book

	// What became of the letters that were offered.
	Sent       int // acknowledged; with no producer: chosen
	Late       int // left out for want of AcceptLate
	Settled    int // left out since an earlier replay has settled them
	Incomplete int // left out since not all of the record was kept
	Elsewhere  int // left out since the record was of another topic

	producer *syncproducer.Producer
	pending  []*sarama.ProducerMessage
	size     int
	ends     []end
}

// end is a late event that ends a delivery.
type end struct {
	at      int64 // event time
	message *sarama.ProducerMessage
}

// Connect prepares to send; without it nothing is sent.
func (r *Replay) Connect(client kafka.ClientConfig) (err error) {
	partitioner := func(topic string) sarama.Partitioner {
		byKey := client.Hasher.Partitioner()(topic)
		if topic == r.Topics[0] {
			return byKey
		}
		return samePartition{byKey}
	}
	r.producer, err = syncproducer.Open(client.Brokers, client.Sarama(), syncproducer.Options{
		Partitioner: partitioner, Retries: 20, Idempotent: true, MaxRecordBytes: exactlyonce.MaxRecordBytes + 4096,
	})
	return err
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

// Offer takes the next letter, and reports whether it is one to send. It keeps
// it until enough of them can be sent together; see Close.
func (r *Replay) Offer(ctx context.Context, l *Letter) (bool, error) {
	late := l.Reason == codecs.TooLate
	topic := l.Source.Topic
	if topic == "" {
		topic = r.Topics[0]
	}
	ticket, booked := ledger.ParseTicket(l.Rejection)
	switch {
	case booked && slices.ContainsFunc(r.Books, func(b ledger.Book) bool { return b.Settled(ticket) }):
		r.Settled++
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
	case r.producer == nil:
		r.Sent++
		return true, nil
	}
	m := l.message(topic, late)
	if late {
		var event codecs.Decoded
		r.Decoder.Decode(l.Record(), &event)
		if event.Outcome == codecs.IsEvent && r.Lifecycle.Terminal(event.Event.Status) {
			r.ends = append(r.ends, end{event.Event.OccurredAt, m})
			return true, nil
		}
	}
	return true, r.send(ctx, m)
}

// send takes the next message. It is sent when there are enough for it.
func (r *Replay) send(ctx context.Context, m *sarama.ProducerMessage) error {
	r.pending = append(r.pending, m)
	r.size += m.Key.Length()
	if m.Value != nil {
		r.size += m.Value.Length()
	}
	if len(r.pending) < atOnceRecords && r.size < atOnceBytes {
		return nil
	}
	return r.flush(ctx)
}

// flush sends what is pending and waits until it is acknowledged.
func (r *Replay) flush(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	acknowledged, err := r.producer.Send(r.pending)
	if r.Sent += acknowledged; err != nil {
		return fmt.Errorf("replaying dead letters: %w", err)
	}
	r.pending, r.size = r.pending[:0], 0
	return nil
}

// Close sends what is pending, unless err says that something has failed, and
// disconnects. It returns what failed first.
func (r *Replay) Close(ctx context.Context, err error) error {
	if r.producer == nil {
		return err
	}
	slices.SortStableFunc(r.ends, func(a, b end) int { return cmp.Compare(a.at, b.at) })
	for i := 0; i < len(r.ends) && err == nil; i++ {
		err = r.send(ctx, r.ends[i].message)
	}
	if err == nil {
		err = r.flush(ctx)
	}
	r.producer.Close()
	return err
}

// LeftOut describes what was not sent; "" if everything was.
func (r *Replay) LeftOut() string {
	var parts []string
	say := func(n int, what string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, what))
		}
	}
	say(r.Settled, "already replayed")
	say(r.Late, "late (deliverystat reconcile --apply corrects their deliveries)")
	say(r.Incomplete, "truncated because of their size")
	say(r.Elsewhere, "from other topics (list them in --sources)")
	return strings.Join(parts, ", ")
}
