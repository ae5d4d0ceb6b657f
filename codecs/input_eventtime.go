package codecs

import (
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
	"deliverystat/codecs/internal/timeparse"
)

// MinEventTime is the earliest event time that is believed, 2015-01-01 UTC, in
// Unix nanoseconds: what claims to be older has a broken clock or unit.
const MinEventTime = timeparse.Earliest

// checkTime reads the event time of record r.
func (f *fields) checkTime(r *Record, out *Decoded) (int64, bool) {
	v := f.occurredAt
	if v.Kind == gjson.String { // nearly every event
		if nanos, ok := timeparse.ParseRFC3339(v.Text); ok && nanos >= MinEventTime {
			return nanos, true
		}
	}
	// Debezium sends a column without a zone as a number.
	if r.Zoneless != nil && (v.Kind == gjson.Number && f.row && !f.unixOnly || f.rules < Rules2 && v.Kind == gjson.String && f.mapping.knowsZone()) {
		*r.Zoneless = true
	}
	if f.rules < Rules2 {
		return f.checkTime1(out)
	}
	if v.Absent() || f.isDefault(v) {
		if f.mapping == nil || !f.mapping.recordTime && !f.deleted || r.Timestamp < MinEventTime {
			out.refuse(MissingField, f.missing("occurred_at"))
			return 0, false
		}
		return r.Timestamp, true
	}
	if v.Kind == gjson.True || v.Kind == gjson.False {
		out.refuse(WrongType, "occurred_at is "+v.KindName()+", not a timestamp")
		return 0, false
	}
	if f.mapping != nil && f.mapping.unixTimes == "local" && v.Kind == gjson.Number {
		v.Note = jsonvalue.WallClock
	}
	parser := f.clock()
	parser.UsedZone = r.Zoneless
	nanos, fault := parser.Parse(v)
	switch {
	case fault != "":
		out.refuse(InvalidTime, fmt.Sprintf("occurred_at %.64q %s", v.Text, fault))
	case nanos < MinEventTime:
		out.refuse(InvalidTime, fmt.Sprintf("occurred_at %.64q is before 2015", v.Text))
	default:
		return nanos, true
	}
	return 0, false
}

// missing is what is said of a field that is not there.
func (f *fields) missing(name string) string {
	if f.mapping != nil {
		if paths := f.mapping.paths(name); len(paths) > 0 {
			return name + " is missing: the profile expects it at " + strings.Join(paths, ", else ")
		}
	}
	return name + " is missing: if the field has a different name, map it in a profile (--profile)"
}

// clock returns what the profile says of times.
func (f *fields) clock() timeparse.Parser {
	if f.mapping == nil {
		return timeparse.Parser{}
	}
	return f.mapping.clock
}
