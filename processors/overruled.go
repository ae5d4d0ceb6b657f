package processors

import (
	"cmp"
	"slices"
	"strings"

	"deliverystat/counting"
	"deliverystat/model"
)

// newlyOverruled returns the name of the unlisted status that an outcome overrules since e has changed known to row, or "".
// That is the status of e, or that of the latest event if e is a closing which has arrived after it. known may be nil.
func newlyOverruled(s *counting.Settings, known, row *model.Row, e *model.Event) string {
	if known == nil || e.Status != model.Unknown && known.Latest.Status != model.Unknown || !s.Lifecycle.Terminal(row.Latest.Status) {
		return ""
	}
	name, at := known.RawStatus, known.Latest.OccurredAt
	if e.Status == model.Unknown {
		if name, at = e.RawStatus, e.OccurredAt; e.Correction != nil || hasUnlistedAt(s.Lifecycle, known, at) {
			return ""
		}
	}
	if at < row.OpenedAt() || s.Overrules(row, model.Unknown, at) != counting.AsUnlisted {
		return ""
	}
	return strings.Clone(cmp.Or(name, model.UnknownName)) // the memory of known is about to be reused
}

// hasUnlistedAt reports whether row has an unlisted event with this time. A repeat can change a row, such as by an attribute.
func hasUnlistedAt(l *model.Lifecycle, row *model.Row, at int64) bool {
	var h model.History
	return l.ReadHistory(row.History, &h) == nil &&
		slices.ContainsFunc(h.Events, func(e model.OrderKey) bool { return e.Status == model.Unknown && e.OccurredAt == at })
}
