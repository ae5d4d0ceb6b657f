package input

import (
	"regexp"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// mapping parses the section "event", with defaults from base, which may be nil.
func (r *profileReader) mapping(n *yaml.Node, base *mapping, l *model.Lifecycle) *mapping {
	m := base.inherit()
	if n.Kind != yaml.MappingNode {
		r.errorf(n.Line, "event is %s, not a mapping of fields to paths", kindOf(n))
		return m
	}
	for _, k := range r.members(n, "event") {
		switch {
		case slices.Contains(mappedFields(), k.key):
			m.setRule(r.rule(k, m))
		case k.key == "zone":
			if m.zone, m.timeParser.Zone, m.eventZone = "", nil, k.value.Value == eventZoneName; !m.eventZone {
				m.zone, m.timeParser.Zone = r.zone(k.value)
			}
		case k.key == fieldClosedAt:
			m.closings = r.closings(k, l)
		case k.key == "dates":
			m.dates = r.oneOf(k, "day-first", "month-first")
			m.timeParser.Order = map[string]timeparse.DateOrder{"day-first": timeparse.DayFirst, "month-first": timeparse.MonthFirst}[m.dates]
		case k.key == "unix_times":
			m.unixTimes = r.oneOf(k, "utc", "local")
		case k.key == "events":
			if m.events = r.path(k); isRooted(m.events) {
				r.errorf(k.line, "events must be a path in the value, without %s", m.events.Root())
			}
		case k.key == "deleted":
			m.deleted, m.removesDeleted = r.deleted(k, l)
		case k.key == "only", k.key == "except":
			except := k.key == "except"
			m.filters = slices.DeleteFunc(m.filters, func(f mappingFilter) bool { return f.except == except }) // the inherited ones
			m.filters = append(m.filters, r.filters(k)...)
		case k.key == settingRemoved:
			m.marks = r.filters(k)
		case k.key == "attributes":
			r.errorf(k.line, "attributes is a section of the profile, not of event: remove its indentation")
		default:
			r.errorf(k.line, "unknown key %q; an event has delivery_id, status, occurred_at, sequence, event_id, order_id, store_id, region, service, "+
				"promised_by, starts_at, closed_at, zone, dates, unix_times, events, deleted, removed, only and except", k.key)
		}
	}
	m.finish(l)
	for _, field := range []string{"delivery_id", "status", "occurred_at"} {
		if m.hasPaths() && !m.has(field) {
			r.errorf(n.Line, "event has no path for %s", field)
		}
	}
	if len(r.problems) == 0 && !r.builtin {
		m.source = sourceOf(n)
	}
	return m
}

// setRule adds or replaces the rule of a field.
func (m *mapping) setRule(rule mappingRule) {
	if old := m.rule(rule.field); old != nil {
		*old = rule
		return
	}
	m.rules = append(m.rules, rule)
}

func (m *mapping) has(field string) bool { return m.rule(field) != nil }

// rule parses the paths of one field. A time may have separate date and time fields, and occurred_at
// may fall back to the record timestamp.
func (r *profileReader) rule(k yamlMember, m *mapping) mappingRule {
	isTime := k.key == "occurred_at" || isScheduleField(k.key)
	rule := mappingRule{field: k.key, asText: k.key != "sequence" && !isTime}
	if k.key == "occurred_at" {
		m.recordTime, m.commitTime = false, 0
	}
	var form timeForm
	switch {
	case rule.asText && k.value.Kind == yaml.MappingNode:
		rule.parts = r.joined(k)
	case isTime && k.value.Kind == yaml.MappingNode:
		rule.paths, rule.times, form = r.timeParts(k)
	case k.key == "occurred_at":
		rule.paths = r.eventTimePaths(k, m)
	default:
		rule.paths = r.paths(k.value, k.key)
	}
	switch k.key {
	case fieldPromisedBy:
		m.promiseForm = form
	case fieldStartsAt:
		m.startForm = form
	}
	return rule
}

// eventTimePaths parses the paths of occurred_at, and notes in m those that stand for a time of the record.
func (r *profileReader) eventTimePaths(k yamlMember, m *mapping) (paths []jsonpath.Path) {
	for _, text := range r.texts(k.value, k.key) {
		if text == recordTimePath {
			m.recordTime = true
			continue
		}
		if text == commitTimePath {
			if m.commitTime = commitFirst; len(paths) > 0 {
				m.commitTime = commitLast
			}
			continue
		}
		if m.recordTime {
			r.warnings = append(r.warnings, "$record has no effect on the paths after it, which are tried first: list it last")
		}
		paths = append(paths, r.parsedPath(k.value.Line, k.key, text))
	}
	return paths
}

// timeParts parses the paths of a time in two fields. A promised time or a start time may also be a slot, or only a date.
func (r *profileReader) timeParts(k yamlMember) (dates, times []jsonpath.Path, form timeForm) {
	optional := isScheduleField(k.key)
	for _, part := range r.members(k.value, k.key) {
		switch {
		case part.key == "date":
			dates = r.paths(part.value, "date")
		case times == nil && part.key == "time":
			times = r.paths(part.value, "time")
		case times == nil && part.key == "slot" && optional:
			times, form = r.paths(part.value, "slot"), slotTime
		case optional:
			r.errorf(part.line, "unexpected key %q; %s has the keys date, and either time or slot", part.key, k.key)
		default:
			r.errorf(part.line, "unknown key %q; an event time in two fields has the keys date and time", part.key)
		}
	}
	switch {
	case dates == nil && form == slotTime:
		return times, nil, slotTime
	case dates != nil && times == nil && optional:
		return dates, nil, dayTime
	case dates == nil || times == nil:
		r.errorf(k.line, "%s needs both date and time", k.key)
	}
	if slices.ContainsFunc(slices.Concat(dates, times), isRooted) {
		r.errorf(k.line, "date and time must be paths in the event")
	}
	return dates, times, form
}

// paths parses one path or a list of alternatives.
func (r *profileReader) paths(n *yaml.Node, field string) []jsonpath.Path {
	var all []jsonpath.Path
	for _, text := range r.texts(n, field) {
		all = append(all, r.parsedPath(n.Line, field, text))
	}
	return all
}

func (r *profileReader) parsedPath(line int, field, text string) jsonpath.Path {
	p, err := jsonpath.Parse(text)
	if text == recordTimePath {
		r.errorf(line, "%s: $record is the record timestamp, which only occurred_at accepts", field)
	} else if text == commitTimePath {
		r.errorf(line, "%s: $commit is the commit time of a change event, which only occurred_at accepts", field)
	} else if err != nil {
		r.errorf(line, "%s: %v", field, err)
	}
	return p
}

func (r *profileReader) path(k yamlMember) jsonpath.Path {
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
			r.errorf(n.Line, "zone %q is neither a name such as Asia/Seoul nor a UTC offset such as \"+09:00\" or Z, nor $event", zone)
		}
		return zone, named
	}
	offset, _ := timeparse.ParseOffset(zone)
	return zone, time.FixedZone(zone, int(offset/int64(time.Second)))
}

func (r *profileReader) oneOf(k yamlMember, values ...string) string {
	text, ok := r.text(k.value, k.key)
	if ok && !slices.Contains(values, text) {
		r.errorf(k.line, "%s %q is neither %s nor %s", k.key, text, values[0], values[1])
	}
	return text
}

// deleted reads the status of a delivery whose row was deleted, or that it is removed. A status may
// be named like that value.
func (r *profileReader) deleted(k yamlMember, l *model.Lifecycle) (name string, removes bool) {
	name, ok := r.text(k.value, k.key)
	if !ok || l == nil {
		return name, false
	}
	status, known := l.Lookup(name)
	if !known && name == removeDeleted {
		return "", true
	}
	if _, deployed := r.deployed(name); !deployed && (!known || status == model.Unknown || status == l.Abandoned()) {
		r.errorf(k.line, "deleted maps to %s, which is not a status of the lifecycle, nor remove or ignore", name)
	}
	return name, false
}

// withoutIgnoredDeletes returns the section "event" without the setting deleted: ignore, and whether it had that. The section
// may be nil, and is nil if nothing else remains. A status may be named like that value.
func withoutIgnoredDeletes(event *yaml.Node, l *model.Lifecycle) (rest *yaml.Node, ignores bool) {
	if event == nil || event.Kind != yaml.MappingNode || l == nil {
		return event, false
	}
	_, isStatus := l.Lookup(ignoreDeleted)
	for i := 0; i+1 < len(event.Content) && !isStatus; i += 2 {
		if event.Content[i].Value != "deleted" || resolve(event.Content[i+1]).Value != ignoreDeleted {
			continue
		}
		if len(event.Content) == 2 {
			return nil, true
		}
		rest = new(*event)
		rest.Content = slices.Delete(slices.Clone(event.Content), i, i+2)
		return rest, true
	}
	return event, false
}

// filters reads the entries of only, except or removed.
func (r *profileReader) filters(setting yamlMember) (all []mappingFilter) {
	for _, k := range r.members(setting.value, setting.key) {
		filter := mappingFilter{path: r.parsedPath(k.line, setting.key, k.key), except: setting.key == "except"}
		if filter.except && k.value.Kind == yaml.SequenceNode && len(k.value.Content) == 0 {
			continue // a proposed profile asks to remove values from this list, which may be all
		}
		values := *k.value
		isNull := func(n *yaml.Node) bool { return n.Tag == "!!null" && n.Value != "" }
		values.Content = slices.DeleteFunc(slices.Clone(values.Content), isNull)
		filter.null = isNull(k.value) || values.Kind == yaml.SequenceNode && len(values.Content) < len(k.value.Content)
		if !filter.null || len(values.Content) > 0 {
			filter.values = r.texts(&values, setting.key+" "+k.key)
		}
		all = append(all, filter)
	}
	return all
}

// joined reads the parts of a field that is made of several.
func (r *profileReader) joined(k yamlMember) []jsonpath.Path {
	var list *yaml.Node
	for _, member := range r.members(k.value, k.key) {
		if member.key != "join" {
			r.errorf(member.line, "unknown key %q; %s is a path, a list of paths, or {join: [PATH, PATH]}", member.key, k.key)
			return nil
		}
		list = member.value
	}
	return r.joinedParts(list, k)
}

// joinedParts reads the list of the key join, which may be nil.
func (r *profileReader) joinedParts(list *yaml.Node, field yamlMember) (parts []jsonpath.Path) {
	if list != nil {
		parts = r.paths(list, field.key)
	}
	if len(parts) < 2 {
		r.errorf(field.line, "%s needs two or more paths to join, as in {join: [carrier, number]}", field.key)
	}
	return parts
}

// finish derives what depends on several settings. l may be nil.
func (m *mapping) finish(l *model.Lifecycle) {
	complete := m.has("delivery_id") && m.has("status") && m.has("occurred_at")
	m.native = !complete && !slices.ContainsFunc(m.rules, func(r mappingRule) bool { return !r.isOutside() && !r.addsToNative() })
	m.idOutside, m.statusOutside = m.rule("delivery_id").isOutside(), m.rule("status").isOutside()
	m.roots, m.needsScope = nil, len(m.filters) > 0 || m.hasMarks() || m.closings != nil
	for _, rule := range slices.Concat(m.rules, m.closings) {
		m.needsScope = m.needsScope || rule.parts != nil || !rule.isInside() || m.native && rule.addsToNative()
		for _, p := range slices.Concat(rule.paths, rule.parts) {
			m.roots = append(m.roots, p.Root())
		}
	}
	ofStatus := func(p jsonpath.Path) bool { return len(p) == 1 && plainName(p.Name()) == "status" }
	if rule := m.rule("status"); rule != nil {
		paths := jsonpath.Strings(slices.Concat(rule.paths, rule.parts[:min(1, len(rule.parts))]))
		ofStatus = func(p jsonpath.Path) bool { return slices.Contains(paths, p.String()) }
	}
	for _, entries := range [][]mappingFilter{m.filters, m.marks} {
		for i := range entries {
			entry := &entries[i]
			m.roots, entry.statuses = append(m.roots, entry.path.Root()), nil
			if l != nil && ofStatus(entry.path) {
				entry.matchSpellings(l)
			}
		}
	}
}

// inherit returns a copy of m, which may be nil, for a profile that extends another.
func (m *mapping) inherit() *mapping {
	if m == nil {
		return &mapping{}
	}
	other := *m
	other.rules, other.filters, other.marks = slices.Clone(m.rules), slices.Clone(m.filters), slices.Clone(m.marks)
	return &other
}
