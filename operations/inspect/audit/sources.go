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

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/kafka/sourceprogress"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/republish"
)

// stallTimeout is how long a lagging source may be stalled, and a schema registry may take.
// It covers the default session timeout, after which the partitions of a dead replica move.
const stallTimeout = 40 * time.Second

// consumed says which events of the sources have to be in the table, or in flight in the input.
// It must be determined before the position of the table.
type consumed struct {
	parts         []sourcePartition
	faults, notes []string
	remedy        Remedy
}

type sourcePartition struct {
	topic string
	id    int32
	sourceprogress.Range
}

func (s *Source) consumedSources(ctx context.Context) (*consumed, error) {
	wait := stallTimeout
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/time.Duration(4*max(1, len(s.Sources))))
	}
	c := &consumed{}
	for _, topic := range slices.Sorted(maps.Keys(s.Sources)) {
		err := s.consumedSource(ctx, topic, wait, c)
		switch _, missing := errors.AsType[*kafka.TopicError](err); {
		case missing:
			c.faults = append(c.faults, "source "+topic+" does not exist")
			c.remedy = CheckSources
		case kafka.Forbidden(err):
			c.notes = append(c.notes, fmt.Sprintf("not compared: source %s: %v", topic, err))
		case err != nil:
			return nil, err
		}
	}
	return c, nil
}

// consumedSource adds the partitions of one source to c. One that advances is compared up to its
// committed offset. A stalled one is compared to its end, because its events are not in flight.
func (s *Source) consumedSource(ctx context.Context, topic string, wait time.Duration, c *consumed) error {
	identity, ranges, err := s.progress(topic).Ranges(ctx)
	if err != nil {
		return err
	}
	first, err := committed(s.progress(topic), identity)
	if err != nil {
		return err
	}
	var now []int64
	stalled := func(p int) bool { return ranges[p].Lag(now[p]) >= max(1, ranges[p].Lag(first[p])) }
	_, err = sourceprogress.Wait{Timeout: wait}.Until(ctx, func() (remaining int64, err error) {
		if now, err = committed(s.progress(topic), identity); err != nil {
			return 0, err
		}
		for p := range ranges {
			if stalled(p) {
				remaining++
			}
		}
		return remaining, nil
	})
	if err != nil {
		return err
	}
	for p, r := range ranges {
		switch at := max(now[p], r.Start); {
		case stalled(p):
			c.notes = append(c.notes, fmt.Sprintf("not consumed: %s/%d has been stalled at offset %d of %d for %v", topic, p, at, r.End, wait.Round(time.Second)))
			c.remedy = CheckSources
		case at < r.End:
			c.notes = append(c.notes, fmt.Sprintf("not compared: offsets %d to %d of %s/%d, which are being consumed", at, r.End-1, topic, p))
			r.End = at
		}
		if r.Start > 0 {
			c.notes = append(c.notes, fmt.Sprintf("partly compared: %s/%d starts at offset %d", topic, p, r.Start))
		}
		c.parts = append(c.parts, sourcePartition{topic, int32(p), r})
	}
	return nil
}

func (s *Source) progress(topic string) sourceprogress.Reader {
	return sourceprogress.Reader{Client: s.Client, Topic: topic, Group: s.Topics.NormalizeGroup(topic)}
}

func committed(source sourceprogress.Reader, topic kafka.TopicIdentity) ([]int64, error) {
	offsets, err := source.Committed(topic)
	if err != nil {
		return nil, fmt.Errorf("fetching the offsets of %s: %w", source.Group, err)
	}
	return offsets, nil
}

// compareSources looks up each consumed event of the sources in the table.
func (s *Source) compareSources(ctx context.Context, x *effects, c *consumed) error {
	x.faults, x.notes = append(x.faults, c.faults...), append(x.notes, c.notes...)
	x.remedy = c.remedy
	// A source is read with the rules of the processor's release, from an offset that no checkpoint row records.
	settings, wasStrict := new(*x.rows.Settings[0]), hasLacked(x.rows.tables[0].Checkpoint, counting.FutureClosings)
	settings.Lacks &^= counting.FutureClosings
	return s.readSources(ctx, settings, c, func(r *kafka.Record, d *input.Decoded) (err error) {
		switch verdict := settings.ValidateEvent(d, counting.RecordTime(r.Timestamp), false); {
		case verdict.Reason == model.Unreadable && s.Schemas == nil && strings.HasPrefix(string(r.Value), "\x00"):
			x.count(needsRegistry, placeOf(r, ""))
		case verdict.Reason != "":
			x.count(rejected, placeOf(r, verdict.Reason))
		case d.StatedAt != 0 && wasStrict:
			_, err = x.lookUp(&d.Event, placeOf(r, model.Future), x.home(d.Event.DeliveryID), false)
		case verdict.Result == counting.Applied:
			_, err = x.lookUp(&d.Event, placeOf(r, ""), x.home(d.Event.DeliveryID), false)
		}
		return err
	})
}

// hasLacked reports whether a partition has had settings without an added rule.
func hasLacked(row *model.CheckpointRow, rule counting.AddedRules) bool {
	if row == nil {
		return false
	}
	entries, _ := row.NumberedSettings() // reading the rows has checked them
	return slices.ContainsFunc(append(entries, model.NumberedSettings{Values: row.Settings}), func(e model.NumberedSettings) bool {
		return counting.LacksRule(e.Values, rule)
	})
}

// readSources decodes the consumed records of the sources, several partitions at a time.
func (s *Source) readSources(ctx context.Context, settings *counting.Settings, c *consumed, visit func(*kafka.Record, *input.Decoded) error) error {
	decoders, err := s.sourceDecoders(settings)
	if err != nil {
		return err
	}
	return inParallel(ctx, len(c.parts), func(ctx context.Context, i int) error {
		p := c.parts[i]
		for r, err := range kafka.Records(ctx, s.Client, p.topic, p.id, p.Start, p.End) {
			if err == nil {
				err = s.decodeSource(ctx, decoders[p.topic], r, func(d *input.Decoded, _ func() *input.Record) error { return visit(r, d) })
			}
			if err != nil {
				return fmt.Errorf("reading %s/%d: %w", p.topic, p.id, err)
			}
		}
		return nil
	})
}

func (s *Source) sourceDecoders(settings *counting.Settings) (map[string]*input.Decoder, error) {
	decoders := map[string]*input.Decoder{}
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
// alone returns a record with only that event.
func (s *Source) decodeSource(ctx context.Context, decoder *input.Decoder, r *kafka.Record, each func(d *input.Decoded, alone func() *input.Record) error) (err error) {
	rec := table.Record(r)
	if s.Schemas != nil {
		if err := s.awaitSchemas(ctx, r); err != nil {
			return err
		}
		if reason, detail := republish.OpenRecord(s.Schemas, r, rec); reason != "" {
			return each(&input.Decoded{Outcome: input.IsRejected, Reason: reason, Detail: detail}, func() *input.Record { return rec })
		}
	}
	var d input.Decoded
	decoder.DecodeAll(rec, &d, func(e input.Element) {
		err = cmp.Or(err, each(&d, func() *input.Record {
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
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	for ; wait != nil; wait = s.Schemas.Missing(r) {
		if wait(ctx); ctx.Err() != nil {
			return fmt.Errorf("waiting for the schema registry at offset %d: %w", r.Offset, ctx.Err())
		}
	}
	return nil
}
