package reconcile

import (
	"cmp"
	"fmt"
	"time"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// scheduleTimes are the latest promised time and start time of a delivery; 0 for none.
type scheduleTimes [2]int64

const promisedBy, startsAt = 0, 1

func scheduleOf(r *corrections.Row) scheduleTimes {
	e := r.Event()
	return scheduleTimes{e.PromisedBy, e.StartsAt}
}

func scheduleColumn(i int) string { return [...]string{"promised_by", "starts_at"}[i] }

// otherSchedule returns the indexes in scheduleTimes of the times that the export proves wrong. An empty cell proves
// nothing, because no event can clear a time. Of a recently closed delivery, only the promise is compared, because the
// start time no longer affects a count. Of a delivery that closed earlier, neither time is compared.
func (c *comparer) otherSchedule(d *delivery) (wrong []int) {
	closed := c.settings.Lifecycle.Terminal(d.status)
	if closed && (d.ended || !c.counts(d.closedAt)) {
		return nil
	}
	for i, exported := range scheduleOf(d.export) {
		// A start more than MaxStartAhead after its row or event is trimmed to that distance. Two trimmed starts
		// can therefore differ although the original times agree.
		trimmed := i == startsAt && exported-d.export.OccurredAt == int64(model.MaxStartAhead) && d.schedule[i] >= exported
		isExact := exported != 0 && !trimmed
		matters := !closed || i == promisedBy
		if isExact && matters && !sameTime(exported, d.schedule[i]) {
			wrong = append(wrong, i)
		}
	}
	return wrong
}

// sameTime reports whether an exported time equals the table's time. The export may omit the fraction or the seconds.
func sameTime(exported, table int64) bool {
	precision := time.Second
	if exported%int64(time.Minute) == 0 {
		precision = time.Minute
	}
	return time.Duration(exported-table).Abs() < precision
}

// describeSchedule returns the two values of each time that differs.
func (c *comparer) describeSchedule(d *delivery) (details []string) {
	for _, i := range c.otherSchedule(d) {
		here := counting.FormatTime(cmp.Or(d.schedule[i], model.None))
		details = append(details, fmt.Sprintf("%s %s, deliverystat %s", scheduleColumn(i), corrections.Instant(scheduleOf(d.export)[i]), here))
	}
	return details
}

// firstPromise is the promise by which a delivery is on time or late.
type firstPromise struct {
	at int64 // 0 for none

	// These fields describe the first event that had the promise.
	occurredAt, sequence int64
	status               model.Status
	sequenced            bool

	revised   bool // a later event had another promise
	atClosing bool // the last event with a promise has a terminal status
	refuted   bool // the closing event had another promise, and a correction has restored the first promise
	judged    bool // the delivery has arrived at a known time, so the delivery is either on time or late
	arrived   bool
	// byStatus means that the delivery has arrived when its current status began. The time of that status in an export
	// then decides whether the delivery is on time. The time of a collection or of a return does not.
	byStatus bool
}

func firstPromiseOf(s *counting.Settings, row *model.Row) (p firstPromise) {
	for _, e := range row.Schedule {
		if e.PromisedBy == 0 {
			continue
		}
		if p.at == 0 {
			key := e.Key()
			p = firstPromise{at: e.PromisedBy, occurredAt: e.OccurredAt, sequence: e.Sequence, status: e.Status, sequenced: key.Sequenced()}
		}
		p.refuted = p.atClosing && p.revised && e.PromisedBy == p.at
		p.revised, p.atClosing = p.revised || e.PromisedBy != p.at, s.Lifecycle.Terminal(e.Status)
	}
	if p.at == 0 {
		return p
	}
	arrival, began := s.Arrival(row), row.StatusSince()
	if s.Lifecycle.Terminal(row.Latest.Status) {
		began = s.ClosedAt(row)
	}
	_, p.judged = arrival.Delay(p.at)
	p.arrived = arrival.At != 0
	p.byStatus = arrival.At == began && s.Lifecycle.Successful(row.Latest.Status)
	return p
}

// replacePromise returns the event that makes the exported promise the first promise of a closed delivery, or nil.
// An export has only the latest promise. If the events had a single promise, a different exported one shows that the
// promise of the events was wrong. The exception is a later exported promise, if an event that postponed the promise
// can have been lost.
//
// Example: the events of a delivery had only the promise 12:00. An exported 11:00 replaces that promise. An exported
// 13:00 replaces the promise only if the closing event had 12:00 too, which rules out a postponement.
func (c *comparer) replacePromise(d *delivery, mark *model.Correction) []model.Event {
	p, exported := d.promise, scheduleOf(d.export)[promisedBy]
	sameOutcome := c.settings.Lifecycle.Terminal(d.status) && d.status == d.export.Status
	if !sameOutcome || len(c.otherSchedule(d)) == 0 {
		return nil
	}
	hasSinglePromise := p.at != 0 && !p.revised
	mayBePostponed := exported > p.at && !p.atClosing
	if !hasSinglePromise || mayBePostponed {
		return nil
	}
	e := model.Event{DeliveryID: d.id, Status: p.status, OccurredAt: p.occurredAt - 1, Sequence: p.sequence, Sequenced: p.sequenced, PromisedBy: exported}
	// The event is marked as an import, because an import counts like a real event. The event thus stays ahead of the
	// events from a change stream, and provides the first promise.
	if mark != nil {
		e.Correction = new(*mark)
		e.Correction.Kind = model.CorrectionImport
	}
	return []model.Event{e}
}
