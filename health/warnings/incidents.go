package warnings

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// Incidents returns everything in f that an acknowledgment may cover. That includes the gaps that cannot be judged yet,
// whose silences may have been acknowledged, and the balances of rejected events.
func Incidents(f *Facts) []model.Incident {
	return slices.Concat(IncidentsOf(f, IncidentTypes()...), f.Cache.feeds(f).unreadGaps, balances(f))
}

// IncidentsOf returns the incidents in f that raise a warning of one of the types. An interruption counts as a silence,
// and a gap counts also without a warning.
func IncidentsOf(f *Facts, types ...string) []model.Incident {
	all := slices.DeleteFunc(ofRecords(f), func(in model.Incident) bool { return !slices.Contains(types, CauseOf(&in).Type) })
	for in, w := range ofState(f) {
		if slices.Contains(types, w.Type) {
			all = append(all, in)
		}
	}
	if slices.Contains(types, EventsMisplaced) && !slices.Contains(types, EventsRefused) {
		all = append(all, rejectionsOfMisplaced(f)...)
	}
	if slices.Contains(types, SourceSilent) {
		all = append(all, f.Cache.feeds(f).presentStops(f)...)
	}
	if slices.Contains(types, SourceGap) {
		all = append(all, f.Cache.feeds(f).gapsWithoutWarning...)
	}
	return all
}

// ofRecords returns the incidents that [OfIncidents] describes.
func ofRecords(f *Facts) []model.Incident {
	all := slices.Concat(f.Counts.Incidents, f.Counts.Shifts, f.Removed)
	for i := range f.Counts.Topics {
		for _, in := range f.Counts.Topics[i].Feed.Fields {
			if feed.Counted(&in, f.Counts.Dimensions) && !feed.OnDaysOff(&in, f.Calendar) {
				all = append(all, in)
			}
		}
	}
	return slices.DeleteFunc(all, func(in model.Incident) bool { return in.Rewound })
}

// ofState yields the incidents that are derived from the state of a topic or of the comparison, each with its warning.
func ofState(f *Facts) iter.Seq2[model.Incident, model.Warning] {
	return func(yield func(model.Incident, model.Warning) bool) {
		for _, r := range f.Counts.Rejections {
			if r.Reason == model.AllIgnored || areDeletesWithoutID(f, &r) {
				continue
			}
			if !yield(ofRejection(f, r)) {
				return
			}
		}
		for _, found := range f.Cache.feeds(f).found {
			if !yield(found.incident, found.warning) {
				return
			}
		}
		in, w, holds := OfComparison(f.Comparison)
		if holds {
			yield(in, w)
		}
	}
}

// areDeletesWithoutID reports whether another warning, which has the right advice, covers all events of r.
func areDeletesWithoutID(f *Facts, r *model.Rejection) bool {
	var deletes int64
	for i := range f.Counts.Incidents {
		if in := &f.Counts.Incidents[i]; in.Cause == model.CauseDeleteWithoutID && in.Source == r.Source {
			deletes += in.Count
		}
	}
	return r.Reason == model.MissingField && deletes > 0 && r.Count <= deletes
}

// Recorded returns the warnings about the incidents in f that chosen selects.
func Recorded(f *Facts, chosen func(*model.Incident) bool) (all []model.Warning) {
	for in, w := range ofState(f) {
		if chosen(&in) {
			all = append(all, w)
		}
	}
	return append(all, OfIncidents(f, slices.DeleteFunc(ofRecords(f), func(in model.Incident) bool { return !chosen(&in) }))...)
}

// OfIncidents returns one warning for each topic, cause and field.
func OfIncidents(f *Facts, incidents []model.Incident) []model.Warning {
	rest := slices.DeleteFunc(slices.Clone(incidents), func(in model.Incident) bool { return in.Rewound })
	slices.SortFunc(rest, func(a, b model.Incident) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.Field, b.Field), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.At, b.At))
	})
	var all []model.Warning
	for len(rest) > 0 {
		first, n := &rest[0], 0
		w := warningOf(first)
		for ; n < len(rest) && rest[n].Source == first.Source && rest[n].Cause == first.Cause && rest[n].Field == first.Field; n++ {
			w.Count += rest[n].Count
		}
		all, rest = append(all, Described(w, incidentValues(f, &w, rest[:n]))), rest[n:]
	}
	return all
}

// warningOf returns the warning of a stored incident, without its count and its detail.
func warningOf(in *model.Incident) model.Warning {
	return model.Warning{Type: CauseOf(in).Type, Source: in.Source, Reason: string(in.Cause), Field: in.Field}
}

// incidentValues returns what the text of w may say about its incidents, which have one topic and cause.
func incidentValues(f *Facts, w *model.Warning, incidents []model.Incident) map[string]string {
	values := map[string]string{
		"offsets": list(incidents, offsets), "partitions": list(incidents, partition), "future": list(incidents, futureRecord), "shift": shift(incidents[0].To),
		"unread": fmt.Sprintf("it has up to %d unread records", w.Count),
		"field":  w.Field, "since": time.Unix(0, incidents[0].At).UTC().Format(time.RFC3339), "effect": effect(w.Field),
		"problem": cmp.Or(incidents[len(incidents)-1].Problem, "is not a text or a number"),
	}
	if w.Count == 0 {
		values["unread"] = "ACLs or errors hide whether it has unread records"
	}
	if w.Type == EventsMisplaced {
		values["obstacle"], values["forwarding"] = describeObstacle(f, incidents)
		values["start_over"] = startOver(f, w.Count)
	}
	needed := Describing(w).DisprovedBy
	if needed != comparison.CoversLittle && f.Comparison.Scheduled(needed, f.Now) {
		values["afterwards"] = "; two recorded comparisons without differences then end this warning"
	}
	recorded := slices.ContainsFunc(incidents, func(in model.Incident) bool { return in.At != 0 })
	if incidents[0].Cause == model.CauseRowsMissing && !recorded { // a view has found them, and no processor
		values["afterwards"] = "; the counts are right, but this replica lacks those deliveries until they change or are evicted"
	}
	return values
}

func offsets(in model.Incident) string {
	if in.To-in.From == 1 {
		return fmt.Sprintf("partition %d offset %d", in.Partition, in.From)
	}
	return fmt.Sprintf("partition %d offsets %d-%d", in.Partition, in.From, in.To-1)
}

func partition(in model.Incident) string { return strconv.Itoa(int(in.Partition)) }

// shift describes the minutes by which event times are ahead.
func shift(minutes int64) string {
	direction := "ahead of"
	if minutes < 0 {
		minutes, direction = -minutes, "behind"
	}
	return fmt.Sprintf("%d:%02d hours %s", minutes/60, minutes%60, direction)
}

// effect says what is wrong while a field is missing.
func effect(field string) string {
	switch field {
	case "promised_by":
		return "overdue, at-risk, on-time and late counts are too low"
	case "starts_at":
		return "scheduled deliveries count as stuck"
	case "closed_at":
		return "closings have the time of their report, and deliveries that were on time may count as late"
	}
	return "counts by " + field + " are too low"
}

func futureRecord(in model.Incident) string {
	at := time.Unix(0, in.At).UTC().Format(time.RFC3339)
	if in.Delivery == "" {
		return fmt.Sprintf("to %s in input partition %d", at, in.Partition)
	}
	return fmt.Sprintf("to %s by delivery %q at input %s", at, in.Delivery, offsets(in))
}
