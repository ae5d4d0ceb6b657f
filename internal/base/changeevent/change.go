// Package changeevent reads the envelopes in which change data capture tools report a change of a
// database row: the operation, the row, its previous version, the commit time and the log position.
package changeevent

import (
	"iter"
	"strings"

	"github.com/tidwall/gjson"
)

// Tool is the name of the software that wrote a change event.
type Tool string

// The tools whose envelopes are recognized.
const (
	Debezium   Tool = "Debezium" // also Flink's format debezium-json
	Flattened  Tool = "Debezium's ExtractNewRecordState"
	Maxwell    Tool = "Maxwell"
	Canal      Tool = "Canal"
	DMS        Tool = "AWS DMS"
	GoldenGate Tool = "GoldenGate"
	MongoDB    Tool = "MongoDB"
	Webhook    Tool = "a database webhook" // of Supabase or Hasura
)

// Op is what happened to a row.
type Op uint8

// The operations.
const (
	Invalid Op = iota // the tool has no such operation
	Insert
	Update
	Delete
	Snapshot // the row was read from the table, so its commit time is unknown
	Other    // no row has changed: a schema change, a truncation or a marker
)

// Change is one change event.
type Change struct {
	Tool   Tool
	Op     Op
	OpName string // as sent

	// Row is the JSON of the new row or, for a delete, of the old one. It is "" if none was sent.
	// Canal sends an array; see [Change.Rows].
	Row string
	// Partial says that Row may lack the columns that an update has not changed.
	Partial bool

	Field     string // the path of the new row in the envelope; "" if there is no envelope
	TablePath string // the path of the table's name

	// Committed is the commit time as sent, if the tool has one. GoldenGate's has no zone.
	Committed gjson.Result
	// Source is the JSON of Debezium's source block, or "".
	Source string

	before      string // the previous row as sent
	changedOnly bool   // before has only the columns that have changed
	position    func(*Change) (int64, bool)
	mark        gjson.Result // the member that holds the position
}

// Rows yields c, or one change for each row of a Canal message.
func (c *Change) Rows() iter.Seq[Change] {
	return func(yield func(Change) bool) {
		if !strings.HasPrefix(c.Row, "[") {
			yield(*c)
			return
		}
		olds := gjson.Parse(c.before).Array()
		one := *c
		gjson.Parse(c.Row).ForEach(func(_, row gjson.Result) bool {
			if one.Row, one.before = row.Raw, ""; len(olds) > 0 {
				one.before, olds = olds[0].Raw, olds[1:]
			}
			return yield(one)
		})
	}
}

// Before returns the previous row as it was sent, or "". It is a substring of the envelope, unless
// that has it in a string.
func (c *Change) Before() string { return c.before }

// Previous returns the JSON of the row before an update, or "" if it is unknown. It may lack
// columns, and if it repeats one, the last value counts.
func (c *Change) Previous() string {
	switch {
	case c.Op != Update || !isObject(c.before):
		return ""
	case c.changedOnly:
		return merge(c.Row, c.before)
	}
	return c.before
}

// Sequence returns the log position as an integer that keeps the order of the changes of a row.
func (c *Change) Sequence() (int64, bool) {
	if c.position == nil {
		return 0, false
	}
	return c.position(c)
}

// Wrap returns an envelope that has nothing but row, at the place of the new row.
func (c *Change) Wrap(row string) string {
	if c.Field == "" {
		return row
	}
	if c.Tool == Canal {
		row = "[" + row + "]"
	}
	return `{"` + strings.ReplaceAll(c.Field, ".", `":{"`) + `":` + row + strings.Repeat("}", 1+strings.Count(c.Field, "."))
}

// HoldsRow reports whether a member of the envelope has columns of the row.
func (c *Change) HoldsRow(member string) bool {
	switch member {
	case "before", "after":
		return c.Field == "after"
	case "old_record":
		return c.Field == "record"
	case "documentKey", "updateDescription", "fullDocumentBeforeChange":
		return c.Tool == MongoDB
	}
	first, _, _ := strings.Cut(c.Field, ".")
	return member == first
}

// IsDocument reports whether the row is a MongoDB document.
func (c *Change) IsDocument() bool {
	return c.Tool == MongoDB || gjson.Get(c.Source, "connector").Str == "mongodb"
}

// KeyRow returns the columns of a record key as a row. Debezium's MongoDB connector calls _id "id"
// there, and sends it as JSON in a string.
func (c *Change) KeyRow(columns gjson.Result) string {
	id := columns.Get("id")
	switch {
	case c.Tool != Debezium || id.Type != gjson.String || !c.IsDocument():
		return columns.Raw
	case gjson.Valid(id.Str):
		return `{"_id":` + id.Str + `}`
	}
	return `{"_id":` + id.Raw + `}`
}

func isObject(text string) bool { return strings.HasPrefix(text, "{") }

// merge returns an object with the members of a and then those of b. Either may be "".
func merge(a, b string) string {
	members := func(object string) string {
		if !isObject(object) {
			return ""
		}
		return strings.TrimSpace(object[1:strings.LastIndexByte(object, '}')])
	}
	switch first, second := members(a), members(b); {
	case first == "" && isObject(b):
		return b
	case second == "":
		return a
	default:
		return "{" + first + "," + second + "}"
	}
}
