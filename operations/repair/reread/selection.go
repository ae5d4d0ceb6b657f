package reread

import (
	"context"
	"hash/maphash"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/deadletters"
	"deliverystat/processors/republish"
)

// selectionBits take 8 MB. With a million selected deliveries, 1.5% of the others share a bit with one of them.
const selectionBits = 1 << 26

// selection has the deliveries that a run can change, and by chance a few others, which cost only space.
// A nil selection has all deliveries.
type selection struct {
	seed maphash.Seed
	bits []byte
}

func newSelection() *selection {
	return &selection{seed: maphash.MakeSeed(), bits: make([]byte, selectionBits/8)}
}

func (s *selection) add(id string) {
	bit := maphash.String(s.seed, id) % selectionBits
	s.bits[bit/8] |= 1 << (bit % 8)
}

func (s *selection) has(id string) bool {
	if s == nil {
		return true
	}
	bit := maphash.String(s.seed, id) % selectionBits
	return s.bits[bit/8]&(1<<(bit%8)) != 0
}

// selects reports whether the run needs only some deliveries. After a change of a profile, the guards compare both
// readings of all earlier records, and any row may be in doubt.
func (r *run) selects() bool {
	return !r.Since.IsZero() && !r.changes.any() && len(profileChanges(r.accounts.rows)) == 0
}

// selectStored selects a delivery if even an empty replacement changes its row or its ending, as it may if other
// settings or earlier counting rules have written them.
func (c *collection) selectStored(d *delivery) {
	if d.row == nil { // most of a long run would go to building the rows of endings
		if _, plain := c.settings.PlainClosing(d.ending, c.rows[d.partition].Endings.Generation, &c.history); plain {
			return
		}
	}
	if c.selected.has(d.id) {
		return
	}
	row, ending, err := c.stored(d, c.settings)
	at := counting.StreamTimeOf(c.rows[d.partition])
	_, changed := c.settings.Replace(row, ending, &counting.Replacement{DeliveryID: d.id}, at)
	if changed || err != nil { // the comparison reports the error
		c.selected.add(d.id)
	}
}

// selectDeliveries limits the collection to the deliveries whose replacement may not be empty, at the price of one
// more pass over the spans. The dead letters must have been read, so that this pass sees at least the same ones.
func (r *run) selectDeliveries(ctx context.Context, spans []kafka.Span) error {
	s := r.newSelector()
	err := r.eachDeadLetter(ctx, func(record *kafka.Record, _ *deadletters.Letter, _ origin) error {
		if record.Timestamp.Before(r.Since) {
			return nil
		}
		return s.addNewReading(ctx, record)
	})
	if err != nil {
		return err
	}
	for record, err := range r.records(ctx, spans) {
		if err == nil {
			err = s.addRecord(ctx, record)
		}
		if err != nil {
			return err
		}
	}
	r.collection.selected = s.selected
	return nil
}

// selector finds the deliveries of a selection, and changes nothing in its run.
type selector struct {
	run      *run
	selected *selection
	readers  map[string]*republish.Reader // not those of the run, because a reader remembers earlier records
}

func (r *run) newSelector() *selector {
	readers := map[string]*republish.Reader{}
	for source := range r.readers {
		readers[source] = r.newReader(source)
	}
	return &selector{run: r, selected: newSelection(), readers: readers}
}

// addRecord selects the deliveries of both readings of a record that is read again. It also selects that of any
// earlier replacement, because the run repeats the retractions.
func (s *selector) addRecord(ctx context.Context, record *kafka.Record) error {
	if record.Topic != s.run.accounts.input || replacement.Is(record.Value) {
		return s.addNewReading(ctx, record)
	}
	if !s.reads(originOf(record, wholeRecord)) && !s.reads(firstOrigin(record)) {
		return nil
	}
	then, _ := s.run.collection.phaseOf(record)
	s.addEvent(then.Decoder, record)
	return s.addNewReading(ctx, record)
}

// reads reports whether the run reads the record at an origin again.
func (s *selector) reads(o origin) bool {
	log := s.run.accounts.logs[o.topicPartition]
	return log != nil && log.reads(o.offset)
}

func (s *selector) addNewReading(ctx context.Context, record *kafka.Record) error {
	switch {
	case replacement.IsRepair(record.Value):
	case replacement.Is(record.Value):
		s.selected.add(replacement.DeliveryID(record.Value))
	case record.Topic == s.run.accounts.input:
		s.addEvent(s.run.input, record)
	default:
		if err := s.run.awaitSchemas(ctx, record); err != nil {
			return err
		}
		s.readers[record.Topic].Read(record, func(d *input.Decoded, _ input.Element, _ counting.Verdict) {
			s.selected.add(d.Event.DeliveryID)
		})
	}
	return nil
}

func (s *selector) addEvent(decoder *input.Decoder, record *kafka.Record) {
	var d input.Decoded
	s.run.collection.decode(decoder, table.Copy(record), &d) // the run repairs a wrong key
	if d.Outcome == input.IsEvent {
		s.selected.add(d.Event.DeliveryID)
	}
}
