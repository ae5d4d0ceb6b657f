package codecs

import (
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
	"deliverystat/codecs/internal/timeparse"
)

// Maxwell, Canal and AWS DMS send a deleted row like any other, so the paths of a profile find its
// last values. Only the envelope shows the delete:
//
//	{"database":…,"table":…,"type":"delete","ts":…,"data":{…}}     Maxwell
//	{"database":…,"table":…,"type":"DELETE","es":…,"data":[{…}]}   Canal
//	{"data":{…},"metadata":{"operation":"delete","timestamp":…}}   AWS DMS

// noteRemoval keeps the commit time if object is the envelope of a delete.
func (f *fields) noteRemoval(object gjson.Result) {
	if f.index.Member(object, "data").Type != gjson.JSON || !strings.Contains(object.Raw, `"delete"`) && !strings.Contains(object.Raw, `"DELETE"`) {
		return
	}
	if at, ok := removedAt(f.index, object); ok {
		f.removal = new(at)
	}
}

// removedAt returns the commit time, if an object with data is the envelope of a delete.
func removedAt(x *jsonvalue.Index, object gjson.Result) (at jsonvalue.Value, ok bool) {
	metadata := x.Member(object, "metadata")
	if metadata.Get("operation").Str == "delete" && (metadata.Get("table-name").Exists() || metadata.Get("record-type").Exists()) {
		setAbsent(&at, jsonvalue.Of(metadata.Get("commit-timestamp")))
		setAbsent(&at, jsonvalue.Of(metadata.Get("timestamp")))
		return at, true
	}
	setAbsent(&at, jsonvalue.Of(x.Member(object, "es"))) // Canal's ts is when it read the log
	setAbsent(&at, jsonvalue.Of(x.Member(object, "ts")))
	return at, strings.EqualFold(x.Member(object, "type").Str, "delete") && x.Member(object, "table").Type == gjson.String
}

// applyRemoval turns a deleted row into an event with the profile's status for deletes. It returns
// false if the record is ignored.
func (d *Decoder) applyRemoval(r *Record, f *fields) bool {
	was, _ := d.resolveStatus(f.status.Text)
	operation, _, _ := strings.Cut(f.status.Text, joinSeparator)
	if strings.EqualFold(operation, "delete") && (was != Unknown || f.mapping.deleted == "") {
		return true // the profile reads the operation as the status
	}
	if f.mapping.deleted == "" || d.lifecycle.Terminal(was) {
		return false
	}
	at, problem := timeparse.Parser{}.Parse(*f.removal)
	if problem != "" {
		at = r.Timestamp
	}
	// Commit times have whole seconds, so the row's own time can be later.
	if !f.occurredAt.Absent() {
		changed, _ := f.checkTime(r, &Decoded{})
		at = max(at, changed)
	}
	f.status, f.eventID, f.deleted = textValue(f.mapping.deleted), jsonvalue.Value{}, true
	f.occurredAt = textValue(time.Unix(0, at).UTC().Format(time.RFC3339Nano))
	return true
}
