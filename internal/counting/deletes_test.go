package counting_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/counting/countingtest"
)

func TestAReplacementWithTheSameEventsLeavesAnUndatedDeleteWhereItWas(t *testing.T) {
	s := &counting.Settings{Lifecycle: codecs.BuiltinLifecycle(), Rules: codecs.Rules4, Lateness: time.Hour, RememberEndings: time.Hour}
	event := func(status string, second float64, mark *codecs.Correction) codecs.Event {
		e := codecs.Event{DeliveryID: "a", Status: countingtest.Status(status), OccurredAt: countingtest.Sec(second), Correction: mark}
		if mark != nil {
			mark.By, mark.AsOf = "test", time.Unix(0, e.OccurredAt).UTC()
		}
		e.Hash = s.Lifecycle.HashEvent(&e)
		return e
	}
	picked, scan := event("PICKED_UP", 1, nil), event("DELIVERING", 10, nil)
	restored := event("DELIVERING", 10, &codecs.Correction{Kind: codecs.CorrectionReconcile, Reason: "export"})
	tombstone := event("CREATED", 5, &codecs.Correction{
		Kind: codecs.CorrectionRemove, Reason: "the row was deleted", DeletedRow: codecs.DeletedKey, Requires: codecs.RequiresKnown, Undated: true,
	})
	marked := event("CREATED", 5, &codecs.Correction{Kind: codecs.CorrectionRemove, Reason: "the row is marked as removed", DeletedRow: codecs.DeletedKey, Undated: true})
	for name, c := range map[string]struct {
		log     []codecs.Event
		removed bool
	}{
		"the last event":             {[]codecs.Event{picked, tombstone}, true},
		"a scan of another source":   {[]codecs.Event{picked, tombstone, scan}, false},
		"a correction":               {[]codecs.Event{picked, tombstone, restored}, false},
		"a scan after a soft delete": {[]codecs.Event{picked, marked, scan}, true},
	} {
		var row *codecs.Row
		for i := range c.log {
			row = s.Merge(row, &c.log[i], counting.NewStreamTime()).Row
		}
		require.Equal(t, c.removed, s.RowState(row, counting.NewStreamTime()).Removed, name)
		for _, add := range [][]codecs.Event{c.log, slices.Clip(c.log[:2])} { // all sources, or only that of the delete
			next, _ := s.Replace(row, nil, &counting.Replacement{DeliveryID: "a", Add: add}, counting.NewStreamTime())
			require.Equal(t, c.removed, s.RowState(next, counting.NewStreamTime()).Removed, name)
		}
	}
}
