package changeevent

import (
	"encoding/json"
	"strings"

	"github.com/tidwall/gjson"
)

// mongoDB reads a change stream event. By default, an update has only the key and the changed fields.
//
//	{"operationType":"update","clusterTime":{"$timestamp":{"t":…,"i":…}},"wallTime":{"$date":…},
//	 "documentKey":{"_id":…},"updateDescription":{"updatedFields":{…}},"fullDocument":…,"fullDocumentBeforeChange":…}
//
// https://www.mongodb.com/docs/manual/reference/change-events/
func (e Envelope) mongoDB(name string) *Change {
	key, op := e.row(e.Member("documentKey")), sqlOp(name)
	switch name {
	case "replace":
		op = Update
	case "drop", "dropDatabase", "rename", "invalidate":
		if e.Member("clusterTime").Exists() {
			op = Other
		}
	}
	document := e.row(e.Member("fullDocument"))
	if op == Invalid || op != Other && key == "" && document == "" {
		return nil
	}
	c := &Change{Tool: MongoDB, Op: op, OpName: name, Field: "fullDocument", TablePath: "ns.coll", Committed: e.first("wallTime", "clusterTime")}
	c.mark, c.position = e.Member("clusterTime"), clusterPosition
	if e.Member("_id").Get("copyingData").Exists() { // startup.mode=copy_existing of the Kafka connector
		c.Op = Snapshot
	}
	c.set(e.row(e.Member("fullDocumentBeforeChange")), document)
	switch description := e.Member("updateDescription"); {
	case op == Delete:
		c.Row = merge(key, c.Row)
	case op == Update && description.IsObject():
		c.describeUpdate(key, e.row(description.Get("updatedFields")), description.Get("removedFields"))
	}
	return c
}

// describeUpdate completes c from the fields that an update has set or removed.
func (c *Change) describeUpdate(key, updated string, removed gjson.Result) {
	if updated == "" {
		return
	}
	if c.Row == "" {
		c.Row, c.Partial = merge(merge(c.before, key), nested(updated)), true
		return
	}
	if c.before != "" {
		return
	}
	// The other fields are as before. The old values of these are unknown.
	unknown := map[string]any{}
	forget := func(path string) {
		name, _, _ := strings.Cut(path, ".")
		unknown[name] = nil
	}
	gjson.Parse(updated).ForEach(func(path, _ gjson.Result) bool {
		forget(path.Str)
		return true
	})
	for _, path := range removed.Array() {
		forget(path.Str)
	}
	c.before, c.changedOnly = marshal(unknown), true
}

// maxDepth is the deepest nesting of a MongoDB document.
const maxDepth = 100

// nested returns updated fields as a document: "to.city" becomes a member of "to".
func nested(updated string) string {
	document := map[string]any{}
	gjson.Parse(updated).ForEach(func(path, value gjson.Result) bool {
		at, names := document, strings.SplitN(path.Str, ".", maxDepth)
		for _, name := range names[:len(names)-1] {
			inner, ok := at[name].(map[string]any)
			if !ok {
				inner = map[string]any{}
				at[name] = inner
			}
			at = inner
		}
		at[names[len(names)-1]] = json.RawMessage(value.Raw)
		return true
	})
	return marshal(document)
}

func marshal(object map[string]any) string {
	text, _ := json.Marshal(object) //nolint:errchkjson // its values are valid JSON
	return string(text)
}

// clusterPosition returns the seconds of the cluster time and the operation's number within them.
func clusterPosition(c *Change) (int64, bool) {
	stamp := c.mark.Get("$timestamp")
	seconds, n := stamp.Get("t").Int(), stamp.Get("i").Int()
	return seconds<<31 | n, seconds > 0 && seconds>>32 == 0 && n>>31 == 0
}
