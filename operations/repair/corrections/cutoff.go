package corrections

import (
	"slices"
	"strings"

	"deliverystat/model"
)

// dropCutOffValue removes a dimension from the last row of an export, if the file seems to end within that value.
// Many complete files lack the final line break too, so the value must also be the mere beginning of another value.
// A cut-off status or time is invalid, and needs no such rule.
func (f *rowReader) dropCutOffValue(e *model.Event, unendedCell string) {
	if unendedCell == "" || f.format.Import {
		return
	}
	for a := range model.NumDimensions {
		if e.Dimensions[a] == unendedCell && f.onlyBeginsValues(a, unendedCell) {
			e.Dimensions[a] = ""
			id := strings.Clone(e.DeliveryID)
			f.Unread[id] = append(f.Unread[id], a.String())
		}
	}
}

// onlyBeginsValues reports whether an earlier row has a value that begins with text, and no earlier row has text itself.
func (f *rowReader) onlyBeginsValues(a model.Dimension, text string) (begins bool) {
	for _, rows := range append(slices.Clip(f.full), f.Rows) {
		for i := range rows {
			value := rows[i].Event().Dimensions[a]
			if value == text {
				return false
			}
			begins = begins || strings.HasPrefix(value, text)
		}
	}
	return begins
}
