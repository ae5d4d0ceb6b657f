package views

import (
	"maps"
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/domain/closings"
	"deliverystat/processors"
)

// totals turns the rows of count-per-status into the counts of snapshots. The table counts every
// closed delivery that a partition remembers; a snapshot counts those within the window.
type totals struct {
	stored  map[string][]codecs.StatusCount // by scope
	marker  []codecs.StatusCount
	buckets closings.Index
	changed map[string]struct{} // scopes, since the last snapshot

	// As in the last snapshot, which shares groups: it is replaced and never changed.
	groups      map[string]codecs.ScopeCounts
	since       int64
	shownMarker []codecs.StatusCount
}

// needs reports whether snapshots depend on a row.
func needs(scope string, total bool) bool {
	isBuckets := closings.Reserved(scope) && scope != closings.Marker
	return total != isBuckets
}

// set applies a row that snapshots depend on. Without counts it is deleted.
func (t *totals) set(partition int32, scope string, counts []codecs.StatusCount) {
	if t.stored == nil {
		t.stored = map[string][]codecs.StatusCount{}
	}
	switch {
	case scope == closings.Marker:
		t.marker = counts
	case closings.Reserved(scope):
		if of, ok := t.buckets.Set(partition, scope, counts); ok {
			t.touch(of)
		}
	case counts == nil:
		delete(t.stored, scope)
		t.touch(scope)
	default:
		t.stored[scope] = counts
		t.touch(scope)
	}
}

func (t *totals) touch(scope string) {
	if t.changed == nil {
		t.changed = map[string]struct{}{}
	}
	t.changed[scope] = struct{}{}
}

// show sets the counts of c, which has its position and event time. It recounts only the scopes
// that have changed, unless the window has moved.
func (t *totals) show(c *codecs.Counts, horizon int64) {
	since := int64(codecs.None)
	if layout := closings.Shared(t.marker, len(c.Position.Next)); layout != nil {
		since = layout.Since(c.EventTime, horizon)
		buckets := t.buckets.Snapshot()
		c.Window = &codecs.ClosedWindow{
			Length: layout.Window, Step: layout.Step, Since: since,
			Narrow: func(sc codecs.ScopeCounts, since int64) codecs.ScopeCounts { return buckets.Narrow(layout, sc, since) },
		}
	}
	c.ClosedInexact = c.Window == nil
	countsOf := func(scope string) codecs.ScopeCounts {
		sc := codecs.ScopeCounts{Scope: scope, Counts: t.stored[scope]}
		if c.ClosedInexact {
			return sc
		}
		return c.Window.Narrow(sc, since)
	}

	delete(t.changed, processors.AllScope)
	scopes := maps.Keys(t.changed)
	if since != t.since || !slices.Equal(t.marker, t.shownMarker) {
		scopes, t.groups = maps.Keys(t.stored), nil
	} else if len(t.changed) > 0 {
		t.groups = maps.Clone(t.groups)
	}
	for scope := range scopes {
		sc := countsOf(scope)
		if scope == processors.AllScope || len(sc.Counts) == 0 {
			delete(t.groups, scope)
			continue
		}
		if t.groups == nil {
			t.groups = make(map[string]codecs.ScopeCounts, len(t.stored))
		}
		t.groups[scope] = sc
	}
	t.changed, t.since, t.shownMarker = nil, since, t.marker
	c.All, c.Groups = countsOf(processors.AllScope), t.groups
}
