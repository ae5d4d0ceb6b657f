package counting

import (
	"deliverystat/model"
	"deliverystat/model/attr"
)

// The ending of a failed attempt keeps the order ID, the attributes and the fields that are no dimensions. A timely event
// can continue such a delivery, which then needs another summary.
//
// Example: FAILED is evicted. ASSIGNED continues that delivery, and cancels its summary. If the ID's new CREATED arrives
// next, the failed delivery gets its summary again.

// endingKeepsValues reports whether the ending of row has all values of row.
func (s *Settings) endingKeepsValues(row *model.Row) bool {
	return s.Lifecycle.FailedAttempt(row.Latest.Status) && s.Has(AttemptValues)
}

// allAttributes returns the latest and the replaced attributes of row as one list.
func allAttributes(row *model.Row) attr.Values {
	return attr.Of(sortedValues(row.Attributes, row.ReplacedAttributes)...)
}

// addAttributes merges a result of [allAttributes] into the attributes of row.
func (s *Settings) addAttributes(row *model.Row, added attr.Values) {
	if added == "" {
		return
	}
	order := s.attributeOrderOf(row)
	latest := order.merge(row.Attributes, added)
	row.Attributes, row.ReplacedAttributes = latest, s.replacedAttributes(row, order, latest, allAttributes(row), added)
}

// changesAttributesOf reports whether r corrects the attributes of an ending. An ending without attributes gains none.
func (r *Replacement) changesAttributesOf(s *Settings, ending *model.Row) bool {
	if ending.Attributes == "" {
		return false
	}
	_, changed := r.withCorrectedAttributes(s, ending)
	return changed
}
