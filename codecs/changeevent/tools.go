package changeevent

import (
	"cmp"
	"strings"

	"github.com/tidwall/gjson"
)

// Envelope is a valid JSON object that may be a change event.
type Envelope struct {
	Member func(name string) gjson.Result                      // the last member with that name
	Inner  func(object gjson.Result, name string) gjson.Result // a member of an object in the envelope
	Valid  func(text string) bool                              // whether a string holds JSON that may be read
}

// Of reads a valid JSON object, and returns false if it is not a change event.
func Of(object gjson.Result) (Change, bool) {
	e := Envelope{Member: object.Get, Inner: gjson.Result.Get, Valid: gjson.Valid}
	if c := e.Read(object.Raw); c != nil && object.IsObject() {
		e.Describe(c)
		return *c, true
	}
	return Change{}, false
}

// Marks returns the members of which every envelope that [Envelope.Read] recognizes has one, except for a heartbeat.
func Marks() [10]string {
	return [...]string{"op", "operationType", "op_type", "metadata", "table", "__deleted", "__op", "event_count", "ddl", "sql"}
}

// Read returns the change in e, whose JSON is raw, or nil if no tool writes such an envelope.
func (e Envelope) Read(raw string) *Change {
	c := e.read(raw)
	if c != nil {
		c.Envelope = raw
	}
	return c
}

func (e Envelope) read(raw string) *Change {
	if op := e.Member("op"); op.Type == gjson.String {
		if c := e.Debezium(op.Str); c != nil {
			return c
		}
	}
	for i := range layouts {
		if c := e.readAs(&layouts[i]); c != nil {
			return c
		}
	}
	if c := e.flattened(raw); c != nil || !e.isNotice(raw) {
		return c
	}
	return &Change{Op: Other}
}

// isNotice reports whether e is a message about no table: Debezium's heartbeat, transaction marker or schema change,
// or a statement that Maxwell or Canal forwards.
func (e Envelope) isNotice(raw string) bool {
	has := func(name string) bool { return e.Member(name).Exists() }
	return has("event_count") && has("data_collections") || has("ddl") && has("source") || has("sql") && has("database") && e.Member("data").Type == gjson.Null ||
		has("ts_ms") && Columns(raw, func(name string, _ gjson.Result) bool { return !strings.HasPrefix(name, "ts_") }) == "{}"
}

// row returns the JSON of an object, which may be sent in a string, or "".
func (e Envelope) row(v gjson.Result) string {
	if v.Type == gjson.String && e.Valid(v.Str) {
		v = gjson.Parse(v.Str)
	}
	if !v.IsObject() {
		return ""
	}
	return v.Raw
}

func debeziumOp(name string) Op { return opOf(name, "c", "u", "d", "r", "t", "m") }

// Debezium reads e with an operation that may come from an enclosing CloudEvent. It returns nil if
// e has neither a row nor a source block.
//
//	{"before":…,"after":…,"source":{"ts_ms":…,"lsn":…},"op":"u","ts_ms":…}
//
// https://debezium.io/documentation/reference/stable/connectors/postgresql.html#postgresql-events
func (e Envelope) Debezium(op string) *Change {
	before, after, source := e.row(e.Member("before")), e.row(e.Member("after")), e.Member("source")
	if before == "" && after == "" && !source.IsObject() {
		return nil
	}
	c := &Change{Tool: Debezium, Op: debeziumOp(op), OpName: op, Field: "after", TablePath: "source.table"}
	if c.setTime(gjson.Result{}, e.Member("ts_ms")); source.IsObject() {
		e.readSource(c, source)
	}
	if c.Op == Snapshot {
		c.Committed = gjson.Result{}
	}
	if c.Row, c.Before = after, before; c.Op == Delete {
		c.Row = before
	}
	return c
}

// CloudEventData reads the data of Debezium's CloudEvent. If that has no op, its rows tell the operation.
func (e Envelope) CloudEventData(op string) *Change {
	switch before, after := e.Member("before"), e.Member("after"); {
	case e.row(before) == "" && e.row(after) == "":
		return nil
	case after.Type == gjson.Null:
		return e.Debezium(cmp.Or(op, "d"))
	case before.Type == gjson.Null:
		return e.Debezium(cmp.Or(op, "c"))
	}
	return e.Debezium(cmp.Or(op, "u"))
}

// readSource takes the most precise commit time from a source block.
func (e Envelope) readSource(c *Change, source gjson.Result) {
	if c.Source, c.position = source.Raw, source; e.Inner(source, "collection").Exists() {
		c.TablePath = "source.collection"
	}
	// This remains when ReadToInsertEvent has turned a snapshot row into an insert. It is "false", or else "true", "first", "last" and so on.
	if v := e.Inner(source, "snapshot"); c.Op == Insert && (v.Type == gjson.True || v.Str != "" && v.Str != "false") {
		c.Committed = gjson.Result{}
		return
	}
	for _, name := range []string{"ts_ns", "ts_us", "ts_ms"} {
		if at := e.Inner(source, name); at.Type == gjson.Number && at.Raw != "0" {
			c.Committed, c.ByConnector = at, false
			return
		}
	}
}

// flattened reads a row that Debezium's ExtractNewRecordState has taken out of its envelope.
//
//	{…,"__deleted":"false","__op":"u","__source_ts_ms":…,"__source_lsn":…}
func (e Envelope) flattened(raw string) *Change {
	deleted, op := e.Member("__deleted"), e.Member("__op")
	if !deleted.Exists() && !op.Exists() {
		return nil
	}
	c := &Change{Tool: Flattened, Op: cmp.Or(debeziumOp(op.Str), Insert), OpName: op.Str, Row: raw, TablePath: "__table"}
	if deleted.Type == gjson.True || deleted.Str == "true" {
		c.Op = Delete
	} else if c.Op == Delete {
		c.Op = Other
	}
	if c.Op != Snapshot {
		c.setTime(e.Member("__source_ts_ms"), e.Member("__ts_ms"))
	} else if !e.Member("__source_ts_ms").Exists() {
		c.ReadAt = e.Member("__ts_ms")
	}
	return c
}

// setTime stores the commit time, or else the time at which the tool read the change.
func (c *Change) setTime(committed, read gjson.Result) {
	if c.Committed = committed; committed.Type == gjson.Null {
		c.Committed, c.ByConnector = read, read.Type != gjson.Null
	}
}

// at returns the first value that is not null at these paths, which are separated by spaces.
func (e Envelope) at(paths string) gjson.Result {
	for path := range strings.FieldsSeq(paths) {
		name, rest, nested := strings.Cut(path, ".")
		v := e.Member(name)
		if nested {
			v = v.Get(rest)
		}
		if v.Type != gjson.Null {
			return v
		}
	}
	return gjson.Result{}
}

// layout says where a tool other than Debezium has the parts of a change. Its paths are for [Envelope.at].
type layout struct {
	tool Tool
	ops  []string // as for opOf, in lower case

	op, needs   string // the operation, and a further text without which the message is not of this tool
	notice      string // shows that a message without a row is of this tool
	proof       string // shows that a message with an unknown operation is of this tool, and not an application's own
	row, before string
	table       string
	committed   string
	read        string // when the tool read the change
	position    string
}

var layouts = []layout{ //nolint:gochecknoglobals // a fixed table
	{ // By default, an update has only the key and the changed fields. https://www.mongodb.com/docs/manual/reference/change-events/
		tool: MongoDB, ops: []string{"insert", "update", "delete", "", "drop"}, op: "operationType", needs: "operationType", notice: "clusterTime", proof: "clusterTime documentKey",
		row: "fullDocument", before: "fullDocumentBeforeChange", table: "ns.coll", committed: "wallTime clusterTime", position: "clusterTime",
	},
	{ // The JSON formatter. By default, a trail has only the key and the changed columns of an update.
		tool: GoldenGate, ops: []string{"i", "u", "d", "", "t"}, op: "op_type", needs: "op_type", notice: "table", proof: "op_ts pos",
		row: "after", before: "before", table: "table", committed: "op_ts", position: "pos",
	},
	{ // The name of the before image is a setting; these are the ones in the manual. The commit time needs IncludeTransactionDetails.
		tool: DMS, ops: []string{"insert", "update", "delete", "load", "truncate-table"}, op: "metadata.operation",
		needs: "metadata.record-type metadata.table-name", notice: "metadata.record-type", proof: "metadata.record-type",
		row: "data", before: "before-image BeforeImage",
		table: "metadata.table-name", committed: "metadata.commit-timestamp", read: "metadata.timestamp", position: "metadata.timestamp",
	},
	{ // Also Canal, whose rows are in arrays, and whose ts is when it read the log. https://maxwells-daemon.io/dataformat/
		tool: Maxwell, ops: []string{"insert", "update", "delete", "bootstrap-insert", "truncate"}, op: "type", needs: "table", notice: "isDdl sql data", proof: "isDdl pkNames database",
		row: "data", before: "old", table: "table", committed: "es ts", position: "position",
	},
	{ // Supabase. Only Realtime has a commit time.
		tool: Webhook, ops: []string{"insert", "update", "delete"}, op: "type", needs: "table",
		row: "record", before: "old_record", table: "table", committed: "commit_timestamp",
	},
	{ // Hasura. Its created_at is the start of the transaction, not the commit time.
		tool: Webhook, ops: []string{"insert", "update", "delete", "manual"}, op: "event.op", needs: "table.name",
		row: "event.data.new", before: "event.data.old", table: "table.name",
	},
}

// readAs returns the change in e, or nil if it has another layout.
func (e Envelope) readAs(l *layout) *Change {
	name := e.at(l.op).Str
	if name == "" || e.at(l.needs).Type != gjson.String || l.tool == Maxwell && e.Member("specversion").Exists() { // a CloudEvent has a type and data too
		return nil
	}
	c := &Change{Tool: l.tool, Op: opOf(strings.ToLower(name), l.ops...), OpName: name, Field: l.row, TablePath: l.table, position: e.at(l.position)}
	row, before, key := e.at(l.row), e.at(l.before), e.row(e.Member("documentKey"))
	c.Row, c.Before = e.row(row), e.row(before)
	switch {
	case l.row == "data" && row.Type == gjson.String:
		return nil
	case l.tool == Maxwell && (row.IsArray() || e.Member("isDdl").Exists()):
		c.Tool, c.Row, c.Before = Canal, row.Raw, before.Raw
		if strings.EqualFold(name, "init") { // an initial load
			c.Op = Snapshot
		}
	case l.tool == GoldenGate && c.Op == Update:
		c.Row, c.Partial = merge(c.Before, c.Row), true
	case l.tool == MongoDB && name == "replace":
		c.Op = Update
	case l.tool == MongoDB && e.Member("_id").Get("copyingData").Exists(): // startup.mode=copy_existing of the Kafka connector
		c.Op = Snapshot
	case l.row != "data" && c.Op == Delete: // the others send a deleted row like any other
		c.Row = merge(key, c.Before)
	}
	switch rowless := strings.Trim(cmp.Or(c.Row, c.Before, key), "{[ ]}") == ""; {
	case rowless && !e.at(l.notice).Exists(), !rowless && c.Op == Invalid && !e.at(l.proof).Exists():
		return nil
	case rowless && c.Op != Truncate:
		c.Op = Other
	case c.Op != Snapshot:
		c.setTime(e.at(l.committed), e.at(l.read))
	default:
		c.ReadAt = e.at(l.read)
	}
	return c
}
