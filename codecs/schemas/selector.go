package schemas

import (
	"deliverystat/codecs/input"
	"deliverystat/kafka"
)

// Selector returns a faster [Registry.OpenRecord] that converts only the selected part of a value. The
// function is not safe for concurrent use, and the value is valid until its next call. If it returns false,
// the record needs OpenRecord: its value is not Avro, has an unusual type, or is invalid.
func (r *Registry) Selector(s *input.Selection) func(record *kafka.Record, to *input.Record) bool {
	return r.opener(func(t *avroType) transcoder { return t.selecting(s) })
}

// Projector is [Registry.Selector] for a function that sets the leaves of p. to.Value must not be read.
func (r *Registry) Projector(p *input.Projection) func(record *kafka.Record, to *input.Record) bool {
	return r.opener(func(t *avroType) transcoder { return t.projecting(p) })
}

// opener returns a function that runs the transcoder of a value's schema, which it compiles once.
func (r *Registry) opener(compile func(*avroType) transcoder) func(record *kafka.Record, to *input.Record) bool {
	transcoders := map[*avroReader]transcoder{}
	var last ref // of t; a schema never changes, and most records have that of the previous one
	var t transcoder
	var c conversion
	return func(record *kafka.Record, to *input.Record) bool {
		var buffer [maxFrames]frame
		all := frames(record, valuePart, &buffer)
		if len(all) == 0 || all[0].problem != "" {
			return false
		}
		if all[0].ref != last {
			known := r.cached(all[0].ref)
			if known == nil {
				return false
			}
			reader, isAvro := known.reader.(*avroReader)
			if !isAvro {
				return false
			}
			if _, compiled := transcoders[reader]; !compiled {
				transcoders[reader] = compile(reader.root)
			}
			last, t = all[0].ref, transcoders[reader]
		}
		if !c.run(t, all[0].payload) {
			return false
		}
		to.Key, to.Value, to.MarksDefaults = stringOf(r.openKey(record)), c.out, false
		return true
	}
}
