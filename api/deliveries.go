package api

import (
	"math"
	"net/http"
	"net/url"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/codecs"
)

// formatTime formats Unix nanoseconds as RFC 3339 in UTC. A time type with its own MarshalJSON would
// cost more than the rest of a list.
func formatTime(ns int64) string { return time.Unix(0, ns).UTC().Format(time.RFC3339Nano) }

// formatOptional is formatTime for a time that is 0 if there is none, and then returns "".
func formatOptional(ns int64) string {
	if ns == 0 {
		return ""
	}
	return formatTime(ns)
}

// delivery is the JSON form of a row.
type delivery struct {
	ID         string        `json:"delivery_id"`
	Status     string        `json:"status"`
	RawStatus  string        `json:"raw_status"`
	OccurredAt string        `json:"occurred_at"`
	Since      string        `json:"since"`
	Timeline   []statusTimes `json:"timeline"`
	OrderID    string        `json:"order_id"`
	StoreID    string        `json:"store_id"`
	Dimensions dimensions    `json:"dimensions"`
	Closed     bool          `json:"closed"`
	ClosedAt   *string       `json:"closed_at"`
	StuckAfter *float64      `json:"stuck_after_seconds"`
	Taken      *claim        `json:"taken,omitempty"`

	Correction *codecs.Correction `json:"correction,omitempty"`

	LastEventAt string  `json:"last_event_at"`
	SilentAfter float64 `json:"silent_after_seconds,omitempty"`
	SilentAt    string  `json:"silent_at,omitempty"`
	StuckAt     *string `json:"stuck_at"`
	Stays       []stay  `json:"stays"`
	Partial     bool    `json:"stays_partial,omitempty"`

	PromisedBy      string `json:"promised_by,omitempty"`
	FirstPromisedBy string `json:"first_promised_by,omitempty"`
	StartsAt        string `json:"starts_at,omitempty"`
	Promise         string `json:"promise,omitempty"`
}

// stay is the JSON form of one uninterrupted time in a status.
type stay struct {
	Status  string   `json:"status"`
	Since   string   `json:"since"`
	Seconds *float64 `json:"seconds,omitempty"` // nil in the current one
}

// claim is the JSON form of a claim on a delivery.
type claim struct {
	By    string  `json:"by"`
	Note  string  `json:"note"`
	Until *string `json:"until"`
	At    string  `json:"at"`
}

// dimensions has every attribute that can be a dimension, even if this deployment does not count by it.
type dimensions struct {
	Region  string `json:"region"`
	Service string `json:"service"`
	StoreID string `json:"store_id"`
}

type statusTimes struct {
	Status string `json:"status"`
	First  string `json:"first"`
	Last   string `json:"last"`

	Correction *codecs.Correction `json:"correction,omitempty"`
}

// showDelivery returns the JSON form of d, with its thresholds and claim, at the time now.
func showDelivery(lifecycle *codecs.Lifecycle, d *codecs.Delivery, claims map[string]codecs.Taken, thresholds *codecs.Limits, now int64) delivery {
	out := delivery{
		ID:         d.ID,
		Status:     lifecycle.Name(d.Status),
		RawStatus:  d.RawStatus,
		OccurredAt: formatTime(d.OccurredAt),
		Since:      formatTime(d.Since),
		Timeline:   make([]statusTimes, 0, len(d.Timeline)),
		OrderID:    d.Attributes[codecs.OrderID],
		StoreID:    d.Attributes[codecs.StoreID],
		Dimensions: dimensions{d.Attributes[codecs.Region], d.Attributes[codecs.Service], d.Attributes[codecs.StoreID]},
		Closed:     d.Closed,
		Correction: d.Correction,

		LastEventAt:     formatTime(d.LastEventAt),
		Stays:           showStays(lifecycle, d.Stays),
		Partial:         d.Partial,
		PromisedBy:      formatOptional(d.PromisedBy),
		FirstPromisedBy: formatOptional(d.FirstPromisedBy),
		StartsAt:        formatOptional(d.StartsAt),
		Promise:         thresholds.Punctuality(d, now).String(),
	}
	if d.ClosedAt != codecs.None {
		out.ClosedAt = new(formatTime(d.ClosedAt))
	}
	if after := thresholds.Of(d.Status, &d.Attributes); after > 0 && !d.Closed {
		out.StuckAfter = new(after.Seconds())
	}
	if !d.Closed {
		out.addStuckTimes(d, thresholds)
	}
	if t, ok := claims[d.ID]; ok && !d.Closed && t.Holds(d.Status, d.Since) {
		out.Taken = &claim{By: t.By, Note: t.Note, At: formatTime(t.At)}
		if t.Until != codecs.None {
			out.Taken.Until = new(formatTime(t.Until))
		}
	}
	for _, t := range d.Timeline {
		name := lifecycle.Name(t.Status)
		out.Timeline = append(out.Timeline, statusTimes{name, formatTime(t.First), formatTime(t.Last), d.Corrections.OfStatus(name)})
	}
	return out
}

func (out *delivery) addStuckTimes(d *codecs.Delivery, thresholds *codecs.Limits) {
	active := max(d.LastEventAt, d.StartsAt)
	if at := thresholds.StuckAt(d.Status, &d.Attributes, max(d.Since, d.StartsAt), active); at != math.MaxInt64 {
		out.StuckAt = new(formatTime(at))
	}
	if after := thresholds.Silence.Of(d.Status, &d.Attributes); after > 0 {
		out.SilentAfter, out.SilentAt = after.Seconds(), formatTime(thresholds.CalendarOf(&d.Attributes).Add(active, after))
	}
}

func showStays(lifecycle *codecs.Lifecycle, starts []codecs.StatusStart) []stay {
	stays := make([]stay, len(starts))
	for i, s := range starts {
		if stays[i] = (stay{Status: lifecycle.Name(s.Status), Since: formatTime(s.Since)}); i+1 < len(starts) {
			stays[i].Seconds = new(time.Duration(starts[i+1].Since - s.Since).Seconds())
		}
	}
	return stays
}

// getDelivery serves GET /v1/deliveries/{id}.
func (a *API) getDelivery(w http.ResponseWriter, r *http.Request) {
	id, err := url.PathUnescape(chi.URLParam(r, "id"))
	if err != nil || !codecs.ValidID(id) {
		fail(w, r, problemInvalidDeliveryID, "a delivery ID is 1 to 256 bytes of UTF-8 without control characters, percent-encoded once")
		return
	}
	d, at, found, ready := a.options.Deliveries.Get(id)
	partitions := 0
	if ready {
		partitions = len(at.Next)
	}
	q, errs := parseQuery(r.URL.RawQuery, partitions, querySpec{params: consistencyParams()})
	if failInvalid(w, r, errs...) {
		return
	}
	if !ready {
		failRecovering(w, r)
		return
	}
	if q.hasPosition {
		if !a.awaitRows(w, r, &q) {
			return
		}
		// The first read may be older than the position.
		if d, at, found, ready = a.options.Deliveries.Get(id); !ready {
			failRecovering(w, r)
			return
		}
	}
	f := a.freshnessOf(at.Position)
	if failStale(w, r, q, f) {
		return
	}
	position := at.String()
	if !found {
		asOf := a.asOfTail(asOfHead(nil, position, at.EventTime), f)
		fail(w, r, problemDeliveryNotFound, "not live, and not closed within the window of "+a.window, func(p *problem) { p.AsOf = asOf })
		return
	}
	row := mustMarshal(showDelivery(a.options.Lifecycle, &d, a.claims(), a.thresholds(), time.Now().UnixNano()))
	head := append(row[:len(row)-1], a.rowWarnings()...)
	etag := etagOf(at.TopicID, position, string(head))
	respond(w, r, etag, a.appendAsOf(head, position, at.EventTime, f))
}
