package input

import (
	"strconv"

	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// EncodeNative returns e as the JSON of a native event. Decoding it gives e
// again, its hash included. The time is written in UTC.
func EncodeNative(e *model.Event, l *model.Lifecycle) []byte {
	return AppendNative(make([]byte, 0, 256), e, l)
}

// AppendNative appends what [EncodeNative] returns.
func AppendNative(b []byte, e *model.Event, l *model.Lifecycle) []byte {
	b = AppendCorrection(append(b, '{'), correctionMember, e.Correction)
	if e.EventID != "" {
		b = jsonvalue.AppendMember(b, "event_id", e.EventID)
	}
	b = jsonvalue.AppendMember(b, "delivery_id", e.DeliveryID)
	b = jsonvalue.AppendMember(b, "status", l.SentName(e))
	var times jsonvalue.TimeWriter
	b = append(times.Append(append(b, `"occurred_at":"`...), e.OccurredAt), `",`...)
	if e.Sequenced {
		b = append(b, `"sequence":`...)
		b = strconv.AppendInt(b, e.Sequence, 10)
		b = append(b, ',')
	}
	for a, v := range e.Dimensions {
		if v != "" {
			b = jsonvalue.AppendMember(b, model.Dimension(a).String(), v)
		}
	}
	b = appendAttributes(b, e.Attributes)
	b = times.AppendOptional(times.AppendOptional(b, "promised_by", e.PromisedBy), "starts_at", e.StartsAt)
	if e.ReportedAt != 0 {
		b = times.AppendMember(b, memberReportedAt, e.ReportedAt)
		b = append(strconv.AppendUint(append(b, `"`+memberReportedIn+`":`...), uint64(e.ReportedIn), 10), ',')
	}
	if e.Unmarked {
		b = append(b, `"`+memberUnmarked+`":true,`...)
	}
	if e.InsertedIn != 0 {
		b = append(strconv.AppendUint(append(b, `"`+memberInsertedIn+`":`...), uint64(e.InsertedIn), 10), ',')
	}
	b[len(b)-1] = '}' // in place of the last comma
	return b
}

// appendAttributes appends the members of the attributes, each with a comma.
func appendAttributes(b []byte, values model.Attributes) []byte {
	clears := false
	for v := range attr.Stored(values) {
		if v.Text == "" {
			clears = true
			continue
		}
		b = append(append(b, `"`+attributePrefix...), v.Name...)
		b = jsonvalue.AppendValue(b, v.Text)
	}
	if clears {
		b = appendCleared(b, values)
	}
	return b
}
