package simulator

import (
	"bytes"
	"strings"

	"deliverystat/codecs"
)

// defect turns the bytes of a valid event into a malformed record.
type defect struct {
	reason codecs.Reason // the expected rejection reason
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
	{codecs.Unreadable, func(good []byte) []byte { return good[:len(good)/2] }},
	{codecs.Unreadable, func([]byte) []byte { return []byte("delivered, thank you") }},
	{codecs.Unreadable, func(good []byte) []byte { return append(good, good...) }},
	{codecs.WrongType, field("status", "4")},
	{codecs.WrongType, field("delivery_id", "true")},
	{codecs.MissingField, field("status", "")},
	{codecs.MissingField, field("delivery_id", "")},
	{codecs.MissingField, field("occurred_at", "")},
	{codecs.InvalidTime, field("occurred_at", `"yesterday at noon"`)},
	{codecs.InvalidTime, field("occurred_at", `"2026-11-30T10:00:00"`)},
	{codecs.WrongType, field("status", `"`+strings.Repeat("배달", 60)+`"`)},
	{codecs.InvalidID, field("delivery_id", `"D-\u0007-bell"`)},
}
