package processors

import (
	"cmp"
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/base/intern"
	"deliverystat/internal/domain/closings"
)

// tally holds the counts of one partition by scope. Each transition changes them by −1 and +1,
// so they are always known without reading rows.
type tally struct {
	settings *Settings
	scopes   *intern.Table[scopeTally]
	all      intern.ID   // of AllScope
	changed  []intern.ID // scopes, since the last flush
	held     int64       // rows; see maxHeld

	sets    *intern.Table[setUse]
	emptied []scopeSet // since the last flush
	name    []byte     // buffer for the name of a scope

	layout *closings.Layout
	stream *StreamTime // of the partition
	first  int64       // the first bucket of the window at the last flush
}

// scopeTally holds the counts of one scope.
type scopeTally struct {
	counts  sparseCounts
	buckets *closings.Buckets // the closed rows within the window; nil before the first
	changed bool
}

func newTally(s *Settings, stream *StreamTime) *tally {
	t := &tally{settings: s, scopes: intern.New[scopeTally](), sets: intern.New[setUse]()}
	t.layout, t.stream = closings.NewLayout(s.Lifecycle, s.Lateness, s.TerminalSkew), stream
	t.all = t.scopes.Add(AllScope)
	return t
}

// add adds n to the counts of a delivery's status, in all its scopes.
func (t *tally) add(d *delivery, n int32) {
	if d.Removed {
		return
	}
	if d.held {
		t.held += int64(n)
	}
	scopes := t.scopesOf(make([]intern.ID, 0, 1+codecs.NumAttributes), d.scopes)
	for _, id := range scopes {
		t.touch(id).counts.add(d.Status, d.Closed, n)
	}
	t.use(d.scopes, n)
	// An evicted delivery needs no ClosedAt: its bucket has left the window before.
	if d.ClosedAt != codecs.None {
		t.addToBucket(scopes, d, int64(n))
	}
}

func (t *tally) touch(id intern.ID) *scopeTally {
	sc := t.scopes.Value(id)
	if !sc.changed {
		sc.changed = true
		t.changed = append(t.changed, id)
	}
	return sc
}

// addToBucket counts a closed delivery in the time bucket of its closing, if that is within the window.
func (t *tally) addToBucket(scopes []intern.ID, d *delivery, n int64) {
	bucket, first := t.layout.Bucket(d.ClosedAt), t.layout.First(t.stream.Clock)
	if bucket < first {
		return
	}
	for _, id := range scopes {
		sc := t.scopes.Value(id)
		if sc.buckets == nil {
			sc.buckets = new(closings.Buckets)
		}
		sc.buckets.Trim(first) // a Replay never flushes
		sc.buckets.Add(bucket, d.Status, n)
	}
}

// trim drops the buckets that have left the window since the last flush.
func (t *tally) trim() {
	if first := t.layout.First(t.stream.Clock); first != t.first {
		t.first = first
		for id := range t.scopes.All() {
			if buckets := t.scopes.Value(id).buckets; buckets != nil && buckets.Trim(first) {
				t.touch(id)
			}
		}
	}
}

// withoutBuckets returns the scopes that count deliveries by status.
func withoutBuckets(scopes []codecs.ScopeCounts) []codecs.ScopeCounts {
	return slices.DeleteFunc(slices.Clone(scopes), func(sc codecs.ScopeCounts) bool { return closings.Reserved(sc.Scope) })
}

// flush returns the counts of all scopes if full, or else of those that have changed since the last
// flush. It removes empty scopes. A changed scope that is empty now is returned without counts.
func (t *tally) flush(full bool) []codecs.ScopeCounts {
	t.trim()
	all := make([]codecs.ScopeCounts, 0, len(t.changed))
	if full {
		all = append(make([]codecs.ScopeCounts, 0, 2*t.scopes.Len()), t.layout.Marker())
		for id := range t.scopes.All() {
			if !t.empty(id) {
				all = t.appendScope(all, id, true)
			}
		}
	}
	for _, id := range t.changed {
		t.scopes.Value(id).changed = false
		if !full {
			all = t.appendScope(all, id, false)
		}
		if t.empty(id) {
			t.scopes.Remove(id)
		}
	}
	t.changed = t.changed[:0]
	t.removeEmptySets()
	return all
}

func (t *tally) empty(id intern.ID) bool { return id != t.all && len(t.scopes.Value(id).counts) == 0 }

// appendScope appends the counts and the buckets of a scope.
func (t *tally) appendScope(all []codecs.ScopeCounts, id intern.ID, full bool) []codecs.ScopeCounts {
	name, sc := t.scopes.Key(id), t.scopes.Value(id)
	if all = append(all, t.countsOf(name, sc)); sc.buckets != nil {
		all = sc.buckets.Cut(all, name, full)
	}
	return all
}

// countsOf returns the counts of sc, ordered by the rank of the status.
func (t *tally) countsOf(name string, sc *scopeTally) codecs.ScopeCounts {
	counts := codecs.ScopeCounts{Scope: name, Counts: slices.Grow([]codecs.StatusCount(nil), len(sc.counts))}
	for _, c := range sc.counts {
		counts.Counts = append(counts.Counts, codecs.StatusCount{
			Status: t.settings.Lifecycle.Name(c.status), Live: int64(c.live), Closed: int64(c.closed),
		})
	}
	return counts
}

// SplitTally splits t into parts of at most limit bytes, unless a single scope is larger. It sorts
// scopes and statuses by name.
func SplitTally(t *codecs.Tally, limit int) []*codecs.Tally {
	slices.SortFunc(t.Scopes, func(a, b codecs.ScopeCounts) int { return cmp.Compare(a.Scope, b.Scope) })
	for _, sc := range t.Scopes {
		slices.SortFunc(sc.Counts, func(a, b codecs.StatusCount) int { return cmp.Compare(a.Status, b.Status) })
	}
	rest := 256 // the size of a tally without its scopes; limit leaves room for a few more entries
	if len(t.Activity)+len(t.Rejected)+len(t.Incidents)+len(t.Consumed) > 8 {
		head := *t
		head.Scopes = nil
		rest += len(codecs.AppendTally(nil, &head))
	}
	var parts []*codecs.Tally
	size, from := rest, 0
	end := func(to int) {
		part := *t
		part.Scopes = t.Scopes[from:to:to]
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
func scopeBytes(sc codecs.ScopeCounts) int {
	n := 16 + len(sc.Scope)
	for _, c := range sc.Counts {
		n += 32 + len(c.Status)
	}
	return n
}
