package reread

import (
	"encoding/binary"
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/replacement"
	"deliverystat/internal/table"
	"deliverystat/processors/kafka"
)

// collection gathers all that a run reads about each delivery: the row and the ending in the table, and the old and
// the new reading of each event. The only I/O of a collection is to its temporary file; see [spill].
type collection struct {
	*spill
	settings *counting.Settings // the new ones
	codec    replacement.Codec
	rows     []*codecs.Progress                 // the checkpoint rows up to which the table and the input are read
	phases   []table.Phases[*counting.Settings] // by partition
	trial    bool                               // the table does not have the new settings

	topics  []string // of origins; entries have their index
	encoded []byte
	event   []byte
}

type entryKind int64

const (
	rowEntry     entryKind = iota // a record of the table
	endingEntry                   // a record of the endings
	oldEntry                      // an event or a replacement of the input
	wantedEntry                   // an old event that was rejected or skipped, or whose topic was named
	newEntry                      // an event as it is read now, or a replacement in a source
	copyEntry                     // an event of a source that is a former input, with its origin in another source
	letterEntry                   // an event of a dead letter; its offset may be that of another record by now
	leftOutEntry                  // an event from before --since as it is read now, which only the guards see
	futureEntry                   // an event that is now rejected as future, which only the guards see
)

// entry is one thing that was read about a delivery.
type entry struct {
	kind      entryKind
	origin    origin
	timestamp int64  // of its record, in milliseconds
	earlier   bool   // an old one was counted under earlier settings
	current   bool   // the processors have read its record with the current profile
	shift     int64  // the minutes of [ledger.ShiftOfEvent], if it is read now
	key       []byte // of the record; empty if it is the ID
	value     []byte // a row, an ending, a native event or a replacement; empty for a tombstone
}

func newCollection(s *counting.Settings, trial bool) *collection {
	return &collection{spill: newSpill(), settings: s, codec: replacement.NewCodec(s.Lifecycle), trial: trial}
}

// setRows must be called before a record of the input is added.
func (c *collection) setRows(rows []*codecs.Progress) error {
	recordedSettings := func(recorded *codecs.NumberedSettings, _ bool) (*counting.Settings, *codecs.Decoder, error) {
		return counting.SettingsOf(recorded) // also for the current phase, because a dry run may have other settings
	}
	c.rows, c.phases = rows, nil
	for _, row := range rows {
		phases, err := table.PhasesOf(row, recordedSettings)
		if err != nil {
			return err
		}
		c.phases = append(c.phases, phases)
	}
	return nil
}

// dropPhasesBefore forgets the settings that have ended before the first offset that is read of a partition.
func (c *collection) dropPhasesBefore(partition int32, offset int64) {
	c.phases[partition] = c.phases[partition].Since(offset - 1)
}

// phaseOf returns the settings with which a record of the input was read, or the oldest that are known.
func (c *collection) phaseOf(r *kafka.Record) (_ *table.Phase[*counting.Settings], earlier bool) {
	phases := c.phases[r.Partition]
	return &phases.Since(r.Offset)[0], c.trial || r.Offset < phases.Current().From
}

// addOld adds a record of the input as it was read at its time, and returns the outcome then. current is as in [entry].
func (c *collection) addOld(r *kafka.Record, first origin, current bool) codecs.Outcome {
	then, earlier := c.phaseOf(r)
	e := entry{kind: oldEntry, origin: first, timestamp: r.Timestamp.UnixMilli(), earlier: earlier, key: r.Key, value: r.Value}
	if replacement.Is(r.Value) {
		c.add(unit{r.Partition, replacement.DeliveryID(r.Value)}, &e)
		return codecs.IsIgnored
	}
	e.current = current // a replacement may repeat what any profile has read
	var d codecs.Decoded
	in := table.Record(r)
	then.Decoder.Decode(in, &d)
	misplaced := kafka.Hasher(then.Settings.KeyPartitioner).Partition(r.Key, int32(len(c.rows))) != r.Partition
	if then.Settings.ValidateEvent(&d, in.Timestamp, misplaced).Reason != "" {
		return codecs.IsRefused
	}
	if d.Outcome == codecs.IsEvent {
		c.addEvent(r.Partition, &e, &d.Event, then.Settings.Lifecycle)
	}
	return d.Outcome
}

// addEvent adds an entry whose value is an event.
func (c *collection) addEvent(partition int32, e *entry, event *codecs.Event, l *codecs.Lifecycle) {
	c.event = codecs.AppendNative(c.event[:0], event, l)
	e.value = c.event
	c.add(unit{partition, event.DeliveryID}, e)
}

func (c *collection) add(u unit, e *entry) {
	topic := slices.Index(c.topics, e.origin.topic)
	if topic < 0 {
		topic, c.topics = len(c.topics), append(c.topics, e.origin.topic)
	}
	b, key := c.encoded[:0], e.key
	for _, n := range [...]int64{
		int64(e.kind), int64(topic), int64(e.origin.partition), e.origin.offset, int64(e.origin.index), e.timestamp, bit(e.earlier), bit(e.current), e.shift,
	} {
		b = binary.AppendVarint(b, n)
	}
	if string(key) == u.id {
		key = nil
	}
	c.encoded = append(appendField(b, key), e.value...)
	c.spill.add(u, c.encoded)
}

func bit(set bool) int64 {
	if set {
		return 1
	}
	return 0
}

// each calls visit once for each delivery, with its entries in the order in which they were added. It empties c.
func (c *collection) each(visit func(u unit, entries []entry) error) error {
	return c.spill.each(c.decoding(visit))
}

// scan is like each, but c keeps its entries.
func (c *collection) scan(visit func(u unit, entries []entry) error) error {
	return c.spill.scan(c.decoding(visit))
}

// decoding returns the visitor of a spill that passes the values to visit as entries.
func (c *collection) decoding(visit func(u unit, entries []entry) error) func(u unit, values [][]byte) error {
	var entries []entry
	return func(u unit, values [][]byte) error {
		entries = entries[:0]
		for _, value := range values {
			r := fieldReader{value}
			e := entry{kind: entryKind(r.number())}
			e.origin = origin{topicPartition{c.topics[r.number()], int32(r.number())}, place{r.number(), int(r.number())}}
			e.timestamp, e.earlier, e.current = r.number(), r.number() == 1, r.number() == 1
			e.shift, e.key = r.number(), r.field()
			e.value = r.rest
			entries = append(entries, e)
		}
		return visit(u, entries)
	}
}
