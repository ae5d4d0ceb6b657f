package codecs

import (
	"bytes"
	"fmt"
	"maps"
	"sync"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// NativeEvent is the native event as an application sees it. Unlike [model.Event], it is independent of
// any lifecycle and owns its strings.
type NativeEvent struct {
	DeliveryID string    // required; it must also be the record key
	Status     string    // required; the name as sent, whether or not the profile lists it
	OccurredAt time.Time // required; the event time, in 2015 or later
	EventID    string
	Sequence   *int64 // orders the events of one delivery; nil if there is none
	OrderID    string
	StoreID    string
	Region     string
	Service    string
	PromisedBy time.Time // zero if there is none; at most [input.MaxScheduleDistance] from OccurredAt
	StartsAt   time.Time // likewise, and at most [model.MaxStartAhead] after OccurredAt

	Attributes model.Attributes // see [NewNamedAttributes] and [ClearNamedAttributes]
}

// EventCodec is the goka.Codec of the native event, the value of delivery-events. Its values are
// of type *[NativeEvent]. The zero value is ready for use, and safe for concurrent use.
type EventCodec struct {
	once      sync.Once
	lifecycle *model.Lifecycle // has no statuses, so that every name stays as it was sent
	decoder   *input.Decoder
}

func (c *EventCodec) prepare() {
	c.once.Do(func() {
		c.lifecycle = model.LifecycleOf(nil)
		decoder, _ := input.NewDecoder(input.FormatNative, c.lifecycle) // fails only for an unknown format
		c.decoder = decoder.AnyKey()
	})
}

// Encode returns the JSON of a [NativeEvent] or of a pointer to one. It fails for an event whose
// content the service would reject, or whose schedule it would drop or trim.
func (c *EventCodec) Encode(value any) ([]byte, error) {
	in, err := valueOf[NativeEvent](value)
	if err != nil {
		return nil, err
	}
	e := model.Event{
		DeliveryID: in.DeliveryID, EventID: in.EventID, RawStatus: in.Status, OccurredAt: in.OccurredAt.UnixNano(),
		Dimensions: [model.NumDimensions]string{model.OrderID: in.OrderID, model.StoreID: in.StoreID, model.Region: in.Region, model.Service: in.Service},
		PromisedBy: model.OptionalNanos(in.PromisedBy), StartsAt: model.OptionalNanos(in.StartsAt), Attributes: in.Attributes,
	}
	if in.Sequence != nil {
		e.Sequence, e.Sequenced = *in.Sequence, true
	}
	switch {
	case in.Status == "":
		return nil, fmt.Errorf("encoding event of delivery %q: status is missing", in.DeliveryID)
	case !time.Unix(0, e.OccurredAt).Equal(in.OccurredAt):
		return nil, fmt.Errorf("encoding event of delivery %q: occurred_at %v is out of range", in.DeliveryID, in.OccurredAt)
	}
	c.prepare()
	data := input.EncodeNative(&e, c.lifecycle)
	out, err := c.read(data)
	if err != nil {
		return nil, fmt.Errorf("encoding event of delivery %q: %w", in.DeliveryID, err)
	}
	sameAttributes := out.Dimensions == e.Dimensions && maps.Equal(out.Attributes.Map(), e.Attributes.Map())
	if out.DeliveryID != e.DeliveryID || out.EventID != e.EventID || !sameAttributes || c.lifecycle.SentName(out) != in.Status {
		return nil, fmt.Errorf("encoding event of delivery %q: a field is not valid UTF-8, or holds a reserved value", in.DeliveryID)
	}
	if !optionalTime(out.PromisedBy).Equal(in.PromisedBy) || !optionalTime(out.StartsAt).Equal(in.StartsAt) {
		return nil, fmt.Errorf("encoding event of delivery %q: promised_by %v or starts_at %v is too far from occurred_at", in.DeliveryID, in.PromisedBy, in.StartsAt)
	}
	return data, nil
}

// Decode returns a *[NativeEvent] with its time in UTC. It reads the native event only: other
// formats and profiles need a [input.Decoder].
func (c *EventCodec) Decode(data []byte) (any, error) {
	c.prepare()
	e, err := c.read(bytes.Clone(data)) // the strings of an Event point into its record
	if err != nil {
		return nil, fmt.Errorf("decoding event: %w", err)
	}
	out := &NativeEvent{
		DeliveryID: e.DeliveryID, Status: c.lifecycle.SentName(e), OccurredAt: time.Unix(0, e.OccurredAt).UTC(), EventID: e.EventID,
		OrderID: e.Dimensions[model.OrderID], StoreID: e.Dimensions[model.StoreID], Region: e.Dimensions[model.Region], Service: e.Dimensions[model.Service],
		PromisedBy: optionalTime(e.PromisedBy), StartsAt: optionalTime(e.StartsAt), Attributes: e.Attributes,
	}
	if e.Sequenced {
		out.Sequence = &e.Sequence
	}
	return out, nil
}

func (c *EventCodec) read(data []byte) (*model.Event, error) {
	var out input.Decoded
	c.decoder.Decode(&input.Record{Value: data}, &out)
	switch out.Outcome {
	case input.IsEvent:
		return &out.Event, nil
	case input.IsRejected:
		return nil, fmt.Errorf("%s: %s", out.Reason, out.Detail)
	default:
		return nil, fmt.Errorf("%s: value holds no event", model.Unreadable)
	}
}

func optionalTime(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}
