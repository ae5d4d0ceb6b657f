package index

import "deliverystat/codecs"

// plan has the latest promise and the start of a live row, each 0 if there is none. Plans are not in
// the rows, so that a deployment without them needs no memory for them.
type plan struct{ promise, start int64 }

func (t *liveRows) plan(n uint32) plan {
	if int(n) < len(t.plans) {
		return t.plans[n]
	}
	return plan{}
}

// setPlan sets the plan of a row that entered its status at since.
func (t *liveRows) setPlan(n uint32, times codecs.ScheduleTimes, since int64) {
	next := plan{promise: times.PromisedBy}
	if times.StartsAt > since { // an earlier start defers nothing
		next.start = times.StartsAt
		t.deferred++
	}
	was := t.plan(n)
	if was.start != 0 {
		t.deferred--
	}
	if next == was {
		return
	}
	if int(n) >= len(t.plans) {
		t.plans = append(t.plans, make([]plan, cap(t.rows)-len(t.plans))...)
	}
	t.plans[n], t.promised = next, t.promised || next.promise != 0
}

// waitingSince returns when a row entered its status, or its start if that is later.
func (t *liveRows) waitingSince(n uint32) int64 { return max(t.rows[n].since, t.plan(n).start) }

// HasPromises reports whether an indexed delivery has had a promise.
func (l *Locked) HasPromises() bool {
	for _, p := range l.partitions {
		if p.rows.promised {
			return true
		}
	}
	return false
}
