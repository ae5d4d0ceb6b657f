package processors

import (
	"cmp"
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/internal/intern"
	"deliverystat/model"
)

// tally holds the counts of one partition by scope. Each transition changes them by −1 and +1,
// so they are always known without reading rows.
type tally struct {
	settings *counting.Settings
	scopes   *scopeTable
	all      intern.ID     // of model.AllScope
	changed  []*scopeTally // since the last flush

	dimensions []model.Dimension // see finestFirst
	sets       *intern.Table[setUse]
	emptied    []intern.ID // since the last flush
	name       []byte      // buffer for the name of a scope

	layout *closings.Layout
	stream *counting.StreamTime // of the partition
	first  int64                // the first bucket of the window at the last flush
}

// scopeTally holds the counts of one scope.
type scopeTally struct {
	counts  sparseCounts
	buckets closings.Buckets // the closed rows within the window
	id      intern.ID
	changed bool
}

func newTally(s *counting.Settings, stream *counting.StreamTime) *tally {
	t := &tally{settings: s, scopes: newScopeTable(), dimensions: finestFirst(s.Dimensions), sets: intern.New[setUse]()}
	t.layout, t.stream = closings.NewLayout(s.Lifecycle, s.Lateness, s.TerminalSkew), stream
	t.all = t.scopes.Add(model.AllScope)
	return t
}

// add adds n to the counts of a delivery's status, in all its scopes.
func (t *tally) add(d *delivery, n int32) {
	if d.Removed {
		return
	}
	scopes := t.scopesOf(append(make([]intern.ID, 0, 1+model.NumDimensions), t.all), d.scopes)
	for _, id := range scopes {
		t.touch(id).counts.add(d.Status, d.Closed, n)
	}
	t.use(d.scopes.others(), n)
	// An evicted delivery needs no ClosedAt: its bucket has left the window before.
	if d.ClosedAt != model.None {
		t.addToBucket(scopes, d, int64(n))
	}
}

// markChanged includes the scopes of a delivery that is not counted in the next flush.
func (t *tally) markChanged(d delivery) {
	d.scopes = t.setOf(&d, 0)
	t.add(&d, +1)
	t.add(&d, -1)
}

// live returns the number of live deliveries.
func (t *tally) live() (n int64) {
	for _, c := range t.scopes.peek(t.all).counts {
		n += int64(c.live)
	}
	return n
}

func (t *tally) touch(id intern.ID) *scopeTally {
	sc := t.scopes.unpack(id)
	if !sc.changed {
		sc.changed = true
		t.changed = append(t.changed, sc)
	}
	return sc
}

// addToBucket counts a closed delivery in the time bucket of its closing, if that is within the window.
func (t *tally) addToBucket(scopes []intern.ID, d *delivery, n int64) {
	bucket, first := t.layout.Bucket(d.ClosedAt), t.layout.First(t.stream.Time)
	if bucket < first {
		return
	}
	for _, id := range scopes {
		sc := t.touch(id)
		sc.buckets.Trim(first) // a Replay never flushes
		sc.buckets.Add(bucket, d.Status, n)
	}
}

// trim drops the buckets that have left the window since the last flush.
func (t *tally) trim() {
	if first := t.layout.First(t.stream.Time); first != t.first {
		t.first = first
		for id := range t.scopes.All() {
			if t.scopes.hasBucketBefore(id, first) {
				t.touch(id).buckets.Trim(first)
			}
		}
	}
}

// withoutBuckets returns the scopes that count deliveries by status.
func withoutBuckets(scopes []model.ScopeCounts) []model.ScopeCounts {
	return slices.DeleteFunc(slices.Clone(scopes), func(sc model.ScopeCounts) bool { return closings.Reserved(sc.Scope) })
}

// flush returns the counts of all scopes if full, or else of those that have changed since the last
// flush. It removes empty scopes. A changed scope that is empty now is returned without counts.
func (t *tally) flush(full bool) []model.ScopeCounts {
	t.trim()
	all := make([]model.ScopeCounts, 0, len(t.changed))
	if full {
		all = append(make([]model.ScopeCounts, 0, 2*t.scopes.Len()), t.layout.Marker())
		for id := range t.scopes.All() {
			if sc := t.scopes.peek(id); id == t.all || len(sc.counts) > 0 {
				all = t.appendScope(all, t.scopes.Key(id), sc, true)
			}
		}
	}
	for _, sc := range t.changed {
		if sc.changed = false; !full {
			all = t.appendScope(all, t.scopes.Key(sc.id), sc, false)
		}
		if sc.id != t.all {
			t.scopes.compact(sc)
		}
	}
	t.changed = nil
	t.removeEmptySets()
	return all
}

// appendScope appends the counts and the buckets of a scope.
func (t *tally) appendScope(all []model.ScopeCounts, name string, sc *scopeTally, full bool) []model.ScopeCounts {
	return sc.buckets.Cut(append(all, t.countsOf(name, sc)), name, full)
}

// countsOf returns the counts of sc, ordered by the rank of the status.
func (t *tally) countsOf(name string, sc *scopeTally) model.ScopeCounts {
	counts := model.ScopeCounts{Scope: name, Counts: slices.Grow([]model.StatusCount(nil), len(sc.counts))}
	for _, c := range sc.counts {
		counts.Counts = append(counts.Counts, model.StatusCount{
			Status: t.settings.Lifecycle.Name(c.status), Live: int64(c.live), Closed: int64(c.closed),
		})
	}
	return counts
}

// SplitTally splits t into parts of at most limit bytes, unless a single scope is larger. It sorts
// scopes and statuses by name.
func SplitTally(t *model.Tally, limit int) []*model.Tally {
	slices.SortFunc(t.Scopes, func(a, b model.ScopeCounts) int { return cmp.Compare(a.Scope, b.Scope) })
	for _, sc := range t.Scopes {
		slices.SortFunc(sc.Counts, func(a, b model.StatusCount) int { return cmp.Compare(a.Status, b.Status) })
	}
	rest := 256 // the size of a tally without its scopes; limit leaves room for a few more entries
	if len(t.Activity)+len(t.Rejected)+len(t.Incidents)+len(t.Consumed) > 8 || len(t.Unknown)+len(t.LastEvents.Minutes)+len(t.RejectedStatuses)+len(t.Overruled) > 0 {
		head := *t
		head.Scopes = nil
		rest += len(stored.AppendTally(nil, &head))
	}
	var parts []*model.Tally
	size, from := rest, 0
	end := func(to int) {
		part := *t
		if part.Scopes = t.Scopes[from:to:to]; from > 0 {
			part.Activity = nil // it may be large, and only that of the first part is read
		}
		parts = append(parts, &part)
		size, from = rest, to
	}
	for i, sc := range t.Scopes {
		n := scopeBytes(sc)
		if i > from && size+n > limit {
			end(i)
		}
		size += n
	}
	end(len(t.Scopes))
	for i, part := range parts {
		part.Part, part.Parts = int32(i), int32(len(parts))
	}
	return parts
}

// scopeBytes returns the maximum size of a scope in a tally record: tags, lengths, and two counts
// of up to ten bytes for each status.
func scopeBytes(sc model.ScopeCounts) int {
	n := 16 + len(sc.Scope)
	for _, c := range sc.Counts {
		n += 32 + len(c.Status)
	}
	return n
}
