package input

import (
	"fmt"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// The schedule of an event is its promised time and its start time. Both are
// optional, so an invalid one is dropped and the status still counts.

const (
	fieldPromisedBy = "promised_by"
	fieldStartsAt   = "starts_at"

	// MaxScheduleDistance is how far a promised time or a start time may be from the event time. One beyond that
	// indicates a wrong unit or a placeholder.
	MaxScheduleDistance = 366 * 24 * time.Hour
)

func isScheduleField(field string) bool { return field == fieldPromisedBy || field == fieldStartsAt }

// schedule holds the unvalidated schedule of an event.
type schedule struct{ promisedBy, startsAt jsonvalue.Value }

// named returns the field for a key in any spelling, or nil.
func (s *schedule) named(key string) *jsonvalue.Value {
	if len(key) < len("startsAt") || key[0]|0x20 != 'p' && key[0]|0x20 != 's' {
		return nil
	}
	if !isScheduleField(key) {
		key = plainName(key)
	}
	switch key {
	case fieldPromisedBy:
		return &s.promisedBy
	case fieldStartsAt:
		return &s.startsAt
	}
	return nil
}

func (s *schedule) absent() bool { return s.promisedBy.Absent() && s.startsAt.Absent() }

// MayHaveStart reports whether the event of a rejected record may have a start time, which d could not read.
func (d *Decoder) MayHaveStart(value []byte) bool {
	text := strings.ToLower(plaintext.Of(value))
	return d.mapping.has(fieldStartsAt) || strings.Contains(text, fieldStartsAt) || strings.Contains(text, "startsat")
}

// isUnset reports whether v stands for no time.
func isUnset(v jsonvalue.Value) bool { return isUnavailable(v) || timeparse.IsZero(v) }

// timeForm says how the values of a promised time or a start time are written.
type timeForm uint8

const (
	plainTime timeForm = iota
	dayTime            // midnight stands for its day
	slotTime           // two times, of which the promise is the second and the start the first
)

// String returns what the form adds to the description of a path.
func (t timeForm) String() string {
	return [...]string{"", ", where midnight stands for its day", ", as a slot"}[t]
}

// checkSchedule adds the schedule to the event in out, which has its event time.
func (f *fields) checkSchedule(out *Decoded) {
	e := &out.Event
	var promise, start timeForm
	if f.mapping != nil {
		promise, start = f.mapping.promiseForm, f.mapping.startForm
	}
	if !f.promisedBy.Absent() {
		e.PromisedBy = f.optionalTime(f.promisedBy, promisedByBits, promise, out)
	}
	if !f.startsAt.Absent() {
		e.StartsAt = f.optionalTime(f.startsAt, startsAtBits, start, out)
		if e.StartsAt-e.OccurredAt > int64(model.MaxStartAhead) {
			e.StartsAt = e.OccurredAt + int64(model.MaxStartAhead)
			out.Repairs |= trimmed << (2 * startsAtBits)
		}
	}
}

func startOfDay(date time.Time, zone *time.Location) int64 {
	return model.StartOfDay(date, zone).UnixNano()
}

func endOfDay(date time.Time, zone *time.Location) int64 {
	return startOfDay(date.Add(24*time.Hour), zone) - int64(time.Millisecond)
}

// optionalTime returns the time in v, or 0 if it is unset or invalid. field is its number in [Repairs].
func (f *fields) optionalTime(v jsonvalue.Value, field int, form timeForm, out *Decoded) int64 {
	at := out.Event.OccurredAt
	if v.Kind == gjson.String && form == plainTime {
		if nanos, ok := timeparse.ParseRFC3339(v.Text); ok && isPlausible(nanos, at) && timeparse.HasZoneOffset(v.Text) {
			return nanos
		}
	}
	nanos, problem := f.parseOptional(v, form, field == startsAtBits)
	switch {
	case problem == "" && isPlausible(nanos, at):
		return nanos
	case problem == "" && nanos == 0, isUnset(v):
		return 0
	case problem == "":
		problem = "is more than 366 days from the event time"
	}
	out.drop(field, v, problem)
	return 0
}

// drop notes why the value of an optional time is not used.
func (d *Decoded) drop(field int, v jsonvalue.Value, problem string) {
	if d.Repairs |= dropped << (2 * field); d.Detail != "" {
		d.Detail += "; "
	}
	d.Detail += fmt.Sprintf("%s %.64q %s", repairedField(field), v.Text, problem)
}

// otherTime returns the parser of a time other than the event time, and v as that parser must get it.
func (f *fields) otherTime(v jsonvalue.Value) (timeparse.Parser, jsonvalue.Value) {
	parser := f.timeParser()
	if f.mapping != nil && f.mapping.unixTimes == "local" && v.Kind == gjson.Number {
		v.Note = jsonvalue.WallClock
	}
	if f.mapping != nil && f.mapping.eventZone {
		parser.Zone = parser.ZoneIn(f.occurredAt)
	}
	return parser, v
}

// parseOptional parses a time of this form. A day or a slot stands for its start or its end.
func (f *fields) parseOptional(v jsonvalue.Value, form timeForm, isStart bool) (nanos int64, problem string) {
	parser, v := f.otherTime(v)
	parser.Day = endOfDay
	if isStart {
		parser.Day = startOfDay
	}
	switch form {
	case dayTime:
		return parser.ParseDay(v)
	case slotTime:
		start, end, problem := parser.ParseSlot(v)
		if isStart {
			return start, problem
		}
		return end, problem
	default:
		return parser.Parse(v)
	}
}

func isPlausible(nanos, eventTime int64) bool {
	return nanos > 0 && time.Duration(nanos-eventTime).Abs() <= MaxScheduleDistance
}

// findSchedule returns the first time that is set at the paths of a rule.
func (f *fields) findSchedule(object *gjson.Result, r *mappingRule) jsonvalue.Value {
	for _, p := range r.paths {
		switch v := f.find(p, object); {
		case isUnset(v):
		case r.times != nil:
			return timeparse.JoinOptional(v, f.findFirst(object, r.times, true), f.row && !f.unixOnly)
		default:
			return v
		}
	}
	return jsonvalue.Value{}
}

// firstSchedule is findSchedule for paths that may leave the event, or that add to a native event.
func (s *scope) firstSchedule(r *mappingRule) jsonvalue.Value {
	f := s.f
	for _, p := range r.paths {
		switch v := s.find(p); {
		case isUnset(v):
		case r.times != nil:
			return timeparse.JoinOptional(v, s.first(&mappingRule{paths: r.times}, jsonvalue.Value{}), f.seen&changes != 0 && !f.unixOnly)
		case (f.seen&changes != 0 || f.wallTimes && !strings.HasPrefix(p[:1].Name(), "__")) && !isRooted(p):
			return f.wallTime(v)
		default:
			return v
		}
	}
	return jsonvalue.Value{}
}

// revisesSchedule reports whether an update that has only the changed columns sets a promised time or a start time.
func (f *fields) revisesSchedule() bool { return !isUnset(f.promisedBy) || !isUnset(f.startsAt) }
