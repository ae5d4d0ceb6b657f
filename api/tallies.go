package api

import (
	"strconv"

	"deliverystat/codecs"
)

// statusCount is one member of a counts object.
type statusCount struct {
	name  string
	count int64
}

// statusCounts is a JSON object that keeps its members in lifecycle order, which a map would lose.
type statusCounts []statusCount

// MarshalJSON implements json.Marshaler.
func (c statusCounts) MarshalJSON() ([]byte, error) {
	b := []byte{'{'}
	for i, s := range c {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, mustMarshal(s.name)...)
		b = strconv.AppendInt(append(b, ':'), s.count, 10)
	}
	return append(b, '}'), nil
}

// tallies is the JSON form of the counts of one scope.
type tallies struct {
	Counts statusCounts `json:"counts"`
	Live   int64        `json:"live"`
	Closed statusCounts `json:"closed"`
}

// talliesOf returns a count for every live and terminal status, including zeros. Statuses that the
// lifecycle lacks come last: a partition may still use an older lifecycle, and without them the counts
// would not add up to live.
func talliesOf(lifecycle *codecs.Lifecycle, scope codecs.ScopeCounts) tallies {
	var t tallies
	index := make([]int, lifecycle.Len()) // of each status within its object
	for i := range lifecycle.Len() {
		s := codecs.Status(i)
		object := &t.Counts
		if lifecycle.Terminal(s) {
			object = &t.Closed
		}
		index[i] = len(*object)
		*object = append(*object, statusCount{name: lifecycle.Name(s)})
	}
	for _, c := range scope.Counts {
		t.Live += c.Live
		s, known := lifecycle.Lookup(c.Status)
		switch {
		case known && !lifecycle.Terminal(s):
			t.Counts[index[s]].count = c.Live
		case c.Live != 0:
			t.Counts = append(t.Counts, statusCount{c.Status, c.Live})
		}
		switch {
		case known && lifecycle.Terminal(s):
			t.Closed[index[s]].count = c.Closed
		case c.Closed != 0:
			t.Closed = append(t.Closed, statusCount{c.Status, c.Closed})
		}
	}
	return t
}

// countOf returns the count of s in a scope: of live deliveries, or of closed
// ones if s is terminal.
func countOf(lifecycle *codecs.Lifecycle, scope codecs.ScopeCounts, s codecs.Status) int64 {
	name := lifecycle.Name(s)
	for _, c := range scope.Counts {
		if c.Status == name {
			if lifecycle.Terminal(s) {
				return c.Closed
			}
			return c.Live
		}
	}
	return 0
}

// valuesOf returns the values of a dimension that have counts in a snapshot, sorted.
func valuesOf(snapshot *codecs.Counts, dimension string) []string {
	var values []string
	for scope := range snapshot.GroupsOf(dimension) {
		values = append(values, scope.Scope[len(dimension)+1:])
	}
	return values
}
