package corrections

import (
	"cmp"
	"strings"
	"unique"

	"deliverystat/codecs/input"
)

// IgnoredStatuses describes the rows of an export that the profile ignores only because of their status.
type IgnoredStatuses struct {
	Filter string            // as in the profile
	ByID   map[string]string // the status, as the export spells it
}

// noteIgnoredStatus records a row that the profile has ignored, unless another filter excludes the row too.
func (f *rowReader) noteIgnoredStatus(r input.Record) {
	if f.anyStatus == nil || f.format.Import {
		return
	}
	d := decode(f.anyStatus, r)
	if d.Outcome == input.IsRejected {
		f.decodeNative(r, &d)
	}
	if d.Outcome != input.IsEvent {
		return
	}
	status := cmp.Or(d.Event.RawStatus, f.settings.Lifecycle.Name(d.Event.Status))
	f.IgnoredStatuses.ByID[strings.Clone(d.Event.DeliveryID)] = unique.Make(status).Value()
}
