package scenario

import (
	"fmt"
	"slices"
	"time"

	"deliverystat/e2e/kafka"
)

// CarrierHistory is how long a [Grocer] has been in business.
const CarrierHistory = 3 * Day

// Grocer has one source with its orders and its own vans, and one of a carrier, who picks up every other order.
// Only promises cause notifications, and the orders of the history have none.
type Grocer struct {
	*Notifying
	Carrier string // the topic

	// The events of the history, up to the start of the test.
	ShopEvents, CarrierEvents []FeedEvent
}

// NewGrocer adds the source of the carrier to a feed with a source. It produces nothing.
func NewGrocer(n *Notifying) *Grocer {
	g := &Grocer{Notifying: n, Carrier: n.AddSource("carrier")}
	n.StuckAfter("100h")
	n.MustRun([]string{"rules", "set", "at-risk-within", "all=never"})
	for i, ago := 0, CarrierHistory; ago > 0; i, ago = i+1, ago-time.Minute {
		id := fmt.Sprint("O-", i)
		step := func(status string, after time.Duration) FeedEvent { return FeedEvent{id, status, ago - after, ""} }
		g.ShopEvents = append(g.ShopEvents, step("CREATED", 0), step("ASSIGNED", 10*time.Minute))
		lastMile := &g.ShopEvents
		if i%2 == 0 {
			lastMile = &g.CarrierEvents
		}
		*lastMile = append(*lastMile, step("PICKED_UP", 20*time.Minute), step("DELIVERED", 41*time.Minute))
	}
	g.ShopEvents, g.CarrierEvents = Between(g.ShopEvents, CarrierHistory, 0), Between(g.CarrierEvents, CarrierHistory, 0)
	return g
}

// CarrierRecords returns the carrier's history up to some time ago, as if each event had been sent at once.
func (g *Grocer) CarrierRecords(until time.Duration) []kafka.Record {
	return g.RecordsOf(g.Carrier, Between(g.CarrierEvents, CarrierHistory, until))
}

// ByCarrier is [Notifying.Event] for the topic of the carrier.
func (g *Grocer) ByCarrier(id, status string, at time.Time) kafka.Record {
	record := g.Event(id, status, at, "")
	record.Topic = g.Carrier
	return record
}

// Promise lets the shop give some deliveries a status, and a promise that is about to pass. It returns that promise.
func (g *Grocer) Promise(statusByID map[string]string) (promise time.Time) {
	now := NowInMillis()
	promise = now.Add(2 * time.Second)
	var records []kafka.Record
	for id, status := range statusByID {
		records = append(records, g.Event(id, status, now, fmt.Sprintf(`,"promised_by":%q`, promise.Format(time.RFC3339Nano))))
	}
	g.Produce(records...)
	return promise
}

// CatchUp lets the carrier send its events since some time ago, and further records. Then both sources send heartbeats.
func (g *Grocer) CatchUp(since time.Duration, more ...kafka.Record) {
	records := slices.Concat(g.RecordsOf(g.Carrier, Between(g.CarrierEvents, since-time.Second, 0)), more)
	for i := range records {
		records[i].Timestamp = time.Now()
	}
	g.Produce(records...)
	g.Traffic = func() {
		g.Produce(g.ByCarrier("heartbeat of the carrier", "DELIVERED", g.Heartbeat()))
	}
}
