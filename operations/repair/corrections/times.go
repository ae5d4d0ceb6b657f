package corrections

import (
	"cmp"
	"fmt"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/model"
)

// Under "zone: $event", the other times of a row depend on how its event time is written, and not only on its instant.

// time returns the time in a column of the row of e, or 0 unless it would be valid as an event time.
func (f *rowReader) time(v gjson.Result, e *model.Event) int64 {
	at := f.native.ColumnTime(v.Raw, "")
	if at == 0 { // the search for the event time is too slow for every row
		at = f.native.ColumnTime(v.Raw, f.eventTime(e))
	}
	if at > time.Now().Add(f.settings.MaxFuture).UnixNano() {
		return 0
	}
	return at
}

// eventTime returns the event time of the row of e as JSON. If no single field has it, the result has no zone, so that
// a time which needs one is reported instead of read in UTC.
func (f *rowReader) eventTime(e *model.Event) string {
	written := f.findEventTime(f.columns.object, e.OccurredAt)
	if written != "" {
		return written
	}
	at := time.Unix(0, e.OccurredAt)
	return fmt.Sprintf(`{"seconds":%d,"nanos":%d}`, at.Unix(), at.Nanosecond())
}

// findEventTime returns the text in v that has the instant at, or "". It prefers the field that the profile or the native
// names prescribe to one that a profile may have fallen back to.
func (f *rowReader) findEventTime(v gjson.Result, at int64) string {
	var prescribed, other string
	v.ForEach(func(key, member gjson.Result) bool {
		name := f.columns.named(key.Str)
		switch {
		case member.IsObject():
			other = cmp.Or(other, f.findEventTime(member, at))
		case member.Type != gjson.String || f.native.ColumnTime(member.Raw, "") != at:
		case name.folded == f.timeField || name.column == columnOccurredAt || name.column == columnUpdatedAt:
			prescribed = member.Raw
		default:
			other = cmp.Or(other, member.Raw)
		}
		return prescribed == ""
	})
	return cmp.Or(prescribed, other)
}
