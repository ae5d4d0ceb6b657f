package companytest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Options configure a simulation. Equal options give equal results.
type Options struct {
	End    time.Time // of the history, at any hour of any day
	Days   int       // the topic retains the records of so many days before End
	Older  int       // days of business before those, which only the database has
	Future int       // days after End on which new deliveries still begin
	PerDay int       // deliveries that begin on a working day
	Seed   uint64

	// Shares of the events, from 0 to 1.
	Late, Repeated, Lost float64

	// Shares of the deliveries.
	Touched   float64 // the row is updated once without an event, while it is live or within two days after
	Forgotten float64 // it stays in a live status forever, in the database too
	Delayed   float64 // one step takes 4 to 10 times its longest usual time

	Habits
}

// Delivery is a delivery as it has happened.
type Delivery struct {
	ID, Region, Store string
	PromisedBy        time.Time
	Steps             Journey   // the last one closes the delivery, unless it is forgotten
	TouchedAt         time.Time // zero if it is not touched
	DeletedAt         time.Time // zero if its row stays

	price float64
}

// Event is a step of a delivery.
type Event struct {
	Step
	Delivery *Delivery
}

// Record is a record of the company's topic.
type Record struct {
	Event

	Key       string // the delivery ID
	Value     []byte
	Timestamp time.Time // when it is published
}

// World is what happens in a company, and what its producer sends about it.
type World struct {
	*Company

	Options    Options
	Deliveries []*Delivery
	LostEvents []Event

	random  *rand.Rand
	records []Record // in the order of their timestamps
}

// Simulate runs the company until its last delivery has ended, which is after o.End.
func (c *Company) Simulate(o Options) *World {
	w := &World{Company: c, Options: o, random: rand.New(rand.NewPCG(o.Seed, 0))}
	founded := w.Start().AddDate(0, 0, -o.Older)
	for n := range o.Older + o.Days + o.Future + 1 {
		day := founded.AddDate(0, 0, n)
		if !c.worksOn(day) {
			continue
		}
		for number := range o.PerDay {
			if at := c.timeOn(day, Between(w.random, c.Opens, c.closesOn(day))); at.After(founded) {
				w.addDelivery(fmt.Sprintf(c.idFormat, day.Format("060102"), number), at)
			}
		}
	}
	slices.SortFunc(w.records, func(a, b Record) int { return a.Timestamp.Compare(b.Timestamp) })
	return w
}

// Start returns the time after which the topic has the records.
func (w *World) Start() time.Time { return w.Options.End.In(w.Zone).AddDate(0, 0, -w.Options.Days) }

// History returns the records that the topic has at the end of the history.
func (w *World) History() []Record { return w.Records(w.Start(), w.Options.End) }

// Records returns the records that are published after one time and until another, in that order.
func (w *World) Records(after, until time.Time) []Record {
	firstAfter := func(at time.Time) int {
		i, _ := slices.BinarySearchFunc(w.records, at.Add(1), func(r Record, at time.Time) int {
			return r.Timestamp.Compare(at)
		})
		return i
	}
	from := firstAfter(after)
	return slices.Clip(w.records[from:max(from, firstAfter(until))])
}

func (w *World) happens(share float64) bool { return w.random.Float64() < share }

func (w *World) addDelivery(id string, at time.Time) {
	const stores = 80
	d := &Delivery{
		ID: id, PromisedBy: w.promise(w.Company, at),
		Region: w.Regions[min(w.random.IntN(len(w.Regions)), w.random.IntN(len(w.Regions)))], // of unequal size
		Store:  fmt.Sprint("S", 100+w.random.IntN(stores)),
		Steps:  w.newJourney(at),
		price:  float64(500+w.random.IntN(6000)) / 100,
	}
	if w.happens(w.Options.Touched) {
		lasts := d.Steps[len(d.Steps)-1].At.Sub(at)
		if w.happens(0.5) {
			lasts += 48 * time.Hour
		}
		d.TouchedAt = at.Add(Between(w.random, time.Second, lasts))
	}
	if w.happens(w.Options.Forgotten) {
		d.Steps = d.Steps[:1+w.random.IntN(len(d.Steps)-1)]
	}
	w.Deliveries = append(w.Deliveries, d)
	for _, step := range w.endSilently(d) {
		w.send(Event{step, d})
	}
}

func (w *World) newRoute() []string {
	routes := w.routes
	for chance := w.random.IntN(100); chance >= routes[0].percent; routes = routes[1:] {
		chance -= routes[0].percent
	}
	return strings.Fields(routes[0].statuses)
}

func (w *World) newJourney(at time.Time) Journey {
	statuses := w.newRoute()
	delayed := -1
	if w.happens(w.Options.Delayed) {
		delayed = w.random.IntN(len(statuses) - 1)
	}
	steps := Journey{{statuses[0], at}}
	for i, next := range statuses[1:] {
		least, most := w.waits[statuses[i]][0], w.waits[statuses[i]][1]
		if i == delayed {
			least, most = 4*most, 10*most
		}
		at = at.Add(Between(w.random, least, most))
		if w.restsAtNight && !w.IsOpen(at) {
			at = w.nextOpening(at).Add(Between(w.random, 0, 3*time.Hour))
		}
		at = w.batched(next, at)
		steps = append(steps, Step{next, at})
	}
	return steps
}

// send adds the records of an event: none, one or two.
func (w *World) send(e Event) {
	if w.happens(w.Options.Lost) {
		w.LostEvents = append(w.LostEvents, e)
		return
	}
	r := Record{Event: e, Key: e.Delivery.ID, Timestamp: e.At.Add(time.Second)}
	r.Value = w.encode(w.Company, e.Delivery, e.Step, w.random.Uint64())
	if w.happens(w.Options.Late) {
		r.Timestamp = r.Timestamp.Add(Between(w.random, time.Second, w.lateBy))
	}
	w.records = append(w.records, r)
	if w.happens(w.Options.Repeated) {
		r.Timestamp = r.Timestamp.Add(Between(w.random, 0, w.lateBy))
		w.records = append(w.records, r)
	}
}
