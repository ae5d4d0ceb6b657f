package warnings

import (
	"slices"
	"sort"

	"deliverystat/model"
)

// ofRejection returns the warning about rejected events, and the incident by which it is acknowledged.
//
// Rejected events stay outstanding after a repair from the database, and further ones void their acknowledgment. The
// warning then counts only the further ones. Once those are counted, the earlier acknowledgment is in force again.
func ofRejection(f *Facts, r model.Rejection) (model.Incident, model.Warning) {
	in := r.Incident()
	if !f.acknowledged(&in) {
		balance := balanceOf(f, &r)
		if covered := f.covered(balance); covered > 0 && covered == r.Count {
			in = balance
		} else {
			r.Count -= covered
		}
	}
	w := model.Warning{Type: EventsRefused, Source: r.Source, Reason: string(r.Reason), Share: roundShare(r.Share), Count: r.Count}
	w = Described(w, map[string]string{"rejection": describeRejection(f, &r)})
	w.Finding = rejectionFinding(&r)
	return in, w
}

// balances returns the incidents by which an acknowledgment remembers how many rejected events it has covered.
func balances(f *Facts) (all []model.Incident) {
	for i := range f.Counts.Rejections {
		if r := &f.Counts.Rejections[i]; r.Reason != model.AllIgnored {
			all = append(all, balanceOf(f, r))
		}
	}
	return all
}

// balanceOf returns the outstanding events of r as an incident. Its time is the start of their oldest day, which
// changes once those events are counted or have expired.
func balanceOf(f *Facts, r *model.Rejection) model.Incident {
	in := model.Incident{Cause: model.CauseRejected, Source: r.Source, Field: string(r.Reason), Count: r.Count}
	for _, day := range topicOf(f.Counts, r.Source).Days {
		if slices.ContainsFunc(day.Rejected, func(c model.ReasonCount) bool { return c.Reason == r.Reason }) {
			in.At = day.First
			break
		}
	}
	return in
}

// covered returns how many events of a balance were acknowledged. It returns 0 if fewer are outstanding than were
// acknowledged, because it is then unknown which ones are left.
func (f *Facts) covered(balance model.Incident) int64 {
	outstanding := balance.Count
	covered := int64(sort.Search(int(outstanding)+1, func(n int) bool {
		balance.Count = int64(n) + 1
		return !f.acknowledged(&balance)
	}))
	if covered > outstanding {
		return 0
	}
	return covered
}

// describeRejection returns the cause and the fix. With sources, --profile describes only those, so it cannot mend the input.
func describeRejection(f *Facts, r *model.Rejection) string {
	remedy := remedyOf(r.Reason)
	const findProducer = "with --sources, the input takes only valid native events: find their producer with deliverystat dead-letters list, and "
	switch r.Reason {
	case model.Unreadable, model.MissingField, model.WrongType:
		remedy = remedyOfTopic(f, r, findProducer+"have it send these events to a source")
	case model.InvalidID, model.InvalidTime, model.AttributeTooLong:
		remedy = remedyOfTopic(f, r, findProducer+"fix it")
	case model.NoSequence, model.Future: // --order-by and --max-future are settings of the input, also for a source's events
		remedy += "; after a change of the settings, " + restartFor("")
	default:
	}
	return rejectionText(r, remedy)
}

// remedyOfTopic returns the remedy of a reason that a profile can mend, or besideSources if no profile describes the topic.
func remedyOfTopic(f *Facts, r *model.Rejection, besideSources string) string {
	if r.Source == "" && len(f.Counts.Sources) > 0 {
		return besideSources
	}
	return remedyOf(r.Reason) + "; " + restartFor(r.Source)
}
