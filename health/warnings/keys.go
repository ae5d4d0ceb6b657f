package warnings

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// A record with the wrong key or partition is recorded twice: as an incident of events_misplaced, and among the
// rejected events of events_refused. Clients may look for either type, but people get one message, and acknowledge once.

// isRepeated reports whether w is a warning events_refused whose events another of the warnings describes with a
// better remedy. The board has the same rule.
func isRepeated(w *model.Warning, all []model.Warning) bool {
	return w.Type == EventsRefused && slices.ContainsFunc(all, func(other model.Warning) bool {
		hasSameCause := other.Reason == w.Reason && other.Source == w.Source
		return other.Type == EventsMisplaced && hasSameCause && other.Count >= w.Count
	})
}

// WithoutRepeats returns the warnings that a person should read.
func WithoutRepeats(all []model.Warning) []model.Warning {
	return slices.DeleteFunc(slices.Clone(all), func(w model.Warning) bool { return isRepeated(&w, all) })
}

func isAboutKeys(reason model.Reason) bool {
	return reason == model.KeyMismatch || reason == model.WrongPartition
}

// rejectionsOfMisplaced returns the incidents of events_refused that an acknowledgment of events_misplaced covers too.
func rejectionsOfMisplaced(f *Facts) (covered []model.Incident) {
	// The incident of a refusal has no reason, so its acknowledgment would also cover the other reasons of the input.
	hasOtherReasons := slices.ContainsFunc(f.Counts.Rejections, func(r model.Rejection) bool {
		return r.Source == "" && !isAboutKeys(r.Reason)
	})
	if hasOtherReasons {
		return nil
	}
	for in, w := range ofState(f) {
		if f.repeatsMisplaced(&w) {
			covered = append(covered, in)
		}
	}
	return covered
}

// repeatsMisplaced reports whether a warning events_misplaced is active, and describes all events of w.
func (f *Facts) repeatsMisplaced(w *model.Warning) bool {
	if w.Type != EventsRefused || !isAboutKeys(model.Reason(w.Reason)) {
		return false
	}
	var records int64
	var active bool
	for i := range f.Counts.Incidents {
		in := &f.Counts.Incidents[i]
		if in.Cause == model.Cause(w.Reason) && in.Source == w.Source && !in.Rewound {
			records += in.Count
			active = active || f.active(in)
		}
	}
	return active && w.Count <= records
}

// OfRejections returns the warnings events_refused and events_ignored.
func OfRejections(f *Facts) []model.Warning {
	return slices.DeleteFunc(Of(f), func(w model.Warning) bool {
		return w.Type != EventsRefused && w.Type != EventsIgnored
	})
}

// describeObstacle returns why the processors have not forwarded the events of these incidents, if they have recorded that.
// advice precedes the repair of the producer. It is "" for an input in which nothing is forwarded.
func describeObstacle(f *Facts, incidents []model.Incident) (finding, advice string) {
	newest := slices.MaxFunc(incidents, func(a, b model.Incident) int { return cmp.Compare(a.At, b.At) })
	switch {
	case newest.Problem != "":
		return ". Forwarding was impossible, because " + newest.Problem, "remove that obstacle, or "
	case f.OwnsInput: // a replica that serves a warning cannot see the ACLs of the processors
		return "", "if the processors lack the ACL Write on topic " + f.Input + ", grant it, so that they forward such events; otherwise, "
	}
	return "", ""
}

// startOver returns the sentence that offers a new prefix, or "" for a deployment that is evidently in use: it has
// sources, was compared with a database, or has more deliveries than misplaced records.
func startOver(f *Facts, misplaced int64) string {
	counts := cmp.Or(f.Counts, &model.Counts{}) // OfIncidents needs none
	var deliveries int64
	for _, c := range counts.All.Counts {
		deliveries += c.Live + c.Closed
	}
	if inUse := len(counts.Sources) > 0 || f.Comparison != nil || deliveries > misplaced; inUse {
		return ""
	}
	return ". Or, " + AdviceStartOver(cmp.Or(f.Input, "TOPIC"))
}
