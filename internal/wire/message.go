package wire

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// wireVersion is the version that this release writes as field 1 of every
// message, and the greatest that it reads. deliverystat.proto is the schema.
const wireVersion = 1

// FieldVersion is the number of the version in every message.
const FieldVersion = 1

// NoTime is the value of an optional time that is absent.
const NoTime = math.MinInt64

var errNoVersion = errors.New("missing format version")

// AppendVersion appends the format version.
func AppendVersion(b []byte) []byte {
	return AppendUint(b, FieldVersion, wireVersion)
}

// AppendTag appends the tag of a field. Numbers up to 15 take one byte; rows have no others.
func AppendTag(b []byte, field protowire.Number, typ protowire.Type) []byte {
	if field > 15 { // two bytes, up to 2047
		return append(b, byte(field)<<3|byte(typ)|0x80, byte(field>>4))
	}
	return append(b, byte(field)<<3|byte(typ))
}

// AppendUint appends a uint64, even if it is 0.
func AppendUint(b []byte, field protowire.Number, v uint64) []byte {
	return protowire.AppendVarint(AppendTag(b, field, protowire.VarintType), v)
}

// AppendInt appends a sint64, nothing for 0.
func AppendInt(b []byte, field protowire.Number, v int64) []byte {
	if v == 0 {
		return b
	}
	return AppendUint(b, field, protowire.EncodeZigZag(v))
}

// AppendBool appends a bool, nothing for false.
func AppendBool(b []byte, field protowire.Number, v bool) []byte {
	if !v {
		return b
	}
	return AppendUint(b, field, 1)
}

// AppendTime appends a sfixed64, also if it is 0: such a time is 1970.
func AppendTime(b []byte, field protowire.Number, v int64) []byte {
	return protowire.AppendFixed64(AppendTag(b, field, protowire.Fixed64Type), uint64(v))
}

// AppendOptionalTime appends an optional sfixed64, nothing for NoTime.
func AppendOptionalTime(b []byte, field protowire.Number, v int64) []byte {
	if v == NoTime {
		return b
	}
	return AppendTime(b, field, v)
}

// AppendHash appends a fixed64, nothing for 0.
func AppendHash(b []byte, field protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendFixed64(AppendTag(b, field, protowire.Fixed64Type), v)
}

// AppendText appends a string, nothing for "".
func AppendText(b []byte, field protowire.Number, v string) []byte {
	if v == "" {
		return b
	}
	return AppendString(b, field, v)
}

// AppendString appends a string, also if it is "".
func AppendString(b []byte, field protowire.Number, v string) []byte {
	b = AppendTag(b, field, protowire.BytesType)
	if len(v) < 0x80 {
		b = append(b, byte(len(v)))
	} else {
		b = protowire.AppendVarint(b, uint64(len(v)))
	}
	return append(b, v...)
}

// BeginMessage appends the tag of a nested message and reserves one byte for its length.
func BeginMessage(b []byte, field protowire.Number) []byte {
	return append(AppendTag(b, field, protowire.BytesType), 0)
}

// EndMessage writes the length of the message at start, the length of BeginMessage's result. It
// moves the message only if the length needs more than one byte.
func EndMessage(b []byte, start int) []byte {
	n := len(b) - start
	if n < 0x80 {
		b[start-1] = byte(n)
		return b
	}
	length := protowire.AppendVarint(make([]byte, 0, 10), uint64(n))
	return slices.Replace(b, start-1, start, length...)
}

// Reader reads the fields of a message and, between Enter and Leave, of a nested one. After the
// first error, Next returns false.
type Reader struct {
	all   []byte // the complete input, to which offsets refer
	pos   int
	end   int // of the message that is being read
	Field protowire.Number
	typ   protowire.Type
	Err   error
}

// NewReader returns a reader of the message b.
func NewReader(b []byte) Reader { return Reader{all: b, end: len(b)} }

// Next moves on to the next field.
func (m *Reader) Next() bool {
	if m.pos >= m.end {
		return false
	}
	if c := m.all[m.pos]; c >= 1<<3 && c < 0x80 {
		m.pos++
		m.Field, m.typ = protowire.Number(c>>3), protowire.Type(c&7)
		return true
	}
	field, typ, n := protowire.ConsumeTag(m.all[m.pos:m.end])
	m.Field, m.typ = field, typ
	return m.advance(n)
}

// fail keeps the first error. Nothing is read after it.
func (m *Reader) fail(err error) {
	if m.Err == nil {
		m.Err = err
	}
	m.pos, m.end = 0, 0
}

// is reports whether the field has the wire type that the schema says.
func (m *Reader) is(typ protowire.Type) bool { return m.typ == typ || m.isNot(typ) }

func (m *Reader) isNot(typ protowire.Type) bool {
	m.fail(fmt.Errorf("field %d has wire type %d, not %d", m.Field, m.typ, typ))
	return false
}

func (m *Reader) advance(n int) bool {
	if n < 0 {
		m.fail(protowire.ParseError(n))
		return false
	}
	m.pos += n
	return true
}

// Skip skips an unknown field.
func (m *Reader) Skip() {
	m.advance(protowire.ConsumeFieldValue(m.Field, m.typ, m.all[m.pos:m.end]))
}

// Uint reads the current field as a uint64.
func (m *Reader) Uint() uint64 {
	if !m.is(protowire.VarintType) {
		return 0
	}
	return m.varint()
}

func (m *Reader) varint() uint64 {
	if m.pos < m.end && m.all[m.pos] < 0x80 {
		m.pos++
		return uint64(m.all[m.pos-1])
	}
	v, n := protowire.ConsumeVarint(m.all[m.pos:m.end])
	m.advance(n)
	return v
}

// Int reads the current field as a sint64.
func (m *Reader) Int() int64 { return protowire.DecodeZigZag(m.Uint()) }

// Bool reads the current field as a bool.
func (m *Reader) Bool() bool { return m.Uint() != 0 }

// Hash reads the current field as a fixed64.
func (m *Reader) Hash() uint64 {
	if !m.is(protowire.Fixed64Type) {
		return 0
	}
	v, n := protowire.ConsumeFixed64(m.all[m.pos:m.end])
	m.advance(n)
	return v
}

// Time reads the current field as a sfixed64.
func (m *Reader) Time() int64 { return int64(m.Hash()) }

// span returns the offsets of the current field's content.
func (m *Reader) span() (start, end int) {
	if !m.is(protowire.BytesType) {
		return 0, 0
	}
	start = m.pos + 1
	if start > m.end {
		m.fail(io.ErrUnexpectedEOF)
		return 0, 0
	}
	n := uint64(m.all[m.pos])
	if n >= 0x80 {
		n = m.varint()
		start = m.pos
	}
	if n > uint64(m.end-start) {
		m.fail(io.ErrUnexpectedEOF)
		return 0, 0
	}
	m.pos = start + int(n)
	return start, m.pos
}

// Bytes returns the content of the current field without copying it.
func (m *Reader) Bytes() []byte {
	start, end := m.span()
	return m.all[start:end]
}

// Enter starts reading the nested message in the current field. Pass the result to Leave.
func (m *Reader) Enter() (outer int) {
	start, end := m.span()
	outer = m.end
	m.pos, m.end = start, end
	return outer
}

// Leave returns to the enclosing message, unless there was an error.
func (m *Reader) Leave(outer int) {
	if m.Err == nil {
		m.end = outer
	}
}

// Version reads field 1 and rejects a version from a later release.
func (m *Reader) Version() uint64 {
	v := m.Uint()
	if v > wireVersion {
		m.fail(fmt.Errorf("unsupported version %d, written by a later release", v))
	}
	return v
}

// Finish returns the read error, if any. what names the message in it.
func (m *Reader) Finish(what string, version uint64) error {
	if m.Err == nil && version == 0 {
		m.Err = errNoVersion
	}
	if m.Err != nil {
		return fmt.Errorf("reading %s of %d bytes: %w", what, len(m.all), m.Err)
	}
	return nil
}
