package processors

import (
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/counting/closings"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// contributions runs the callbacks of count-per-status, and is their table: the counts of each input
// partition in each scope, and their totals. It does no I/O.
type contributions struct {
	ctx        txContext
	partitions []model.PartitionCounts // by input partition
	rows       countRows
	changed    map[string][]model.StatusCount // by row key, in the running epoch
}

func newContributions(partitions int32) *contributions {
	c := &contributions{
		rows:    newCountRows(partitions),
		changed: map[string][]model.StatusCount{},
	}
	c.ctx.loopback = c.loopback
	for p := range partitions {
		c.partitions = append(c.partitions, model.PartitionCounts{
			Partition: p, Position: -1, StreamTime: model.None, Watermark: model.None, Audit: model.Audit{At: model.None},
		})
	}
	return c
}

// outdated reports whether a tally is older than the counts: it is read again, or comes from a rebuild
// that has not caught up yet.
func (c *contributions) outdated(t *model.Tally) bool {
	known := &c.partitions[t.Partition]
	isBehind := known.TopicID == t.TopicID && t.Position < known.Position
	return isBehind && !warnings.RolledBackSince(known.Incidents, t.Incidents)
}

// minDriftAge is how long a drift outlasts clean audits, so that its alert has time to fire.
const minDriftAge = 15 * time.Minute

// apply applies a complete tally that is not outdated.
//
// A full tally of the same position as the counts must not change them. drift contains the
// changes, if there are any: then the counts were wrong.
func (c *contributions) apply(t *model.Tally, now time.Time) (drift []model.StatusCount) {
	known := &c.partitions[t.Partition]
	same := known.TopicID == t.TopicID
	sameEvents := same && t.Position == known.Position && t.Excess == known.Excess
	checked := t.Full && known.Full && sameEvents && t.SettingsHash == known.SettingsHash
	complete := *t
	if t.Full || !same {
		var stored []model.ScopeCounts
		if complete.Scopes, stored = c.rows.changes(t.Partition, t.Scopes); checked {
			drift = c.drift(t.Partition, complete.Scopes, stored)
		}
	}
	audit := known.Audit
	if !same {
		audit = model.Audit{At: model.None}
	}
	mayClear := audit.DriftAt < now.Add(-minDriftAge).UnixNano()
	if len(drift) > 0 || checked && t.Check && mayClear {
		audit.Table = drift
	}
	if t.Audited != model.None {
		if audit.At = t.Audited; len(t.Drift) > 0 || mayClear {
			audit.Rows = t.Drift
		}
	}
	if len(drift)+len(t.Drift) > 0 {
		audit.DriftAt = now.UnixNano()
	} else if len(audit.Rows)+len(audit.Table) == 0 {
		audit.DriftAt = 0
	}
	c.ctx.call(onTally, TallyKey(t.Partition), nil, &complete)
	lastEvents := known.LastEvents
	if t.LastEvents.Sampled {
		lastEvents = t.LastEvents
	}
	*known = model.PartitionCounts{
		Partition:    t.Partition,
		TopicID:      t.TopicID,
		Position:     t.Position,
		StreamTime:   t.StreamTime,
		Watermark:    t.Watermark,
		SettingsHash: t.SettingsHash,
		Settings:     t.Settings,
		Full:         t.Full || same && known.Full,
		Audit:        audit,
		Incidents:    t.Incidents,
		Sources:      t.Sources,
		Rejected:     t.Rejected,
		SourcesHash:  t.SourcesHash,
		OtherHash:    t.OtherHash,
		Unknown:      t.Unknown,
		LastEvents:   lastEvents,
		Excess:       t.Excess,
		Forwarded:    t.Forwarded,
		WrappedKeys:  t.WrappedKeys,
		KeyForms:     t.KeyForms,

		RejectedStatuses: t.RejectedStatuses,
		Overruled:        t.Overruled,
	}
	return drift
}

// drift returns by how much the changed scopes of a full tally differ from the stored ones. A stored tally
// may lack the time buckets of closed deliveries, which is no drift.
func (c *contributions) drift(partition int32, changed, stored []model.ScopeCounts) []model.StatusCount {
	_, hasBuckets := c.rows.get(partition, closings.Marker)
	if hasBuckets && !slices.ContainsFunc(changed, func(sc model.ScopeCounts) bool { return sc.Scope == closings.Marker }) {
		return difference(changed, stored)
	}
	return difference(withoutBuckets(changed), withoutBuckets(stored))
}

// loopback calls onLoopback at once, so that a contribution and its total are in one transaction.
func (c *contributions) loopback(key string, msg any) {
	partition, scope, isTotal, _ := codecs.ParseCountsKey(key)
	if isTotal {
		partition = totalRow
	}
	var value any
	if counts, ok := c.rows.get(partition, scope); ok {
		value = counts
	}
	value, written := c.ctx.call(onLoopback, key, value, msg)
	if !written {
		return
	}
	counts, exists := value.([]model.StatusCount)
	c.changed[key] = counts
	c.rows.set(partition, scope, counts, exists)
}

// markIncomplete records that a tally of partition p may be missing. The counts of p are unknown
// until its next full tally.
func (c *contributions) markIncomplete(p int32) { c.partitions[p].Full = false }

// markAllIncomplete does this for all partitions.
func (c *contributions) markAllIncomplete() {
	for p := range c.partitions {
		c.markIncomplete(int32(p))
	}
}

// recount sets the totals to the sums over all partitions. It returns the scopes whose stored total
// was different.
func (c *contributions) recount() (wrong []string) {
	for id := range c.rows.scopes.All() {
		var difference []model.StatusCount
		stored, contributed := false, false
		for partition, counts := range c.rows.scopes.Value(id).all() {
			if partition == totalRow {
				difference, stored = addCounts(difference, c.rows.names.Unpack(counts), -1), true
			} else {
				difference, contributed = addCounts(difference, c.rows.names.Unpack(counts), +1), true
			}
		}
		scope := c.rows.scopes.Key(id)
		if stored && len(difference) == 0 && (contributed || scope == model.AllScope) {
			continue
		}
		if stored || scope != model.AllScope {
			wrong = append(wrong, scope)
		}
		c.loopback(codecs.TotalKey(scope), difference)
	}
	if _, stored := c.rows.get(totalRow, model.AllScope); !stored {
		c.loopback(codecs.TotalKey(model.AllScope), []model.StatusCount{})
	}
	return wrong
}

// partialTallies holds tallies of which not all parts have come yet, by partition.
type partialTallies map[int32]*partialTally

// partialTally holds the first parts of one tally.
type partialTally struct {
	tally *model.Tally // with the scopes of all parts so far
	from  int64        // offset of part 0
}

// add adds the part at offset. It returns the complete tally with the last part. lost means that parts
// are missing. Since all parts are written in one transaction, records must have been lost.
func (a partialTallies) add(t *model.Tally, offset int64) (complete *model.Tally, lost bool) {
	held := a[t.Partition]
	if held != nil && !held.continues(t) {
		delete(a, t.Partition)
		held, lost = nil, true
	}
	switch {
	case held == nil && t.Part != 0:
		return nil, true
	case held == nil && t.Parts <= 1:
		return t, lost
	case held == nil:
		a[t.Partition] = &partialTally{t, offset}
		return nil, lost
	}
	held.tally.Scopes = append(held.tally.Scopes, t.Scopes...)
	held.tally.Part = t.Part
	if t.Part < t.Parts-1 {
		return nil, lost
	}
	delete(a, t.Partition)
	return held.tally, lost
}

func (h *partialTally) continues(t *model.Tally) bool {
	w := h.tally
	return t.Part == w.Part+1 && t.Parts == w.Parts && t.Position == w.Position && t.TopicID == w.TopicID && t.Full == w.Full
}

// first returns the offset of the first part of all partial tallies, or next if there is none.
func (a partialTallies) first(next int64) int64 {
	for _, h := range a {
		next = min(next, h.from)
	}
	return next
}
