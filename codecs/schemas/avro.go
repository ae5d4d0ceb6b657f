package schemas

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/avro"
)

// avroReader decodes the payloads of one Avro schema.
type avroReader struct {
	schema *avro.Schema
	bytes  bool      // the schema is "bytes"
	root   *avroType // may be nil
}

// newAvroReader compiles a schema, after those that it refers to.
func newAvroReader(schema string, references []string) (reader, error) {
	var cache avro.SchemaCache
	branches := branchNames{} // filled before the first record is decoded
	options := append(avroTypes(branches), avro.WithLaxNames(func(string) error { return nil }))
	for _, reference := range references {
		if _, err := cache.Parse(reference, options...); err != nil {
			return nil, fmt.Errorf("parsing a referenced schema: %w", err)
		}
	}
	s, err := cache.Parse(schema, options...)
	if err != nil {
		return nil, err
	}
	root := s.Root()
	if root.Type == "bytes" {
		return &avroReader{schema: s, bytes: true}, nil
	}
	branches.collect(root, "")
	known := namedTypes{types: map[string]*avroType{}, branches: branches}
	return &avroReader{schema: s, root: known.compile(root, "")}, nil
}

// read implements reader.
func (r *avroReader) read(payload []byte) ([]byte, error) {
	if text, ok := r.root.transcoder().transcode(payload); ok {
		return text, nil
	}
	return r.decode(payload)
}

// decode reads any payload, with the library.
func (r *avroReader) decode(payload []byte) ([]byte, error) {
	var v any
	rest, err := r.schema.Decode(payload, &v)
	if r.bytes {
		// These bytes are an outbox payload. Confluent's serializer omits the length of top-level
		// bytes, and other serializers write it.
		content, _ := v.(blob)
		if err != nil || len(rest) > 0 {
			content = payload
		}
		return content, nil
	}
	switch {
	case err != nil:
		return nil, err
	case len(rest) > 0:
		return nil, fmt.Errorf("%d trailing bytes", len(rest))
	}
	return appendJSON(nil, v)
}

// blob is a value of the type bytes or fixed.
type blob []byte

// avroTypes returns the conversions that differ from Kafka Connect's converter, which would lose
// information. Timestamps stay integers, because a profile may set their zone. Local times become
// text without a zone, and decimals become digits.
func avroTypes(branches branchNames) []avro.SchemaOpt {
	asTime := func(logical, layout string, of func(n int64) time.Time) avro.SchemaOpt {
		return avro.CustomType{LogicalType: logical, Decode: func(v any, _ *avro.SchemaNode) (any, error) {
			switch n := v.(type) {
			case int32:
				return of(int64(n)).UTC().Format(layout), nil
			case int64:
				return of(n).UTC().Format(layout), nil
			}
			return nil, avro.ErrSkipCustomType
		}}
	}
	const timeOfDay, both = "15:04:05.999999", "2006-01-02T15:04:05.999999999"
	return []avro.SchemaOpt{
		avro.CustomType{LogicalType: "timestamp-millis"},
		avro.CustomType{LogicalType: "timestamp-micros"},
		avro.CustomType{LogicalType: "timestamp-nanos"},
		asTime("local-timestamp-millis", both, time.UnixMilli),
		asTime("local-timestamp-micros", both, time.UnixMicro),
		asTime("local-timestamp-nanos", both, func(n int64) time.Time { return time.Unix(0, n) }),
		asTime("date", time.DateOnly, dateOf),
		asTime("time-millis", timeOfDay, time.UnixMilli),
		asTime("time-micros", timeOfDay, time.UnixMicro),
		avro.CustomType{LogicalType: "decimal", Decode: func(v any, schema *avro.SchemaNode) (any, error) {
			return decimal(v, schema.Scale)
		}},
		avro.CustomType{LogicalType: "uuid", Decode: func(v any, schema *avro.SchemaNode) (any, error) {
			switch b, ok := v.([]byte); {
			case !ok:
				return v, nil
			case len(b) != 16: // the logical type does not enforce the length
				return asBinary(v, schema)
			default:
				return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]), nil
			}
		}},
		avro.CustomType{AvroType: "bytes", Decode: asBinary},
		avro.CustomType{AvroType: "fixed", Decode: asBinary},
		avro.CustomType{AvroType: "record", Decode: (&records{branches: branches}).decode},
	}
}

func dateOf(days int64) time.Time { return time.Unix(days*24*60*60, 0) }

func asBinary(v any, _ *avro.SchemaNode) (any, error) {
	b, _ := v.([]byte)
	return blob(b), nil
}

// decimal returns the digits of a number whose bytes are its unscaled value.
func decimal(v any, scale int) (any, error) {
	b, ok := v.([]byte)
	if !ok {
		return nil, fmt.Errorf("a decimal has the unexpected type %T", v)
	}
	if scale < 0 || scale > maxScale || len(b) > maxDigits {
		return nil, fmt.Errorf("a decimal has %d bytes and a scale of %d", len(b), scale)
	}
	return text(avro.RatFromBytes(b, scale).FloatString(scale)), nil
}

// Database decimals fit these limits. The cost of formatting is quadratic in the digits.
const (
	maxScale  = 200
	maxDigits = 200 // bytes
)

// records converts the records of one schema to objects. Maps need several times the memory, which
// matters because a small payload can hold a million records.
type records struct {
	names    sync.Map // of fields, by *avro.SchemaNode
	branches branchNames
}

func (r *records) decode(v any, schema *avro.SchemaNode) (any, error) {
	fields, _ := v.(map[string]any)
	if schema.Name == "VariableScaleDecimal" || strings.HasSuffix(schema.Name, ".VariableScaleDecimal") { // Debezium's number of a column without a scale
		scale, hasScale := fields["scale"].(int32)
		if unscaled, ok := fields["value"].(blob); ok && hasScale {
			return decimal([]byte(unscaled), int(scale))
		}
	}
	if name := r.branches.typeOf(schema); name != "" {
		fields[typeMember] = name
	}
	known, ok := r.names.Load(schema)
	if !ok { // all records of a schema have the same fields
		known, _ = r.names.LoadOrStore(schema, slices.Sorted(maps.Keys(fields)))
	}
	names, _ := known.([]string)
	o := &object{names, make([]any, len(names))}
	for i, name := range names {
		o.values[i] = fields[name]
	}
	return o, nil
}
