package countingtest

import (
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// Reduced returns a stored ending with the values that release 0.12.0 keeps: the dimensions, but neither the order ID nor
// the attributes.
func Reduced(s *counting.Settings, ending []byte) []byte {
	var h model.History
	generation, encoded, err := stored.ReadEnding(ending)
	if err == nil {
		err = s.Lifecycle.ReadHistory(encoded, &h)
	}
	if err != nil {
		panic(err)
	}
	h.Complete, h.Attributes, h.OverruledName = false, "", ""
	h.Dimensions = slices.DeleteFunc(h.Dimensions, func(d model.CarriedDimension) bool { return !slices.Contains(s.Dimensions, d.Dimension) })
	return stored.AppendEnding(nil, generation, s.Lifecycle.AppendHistory(nil, &h))
}

// Overwritten is [Reduced] for the least that release 0.12.0 keeps. That is the last delivery of the ID, without the live
// events before its first closing, unless they have opened it or have given it a dimension or a promise.
func Overwritten(s *counting.Settings, ending []byte) []byte {
	var h model.History
	row, _ := s.NewEndingCodec().Decode(ending, 0, model.None)
	generation, encoded, _ := stored.ReadEnding(Reduced(s, ending))
	if err := s.Lifecycle.ReadHistory(encoded, &h); err != nil {
		panic(err)
	}
	h.Schedule = slices.DeleteFunc(h.Schedule, func(e model.Scheduled) bool { return e.OccurredAt < row.OpenedAt() })
	events, dimensions, closed := h.Events, h.Dimensions, false
	h.Events, h.Dimensions = nil, nil
	for i, e := range events {
		if e.OccurredAt < row.OpenedAt() {
			continue
		}
		carried := len(h.Dimensions)
		for _, d := range dimensions {
			if d.Event == i {
				d.Event = len(h.Events)
				h.Dimensions = append(h.Dimensions, d)
			}
		}
		if closed = closed || s.Lifecycle.Terminal(e.Status); closed || e.OccurredAt == row.OpenedAt() || len(h.Dimensions) > carried {
			h.Events = append(h.Events, e)
		}
	}
	return stored.AppendEnding(nil, generation, s.Lifecycle.AppendHistory(nil, &h))
}
