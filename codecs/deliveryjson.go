package codecs

import (
	"math"
	"time"

	"deliverystat/model"
)

// FormatTime formats Unix nanoseconds as RFC 3339 in UTC.
func FormatTime(ns int64) string { return time.Unix(0, ns).UTC().Format(time.RFC3339Nano) }

// formatOptionalTime is Time for a time that is 0 if there is none, and then returns "".
func formatOptionalTime(ns int64) string {
	if ns == 0 {
		return ""
	}
	return FormatTime(ns)
}

// DeliveryObjectOf returns the JSON form of d, with its thresholds and claim, at the time now.
func DeliveryObjectOf(lifecycle *model.Lifecycle, d *model.Delivery, claims map[string]model.Claim, thresholds *model.Limits, now int64) DeliveryObject {
	out := BriefDeliveryObject(lifecycle, d, claims, thresholds, now)
	out.Timeline, out.Stays, out.Partial = make([]DeliveryStatusTimes, 0, len(d.Timeline)), stays(lifecycle, d.Stays), d.Partial
	for _, t := range d.Timeline {
		name := lifecycle.Name(t.Status)
		out.Timeline = append(out.Timeline, DeliveryStatusTimes{Status: name, First: FormatTime(t.First), Last: FormatTime(t.Last), Correction: d.Corrections.OfStatus(name)})
	}
	return out
}

// BriefDeliveryObject is [DeliveryObjectOf] without the timeline and the stays.
func BriefDeliveryObject(lifecycle *model.Lifecycle, d *model.Delivery, claims map[string]model.Claim, thresholds *model.Limits, now int64) DeliveryObject {
	out := DeliveryObject{
		ID:         d.ID,
		Status:     lifecycle.Name(d.Status),
		RawStatus:  d.RawStatus,
		OccurredAt: FormatTime(d.OccurredAt),
		Since:      FormatTime(d.Since),
		OrderID:    d.Dimensions[model.OrderID],
		StoreID:    d.Dimensions[model.StoreID],
		Dimensions: DeliveryDimensions{Region: d.Dimensions[model.Region], Service: d.Dimensions[model.Service], StoreID: d.Dimensions[model.StoreID]},
		Closed:     d.Closed,
		Correction: d.Correction,

		Attributes:     d.Attributes.Map(),
		AttributeTimes: otherTimes(d),

		LastEventAt:     FormatTime(d.LastEventAt),
		PromisedBy:      formatOptionalTime(d.PromisedBy),
		FirstPromisedBy: formatOptionalTime(d.FirstPromisedBy),
		StartsAt:        formatOptionalTime(d.StartsAt),
		Promise:         thresholds.Punctuality(d, now).String(),
		ArrivedAt:       formatOptionalTime(d.Arrival.At),
		InReturn:        d.Arrival.Returning,
	}
	if d.ClosedAt != model.None {
		out.ClosedAt = new(FormatTime(d.ClosedAt))
	}
	if d.Closed {
		return out
	}
	if after := thresholds.Of(d.Status, &d.Dimensions); after > 0 {
		out.StuckAfter = new(after.Seconds())
	}
	waiting, active := ThresholdStarts(d)
	if at := thresholds.StuckAt(d.Status, &d.Dimensions, waiting, active); at != math.MaxInt64 {
		out.StuckAt = new(FormatTime(at))
	}
	if after := thresholds.Silence.Of(d.Status, &d.Dimensions); after > 0 {
		out.SilentAfter, out.SilentAt = after.Seconds(), FormatTime(thresholds.CalendarOf(&d.Dimensions).Add(active, after))
	}
	if t, ok := claims[d.ID]; ok && t.Holds(d.Status, d.Since) {
		out.Taken = &DeliveryClaim{By: t.By, Note: t.Note, At: FormatTime(t.At)}
		if t.Until != model.None {
			out.Taken.Until = new(FormatTime(t.Until))
		}
	}
	return out
}

// otherTimes returns the event times of the attributes that do not come from the latest event of d, or nil. Such
// a time can be the later one, because a sequence or the time of a report can order the events.
func otherTimes(d *model.Delivery) (times map[string]string) {
	for v := range d.Attributes.All() {
		if v.At == d.OccurredAt {
			continue
		}
		if times == nil {
			times = map[string]string{}
		}
		times[v.Name] = FormatTime(v.At)
	}
	return times
}

// ThresholdStarts returns the times from which the stuck threshold and the silence threshold of d count, for [model.Limits.StuckAt].
func ThresholdStarts(d *model.Delivery) (waiting, active int64) {
	return max(d.Since, d.StartsAt), max(d.LastEventAt, d.StartsAt)
}

func stays(lifecycle *model.Lifecycle, starts []model.StatusStart) []DeliveryStay {
	all := make([]DeliveryStay, len(starts))
	for i, s := range starts {
		if all[i] = (DeliveryStay{Status: lifecycle.Name(s.Status), Since: FormatTime(s.Since)}); i+1 < len(starts) {
			all[i].Seconds = new(time.Duration(starts[i+1].Since - s.Since).Seconds())
		}
	}
	return all
}
