package codecs

import (
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
)

// DeliveryID returns the delivery ID that a value names by itself, for whoever
// has values without keys and has to give them one. It returns false where the
// value is no event, or names none that is valid.
func (d *Decoder) DeliveryID(value []byte) (id string, ok bool) {
	if isCorrection(value) {
		d = d.forCorrections()
	}
	text, fault := d.textOf(value)
	if fault != "" {
		return "", false
	}
	f := fields{rules: d.rules, mapping: d.mapping}
	is, _ := f.read(text, d.in)
	if is == several {
		n, only := elements(f.list)
		if n != 1 {
			return "", false
		}
		is, _ = f.readElement(only, d.in)
	}
	if d.mapping != nil && is == event {
		(&scope{d: d, f: &f, r: &Record{}}).resolve()
	}
	if d.rules >= Rules2 {
		f.deliveryID = f.deliveryID.AsText()
		if note := f.deliveryID.Note; note == jsonvalue.HalfCharacter || note == jsonvalue.NumberInBytes {
			return "", false
		}
	}
	if is != event || f.deliveryID.Kind != gjson.String || !ValidID(f.deliveryID.Text) {
		return "", false
	}
	return strings.Clone(f.deliveryID.Text), true
}
