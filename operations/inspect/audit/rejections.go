package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// Rejection is a rejected record of a delivery outside of the part of the input that was replayed:
// in another partition, in a source, or deleted by retention.
type Rejection struct {
	Topic     string
	Partition int32
	Step
	Applied bool // the table reflects the event all the same: it was sent again
}

// rejectionSearch collects the rejections of one delivery.
type rejectionSearch struct {
	*Source
	x          *DeliveryReport
	partitions int32 // of the input
	decoders   map[string]*input.Decoder

	mu    sync.Mutex
	found map[place]Rejection // a record that was read twice has two dead letters
}

// findRejections reads the dead letters, which are few and outlive the input. The permissions of
// the service do not include reading them; then it searches the input and the sources.
func (s *Source) findRejections(ctx context.Context, x *DeliveryReport, partitions int32) error {
	decoders, err := s.sourceDecoders(x.settings)
	if err != nil {
		return err
	}
	f := &rejectionSearch{Source: s, x: x, partitions: partitions, decoders: decoders, found: map[place]Rejection{}}
	search := func(topic string, visit func(context.Context, *kafka.Record) error) bool {
		err := s.scan(ctx, topic, visit)
		if err != nil { // the rest of the explanation is still of use
			x.Notes = append(x.Notes, fmt.Sprintf("failed to search %s for rejected events: %v", topic, err))
		}
		return err == nil
	}
	if !search(s.Topics.DeadLetters, f.deadLetter) {
		for _, topic := range append(slices.Sorted(maps.Keys(decoders)), x.Topic) {
			search(topic, func(ctx context.Context, r *kafka.Record) error { return f.record(ctx, r, counting.Verdict{}) })
		}
	}
	x.Rejections = slices.SortedFunc(maps.Values(f.found), func(a, b Rejection) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset), cmp.Compare(a.Reason, b.Reason))
	})
	return nil
}

// scan visits all committed records of a topic, several partitions at a time.
func (s *Source) scan(ctx context.Context, topic string, visit func(context.Context, *kafka.Record) error) error {
	identity, err := kafka.DescribeTopic(s.Client, topic)
	if err != nil {
		return err
	}
	return inParallel(ctx, identity.Partitions, func(ctx context.Context, p int) error {
		_, err := kafka.ReadLog(ctx, s.log(topic, int32(p)), 0, func(r *kafka.Record) error { return visit(ctx, r) }, nil)
		return err
	})
}

// deadLetter examines the record that a dead letter holds.
func (f *rejectionSearch) deadLetter(ctx context.Context, letter *kafka.Record) error {
	number := func(header string) int64 {
		n, _ := strconv.ParseInt(string(table.Header(letter, header)), 10, 64) // the processors wrote a number
		return n
	}
	r := *letter
	r.Topic, r.Partition, r.Offset = string(table.Header(letter, records.HeaderTopic)), int32(number(records.HeaderPartition)), number(records.HeaderOffset)
	r.Timestamp = time.UnixMilli(number(records.HeaderTimestamp))
	return f.record(ctx, &r, counting.Verdict{
		Reason: model.Reason(table.Header(letter, records.HeaderReason)), Detail: string(table.Header(letter, records.HeaderMessage)),
	})
}

// record collects r if it is a rejected record of the delivery. known is the verdict of its dead letter, if any.
func (f *rejectionSearch) record(ctx context.Context, r *kafka.Record, known counting.Verdict) error {
	x, recorded := f.x, counting.RecordTime(r.Timestamp)
	if r.Topic == x.Topic && known.Reason == "" {
		if x.forwarded.has(r) {
			return nil
		}
		var d input.Decoded
		x.decoder.Decode(table.Record(r), &d)
		if known = x.settings.ValidateEvent(&d, recorded, records.Misplaced(x.settings, r, &d, f.partitions)); known.Reason == "" {
			return nil
		}
	}
	if r.Topic == x.Topic && r.Partition == x.Partition &&
		slices.ContainsFunc(x.Steps, func(s Step) bool { return s.Offset == r.Offset && s.Reason == known.Reason }) {
		return nil
	}
	decoder := cmp.Or(f.decoders[r.Topic], x.decoder.AnyKey())
	return f.decodeSource(ctx, decoder, r, func(d *input.Decoded, alone func() *input.Record) error {
		stated := d.Event
		verdict := cmp.Or(known, x.settings.ValidateEvent(d, recorded, false))
		if verdict.Reason == "" {
			return nil
		}
		found := Rejection{Topic: r.Topic, Partition: r.Partition, Step: Step{
			Offset: r.Offset, What: Rejected, Why: verdict.Detail, Own: true, Origin: originOf(r), Recorded: recorded, Reason: verdict.Reason,
		}}
		id := string(r.Key)
		if d.Outcome == input.IsEvent {
			id, found.Event = stated.DeliveryID, &stated
			// A closing that was rejected as future counts at the limit after reread, and at its own time after a replay.
			found.Applied = reflects(x.settings, x.tableRow, x.tableEnding, &stated) ||
				d.StatedAt != 0 && reflects(x.settings, x.tableRow, x.tableEnding, &d.Event)
		} else if named, ok := decoder.DeliveryIDOf(alone()); ok {
			id = named
		}
		if id == x.ID {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.found[placeOf(r, verdict.Reason)] = found
		}
		return nil
	})
}
