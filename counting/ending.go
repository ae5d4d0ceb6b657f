package counting

import (
	"bytes"
	"fmt"
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// An ending is an evicted row in a shorter form. It lacks only the IDs and the hashes of the events. An ID without a row
// reads its ending as a row again, so the same rules merge an event and publish a summary before and after the eviction.
//
// The examples in this file have an allowed lateness of one hour.
//
// Example: a delivery is DELIVERED at 10:00, and its row is evicted when stream time passes 11:00. Then a delayed
// PICKED_UP at 09:30 arrives. The delivery gets a row and a summary with both events, and is evicted again at once.

// Reach returns the order time up to which endings have expired or were never recorded, or model.None.
// An event of an unknown delivery is late if its order time is not after the reach.
//
// Example: endings are remembered for 5 hours, stream time is 18:00, and rows up to 17:00 have been evicted.
// The reach is 13:00.
func (s *Settings) Reach(at StreamTime) int64 {
	streamTime := at.Time
	if at.Backlog.Covers(streamTime) {
		streamTime = at.Backlog.From
	}
	return max(at.Reach, min(at.Watermark, max(AddDuration(streamTime, -s.RememberEndings), AddDuration(at.InputStart, -1))))
}

// RememberedFrom returns the order time from which the ending of row lasts for --remember-endings.
func (s *Settings) RememberedFrom(row *model.Row) int64 {
	return max(s.GreatestOrderTime(row), row.RememberedFrom)
}

// AboutToExpire returns the order time whose endings expire one allowed lateness after a time.
func (s *Settings) AboutToExpire(at int64) int64 {
	return AddDuration(at, s.Lateness-s.RememberEndings)
}

// LeavesEnding reports whether the eviction of a delivery in this state leaves an ending. An abandoned or removed
// delivery leaves none, because the table has kept its row for as long as an ending would last.
func (s *Settings) LeavesEnding(st RowState) bool {
	return st.Status != s.Lifecycle.Abandoned() && !st.Removed
}

// MayHaveEnding reports whether an ID can have an ending that its row lacks. row is nil if the ID has none.
func MayHaveEnding(row *model.Row, at StreamTime) bool {
	return at.Watermark != model.None && (row == nil || row.SkippedEnding)
}

// KeepsOutcome reports whether row, which takes the place of an ending, is the same delivery with the same outcome.
func (s *Settings) KeepsOutcome(ending, row *model.Row) bool {
	return s.Lifecycle.Terminal(row.Latest.Status) && row.Latest.Status == ending.Latest.Status && !s.Restarts(ending, row)
}

// SameEnding reports whether two rows leave the same ending.
func (h *EndingCodec) SameEnding(a, b *model.Row) bool {
	if a == b {
		return true
	}
	h.encoded = h.Append(h.encoded[:0], a)
	n := len(h.encoded)
	h.encoded = h.Append(h.encoded, b)
	return bytes.Equal(h.encoded[:n], h.encoded[n:])
}

// EndingCodec encodes and decodes endings, and reuses its memory. It is not safe for concurrent use.
type EndingCodec struct{ history }

// NewEndingCodec returns a codec for the endings of a table with these settings.
func (s *Settings) NewEndingCodec() *EndingCodec { return &EndingCodec{history{settings: s}} }

// Append appends the history that the eviction of row leaves.
func (h *EndingCodec) Append(b []byte, row *model.Row) []byte {
	h.reset()
	h.addRow(row)
	h.place()
	h.sort()
	return h.appendTo(b, h.kept(row.Corrections), allAttributes(row), &model.EndingDetails{
		RawStatus: row.RawStatus, Withheld: row.Withheld,
		ThinnedUntil: row.ThinnedUntil, PartialUntil: row.PartialUntil, ForgottenUntil: row.ForgottenUntil,
		RememberedFrom: row.RememberedFrom,
	})
}

// Load reads an ending into the memory of h, and reports whether it is still valid. value may be nil.
func (h *EndingCodec) Load(value []byte, generation, reach int64) (valid bool, err error) {
	if value == nil {
		return false, nil
	}
	h.reset()
	itsGeneration, encoded, err := stored.ReadEnding(value)
	if err == nil && itsGeneration == generation {
		err = h.addStored(encoded, "")
	}
	if err != nil {
		return false, fmt.Errorf("decoding an ending: %w", err)
	}
	isRemembered := func(e model.OrderKey) bool { return max(h.orderTime(&e), h.stored.Details.RememberedFrom) > reach }
	return slices.ContainsFunc(h.events, isRemembered), nil
}

// Decode returns an ending as a row, which points into value. It returns nil if the ending has expired, or
// belongs to an earlier table. The row lacks the earlier deliveries of the ID that have expired.
func (h *EndingCodec) Decode(value []byte, generation, reach int64) (*model.Row, error) {
	if valid, err := h.Load(value, generation, reach); !valid {
		return nil, err
	}
	h.ForgetExpired(reach)
	// The ID may also have had a delivery whose ending had expired before the oldest known one began.
	h.forgotten = max(h.forgotten, min(reach, AddDuration(h.orderTime(&h.events[0]), -h.settings.RememberEndings)))
	return h.Row(), nil
}

// ForgetExpired drops the earlier deliveries of the loaded ending that have no event after the reach, and reports whether
// there were any. Otherwise each use of an ID would keep the personal data of the earlier ones for another period.
func (h *EndingCodec) ForgetExpired(reach int64) (forgot bool) {
	if h.orderTime(&h.events[0]) > reach { // the usual case
		return false
	}
	events, _ := h.counted()
	starts := h.laterStarts(events)
	for n, start := range starts {
		isRemembered := func(e model.OrderKey) bool { return reach < h.orderTime(&e) && h.orderTime(&e) < start }
		if !slices.ContainsFunc(events, isRemembered) {
			h.forgetBefore(events, starts, n)
			return true
		}
	}
	return false
}

// Row returns the loaded ending as a row.
func (h *EndingCodec) Row() *model.Row {
	details, complete, attributes := h.stored.Details, h.stored.Complete, h.stored.Attributes
	h.thinned, h.partial, h.forgotten = details.ThinnedUntil, details.PartialUntil, max(h.forgotten, details.ForgottenUntil)
	row := h.row()
	row.RawStatus, row.Withheld, row.RememberedFrom = details.RawStatus, details.Withheld, details.RememberedFrom
	if !complete {
		markReduced(row)
	}
	h.settings.addAttributes(row, attributes.Since(slices.MinFunc(h.events, compareEventTimes).OccurredAt))
	return row
}

// allAttributes returns the latest and the replaced attributes of row as one list.
func allAttributes(row *model.Row) attr.Values {
	if row.ReplacedAttributes == "" {
		return row.Attributes
	}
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
