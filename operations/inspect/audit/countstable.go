package audit

import (
	"errors"
	"fmt"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// CountsTable has the rows of the table count-per-status at its last checkpoint row. It is built
// by applying the log of the table. See [NewCountsTable].
type CountsTable struct {
	rows       map[string][]byte
	pending    table.Epoch
	partitions []model.PartitionCounts
}

// NewCountsTable returns an empty table.
func NewCountsTable() *CountsTable {
	return &CountsTable{rows: map[string][]byte{}, pending: table.Epoch{}}
}

// Apply applies the next row of the log; a nil value is a tombstone. The table keeps value.
func (t *CountsTable) Apply(key string, value []byte) error {
	if key != model.CheckpointRowKey {
		t.pending[key] = value
		return nil
	}
	checkpoint, err := stored.ReadCountsCheckpointRow(value)
	if err != nil {
		return fmt.Errorf("reading checkpoint row: %w", err)
	}
	t.pending.MoveTo(t.rows)
	t.partitions = checkpoint.Partitions
	return nil
}

// Complete returns an error if the table does not have all counts of an input partition yet.
func (t *CountsTable) Complete() error {
	if len(t.partitions) == 0 {
		return errors.New("the counts table has no checkpoint row yet")
	}
	for _, p := range t.partitions {
		if !p.Full {
			return fmt.Errorf("the counts table does not have all counts of partition %d yet", p.Partition)
		}
	}
	if model.Switching(t.partitions) {
		return errors.New("the partitions are changing their settings")
	}
	return nil
}

// PublishedCounts are the counts in the table count-per-status.
type PublishedCounts struct {
	Totals     Counts
	Parts      map[int32]Counts // by input partition
	Partitions []model.PartitionCounts
}

// Counts returns the counts in the table.
func (t *CountsTable) Counts() (*PublishedCounts, error) {
	counts := &PublishedCounts{Totals: Counts{}, Parts: map[int32]Counts{}, Partitions: t.partitions}
	for key, value := range t.rows {
		partition, scope, total, ok := codecs.ParseCountsKey(key)
		if !ok {
			return nil, fmt.Errorf("row %q does not belong to the table count-per-status", key)
		}
		row, err := stored.ReadCounts(value)
		if err != nil {
			return nil, fmt.Errorf("reading row %q: %w", key, err)
		}
		into := counts.Totals
		if !total {
			if counts.Parts[partition] == nil {
				counts.Parts[partition] = Counts{}
			}
			into = counts.Parts[partition]
		}
		into.AddRow(scope, row)
	}
	return counts, nil
}

// CheckTotals compares the totals with the sums over all partitions.
func (c *PublishedCounts) CheckTotals() []Difference {
	sum := Counts{}
	for _, part := range c.Parts {
		sum.AddAll(part)
	}
	return Compare(c.Totals, sum)
}
