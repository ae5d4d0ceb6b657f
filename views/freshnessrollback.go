package views

import (
	"context"

	"deliverystat/model"
)

// A position beyond the end of the log usually means that the probe is older than the position. After Kafka has gone
// back in time, such a position reflects none of the new records, and must not pass for current.

// endChecker is a [Log] that can tell a truncation from a new leader whose high watermark is behind.
type endChecker interface {
	endsBefore(ctx context.Context, partition int32, offset int64) bool
}

// rejects reports whether the end of the log has moved back behind a position from before the probe. Such a probe proves
// nothing. If the records are gone, the earlier probes prove nothing either.
func (f *Freshness) rejects(ctx context.Context, p *Probe, positions []model.Position) bool {
	e := f.history.Load()
	partition, offset, found := beyondEnd(p, positions)
	if !found || !e.describes(p) {
		return false
	}
	checker, canCheck := f.cfg.Log.(endChecker)
	if !canCheck || e.rolledBack {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, f.cfg.SettleTimeout)
	defer cancel()
	if checker.endsBefore(ctx, partition, offset) {
		f.cfg.Logger.Error("the input has lost counted records; responses are stale until the processors have recovered",
			"partition", partition, "position", offset, "end_offset", p.High[partition])
		next := *e
		next.rolledBack = true
		f.history.Store(&next)
	}
	return true
}

// beyondEnd returns an offset of the counted positions that exceeds the end of its partition.
func beyondEnd(p *Probe, positions []model.Position) (partition int32, offset int64, found bool) {
	for _, at := range positions {
		for i, next := range at.Next[:min(len(at.Next), len(p.High))] {
			if at.TopicID == p.TopicID && next > p.High[i] {
				return int32(i), next, true
			}
		}
	}
	return 0, 0, false
}
