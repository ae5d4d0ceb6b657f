package corrections

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// timelessRows counts the rows of an export that have an ID and a known status, but no usable time. For example,
// updated_at may be null until a row's first update.
type timelessRows struct {
	count     int
	firstLine int64
	// endsCutOff means that the latest record is such a row, and looks like the beginning of a longer one.
	endsCutOff bool
}

// beginningOfTime matches what remains of a recent time if a file is cut off within that time.
var beginningOfTime = regexp.MustCompile(`^2(0([2-9].*)?)?$`)

// noteTimeless records an invalid row if only its time is at fault. value is the row as JSON.
func (f *rowReader) noteTimeless(r *samples.Record, value []byte, reason model.Reason) {
	mayConcernTime := reason == model.Future || reason == model.InvalidTime || reason == model.MissingField
	if f.format.Import || r.Fault != "" || !mayConcernTime {
		return
	}
	id, found := f.own.DeliveryID(value)
	if !found {
		id, found = f.native.DeliveryID(f.columns.native())
	}
	status := cmp.Or(f.findStatus(f.columns.values[columnStatus]), f.findStatus(f.columns.object))
	if !found || status == model.Unknown || samples.IsShortened(id) {
		return
	}
	f.Timeless[strings.Clone(id)] = status
	f.timeless.count++
	f.timeless.firstLine = cmp.Or(f.timeless.firstLine, r.Place.Line())
	hasPartialTime := reason == model.InvalidTime && beginningOfTime.MatchString(f.columns.time().String())
	f.timeless.endsCutOff = r.Short || hasPartialTime
}

// findStatus returns the first status of the lifecycle among the values in v, or model.Unknown. A decoder does not
// tell the status of a row that it rejects.
func (f *rowReader) findStatus(v gjson.Result) (status model.Status) {
	if v.IsObject() {
		for _, member := range v.ForEach {
			status = cmp.Or(status, f.findStatus(member))
		}
		return status
	}
	const template = `{"delivery_id":"-","status":%s,"occurred_at":"2020-01-01T00:00:00Z"}`
	event := fmt.Appendf(nil, template, cmp.Or(v.Raw, "null"))
	return decode(f.native, input.Record{Value: event}).Event.Status
}

// acceptTimeless makes the export valid if its only invalid rows are those without a usable time. If most rows are
// like that, the column itself is wrong.
func (f *rowReader) acceptTimeless() {
	t := f.timeless
	onlyFault := t.count > 0 && t.count == f.Invalid.Count
	if !onlyFault || t.count > len(f.Rows) || t.endsCutOff {
		return
	}
	f.Invalid = Problems{}
	f.Notes = append(f.Notes, fmt.Sprintf("the time is missing, invalid or in the future in %s, such as line %d; "+
		"for a time that can be null, export coalesce(updated_at, created_at) AS updated_at",
		humanize.Count(t.count, "row"), t.firstLine))
}
