package codecs

import (
	"regexp"
	"slices"
	"time"

	"gopkg.in/yaml.v3"

	"deliverystat/codecs/internal/jsonpath"
	"deliverystat/codecs/internal/timeparse"
)

// mapping reads where the fields of an event are. What it does not say is that of base,
// which may be nil.
func (r *profileReader) mapping(n *yaml.Node, base *mapping, l *Lifecycle) *mapping {
	m := &mapping{}
	if base != nil {
		*m = *base
		m.rules, m.former = slices.Clone(base.rules), nil
	}
	if n.Kind != yaml.MappingNode {
		r.fault(n.Line, "event is %s, not a mapping of fields to paths", kindOf(n))
		return m
	}
	for _, k := range r.members(n, "event") {
		switch {
		case slices.Contains(mappedFields(), k.key):
			m.place(r.rule(k, m))
		case k.key == "zone":
			m.zone, m.clock.Zone = r.zone(k.value)
		case k.key == "dates":
			m.dates = r.oneOf(k, "day-first", "month-first")
			m.clock.Order = map[string]timeparse.DateOrder{"day-first": timeparse.DayFirst, "month-first": timeparse.MonthFirst}[m.dates]
		case k.key == "unix_times":
			m.unixTimes = r.oneOf(k, "utc", "local")
		case k.key == "events":
			m.events = r.path(k)
		case k.key == "deleted":
			m.deleted = r.deleted(k, l)
		case k.key == "only":
			m.only = r.only(k.value)
		default:
			r.fault(k.line, "unknown key %q; an event has delivery_id, status, occurred_at, sequence, event_id, order_id, store_id, region, service, "+
				"zone, dates, unix_times, events, deleted and only", k.key)
		}
	}
	for _, field := range []string{"delivery_id", "status", "occurred_at"} {
		if len(m.rules) > 0 && !m.has(field) {
			r.fault(n.Line, "event has no path for %s", field)
		}
	}
	return m
}

// place sets where a field is.
func (m *mapping) place(rule mappingRule) {
	if i := slices.IndexFunc(m.rules, func(r mappingRule) bool { return r.field == rule.field }); i >= 0 {
		m.rules[i] = rule
		return
	}
	m.rules = append(m.rules, rule)
}

func (m *mapping) has(field string) bool {
	return slices.ContainsFunc(m.rules, func(r mappingRule) bool { return r.field == field })
}

// rule reads where one field is. That of occurred_at may be the date and the time of day in
// two fields, or end in the timestamp of the record.
func (r *profileReader) rule(k keyed, m *mapping) mappingRule {
	rule := mappingRule{field: k.key, asText: k.key != "sequence" && k.key != "occurred_at"}
	if k.key != "occurred_at" {
		rule.paths = r.paths(k.value, k.key)
		return rule
	}
	m.recordTime = false
	if k.value.Kind == yaml.MappingNode {
		for _, part := range r.members(k.value, k.key) {
			switch part.key {
			case "date":
				rule.paths = r.paths(part.value, "date")
			case "time":
				rule.times = r.paths(part.value, "time")
			default:
				r.fault(part.line, "unknown key %q; an event time in two fields has the keys date and time", part.key)
			}
		}
		if rule.paths == nil || rule.times == nil {
			r.fault(k.line, "occurred_at needs both date and time")
		}
		return rule
	}
	for _, text := range r.texts(k.value, k.key) {
		if text == recordTimePath {
			m.recordTime = true
			continue
		}
		rule.paths = append(rule.paths, r.parsedPath(k.value.Line, k.key, text))
	}
	return rule
}

// paths reads one path, or a list of which the first counts that is there.
func (r *profileReader) paths(n *yaml.Node, field string) []jsonpath.Path {
	var all []jsonpath.Path
	for _, text := range r.texts(n, field) {
		all = append(all, r.parsedPath(n.Line, field, text))
	}
	return all
}

func (r *profileReader) parsedPath(line int, field, text string) jsonpath.Path {
	p, err := jsonpath.Parse(text)
	if err != nil {
		r.fault(line, "%s: %v", field, err)
	}
	return p
}

// path reads the one path of k.
func (r *profileReader) path(k keyed) jsonpath.Path {
	text, ok := r.text(k.value, k.key)
	if !ok {
		return nil
	}
	return r.parsedPath(k.line, k.key, text)
}

var zoneOffset = regexp.MustCompile(`^([+-]([01]\d|2[0-3]):[0-5]\d|Z)$`)

// zone reads an offset from UTC, or the name of a zone.
func (r *profileReader) zone(n *yaml.Node) (string, *time.Location) {
	zone, ok := r.text(n, "zone")
	if !ok {
		return "", nil
	}
	if !zoneOffset.MatchString(zone) {
		named := timeparse.Zone(zone)
		if named == nil {
			r.fault(n.Line, "zone %q is neither a name such as Asia/Seoul nor a UTC offset such as \"+09:00\" or Z", zone)
		}
		return zone, named
	}
	offset, _ := timeparse.ParseOffset(zone)
	return zone, time.FixedZone(zone, int(offset/int64(time.Second)))
}

func (r *profileReader) oneOf(k keyed, values ...string) string {
	text, ok := r.text(k.value, k.key)
	if ok && !slices.Contains(values, text) {
		r.fault(k.line, "%s %q is neither %s nor %s", k.key, text, values[0], values[1])
	}
	return text
}

// deleted reads the status of a delivery whose row was deleted.
func (r *profileReader) deleted(k keyed, l *Lifecycle) string {
	name, ok := r.text(k.value, k.key)
	if !ok || l == nil {
		return name
	}
	if status, known := l.Lookup(name); !known || status == Unknown || status == l.Abandoned() {
		r.fault(k.line, "deleted maps to %s, which is not a status of the lifecycle", name)
	}
	return name
}

// only reads the values by which events are told from what else there is.
func (r *profileReader) only(n *yaml.Node) []mappingFilter {
	var filters []mappingFilter
	for _, k := range r.members(n, "only") {
		p, err := jsonpath.Parse(k.key)
		if err != nil {
			r.fault(k.line, "only: %v", err)
		}
		filters = append(filters, mappingFilter{p, r.texts(k.value, "only "+k.key)})
	}
	return filters
}
