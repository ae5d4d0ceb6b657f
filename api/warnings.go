package api

import (
	"slices"
	"strings"

	"deliverystat/health/warnings"
	"deliverystat/model"
)

// withUnknownValues adds a warning to the member warnings for each filter of q whose value the
// counts do not have.
func (a *API) withUnknownValues(member string, q *query) string {
	snapshot := a.completeCounts()
	if snapshot == nil || !q.countedIn(snapshot) {
		return member
	}
	for _, w := range q.where {
		if _, known := snapshot.Group(w.Dimension.String() + "=" + w.Value); !known {
			member = withUnknownValue(member, w.Dimension.String())
		}
	}
	return member
}

// withUnknownValue adds the warning about a filter by one dimension to the member warnings.
func withUnknownValue(member, dimension string) string {
	return withWarning(member, new(warnings.Described(model.Warning{Type: warnings.UnknownValue, Reason: dimension}, nil)))
}

// withWarning adds w, unless it is nil, to the member warnings.
func withWarning(member string, w *model.Warning) string {
	if w == nil {
		return member
	}
	added := warningsMember([]model.Warning{*w})
	if member == "" {
		return added
	}
	_, elements, _ := strings.Cut(added, "[")
	return strings.TrimSuffix(member, "]") + "," + elements
}

// warningsOf returns the member warnings for a response from a snapshot, which may be nil.
func (a *API) warningsOf(snapshot *model.Counts) string {
	switch {
	case snapshot == nil:
		return ""
	case a.options.Warnings == nil:
		return warningsMember(warnings.Of(&warnings.Facts{Counts: snapshot}))
	default:
		return warningsMember(a.options.Warnings(snapshot))
	}
}

// rowWarnings is warningsOf for a response that was read from the delivery table.
func (a *API) rowWarnings() string {
	snapshot := a.completeCounts()
	if a.options.Incidents == nil {
		return a.warningsOf(snapshot)
	}
	var counts model.Counts
	if snapshot != nil {
		counts = *snapshot
	}
	// A skip in a source stays until the counts show its repair, because only then does freshness cover it.
	skip := func(in model.Incident) bool {
		return in.Source != "" && in.Cause == model.CauseOffsetReset && !in.Rewound
	}
	incidents := a.options.Incidents()
	for _, in := range counts.Incidents {
		same := func(other model.Incident) bool {
			return skip(other) && other.Source == in.Source && other.Partition == in.Partition
		}
		if skip(in) && !slices.ContainsFunc(incidents, same) {
			incidents = append(incidents, in)
		}
	}
	counts.Incidents = incidents
	return a.warningsOf(&counts)
}

// warningsMember returns the member warnings with its leading comma, or "" if there are none.
func warningsMember(all []model.Warning) string {
	if len(all) == 0 {
		return ""
	}
	return `,"warnings":` + string(mustMarshal(all))
}

// pastWarnings returns the warnings of a history record. The history keeps only their types.
func pastWarnings(past *model.PastCounts) []model.Warning {
	var all []model.Warning
	for kind := range strings.SplitSeq(past.Warnings, ",") {
		if kind != "" {
			all = append(all, model.Warning{Type: kind, Detail: "the counts had this warning when they were recorded"})
		}
	}
	return all
}
