package input

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// An event whose delivery ID is an array, such as the scan of a pallet, applies to each of those
// deliveries. Each is decoded from a copy of the value that lists only its ID.

func isArray(v jsonvalue.Value) bool { return v.Kind == gjson.JSON && v.Text[0] == '[' }

// namesSeveral reports whether the delivery ID is a list that was not reduced to its only element.
func (f *fields) namesSeveral() bool { return isArray(f.deliveryID) }

// onlyID returns the element of an array that has one, and any other value unchanged.
func (f *fields) onlyID(v jsonvalue.Value) jsonvalue.Value {
	if !isArray(v) {
		return v
	}
	n, last := elements(v.Text)
	if id := jsonvalue.Of(gjson.Parse(last)); n == 1 && !isArray(id) {
		return id
	}
	return v
}

// rejectList sets the outcome of an event whose delivery ID is an array.
func (f *fields) rejectList(out *Decoded) {
	switch n, _ := elements(f.deliveryID.Text); n {
	case 0:
		*out = Decoded{Outcome: IsIgnored}
	case 1:
		out.reject(model.WrongType, "delivery_id is an array, not a string")
	default:
		out.rejectAll(n, model.Unreadable, fmt.Sprintf("value holds %d delivery IDs, %s", n, needsSource))
	}
}

// addDeliveries reports an event for each of the IDs in the event e.
func (x *expansion) addDeliveries(ids string, e Element) {
	value := plaintext.Of(e.Value())
	n, _ := elements(ids)
	place, found := locate(value, ids, maxWraps)
	if !found {
		x.out.rejectAll(n, model.WrongType, "delivery_id is an array outside the JSON of the value, where it must be a string")
	}
	if n == 1 || !found || !x.admits(n, len(place.before)+len(place.after)) {
		x.report(e)
		return
	}
	one := x.record
	one.Trace = nil // the key of the record is no delivery ID
	gjson.Parse(ids).ForEach(func(_, id gjson.Result) bool {
		one.Value = place.with("[" + id.Raw + "]")
		x.d.Decode(&one, x.out)
		x.report(Element{record: one.Value})
		return true
	})
}

// gap is a value without one of its parts.
type gap struct {
	before, after string
	strings       int // how many strings the part is nested in
}

func (g gap) with(part string) []byte {
	for range g.strings {
		part = escape(part)
	}
	return []byte(g.before + part + g.after)
}

// escape returns text as the content of a JSON string.
func escape(text string) string {
	quoted, _ := json.Marshal(text) //nolint:errchkjson // any string can be encoded
	return string(quoted[1 : len(quoted)-1])
}

// locate finds the JSON value part in text, or in up to depth nested strings of it.
func locate(text, part string, depth int) (gap, bool) {
	start := offsetIn(text, part)
	if start < 0 {
		start = indexOutsideStrings(text, part)
	}
	if start >= 0 {
		return gap{before: text[:start], after: text[start+len(part):]}, true
	}
	for start, end := range jsonvalue.Strings(text) {
		if depth == 0 || end-start < len(part) {
			continue
		}
		if g, found := locate(gjson.Parse(text[start:end]).Str, part, depth-1); found {
			return gap{text[:start+1] + escape(g.before), escape(g.after) + text[end-1:], g.strings + 1}, true
		}
	}
	return gap{}, false
}

// indexOutsideStrings returns where part follows a member name in the JSON text, or -1.
func indexOutsideStrings(text, part string) int {
	for _, end := range jsonvalue.Strings(text) {
		colon := jsonvalue.SkipSpace(text, end)
		if !strings.HasPrefix(text[colon:], ":") {
			continue
		}
		if start := jsonvalue.SkipSpace(text, colon+1); strings.HasPrefix(text[start:], part) {
			return start
		}
	}
	return -1
}
