package processors

import (
	"cmp"
	"slices"
	"strings"

	"deliverystat/codecs"
	"deliverystat/internal/domain/closings"
)

// AllScope is the scope of all deliveries.
const AllScope = ""

// DimensionScope returns the scope of the deliveries with a value in a dimension. The value ""
// stands for deliveries without one.
func DimensionScope(dimension codecs.Attribute, value string) string {
	return dimension.String() + "=" + value
}

// Scopes returns the scopes in which a row is counted: AllScope, and one per dimension.
func (s *Settings) Scopes(row *codecs.Row) []string {
	scopes := make([]string, 0, 1+len(s.Dimensions))
	scopes = append(scopes, AllScope)
	for _, d := range s.Dimensions {
		scopes = append(scopes, DimensionScope(d, row.Attributes[d].Value))
	}
	return scopes
}

// tally holds the counts of one partition by scope. Each transition changes them by −1 and +1,
// so they are always known without reading rows.
type tally struct {
	settings *Settings
	scopes   map[string]*scopeTally
	sets     map[[codecs.NumAttributes]string]*scopeSet
	changed  []*scopeTally // since the last flush
	held     int64         // rows; see maxHeld

	layout *closings.Layout
	stream *StreamTime // of the partition
	first  int64       // the first bucket of the window at the last flush
}

// scopeTally holds the counts of one scope.
type scopeTally struct {
	scope   string
	live    []int64 // by status
	closed  []int64
	rows    int64 // sum of both
	changed bool
	buckets closings.Buckets // the closed rows within the window
}

// scopeSet holds the scopes for one combination of dimension values. All rows with these values
// share it.
type scopeSet struct {
	values [codecs.NumAttributes]string // "" for attributes that are not dimensions
	scopes []*scopeTally
	rows   int64
}

func newTally(s *Settings, stream *StreamTime) *tally {
	t := &tally{settings: s, scopes: map[string]*scopeTally{}, sets: map[[codecs.NumAttributes]string]*scopeSet{}}
	t.layout, t.stream = closings.NewLayout(s.Lifecycle, s.Lateness, s.TerminalSkew), stream
	t.scope(AllScope)
	return t
}

// setOf returns the scopes of a delivery, or nil if it was removed. near is the set that it had before. That is
// checked first, because attributes rarely change.
func (t *tally) setOf(of *delivery, near *scopeSet) *scopeSet {
	if of.Removed {
		return nil
	}
	row := of.row
	if near != nil && t.matches(near, row) {
		return near
	}
	var values [codecs.NumAttributes]string
	for _, d := range t.settings.Dimensions {
		values[d] = row.Attributes[d].Value
	}
	set := t.sets[values]
	if set == nil {
		for a := range values {
			values[a] = strings.Clone(values[a]) // the old string shares the memory of a record or row
		}
		set = &scopeSet{values: values}
		for _, scope := range t.settings.Scopes(row) {
			set.scopes = append(set.scopes, t.scope(scope))
		}
		t.sets[values] = set
	}
	return set
}

func (t *tally) matches(set *scopeSet, row *codecs.Row) bool {
	for _, d := range t.settings.Dimensions {
		if set.values[d] != row.Attributes[d].Value {
			return false
		}
	}
	return true
}

func (t *tally) scope(name string) *scopeTally {
	sc := t.scopes[name]
	if sc == nil {
		n := t.settings.Lifecycle.Len()
		counts := make([]int64, 2*n)
		sc = &scopeTally{scope: name, live: counts[:n:n], closed: counts[n:]}
		t.scopes[name] = sc
	}
	return sc
}

// add adds n to the counts of a delivery's status, in all its scopes.
func (t *tally) add(d *delivery, n int64) {
	if d.Removed {
		return
	}
	if d.held {
		t.held += n
	}
	set := d.scopes
	for _, sc := range set.scopes {
		if d.Closed {
			sc.closed[d.Status] += n
		} else {
			sc.live[d.Status] += n
		}
		sc.rows += n
		t.touch(sc)
	}
	set.rows += n
	if set.rows == 0 {
		delete(t.sets, set.values)
	} else if set.rows == n {
		t.sets[set.values] = set
	}
	// An evicted delivery needs no ClosedAt: its bucket has left the window before.
	if d.ClosedAt != codecs.None {
		t.addToBucket(d, n)
	}
}

func (t *tally) touch(sc *scopeTally) {
	if !sc.changed {
		sc.changed = true
		t.changed = append(t.changed, sc)
	}
}

// addToBucket counts a closed delivery in the time bucket of its closing, if that is within the window.
func (t *tally) addToBucket(d *delivery, n int64) {
	bucket, first := t.layout.Bucket(d.ClosedAt), t.layout.First(t.stream.Clock)
	if bucket < first {
		return
	}
	for _, sc := range d.scopes.scopes {
		sc.buckets.Trim(first) // a Replay never flushes
		sc.buckets.Add(bucket, d.Status, n)
	}
}

// trim drops the buckets that have left the window since the last flush.
func (t *tally) trim() {
	if first := t.layout.First(t.stream.Clock); first != t.first {
		t.first = first
		for _, sc := range t.scopes {
			if sc.buckets.Trim(first) {
				t.touch(sc)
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
		all = append(make([]codecs.ScopeCounts, 0, 2*len(t.scopes)), t.layout.Marker())
		for _, sc := range t.scopes {
			if sc.rows != 0 || sc.scope == AllScope {
				all = sc.buckets.Cut(append(all, t.countsOf(sc)), sc.scope, true)
			}
		}
	}
	for _, sc := range t.changed {
		sc.changed = false
		if !full {
			all = sc.buckets.Cut(append(all, t.countsOf(sc)), sc.scope, false)
		}
		if sc.rows == 0 && sc.scope != AllScope {
			delete(t.scopes, sc.scope)
		}
	}
	t.changed = t.changed[:0]
	return all
}

// countsOf returns the counts of sc, ordered by the rank of the status.
func (t *tally) countsOf(sc *scopeTally) codecs.ScopeCounts {
	counts := codecs.ScopeCounts{Scope: sc.scope}
	for status := range sc.live {
		if sc.live[status] != 0 || sc.closed[status] != 0 {
			counts.Counts = append(counts.Counts, codecs.StatusCount{
				Status: t.settings.Lifecycle.Name(codecs.Status(status)),
				Live:   sc.live[status],
				Closed: sc.closed[status],
			})
		}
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
