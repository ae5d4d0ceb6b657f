package processors_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"deliverystat/processors/processorstest/companytest"
)

// These companies work around the clock, and hand some of their orders to carriers. Their world is the oracle, so it uses
// no code of the product.

const (
	carriersPerDay  = 4000
	carriersHistory = 4 * 24 * time.Hour
	// carriersAftermath is how long a run goes on after the fault.
	carriersAftermath = 2 * time.Hour

	// handoverStatus is that of a packed order, for which a van or a carrier comes.
	handoverStatus = "ASSIGNED"

	shopSource, vanSource = "shop", "vans"
	// failingCarrier is the source that has the fault. Among many carriers, it is the third largest.
	failingCarrier = "carrier-3"
)

var (
	carriersStatuses = [...]string{"CREATED", handoverStatus, "PICKED_UP", "DELIVERED"}
	carriersFaultAt  = monthStart.Add(carriersHistory + 9*time.Hour + 17*time.Minute)
)

// route has the source of each status of a delivery.
type route [len(carriersStatuses)]string

// carrierCompany says who reports on the deliveries of a company.
type carrierCompany struct {
	name    string
	route   func(*rand.Rand) route
	mirrors bool // the shop repeats each pickup and closing of a carrier a minute later
}

// vanOrCarrier gives a fifth of the orders to the carrier, and one in a hundred of those that were meant for a van.
func vanOrCarrier(r *rand.Rand, vans string) string {
	if r.IntN(5) == 0 || r.IntN(100) == 0 {
		return failingCarrier
	}
	return vans
}

func handedTo(source string) route { return route{shopSource, shopSource, source, source} }

// oneOfManyCarriers returns one of 29 carriers, of which the n-th has an n-th of the orders of the largest.
func oneOfManyCarriers(r *rand.Rand) string {
	for {
		if n := 1 + r.IntN(29); r.IntN(n) == 0 {
			return fmt.Sprint("carrier-", n)
		}
	}
}

var (
	// The vans and the carrier have their own deliveries.
	separateCompany = carrierCompany{name: "separate", route: func(r *rand.Rand) route {
		source := vanOrCarrier(r, vanSource)
		return route{source, source, source, source}
	}}
	// One topic has the orders and the vans.
	grocerCompany  = carrierCompany{name: "grocer", route: func(r *rand.Rand) route { return handedTo(vanOrCarrier(r, shopSource)) }}
	serviceCompany = carrierCompany{name: "service", route: func(r *rand.Rand) route { return handedTo(vanOrCarrier(r, vanSource)) }}
	mirrorCompany  = carrierCompany{name: "mirror", route: grocerCompany.route, mirrors: true}
	thirtyCompany  = carrierCompany{name: "thirty", route: func(r *rand.Rand) route { return handedTo(oneOfManyCarriers(r)) }}
)

// carrierFault delays the events of the failing carrier.
type carrierFault struct {
	name    string
	lasts   time.Duration
	batches bool // it has always sent a batch every hour; otherwise it sends nothing for that time, and then its backlog
}

var (
	shortOutage   = carrierFault{name: "three hours", lasts: 3 * time.Hour}
	longOutage    = carrierFault{name: "thirty hours", lasts: 30 * time.Hour}
	hourlyBatches = carrierFault{name: "hourly batches", lasts: 24 * time.Hour, batches: true}
)

func (f carrierFault) end() time.Time { return carriersFaultAt.Add(f.lasts) }

// receivedAt returns when an event of a source reaches its topic.
func (f carrierFault) receivedAt(source string, sent time.Time) time.Time {
	switch {
	case source != failingCarrier:
		return sent
	case f.batches:
		return sent.Truncate(time.Hour).Add(time.Hour)
	case sent.After(carriersFaultAt) && sent.Before(f.end()):
		return f.end()
	default:
		return sent
	}
}

// carriersWorld is what happens to a company, and what its sources send about it.
type carriersWorld struct {
	carrierFault

	end      time.Time
	database []*trueDelivery         // the source of each is that of its closing
	records  map[string][]fakeRecord // by source, in the order of their timestamps
}

func newCarriersWorld(c carrierCompany, fault carrierFault, seed uint64) *carriersWorld {
	r := rand.New(rand.NewPCG(seed, 0))
	w := &carriersWorld{carrierFault: fault, end: fault.end().Add(carriersAftermath), records: map[string][]fakeRecord{}}
	length := w.end.Sub(monthStart)
	for i := range int(length.Hours()) * carriersPerDay / 24 {
		at, sources := monthStart.Add(companytest.Between(r, 0, length)), c.route(r)
		d := &trueDelivery{id: fmt.Sprint("D-", i), source: sources[len(sources)-1], service: "food", promise: at.Add(2 * time.Hour)}
		for n, status := range carriersStatuses {
			step := companytest.Step{Status: status, At: at}
			d.steps = append(d.steps, step)
			w.send(sources[n], d, step)
			if c.mirrors && sources[n] != shopSource {
				w.send(shopSource, d, companytest.Step{Status: status, At: at.Add(time.Minute)})
			}
			if status == "PICKED_UP" && r.IntN(1000) == 0 { // a stray scan
				w.send(failingCarrier, d, companytest.Step{Status: status, At: at.Add(2 * time.Minute)})
			}
			at = at.Add(carriersStay(r))
		}
		w.database = append(w.database, d)
	}
	for _, records := range w.records {
		slices.SortStableFunc(records, func(a, b fakeRecord) int { return a.timestamp.Compare(b.timestamp) })
	}
	return w
}

// carriersStay returns how long a status lasts. One stay in fifty is too long.
func carriersStay(r *rand.Rand) time.Duration {
	if r.IntN(50) == 0 {
		return companytest.Between(r, foodStuckAfter, 4*time.Hour)
	}
	return companytest.Between(r, 3*time.Minute, foodStuckAfter)
}

func (w *carriersWorld) send(source string, d *trueDelivery, step companytest.Step) {
	received := w.receivedAt(source, step.At.Add(time.Second))
	w.records[source] = append(w.records[source], fakeRecord{key: d.id, value: monthJSON(d.fields("status", step)), timestamp: received})
}

// statusAt returns the true status of a delivery.
func (d *trueDelivery) statusAt(at time.Time) (status string) {
	for _, step := range d.steps {
		if !step.At.After(at) {
			status = step.Status
		}
	}
	return status
}
