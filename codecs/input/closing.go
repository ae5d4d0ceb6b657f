package input

import (
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"deliverystat/model"
)

// A poller, a batch or a driver's app reports a closing later than it happened. The field with the real time cannot be
// a path of occurred_at: later statuses repeat it, and a value that is no time must not cost the closing.

const (
	fieldClosedAt = "closed_at"

	// maxReportDelay bounds how long before its report a closing may be. A wrong date would take the delivery out of all counts.
	maxReportDelay = 30 * 24 * time.Hour
)

// closings parses the paths of closed_at, which are those of all terminal statuses or given by status. The field of each
// rule is its status, or "". l may be nil.
func (r *profileReader) closings(k yamlMember, l *model.Lifecycle) (rules []mappingRule) {
	if k.value.Kind != yaml.MappingNode {
		return []mappingRule{{paths: r.paths(k.value, k.key)}}
	}
	for _, one := range r.members(k.value, k.key) {
		rule := mappingRule{field: one.key}
		if one.value.Kind == yaml.MappingNode {
			rule.paths, rule.times, _ = r.timeParts(yamlMember{key: k.key, line: one.line, value: one.value})
		} else {
			rule.paths = r.paths(one.value, k.key)
		}
		rules = append(rules, rule)
		if deployed, _ := r.deployed(one.key); l == nil || deployed.Terminal {
			continue
		}
		if status, _ := l.Lookup(one.key); !l.Terminal(status) || status == l.Abandoned() {
			r.errorf(one.line, "closed_at names %s, which is not a terminal status of the lifecycle; write it as in closed_at: {DELIVERED: PATH}", one.key)
		}
	}
	return rules
}

// dateClosing gives the terminal event in out the time of closed_at, unless that is later than its report. The report still orders it.
func (d *Decoder) dateClosing(r *Record, f *fields, out *Decoded) {
	e := &out.Event
	i := slices.IndexFunc(f.mapping.closings, func(rule mappingRule) bool {
		status, _ := d.resolveStatus(rule.field)
		return rule.field == "" || status == e.Status
	})
	if i < 0 {
		return
	}
	v := (&scope{d: d, f: f, r: r}).firstSchedule(&f.mapping.closings[i])
	// A date, also one that is written as midnight, says only that it happened by the end of that day.
	switch at := f.optionalTime(v, closedAtBits, dayTime, out); {
	case at == 0:
	case at < MinEventTime || time.Duration(e.OccurredAt-at) > maxReportDelay:
		out.drop(closedAtBits, v, "is more than 30 days before the event time")
	case at < e.OccurredAt:
		setReport(e, e.OccurredAt, r.Topic)
		e.OccurredAt = at
	}
}
