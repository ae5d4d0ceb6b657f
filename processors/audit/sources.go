package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// patience is how long a source that is behind may stand still, and a schema registry may take.
// It covers the default session timeout, after which the partitions of a dead replica move.
const patience = 40 * time.Second

// consumed says which events of the sources have to be in the table, or on their way in the input.
// It must be determined before the position of the table.
type consumed struct {
	parts         []sourcePartition
	faults, notes []string
}

type sourcePartition struct {
	topic      string
	id         int32
	start, end int64
}

// consumedSources finds how far the sources are consumed.
func (s *Source) consumedSources(ctx context.Context) (*consumed, error) {
	wait := patience
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/time.Duration(4*max(1, len(s.Sources))))
	}
	c := &consumed{}
	for _, topic := range slices.Sorted(maps.Keys(s.Sources)) {
		err := s.consumedSource(ctx, topic, wait, c)
		switch _, missing := errors.AsType[*kafka.TopicError](err); {
		case missing:
			c.faults = append(c.faults, "source "+topic+" does not exist")
		case forbidden(err):
			c.notes = append(c.notes, fmt.Sprintf("not compared: source %s: %v", topic, err))
		case err != nil:
			return nil, err
		}
	}
	return c, nil
}

func forbidden(err error) bool {
	return errors.Is(err, sarama.ErrTopicAuthorizationFailed) || errors.Is(err, sarama.ErrGroupAuthorizationFailed)
}

// consumedSource adds the partitions of one source to c. One that advances is compared up to its
// committed offset. One that does not is compared to its end: its events are not on their way.
func (s *Source) consumedSource(ctx context.Context, topic string, wait time.Duration, c *consumed) error {
	identity, err := kafka.DescribeTopic(s.Client, topic)
	if err != nil {
		return err
	}
	parts, ids := make([]sourcePartition, identity.Partitions), make([]int32, identity.Partitions)
	for p := range int32(identity.Partitions) {
		parts[p], ids[p] = sourcePartition{topic: topic, id: p}, p
		if parts[p].start, parts[p].end, err = s.log(topic, p).VisibleBounds(ctx, 0); err != nil {
			return err
		}
	}
	first, err := s.CommittedOffsets(topic, ids)
	now := first
	stands := func(p sourcePartition) bool {
		return max(now[p.id], p.start) < p.end && now[p.id] <= max(first[p.id], p.start)
	}
	for began := time.Now(); err == nil && slices.ContainsFunc(parts, stands) && time.Since(began) < wait; {
		if err = kafka.Pause(ctx, pause); err == nil {
			now, err = s.CommittedOffsets(topic, ids)
		}
	}
	if err != nil {
		return err
	}
	for _, p := range parts {
		switch at := max(now[p.id], p.start); {
		case stands(p):
			c.notes = append(c.notes, fmt.Sprintf("not consumed: %s/%d has been stalled at offset %d of %d for %v", topic, p.id, at, p.end, wait.Round(time.Second)))
		case at < p.end:
			c.notes = append(c.notes, fmt.Sprintf("not compared: offsets %d to %d of %s/%d, which are being consumed", at, p.end-1, topic, p.id))
			p.end = at
		}
		if p.start > 0 {
			c.notes = append(c.notes, fmt.Sprintf("partly compared: %s/%d starts at offset %d", topic, p.id, p.start))
		}
		c.parts = append(c.parts, p)
	}
	return nil
}

// CommittedOffsets returns the offsets of a source's group, -1 where there is none.
func (s *Source) CommittedOffsets(topic string, partitions []int32) ([]int64, error) {
	group := s.Topics.NormalizeGroup(topic)
	admin, err := sarama.NewClusterAdminFromClient(s.Client) // not closed: that would close the client
	if err != nil {
		return nil, fmt.Errorf("fetching the offsets of %s: %w", group, err)
	}
	response, err := admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: partitions})
	offsets := slices.Repeat([]int64{-1}, len(partitions))
	if errors.Is(err, sarama.ErrGroupIDNotFound) {
		return offsets, nil
	}
	if err != nil {
		return nil, fmt.Errorf("fetching the offsets of %s: %w", group, err)
	}
	for _, p := range partitions {
		if block := response.GetBlock(topic, p); block != nil && errors.Is(block.Err, sarama.ErrNoError) {
			offsets[p] = block.Offset
		}
	}
	return offsets, nil
}

// compareSources looks up each consumed event of the sources in the table.
func (s *Source) compareSources(ctx context.Context, x *effects, c *consumed) error {
	x.faults, x.notes = append(x.faults, c.faults...), append(x.notes, c.notes...)
	settings := x.rows.Settings[0]
	decoders, err := s.sourceDecoders(settings)
	if err != nil {
		return err
	}
	return inParallel(ctx, len(c.parts), func(ctx context.Context, i int) error {
		p := c.parts[i]
		for r, err := range kafka.Records(ctx, s.Client, p.topic, p.id, p.start, p.end) {
			if err == nil {
				err = s.decodeSource(ctx, decoders[p.topic], r, func(d *codecs.Decoded, _ func() *codecs.Record) (err error) {
					switch verdict := settings.ValidateEvent(d, processors.RecordTime(r.Timestamp), false); {
					case verdict.Reason == codecs.Unreadable && s.Schemas == nil && strings.HasPrefix(string(r.Value), "\x00"):
						x.count(needsRegistry, placeOf(r, ""))
					case verdict.Reason != "":
						x.count(rejected, placeOf(r, verdict.Reason))
					case verdict.Result == processors.Applied:
						_, err = x.look(&d.Event, placeOf(r, ""), x.home(d.Event.DeliveryID), false)
					}
					return err
				})
			}
			if err != nil {
				return fmt.Errorf("reading %s/%d: %w", p.topic, p.id, err)
			}
		}
		return nil
	})
}

func (s *Source) sourceDecoders(settings *processors.Settings) (map[string]*codecs.Decoder, error) {
	decoders := map[string]*codecs.Decoder{}
	for topic, profile := range s.Sources {
		d, err := profile.NewSourceDecoder(cmp.Or(s.SourceFormat, settings.EventsFormat), settings.Lifecycle)
		if err != nil {
			return nil, fmt.Errorf("reading source %s: %w", topic, err)
		}
		decoders[topic] = d.AnyKey()
	}
	return decoders, nil
}

// decodeSource decodes a record of a source as the processors do, and calls each for its events.
// value returns the bytes of that event alone.
func (s *Source) decodeSource(ctx context.Context, decoder *codecs.Decoder, r *kafka.Record, each func(d *codecs.Decoded, alone func() *codecs.Record) error) (err error) {
	rec := record(r)
	if s.Schemas != nil {
		if err := s.awaitSchemas(ctx, r); err != nil {
			return err
		}
		if reason, detail := processors.OpenRecord(s.Schemas, r, rec); reason != "" {
			return each(&codecs.Decoded{Outcome: codecs.IsRefused, Reason: reason, Detail: detail}, func() *codecs.Record { return rec })
		}
	}
	var d codecs.Decoded
	decoder.DecodeAll(rec, &d, func(e codecs.Element) {
		err = cmp.Or(err, each(&d, func() *codecs.Record {
			alone := *rec
			alone.Value = e.Value()
			return &alone
		}))
	})
	return err
}

func (s *Source) awaitSchemas(ctx context.Context, r *kafka.Record) error {
	wait := s.Schemas.Missing(r)
	if wait == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for ; wait != nil; wait = s.Schemas.Missing(r) {
		if wait(ctx); ctx.Err() != nil {
			return fmt.Errorf("waiting for the schema registry at offset %d: %w", r.Offset, ctx.Err())
		}
	}
	return nil
}
