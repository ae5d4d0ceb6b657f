package reconcile

import (
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/repair/corrections"
)

// attributeCarrier gives the attributes of a row to the correction that closes or creates its delivery. A repair
// of attributes would follow the summary, and cannot reach a closed delivery that is evicted at once.
type attributeCarrier struct {
	*attributeComparer
	columns *AttributeReport // before any correction
}

func newAttributeCarrier(c *comparer) *attributeCarrier {
	values := &attributeComparer{comparer: c, names: c.attributes.Names()}
	return &attributeCarrier{values, values.report()}
}

// addTo sets the attributes of e, if e has the status of its row and closes or creates the delivery.
func (c *attributeCarrier) addTo(e *model.Event) {
	i, exported := c.index.Find(e.DeliveryID)
	if !exported || len(c.names) == 0 {
		return
	}
	d := c.at(i)
	if d.export == nil || e.Status != d.export.Status {
		return
	}
	// A keep-alive has an invented time, with which its values would outrank those of a delayed event.
	creates := c.state(&d.tableRow).Evicted && e.Correction.LastEventAt.IsZero()
	if !creates && !c.settings.Lifecycle.Terminal(e.Status) {
		return
	}
	var values []attr.Value
	for _, value := range c.attributes.Of(d.export, c.names) {
		f := c.compareValue(i, value)
		switch column := c.columns.column(&f); {
		case value.Text == "": // as in an event, a closing clears nothing
			continue
		case f.verdict == valueEqual:
			value.Text = f.stored.Text
		case column.Disputed && c.scheduled, column.damageOf(&f) != corrections.Undamaged:
			continue
		default:
			outrank(e, f.stored.Stamp)
		}
		values = append(values, value)
	}
	e.Attributes = attr.Of(values...)
}

// outrank makes the values of e outrank a stored value with the same time. A closing has the time of the last event if
// the export lacks closed_at.
func outrank(e *model.Event, stored attr.Stamp) {
	if stored.At != e.OccurredAt || stored.Sequence < e.Sequence {
		return
	}
	sequence := stored.Sequence
	if stored.Rank >= uint8(e.Status) {
		sequence++
	}
	e.Sequence, e.Sequenced = sequence, e.Sequenced || sequence != 0
}
