package views

import (
	"maps"
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/domain/closings"
	"deliverystat/processors"
)

// totals turns the rows of count-per-status into the counts of snapshots. The table counts every closed
// delivery that is not evicted yet; a snapshot counts those within the window.
type totals struct {
	stored  map[string][]codecs.StatusCount // by scope
	marker  []codecs.StatusCount
	buckets closings.Index
	changed map[string]struct{} // scopes, since the last snapshot

	// As of the last snapshot. Snapshots share groups, so it is copied on write.
	groups     map[string]codecs.ScopeCounts
	since      int64
	lastMarker []codecs.StatusCount
}

func affectsSnapshots(scope string, total bool) bool {
	isBuckets := closings.Reserved(scope) && scope != closings.Marker
	return total != isBuckets
}

// set applies a row that affects snapshots. Nil counts are a tombstone.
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

// fill sets the counts of c, which has its position and event time. It recounts only the scopes that have
// changed, unless the window has moved.
func (t *totals) fill(c *codecs.Counts, watermark int64) {
	since := int64(codecs.None)
	if layout := closings.Shared(t.marker, len(c.Position.Next)); layout != nil {
		since = layout.Since(c.EventTime, watermark)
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
	if since != t.since || !slices.Equal(t.marker, t.lastMarker) {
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
	t.changed, t.since, t.lastMarker = nil, since, t.marker
	c.All, c.Groups = countsOf(processors.AllScope), t.groups
}
