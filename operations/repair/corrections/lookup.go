package corrections

import (
	"context"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
)

// SkipOtherRows is for a command that needs only the rows of some deliveries. It passes those rows to visit, and
// [Table.CatchUp] then reads only later changes. It must precede any other read.
//
// CatchUp also checks the key encoding of all rows. So a partition is skipped only if its processor has made that check.
func (t *Table) SkipOtherRows(ctx context.Context, ids []string, visit Visitor) error {
	if !t.input.placesByID() {
		return nil
	}
	wanted := t.byPartition(ids)
	return t.eachPartition(ctx, func(ctx context.Context, p int32) error {
		at, err := table.Newest(ctx, t.Client, t.Topics.DeliveryTable, p)
		if err != nil {
			return err
		}
		if !at.PlacedByID() || at.Checkpoint.Partitions != t.input.partitions {
			return nil
		}
		rows, err := at.Find(ctx, wanted[p]...)
		if err != nil {
			return err
		}
		t.rows[p] = at.Follow()
		var buffer stored.RowBuffer
		for id, value := range rows {
			record := &kafka.Record{Partition: p, Key: []byte(id), Value: value}
			if err := t.visit(record, &buffer, visit); err != nil {
				return err
			}
		}
		return nil
	})
}

// FindEndings passes the ending of each of some deliveries at [Table.Position] to visit, or nil if it has none.
func (t *Table) FindEndings(ctx context.Context, ids []string, visit Visitor) error {
	wanted := t.byPartition(ids)
	return endingsError(t.eachPartition(ctx, func(ctx context.Context, p int32) error {
		if len(wanted[p]) == 0 {
			return nil
		}
		found, err := t.endings[p].Find(ctx, t.checkpoints[p], wanted[p]...)
		if err != nil {
			return err
		}
		for i, id := range wanted[p] {
			if err := t.visitEnding(id, p, found.Values[i], visit); err != nil {
				return err
			}
		}
		return nil
	}))
}

// SkipOldEndings lets [Table.ReadEndings] begin at the oldest ending that a file needs. The rows must have been
// visited. needs reports whether the ending of a delivery of the file matters, and must be true if it has no row.
// Once endings were read, SkipOldEndings does nothing.
//
// Nothing is skipped while a guard of texts may depend on an old ending. A delivery that the table lacks may be
// in any partition under another spelling, and any ending may prove that a question mark is no damage.
func (t *Table) SkipOldEndings(ctx context.Context, texts *TextCheck, needs func(i int32) bool) error {
	hasQuestionMarks := texts.QuestionMarks() != nil
	if t.endingsRead || hasQuestionMarks {
		return nil //nolint:nilerr // the caller applies that guard after it has read all endings
	}
	wanted := t.byPartition(texts.index.ids(needs))
	starts := make([]int64, len(t.endings))
	// One partition at a time, because the first missing ending makes all other searches useless.
	for p := range int32(len(starts)) {
		found, err := t.endings[p].FindRecent(ctx, t.checkpoints[p], wanted[p]...)
		if err != nil {
			return endingsError(err)
		}
		for i, id := range wanted[p] {
			ending, err := t.readEnding(id, p, found.Values[i])
			if err != nil || ending == nil {
				return err
			}
		}
		starts[p] = found.From
	}
	for p, start := range starts {
		t.endings[p].SkipTo(start)
	}
	return nil
}

func (t *Table) byPartition(ids []string) map[int32][]string {
	groups := map[int32][]string{}
	for _, id := range ids {
		p := t.PartitionOf(id)
		groups[p] = append(groups[p], id)
	}
	return groups
}
