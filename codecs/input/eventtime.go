package input

import (
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// MinEventTime is the earliest accepted event time, 2015-01-01 UTC, in Unix nanoseconds. An older
// one indicates a wrong clock or unit.
const MinEventTime = timeparse.Earliest

// checkTime parses the event time of record r.
func (f *fields) checkTime(r *Record, out *Decoded) (int64, bool) {
	v := f.occurredAt
	if v.Kind == gjson.String { // nearly every event
		if nanos, ok := timeparse.ParseRFC3339(v.Text); ok && nanos >= MinEventTime && timeparse.HasZoneOffset(v.Text) {
			return nanos, true
		}
	}
	// Debezium sends a column without a zone as a number.
	if r.Zoneless != nil && v.Kind == gjson.Number && f.row && !f.unixOnly {
		*r.Zoneless = true
	}
	if v.Absent() || f.isDefault(v) {
		if f.mapping == nil || !f.mapping.recordTime && !f.deleted || r.Timestamp < MinEventTime {
			out.reject(model.MissingField, f.missing("occurred_at"))
			return 0, false
		}
		return r.Timestamp, true
	}
	if v.Kind == gjson.True || v.Kind == gjson.False {
		out.reject(model.WrongType, "occurred_at is "+v.KindName()+", not a timestamp")
		return 0, false
	}
	if f.mapping != nil && f.mapping.unixTimes == "local" && v.Kind == gjson.Number {
		v.Note = jsonvalue.WallClock
	}
	parser := f.timeParser()
	parser.UsedZone = r.Zoneless
	nanos, problem := parser.Parse(v)
	switch {
	case problem != "":
		out.reject(model.InvalidTime, fmt.Sprintf("occurred_at %.64q %s", v.Text, problem))
	case nanos < MinEventTime:
		out.reject(model.InvalidTime, fmt.Sprintf("occurred_at %.64q is before 2015", v.Text))
	default:
		return nanos, true
	}
	return 0, false
}

// missing returns the rejection detail for a missing field.
func (f *fields) missing(name string) string {
	if name == "occurred_at" && f.mapping.readsCommit() && len(f.mapping.paths(name)) == 0 {
		return "occurred_at is missing: the record has no commit time, so list a column after $commit in the profile"
	}
	if paths := f.mapping.paths(name); len(paths) > 0 {
		return name + " is missing: the profile expects it at " + strings.Join(paths, ", else ")
	}
	return name + " is missing: if the field has a different name, map it in a profile (--profile)"
}

// timeParser returns the parser with the profile's time settings.
func (f *fields) timeParser() timeparse.Parser {
	if f.mapping == nil {
		return timeparse.Parser{}
	}
	return f.mapping.timeParser
}
