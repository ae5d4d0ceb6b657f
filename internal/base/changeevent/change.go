// Package changeevent reads the envelopes in which change data capture tools report a change of a
// database row: the operation, the row, its previous version, the commit time and the log position.
package changeevent

import (
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/base/logposition"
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
func opOf(name string, names ...string) Op { return Op(1 + slices.Index(names, name)) } //nolint:gosec // there are at most six

// The causes for which the counts can differ from the table, although no record is missing.
const (
	Truncated   = "table_truncated"
	NoID        = "delete_without_id"
	Tombstone   = "delete_as_tombstone"
	IDOnlyAdded = "id_changed"
)

// Change is one change event.
type Change struct {
	Tool   Tool
	Op     Op
	OpName string // as sent

	// Row is the JSON of the new row or, for a delete, of the old one. It is "" if none was sent.
	// Canal sends an array; see [Change.Rows].
	Row string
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
	// Source is the JSON of Debezium's source block, or "".
	Source string

	before      string       // the previous row as sent
	changedOnly bool         // before has only the columns that have changed
	position    gjson.Result // the member that holds the log position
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
	case !c.changedOnly:
		return c.before
	case members(c.before) == "": // a minimal row image does not say what has changed
		return ""
	}
	return merge(c.Row, c.before)
}

// Sequence returns the log position as an integer that keeps the order of the changes of a row.
func (c *Change) Sequence() (int64, bool) {
	var p logposition.Position
	switch c.Tool {
	case Debezium:
		p = logposition.Parse(c.Source)
	case Flattened:
		p = logposition.ParseFlattened(c.Row)
	case DMS: // the format of stream-position depends on the database, so this is when DMS wrote the message
		written, err := time.Parse(time.RFC3339Nano, c.position.Str)
		return written.UnixMicro(), err == nil
	case GoldenGate: // the number of the trail file, then the offset in it
		n, err := strconv.ParseInt(c.position.Str, 10, 64)
		return n, err == nil
	case MongoDB: // the seconds of the cluster time, and the operation's number within them
		seconds, n := c.position.Get("$timestamp.t").Int(), c.position.Get("$timestamp.i").Int()
		return seconds<<31 | n, seconds > 0 && seconds>>32 == 0 && n>>31 == 0
	default:
		p = logposition.ParseBinlog(c.position.Str)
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
