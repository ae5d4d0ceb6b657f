package views

import (
	"context"
	"errors"
	"slices"
	"time"

	"deliverystat/codecs"
)

// If only the input was truncated, a processor reads the partition again, with a warning. The position keeps its value,
// perhaps for the age of the topic, and its excess says how far the processor has come. So whatever is compared with an
// offset of the log is the position without its excess.

// counted returns the offsets of the present log that p reflects.
func (f *Freshness) counted(p codecs.Position) codecs.Position {
	p = p.Counted()
	for key, upTo := range f.readAgainUpTo.Range {
		i := key.(int)
		if i >= len(p.Next) || p.Next[i] != upTo.(int64) {
			continue
		}
		// Older releases record no excess. Their checkpoint row has the offset, which the counts follow within a commit.
		if row := f.checkpointRow(i); row != nil && row.TopicID == p.TopicID && row.Position == p.Next[i] {
			p.Next = slices.Clone(p.Next)
			p.Next[i] = row.Next
		}
	}
	return p
}

// countedPositions returns the counted positions of the views.
func (f *Freshness) countedPositions() (all []codecs.Position) {
	for _, p := range f.cfg.Positions() {
		for i, excess := range p.Excess {
			if excess > 0 { // an older release may get the partition next, and would drop the excess
				f.readAgainUpTo.Store(i, p.Next[i])
			}
		}
		all = append(all, f.counted(p))
	}
	return all
}

// checkpointRow returns the newest checkpoint row of a partition of the deliveries, or nil if it is unknown.
func (f *Freshness) checkpointRow(partition int) *codecs.Progress {
	if f.deliveries == nil {
		return nil
	}
	return f.deliveries.lastCheckpoint(int32(partition))
}

// olderReleaseReadsAgain reports whether a position beyond the end of a partition only lacks its excess. Such a position
// must not make responses stale, or no new replica would become ready in a rolling upgrade.
func (f *Freshness) olderReleaseReadsAgain(partition int, position int64, isFirstProbe bool) bool {
	var counted codecs.PartitionCounts
	if f.counts != nil {
		if all := f.counts.Partitions(); partition < len(all) {
			counted = all[partition]
		}
	}
	if counted.ExcessKnown {
		return false
	}
	if row := f.checkpointRow(partition); row != nil {
		return row.Position == position && row.Next < position
	}
	warned := slices.ContainsFunc(counted.Incidents, func(in codecs.Incident) bool {
		return in.Cause == codecs.CauseTopicReplaced && in.Source == ""
	})
	upTo, _ := f.readAgainUpTo.Load(partition)
	return warned || upTo == position || isFirstProbe // the warning may have expired before this replica started
}

// excessWait covers a probe and the next small commit.
const excessWait = 3 * time.Second

// awaitCounted waits until a view whose position has reached want has also counted the records below want. current
// returns the position of the view. f may be nil.
//
// After a truncation, an offset of want is either that of a new record, or a position from a response, which is beyond the
// log. A probe from after the call tells them apart. For the latter, the view must have all that the probe has found.
// A client may pass the last position without allowing any wait, so the deadline of ctx applies only after excessWait.
func (f *Freshness) awaitCounted(ctx context.Context, want codecs.Position, current func() codecs.Position) (err error) {
	if f == nil {
		return nil
	}
	called, limited := time.Now(), false
	pollUntil(context.WithoutCancel(ctx), refreshPoll, func() (done bool) {
		e := f.history.Load()
		if !limited && e != nil && e.newest().began.After(called) {
			want, limited = limitTo(want, e.newest().High), true
		}
		rolledBack := e != nil && e.rolledBack
		if !rolledBack && e.pastGaps(f.counted(current())).Reaches(want) {
			return true
		}
		f.schedule.activate(activeAfterTrouble)
		if rolledBack || time.Since(called) >= excessWait || errors.Is(ctx.Err(), context.Canceled) {
			err = ctx.Err()
		}
		return err != nil
	})
	return err
}

// limitTo returns p with no offset beyond the end of its partition.
func limitTo(p codecs.Position, ends []int64) codecs.Position {
	p.Next = slices.Clone(p.Next)
	for i := range min(len(p.Next), len(ends)) {
		p.Next[i] = min(p.Next[i], ends[i])
	}
	return p
}
