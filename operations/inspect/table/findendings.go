package table

import (
	"context"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/model"
)

// FoundEndings is the result of a search for the endings of some deliveries.
type FoundEndings struct {
	// Values has the stored ending of each delivery, in the order of the IDs; nil if none was found.
	Values [][]byte
	// From is the offset of the oldest record that was found, or else that of the checkpoint row's marker.
	From int64
}

// Find returns the endings of some deliveries at a checkpoint row. It reads back only as far as the oldest of
// them, and does not move the reader. It makes the same checks of the topic as [EndingsReader.Advance].
func (r *EndingsReader) Find(ctx context.Context, checkpoint *model.CheckpointRow, ids ...string) (FoundEndings, error) {
	found, err := r.find(ctx, checkpoint, ids, func(length int64) int64 { return length })
	return found, r.explain(err)
}

// shortLog is the number of offsets that cost too little to give up a search.
const shortLog = 1000

// FindRecent is [EndingsReader.Find] for a caller that reads the log from the result on, or all of it if an ending is
// missing. A long search would not pay, so it covers the newest third of the log.
func (r *EndingsReader) FindRecent(
	ctx context.Context, checkpoint *model.CheckpointRow, ids ...string,
) (FoundEndings, error) {
	found, err := r.find(ctx, checkpoint, ids, func(length int64) int64 { return max(shortLog, length/3) })
	return found, r.explain(err)
}

// SkipTo makes a new reader begin at [FoundEndings.From].
func (r *EndingsReader) SkipTo(offset int64) { r.next = offset }

// find searches as many offsets as depth returns for the length of the log.
func (r *EndingsReader) find(
	ctx context.Context, checkpoint *model.CheckpointRow, ids []string, depth func(length int64) int64,
) (FoundEndings, error) {
	found := FoundEndings{Values: make([][]byte, len(ids))}
	if checkpoint == nil || checkpoint.Endings.Epochs == 0 {
		return found, nil
	}
	start, marker, err := r.findMarker(ctx, &checkpoint.Endings)
	if err != nil {
		return found, err
	}
	keys := make([]string, len(ids))
	for i, id := range ids {
		keys[i] = stored.EndingKey(id)
	}
	versions, err := kafka.FindVersions(ctx, &r.log, max(start, marker-depth(marker-start)), marker, keys)
	if err != nil {
		return found, err
	}
	found.From = marker
	for i, key := range keys {
		if last := versions[key]; last.Offset != kafka.NoOffset {
			found.Values[i] = last.Value
			found.From = min(found.From, last.Offset)
		}
	}
	return found, nil
}

// findMarker returns the log start offset, and the offset of the marker that belongs to a checkpoint row.
func (r *EndingsReader) findMarker(ctx context.Context, target *model.Endings) (start, marker int64, err error) {
	if err := r.checkStart(target); err != nil {
		return 0, 0, err
	}
	start, end, err := r.log.VisibleBounds(ctx, 0)
	if err != nil {
		return 0, 0, err
	}
	last, err := kafka.FindLast(ctx, &r.log, start, end, func(record *kafka.Record) bool {
		if !isCheckpoint(record) {
			return false
		}
		generation, epochs, err := stored.ReadEndingsMarker(record.Value)
		return err == nil && generation == target.Generation && epochs == target.Epochs
	})
	if err != nil {
		return 0, 0, err
	}
	if last == nil {
		return 0, 0, r.unavailable(lacksMarker)
	}
	return start, last.Offset, nil
}
