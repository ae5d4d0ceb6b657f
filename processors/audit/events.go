package audit

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"deliverystat/codecs"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// Events replays the input from offset 0 to a position of each partition, with the settings of
// that partition.
func (s *Source) Events(ctx context.Context, targets []int64, settings []*processors.Settings) (*Recounted, error) {
	decoders := make([]*codecs.Decoder, len(targets))
	for p := range targets {
		var err error
		if decoders[p], err = s.Profiles.NewDecoder(settings[p]); err != nil {
			return nil, err
		}
	}
	for p := range targets {
		oldest, err := s.log(s.Topics.Events, int32(p)).Start()
		if err != nil {
			return nil, err
		}
		if oldest > 0 && targets[p] > 0 {
			return nil, unusable("replaying %s/%d: offset 0 was deleted; the log starts at %d", s.Topics.Events, p, oldest)
		}
	}
	r := &Recounted{Settings: settings, Parts: make([]Counts, len(targets))}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for p, target := range targets {
		group.Go(func() (err error) {
			r.Parts[p], err = s.replay(ctx, int32(p), int32(len(targets)), target, decoders[p], settings[p])
			if err != nil {
				return fmt.Errorf("replaying %s/%d: %w", s.Topics.Events, p, err)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return r, nil
}

// replay applies the records of one partition before target.
func (s *Source) replay(ctx context.Context, p, partitions int32, target int64, decoder *codecs.Decoder, settings *processors.Settings) (Counts, error) {
	replay := processors.NewReplay(settings)
	var decoded codecs.Decoded
	for r, err := range kafka.Records(ctx, s.Client, s.Topics.Events, p, 0, target) {
		if err != nil {
			return nil, err
		}
		rec := record(r)
		decoder.Decode(rec, &decoded)
		replay.Apply(rec, &decoded, settings.Misplaced(r.Key, r.Partition, partitions))
	}
	counts := Counts{}
	counts.addScopes(replay.Tally())
	return counts, nil
}

func record(m *kafka.Record) *codecs.Record {
	return &codecs.Record{
		Key:       string(m.Key),
		Value:     m.Value,
		Topic:     m.Topic,
		Timestamp: processors.RecordTime(m.Timestamp),
		Headers: func() []codecs.Header {
			headers := make([]codecs.Header, 0, len(m.Headers))
			for _, h := range m.Headers {
				headers = append(headers, codecs.Header{Key: string(h.Key), Value: h.Value})
			}
			return headers
		},
	}
}
