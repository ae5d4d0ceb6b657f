// Package replacement has the formats with which reread corrects what an earlier profile has counted: the record of the
// input that holds a [counting.Replacement], and the [Readings] that tell one profile from another. The
// [Repair] with which reconcile corrects attributes travels as such a record too.
package replacement

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// prefix begins each record. It has the mark of a correction, so no profile applies to the record.
// A [input.Decoder] knows it too, and ignores the record.
const prefix = `{"deliverystat_correction":{"kind":"replace"},`

// Is reports whether the value of a record is meant as a replacement, or as a [Repair].
func Is(value []byte) bool { return len(value) > len(prefix) && string(value[:len(prefix)]) == prefix }

// DeliveryID returns the ID of a replacement or of a [Repair], or "" if it has no valid one.
func DeliveryID(value []byte) string {
	member := "delivery_id"
	if IsRepair(value) {
		member = repairedMember
	}
	if id := gjson.GetBytes(value, member); id.Type == gjson.String && model.ValidID(id.Str) {
		return id.Str
	}
	return ""
}

// Record is a replacement, and where its events were read.
type Record struct {
	counting.Replacement
	Origins []string // one for each of Add; "" if it is unknown
}

// Retracts reports whether r names an event time.
func (r *Record) Retracts(occurredAt int64) bool {
	_, found := slices.BinarySearch(r.Retract, occurredAt)
	return found
}

// Codec encodes and decodes replacements and their events. It is safe for concurrent use.
type Codec struct{ native *input.Decoder }

// NewCodec returns a codec that resolves statuses in a lifecycle.
func NewCodec(l *model.Lifecycle) Codec {
	native, _ := input.NewDecoder(input.FormatNative, l) // fails only for an unknown format
	return Codec{native.AnyKey()}
}

// DecodeEvent is the reverse of [input.EncodeNative]. The event points into value.
func (c Codec) DecodeEvent(value []byte) (model.Event, error) {
	var d input.Decoded
	if c.native.Decode(&input.Record{Value: value}, &d); d.Outcome != input.IsEvent {
		return model.Event{}, fmt.Errorf("an event of the replacement is invalid: %s", d.Detail)
	}
	return d.Event, nil
}

// Decode decodes a value for which [Is] is true, and [IsRepair] is false.
func (c Codec) Decode(value []byte) (*Record, error) {
	text := string(value)
	r := &Record{Replacement: counting.Replacement{DeliveryID: DeliveryID(value), Summarize: gjson.Get(text, "summarize").Bool()}}
	retract, add := gjson.Get(text, "retract"), gjson.Get(text, "add")
	if !gjson.Valid(text) || r.DeliveryID == "" || !retract.IsArray() || !add.IsArray() {
		return nil, errors.New("a replacement must be JSON with a valid delivery_id and the lists retract and add")
	}
	for _, item := range retract.Array() {
		at, err := time.Parse(time.RFC3339Nano, item.Str)
		if err != nil {
			return nil, errors.New("retract of a replacement must list times in RFC 3339")
		}
		r.Retract = append(r.Retract, at.UnixNano())
	}
	slices.Sort(r.Retract)
	if from := gjson.Get(text, "complete_from"); from.Exists() {
		at, err := time.Parse(time.RFC3339Nano, from.Str)
		if err != nil {
			return nil, errors.New("complete_from of a replacement must be a time in RFC 3339")
		}
		r.CompleteFrom = at.UnixNano()
	}
	for _, m := range r.attributeMembers() {
		if err := m.decode(gjson.Get(text, m.name)); err != nil {
			return nil, fmt.Errorf("%s of a replacement is invalid: %w", m.name, err)
		}
	}
	for _, item := range add.Array() {
		e, err := c.DecodeEvent([]byte(item.Get("event").Raw))
		if err != nil {
			return nil, err
		}
		if e.DeliveryID != r.DeliveryID {
			return nil, errors.New("an event of the replacement belongs to another delivery")
		}
		r.Add, r.Origins = append(r.Add, e), append(r.Origins, item.Get("origin").Str)
	}
	return r, nil
}

// attributeMember is an optional member of a replacement that lists stamped values.
type attributeMember struct {
	name      string
	values    *attr.Values
	mayRepeat bool
}

func (r *Record) attributeMembers() [2]attributeMember {
	return [2]attributeMember{{"retract_attributes", &r.RetractAttributes, true}, {"add_attributes", &r.AddAttributes, false}}
}

func (m attributeMember) decode(member gjson.Result) (err error) {
	if !member.Exists() {
		return nil
	}
	var list []stampedValue
	if json.Unmarshal([]byte(member.Raw), &list) != nil {
		return errors.New("it must list attributes")
	}
	*m.values, err = stampedValues(list, m.mayRepeat)
	return err
}

func (m attributeMember) appendTo(object []byte) []byte {
	if *m.values == "" {
		return object
	}
	list, _ := json.Marshal(stampedJSON(*m.values)) //nolint:errchkjson // it has only strings, integers and times of this era
	return fmt.Appendf(object, ",%q:%s", m.name, list)
}

// splitBytes is the size at which a record is continued in another. Brokers accept 1 MB by default.
const splitBytes = 400 << 10

// Encode returns the values of the records for r, whose events must be ordered by time. That is one, unless the
// delivery has thousands of events. Each then retracts and adds a range of times, so that no event is lost if the others never arrive.
func (c Codec) Encode(r *Record) (values [][]byte) {
	for retract, i := r.Retract, 0; values == nil || len(retract) > 0 || i < len(r.Add); {
		var times, events []byte
		for len(times)+len(events) < splitBytes && (len(retract) > 0 || i < len(r.Add)) {
			var at int64
			if len(retract) > 0 && (i == len(r.Add) || retract[0] <= r.Add[i].OccurredAt) {
				at, retract = retract[0], retract[1:]
				times = gjson.AppendJSONString(separated(times), counting.FormatTime(at))
			} else {
				at = r.Add[i].OccurredAt
			}
			for ; i < len(r.Add) && r.Add[i].OccurredAt == at; i++ {
				events = gjson.AppendJSONString(append(separated(events), `{"origin":`...), r.Origins[i])
				events = append(input.AppendNative(append(events, `,"event":`...), &r.Add[i], c.native.Lifecycle()), '}')
			}
		}
		value := fmt.Appendf(nil, `%s"delivery_id":%s,"retract":[%s],"add":[%s]`, prefix, gjson.AppendJSONString(nil, r.DeliveryID), times, events)
		if r.Summarize {
			value = append(value, `,"summarize":true`...)
		}
		if isLast := len(retract) == 0 && i == len(r.Add); isLast { // a retraction of events can drop attributes
			for _, m := range r.attributeMembers() {
				value = m.appendTo(value)
			}
			if r.CompleteFrom != 0 {
				value = fmt.Appendf(value, `,"complete_from":%q`, counting.FormatTime(r.CompleteFrom))
			}
		}
		values = append(values, append(value, '}'))
	}
	return values
}

// separated prepares the elements of a list for another one.
func separated(list []byte) []byte {
	if len(list) == 0 {
		return list
	}
	return append(list, ',')
}
