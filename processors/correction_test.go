package processors_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/processors"
)

func TestRowsShowCorrectionsInAnyOrderOfArrival(t *testing.T) {
	s := counting.DefaultSettings()
	start := time.Date(2026, 11, 30, 1, 0, 0, 0, time.UTC)
	mark := func(kind, by string) *codecs.Correction {
		return &codecs.Correction{Kind: kind, By: by, Reason: "test", AsOf: start}
	}
	at := func(minute int, name string, c *codecs.Correction) codecs.Event {
		status, _ := s.Lifecycle.Parse(name)
		e := codecs.Event{DeliveryID: "D", Status: status, OccurredAt: start.Add(time.Duration(minute) * time.Minute).UnixNano(), Correction: c}
		e.Hash = s.Lifecycle.HashEvent(&e)
		return e
	}
	history := []codecs.Event{
		at(0, "CREATED", mark(codecs.CorrectionImport, "backfill")),
		at(1, "ASSIGNED", nil), at(4, "ASSIGNED", nil),
		at(2, "ASSIGNED", mark(codecs.CorrectionReconcile, "first run")), at(3, "ASSIGNED", mark(codecs.CorrectionReconcile, "second run")),
		at(5, "CANCELLED", mark(codecs.CorrectionClose, "night desk")),
	}
	t.Run("a closing that was undone does not interrupt the stay", func(t *testing.T) {
		replay := processors.NewReplay(s)
		for _, e := range append(slices.Clone(history), at(6, "ASSIGNED", mark(codecs.CorrectionReconcile, "third run"))) {
			replay.Apply(&codecs.Record{Timestamp: e.OccurredAt}, &codecs.Decoded{Event: e}, false)
		}
		require.Equal(t, start.Add(time.Minute).UnixNano(), replay.Row("D").StatusSince())
	})
	for name, c := range map[string]struct {
		more    []codecs.Event
		current *codecs.Correction
	}{
		"the correction is the latest event": {nil, mark(codecs.CorrectionClose, "night desk")},
		"a real event is newer":              {[]codecs.Event{at(6, "DELIVERED", nil)}, nil},
		"the original event arrives too":     {[]codecs.Event{at(5, "CANCELLED", nil)}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			testtier.Check(t, func(t *rapid.T) {
				replay := processors.NewReplay(s)
				for _, e := range rapid.Permutation(append(c.more, history...)).Draw(t, "arrival") {
					replay.Apply(&codecs.Record{Timestamp: e.OccurredAt}, &codecs.Decoded{Event: e}, false)
				}

				d, _ := s.Delivery("D", replay.Row("D"), &codecs.Progress{Clock: codecs.None, Horizon: codecs.None, FirstRecord: codecs.None})

				require.Equal(t, c.current, d.Correction)
				require.Nil(t, d.Corrections.OfStatus("CREATED"))
				require.Equal(t, mark(codecs.CorrectionReconcile, "second run"), d.Corrections.OfStatus("ASSIGNED"))
				require.Equal(t, mark(codecs.CorrectionClose, "night desk"), d.Corrections.OfStatus("CANCELLED"))
			})
		})
	}
}
