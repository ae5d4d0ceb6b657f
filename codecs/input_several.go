package codecs

import (
	"fmt"
	"unsafe"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
)

// A record may hold several events: a JSON array of them, or an object with such an array
// where the profile says (events). What an event does not say by itself may stand around
// the array. Only a source can have such records, for a record of the input is of one
// delivery.

// maxEvents is how many events a record may hold: some hundred are usual. Each may become a
// dead letter of its own, so that more of them would cost much more than the record.
const maxEvents = 10_000

// maxRepeated bounds the key and the headers of a record times its events, in bytes: each event
// is read with them, and is a dead letter with them if it is refused. 10,000 events may have
// some 6 KB.
const maxRepeated = 64 << 20

// Element is one event of a record.
type Element struct {
	Index int // its place in the record, from 0; -1 if the record is the event

	record     []byte // the value of the record
	list, text string // the list in it, and this element of the list
	siblings   int    // how many elements the list has
}

// Value returns the value of a record that holds this event alone: sent to the source in
// place of the whole, it is read as the same event.
func (e *Element) Value() []byte {
	if e.Index < 0 {
		return e.record
	}
	return withOnly(e.record, e.list, e.text, e.siblings)
}

// DecodeAll decodes a record that may hold several events. It calls each with every one in
// its order, and with out as [Decoder.Decode] leaves it.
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
			out.refuse(Unreadable, fmt.Sprintf("value holds %d events, more than %d", n, maxEvents))
		case n > 0:
			out.refuse(Unreadable, fmt.Sprintf("value holds %d events, too many for a key and headers of %d bytes", n, repeated))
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

// Split returns the values of records that hold one event each, for whoever puts the events
// of a record that holds several into the input. Any other value is returned as it is.
func (d *Decoder) Split(value []byte) [][]byte {
	text, fault := d.textOf(nil, value)
	f := fields{rules: d.rules, mapping: d.mapping}
	if fault == "" {
		f.read(text, d.in)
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
	if f.rules < Rules2 || f.inList || f.mapping == nil || f.mapping.events == nil {
		return ""
	}
	list := f.find(f.mapping.events, &object)
	if list.Kind == gjson.String && f.rules >= Rules3 && jsonvalue.Validate(list.Text) == "" {
		list = jsonvalue.Of(gjson.Parse(list.Text))
	}
	if list.Kind == gjson.JSON && list.Text[0] == '[' {
		return list.Text
	}
	return ""
}

// decodeOnly decodes a record that should hold one event, and has a list.
func (d *Decoder) decodeOnly(r *Record, f *fields, out *Decoded) {
	switch n, last := elements(f.list); n {
	case 0:
		*out = Decoded{Outcome: IsIgnored}
	case 1:
		d.decodeElement(r, f, last, out)
	default:
		out.refuse(Unreadable, fmt.Sprintf("value holds %d events, but an input record must belong to one delivery: read its topic with --sources", n))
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

// decodeElement decodes one event of a list. around is what the record says beside it.
func (d *Decoder) decodeElement(r *Record, around *fields, element string, out *Decoded) {
	*out = Decoded{}
	f := *around
	f.index = d.newIndex()
	defer f.index.Release()
	f.index.Add(element)
	is, fault := f.readElement(element, d.in)
	d.finish(r, &f, is, fault, out)
}

// readElement reads one event of the list of f.
func (f *fields) readElement(element string, in shapes) (content, string) {
	f.list, f.inList = "", true
	return f.read(element, in)
}

// maxAround bounds what is written of the same record again and again, in bytes.
const maxAround = 4 << 20

// withOnly returns value with one element in the place of the list that it holds, which has
// siblings elements. What stands around the list is left out if it does not do so as it is,
// since the list was in a text, or if it is too much to be repeated for each of them.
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
