// Package deliveryjson gives a delivery the JSON form that the API and notifications share.
package deliveryjson

import (
	"math"
	"time"

	"deliverystat/codecs"
)

// Time formats Unix nanoseconds as RFC 3339 in UTC.
func Time(ns int64) string { return time.Unix(0, ns).UTC().Format(time.RFC3339Nano) }

// optionalTime is Time for a time that is 0 if there is none, and then returns "".
func optionalTime(ns int64) string {
	if ns == 0 {
		return ""
	}
	return Time(ns)
}

// Of returns the JSON form of d, with its thresholds and claim, at the time now.
func Of(lifecycle *codecs.Lifecycle, d *codecs.Delivery, claims map[string]codecs.Taken, thresholds *codecs.Limits, now int64) codecs.DeliveryObject {
	out := Brief(lifecycle, d, claims, thresholds, now)
	out.Timeline, out.Stays, out.Partial = make([]codecs.DeliveryStatusTimes, 0, len(d.Timeline)), stays(lifecycle, d.Stays), d.Partial
	for _, t := range d.Timeline {
		name := lifecycle.Name(t.Status)
		out.Timeline = append(out.Timeline, codecs.DeliveryStatusTimes{Status: name, First: Time(t.First), Last: Time(t.Last), Correction: d.Corrections.OfStatus(name)})
	}
	return out
}

// Brief is [Of] without the timeline and the stays.
func Brief(lifecycle *codecs.Lifecycle, d *codecs.Delivery, claims map[string]codecs.Taken, thresholds *codecs.Limits, now int64) codecs.DeliveryObject {
	out := codecs.DeliveryObject{
		ID:         d.ID,
		Status:     lifecycle.Name(d.Status),
		RawStatus:  d.RawStatus,
		OccurredAt: Time(d.OccurredAt),
		Since:      Time(d.Since),
		OrderID:    d.Attributes[codecs.OrderID],
		StoreID:    d.Attributes[codecs.StoreID],
		Dimensions: codecs.DeliveryDimensions{Region: d.Attributes[codecs.Region], Service: d.Attributes[codecs.Service], StoreID: d.Attributes[codecs.StoreID]},
		Closed:     d.Closed,
		Correction: d.Correction,

		Attributes:     d.Named.Map(),
		AttributeTimes: otherTimes(d),

		LastEventAt:     Time(d.LastEventAt),
		PromisedBy:      optionalTime(d.PromisedBy),
		FirstPromisedBy: optionalTime(d.FirstPromisedBy),
		StartsAt:        optionalTime(d.StartsAt),
		Promise:         thresholds.Punctuality(d, now).String(),
	}
	if d.ClosedAt != codecs.None {
		out.ClosedAt = new(Time(d.ClosedAt))
	}
	if d.Closed {
		return out
	}
	if after := thresholds.Of(d.Status, &d.Attributes); after > 0 {
		out.StuckAfter = new(after.Seconds())
	}
	waiting, active := Starts(d)
	if at := thresholds.StuckAt(d.Status, &d.Attributes, waiting, active); at != math.MaxInt64 {
		out.StuckAt = new(Time(at))
	}
	if after := thresholds.Silence.Of(d.Status, &d.Attributes); after > 0 {
		out.SilentAfter, out.SilentAt = after.Seconds(), Time(thresholds.CalendarOf(&d.Attributes).Add(active, after))
	}
	if t, ok := claims[d.ID]; ok && t.Holds(d.Status, d.Since) {
		out.Taken = &codecs.DeliveryClaim{By: t.By, Note: t.Note, At: Time(t.At)}
		if t.Until != codecs.None {
			out.Taken.Until = new(Time(t.Until))
		}
	}
	return out
}

// otherTimes returns the event times of the named attributes that do not come from the latest event of d, or nil. Such
// a time can be the later one, because a sequence or the time of a report can order the events.
func otherTimes(d *codecs.Delivery) (times map[string]string) {
	for v := range d.Named.All() {
		if v.At == d.OccurredAt {
			continue
		}
		if times == nil {
			times = map[string]string{}
		}
		times[v.Name] = Time(v.At)
	}
	return times
}

// Starts returns the times from which the stuck threshold and the silence threshold of d count, for [codecs.Limits.StuckAt].
func Starts(d *codecs.Delivery) (waiting, active int64) {
	return max(d.Since, d.StartsAt), max(d.LastEventAt, d.StartsAt)
}

func stays(lifecycle *codecs.Lifecycle, starts []codecs.StatusStart) []codecs.DeliveryStay {
	all := make([]codecs.DeliveryStay, len(starts))
	for i, s := range starts {
		if all[i] = (codecs.DeliveryStay{Status: lifecycle.Name(s.Status), Since: Time(s.Since)}); i+1 < len(starts) {
			all[i].Seconds = new(time.Duration(starts[i+1].Since - s.Since).Seconds())
		}
	}
	return all
}
