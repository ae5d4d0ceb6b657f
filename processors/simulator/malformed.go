package simulator

import (
	"bytes"
	"strings"

	"deliverystat/model"
)

// defect turns the bytes of a valid event into a malformed record.
type defect struct {
	reason model.Reason // the expected rejection reason
	spoil  func(good []byte) []byte
}

// field returns a spoiler that replaces the value of a field, or the whole
// field if with is "".
func field(name, with string) func([]byte) []byte {
	return func(good []byte) []byte {
		start := bytes.Index(good, []byte(`"`+name+`":`))
		value := start + len(name) + 3
		end := value + bytes.IndexAny(good[value:], ",}")
		if with == "" {
			if good[end] == ',' {
				end++ // the comma goes with the field: status and delivery_id are never last
			}
			return append(good[:start:start], good[end:]...)
		}
		return append(append(good[:value:value], with...), good[end:]...)
	}
}

// defects are rejected under any settings. None is a null value, which would be ignored, or a wrong
// key, which would be a deployment error that every response warns of.
var defects = []defect{
	{model.Unreadable, func(good []byte) []byte { return good[:len(good)/2] }},
	{model.Unreadable, func([]byte) []byte { return []byte("delivered, thank you") }},
	{model.Unreadable, func(good []byte) []byte { return append(good, good...) }},
	{model.WrongType, field("status", "4")},
	{model.WrongType, field("delivery_id", "true")},
	{model.MissingField, field("status", "")},
	{model.MissingField, field("delivery_id", "")},
	{model.MissingField, field("occurred_at", "")},
	{model.InvalidTime, field("occurred_at", `"yesterday at noon"`)},
	{model.InvalidTime, field("occurred_at", `"2026-11-30T10:00:00"`)},
	{model.WrongType, field("status", `"`+strings.Repeat("배달", 60)+`"`)},
	{model.InvalidID, field("delivery_id", `"D-\u0007-bell"`)},
}
