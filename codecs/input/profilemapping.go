package input

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// mapping locates the fields of an event that is not native, and says how to interpret their
// values.
type mapping struct {
	rules   []mappingRule // none: the object is a native event
	filters []mappingFilter
	marks   []mappingFilter // the entries of removed; see mark.go
	// closings are the rules of closed_at; see closing.go.
	closings []mappingRule

	// These are derived from rules and filters, by finish.
	native                   bool     // rules only add dimensions, a schedule, or parts of the record, to the native event
	idOutside, statusOutside bool     // all paths of that field have a root
	needsScope               bool     // see scope.go
	roots                    []string // of all paths

	zone       string // for times without a zone, as written; "" rejects those
	eventZone  bool   // other times without a zone are in that of the event time
	timeParser timeparse.Parser
	dates      string // the order in dates such as 01/02/2026, as written
	unixTimes  string // the zone of numeric times: "utc", "local", or "" for local only in rows
	recordTime bool   // the record timestamp replaces a missing event time
	commitTime commitUse

	promiseForm, startForm timeForm

	events         jsonpath.Path // of the list of events; nil for a single event
	deleted        string        // the status for a deleted row; "" if deletes get no outcome
	removesDeleted bool          // a deleted row leaves all counts

	extends string // the built-in profile that is this mapping, or has its defaults
	source  string // the section that defines it, as YAML; "" in a built-in profile
}

// These stand for the record timestamp and the commit time among the paths of occurred_at.
const (
	recordTimePath = "$record"
	commitTimePath = "$commit"
)

// eventZoneName is the value of the setting zone that stands for the zone of each event time.
const eventZoneName = "$event"

// commitUse is the place of the commit time among the paths of occurred_at.
type commitUse uint8

const (
	commitFirst commitUse = 1 + iota
	commitLast
)

// The values of the setting deleted that are no statuses.
const (
	removeDeleted = "remove" // a deleted row leaves all counts
	ignoreDeleted = "ignore" // it stays, without a warning
)

func (m *mapping) hasMarks() bool { return m != nil && len(m.marks) > 0 }

// followsDeletes reports whether a delivery ends with its row, which is then its only one.
func (m *mapping) followsDeletes() bool { return m != nil && (m.deleted != "" || m.removesDeleted) }

func (m *mapping) readsCommit() bool { return m != nil && m.commitTime != 0 }

// inCommitOrder reports whether the commit time precedes the times of a row. A delete has no other
// time, so the changes that it is compared with need that one too.
func (m *mapping) inCommitOrder() bool {
	return m.followsDeletes() || m != nil && m.commitTime == commitFirst
}

// mappingRule locates one field: at the first of paths that has a value.
type mappingRule struct {
	field  string // as the native event calls it
	asText bool   // integers are converted to text
	paths  []jsonpath.Path
	times  []jsonpath.Path // of the time of day, where paths are those of the date
	parts  []jsonpath.Path // of a joined field, which has no paths

	// nullClears marks an attribute that a null clears.
	nullClears bool
}

// joinSeparator separates the parts of a joined field.
const joinSeparator = ":"

// isOutside reports whether no path of r starts in the event.
func (r *mappingRule) isOutside() bool {
	return r != nil && !slices.ContainsFunc(slices.Concat(r.paths, r.parts), func(p jsonpath.Path) bool { return !isRooted(p) })
}

// addsToNative reports whether r may have a path in an event whose other fields are native.
func (r *mappingRule) addsToNative() bool {
	_, isDimension := model.ParseDimension(r.field)
	return isDimension || isScheduleField(r.field)
}

// isInside reports whether all paths of r start in the event.
func (r *mappingRule) isInside() bool { return !slices.ContainsFunc(r.paths, isRooted) }

// rule returns the rule of a field, or nil.
func (m *mapping) rule(field string) *mappingRule {
	for i := 0; m != nil && i < len(m.rules); i++ {
		if m.rules[i].field == field {
			return &m.rules[i]
		}
	}
	return nil
}

// reads reports whether a path of m has this root.
func (m *mapping) reads(root string) bool { return m != nil && slices.Contains(m.roots, root) }

// knowsZone reports whether m has a default time zone.
func (m *mapping) knowsZone() bool { return m != nil && m.timeParser.Zone != nil }

// truncatedList returns the path of a list if m reads only its first element as the event, or nil.
func (m *mapping) truncatedList() jsonpath.Path {
	var list jsonpath.Path
	for _, field := range []string{"delivery_id", "status", "occurred_at"} {
		rule := m.rule(field)
		if rule == nil || len(rule.paths) != 1 {
			return nil
		}
		p := rule.paths[0]
		first := slices.IndexFunc(p, func(s jsonpath.Step) bool { return s.IsIndex && s.Index == 0 })
		if first < 1 || isRooted(p) || list != nil && p[:first].String() != list.String() {
			return nil
		}
		list = p[:first]
	}
	return list
}

// hasPaths reports whether m locates the fields by its own paths instead of the native names.
func (m *mapping) hasPaths() bool { return m != nil && len(m.rules) > 0 && !m.native }

// isFlat reports whether the event may be a flat object with the fields of the native one.
func (m *mapping) isFlat() bool {
	return m == nil || len(m.rules) == 0 && len(m.filters) == 0 && !m.hasMarks() && m.closings == nil && m.events == nil && !m.followsDeletes() && !m.readsCommit()
}

// mappedFields returns the fields that a profile can map, in display order.
func mappedFields() []string {
	all := []string{"delivery_id", "status", "occurred_at", "sequence", "event_id"}
	for a := range model.NumDimensions {
		all = append(all, a.String())
	}
	return append(all, fieldPromisedBy, fieldStartsAt)
}

func (m *mapping) read(object *gjson.Result, f *fields) {
	for i := range m.rules {
		r := &m.rules[i]
		if isScheduleField(r.field) {
			*f.named(r.field) = f.findSchedule(object, r)
			continue
		}
		skipDefaults := r.field != "delivery_id" && r.field != "status" && r.field != "sequence"
		v := f.findFirst(object, r.paths, skipDefaults)
		switch {
		case r.parts != nil: // provisional, for isEvent; scope.resolve replaces it
			v = f.findFirst(object, r.parts, skipDefaults)
		case r.times != nil:
			v = timeparse.Join(v, f.findFirst(object, r.times, skipDefaults), f.row && !f.unixOnly)
		case r.asText:
			v = v.AsText()
		}
		*f.named(r.field) = v
	}
}

// lines describes the paths, in the order of mappedFields, and then the other settings. m may be nil. The lines are a
// stored format: checkpoint rows hold them and their hash, so a reworded line would look like a changed profile.
func (m *mapping) lines() []string {
	if m == nil {
		return nil
	}
	var lines []string
	forms := map[string]timeForm{fieldPromisedBy: m.promiseForm, fieldStartsAt: m.startForm}
	for _, field := range mappedFields() {
		if paths := m.paths(field); len(paths) > 0 {
			lines = append(lines, field+" at "+strings.Join(paths, ", else ")+forms[field].String())
		}
	}
	for i, r := range m.closings {
		lines = append(lines, "closed_at of "+cmp.Or(r.field, "terminal statuses")+" at "+strings.Join(m.closings[i].describePaths(), ", else "))
	}
	for _, setting := range []struct {
		set  bool
		line string
	}{
		{m.commitTime == commitFirst, "occurred_at is the commit time of a change event that has one"},
		{m.commitTime == commitLast, "occurred_at is the commit time of a change event where it is not there"},
		{m.recordTime, "occurred_at is the timestamp of the record where it is not there"},
		{m.zone != "", "times without zone are of zone " + m.zone},
		{m.eventZone, "times without zone are in the zone of occurred_at"},
		{m.dates != "", "dates such as 01/02/2026 are " + m.dates},
		{m.unixTimes != "", "times that are numbers are " + m.unixTimes},
		{m.events != nil, "a record holds the events at " + m.events.String()},
		{m.deleted != "", "a deleted row means " + m.deleted},
		{m.removesDeleted, "a deleted row is removed from the counts"},
	} {
		if setting.set {
			lines = append(lines, setting.line)
		}
	}
	for i := range m.filters {
		lines = append(lines, m.filters[i].String())
	}
	for i := range m.marks {
		lines = append(lines, "a record removes its delivery "+m.marks[i].condition())
	}
	return lines
}

func (m *mapping) paths(field string) []string { return m.rule(field).describePaths() }

func (r *mappingRule) describePaths() []string {
	if r == nil {
		return nil
	}
	if r.parts != nil {
		return []string{strings.Join(jsonpath.Strings(r.parts), " joined with ")}
	}
	if r.times != nil {
		return []string{strings.Join(jsonpath.Strings(r.paths), ", else ") + " and " + strings.Join(jsonpath.Strings(r.times), ", else ")}
	}
	return jsonpath.Strings(r.paths)
}

// version returns the hash of the mapping's description.
func (m *mapping) version() string {
	h := xxhash.New()
	for _, line := range m.lines() {
		_, _ = fmt.Fprintf(h, "%d:%s", len(line), line) // writing to a hash cannot fail
	}
	return fmt.Sprintf("%016x", h.Sum64())
}

// findFirst returns the first value found at paths, or null. With skipDefaults, a Protobuf default
// is returned only if no path has another value.
func (f *fields) findFirst(v *gjson.Result, paths []jsonpath.Path, skipDefaults bool) (fallback jsonvalue.Value) {
	for _, p := range paths {
		switch found := f.find(p, v); {
		case found.Absent(), isUnavailable(found):
		case skipDefaults && f.isDefault(found):
			setAbsent(&fallback, found)
		default:
			return found
		}
	}
	return fallback
}

func (f *fields) find(p jsonpath.Path, v *gjson.Result) jsonvalue.Value {
	if f.projector != nil {
		return f.projector.find(p)
	}
	if found, ok := p.FindIndexed(f.index, f.index.Object(v.Raw)); ok {
		return found
	}
	return p.FindInStrings(f.index, *v)
}
