package processors

import (
	"slices"
	"strconv"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// epoch collects the changes of one epoch in a partition of latest-delivery.
type epoch struct {
	number      uint32 // counts from 1 since the rows were restored
	consumed    bool   // the position has advanced
	changes     []change
	tombstones  []string // rows that were evicted in earlier epochs
	endings     endingChanges
	deadLetters []records.DeadLetter
	copies      []records.Copy // of forwarded events
	summaries   []summary
	stats       epochStats

	// Set when the epoch ends.
	checkpointRow *model.CheckpointRow
	endingsMarker []byte       // nil if the epoch writes nothing to the endings topic
	changedScopes *model.Tally // see tallySchedule.changesFirst; usually nil
	tally         *model.Tally // nil if no count or position has changed
	check         *model.Tally // a full tally that begins an audit; nil if none begins
}

// change is a changed row, encoded. Once the epoch has ended, a nil row is a tombstone, and only the
// key of the entry may be read, because callbacks continue to change its other fields.
type change struct {
	entry *entry
	row   []byte
}

func newEpoch(number uint32, l *model.Lifecycle) *epoch {
	return &epoch{number: number, endings: endingChanges{latest: map[string]int{}}, stats: newEpochStats(l)}
}

// add gives e its place among the changes, unless it has one.
func (ep *epoch) add(e *entry) {
	if e.epoch != ep.number {
		e.epoch, e.slot = ep.number, int32(len(ep.changes))
		ep.changes = append(ep.changes, change{entry: e})
	}
}

// recycle empties the epoch, so that its memory can be used again.
func (ep *epoch) recycle() {
	clear(ep.changes)
	clear(ep.deadLetters)
	clear(ep.copies)
	clear(ep.summaries)
	clear(ep.endings.all)
	clear(ep.endings.latest)
	ep.stats.reset()
	*ep = epoch{
		changes: ep.changes[:0], endings: endingChanges{all: ep.endings.all[:0], latest: ep.endings.latest},
		deadLetters: ep.deadLetters[:0], copies: ep.copies[:0], summaries: ep.summaries[:0], stats: ep.stats,
	}
}

// deliveryEpoch writes an epoch of latest-delivery to Kafka.
type deliveryEpoch struct {
	*epoch
	settings *counting.Settings
	topics   *model.Topics
}

// Write implements exactlyonce.Epoch. The checkpoint row is the last row: a reader that has it
// has all rows of the epoch.
func (ep deliveryEpoch) Write(w *exactlyonce.Writer) error {
	w.Rows = slices.Grow(w.Rows, len(ep.changes)+len(ep.tombstones)+1)
	w.Records = slices.Grow(w.Records, len(ep.summaries)+len(ep.deadLetters)+len(ep.copies)+1)
	for _, key := range ep.tombstones { // first, because a key may have a new row since
		w.Row(key, nil)
	}
	for _, c := range ep.changes {
		w.Row(c.entry.key, c.row)
	}
	if ep.endingsMarker != nil {
		w.SideRows = append(slices.Grow(w.SideRows, len(ep.endings.all)+1), ep.endings.all...)
		w.SideRow(model.CheckpointRowKey, ep.endingsMarker)
	}
	w.Row(model.CheckpointRowKey, stored.AppendCheckpointRow(nil, ep.checkpointRow))
	for _, tally := range []*model.Tally{ep.changedScopes, ep.tally, ep.check} {
		if tally == nil {
			continue
		}
		key := TallyKey(tally.Partition)
		for _, part := range SplitTally(tally, records.MaxValueBytes) {
			w.Record(ep.topics.Tallies, key, stored.AppendTally(nil, part), nil)
		}
	}
	encoder := &summaryEncoder{settings: ep.settings}
	for i := range ep.summaries {
		sum := &ep.summaries[i]
		sum.encoder = encoder
		w.LazyRecord(ep.topics.Summaries, sum.key, sum)
	}
	for i := range ep.deadLetters {
		key, value, headers := ep.deadLetters[i].Record()
		w.Record(ep.topics.DeadLetters, key, value, headers)
	}
	for i := range ep.copies {
		c := &ep.copies[i]
		w.Copy(c.Timestamp, ep.topics.Events, c.PlacedBy, c.Key, c.Value, c.Headers)
	}
	return nil
}

// failedEpoch is an epoch with an error instead of changes.
type failedEpoch struct{ err error }

// Write implements exactlyonce.Epoch.
func (ep failedEpoch) Write(*exactlyonce.Writer) error { return ep.err }

// TallyKey returns the record key for the tallies of an input partition.
func TallyKey(partition int32) string { return strconv.Itoa(int(partition)) }
