package views

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/tidwall/btree"

	"deliverystat/counting/closings"
	"deliverystat/model"
	"deliverystat/model/packed"
)

// totals turns the rows of count-per-status into the counts of snapshots. The table counts every closed
// delivery that is not evicted yet; a snapshot counts those within the window.
type totals struct {
	all     []model.StatusCount
	groups  btree.Map[string, packed.Counts] // by scope
	names   packed.Names
	values  [model.NumDimensions]int // how many of the groups each dimension has
	marker  []model.StatusCount
	buckets closings.Index

	asMap groupMap
}

func affectsSnapshots(scope string, total bool) bool {
	isBuckets := closings.Reserved(scope) && scope != closings.Marker
	return total != isBuckets
}

// set applies a row that affects snapshots. Nil counts are a tombstone.
func (t *totals) set(partition int32, scope string, counts []model.StatusCount) {
	switch {
	case scope == model.AllScope:
		t.all = counts
	case scope == closings.Marker:
		t.marker = counts
	case closings.Reserved(scope):
		if of, ok := t.buckets.Set(partition, scope, counts); ok {
			t.asMap.touch(of)
		}
	default:
		before := t.groups.Len()
		if len(counts) == 0 {
			t.groups.Delete(scope)
		} else {
			t.groups.Set(scope, t.names.Pack(counts))
		}
		name, _, _ := strings.Cut(scope, "=")
		if dimension, ok := model.ParseDimension(name); ok {
			t.values[dimension] += t.groups.Len() - before
		}
		t.asMap.touch(scope)
	}
}

// fill sets the counts of c, which has its position and event time. With omitGroups, its cost does not depend
// on the number of groups.
func (t *totals) fill(c *model.Counts, watermark int64, omitGroups bool) {
	since := int64(model.None)
	if layout := closings.Shared(t.marker, len(c.Position.Next)); layout != nil {
		since = layout.Since(c.EventTime, watermark)
		buckets := t.buckets.Snapshot()
		c.Window = &model.ClosedWindow{
			Length: layout.Window, Step: layout.Step, Since: since,
			Narrow: func(sc model.ScopeCounts, since int64) model.ScopeCounts { return buckets.Narrow(layout, sc, since) },
		}
	}
	c.ClosedInexact = c.Window == nil
	index := &groupIndex{groups: t.groups.Copy(), names: t.names, values: t.values, window: c.Window}
	if c.All = index.inWindow(model.AllScope, t.all); omitGroups {
		c.Index = index
	} else {
		c.Groups = t.asMap.update(index, since, t.marker)
	}
}

// groupIndex implements model.GroupIndex. It applies the window to a group when that is read, so that
// nothing has to be recounted when the window moves.
type groupIndex struct {
	groups *btree.Map[string, packed.Counts]
	names  packed.Names
	values [model.NumDimensions]int
	window *model.ClosedWindow // may be nil
}

func (x *groupIndex) inWindow(scope string, counts []model.StatusCount) model.ScopeCounts {
	sc := model.ScopeCounts{Scope: scope, Counts: counts}
	if x.window == nil {
		return sc
	}
	return x.window.Narrow(sc, x.window.Since)
}

func (x *groupIndex) Get(scope string) (model.ScopeCounts, bool) {
	counts, _ := x.groups.Get(scope)
	if sc := x.inWindow(scope, x.names.Unpack(counts)); len(sc.Counts) > 0 {
		return sc, true
	}
	return model.ScopeCounts{}, false
}

func (x *groupIndex) WithPrefix(prefix string, liveOnly bool) iter.Seq[model.ScopeCounts] {
	return func(yield func(model.ScopeCounts) bool) {
		x.groups.Ascend(prefix, func(scope string, counts packed.Counts) bool {
			if !strings.HasPrefix(scope, prefix) {
				return false
			}
			sc := model.ScopeCounts{Scope: scope, Counts: x.names.Unpack(counts)}
			// Without live deliveries, the window decides whether the scope is empty.
			if !liveOnly || !slices.ContainsFunc(sc.Counts, func(c model.StatusCount) bool { return c.Live != 0 }) {
				sc = x.inWindow(scope, sc.Counts)
			}
			for i := 0; liveOnly && i < len(sc.Counts); i++ {
				sc.Counts[i].Closed = 0
			}
			return len(sc.Counts) == 0 || yield(sc)
		})
	}
}

func (x *groupIndex) Values(dimension string) int {
	if a, ok := model.ParseDimension(dimension); ok {
		return x.values[a]
	}
	return 0
}

// groupMap maintains model.Counts.Groups. Snapshots share the map, so it is copied on write.
type groupMap struct {
	groups  map[string]model.ScopeCounts
	since   int64
	marker  []model.StatusCount
	changed map[string]struct{} // scopes since the last update; nil before the first
}

func (m *groupMap) touch(scope string) {
	if m.changed != nil && scope != model.AllScope {
		m.changed[scope] = struct{}{}
	}
}

// update returns the groups of index. It reads only those that have changed, unless the window has moved.
func (m *groupMap) update(index *groupIndex, since int64, marker []model.StatusCount) map[string]model.ScopeCounts {
	scopes := maps.Keys(m.changed)
	if m.changed == nil || since != m.since || !slices.Equal(marker, m.marker) {
		scopes, m.groups = slices.Values(index.groups.Keys()), nil
	} else if len(m.changed) > 0 {
		m.groups = maps.Clone(m.groups)
	}
	for scope := range scopes {
		sc, ok := index.Get(scope)
		if !ok {
			delete(m.groups, scope)
			continue
		}
		if m.groups == nil {
			m.groups = make(map[string]model.ScopeCounts, index.groups.Len())
		}
		m.groups[scope] = sc
	}
	m.changed, m.since, m.marker = map[string]struct{}{}, since, marker
	return m.groups
}
