package audit

import (
	"context"
	"fmt"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/table"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// Events replays the input from offset 0 to a position of each partition, with the settings of
// that partition.
func (s *Source) Events(ctx context.Context, targets []int64, settings []*counting.Settings) (*Recounted, error) {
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
	if err := inParallel(ctx, len(targets), func(ctx context.Context, p int) error {
		replay := processors.NewReplay(settings[p])
		var decoded codecs.Decoded
		for m, err := range kafka.Records(ctx, s.Client, s.Topics.Events, int32(p), 0, targets[p]) {
			if err != nil {
				return fmt.Errorf("replaying %s/%d: %w", s.Topics.Events, p, err)
			}
			rec := table.Record(m)
			decoders[p].Decode(rec, &decoded)
			replay.Apply(rec, &decoded, kafka.Hasher(settings[p].KeyPartitioner).Misplaced(m.Key, m.Partition, int32(len(targets))))
		}
		r.Parts[p] = countsOf(replay.Tally())
		return nil
	}); err != nil {
		return nil, err
	}
	return r, nil
}
