package input

import (
	"fmt"
	"iter"
	"unsafe"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// A record may hold several events: a JSON array, or an object with an array at the profile's path
// "events". Fields that an event lacks may come from around the array. Each event is applied or
// rejected separately, so replaying one repeats no other. So is each delivery of an event whose ID is an
// array (idlist.go), and the former ID of a changed row (previous.go). Only a source can have such records,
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

	record   []byte     // the value of the record
	lists    [2]excerpt // the list in it, and Canal's parallel one of previous rows
	siblings int        // how many elements the list has
}

// excerpt is an array in a record, and one of its elements.
type excerpt struct{ list, element string }

// Value returns a record value that holds only this event, and decodes to the same event if it is
// sent to the source.
func (e *Element) Value() []byte {
	if e.Index < 0 || e.siblings == 0 {
		return e.record
	}
	return withOnly(e.record, e.lists, e.siblings)
}

// DecodeAll decodes a record that may hold several events. For each event, in order, it sets out as
// [Decoder.Decode] does and calls each.
func (d *Decoder) DecodeAll(r *Record, out *Decoded, each func(Element)) {
	defer d.traceDeletes(r, out)
	list, f := d.decode(r, out)
	if f == nil {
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
	all := &expansion{d: d, out: out, each: each, repeated: repeated, record: *r}
	all.record.Headers = func() []Header { return headers }
	if list == "" {
		all.add(f, Element{Index: -1, record: r.Value})
		return
	}
	n, _ := elements(list)
	if !all.admits(n, 0) {
		each(Element{Index: -1, record: r.Value})
		return
	}
	for i := range f.layers {
		f.layers[i].found = map[string]jsonvalue.Value{}
	}
	for lists, c := range f.elements() {
		all.add(d.decodeElement(&all.record, f, lists[0].element, c, out), Element{record: r.Value, lists: lists, siblings: n})
	}
}

// expansion numbers the events of one record, and reports them.
type expansion struct {
	d        *Decoder
	record   Record
	out      *Decoded
	each     func(Element)
	repeated int // bytes of the key and the headers
	next     int // index
}

// admits reports whether the record may hold n more events, each of which repeats more bytes of the
// value. If not, it sets the outcome.
func (x *expansion) admits(n, more int) bool {
	switch total := x.next + n; {
	case n == 0:
		*x.out = Decoded{Outcome: IsIgnored}
	case total > maxEvents:
		x.out.rejectAll(n, model.Unreadable, fmt.Sprintf("value holds %d events, more than %d", total, maxEvents))
	case total*x.repeated > maxRepeated:
		x.out.rejectAll(n, model.Unreadable, fmt.Sprintf("value holds %d events, too many for a key and headers of %d bytes", total, x.repeated))
	case total*more > maxRepeated:
		x.out.rejectAll(n, model.Unreadable, fmt.Sprintf("value holds %d delivery IDs, too many for an event of %d bytes", total, more))
	default:
		return true
	}
	return false
}

// add reports the event that was just decoded, or those that it stands for. f holds its fields if
// there are such, and is otherwise nil.
func (x *expansion) add(f *fields, e Element) {
	switch {
	case f == nil:
		x.report(e)
	case f.namesSeveral():
		x.addDeliveries(f.deliveryID.Text, e)
	default:
		x.report(e)
		*x.out = Decoded{Event: *f.change.second}
		x.report(Element{record: EncodeNative(f.change.second, x.d.lifecycle)})
	}
}

func (x *expansion) report(e Element) {
	if e.Index >= 0 {
		e.Index = x.next
	}
	x.next++
	x.each(e)
}

// Split returns one record value for each event in a record, so that they can be sent to the input.
// The value of a single event is returned unchanged.
func (d *Decoder) Split(value []byte) (all [][]byte) {
	splitter := *d.AnyKey()
	splitter.usage, splitter.splitting = nil, true
	splitter.DecodeAll(&Record{Value: value, Timestamp: MinEventTime}, &Decoded{}, func(e Element) { all = append(all, e.Value()) })
	return all
}

// elements yields each element of the list of f, and its change if the list is that of a change event.
func (f *fields) elements() iter.Seq2[[2]excerpt, *change] {
	return func(yield func([2]excerpt, *change) bool) {
		if c := f.change; c != nil && f.list == c.Row {
			for row := range c.Rows() {
				lists := [2]excerpt{{f.list, row.Row}}
				if row.Before != "" {
					lists[1] = excerpt{c.Before, row.Before}
				}
				if !yield(lists, &change{Change: row, inRow: true}) {
					return
				}
			}
			return
		}
		gjson.Parse(f.list).ForEach(func(_, element gjson.Result) bool {
			var c *change
			if f.change != nil {
				c = &change{Change: f.change.Change, inRow: true}
				c.Row = element.Raw
			}
			return yield([2]excerpt{{f.list, element.Raw}}, c)
		})
	}
}

// listIn returns the array of events in object, "" if it has none.
func (f *fields) listIn(object gjson.Result) string {
	if f.inList || f.mapping == nil || f.mapping.events == nil {
		return ""
	}
	list := f.find(f.mapping.events, &object)
	if list.Kind == gjson.String && jsonvalue.Validate(list.Text) == "" {
		list = jsonvalue.Of(gjson.Parse(list.Text))
	}
	if isArray(list) {
		return list.Text
	}
	return ""
}

// decodeOnly decodes a list in an input record, which may hold at most one event. It returns what decodeElement does.
func (d *Decoder) decodeOnly(r *Record, f *fields, out *Decoded) *fields {
	switch n, _ := elements(f.list); n {
	case 0:
		*out = Decoded{Outcome: IsIgnored}
	case 1:
		for lists, c := range f.elements() {
			return d.decodeElement(r, f, lists[0].element, c, out)
		}
	default:
		out.rejectAll(n, model.Unreadable, fmt.Sprintf("value holds %d events, %s", n, needsSource))
	}
	return nil
}

const needsSource = "but an input record must belong to one delivery: read its topic with --sources"

// elements returns how many elements a list has, and the last one.
func elements(list string) (n int, last string) {
	gjson.Parse(list).ForEach(func(_, element gjson.Result) bool {
		last = element.Raw
		n++
		return true
	})
	return n, last
}

// decodeElement decodes one event of a list. around holds the fields outside the list, and c, which
// may be nil, the change of the element. It returns the fields if they stand for further events.
func (d *Decoder) decodeElement(r *Record, around *fields, element string, c *change, out *Decoded) *fields {
	*out = Decoded{}
	f := *around
	f.index = d.newIndex()
	defer f.index.Release()
	f.index.Add(element)
	f.change = c
	is, problem := f.readElement(element, d.allowed)
	if is == event && c != nil {
		f.useUpdatedAt(c, gjson.Parse(element))
	}
	d.finish(r, &f, is, problem, out)
	return f.ifExpands(out)
}

// ifExpands returns a copy of f if its outcome stands for further events, and otherwise nil.
func (f *fields) ifExpands(out *Decoded) *fields {
	if out.Outcome == IsIgnored || !f.namesSeveral() && (f.change == nil || f.change.second == nil) {
		return nil
	}
	kept := *f // so that f escapes to the heap only here
	kept.index = nil
	return &kept
}

func (f *fields) readElement(element string, in shapes) (content, string) {
	f.list, f.inList = "", true
	return f.read(element, in)
}

// maxAround limits the total bytes around a list that are repeated for its elements.
const maxAround = 4 << 20

// withOnly returns value with its lists, of siblings elements, reduced to one element. It returns
// the bare element if the list was inside a string, or the repeated bytes would exceed maxAround.
func withOnly(value []byte, lists [2]excerpt, siblings int) []byte {
	around := len(value) - len(lists[0].list) - len(lists[1].list)
	if offsetIn(plaintext.Of(value), lists[0].list) < 0 || around*siblings > maxAround {
		return []byte(lists[0].element)
	}
	if offsetIn(plaintext.Of(value), lists[1].list) < offsetIn(plaintext.Of(value), lists[0].list) {
		lists[0], lists[1] = lists[1], lists[0]
	}
	only, copied := make([]byte, 0, around+len(lists[0].element)+len(lists[1].element)+4), 0
	for _, e := range lists {
		if start := offsetIn(plaintext.Of(value), e.list); start >= 0 {
			only = append(append(only, value[copied:start]...), '[')
			only, copied = append(append(only, e.element...), ']'), start+len(e.list)
		}
	}
	return append(only, value[copied:]...)
}

// offsetIn returns where part begins in text, or -1 if it is not a substring of the same memory.
func offsetIn(text, part string) int {
	start := int(uintptr(unsafe.Pointer(unsafe.StringData(part))) - uintptr(unsafe.Pointer(unsafe.StringData(text)))) //nolint:gosec // only compared
	if part == "" || start < 0 || start > len(text)-len(part) {
		return -1
	}
	return start
}
