package changeevent

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/base/logposition"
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
	members := map[string]gjson.Result{}
	object.ForEach(func(key, value gjson.Result) bool {
		members[key.Str] = value
		return true
	})
	e := Envelope{Member: func(name string) gjson.Result { return members[name] }, Inner: gjson.Result.Get, Valid: gjson.Valid}
	c := e.Read(object.Raw)
	if c == nil {
		return Change{}, false
	}
	return *c, true
}

// Marks returns the members of which every envelope that [Envelope.Read] recognizes has one.
func Marks() [7]string {
	return [...]string{"op", "operationType", "op_type", "metadata", "table", "__deleted", "__op"}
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
	return e.flattened(raw)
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

// sqlOp returns the operation for the name of an SQL statement.
func sqlOp(name string) Op {
	switch {
	case strings.EqualFold(name, "insert"):
		return Insert
	case strings.EqualFold(name, "update"):
		return Update
	case strings.EqualFold(name, "delete"):
		return Delete
	}
	return Invalid
}

func debeziumOp(name string) Op {
	switch name {
	case "c":
		return Insert
	case "u":
		return Update
	case "d":
		return Delete
	case "r":
		return Snapshot
	case "t", "m":
		return Other
	}
	return Invalid
}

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
	c := &Change{Tool: Debezium, Op: debeziumOp(op), OpName: op, Field: "after", TablePath: "source.table", Committed: e.Member("ts_ms")}
	if source.IsObject() {
		c.Source, c.position = source.Raw, sourcePosition
		e.readSource(c, source)
	}
	if c.Op == Snapshot || c.Op == Insert && source.IsObject() && inSnapshot(e.Inner(source, "snapshot")) {
		c.Committed = gjson.Result{}
	}
	return c.set(before, after)
}

// inSnapshot reads source.snapshot, which remains when ReadToInsertEvent has turned a snapshot row into an insert.
// Its values are "false", or else "true", "first", "last", "incremental" and so on.
func inSnapshot(v gjson.Result) bool {
	return v.Type == gjson.True || v.Str != "" && v.Str != "false"
}

// readSource takes the most precise commit time from a source block.
func (e Envelope) readSource(c *Change, source gjson.Result) {
	if e.Inner(source, "collection").Exists() {
		c.TablePath = "source.collection"
	}
	for _, name := range []string{"ts_ns", "ts_us", "ts_ms"} {
		if at := e.Inner(source, name); at.Type == gjson.Number && at.Raw != "0" {
			c.Committed = at
			return
		}
	}
}

func sourcePosition(c *Change) (int64, bool) {
	p := logposition.Parse(c.Source)
	return p.Sequence()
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
		c.Committed = e.first("__source_ts_ms", "__ts_ms")
	}
	c.position = func(c *Change) (int64, bool) {
		p := logposition.ParseFlattened(c.Row)
		return p.Sequence()
	}
	return c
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
	op := sqlOp(name)
	switch {
	case name == "bootstrap-insert":
		op = Snapshot
	case name == "bootstrap-start", name == "bootstrap-complete", e.Member("isDdl").Type == gjson.True,
		strings.HasPrefix(name, "table-") && e.Member("sql").Exists():
		op = Other
	}
	if op == Invalid || op != Other && data.Type != gjson.JSON {
		return nil
	}
	c := &Change{Tool: Maxwell, Op: op, OpName: name, Field: "data", TablePath: "table", changedOnly: true}
	if data.IsArray() || e.Member("isDdl").Exists() {
		c.Tool = Canal
	}
	if op == Other {
		return c
	}
	if old := e.Member("old"); old.Type == gjson.JSON {
		c.before = old.Raw
	}
	if c.Row = data.Raw; op != Snapshot {
		c.Committed = e.first("es", "ts") // Canal's ts is when it read the log
	}
	c.mark, c.position = e.Member("position"), func(c *Change) (int64, bool) {
		p := logposition.ParseBinlog(c.mark.Str)
		return p.Sequence()
	}
	return c
}

// dms reads a message of AWS DMS. The name of its before image is a setting; these are the ones in
// the manual. The format of stream-position depends on the database, so the time at which DMS wrote
// the message orders the changes of one commit time.
//
//	{"data":{…},"before-image":{…},"metadata":{"record-type":"data","operation":"update","timestamp":…,"commit-timestamp":…}}
func (e Envelope) dms(metadata gjson.Result) *Change {
	name, kind := metadata.Get("operation").Str, metadata.Get("record-type")
	if name == "" || !kind.Exists() && !metadata.Get("table-name").Exists() {
		return nil
	}
	op, data := sqlOp(name), e.Member("data")
	switch {
	case kind.Str == "control":
		op = Other
	case data.Type != gjson.JSON:
		return nil
	case name == "load":
		op = Snapshot
	case op == Invalid:
		return nil
	}
	c := &Change{Tool: DMS, Op: op, OpName: name, Row: e.row(data), Field: "data", TablePath: "metadata.table-name"}
	c.before = e.row(e.first("before-image", "BeforeImage"))
	c.mark, c.position = metadata.Get("timestamp"), func(c *Change) (int64, bool) {
		written, err := time.Parse(time.RFC3339Nano, c.mark.Str)
		return written.UnixMicro(), err == nil
	}
	if op == Snapshot {
		return c
	}
	if c.Committed = metadata.Get("commit-timestamp"); c.Committed.Type == gjson.Null {
		c.Committed = c.mark
	}
	return c
}

// goldenGate reads the JSON formatter's message. By default, a trail has only the key and the
// changed columns of an update.
//
//	{"table":…,"op_type":"U","op_ts":"2026-12-22 09:00:00.000000","pos":"00000000020000001444","before":{…},"after":{…}}
func (e Envelope) goldenGate(name string) *Change {
	before, after := e.row(e.Member("before")), e.row(e.Member("after"))
	var op Op
	switch {
	case name == "T" && e.Member("table").Exists():
		op = Other
	case before == "" && after == "":
		return nil
	case name == "I":
		op = Insert
	case name == "U":
		op, after = Update, merge(before, after)
	case name == "D":
		op = Delete
	default:
		return nil
	}
	c := &Change{Tool: GoldenGate, Op: op, OpName: name, Partial: op == Update, Field: "after", TablePath: "table", Committed: e.Member("op_ts")}
	c.mark, c.position = e.Member("pos"), func(c *Change) (int64, bool) {
		n, err := strconv.ParseInt(c.mark.Str, 10, 64) // the number of the trail file, then the offset in it
		return n, err == nil
	}
	return c.set(before, after)
}

// supabase reads the payload of a Supabase database webhook. Only Realtime has a commit time.
//
//	{"type":"UPDATE","table":…,"record":{…},"old_record":{…}}
func (e Envelope) supabase() *Change {
	name := e.Member("type").Str
	if sqlOp(name) == Invalid {
		return nil
	}
	c := &Change{Tool: Webhook, Op: sqlOp(name), OpName: name, Field: "record", TablePath: "table", Committed: e.Member("commit_timestamp")}
	return c.set(e.row(e.Member("old_record")), e.row(e.Member("record")))
}

// hasura reads the payload of an event trigger. Its created_at is the start of the transaction,
// not the commit time.
//
//	{"event":{"op":"UPDATE","data":{"old":{…},"new":{…}}},"table":{"name":…}}
func (e Envelope) hasura() *Change {
	event := e.Member("event")
	name, data := event.Get("op").Str, event.Get("data")
	op := sqlOp(name)
	if name == "MANUAL" {
		op = Snapshot
	}
	if op == Invalid || !data.IsObject() {
		return nil
	}
	c := &Change{Tool: Webhook, Op: op, OpName: name, Field: "event.data.new", TablePath: "table.name"}
	return c.set(e.row(data.Get("old")), e.row(data.Get("new")))
}
