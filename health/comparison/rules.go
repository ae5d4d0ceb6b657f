package comparison

import (
	"slices"
	"time"
)

const (
	// A few lost events are usual, and would otherwise stand in every response and notification.
	minDifferences = 3
	perMilleOfLive = 1

	// A fault that affects each delivery only briefly never repeats a difference, but keeps a large share different.
	minLargeShare     = 10
	largeSharePercent = 5

	// calmRuns without a lasting difference show that the new ones are merely late, and no steady loss. With fewer runs,
	// the warning of a steady loss would return about daily or more often, as steadyloss_test.go simulates.
	calmRuns = 4

	// maxSample bounds a record to about 44 kB.
	maxSample = 1000
)

// Run is one run of reconcile --record.
type Run struct {
	Result
	// Keys has the differences, by cause. Two runs have the same key for a delivery that differs in the same way.
	Keys map[string][]uint32
	// Dated identifies the rows that a scheduled repair has left and whose times it does not doubt, the newest first. The
	// next run could not otherwise tell a lost step from a row of a batch that another update has touched.
	Dated []uint32
	// Contradicted has the IDs of the live deliveries that a row without a time contradicts, and then those of Keys.
	Contradicted []string
	// ContradictedLive has those of Contradicted that are live in the table.
	ContradictedLive []LiveDelivery
	// Stall is as in Record. If it is set, ComparedAt is the time of the newest row.
	Stall *Stall
	// Refused is the reason why a guard has refused the export, or "". Result then has only ComparedAt.
	Refused string
	// OtherIDs is as in Refusal.
	OtherIDs bool

	// Saved is when the export was saved, if ComparedAt is only the time of its newest row. On a quiet system, new exports repeat that time.
	Saved    time.Time
	Interval time.Duration
	Now      time.Time
}

// Threshold returns the number of differences from which the warning can hold.
func (r *Result) Threshold() int64 { return max(minDifferences, r.Live*perMilleOfLive/1000) }

// LargeShare reports whether so many deliveries differ that the feed or the export is faulty as a whole.
func (r *Result) LargeShare() bool { return isLargeShare(r.Differences(), r.Live) }

func isLargeShare(n, total int64) bool { return n >= minLargeShare && 100*n >= largeSharePercent*total }

// Next returns the record after a run. previous may be nil. It is returned as it is if it has a newer export than the run.
func Next(previous *Record, run *Run) *Record {
	if previous == nil {
		previous = &Record{RecordedAt: run.Now}
	}
	if run.queriedAt().Before(previous.ComparedAt) {
		return previous
	}
	next := *previous
	next.IntervalSeconds = int64(run.Interval / time.Second)
	next.Stall = run.Stall
	if run.Refused != "" {
		next.refuse(run)
		return &next
	}
	second := run.ComparedAt.After(previous.ComparedAt)
	// A stall shows only after some changes, so the previous run may have dated the same rows too late. Its verdict is
	// then replaced, although ComparedAt goes back. Only a verdict about newer rows is kept.
	switch {
	case run.Stall != nil && run.NewestRow.Before(previous.NewestRow):
		return &next
	case run.Stall != nil:
		next.RecordedAt = later(previous.RecordedAt, run.ComparedAt)
	case second, run.Saved.After(previous.RecordedAt):
		next.RecordedAt = run.Now
	}
	next.Result, next.Sample, next.Refusal = run.Result, run.sample(), nil
	next.Dated = slices.Sorted(slices.Values(run.Dated[:min(len(run.Dated), maxSample)]))
	next.Agreement = run.agreement()
	next.Contradictions = run.contradictions()
	// A large share may be a fault that goes on, and affects other deliveries in each run.
	if next.Agreement.settles(previous.Agreement) && !run.LargeShare() {
		next.CleanAt = later(next.CleanAt, previous.ComparedAt)
	}
	if run.Differences() == 0 && len(run.Contradicted) == 0 {
		next.CleanAt = later(next.CleanAt, run.ComparedAt)
		if run.Coverage >= CoversTimes {
			next.ProvedAt = later(next.ProvedAt, run.ComparedAt)
		}
	}
	switch {
	case run.Differences() < run.Threshold(), second && run.hasHealed(previous):
		next.Warning = nil
	case second:
		next.warnAbout(run.lasting(previous), run.calm(previous), run)
	}
	return &next
}

// hasHealed reports whether the differences of the warning have ended, whoever has ended them. Each run also finds some
// events that are merely late, which would keep the warning of a healed loss.
//
// The differences of a steady loss vary around the threshold, and each return of the warning voids its acknowledgment.
// So the ended differences must outnumber the present ones, or none may have lasted for calmRuns.
func (run *Run) hasHealed(previous *Record) bool {
	w, remaining := previous.Warning, run.remaining(previous)
	if w == nil || run.Suspect || run.LargeShare() || remaining >= run.Threshold() {
		return false
	}
	ended := sum(w.Lasting) - remaining
	switch {
	case len(w.Lasting) == 0: // refusals have raised the warning
		return true
	// The job repairs a steady loss in each run, so its repairs count only if differences of the warning have ended too.
	case min(run.Repaired, ended) >= run.Threshold() && ended+run.Repaired > run.Differences():
		return true
	case isLargeShare(2*run.Differences(), run.Live): // a fault that affects each delivery only briefly
		return false
	}
	return ended > run.Differences() || run.calm(previous) >= calmRuns
}

// remaining counts the deliveries that have differed in the previous run too.
func (run *Run) remaining(previous *Record) int64 {
	return max(sum(run.lasting(previous)), run.stillDiffering(previous))
}

// calm returns [Warning.Calm] after this run.
func (run *Run) calm(previous *Record) int {
	if previous.Warning == nil || run.remaining(previous) > 0 {
		return 0
	}
	return previous.Warning.Calm + 1
}

// stillDiffering counts the deliveries that have differed in the previous run too, in any way. A wrong delivery that
// advances has a new key. The result is 0 if the previous run could not list its deliveries.
func (run *Run) stillDiffering(previous *Record) (n int64) {
	if previous.Agreement == nil {
		return 0
	}
	timeless := max(0, len(run.Contradicted)-int(run.Differences()))
	for _, id := range run.Contradicted[timeless:] {
		if previous.Agreement.excepts(hashOf(id)) {
			n++
		}
	}
	return n
}

func (run *Run) queriedAt() time.Time {
	if run.Stall != nil {
		return run.Stall.QueriedAt
	}
	return run.ComparedAt
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// refuse records a refusal. Only the second in a row is a warning, because one export may have had a wrong session zone.
func (r *Record) refuse(run *Run) {
	again := r.Refusal != nil && run.ComparedAt.After(r.Refusal.ExportTime)
	if again && (r.Warning == nil || len(r.Warning.Lasting) > 0) {
		r.Warning = &Warning{Since: run.Now}
	}
	r.Refusal = &Refusal{run.ComparedAt, run.Refused, run.OtherIDs}
}

// warnAbout raises the warning if enough differences last. It raises the warning anew if those of a cause have more than doubled,
// so that an acknowledgment does not cover a new fault.
func (r *Record) warnAbout(lasting map[string]int64, calm int, run *Run) {
	raise := r.Warning == nil || len(r.Warning.Lasting) == 0
	for cause, n := range lasting {
		raise = raise || n >= 2*r.Warning.Lasting[cause]+run.Threshold()
	}
	switch {
	case raise && sum(lasting) >= run.Threshold():
		r.Warning = &Warning{Since: run.Now, Lasting: lasting}
	case r.Warning != nil: // what was repaired meanwhile must not cover a new fault either
		remaining := map[string]int64{}
		for cause, n := range r.Warning.Lasting {
			remaining[cause] = min(n, run.Causes[cause])
		}
		r.Warning = &Warning{Since: r.Warning.Since, Lasting: remaining, Calm: calm}
	}
}

// lasting counts the differences that the previous run confirms, by cause. Beyond the size of its sample, that is an estimate.
func (run *Run) lasting(previous *Record) map[string]int64 {
	if run.LargeShare() && previous.LargeShare() {
		return run.Causes
	}
	lasting := map[string]int64{}
	for cause, keys := range run.Keys {
		var repeated int64
		for _, key := range keys {
			_, found := slices.BinarySearch(previous.Sample, key)
			if found {
				repeated++
			}
		}
		if repeated > 0 {
			lasting[cause] = min(int64(len(keys)), repeated*previous.Differences()/int64(len(previous.Sample)))
		}
	}
	return lasting
}

func (run *Run) sample() []uint32 {
	var all []uint32
	for _, keys := range run.Keys {
		all = append(all, keys...)
	}
	slices.Sort(all)
	return slices.Clone(all[:min(len(all), maxSample)])
}

// Disproved returns what two successive records disprove: the faults of that coverage which happened before a time. One
// comparison is not enough, because it leaves the latest changes to the next. previous may be nil.
func Disproved(previous, next *Record) (coverage Coverage, before time.Time) {
	if previous == nil || !next.ComparedAt.After(previous.ComparedAt) || previous.Differences()+next.Differences() > 0 {
		return CoversLittle, time.Time{}
	}
	return min(previous.Coverage, next.Coverage), previous.ComparedAt
}

// Confirms reports whether the run before this one has found the difference with a key, in an older export. It is
// false for nil. If that run has found too many differences to list this key, the difference was among them if it is
// older than that export. since is when the difference has begun, or zero if that is unknown.
func (r *Record) Confirms(run *Run, key uint32, since time.Time) bool {
	if r == nil || r.Refusal != nil || !run.ComparedAt.After(r.ComparedAt) {
		return false
	}
	i, found := slices.BinarySearch(r.Sample, key)
	isBeyondSample := i == maxSample && r.Differences() > maxSample
	return found || isBeyondSample && !since.IsZero() && since.Before(r.ComparedAt)
}

// Dates reports whether the record lists a key of [Run.Dated]. It is false for nil.
func (r *Record) Dates(key uint32) bool {
	if r == nil {
		return false
	}
	_, found := slices.BinarySearch(r.Dated, key)
	return found
}
