package input

import (
	"fmt"
	"slices"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
)

// A database export rarely has the layout of the topic, but its times and statuses come from the same system.

// Native returns a profile for the native field names, with the lifecycle and the time formats of p.
func (p *Profile) Native() *Profile {
	native := &Profile{name: p.name, lifecycle: p.lifecycle}
	m := p.mapping
	if m == nil || m.zone+m.dates+m.unixTimes == "" && !m.eventZone && m.promiseForm == plainTime && m.startForm == plainTime {
		return native
	}
	native.mapping = &mapping{
		zone: m.zone, eventZone: m.eventZone, dates: m.dates, unixTimes: m.unixTimes, timeParser: m.timeParser,
		promiseForm: m.promiseForm, startForm: m.startForm,
	}
	native.mapping.finish(nil)
	return native
}

// ColumnTime returns the Unix nanoseconds in a column that is no field of an event, or 0 unless it has a valid date and time of day.
// value and eventTime are JSON. eventTime is the event time of the same row, whose zone applies under "zone: $event"; it may be "".
func (d *Decoder) ColumnTime(value, eventTime string) int64 {
	f := fields{mapping: d.mapping}
	f.occurredAt = jsonvalue.Of(gjson.Parse(eventTime))
	parser, v := f.otherTime(jsonvalue.Of(gjson.Parse(value)))
	nanos, problem := parser.Parse(v)
	if problem != "" || nanos < MinEventTime {
		return 0
	}
	return nanos
}

// InZone returns p with another zone for times that have none: a name such as Asia/Seoul, or an offset.
func (p *Profile) InZone(zone string) (*Profile, error) {
	only, err := ParseProfile(fmt.Appendf(nil, "name: zone\nevent: {zone: %q}\n", zone))
	if err != nil {
		return nil, fmt.Errorf("want a name such as Asia/Seoul or UTC, or an offset such as +09:00, got %q", zone)
	}
	other := *p
	if other.mapping = only.mapping; p.mapping != nil {
		other.mapping = p.mapping.inherit()
		other.mapping.zone, other.mapping.timeParser.Zone, other.mapping.eventZone = only.mapping.zone, only.mapping.timeParser.Zone, only.mapping.eventZone
	}
	return &other, nil
}

// Zone returns the zone of times that have none, as written, or "".
func (p *Profile) Zone() string {
	if p.mapping == nil {
		return ""
	}
	return p.mapping.zone
}

// TimeField returns the last name in the first path of the event time.
func (p *Profile) TimeField() string {
	if r := p.mapping.rule("occurred_at"); r != nil && len(r.paths) > 0 {
		return r.paths[0].Name()
	}
	return "occurred_at"
}

// DeletedOutcome returns the status that a deleted row gets, or "".
func (p *Profile) DeletedOutcome() string {
	if p.mapping == nil {
		return ""
	}
	return p.mapping.deleted
}

// Members returns the names in the paths that the mapping and the attributes read, in any order.
func (p *Profile) Members() (names []string) {
	var paths []jsonpath.Path
	rules := p.attributeRules()
	if m := p.mapping; m != nil {
		rules, paths = slices.Concat(rules, m.rules, m.closings), append(paths, m.events)
		for _, filter := range slices.Concat(m.filters, m.marks) {
			paths = append(paths, filter.path)
		}
	}
	for _, rule := range rules {
		paths = slices.Concat(paths, rule.paths, rule.times, rule.parts)
	}
	for _, path := range paths {
		names = append(names, path.Name()) // a table can have a column with dots in its name
		for i := range path {
			names = append(names, path[i:i+1].Name())
		}
	}
	return names
}
