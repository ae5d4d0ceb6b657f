package codecs

import (
	"fmt"
	"unsafe"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
)

// A record may hold several events: a JSON array, or an object with an array at the profile's path
// "events". Fields that an event lacks may come from around the array. Each event is applied or
// rejected separately, so replaying one repeats no other. Only a source can have such records,
// because an input record belongs to one delivery.

// maxEvents limits the events of a record, usually a few hundred. Each can become a separate dead
// letter, which would cost far more than the record.
const maxEvents = 10_000

// maxRepeated limits the bytes of a record's key and headers times its events, because each event
// and dead letter repeats them. That allows about 6 KB for 10,000 events.
const maxRepeated = 64 << 20

// Element is one event of a record.
type Element struct {
	Index int // zero-based index in the list; -1 if the record is a single event

	record     []byte // the value of the record
	list, text string // the list in it, and this element of the list
	siblings   int    // how many elements the list has
}

// Value returns a record value that holds only this event, and decodes to the same event if it is
// sent to the source.
func (e *Element) Value() []byte {
	if e.Index < 0 {
		return e.record
	}
	return withOnly(e.record, e.list, e.text, e.siblings)
}

// DecodeAll decodes a record that may hold several events. For each event, in order, it sets out as
// [Decoder.Decode] does and calls each.
func (d *Decoder) DecodeAll(r *Record, out *Decoded, each func(Element)) {
	list, f := d.decode(r, out)
	if list == "" {
		each(Element{Index: -1, record: r.Value})
		return
	}
	var headers []Header
	if r.Headers != nil {
		headers = r.Headers()
	}
	repeated := len(r.Key)
	for _, h := range headers {
		repeated += len(h.Key) + len(h.Value) + 16
	}
	n, _ := elements(list)
	if n == 0 || n > maxEvents || n*repeated > maxRepeated {
		*out = Decoded{Outcome: IsIgnored}
		switch {
		case n > maxEvents:
			out.reject(Unreadable, fmt.Sprintf("value holds %d events, more than %d", n, maxEvents))
		case n > 0:
			out.reject(Unreadable, fmt.Sprintf("value holds %d events, too many for a key and headers of %d bytes", n, repeated))
		}
		each(Element{Index: -1, record: r.Value})
		return
	}
	one := Record{Key: r.Key, Headers: func() []Header { return headers }, Timestamp: r.Timestamp, Topic: r.Topic, Zoneless: r.Zoneless}
	for i := range f.layers {
		f.layers[i].found = map[string]jsonvalue.Value{}
	}
	index := 0
	gjson.Parse(list).ForEach(func(_, element gjson.Result) bool {
		d.decodeElement(&one, f, element.Raw, out)
		each(Element{Index: index, record: r.Value, list: list, text: element.Raw, siblings: n})
		index++
		return true
	})
}

// Split returns one record value for each event in a list, so that they can be sent to the input.
// Any other value is returned unchanged.
func (d *Decoder) Split(value []byte) [][]byte {
	text, problem := d.textOf(nil, value)
	f := fields{semantics: d.semantics, mapping: d.mapping}
	if problem == "" {
		f.read(text, d.allowed)
	}
	list := f.list
	n, _ := elements(list)
	if list == "" || n > maxEvents {
		return [][]byte{value}
	}
	var all [][]byte
	gjson.Parse(list).ForEach(func(_, element gjson.Result) bool {
		all = append(all, withOnly(value, list, element.Raw, n))
		return true
	})
	return all
}

// listIn returns the array of events in object, "" if it has none.
func (f *fields) listIn(object gjson.Result) string {
	if f.semantics < Rules2 || f.inList || f.mapping == nil || f.mapping.events == nil {
		return ""
	}
	list := f.find(f.mapping.events, &object)
	if list.Kind == gjson.String && f.semantics >= Rules3 && jsonvalue.Validate(list.Text) == "" {
		list = jsonvalue.Of(gjson.Parse(list.Text))
	}
	if list.Kind == gjson.JSON && list.Text[0] == '[' {
		return list.Text
	}
	return ""
}

// decodeOnly decodes a list in an input record, which may hold at most one event.
func (d *Decoder) decodeOnly(r *Record, f *fields, out *Decoded) {
	switch n, last := elements(f.list); n {
	case 0:
		*out = Decoded{Outcome: IsIgnored}
	case 1:
		d.decodeElement(r, f, last, out)
	default:
		out.reject(Unreadable, fmt.Sprintf("value holds %d events, but an input record must belong to one delivery: read its topic with --sources", n))
	}
}

// elements returns how many elements a list has, and the last one.
func elements(list string) (n int, last string) {
	gjson.Parse(list).ForEach(func(_, element gjson.Result) bool {
		last = element.Raw
		n++
		return true
	})
	return n, last
}

// decodeElement decodes one event of a list. around holds the fields outside the list.
func (d *Decoder) decodeElement(r *Record, around *fields, element string, out *Decoded) {
	*out = Decoded{}
	f := *around
	f.index = d.newIndex()
	defer f.index.Release()
	f.index.Add(element)
	is, problem := f.readElement(element, d.allowed)
	d.finish(r, &f, is, problem, out)
}

func (f *fields) readElement(element string, in shapes) (content, string) {
	f.list, f.inList = "", true
	return f.read(element, in)
}

// maxAround limits the total bytes around a list that are repeated for its elements.
const maxAround = 4 << 20

// withOnly returns value with its list, of siblings elements, reduced to one element. It returns
// the bare element if the list was inside a string, or the repeated bytes would exceed maxAround.
func withOnly(value []byte, list, element string, siblings int) []byte {
	if len(value) == 0 {
		return nil
	}
	start := int(uintptr(unsafe.Pointer(unsafe.StringData(list))) - uintptr(unsafe.Pointer(unsafe.SliceData(value)))) //nolint:gosec // only compared
	end := start + len(list)
	if start < 0 || end > len(value) || string(value[start:end]) != list || (len(value)-len(list))*siblings > maxAround {
		return []byte(element)
	}
	only := make([]byte, 0, len(value)-len(list)+len(element)+2)
	only = append(append(only, value[:start]...), '[')
	only = append(append(only, element...), ']')
	return append(only, value[end:]...)
}
