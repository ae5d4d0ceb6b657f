// Package changeevent reads the envelopes in which change data capture tools report a change of a
// database row: the operation, the row, its previous version, the commit time and the log position.
package changeevent

import (
	"iter"
	"slices"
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
	Truncate // all rows were deleted, and none is named
	Other    // no row has changed: a statement, a schema change, a heartbeat or a marker
)

// opOf returns the operation of that name. names are the tool's, in the order of the constants from Insert.
func opOf(name string, names ...string) Op { return Op(1 + slices.Index(names, name)) }

// Change is one change event.
type Change struct {
	Tool   Tool
	Op     Op
	OpName string // as sent

	// Row is the JSON of the new row or, for a delete, of the old one. It is "" if none was sent.
	// Canal sends an array; see [Change.Rows].
	Row string
	// Before is the previous row as it was sent, or "". It is a substring of the envelope, unless that has it in a string.
	Before string
	// Partial says that Row may lack the columns that an update has not changed, and is not in the envelope as it is.
	Partial bool
	// Overtaken says that the document was looked up after a later change.
	Overtaken bool

	Field     string // the path of the new row in the envelope; "" if there is no envelope
	TablePath string // the path of the table's name

	// Committed is the commit time as sent, if the tool has one. GoldenGate's has no zone.
	Committed gjson.Result
	// ByConnector says that Committed is only the time at which the tool read the change.
	ByConnector bool
	// ReadAt is the time at which the tool read a snapshot row, if the tool may have no commit times.
	ReadAt gjson.Result
	// Envelope is the JSON from which the change was read. It is "" for the data of a CloudEvent.
	Envelope string
	// Source is the JSON of Debezium's source block, or "".
	Source string

	position gjson.Result // the member that holds the log position
}

// Rows yields c, or one change for each row of a Canal message.
func (c *Change) Rows() iter.Seq[Change] {
	return func(yield func(Change) bool) {
		if !strings.HasPrefix(c.Row, "[") {
			yield(*c)
			return
		}
		olds := gjson.Parse(c.Before).Array()
		one := *c
		for _, row := range gjson.Parse(c.Row).ForEach {
			if one.Row, one.Before = row.Raw, ""; len(olds) > 0 {
				one.Before, olds = olds[0].Raw, olds[1:]
			}
			if !yield(one) {
				return
			}
		}
	}
}

// Previous returns the JSON of the row before an update, or "" if it is unknown. It may lack
// columns, and if it repeats one, the last value counts.
func (c *Change) Previous() string {
	switch {
	case c.Op != Update || !isObject(c.Before):
		return ""
	case c.Tool != Maxwell && c.Tool != Canal: // those send only the columns that have changed
		return c.Before
	}
	// A minimal row image has nothing there, or the key, and does not say what has changed.
	row := gjson.Parse(c.Row).Map()
	if members(c.Before) == "" || Columns(c.Before, func(name string, v gjson.Result) bool { return v.Type != gjson.Null && !row[name].Exists() }) != "{}" {
		return ""
	}
	return merge(c.Row, c.Before)
}

// Sequence returns the log position as an integer that keeps the order of the changes of a row.
func (c *Change) Sequence() (int64, bool) {
	p := ParseLogPositionMember(c.position)
	if c.Tool == Flattened {
		p = ParseFlattenedLogPosition(c.Row)
	}
	return p.Sequence()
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

// HoldsRow reports whether a member of the envelope has columns of the row, or is a column of a flattened one.
func (c *Change) HoldsRow(member string) bool {
	if c.Tool == Flattened {
		return !strings.HasPrefix(member, "__")
	}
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

// FillsColumns reports whether a deleted row may have invented values. For each NOT NULL column that the log lacks,
// as PostgreSQL's does by default, Debezium sends the column's default, or else 0, "" or 1970.
func (c *Change) FillsColumns() bool {
	return (c.Tool == Debezium || c.Tool == Flattened) && !c.IsDocument() &&
		!slices.Contains([]string{"mysql", "mariadb", "sqlserver"}, gjson.Get(c.Source, "connector").Str)
}

// FillsUpdate reports whether the unchanged columns of an update have invented values, as those of a deleted row may. Debezium
// does that if Oracle does not log all columns. Oracle stores an empty string as NULL, so each empty string is invented.
func (c *Change) FillsUpdate() bool {
	if c.Tool != Debezium || c.Op != Update || !strings.Contains(c.Before, `""`) || gjson.Get(c.Source, "connector").Str != "oracle" {
		return false
	}
	return Columns(c.Before, func(_ string, value gjson.Result) bool { return value.Raw == `""` }) != "{}"
}

// MayFillNulls reports whether an update may have null in place of an unchanged column that the log lacks. The previous
// row then has null too. That happens if Oracle does not log all columns, and AWS DMS does not name its source.
func (c *Change) MayFillNulls() bool {
	if c.Op != Update {
		return false
	}
	return c.Tool == DMS || c.Tool == Debezium && gjson.Get(c.Source, "connector").Str == "oracle"
}

// Columns returns an object with the members of row that keep selects.
func Columns(row string, keep func(name string, value gjson.Result) bool) string {
	var kept []string
	for name, value := range gjson.Parse(row).ForEach {
		if keep(name.Str, value) {
			kept = append(kept, name.Raw+":"+value.Raw)
		}
	}
	return "{" + strings.Join(kept, ",") + "}"
}

func isObject(text string) bool { return strings.HasPrefix(text, "{") }

// members returns the text between the braces of an object, or "".
func members(object string) string {
	if !isObject(object) {
		return ""
	}
	return strings.TrimSpace(object[1:strings.LastIndexByte(object, '}')])
}

// merge returns an object with the members of a and then those of b. Either may be "".
func merge(a, b string) string {
	switch first, second := members(a), members(b); {
	case first == "" && isObject(b):
		return b
	case second == "":
		return a
	default:
		return "{" + first + "," + second + "}"
	}
}
