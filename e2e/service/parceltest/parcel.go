package parceltest

import (
	"fmt"
	"slices"
	"time"

	"deliverystat/e2e/harness"
)

// Day is 24 hours, and the default of --allowed-lateness.
const Day = 24 * time.Hour

// Takes is the time from the creation of a parcel to its closing.
const Takes = 2 * time.Hour

// Ago returns a time before [harness.BaseTime].
func Ago(d time.Duration) time.Time { return harness.BaseTime.Add(-d) }

// Event is a native event.
type Event struct {
	ID         string    `json:"delivery_id"`
	Status     string    `json:"status"`
	At         time.Time `json:"occurred_at"`
	OrderID    string    `json:"order_id,omitempty"`
	Region     string    `json:"region,omitempty"`
	Service    string    `json:"service,omitempty"`
	PromisedBy time.Time `json:"promised_by,omitzero"`
	Courier    string    `json:"deliverystat_attr_courier,omitempty"`

	// Sent is the timestamp of the record. The zero value stands for At.
	Sent time.Time `json:"-"`
}

// Parcel is one delivery.
type Parcel struct {
	ID     string
	Events []Event // in order of time
	Line   Line    // what a report shows once all events are counted
}

// New returns a delivered parcel. CREATED has its order ID, region and promise, and ASSIGNED its courier and service.
// Parcels of different times have different order IDs and couriers, also if they share their ID.
func New(id string, opened time.Time) Parcel {
	n := opened.Unix() / 60
	closed, promised := opened.Add(Takes), opened.Add(3*time.Hour)
	l := Line{
		Outcome: "DELIVERED", OpenedAt: opened, ClosedAt: closed, ArrivedAt: closed, FirstPromisedBy: promised, PromisedBy: promised,
		OrderID: fmt.Sprint("O-", id, "-", n), Region: fmt.Sprint("region-", n%7), Service: fmt.Sprint("service-", n%11),
		Attributes: map[string]string{"courier": fmt.Sprint("courier-", n)},
	}
	return Parcel{ID: id, Line: l, Events: []Event{
		{ID: id, Status: "CREATED", At: opened, OrderID: l.OrderID, Region: l.Region, PromisedBy: promised},
		{ID: id, Status: "ASSIGNED", At: opened.Add(10 * time.Minute), Service: l.Service, Courier: l.Attributes["courier"]},
		{ID: id, Status: "PICKED_UP", At: opened.Add(30 * time.Minute)},
		{ID: id, Status: "DELIVERED", At: closed},
	}}
}

// Then adds an event some time after the last one, and returns its time. The caller adjusts the line.
func (p *Parcel) Then(after time.Duration, status string) time.Time {
	at := p.Events[len(p.Events)-1].At.Add(after)
	p.Events = append(p.Events, Event{ID: p.ID, Status: status, At: at})
	return at
}

// Parcels are several deliveries.
type Parcels []Parcel

// Spread returns n parcels that are created at equal intervals, from one time ago until another.
func Spread(prefix string, n int, from, until time.Duration) (parcels Parcels) {
	for i := range n {
		ago := from - (from-until)/time.Duration(n)*time.Duration(i)
		parcels = append(parcels, New(fmt.Sprint(prefix, "-", i), Ago(ago.Truncate(time.Second))))
	}
	return parcels
}

// Reused returns new parcels with the same IDs, which are created some time later.
func (ps Parcels) Reused(after time.Duration) (next Parcels) {
	for _, p := range ps {
		next = append(next, New(p.ID, p.Line.OpenedAt.Add(after)))
	}
	return next
}

// All returns all events.
func (ps Parcels) All() Events { return ps.Without() }

// Only returns the events with these statuses.
func (ps Parcels) Only(statuses ...string) Events {
	return slices.DeleteFunc(ps.All(), func(e Event) bool { return !slices.Contains(statuses, e.Status) })
}

// Without returns the events with other statuses.
func (ps Parcels) Without(statuses ...string) (events Events) {
	for _, p := range ps {
		events = append(events, p.Events...)
	}
	return slices.DeleteFunc(events, func(e Event) bool { return slices.Contains(statuses, e.Status) })
}

// Settlements returns a repeat of DELIVERED for each parcel.
func (ps Parcels) Settlements(at time.Time) (events Events) {
	for _, p := range ps {
		events = append(events, Event{ID: p.ID, Status: "DELIVERED", At: at})
	}
	return events
}

// Events are several events.
type Events []Event

// SentAt returns the events with another record timestamp.
func (es Events) SentAt(at time.Time) Events {
	es = slices.Clone(es)
	for i := range es {
		es[i].Sent = at
	}
	return es
}
