package processors_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors"
)

func TestRowsShowCorrectionsInAnyOrderOfArrival(t *testing.T) {
	s := counting.DefaultSettings()
	start := time.Date(2026, 11, 30, 1, 0, 0, 0, time.UTC)
	mark := func(kind, by string) *model.Correction {
		return &model.Correction{Kind: kind, By: by, Reason: "test", AsOf: start}
	}
	at := func(minute int, name string, c *model.Correction) model.Event {
		status, _ := s.Lifecycle.Parse(name)
		e := model.Event{DeliveryID: "D", Status: status, OccurredAt: start.Add(time.Duration(minute) * time.Minute).UnixNano(), Correction: c}
		e.Hash = s.Lifecycle.HashEvent(&e)
		return e
	}
	history := []model.Event{
		at(0, "CREATED", mark(model.CorrectionImport, "backfill")),
		at(1, "ASSIGNED", nil), at(4, "ASSIGNED", nil),
		at(2, "ASSIGNED", mark(model.CorrectionReconcile, "first run")), at(3, "ASSIGNED", mark(model.CorrectionReconcile, "second run")),
		at(5, "CANCELLED", mark(model.CorrectionClose, "night desk")),
	}
	t.Run("a closing that was undone does not interrupt the stay", func(t *testing.T) {
		replay := processors.NewReplay(s)
		for _, e := range append(slices.Clone(history), at(6, "ASSIGNED", mark(model.CorrectionReconcile, "third run"))) {
			replay.Apply(&input.Record{Timestamp: e.OccurredAt}, &input.Decoded{Event: e}, false)
		}
		require.Equal(t, start.Add(time.Minute).UnixNano(), replay.Row("D").StatusSince())
	})
	for name, c := range map[string]struct {
		more    []model.Event
		current *model.Correction
	}{
		"the correction is the latest event": {nil, mark(model.CorrectionClose, "night desk")},
		"a real event is newer":              {[]model.Event{at(6, "DELIVERED", nil)}, nil},
		"the original event arrives too":     {[]model.Event{at(5, "CANCELLED", nil)}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			testtier.Check(t, func(t *rapid.T) {
				replay := processors.NewReplay(s)
				for _, e := range rapid.Permutation(append(c.more, history...)).Draw(t, "arrival") {
					replay.Apply(&input.Record{Timestamp: e.OccurredAt}, &input.Decoded{Event: e}, false)
				}

				d, _ := s.Delivery("D", replay.Row("D"), &model.CheckpointRow{StreamTime: model.None, Watermark: model.None, FirstRecord: model.None})

				require.Equal(t, c.current, d.Correction)
				require.Nil(t, d.Corrections.OfStatus("CREATED"))
				require.Equal(t, mark(model.CorrectionReconcile, "second run"), d.Corrections.OfStatus("ASSIGNED"))
				require.Equal(t, mark(model.CorrectionClose, "night desk"), d.Corrections.OfStatus("CANCELLED"))
			})
		})
	}
}
