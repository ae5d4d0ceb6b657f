package reconcile

import (
	"fmt"
	"slices"
	"time"

	"deliverystat/processors/processorstest/companytest"
)

const (
	aMinute = time.Minute
	anHour  = time.Hour
	// Mistakes happen in the carrier's afternoon, or in the dinner rush, between two runs.
	afternoon = 14*anHour + 4*aMinute
	dinner    = 19*anHour + 4*aMinute
)

var mistakeCases = []jobCase{
	atTheCarrier("a statement completes all parcels that are out", func(m *mishap) {
		m.update(m.live(afternoon, "OUT_FOR_DELIVERY"), to("DELIVERED"), m.within(afternoon, 0))
	}),
	atTheCarrier("a statement advances each parcel", func(m *mishap) {
		m.update(m.live(afternoon, "")[:400], m.nextStatus, m.within(afternoon, 0))
	}),
	atTheCarrier("a script of 5 minutes", func(m *mishap) {
		m.update(m.live(afternoon, "")[:300], to("VOIDED"), m.within(afternoon, 5*aMinute))
	}),
	atTheCarrier("a script of 25 minutes", func(m *mishap) {
		m.update(m.live(afternoon, "")[:500], to("VOIDED"), m.within(afternoon, 25*aMinute))
	}),
	atTheCarrier("a script sets a few rows to another status", func(m *mishap) {
		rows := slices.Concat(m.live(afternoon, "COLLECTED")[:300], m.live(afternoon, "OUT_FOR_DELIVERY")[:8])
		m.update(m.shuffled(rows), m.nextStatus, m.within(afternoon, 5*aMinute))
	}),
	atTheCarrier("a script has a short tail", func(m *mishap) {
		rows := m.live(afternoon, "OUT_FOR_DELIVERY")
		m.update(rows[6:], to("DELIVERED"), m.within(afternoon, 4*aMinute))
		m.update(rows[:6], to("DELIVERED"), m.within(afternoon+20*aMinute, 70*aMinute))
	}),
	atTheCarrier("a statement runs in chunks", func(m *mishap) {
		for i, chunk := range slices.Collect(slices.Chunk(m.live(afternoon, "")[:903], 300)) {
			m.update(chunk, to("VOIDED"), m.within(afternoon+time.Duration(i)*20*aMinute, 0))
		}
	}),
	atTheCarrier("a statement's last chunk follows an hour later", func(m *mishap) {
		rows := m.live(afternoon, "")
		m.update(rows[:300], to("VOIDED"), m.within(afternoon, 0))
		m.update(rows[300:306], to("VOIDED"), m.within(afternoon+anHour, 0))
	}),
	atTheCarrier("the rows of a statement are touched later", func(m *mishap) {
		rows := m.live(afternoon, "")[:400]
		m.update(rows, m.nextStatus, m.within(afternoon, 0))
		m.touch(rows[:40], m.within(afternoon+aMinute, 2*anHour))
	}),
	atTheCarrier("a query exports a wrong status", func(m *mishap) {
		m.query(afternoon, func(r *companytest.Row, _ time.Time) { relabel(r, "LINEHAUL", "OUT_FOR_DELIVERY") })
	}),
	atTheCarrier("a query exports a wrong status and its own time", func(m *mishap) {
		m.query(afternoon, func(r *companytest.Row, now time.Time) {
			relabel(r, "LINEHAUL", "OUT_FOR_DELIVERY")
			r.UpdatedAt = now.Add(-2 * aMinute)
		})
	}),
	atTheCarrier("test orders are imported", func(m *mishap) { m.addOrders(300, m.within(afternoon, 2*aMinute)) }),
	atTheCarrier("a staging copy", func(m *mishap) { m.stagingCopy(-24*anHour, afternoon) }),
	{
		name: "a staging copy after a weekend", business: carrier.on(time.Monday), from: 4 * anHour, until: 7 * anHour,
		happen: func(m *mishap) { m.stagingCopy(-4*24*anHour, 4*anHour) },
	},
	{
		name: "a statement changes under 5% of the live parcels", business: carrier, from: 14 * anHour, until: 16 * anHour,
		happen:  func(m *mishap) { m.update(m.live(afternoon, "")[:35], to("VOIDED"), m.within(afternoon, 0)) },
		mayCopy: 35,
	},
	atDinner("a statement in the rush", func(m *mishap) {
		m.update(m.live(dinner, ""), to("CANCELLED_BY_GUEST"), m.within(dinner, 0))
	}),
	atDinner("a script in the rush", func(m *mishap) {
		m.update(m.live(dinner, ""), to("CANCELLED_BY_GUEST"), m.within(dinner, 3*aMinute))
	}),
	atDinner("a query swaps two statuses", func(m *mishap) {
		m.query(dinner, func(r *companytest.Row, _ time.Time) {
			if !relabel(r, "COOKING", "WITH_RIDER") {
				relabel(r, "WITH_RIDER", "COOKING")
			}
		})
	}),
}

var lossCases = []jobCase{
	lossOf("20 minutes of the rush", takeaway, dinner, 20*aMinute),
	{
		name: "20 minutes of a larger rush", business: chain, from: 19 * anHour, until: 21 * anHour,
		happen: func(m *mishap) { m.loseFrom(dinner, 20*aMinute) }, mayNeedAPerson: true,
	},
	lossOf("5 minutes of the rush", chain, dinner, 5*aMinute),
	lossOf("20 minutes at closing time", chain, 23*anHour, 20*aMinute),
	lossOf("20 minutes beside a week of refunds", takeaway.with(companytest.Habits{Refunds: 0.01}), dinner, 20*aMinute),
	lossOf("20 minutes beside a week of deleted rows", takeaway.with(companytest.Habits{Deleted: 0.015}), dinner, 20*aMinute),
	lossOf("20 minutes of the carrier's morning", carrier, 8*anHour+4*aMinute, 20*aMinute),
	lossOf("20 minutes after a weekend", carrier.on(time.Monday), 8*anHour+4*aMinute, 20*aMinute),
	{name: "a steady loss of meals", business: chain.losing(0.005), from: 10 * anHour, until: 21 * anHour, happen: func(*mishap) {}},
	{name: "a steady loss of a tenth", business: takeaway.losing(0.1), from: 10 * anHour, until: 21 * anHour, happen: func(*mishap) {}},
	{name: "a steady loss of scans", business: carrier.losing(0.005), from: 6 * anHour, until: 12 * anHour, happen: func(*mishap) {}},
	{
		name: "a nightly statement, and 20 minutes of the rush", business: takeaway.with(companytest.Habits{Unpaid: 0.05}),
		from: 2*anHour + 45*aMinute, until: 22 * anHour,
		happen: func(m *mishap) { m.loseFrom(dinner, 20*aMinute) },
		mayWait: func(m *mishap, lost companytest.Step) bool {
			return lost.At.Equal(m.at(companytest.NightlyStatement))
		},
	},
	{
		name: "20 minutes with two lockers, and 20 minutes later on", business: carrier.with(companytest.Habits{Lockers: 0.2}),
		from: 7*anHour + 45*aMinute, until: 14 * anHour,
		happen: func(m *mishap) {
			m.loseFrom(7*anHour+55*aMinute, 20*aMinute)
			m.loseFrom(12*anHour+20*aMinute, 20*aMinute)
		},
		mayWait: func(m *mishap, lost companytest.Step) bool {
			isNear := lost.At.Sub(m.at(8*anHour)).Abs() <= 30*aMinute
			return isNear && lost.Status == "DELIVERED" || m.sharesTime(lost, "DELIVERED")
		},
	},
	{
		name: "10 minutes with a truck's scan, and 20 minutes later on", business: carrier.with(companytest.Habits{Trucks: 1}),
		from: 15*anHour + 45*aMinute, until: 19*anHour + 45*aMinute,
		happen: func(m *mishap) {
			m.loseFrom(15*anHour+56*aMinute, 10*aMinute)
			m.loseFrom(18*anHour+4*aMinute, 20*aMinute)
		},
		mayWait: func(m *mishap, lost companytest.Step) bool {
			// Single parcels reach the depot right after the truck, and so may continue its scan.
			isDuringScan := !lost.At.Before(m.at(16*anHour)) && lost.At.Before(m.at(16*anHour+6*aMinute))
			return isDuringScan || lost.Status == "AT_DEPOT" || m.sharesTime(lost, "AT_DEPOT")
		},
	},
	{
		name: "20 minutes, whose rows an update then touches", business: carrier, from: 8 * anHour, until: 11 * anHour,
		happen: func(m *mishap) {
			m.loseFrom(8*anHour+4*aMinute, 20*aMinute)
			m.touch(m.live(8*anHour+26*aMinute, "OUT_FOR_DELIVERY"), m.within(8*anHour+26*aMinute, 0))
		},
		mayWait: func(_ *mishap, lost companytest.Step) bool { return lost.Status == "OUT_FOR_DELIVERY" },
	},
	{
		name: "a statement within 20 minutes of the rush", business: chain, from: 19 * anHour, until: 22 * anHour,
		happen: func(m *mishap) {
			m.loseFrom(dinner, 20*aMinute)
			m.update(m.live(dinner+5*aMinute, "")[:60], to("CANCELLED_BY_GUEST"), m.within(dinner+5*aMinute, 0))
		},
		mayCopy: underTen, mayNeedAPerson: true,
	},
}

func atTheCarrier(name string, mistake func(*mishap)) jobCase {
	return jobCase{name: name, business: carrier, from: 14 * anHour, until: 17 * anHour, happen: mistake}
}

// underTen is what remains of a batch of meals within an hour, because real steps overwrite the rows.
const underTen = 9

func atDinner(name string, mistake func(*mishap)) jobCase {
	return jobCase{name: name, business: chain, from: 19 * anHour, until: 21 * anHour, happen: mistake, mayCopy: underTen}
}

func lossOf(name string, b business, start, length time.Duration) jobCase {
	from := start.Truncate(jobInterval)
	return jobCase{name: name, business: b, from: from, until: from + 2*anHour, happen: func(m *mishap) { m.loseFrom(start, length) }}
}

// sharesTime reports whether several rows have the time of a step, and one of them has a status.
func (m *mishap) sharesTime(lost companytest.Step, status string) bool {
	rows := m.Database(lost.At).Where(func(r companytest.Row) bool { return r.UpdatedAt.Equal(lost.At) })
	return len(rows) > 1 && rows.Counts()[status] > 0
}

// live returns the live rows of a status, or all of them, in a random order.
func (m *mishap) live(timeOfDay time.Duration, status string) companytest.Table {
	rows := m.Database(m.at(timeOfDay)).Live()
	return m.shuffled(rows.Where(func(r companytest.Row) bool { return status == "" || r.Status == status }))
}

func (m *mishap) shuffled(rows companytest.Table) companytest.Table {
	m.random.Shuffle(len(rows), func(a, b int) { rows[a], rows[b] = rows[b], rows[a] })
	return rows
}

// timetable returns the time at which row i of n is updated.
type timetable func(i, n int) time.Time

func (m *mishap) within(start, length time.Duration) timetable {
	return func(i, n int) time.Time {
		return m.at(start + length*time.Duration(i)/time.Duration(n)).Truncate(time.Second)
	}
}

func to(status string) func(string) string { return func(string) string { return status } }

func (m *mishap) nextStatus(status string) string {
	if status == "OUT_FOR_DELIVERY" || status == "CARD_LEFT" {
		return m.Terminal[0]
	}
	return m.Live[slices.Index(m.Live, status)+1]
}

// update sets a status without events. The delivery's next real step overwrites the row.
func (m *mishap) update(rows companytest.Table, status func(from string) string, when timetable) {
	steps := map[string]companytest.Step{}
	for i, r := range rows {
		steps[r.ID] = companytest.Step{Status: status(r.Status), At: when(i, len(rows))}
	}
	m.faults = append(m.faults, func(r *companytest.Row, now time.Time) {
		step, found := steps[r.ID]
		if !found || step.At.After(now) || r.Since.After(step.At) || !r.ClosedAt.IsZero() {
			return
		}
		r.Status = step.Status
		if step.At.After(r.UpdatedAt) {
			r.UpdatedAt = step.At
		}
	})
}

// touch changes only the time of some rows.
func (m *mishap) touch(rows companytest.Table, when timetable) {
	times := map[string]time.Time{}
	for i, r := range rows {
		times[r.ID] = when(i, len(rows))
	}
	m.faults = append(m.faults, func(r *companytest.Row, now time.Time) {
		if times[r.ID].After(r.UpdatedAt) && !times[r.ID].After(now) {
			r.UpdatedAt = times[r.ID]
		}
	})
}

// query changes each row from a time of day on.
func (m *mishap) query(from time.Duration, change func(r *companytest.Row, now time.Time)) {
	m.faults = append(m.faults, func(r *companytest.Row, now time.Time) {
		if !now.Before(m.at(from)) {
			change(r, now)
		}
	})
}

func relabel(r *companytest.Row, from, to string) bool {
	if r.Status != from {
		return false
	}
	r.Status = to
	return true
}

func (m *mishap) addOrders(n int, when timetable) {
	for i := range n {
		d := &companytest.Delivery{ID: fmt.Sprint("TEST-", i)}
		m.added = append(m.added, companytest.Row{Delivery: d, Status: m.Live[0], UpdatedAt: when(i, n)})
	}
}

// stagingCopy points the job at a database that lacks the orders since a time, and has a few test orders.
func (m *mishap) stagingCopy(copied, from time.Duration) {
	m.query(from, func(r *companytest.Row, _ time.Time) {
		if r.Steps[0].At.After(m.at(copied)) {
			r.Status = ""
		}
	})
	m.addOrders(6, m.within(from, 90*aMinute))
}
