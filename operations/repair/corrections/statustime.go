package corrections

import (
	"regexp"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/model"
)

// timeName matches the whole folded name of a time. Its first group is set if that is the time of any status, and
// otherwise its second is what it is the time of. Any further word, as in payment_status_at, may change the meaning.
var timeName = regexp.MustCompile(`^(?:date|time)?(?:last|current|delivery)?` +
	`(?:((?:status|state)(?:changed?|updated?|modified)?|occurred|closed|completed|ended|finished)|(.+?))(?:at|on|since|date|time|stamp|ts|dt|utc)*$`)

// updated returns [Row.Updated]. native means that the row was read by the native names, and aliased is as in batch.
func (f *rowReader) updated(e *model.Event, native, aliased bool) bool {
	switch {
	case native:
		return aliased || !f.columns.has(columnOccurredAt) && f.columns.has(columnUpdatedAt)
	case f.format.Import: // its rows are events, unless the name of their time says otherwise
		return aliased && f.timeField == "occurredat" || strings.HasPrefix(f.timeField, "updat") || strings.Contains(f.timeField, "modif")
	}
	return !f.datesStatus(f.columns.object, e, aliased, false)
}

// datesStatus reports whether v has the time of the row e under a name which says that it is the time of its status.
// The values decide, because a profile may fall back from such a field to another. A nested field must be the one that
// the profile reads, because its object may be about a payment or a rating.
func (f *rowReader) datesStatus(v gjson.Result, e *model.Event, aliased, nested bool) (found bool) {
	v.ForEach(func(key, member gjson.Result) bool {
		name := f.columns.named(key.Str)
		says := name.anyStatus || name.subject != "" && f.settings.Lifecycle.Resolve(name.subject) == e.Status ||
			name.subject == "delivered" && f.settings.Lifecycle.SuccessfulOutcome(e.Status) || key.Str == "time" && v.Get("specversion").Exists() // of a CloudEvent
		found = says && (!aliased || name.column != columnOccurredAt) && member.String() != "" && (name.folded == f.timeField ||
			(!nested || strings.HasSuffix(f.timeField, name.folded)) && f.time(member, e) == e.OccurredAt) ||
			member.IsObject() && f.datesStatus(member, e, aliased, true)
		return !found
	})
	return found
}

// takeStatusTime gives a live row of an export the time in its column occurred_at or status_changed_at, and reports
// whether it has one. The decoder has read another column, which does not say since when the delivery has its status.
func (f *rowReader) takeStatusTime(e *model.Event, aliased bool) bool {
	from := columnChangedAt
	if f.columns.has(columnOccurredAt) && !aliased {
		from = columnOccurredAt
	}
	if f.format.Import || f.settings.Lifecycle.Terminal(e.Status) || !f.columns.has(from) {
		return false
	}
	at := f.time(f.columns.values[from], e)
	if at != 0 {
		e.OccurredAt = at
	}
	return at != 0
}

// hasOnlyOccurredAt reports whether the row has no time of a change besides occurred_at. native is as for updated.
func (f *rowReader) hasOnlyOccurredAt(native bool) bool {
	readsOccurredAt := native || f.timeField == "occurredat"
	return readsOccurredAt && !f.columns.has(columnUpdatedAt) && !f.columns.has(columnChangedAt)
}
