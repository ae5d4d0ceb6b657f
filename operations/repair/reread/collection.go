package reread

import (
	"encoding/binary"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// collection gathers all that a run reads about each delivery: the row in the table, the ending (the record of an
// evicted delivery), and both readings of each event. The old reading is the event that an earlier profile made of a
// record. The new reading is the event that the current profile makes of the same record. The only I/O of a collection
// is to a temporary file; see [spill].
type collection struct {
	*spill
	settings *counting.Settings // the settings of the new reading
	codec    replacement.Codec
	rows     []*model.CheckpointRow // the checkpoint rows up to which the table and the input are read
	phases   []table.Phases         // by partition: the settings of each range of input offsets
	trial    bool                   // a dry run tries settings that the table lacks

	positions []*table.Position // of rows
	selected  *selection        // the entries of other deliveries are dropped

	projectors map[*input.Decoder]*input.Projector

	topics  []string // the topics of all origins; an encoded entry has an index into this list
	encoded []byte
	event   []byte
	history model.History // memory for selectStored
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
	repairEntry                   // a repair of attributes, which neither retracts nor adds an event
)

// entry is one thing that was read about a delivery.
type entry struct {
	kind      entryKind
	origin    origin
	timestamp int64  // of the record, in milliseconds
	earlier   bool   // an old reading was counted under earlier settings
	current   bool   // the processors have read the record with the current profile
	shift     int64  // of a new reading: the minutes of [ledger.ShiftOfEvent]
	key       []byte // of the record; empty if the key is the delivery ID
	value     []byte // a row, an ending, a native event or a replacement; empty for a tombstone
}

func newCollection(s *counting.Settings, trial bool) *collection {
	return &collection{spill: newSpill(), settings: s, codec: replacement.NewCodec(s.Lifecycle), trial: trial, projectors: map[*input.Decoder]*input.Projector{}}
}

// setRows must be called before a record of the input is added.
func (c *collection) setRows(rows []*model.CheckpointRow) error {
	recordedSettings := func(recorded *model.NumberedSettings, _ bool) (*counting.Settings, *input.Decoder, error) {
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

// dropPhasesBefore forgets the settings that applied only before offset, which is the first offset that the run reads
// of the partition.
func (c *collection) dropPhasesBefore(partition int32, offset int64) {
	c.phases[partition] = c.phases[partition].Since(offset - 1)
}

// phaseOf returns the settings with which the processors read a record of the input. If those settings are no longer
// known, phaseOf returns the oldest known settings. earlier means that the new reading uses later settings.
func (c *collection) phaseOf(r *kafka.Record) (_ *table.Phase, earlier bool) {
	phases := c.phases[r.Partition]
	return &phases.Since(r.Offset)[0], c.trial || r.Offset < phases.Current().From
}

// addOld adds the old reading of an input record, decoded with the settings of that time, and returns the outcome of
// that decoding. first is where the event was first read. current is as in [entry].
func (c *collection) addOld(r *kafka.Record, first origin, current bool) input.Outcome {
	if replacement.IsRepair(r.Value) {
		c.add(unit{r.Partition, replacement.DeliveryID(r.Value)}, &entry{kind: repairEntry, value: r.Value})
		return input.IsIgnored
	}
	then, earlier := c.phaseOf(r)
	e := entry{kind: oldEntry, origin: first, timestamp: r.Timestamp.UnixMilli(), earlier: earlier, key: r.Key, value: r.Value}
	if replacement.Is(r.Value) {
		c.add(unit{r.Partition, replacement.DeliveryID(r.Value)}, &e)
		return input.IsIgnored
	}
	e.current = current // never set for a replacement, whose events may stem from any profile
	var d input.Decoded
	in := table.Record(r)
	c.decode(then.Decoder, in, &d)
	if then.Settings.ValidateEvent(&d, in.Timestamp, records.Misplaced(then.Settings, r, &d, int32(len(c.rows)))).Reason != "" {
		return input.IsRejected
	}
	if d.ForeignKey { // it must not become the key of a replacement
		e.key = nil
	}
	if d.Outcome == input.IsEvent {
		c.addEvent(r.Partition, &e, &d.Event, then.Settings.Lifecycle)
	}
	return d.Outcome
}

// decode decodes a record of the input, by the fast path of a decoder if that applies.
func (c *collection) decode(decoder *input.Decoder, r *input.Record, d *input.Decoded) {
	projector, known := c.projectors[decoder]
	if !known {
		projector = decoder.Projector()
		c.projectors[decoder] = projector
	}
	if r.Value == nil || !projector.Attempts() || !projector.DecodeJSON(r, d) {
		decoder.Decode(r, d)
	}
}

// addEvent adds an entry whose value is an event.
func (c *collection) addEvent(partition int32, e *entry, event *model.Event, l *model.Lifecycle) {
	if !c.selected.has(event.DeliveryID) { // saves the encoding
		return
	}
	c.event = input.AppendNative(c.event[:0], event, l)
	e.value = c.event
	c.add(unit{partition, event.DeliveryID}, e)
}

func (c *collection) add(u unit, e *entry) {
	if !c.selected.has(u.id) {
		return
	}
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

// each calls visit once for each delivery, with the delivery's entries in the order of their addition. Afterwards c is
// empty.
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
			e.shift = r.number()
			e.key = r.field()
			e.value = r.rest
			entries = append(entries, e)
		}
		return visit(u, entries)
	}
}
