package input

import (
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// DeliveryID returns the delivery ID in a value, for callers that must key an unkeyed record. It
// returns false if the value is not an event or has no valid ID.
func (d *Decoder) DeliveryID(value []byte) (id string, ok bool) {
	return d.DeliveryIDOf(&Record{Value: value})
}

// DeliveryIDOf is like [Decoder.DeliveryID], but also follows the paths of the profile to the key,
// the headers and the topic of r. Those name a delivery even if the value is unreadable.
func (d *Decoder) DeliveryIDOf(r *Record) (id string, ok bool) {
	if r.Value == nil || d.mapping.hasMarks() { // the key may name the delivery
		var out Decoded
		d.AnyKey().Decode(&Record{Key: r.Key, Value: r.Value, Headers: r.Headers, Topic: r.Topic, Timestamp: r.Timestamp}, &out)
		if out.Event.Correction.FromStream() {
			return strings.Clone(out.Event.DeliveryID), true
		}
	}
	if isCorrection(r.Value) {
		d = d.forCorrections()
	}
	f := fields{mapping: d.mapping, marksDefaults: r.MarksDefaults, index: d.newIndex()}
	defer f.index.Release()
	is := unknownShape
	if text, problem := d.textOf(f.index, r.Value); problem == "" {
		is, _ = f.read(text, d.allowed)
	}
	if is == eventList {
		if n, only := elements(f.list); n == 1 {
			f.change = nil
			is, _ = f.readElement(only, d.allowed)
		}
	}
	if is != event && (d.mapping == nil || !d.mapping.idOutside) {
		return "", false
	}
	s := &scope{d: d, f: &f, r: r}
	if s.resolve(); f.isDelete() {
		s.readDeletedRow()
	}
	f.deliveryID = f.onlyID(f.deliveryID).AsText()
	if note := f.deliveryID.Note; note == jsonvalue.LoneSurrogate || note == jsonvalue.BinaryDecimal {
		return "", false
	}
	if f.deliveryID.Kind != gjson.String || !model.ValidID(f.deliveryID.Text) {
		return "", false
	}
	return strings.Clone(f.deliveryID.Text), true
}
