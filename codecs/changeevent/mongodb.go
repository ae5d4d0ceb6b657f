package changeevent

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// Describe completes the update of a document from the fields that it has set or removed, which MongoDB and Debezium
// both send in updateDescription. The document itself is looked up when the change is read, so it may be gone, or newer.
func (e Envelope) Describe(c *Change) {
	description := e.Member("updateDescription")
	if c.Op != Update || !description.IsObject() {
		return
	}
	absent, set, unknown, touched := c.Row == "", map[string]any{}, map[string]any{}, map[string]bool{}
	for path, value := range gjson.Parse(e.row(description.Get("updatedFields"))).ForEach {
		now, _ := e.inDocument(c.Row, path.Str)
		// Extended JSON has several spellings of a value, and Debezium mixes them.
		alike := !strings.Contains(now.Raw, `"$`) || now.Get("$date").Exists() && now.Get("$date").Type == value.Get("$date").Type
		if unknown[path.Str] = nil; absent || now.Exists() && alike && !reflect.DeepEqual(now.Value(), value.Value()) {
			set[path.Str] = json.RawMessage(value.Raw)
		}
	}
	removed := map[string]any{} // as nulls, because a missing field means "unchanged"
	for _, path := range description.Get("removedFields").Array() {
		unknown[path.Str] = nil
		switch now, inArray := e.inDocument(c.Row, path.Str); {
		case inArray: // no profile takes a null from there, and with would turn the array into an object
		case now.Type == gjson.Null:
			removed[path.Str] = nil
		default: // a later update has set the field again
			set[path.Str] = nil
		}
	}
	for path := range unknown {
		name, _, _ := strings.Cut(path, ".")
		touched[name] = true
	}
	switch c.Partial, c.Overtaken = true, !absent && len(set) > 0; {
	case absent:
		c.Row = merge(c.Before, e.row(e.Member("documentKey")))
	case c.Before != "": // the pre-image has the other fields as they were
		c.Row = merge(c.Row, Columns(c.Before, func(name string, _ gjson.Result) bool { return !touched[name] }))
	default: // the other fields are as before, and the old values of these are unknown
		if c.Before = with(c.Row, unknown); !c.Overtaken && len(removed) == 0 {
			return // the usual case, in which the document is right as it is
		}
	}
	maps.Copy(set, removed)
	c.Row = with(c.Row, set)
}

// inDocument returns the value at a path such as "to.city", and whether the path leads through an array.
func (e Envelope) inDocument(document, path string) (value gjson.Result, inArray bool) {
	value = gjson.Parse(document)
	for name := range strings.SplitSeq(path, ".") {
		inArray = inArray || value.IsArray()
		value = e.Inner(value, name)
	}
	return value, inArray
}

// maxDepth is the deepest nesting of a MongoDB document.
const maxDepth = 100

// with returns a document with other values at some paths: "to.city" is a member of "to".
func with(document string, values map[string]any) string {
	open := func(text string) map[string]any {
		object := map[string]any{}
		for name, value := range gjson.Parse("{" + members(text) + "}").ForEach {
			object[name.Str] = json.RawMessage(value.Raw)
		}
		return object
	}
	root := open(document)
	for _, path := range slices.Sorted(maps.Keys(values)) {
		at, names := root, strings.SplitN(path, ".", maxDepth)
		for _, name := range names[:len(names)-1] {
			if _, opened := at[name].(map[string]any); !opened {
				text, _ := at[name].(json.RawMessage)
				at[name] = open(string(text))
			}
			at = at[name].(map[string]any)
		}
		at[names[len(names)-1]] = values[path]
	}
	text, _ := json.Marshal(root) //nolint:errchkjson // its values are valid JSON
	return string(text)
}

// IsDocument reports whether the row is a MongoDB document. A flattened delete of one has no field at all.
func (c *Change) IsDocument() bool {
	if c.Tool == Flattened {
		return gjson.Get(c.Row, "_id").Exists() || Columns(c.Row, func(name string, _ gjson.Result) bool { return c.HoldsRow(name) }) == "{}"
	}
	return c.Tool == MongoDB || gjson.Get(c.Source, "connector").Str == "mongodb"
}

// Replaces reports whether c has replaced a whole MongoDB document, and so has removed each field that the new one lacks.
// A flattened update has the whole document too, and does not say whether it was a replacement.
func (c *Change) Replaces() bool {
	return c.Op == Update && !c.Partial && c.Row != "" && (c.Tool != MongoDB || c.OpName == "replace") && c.IsDocument()
}

// KeyRow returns the columns of a record key as a row. Debezium's MongoDB connector calls _id "id"
// there, and sends it as JSON in a string unless the document is flattened.
func (c *Change) KeyRow(columns gjson.Result) string {
	switch id := columns.Get("id"); {
	case !id.Exists() || !c.IsDocument():
		return columns.Raw
	case strings.ContainsAny(id.Str, `"{`) && gjson.Valid(id.Str):
		return merge(columns.Raw, `{"_id":`+id.Str+`}`)
	default:
		return merge(columns.Raw, `{"_id":`+id.Raw+`}`)
	}
}
