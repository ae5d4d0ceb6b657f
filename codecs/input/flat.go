package input

import (
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// scanFlat validates text and collects its fields in one pass, which halves the cost of decoding
// nearly every event: a JSON object without escapes or nested values. For any other text, valid or
// not, it returns false, and f must not be used.
func (f *fields) scanFlat(text string) bool {
	i := jsonvalue.SkipSpace(text, 0)
	if i == len(text) || text[i] != '{' {
		return false
	}
	i = jsonvalue.SkipSpace(text, i+1)
	if i < len(text) && text[i] == '}' {
		return jsonvalue.SkipSpace(text, i+1) == len(text)
	}
	ascii := true
	for {
		to, n := f.nativeKey(text[i:])
		if i += n; to == nil {
			key, end, plain := jsonvalue.ScanString(text, i)
			if end < 0 {
				return false
			}
			to, ascii, i = f.named(key), ascii && plain, end
		}
		i = jsonvalue.SkipSpace(text, i)
		if i == len(text) || text[i] != ':' {
			return false
		}
		var value jsonvalue.Value
		value, i = jsonvalue.ScanValue(text, jsonvalue.SkipSpace(text, i+1))
		if i < 0 {
			return false
		}
		ascii = ascii && (value.Note == jsonvalue.PrintableASCII || value.Kind != gjson.String)
		if to != nil {
			*to = value
		}
		i = jsonvalue.SkipSpace(text, i)
		switch {
		case i == len(text):
			return false
		case text[i] == ',':
			i = jsonvalue.SkipSpace(text, i+1)
		case text[i] == '}':
			return jsonvalue.SkipSpace(text, i+1) == len(text) && (ascii || utf8.ValidString(text))
		default:
			return false
		}
	}
}

// nativeKey is a fast path of [fields.named] for text that begins with a quoted native key: keys
// are half of an event's bytes. It also returns the key's length, or nil and 0.
func (f *fields) nativeKey(text string) (*jsonvalue.Value, int) {
	switch { // strings.HasPrefix would cost a call per comparison
	case len(text) > len(`"event_id"`) && text[:len(`"event_id"`)] == `"event_id"`:
		return &f.eventID, len(`"event_id"`)
	case len(text) > len(`"delivery_id"`) && text[:len(`"delivery_id"`)] == `"delivery_id"`:
		return &f.deliveryID, len(`"delivery_id"`)
	case len(text) > len(`"status"`) && text[:len(`"status"`)] == `"status"`:
		return &f.status, len(`"status"`)
	case len(text) > len(`"occurred_at"`) && text[:len(`"occurred_at"`)] == `"occurred_at"`:
		return &f.occurredAt, len(`"occurred_at"`)
	case len(text) > len(`"sequence"`) && text[:len(`"sequence"`)] == `"sequence"`:
		return &f.sequence, len(`"sequence"`)
	case len(text) > len(`"order_id"`) && text[:len(`"order_id"`)] == `"order_id"`:
		return &f.dimensions[model.OrderID], len(`"order_id"`)
	case len(text) > len(`"store_id"`) && text[:len(`"store_id"`)] == `"store_id"`:
		return &f.dimensions[model.StoreID], len(`"store_id"`)
	case len(text) > len(`"region"`) && text[:len(`"region"`)] == `"region"`:
		return &f.dimensions[model.Region], len(`"region"`)
	case len(text) > len(`"service"`) && text[:len(`"service"`)] == `"service"`:
		return &f.dimensions[model.Service], len(`"service"`)
	case len(text) > len(`"promised_by"`) && text[:len(`"promised_by"`)] == `"promised_by"`:
		return &f.promisedBy, len(`"promised_by"`)
	}
	return nil, 0
}
