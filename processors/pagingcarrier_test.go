package processors_test

import (
	"slices"
	"time"

	"deliverystat/processors/processorstest/companytest"
)

const (
	carrierSource = "carrier"
	// The carrier is polled, and its poller is down once.
	pagingPoll          = 15 * time.Minute
	pagingCarrierDay    = 3
	pagingCarrierOutage = 5 * time.Hour
	// pagingYouth is for how long a source has no known rhythm or handover. That is a limit of the manual.
	pagingYouth = 48 * time.Hour
)

// pagingCarrier does the last two steps of a quarter of the deliveries. The zero value is no carrier.
type pagingCarrier struct {
	records  []fakeRecord
	events   []time.Time // of the records
	downAt   time.Time
	carries  map[*companytest.Delivery]bool
	handover map[string]bool // the statuses that its first step follows
}

// withCarrier moves the events of the carrier to its own topic.
func (w *pagingWorld) withCarrier() *pagingWorld {
	c := &w.carrier
	c.downAt = w.start.AddDate(0, 0, pagingCarrierDay).Add(13*time.Hour + 7*time.Minute)
	c.carries, c.handover = map[*companytest.Delivery]bool{}, map[string]bool{}
	for i, d := range w.Deliveries {
		if i%4 == 0 && len(d.Steps) > 3 {
			c.carries[d], c.handover[d.Steps[len(d.Steps)-3].Status] = true, true
		}
	}
	moved := map[string]bool{}
	for _, r := range w.History() {
		if steps := r.Delivery.Steps; c.carries[r.Delivery] && slices.Contains(steps[len(steps)-2:], r.Step) {
			moved[string(r.Value)] = true
			c.records = append(c.records, fakeRecord{key: r.Key, value: r.Value, timestamp: c.receivedAt(r.Timestamp)})
			c.events = append(c.events, r.At)
		}
	}
	w.records = slices.DeleteFunc(w.records, func(r fakeRecord) bool { return moved[string(r.value)] })
	return w
}

func (c *pagingCarrier) isDown(at time.Time) bool {
	return !at.Before(c.downAt) && at.Sub(c.downAt) < pagingCarrierOutage
}

// receivedAt returns the time of the poll that has an event.
func (c *pagingCarrier) receivedAt(sent time.Time) time.Time {
	poll := sent.Truncate(pagingPoll).Add(pagingPoll)
	if c.isDown(poll) {
		return c.downAt.Add(pagingCarrierOutage)
	}
	return poll
}

// isUnknown reports whether the carrier has a delivery, and is young at a time.
func (c *pagingCarrier) isUnknown(d *companytest.Delivery, at time.Time) bool {
	return c.carries[d] && at.Sub(c.records[0].timestamp) < pagingYouth+pagingPoll
}

// waitEnds returns from when a condition must be reported. With a carrier, that is when the sources on which the delivery
// depends have sent a later event. Without one, no wait excuses a missed condition.
func (w *pagingWorld) waitEnds(d *companytest.Delivery, condition trueCondition) time.Time {
	c := &w.carrier
	for _, began := range []time.Time{w.backlogAt, w.lossAt} {
		if len(c.records) > 0 && isInOutage(condition.from, began) {
			condition.from = began.Add(pagingOutage)
		}
	}
	step, _ := d.Steps.At(condition.from)
	isCarried := c.carries[d] && step == d.Steps[len(d.Steps)-2]
	if !c.handover[step.Status] && !isCarried {
		return condition.from
	}
	later := slices.IndexFunc(c.events, func(at time.Time) bool { return at.Sub(condition.from) > time.Minute })
	if later < 0 {
		return condition.to
	}
	return c.records[later].timestamp
}
