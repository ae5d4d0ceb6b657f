// Package attr holds the attributes that a user names, such as a courier or a tracking number.
//
// Each value carries its name, so a table needs no setting for them. No count, order of events or hash depends on
// them, and a release that skips them has the same counts.
//
// A cleared attribute is stored as an empty text, so that its stamp outranks a value that arrives late. The methods
// that return values hide it. Only [Stored] yields it.
package attr

import (
	"cmp"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
)

const (
	// Max limits the attributes of a profile, of an event and of a row.
	Max = 8
	// NameRule describes the names that [ValidName] accepts.
	NameRule = "1 to 32 characters of [a-z][a-z0-9_]*"

	maxName = 32
	// typicalSize is enough for most encodings, whose buffer then stays on the stack.
	typicalSize = 256
)

// ValidName reports whether name follows [NameRule]. Such a name needs no escapes in JSON or in a URL.
func ValidName(name string) bool {
	for i := range len(name) {
		switch c := name[i]; {
		case c >= 'a' && c <= 'z':
		case i > 0 && (c >= '0' && c <= '9' || c == '_'):
		default:
			return false
		}
	}
	return name != "" && len(name) <= maxName
}

// Stamp orders the events that have carried an attribute. The time comes first under any order of the table,
// because the sequences of a reused delivery ID begin again.
type Stamp struct {
	At       int64 // event time, Unix nanoseconds
	Sequence int64
	Rank     uint8 // of the event's status
}

// Compare orders two stamps like [cmp.Compare].
func (s Stamp) Compare(other Stamp) int {
	if s.At != other.At {
		return cmp.Compare(s.At, other.At)
	}
	return cmp.Or(cmp.Compare(s.Sequence, other.Sequence), cmp.Compare(s.Rank, other.Rank))
}

// Above returns the least stamp that outranks both a and b. It has the later of their times, so every event with a later
// time outranks the result.
func Above(a, b Stamp) Stamp {
	if a.Compare(b) < 0 {
		a = b
	}
	switch {
	case a.Rank < math.MaxUint8:
		a.Rank++
	case a.Sequence < math.MaxInt64:
		a.Sequence, a.Rank = a.Sequence+1, 0
	}
	return a
}

// Value is one attribute. In a row, Stamp is that of the latest event with the attribute. In an event, Stamp is zero.
// An empty Text clears the attribute.
type Value struct {
	Name, Text string
	Stamp
}

// Values is up to [Max] attributes, ordered by name and encoded as codecs/deliverystat.proto describes. It is a string,
// so that events stay comparable. The zero value has no attributes.
type Values string

// Of encodes at most [Max] values with valid names, which must be distinct and in order. Any other list can be read only
// with [Stored].
func Of(values ...Value) Values {
	b, previous := make([]byte, 0, typicalSize), Stamp{}
	for i := range values {
		v := &values[i]
		head := byte(len(v.Name))
		if v.Stamp != previous {
			head |= hasStamp
		}
		b = binary.LittleEndian.AppendUint16(append(b, head), uint16(len(v.Text)))
		b = append(append(b, v.Name...), v.Text...)
		if v.Stamp != previous {
			b = binary.LittleEndian.AppendUint64(b, uint64(v.At))
			b = binary.LittleEndian.AppendUint64(b, uint64(v.Sequence))
			b, previous = append(b, v.Rank), v.Stamp
		}
	}
	return Values(b)
}

const (
	hasStamp  = 0x80 // in the first byte of a value
	headSize  = 3
	stampSize = 17
)

// next decodes the first value into v, which holds the previous one. It returns false at the end, and for damaged bytes.
func (all Values) next(v *Value) (rest Values, ok bool) {
	if len(all) < headSize {
		return all, false
	}
	text := headSize + int(all[0]&^hasStamp)
	stamp := text + int(all[1]) + int(all[2])<<8
	end := stamp
	if all[0]&hasStamp != 0 {
		end += stampSize
	}
	if end > len(all) {
		return all, false
	}
	v.Name, v.Text = string(all[headSize:text]), string(all[text:stamp])
	if end > stamp {
		b := []byte(all[stamp:end])
		v.Stamp = Stamp{int64(binary.LittleEndian.Uint64(b)), int64(binary.LittleEndian.Uint64(b[8:])), b[16]}
	}
	return all[end:], true
}

// All yields the values in the order of their names, without the cleared attributes.
func (all Values) All() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		var v Value
		rest, ok := all.next(&v)
		for ok && (v.Text == "" || yield(v)) {
			rest, ok = rest.next(&v)
		}
	}
}

// Stored is [Values.All] with the cleared attributes.
func Stored(all Values) iter.Seq[Value] {
	return func(yield func(Value) bool) {
		var v Value
		rest, ok := all.next(&v)
		for ok && yield(v) {
			rest, ok = rest.next(&v)
		}
	}
}

// Find returns an attribute, which may be cleared, and whether all has it.
func Find(all Values, name string) (Value, bool) {
	for v := range Stored(all) {
		if v.Name == name {
			return v, true
		}
	}
	return Value{}, false
}

// Any reports whether all has an attribute that is not cleared.
func Any(all Values) bool {
	for range all.All() {
		return true
	}
	return false
}

// Get returns the text of an attribute, or "".
func (all Values) Get(name string) string {
	for v := range all.All() {
		if v.Name == name {
			return v.Text
		}
	}
	return ""
}

// Map returns the texts by name, or nil if there are none.
func (all Values) Map() map[string]string {
	if !Any(all) {
		return nil
	}
	texts := map[string]string{}
	for v := range all.All() {
		texts[v.Name] = v.Text
	}
	return texts
}

// Since returns the values of a row that were carried at or after an event time.
func (all Values) Since(at int64) Values {
	for v := range Stored(all) {
		if v.At < at {
			return Of(slices.DeleteFunc(slices.Collect(Stored(all)), func(v Value) bool { return v.At < at })...)
		}
	}
	return all
}

// With returns the values of a row after those of an event. Each name keeps its greatest value by stamp and then by
// text. Beyond [Max] names, those with the greatest stamps stay, so a renamed attribute displaces its former name.
// Neither rule depends on the order or the repetition of events.
func (all Values) With(event Values, stamp Stamp) Values {
	merged := make([]Value, 0, Max)
	for v := range Stored(all) {
		merged = append(merged, v)
	}
	i := 0
	for v := range Stored(event) {
		v.Stamp = stamp
		for i < len(merged) && merged[i].Name < v.Name {
			i++
		}
		if i == len(merged) || merged[i].Name != v.Name {
			merged = slices.Insert(merged, i, v)
		} else if order := stamp.Compare(merged[i].Stamp); order > 0 || order == 0 && v.Text > merged[i].Text {
			merged[i] = v
		}
	}
	if len(merged) > Max {
		slices.SortStableFunc(merged, func(a, b Value) int { return b.Compare(a.Stamp) })
		merged = merged[:Max]
		slices.SortFunc(merged, func(a, b Value) int { return strings.Compare(a.Name, b.Name) })
	}
	return Of(merged...)
}

// Merge returns the values of a row after values that have their own stamps, by the rules of [Values.With].
func Merge(row, stamped Values) Values {
	for v := range Stored(stamped) {
		row = row.With(Of(v), v.Stamp)
	}
	return row
}

// Describe returns the attributes for a person, as in `courier cleared, reason="rain"`.
func Describe(all Values) string {
	var parts []string
	for v := range Stored(all) {
		if v.Text == "" {
			parts = append(parts, v.Name+" cleared")
		} else {
			parts = append(parts, v.Name+"="+strconv.Quote(v.Text))
		}
	}
	return strings.Join(parts, ", ")
}
