package processors_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"deliverystat/processors/processorstest/companytest"
)

// The sources of the month.
const (
	ownSource   = "orders"
	slowSource  = "partner" // a poller, whose events are always old
	batchSource = "batch"   // it sends the events of a day in the following night
	addedSource = "acquired"
)

// The days on which something happens, counted from 0.
const (
	youngOutageDay   = 1
	backlogDay       = 4
	quietHoliday     = 8
	lossDay          = 10
	secondOutageDay  = 11 // it begins at the same time of day as the loss, which might have been a new closing time
	lateBatchDay     = 14
	renameDay        = 16
	closingOutageDay = 19
	busyHoliday      = 23
	addedSourceDay   = 26
	monthDays        = 30
)

const (
	// Orders arrive between these times of day. Those that are under way at the end are still delivered.
	monthOpens, monthCloses = 8 * time.Hour, 20 * time.Hour

	partnerAge   = 90 * time.Minute
	batchTime    = 2 * time.Hour
	batchLateBy  = 11 * time.Hour
	addedHistory = 3 // days
)

var monthStart = time.Date(2026, time.December, 1, 0, 0, 0, 0, time.UTC)

func monthTime(day int, timeOfDay time.Duration) time.Time {
	return monthStart.AddDate(0, 0, day).Add(timeOfDay)
}

func monthDayOf(at time.Time) int { return int(at.Sub(monthStart) / (24 * time.Hour)) }

func isMonthHoliday(at time.Time) bool {
	return monthDayOf(at) == quietHoliday || monthDayOf(at) == busyHoliday
}

// monthOutage is a time in which the own source sends nothing.
type monthOutage struct {
	from, to time.Time
	backlog  monthBacklog
}

type monthBacklog int

const (
	backlogInOrder      monthBacklog = iota // at four times the usual rate, and before any current event
	backlogAfterCurrent                     // in any order, within the delay of the notifications
	backlogLost
)

// monthWorld is what happens in a month, and what the producers send about it.
type monthWorld struct {
	*rand.Rand
	outages                          []monthOutage
	renamedAt, profileAt, rereadAt   time.Time
	reconciledAt, addedAt, addedRead time.Time

	database []*trueDelivery
	records  map[string][]fakeRecord // by source, in the order of their timestamps
}

func newMonthWorld(seed uint64) *monthWorld {
	w := &monthWorld{Rand: rand.New(rand.NewPCG(seed, 0)), records: map[string][]fakeRecord{}}
	w.planIncidents()
	for day := range monthDays {
		if day == quietHoliday {
			continue
		}
		w.addOrders(ownSource, day, 3*time.Minute)
		if day >= addedSourceDay-addedHistory {
			w.addOrders(addedSource, day, 3*time.Minute)
		}
		if day != busyHoliday {
			w.addOrders(slowSource, day, 5*time.Minute)
			w.addOrders(batchSource, day, 20*time.Minute)
		}
	}
	for _, records := range w.records {
		slices.SortStableFunc(records, func(a, b fakeRecord) int { return a.timestamp.Compare(b.timestamp) })
	}
	return w
}

func (w *monthWorld) between(least, most time.Duration) time.Duration {
	return companytest.Between(w.Rand, least, most)
}

func (w *monthWorld) planIncidents() {
	daytime := func(day int) time.Time { return monthTime(day, w.between(10*time.Hour, 14*time.Hour)) }
	lasting := func(from time.Time, least time.Duration, backlog monthBacklog) monthOutage {
		return monthOutage{from, from.Add(w.between(least, least+time.Hour)), backlog}
	}
	loss := lasting(daytime(lossDay), 2*time.Hour, backlogLost)
	beforeClosing := monthTime(closingOutageDay, monthCloses-w.between(30*time.Minute, time.Hour))
	w.outages = []monthOutage{
		lasting(daytime(youngOutageDay), 2*time.Hour, backlogInOrder),
		lasting(daytime(backlogDay), 2*time.Hour, backlogAfterCurrent),
		loss,
		lasting(loss.from.AddDate(0, 0, secondOutageDay-lossDay), time.Hour, backlogInOrder),
		{beforeClosing, monthTime(closingOutageDay+1, monthOpens), backlogInOrder},
		lasting(daytime(busyHoliday), 4*time.Hour+30*time.Minute, backlogInOrder),
	}
	w.reconciledAt = loss.to.Add(90 * time.Minute)
	w.renamedAt = daytime(renameDay)
	w.profileAt = w.renamedAt.Add(w.between(time.Hour, 2*time.Hour))
	w.rereadAt = w.profileAt.Add(w.between(20*time.Minute, 50*time.Minute))
	w.addedAt = daytime(addedSourceDay)
	w.addedRead = w.addedAt.Add(w.between(30*time.Minute, 50*time.Minute))
}

// addOrders adds the deliveries of a day, with a mean interval. Their times are independent, so a source sometimes
// pauses by chance.
func (w *monthWorld) addOrders(source string, day int, interval time.Duration) {
	for range (monthCloses - monthOpens) / interval {
		d := w.newDelivery(source, monthTime(day, w.between(monthOpens, monthCloses)))
		w.database = append(w.database, d)
		for _, step := range d.steps {
			w.send(d, step)
		}
	}
}

func (w *monthWorld) newDelivery(source string, at time.Time) *trueDelivery {
	d := &trueDelivery{id: fmt.Sprint(source, "-", len(w.database)), source: source, service: "parcel"}
	if w.IntN(5) > 0 {
		d.service, d.promise = "food", at.Add(w.between(55*time.Minute, 70*time.Minute))
	}
	for _, status := range []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED"} {
		d.steps = append(d.steps, companytest.Step{Status: status, At: at})
		at = w.nextStep(at)
	}
	return d
}

// nextStep returns when a status ends. A few last for hours, and fewer until the next working day or the one after it.
func (w *monthWorld) nextStep(at time.Time) time.Time {
	var next time.Time
	chance := w.IntN(1000)
	switch {
	case chance < 3:
		next = at.Add(w.between(24*time.Hour, 36*time.Hour))
	case chance < 15:
		next = at.Add(w.between(25*time.Minute, 3*time.Hour))
	default:
		return at.Add(w.between(3*time.Minute, 15*time.Minute))
	}
	day := monthDayOf(next)
	if next.After(monthTime(day, monthCloses)) {
		day++
	}
	if day == quietHoliday {
		day++
	}
	if next.Before(monthTime(day, monthOpens)) {
		return monthTime(day, monthOpens+w.between(0, 2*time.Hour))
	}
	return next
}

// send adds the records of a step. Some phones are late, and some send an event twice.
func (w *monthWorld) send(d *trueDelivery, step companytest.Step) {
	delays := []time.Duration{time.Second}
	if w.IntN(20) == 0 {
		delays[0] = w.between(time.Second, monthDelay)
	}
	if w.IntN(30) == 0 {
		delays = append(delays, delays[0]+w.between(0, monthDelay))
	}
	for _, delay := range delays {
		sent := step.At.Add(delay)
		statusField := "status"
		if d.source == ownSource && sent.After(w.renamedAt) {
			statusField = "state"
		}
		received, arrives := w.receivedAt(d.source, sent)
		if arrives {
			record := fakeRecord{key: d.id, value: monthJSON(d.fields(statusField, step)), timestamp: received}
			w.records[d.source] = append(w.records[d.source], record)
		}
	}
}

// receivedAt returns when an event reaches the topic of its source, or false if it is lost.
func (w *monthWorld) receivedAt(source string, sent time.Time) (time.Time, bool) {
	switch source {
	case slowSource:
		return sent.Add(partnerAge), true
	case batchSource:
		night := monthDayOf(sent) + 1
		if night == lateBatchDay {
			return monthTime(night, batchTime+batchLateBy), true
		}
		return monthTime(night, batchTime), true
	case addedSource:
		return sent, true
	}
	for _, o := range w.outages {
		inOrder := o.to.Add(sent.Sub(o.from) / 4).Truncate(time.Second)
		switch {
		case sent.Before(o.from):
		case o.backlog == backlogInOrder && sent.Before(inOrder):
			return inOrder, true
		case o.backlog == backlogAfterCurrent && sent.Before(o.to):
			return o.to.Add(w.between(0, monthDelay)), true
		case o.backlog == backlogLost && sent.Before(o.to):
			return time.Time{}, false
		}
	}
	return sent, true
}

// reportedAt returns when a source that is always late has first sent an event from after a time. It returns that time
// itself for any other source.
func (w *monthWorld) reportedAt(source string, at time.Time) time.Time {
	if source == slowSource {
		return at.Add(partnerAge)
	}
	if source != batchSource {
		return at
	}
	reported := monthTime(monthDays, 0)
	for _, d := range w.database {
		for _, step := range d.steps {
			if received, _ := w.receivedAt(source, step.At); d.source == source && step.At.After(at.Add(monthDelay)) && received.Before(reported) {
				reported = received
			}
		}
	}
	return reported
}

// fields returns the event of a step.
func (d *trueDelivery) fields(statusField string, step companytest.Step) map[string]any {
	fields := map[string]any{"delivery_id": d.id, statusField: step.Status, "occurred_at": step.At, "service": d.service}
	if !d.promise.IsZero() {
		fields["promised_by"] = d.promise
	}
	return fields
}

func monthJSON(value any) []byte {
	encoded, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return encoded
}

// isTroubledDay reports whether a busy source fails, is repaired or is added on the day of a time.
func isTroubledDay(at time.Time) bool {
	troubled := []int{
		youngOutageDay, backlogDay, lossDay, secondOutageDay, renameDay, closingOutageDay, closingOutageDay + 1, busyHoliday, addedSourceDay,
	}
	return slices.Contains(troubled, monthDayOf(at))
}

func isHealthyDay(at time.Time) bool { return !isTroubledDay(at) && monthDayOf(at) != lateBatchDay }
