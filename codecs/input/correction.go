package input

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// A correction is a native event whose first member marks it. A prefix comparison recognizes it in
// any input format, without a header lookup per event.
const (
	correctionMember = "deliverystat_correction"
	correctionPrefix = `{"` + correctionMember + `":`
	// A replacement is no single event. Only latest-delivery applies it; see counting/replacement.
	replacementPrefix = correctionPrefix + `{"kind":"replace"},`
)

// MaxCorrectionText is the maximum length of the author and the reason of a correction, in bytes.
const MaxCorrectionText = 2000

func isCorrection(value []byte) bool {
	return len(value) > len(correctionPrefix) && string(value[:len(correctionPrefix)]) == correctionPrefix
}

// forCorrections returns a decoder like d without the format and the profile. It accepts any key,
// because a correction copies the key encoding of the input's producers.
func (d *Decoder) forCorrections() *Decoder {
	return &Decoder{lifecycle: d.lifecycle, format: FormatNative, anyKey: true, spellings: d.spellings}
}

func (d *Decoder) decodeCorrection(r *Record, out *Decoded) {
	if strings.HasPrefix(plaintext.Of(r.Value), replacementPrefix) {
		out.Outcome = IsIgnored
		return
	}
	if d.forCorrections().decodeWrapped(r, out); out.Outcome != IsEvent {
		return
	}
	c, ok := ReadCorrection(gjson.GetBytes(r.Value, correctionMember).Raw)
	if !ok {
		out.reject(model.WrongType, fmt.Sprintf("%s needs kind, by and reason as text of 1 to %d bytes, and as_of as a time in RFC 3339",
			correctionMember, MaxCorrectionText))
		return
	}
	for _, stated := range []time.Time{c.ClosedAt, c.LastEventAt, c.Since} {
		if !stated.IsZero() && (stated.Before(time.Unix(0, MinEventTime)) || stated.After(time.Unix(0, out.Event.OccurredAt))) {
			out.reject(model.InvalidTime, "closed_at, last_event_at or since of "+correctionMember+" is before 2015, or after occurred_at")
			return
		}
	}
	out.Event.Correction = c
	out.Event.Hash = d.lifecycle.HashEvent(&out.Event)
}

// ReadCorrection reads the JSON object of a correction, and reports whether it is valid.
func ReadCorrection(object string) (*model.Correction, bool) {
	c := &model.Correction{}
	if json.Unmarshal([]byte(object), c) != nil {
		return nil, false
	}
	for _, text := range []string{c.Kind, c.By, c.Reason} {
		if text == "" || len(text) > MaxCorrectionText || !model.IsPrintable(text) {
			return nil, false
		}
	}
	if c.DeletedRow != "" && c.DeletedRow != model.DeletedComplete { // it is written again without escaping
		c.DeletedRow = model.DeletedKey
	}
	if c.Requires != "" && c.Requires != model.RequiresClosed {
		c.Requires = model.RequiresKnown
	}
	c.AsOf, c.ClosedAt, c.LastEventAt, c.Since = c.AsOf.UTC(), c.ClosedAt.UTC(), c.LastEventAt.UTC(), c.Since.UTC()
	return c, c.AsOf.Equal(time.Unix(0, c.AsOf.UnixNano())) // rows store nanoseconds
}

// AppendCorrection appends the member name and a comma, unless c is nil.
func AppendCorrection(b []byte, name string, c *model.Correction) []byte {
	if c == nil {
		return b
	}
	b = append(append(append(b, '"'), name...), `":{`...)
	b = jsonvalue.AppendMember(jsonvalue.AppendMember(jsonvalue.AppendMember(b, "kind", c.Kind), "by", c.By), "reason", c.Reason)
	b = c.AsOf.UTC().AppendFormat(append(b, `"as_of":"`...), time.RFC3339Nano)
	if !c.ClosedAt.IsZero() {
		b = c.ClosedAt.UTC().AppendFormat(append(b, `","closed_at":"`...), time.RFC3339Nano)
	}
	if !c.LastEventAt.IsZero() {
		b = c.LastEventAt.UTC().AppendFormat(append(b, `","last_event_at":"`...), time.RFC3339Nano)
	}
	if !c.Since.IsZero() {
		b = c.Since.UTC().AppendFormat(append(b, `","since":"`...), time.RFC3339Nano)
	}
	if c.DeletedRow != "" {
		b = append(append(b, `","deleted_row":"`...), c.DeletedRow...)
	}
	if c.Requires != "" {
		b = append(append(b, `","requires":"`...), c.Requires...)
	}
	b = append(b, '"')
	if c.Undated {
		b = append(b, `,"undated":true`...)
	}
	if c.CommittedIn != 0 {
		b = strconv.AppendUint(append(b, `,"committed_in":`...), uint64(c.CommittedIn), 10)
	}
	if c.Estimated {
		b = append(b, `,"estimated":true`...)
	}
	return append(b, `},`...)
}
