package codecs

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// Summary is a record of delivery-summaries, as delivery-summary.schema.json describes it. The
// last summary of a delivery replaces all earlier ones.
type Summary struct {
	DeliveryID string `json:"delivery_id"`
	// Outcome is the terminal status, [model.AbandonedName], or [model.ReopenedName] for a retraction: the
	// delivery is live again.
	Outcome   string `json:"outcome"`
	Status    string `json:"status"`               // of the latest event
	RawStatus string `json:"raw_status,omitempty"` // as it was sent, if that differs
	OrderID   string `json:"order_id,omitempty"`
	StoreID   string `json:"store_id,omitempty"`
	Region    string `json:"region,omitempty"`
	Service   string `json:"service,omitempty"`

	Attributes map[string]string `json:"attributes,omitempty"` // the attributes

	OpenedAt        time.Time `json:"opened_at,omitzero"`         // the earliest event time
	ClosedAt        time.Time `json:"closed_at,omitzero"`         // zero in a retraction
	DurationSeconds *float64  `json:"duration_seconds,omitempty"` // nil in a retraction

	PromisedBy      time.Time `json:"promised_by,omitzero"`       // the latest promise
	FirstPromisedBy time.Time `json:"first_promised_by,omitzero"` // the first one
	// ArrivedAt is when the delivery reached its customer or a pickup point, whatever its outcome is. It is zero if the
	// delivery has not, in a retraction, and in the summaries of release 0.11.0 and earlier.
	ArrivedAt time.Time `json:"arrived_at,omitzero"`
	// DelaySeconds is ArrivedAt minus FirstPromisedBy, so the delivery is late if it is positive. Without an arrival, it
	// refers to ClosedAt. It is nil without a promise, if that time is only a guess, and for a success that ends a return.
	DelaySeconds *float64  `json:"delay_seconds,omitempty"`
	StartsAt     time.Time `json:"starts_at,omitzero"`

	// Partial means that events were not kept, so that stays may be missing, and the seconds of Timeline wrong.
	Partial  bool   `json:"partial,omitempty"`
	Timeline []Stay `json:"timeline,omitempty"` // ordered by First
	// Stays has each uninterrupted time in a status, in order. It is empty if Timeline says the same, as it does
	// unless a status recurred.
	Stays []SummaryStay `json:"stays,omitempty"`

	// Correction is set if the latest event is a correction, and not from the system of record.
	Correction *model.Correction `json:"correction,omitempty"`
}

// Stay is the entry of one status in the timeline of a [Summary].
type Stay struct {
	Status string    `json:"status"`
	First  time.Time `json:"first,omitzero"` // the earliest event time with this status
	Last   time.Time `json:"last,omitzero"`  // the latest one
	// Seconds is the time in this status: the sum of its stays. In a retraction it is nil for the current status.
	Seconds *float64 `json:"seconds,omitempty"`
	// Correction is the latest correction to this status, if there was one.
	Correction *model.Correction `json:"correction,omitempty"`
}

// SummaryStay is one uninterrupted time in a status.
type SummaryStay struct {
	Status  string    `json:"status"`
	Since   time.Time `json:"since"`
	Seconds *float64  `json:"seconds,omitempty"` // nil in the last one of a retraction
}

// SummaryCodec is the goka.Codec of delivery-summaries. Its values are of type *[Summary].
type SummaryCodec struct{}

// Encode returns the JSON of a [Summary] or of a pointer to one. It is meant for tests and for
// topics of your own: only the service writes delivery-summaries.
func (SummaryCodec) Encode(value any) ([]byte, error) { return encodeJSON[Summary]("summary", value) }

// Decode returns a *[Summary].
func (SummaryCodec) Decode(data []byte) (any, error) {
	summary := new(Summary)
	if err := ReadSummary(data, summary); err != nil {
		return nil, err
	}
	return summary, nil
}

// ReadSummary decodes a record of delivery-summaries into s, and reuses the array of s.Timeline. It
// ignores unknown members, and requires only delivery_id and outcome. After an error, the content
// of s is undefined.
func ReadSummary(data []byte, s *Summary) error {
	*s = Summary{Timeline: s.Timeline[:0]}
	object := gjson.ParseBytes(data)
	if !gjson.ValidBytes(data) || !object.IsObject() {
		return errors.New("decoding summary: value is not a JSON object")
	}
	var err error
	object.ForEach(func(name, value gjson.Result) bool {
		if !s.readMember(name.Str, &value) {
			err = fmt.Errorf("decoding summary: invalid %s", name.Str)
		}
		return err == nil
	})
	if err == nil && (s.DeliveryID == "" || s.Outcome == "") {
		return errors.New("decoding summary: delivery_id or outcome is missing")
	}
	return err
}

func (s *Summary) readMember(name string, value *gjson.Result) bool {
	switch name {
	case "delivery_id":
		return summaryText(&s.DeliveryID, value)
	case "outcome":
		return summaryText(&s.Outcome, value)
	case "status":
		return summaryText(&s.Status, value)
	case "raw_status":
		return summaryText(&s.RawStatus, value)
	case "order_id":
		return summaryText(&s.OrderID, value)
	case "store_id":
		return summaryText(&s.StoreID, value)
	case "region":
		return summaryText(&s.Region, value)
	case "service":
		return summaryText(&s.Service, value)
	case "attributes":
		return summaryTexts(&s.Attributes, value)
	case "opened_at":
		return summaryTime(&s.OpenedAt, value)
	case "closed_at":
		return summaryTime(&s.ClosedAt, value)
	case "duration_seconds":
		return summarySeconds(&s.DurationSeconds, value)
	case "correction":
		return summaryCorrection(&s.Correction, value)
	case "promised_by":
		return summaryTime(&s.PromisedBy, value)
	case "first_promised_by":
		return summaryTime(&s.FirstPromisedBy, value)
	case "arrived_at":
		return summaryTime(&s.ArrivedAt, value)
	case "starts_at":
		return summaryTime(&s.StartsAt, value)
	case "delay_seconds":
		return summarySeconds(&s.DelaySeconds, value)
	case "partial":
		s.Partial = value.Bool()
		return value.IsBool()
	case "stays":
		return summaryList(&s.Stays, value, (*SummaryStay).readMember)
	case "timeline":
		return summaryList(&s.Timeline, value, (*Stay).readMember)
	}
	return true
}

func (s *Stay) readMember(name string, value gjson.Result) bool {
	switch name {
	case "status":
		return summaryText(&s.Status, &value)
	case "first":
		return summaryTime(&s.First, &value)
	case "last":
		return summaryTime(&s.Last, &value)
	case "seconds":
		return summarySeconds(&s.Seconds, &value)
	case "correction":
		return summaryCorrection(&s.Correction, &value)
	}
	return true
}

func (s *SummaryStay) readMember(name string, value gjson.Result) bool {
	switch name {
	case "status":
		return summaryText(&s.Status, &value)
	case "since":
		return summaryTime(&s.Since, &value)
	case "seconds":
		return summarySeconds(&s.Seconds, &value)
	}
	return true
}

// summaryList appends a list of objects. readMember takes a copy of the value, because a pointer would escape to the heap.
func summaryList[T any](to *[]T, list *gjson.Result, readMember func(*T, string, gjson.Result) bool) bool {
	valid := list.IsArray()
	list.ForEach(func(_, entry gjson.Result) bool {
		*to, valid = append(*to, *new(T)), valid && entry.IsObject()
		entry.ForEach(func(name, value gjson.Result) bool {
			valid = valid && readMember(&(*to)[len(*to)-1], name.Str, value)
			return valid
		})
		return valid
	})
	return valid
}

func summaryText(to *string, value *gjson.Result) bool {
	*to = value.Str
	return value.Type == gjson.String
}

func summaryTexts(to *map[string]string, object *gjson.Result) bool {
	valid := object.IsObject()
	*to = nil
	object.ForEach(func(name, value gjson.Result) bool {
		if *to == nil {
			*to = map[string]string{}
		}
		(*to)[name.Str], valid = value.Str, valid && value.Type == gjson.String
		return valid
	})
	return valid
}

func summaryCorrection(to **model.Correction, value *gjson.Result) (ok bool) {
	*to, ok = input.ReadCorrection(value.Raw)
	return ok
}

func summarySeconds(to **float64, value *gjson.Result) bool {
	*to = new(value.Num)
	return value.Type == gjson.Number && !math.IsInf(value.Num, 0)
}

func summaryTime(to *time.Time, value *gjson.Result) bool {
	t, err := time.Parse(time.RFC3339Nano, value.Str)
	*to = t.UTC()
	return value.Type == gjson.String && err == nil
}
