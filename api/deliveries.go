package api

import (
	"net/http"
	"net/url"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/codecs"
)

// instant writes a time in Unix nanoseconds as RFC 3339 in UTC. A type with a
// MarshalJSON of its own would cost more than all else of a list.
func instant(ns int64) string { return time.Unix(0, ns).UTC().Format(time.RFC3339Nano) }

// delivery is a row as the API shows it.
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
	Taken      *taken        `json:"taken,omitempty"`

	Correction *codecs.Correction `json:"correction,omitempty"`
}

// taken is who has a delivery.
type taken struct {
	By    string  `json:"by"`
	Note  string  `json:"note"`
	Until *string `json:"until"`
	At    string  `json:"at"`
}

// dimensions are all attributes that can be counted by, whether they are or not.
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

// show makes d what the API shows, with the limit for its status and who has it.
func show(lifecycle *codecs.Lifecycle, d *codecs.Delivery, all map[string]codecs.Taken, limits *codecs.Limits) delivery {
	out := delivery{
		ID:         d.ID,
		Status:     lifecycle.Name(d.Status),
		RawStatus:  d.RawStatus,
		OccurredAt: instant(d.OccurredAt),
		Since:      instant(d.Since),
		Timeline:   make([]statusTimes, 0, len(d.Timeline)),
		OrderID:    d.Attributes[codecs.OrderID],
		StoreID:    d.Attributes[codecs.StoreID],
		Dimensions: dimensions{d.Attributes[codecs.Region], d.Attributes[codecs.Service], d.Attributes[codecs.StoreID]},
		Closed:     d.Closed,
		Correction: d.Correction,
	}
	if d.ClosedAt != codecs.None {
		out.ClosedAt = new(instant(d.ClosedAt))
	}
	if after := limits.Of(d.Status, &d.Attributes); after > 0 && !d.Closed {
		out.StuckAfter = new(after.Seconds())
	}
	if t, ok := all[d.ID]; ok && !d.Closed && t.Holds(d.Status, d.Since) {
		out.Taken = &taken{By: t.By, Note: t.Note, At: instant(t.At)}
		if t.Until != codecs.None {
			out.Taken.Until = new(instant(t.Until))
		}
	}
	for _, t := range d.Timeline {
		name := lifecycle.Name(t.Status)
		out.Timeline = append(out.Timeline, statusTimes{name, instant(t.First), instant(t.Last), d.Corrections.OfStatus(name)})
	}
	return out
}

// getDelivery answers GET /v1/deliveries/{id}.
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
	q, errs := parseQuery(r.URL.RawQuery, partitions, querySpec{params: consistency()})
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
		// What was read above may be older than the position.
		if d, at, found, ready = a.options.Deliveries.Get(id); !ready {
			failRecovering(w, r)
			return
		}
	}
	f := a.freshnessOf(at.Position)
	setStaleness(w, f)
	if failStale(w, r, q, f) {
		return
	}
	position := at.String()
	if !found {
		asOf := a.asOfTail(asOfHead(nil, position, at.EventTime), f)
		fail(w, r, problemDeliveryNotFound, "not live, and not closed within the window of "+a.window, func(p *problem) { p.AsOf = asOf })
		return
	}
	row := mustMarshal(show(a.options.Lifecycle, &d, a.taken(), a.limits()))
	head := append(row[:len(row)-1], a.rowWarnings()...)
	etag := etagOf(at.TopicID, position, string(head))
	respond(w, r, typeJSON, etag, a.appendAsOf(head, position, at.EventTime, f))
}
