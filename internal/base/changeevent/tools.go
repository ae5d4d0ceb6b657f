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
	if !object.IsObject() {
		return Change{}, false
	}
	all := map[string]gjson.Result{}
	for name, value := range object.ForEach {
		all[name.Str] = value
	}
	e := Envelope{Member: func(name string) gjson.Result { return all[name] }, Inner: gjson.Result.Get, Valid: gjson.Valid}
	c := e.Read(object.Raw)
	if c == nil {
		return Change{}, false
	}
	e.Describe(c)
	return *c, true
}

// Marks returns the members of which every envelope that [Envelope.Read] recognizes has one, except for a heartbeat.
func Marks() [10]string {
	return [...]string{"op", "operationType", "op_type", "metadata", "table", "__deleted", "__op", "event_count", "ddl", "sql"}
}

// Read returns the change in e, whose JSON is raw, or nil if no tool writes such an envelope.
func (e Envelope) Read(raw string) *Change {
	if op := e.Member("op"); op.Type == gjson.String {
		if c := e.Debezium(op.Str); c != nil {
			return c
		}
	}
	if op := e.Member("operationType"); op.Type == gjson.String {
		return e.mongoDB(op.Str)
	}
	if op := e.Member("op_type"); op.Type == gjson.String {
		return e.goldenGate(op.Str)
	}
	if metadata := e.Member("metadata"); metadata.IsObject() {
		if c := e.dms(metadata); c != nil {
			return c
		}
	}
	switch table := e.Member("table"); {
	case table.Type == gjson.String && e.Member("data").Type != gjson.JSON && e.first("record", "old_record").Exists():
		if c := e.supabase(); c != nil {
			return c
		}
	case table.Type == gjson.String && !e.Member("specversion").Exists(): // a CloudEvent has a type and data too
		if c := e.binlog(); c != nil {
			return c
		}
	case table.IsObject():
		return e.hasura()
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

// set stores the row of c's operation, and the previous one.
func (c *Change) set(before, after string) *Change {
	if c.Row, c.before = after, before; c.Op == Delete {
		c.Row = before
	}
	return c
}

// sqlOp returns the operation for the name of an SQL statement, or for a tool's name of a snapshot row.
func sqlOp(name string) Op {
	if name == "bootstrap-insert" || name == "MANUAL" {
		return Snapshot
	}
	return opOf(strings.ToLower(name), "insert", "update", "delete", "load", "truncate")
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
	return c.set(before, after)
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
	if c.Source = source.Raw; e.Inner(source, "collection").Exists() {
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
	}
	return c
}

// setTime stores the commit time, or else the time at which the tool read the change.
func (c *Change) setTime(committed, read gjson.Result) {
	if c.Committed = committed; committed.Type == gjson.Null {
		c.Committed, c.ByConnector = read, read.Type != gjson.Null
	}
}

// first returns the first of these members that is not null.
func (e Envelope) first(names ...string) gjson.Result {
	for _, name := range names {
		if v := e.Member(name); v.Type != gjson.Null {
			return v
		}
	}
	return gjson.Result{}
}

// binlog reads the messages of Maxwell and Canal. Both send a deleted row like any other, and of
// the previous row only the columns that have changed.
//
//	{"table":…,"type":"update","ts":…,"position":"bin.000006:800911","data":{…},"old":{…}}
//	{"table":…,"type":"UPDATE","es":…,"ts":…,"isDdl":false,"data":[{…}],"old":[{…}]}
//
// https://maxwells-daemon.io/dataformat/
func (e Envelope) binlog() *Change {
	name, data := e.Member("type").Str, e.Member("data")
	c := &Change{Tool: Maxwell, Op: sqlOp(name), OpName: name, Field: "data", TablePath: "table", changedOnly: true}
	if data.IsArray() || e.Member("isDdl").Exists() {
		c.Tool = Canal
	}
	switch {
	case c.Op == Truncate:
		return c
	case data.Type != gjson.JSON && e.first("isDdl", "sql").Exists(), e.Member("isDdl").Type == gjson.True, name == "bootstrap-start", name == "bootstrap-complete":
		c.Op = Other
		return c
	case c.Op == Invalid || data.Type != gjson.JSON:
		return nil
	}
	if old := e.Member("old"); old.Type == gjson.JSON {
		c.before = old.Raw
	}
	if c.Row, c.position = data.Raw, e.Member("position"); c.Op != Snapshot {
		c.Committed = e.first("es", "ts") // Canal's ts is when it read the log
	}
	return c
}

// dms reads a message of AWS DMS. The name of its before image is a setting; these are the ones in
// the manual. It sends the commit time only with IncludeTransactionDetails.
//
//	{"data":{…},"before-image":{…},"metadata":{"record-type":"data","operation":"update","timestamp":…,"commit-timestamp":…}}
func (e Envelope) dms(metadata gjson.Result) *Change {
	name, kind := metadata.Get("operation").Str, metadata.Get("record-type")
	if name == "" || !kind.Exists() && !metadata.Get("table-name").Exists() {
		return nil
	}
	op, data := sqlOp(strings.TrimSuffix(name, "-table")), e.Member("data")
	if kind.Str == "control" && op != Truncate {
		op = Other
	} else if op == Invalid || op != Truncate && data.Type != gjson.JSON {
		return nil
	}
	c := &Change{Tool: DMS, Op: op, OpName: name, Row: e.row(data), Field: "data", TablePath: "metadata.table-name", position: metadata.Get("timestamp")}
	if c.before = e.row(e.first("before-image", "BeforeImage")); op != Snapshot {
		c.setTime(metadata.Get("commit-timestamp"), c.position)
	}
	return c
}

// goldenGate reads the JSON formatter's message. By default, a trail has only the key and the
// changed columns of an update.
//
//	{"table":…,"op_type":"U","op_ts":"2026-12-22 09:00:00.000000","pos":"00000000020000001444","before":{…},"after":{…}}
func (e Envelope) goldenGate(name string) *Change {
	before, after, op := e.row(e.Member("before")), e.row(e.Member("after")), opOf(name, "I", "U", "D")
	if name == "T" && e.Member("table").Exists() {
		op = Truncate
	} else if op == Invalid || before == "" && after == "" {
		return nil
	}
	c := &Change{Tool: GoldenGate, Op: op, OpName: name, Field: "after", TablePath: "table", Committed: e.Member("op_ts"), position: e.Member("pos")}
	if op == Update {
		after, c.Partial = merge(before, after), true
	}
	return c.set(before, after)
}

// supabase reads the payload of a Supabase database webhook. Only Realtime has a commit time.
//
//	{"type":"UPDATE","table":…,"record":{…},"old_record":{…}}
func (e Envelope) supabase() *Change {
	name := e.Member("type").Str
	c := &Change{Tool: Webhook, Op: sqlOp(name), OpName: name, Field: "record", TablePath: "table", Committed: e.Member("commit_timestamp")}
	if c.Op == Invalid {
		return nil
	}
	return c.set(e.row(e.Member("old_record")), e.row(e.Member("record")))
}

// hasura reads the payload of an event trigger. Its created_at is the start of the transaction,
// not the commit time.
//
//	{"event":{"op":"UPDATE","data":{"old":{…},"new":{…}}},"table":{"name":…}}
func (e Envelope) hasura() *Change {
	event := e.Member("event")
	name, data := event.Get("op").Str, event.Get("data")
	if sqlOp(name) == Invalid || !data.IsObject() {
		return nil
	}
	c := &Change{Tool: Webhook, Op: sqlOp(name), OpName: name, Field: "event.data.new", TablePath: "table.name"}
	return c.set(e.row(data.Get("old")), e.row(data.Get("new")))
}
