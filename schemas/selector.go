package schemas

import (
	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

// Selector returns a faster [Registry.OpenRecord] that converts only the selected part of a value. The
// function is not safe for concurrent use, and the value is valid until its next call. If it returns false,
// the record needs OpenRecord: its value is not Avro, has an unusual type, or is invalid.
func (r *Registry) Selector(s *codecs.Selection) func(record *kafka.Record, to *codecs.Record) bool {
	transcoders := map[*avroReader]transcoder{}
	var c conversion
	return func(record *kafka.Record, to *codecs.Record) bool {
		var buffer [maxFrames]frame
		all := frames(record, valuePart, &buffer)
		if len(all) == 0 || all[0].problem != "" {
			return false
		}
		known := r.cached(all[0].ref)
		if known == nil {
			return false
		}
		reader, isAvro := known.reader.(*avroReader)
		if !isAvro {
			return false
		}
		t, compiled := transcoders[reader]
		if !compiled {
			t = reader.root.selecting(s)
			transcoders[reader] = t
		}
		if !c.run(t, all[0].payload) {
			return false
		}
		to.Key, to.Value, to.MarksDefaults = r.openKey(record), c.out, false
		return true
	}
}
