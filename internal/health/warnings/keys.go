package warnings

import (
	"cmp"
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/keyadvice"
)

// A record with the wrong key or partition is recorded twice: as an incident of events_misplaced, and among the
// rejected events of events_refused. This file makes one warning of the two.

// isShownAsMisplaced reports whether an active warning events_misplaced covers all events of r.
func isShownAsMisplaced(f *Facts, r *codecs.Refusal) bool {
	if !isAboutKeys(r.Reason) || hasMostlyOtherReasons(f, r.Source) {
		return false
	}
	var records int64
	var active bool
	for i := range f.Counts.Incidents {
		in := &f.Counts.Incidents[i]
		if in.Cause == codecs.Cause(r.Reason) && in.Source == r.Source && !in.Rewound {
			records += in.Count
			active = active || f.active(in)
		}
	}
	return active && r.Count <= records
}

// hasMostlyOtherReasons reports whether most rejections of a topic are not about keys. The topic then has
// events_refused anyway, and clients of earlier releases find all its reasons there.
func hasMostlyOtherReasons(f *Facts, source string) bool {
	var keys, others int64
	for _, r := range f.Counts.Refusals {
		switch {
		case r.Source != source:
		case isAboutKeys(r.Reason):
			keys += r.Count
		default:
			others += r.Count
		}
	}
	return others > keys
}

func isAboutKeys(reason codecs.Reason) bool {
	return reason == codecs.KeyMismatch || reason == codecs.WrongPartition
}

// refusalsShownAsMisplaced returns the hidden incidents that an acknowledgment of these types covers too. Without
// them, acknowledging events_misplaced would raise events_refused for the same records.
func refusalsShownAsMisplaced(f *Facts, types []string) (hidden []codecs.Incident) {
	// The incident of a refusal has no reason, so its acknowledgment may also cover the other reasons of the input.
	hasOtherReasons := slices.ContainsFunc(f.Counts.Refusals, func(r codecs.Refusal) bool {
		return r.Source == "" && !isAboutKeys(r.Reason)
	})
	covered := slices.Contains(types, EventsRefused) || slices.Contains(types, EventsMisplaced) && !hasOtherReasons
	for _, r := range f.Counts.Refusals {
		if covered && isShownAsMisplaced(f, &r) {
			hidden = append(hidden, r.Incident())
		}
	}
	return hidden
}

// OfRejections returns the warnings events_refused and events_ignored, including those that [Of] shows as
// events_misplaced.
func OfRejections(f *Facts) []codecs.Warning {
	unmerged := *f
	unmerged.Acknowledged = func(in *codecs.Incident) bool {
		return isAboutKeys(codecs.Reason(in.Cause)) || f.acknowledged(in)
	}
	return slices.DeleteFunc(Of(&unmerged), func(w codecs.Warning) bool {
		return w.Type != EventsRefused && w.Type != EventsIgnored
	})
}

// startOver returns the sentence that offers a new prefix, or "" for a deployment that is evidently in use: it has
// sources, was compared with a database, or has more deliveries than misplaced records.
func startOver(f *Facts, misplaced int64) string {
	counts := cmp.Or(f.Counts, &codecs.Counts{}) // OfIncidents needs none
	var deliveries int64
	for _, c := range counts.All.Counts {
		deliveries += c.Live + c.Closed
	}
	if inUse := len(counts.Sources) > 0 || f.Comparison != nil || deliveries > misplaced; inUse {
		return ""
	}
	return ". Or, " + keyadvice.StartOver(cmp.Or(f.Input, "TOPIC"))
}
