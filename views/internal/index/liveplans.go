package index

import (
	"cmp"
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
)

// plan has the optional times of a live row, each 0 if there is none. Plans are not in
// the rows, so that a deployment without them needs no memory for them.
type plan struct {
	promise, start int64
	silent         int64 // when its silence began, if a correction has made it active later
}

func (t *liveRows) plan(n uint32) plan {
	if int(n) < len(t.plans) {
		return t.plans[n]
	}
	return plan{}
}

// planOf returns the plan of a row that r indexes.
func planOf(row *model.Row, r *liveRow) plan {
	times := row.Schedule.Times()
	p := plan{promise: times.PromisedBy}
	if times.StartsAt > r.since { // an earlier start defers nothing
		p.start = times.StartsAt
	}
	if silent := max(counting.LastEventAt(row), times.StartsAt); silent != r.active {
		p.silent = silent
	}
	return p
}

func (t *liveRows) setPlan(n uint32, next plan) {
	if next.start != 0 {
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

// silentSince returns the time of a row's last event, or its start if that is later.
func (t *liveRows) silentSince(n uint32) int64 { return cmp.Or(t.plan(n).silent, t.rows[n].active) }

// HasPromises reports whether an indexed delivery has had a promise.
func (l *Locked) HasPromises() bool {
	return slices.ContainsFunc(l.partitions, func(p *partitionIndex) bool { return p.rows.promised })
}
