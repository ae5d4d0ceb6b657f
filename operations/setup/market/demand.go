package market

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"time"

	"deliverystat/model"
)

const (
	// eveningOrders, per second, keep about 600 deliveries live. A day of their events is counted within seconds.
	eveningOrders = 0.3
	// eveningRate is the resulting number of events per second.
	eveningRate = 6 * eveningOrders
	// eveningHour is the simulated time of day at which the demo starts, whatever the clock says.
	eveningHour = 18.8
)

// demand draws the orders of the market, in the order of their creation. Before the start of the demo, they follow
// the rhythm of a day. From then on, it stays evening.
type demand struct {
	random    *rand.Rand
	lifecycle *model.Lifecycle
	prefix    string // of the delivery IDs
	start     time.Time
	speed     float64 // how many times as fast as in reality everything happens after the start

	at          time.Time // of the latest order, at the speed of reality
	day         string    // of the latest order
	today, ever int       // orders
}

// next returns the next order.
func (d *demand) next() *order {
	wait := d.random.ExpFloat64() / (eveningOrders * busyness(d.at.Sub(d.start)))
	d.at = d.at.Add(time.Duration(wait * float64(time.Second)))
	o := drawOrder(d.random, d.lifecycle, d.at)
	o.startsAt = d.onTheClock(o.startsAt)
	for i := range o.steps {
		s := &o.steps[i]
		s.at, s.promisedBy = d.onTheClock(s.at), d.onTheClock(s.promisedBy)
	}
	if day := o.created().UTC().Format("20060102"); day != d.day {
		d.day, d.today = day, 0
	}
	d.today++
	d.ever++
	o.number = d.ever
	o.id = fmt.Sprintf("%s%s-%06d", d.prefix, d.day, d.today)
	o.dimensions[model.OrderID] = "O-" + strconv.Itoa(d.ever)
	return o
}

// onTheClock returns when something happens at the speed of the demo.
func (d *demand) onTheClock(at time.Time) time.Time {
	if at.After(d.start) {
		at = d.start.Add(time.Duration(min(float64(at.Sub(d.start))/d.speed, float64(model.MaxStartAhead/2))))
	}
	return at.Truncate(time.Microsecond)
}

// busyness returns the rate of orders at a time relative to the start, as a share of that of the evening.
func busyness(sinceStart time.Duration) float64 {
	hour := math.Mod(math.Mod(eveningHour+min(0, sinceStart.Hours()), 24)+24, 24)
	return rhythm(hour) / rhythm(eveningHour)
}

// rhythm has its peaks at noon and in the evening.
func rhythm(hour float64) float64 {
	peak := func(when, width float64) float64 { return math.Exp(-math.Pow((hour-when)/width, 2)) }
	return 0.25 + 0.7*peak(12.3, 1.6) + peak(eveningHour, 2.2) + 0.2*peak(22, 1.5)
}
