package market

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"deliverystat/model"
)

// order is the whole course of one simulated delivery. The events and the history are both derived from it, so they agree.
type order struct {
	id         string
	number     int
	dimensions [model.NumDimensions]string // the service is known from the second step
	steps      []step                      // the last one is terminal
	startsAt   time.Time                   // zero unless the order is for later
}

// step is one event of an order.
type step struct {
	status     model.Status
	rawStatus  string // if the status is unknown
	at         time.Time
	promisedBy time.Time
	courier    uint64   // see courierAfter
	reasons    []string // the event has one of them
}

// stay is a status, and the usual range of minutes that a delivery spends in it.
type stay struct {
	status   string
	min, max float64
}

// drawRoute returns the statuses of a delivery. A successful one takes 32 minutes on average.
func drawRoute(r *rand.Rand) []stay {
	route := []stay{{"CREATED", 1, 5}, {"ASSIGNED", 3, 8}, {"PICKUP_REQUESTED", 3, 10}, {"PICKED_UP", 1, 3}, {"DELIVERING", 8, 22}}
	if r.Float64() < 0.03 { // the first courier drops the delivery
		route = slices.Concat(route[:2], route)
	}
	switch draw := r.Float64(); {
	case draw < 0.03:
		return append(route[:1+r.IntN(2)], stay{status: "CANCELLED"})
	case draw < 0.04:
		return append(route, stay{status: "FAILED"})
	case draw < 0.05:
		return append(route, stay{"RETURNING", 8, 20}, stay{status: "RETURNED"})
	default:
		return append(route, stay{status: "DELIVERED"})
	}
}

// drawDelay returns by how much one step of a delivery takes longer than usual. With the rate of an evening,
// the delays leave about twenty deliveries in need of attention at any time.
func drawDelay(r *rand.Rand) time.Duration {
	switch draw := r.Float64(); {
	case draw < 0.001:
		return minutes(r, 60, 150)
	case draw < 0.04:
		return minutes(r, 15, 50)
	default:
		return 0
	}
}

// longestOrder is more than any order takes, including its wait for a later start.
const longestOrder = 7 * time.Hour

func minutes(r *rand.Rand, low, high float64) time.Duration {
	return time.Duration((low + (high-low)*r.Float64()) * float64(time.Minute))
}

func pick(r *rand.Rand, values ...string) string { return values[r.IntN(len(values))] }

// drawOrder returns an order without an ID. The lifecycle has the built-in statuses.
func drawOrder(r *rand.Rand, l *model.Lifecycle, created time.Time) *order {
	o := &order{}
	o.dimensions[model.Region] = pick(r, "seoul", "seoul", "seoul", "seoul", "incheon", "incheon", "busan", "busan", "daegu", "daejeon", "gwangju", "jeju")
	o.dimensions[model.Service] = pick(r, "courier-a", "courier-b", "courier-c")
	o.dimensions[model.StoreID] = "S-" + strconv.Itoa(100+r.IntN(400))
	begins := created
	if r.Float64() < 0.01 {
		begins = created.Add(minutes(r, 60, 150))
		o.startsAt = begins
	}
	promise := begins.Add(time.Duration(50+5*r.IntN(3)) * time.Minute)
	route := drawRoute(r)
	delayed, delay := r.IntN(len(route)-1), drawDelay(r)
	at := created
	for i, stay := range route {
		s := step{at: at, promisedBy: promise}
		s.status, _ = l.Lookup(stay.status)
		s.courier, s.reasons = courierAfter(route[:i+1]), reasonsFor(stay.status, i == delayed && delay > 0)
		if stay.status == "DELIVERING" && r.Float64() < 0.005 { // a partner's own name
			s.status, s.rawStatus = model.Unknown, "COURIER_NEARBY"
		}
		o.steps = append(o.steps, s)
		if i == 0 {
			at = begins
		}
		at = at.Add(minutes(r, stay.min, stay.max))
		if i == delayed && delay > 0 {
			at = at.Add(delay)
			if r.Float64() < 0.3 { // the customer is told a new time
				promise = promise.Add(20 * time.Minute)
			}
		}
	}
	return o
}

func (o *order) created() time.Time { return o.steps[0].at }

func (o *order) last() *step { return &o.steps[len(o.steps)-1] }

// stepAt returns the index of the latest step at a time that is not before the creation.
func (o *order) stepAt(at time.Time) int {
	i := len(o.steps) - 1
	for o.steps[i].at.After(at) {
		i--
	}
	return i
}

// attributesAt returns the attributes that are known at a step.
func (o *order) dimensionsAt(i int) [model.NumDimensions]string {
	dimensions := o.dimensions
	if i == 0 || i == 1 && len(o.steps) == 2 { // no courier yet, or cancelled before there was one
		dimensions[model.Service] = ""
	}
	return dimensions
}

func (o *order) event(i int) model.Event {
	s := &o.steps[i]
	e := model.Event{
		DeliveryID: o.id, EventID: o.id + "-" + strconv.Itoa(i+1), Sequence: int64(i + 1), Sequenced: true,
		Status: s.status, RawStatus: s.rawStatus, OccurredAt: s.at.UnixNano(), PromisedBy: s.promisedBy.UnixNano(), Dimensions: o.dimensionsAt(i),
		Attributes: o.attributesAt(i),
	}
	if i == 0 && !o.startsAt.IsZero() {
		e.StartsAt = o.startsAt.UnixNano()
	}
	return e
}
