package corrections

import (
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/model"
)

// When daylight saving ends, the clocks repeat an hour. A time without a zone in that hour is read as its first
// occurrence, and may be an hour too early.

// dropAmbiguousTimes removes such times from a row of an export. The row's main time stays as a lower bound, because
// the status can still be compared. e is the event of the row.
func (f *rowReader) dropAmbiguousTimes(row *Row, e *model.Event) {
	if f.zone == nil || f.format.Import {
		return
	}
	drop := func(at *int64, i column) {
		if f.isAmbiguous(*at) {
			*at = 0
			f.Unread[row.ID()] = append(f.Unread[row.ID()], f.columns.names[i])
			f.hasAmbiguous = true
			row.text = NewRow(new(strings.Builder), e, 0).text
		}
	}
	if f.isAmbiguous(row.OccurredAt) || f.isAmbiguous(row.ClosedAt) {
		row.Updated = true
		f.Ambiguous[row.ID()] = true
		f.hasAmbiguous = true
	}
	drop(&row.ClosedAt, columnClosedAt)
	drop(&e.PromisedBy, columnPromisedBy)
	drop(&e.StartsAt, columnStartsAt)
}

// isAmbiguous reports whether a time of the current row is in a repeated hour, and was written without a zone.
func (f *rowReader) isAmbiguous(at int64) bool {
	if at == 0 {
		return false
	}
	local := time.Unix(0, at).In(f.zone)
	_, offset := local.Zone()
	_, laterOffset := local.Add(time.Hour).Zone()
	return laterOffset < offset && !f.hasInstant(f.columns.object, at)
}

// hasInstant reports whether a value in v means the time at without the zone of the file.
func (f *rowReader) hasInstant(v gjson.Result, at int64) bool {
	for _, member := range v.ForEach {
		if f.utc.ColumnTime(member.Raw, "") == at || member.IsObject() && f.hasInstant(member, at) {
			return true
		}
	}
	return false
}
