package views

import (
	"fmt"
	"math"

	"github.com/cespare/xxhash/v2"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/counting/closings"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

// CountsFold makes snapshots of the table count-per-status from the log of the table. It is not
// safe for concurrent use, but its snapshots are immutable.
type CountsFold struct {
	// OmitGroups leaves model.Counts.Groups nil, because each update copies that map. The methods of
	// the snapshots, such as Group, return the same. Set it before the first call of Apply.
	OmitGroups bool

	settings uint64 // the hash of the reader's settings
	totals   totals
	newest   *model.Counts
	// partitions are those of the last checkpoint row.
	partitions []model.PartitionCounts
	pasts      []model.TopicLedger
	// restored has the hashes of the keys that were read, until a checkpoint row has confirmed their number.
	restored map[uint64]struct{}
	missing  int64 // rows, at the last checkpoint row
}

// NewCountsFold returns an empty table for a reader whose settings have this hash.
func NewCountsFold(settings uint64) *CountsFold {
	return &CountsFold{settings: settings, restored: map[uint64]struct{}{}}
}

// Apply applies rows in log order and returns the counts at the last checkpoint row, or nil before the
// first. Rows after it wait for the next one, and so do the counts while the partitions change their settings.
func (t *CountsFold) Apply(rows []tablestore.Change) (*model.Counts, error) {
	var checkpoint *model.CountsCheckpointRow
	for _, row := range rows {
		if row.Key == model.CheckpointRowKey {
			p, err := stored.ReadCountsCheckpointRow(row.Value)
			if err != nil {
				return nil, fmt.Errorf("decoding the checkpoint row: %w", err)
			}
			if checkpoint = p; t.restored != nil {
				if t.missing = max(0, p.Rows-int64(len(t.restored))); t.missing == 0 {
					t.restored = nil
				}
			}
			continue
		}
		if t.restored != nil && row.Value != nil {
			t.restored[xxhash.Sum64String(row.Key)] = struct{}{}
		} else if t.restored != nil {
			delete(t.restored, xxhash.Sum64String(row.Key))
		}
		partition, scope, total, ok := codecs.ParseCountsKey(row.Key)
		if !ok {
			return nil, fmt.Errorf("unexpected key %q in the counts table", row.Key)
		}
		if !affectsSnapshots(scope, total) {
			continue
		}
		var counts []model.StatusCount
		var err error
		if row.Value != nil {
			if counts, err = stored.ReadCounts(row.Value); err != nil {
				return nil, fmt.Errorf("decoding row %q: %w", row.Key, err)
			}
		}
		if t.totals.set(partition, scope, counts); scope == closings.Marker && row.Value != nil {
			if t.pasts, err = stored.ReadPasts(row.Value); err != nil {
				return nil, fmt.Errorf("decoding row %q: %w", row.Key, err)
			}
		}
	}
	if checkpoint == nil {
		return t.newest, nil
	}
	if t.partitions = checkpoint.Partitions; t.newest == nil || !model.Switching(t.partitions) {
		t.newest = t.snapshot(checkpoint)
	}
	return t.newest, nil
}

func (t *CountsFold) snapshot(checkpoint *model.CountsCheckpointRow) *model.Counts {
	c := &model.Counts{
		EventTime: model.None,
		Complete:  len(checkpoint.Partitions) > 0 && t.missing == 0 && !model.Switching(checkpoint.Partitions),
		Uniform:   true,
		Audited:   math.MaxInt64,
	}
	if len(checkpoint.Partitions) == 0 {
		c.Audited = model.None
	}
	watermark := int64(model.None)
	var first *model.PartitionCounts
	c.Position.Next = make([]int64, len(checkpoint.Partitions))
	for i := range checkpoint.Partitions {
		p := &checkpoint.Partitions[i]
		c.Position.Next[i] = p.Position
		c.Position.SetExcess(i, p.Excess)
		c.Position.SetForwarded(i, p.Forwarded)
		c.Complete = c.Complete && p.Full
		c.Audited = min(c.Audited, p.Audit.At)
		// Not the sum: an error in the counts of a partition is in the table too.
		for _, n := range model.GreaterDifference(p.Audit.Rows, p.Audit.Table) {
			if c.Drift == nil {
				c.Drift = map[string]int64{}
			}
			c.Drift[n.Status] += n.Live + n.Closed
		}
		if p.Position < 0 {
			continue
		}
		c.Incidents = append(c.Incidents, p.Incidents...)
		if first == nil {
			first = p
			c.Position.TopicID = p.TopicID
		}
		c.EventTime, watermark = max(c.EventTime, p.StreamTime), max(watermark, p.Watermark)
		c.Uniform = c.Uniform && p.SettingsHash == t.settings
		// While the input is being recreated, no single position describes the counts.
		c.Complete = c.Complete && p.TopicID == first.TopicID
	}
	c.Incidents = append(c.Incidents, model.MixedKeys(checkpoint.Partitions)...)
	feed.Attach(checkpoint, t.pasts)
	ledger.Summarize(checkpoint, c)
	t.totals.fill(c, watermark, t.OmitGroups)
	return c
}
