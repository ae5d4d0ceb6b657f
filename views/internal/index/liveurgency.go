package index

import "deliverystat/model"

// urgency returns the sort key of a row that needs attention.
func (f *liveFilter) urgency(n uint32) int64 {
	promise := f.judge.punctuality(n)
	if promise == model.NotJudged {
		return AttentionKey(f.q.Order, true, promise, f.judge.stuckAt(n), f.q.Now)
	}
	return AttentionKey(f.q.Order, promise == model.AtRisk && f.judge.stuck(n), promise, f.rows.plan(n).promise, f.q.Now)
}

// scanUrgent is lookUp for all rows that need attention, by urgency or priority. In an outage that is nearly every row, so it
// avoids two costs, which BenchmarkAttention shows.
//
// Rows are roughly in the order of arrival, in which each would displace an earlier one from the page. So a sample fills
// the page first. And the time at which a row became stuck is slow to compute, so a second judge rules out those
// that were stuck too early to be on the page.
func (f *liveFilter) scanUrgent(first *firstRows, counts []int64) {
	const sample = 64 // every so many rows
	var tooEarly *judge
	findTooEarly := func() {
		if tooEarly == nil && first.last != nil && first.last.time < snoozedLater {
			if from, some := stuckFrom(f.q.Order, first.last.time, f.q.Now); some {
				tooEarly = f.judge.stuckBy(from)
			}
		}
	}
	visit := func(n uint32) {
		r := &f.rows.rows[n]
		if r.text == 0 || !f.inScope(r) || !f.attributes.matches(n) {
			return
		}
		onlyIfStuck := f.judge.punctuality(n) == model.NotJudged
		if onlyIfStuck && !f.judge.stuck(n) || f.q.ClaimedBy != nil && f.claimedBy(n) != *f.q.ClaimedBy {
			return
		}
		counts[r.status]++
		if !onlyIfStuck || tooEarly == nil || !tooEarly.stuck(n) {
			first.add(f, n)
		}
	}
	findTooEarly()
	for n := 0; n < len(f.rows.rows); n += sample {
		visit(uint32(n))
	}
	findTooEarly()
	f.rows.eachRow(f.groups, func(n uint32) {
		if n%sample != 0 {
			visit(n)
		}
	})
}
