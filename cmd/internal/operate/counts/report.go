package counts

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/deployment"
	"deliverystat/model"
)

// report is the output of --output=json. Its members have the names and the meaning that they have in the API.
type report struct {
	tally

	Groups      []group    `json:"groups,omitzero"`
	ClosedSince *time.Time `json:"closed_since"`
	deployment.Doubts

	statuses statuses
}

// tally has the counts of some deliveries, by status.
type tally struct {
	Counts map[string]int64 `json:"counts"`
	Live   int64            `json:"live"`
	Closed map[string]int64 `json:"closed"`
}

func (t *tally) allClosed() (n int64) {
	for _, count := range t.Closed {
		n += count
	}
	return n
}

// group has the counts of one value of a dimension.
type group struct {
	tally

	dimension, value string
}

// MarshalJSON names the member with the value after the dimension.
func (g group) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{g.dimension: g.value, "counts": g.Counts, "live": g.Live, "closed": g.Closed})
}

// statuses has the names of the statuses, in the order in which they are printed.
type statuses struct{ live, closed []string }

// statusesOf returns the statuses of a lifecycle, which may be nil, and any others that have deliveries.
func statusesOf(lifecycle *model.Lifecycle, all model.ScopeCounts) (s statuses) {
	for i := 0; lifecycle != nil && i < lifecycle.Len(); i++ {
		if status := model.Status(i); lifecycle.Terminal(status) {
			s.closed = append(s.closed, lifecycle.Name(status))
		} else {
			s.live = append(s.live, lifecycle.Name(status))
		}
	}
	for _, c := range all.Counts {
		if c.Live != 0 && !slices.Contains(s.live, c.Status) {
			s.live = append(s.live, c.Status)
		}
		if c.Closed != 0 && !slices.Contains(s.closed, c.Status) {
			s.closed = append(s.closed, c.Status)
		}
	}
	return s
}

// tally returns the counts of a scope, with 0 for each status that it lacks.
func (s statuses) tally(scope model.ScopeCounts) tally {
	t := tally{Counts: map[string]int64{}, Closed: map[string]int64{}}
	for _, name := range s.live {
		t.Counts[name] = 0
	}
	for _, name := range s.closed {
		t.Closed[name] = 0
	}
	for _, c := range scope.Counts {
		t.Live += c.Live
		if c.Live != 0 {
			t.Counts[c.Status] = c.Live
		}
		if c.Closed != 0 {
			t.Closed[c.Status] = c.Closed
		}
	}
	return t
}

// newReport selects from counts as the flags --by and --where do. The largest groups come first.
func newReport(counts *model.Counts, lifecycle *model.Lifecycle, by, where string) *report {
	r := &report{statuses: statusesOf(lifecycle, counts.All)}
	selected := counts.All
	if where != "" {
		var found bool
		selected, found = counts.Group(where)
		if !found {
			dimension, _, _ := strings.Cut(where, "=")
			r.Notes = append(r.Notes, "no live or recently closed delivery has "+where+"; the case matters, and --by="+dimension+" lists the values")
		}
	}
	r.tally = r.statuses.tally(selected)
	if by != "" {
		r.Groups = []group{}
		for scope := range counts.GroupsOf(by) {
			r.Groups = append(r.Groups, group{r.statuses.tally(scope), by, strings.TrimPrefix(scope.Scope, by+"=")})
		}
		slices.SortStableFunc(r.Groups, func(a, b group) int { return cmp.Compare(b.Live, a.Live) })
	}
	if counts.Window != nil && counts.Window.Since != model.None {
		r.ClosedSince = new(time.Unix(0, counts.Window.Since).UTC())
	}
	return r
}

// differsFrom reports whether a count or a reason for doubt has changed. The age and the position do not matter.
func (r *report) differsFrom(earlier *report) bool {
	essence := func(r *report) []any {
		return []any{r.tally, r.Groups, r.Warnings, r.Notes, r.AsOf.Behind, r.AsOf.Rejected}
	}
	return !reflect.DeepEqual(essence(r), essence(earlier))
}
