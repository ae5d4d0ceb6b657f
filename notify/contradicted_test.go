package notify_test

import (
	"fmt"
	"testing"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/model"
)

func healthyFeed() warnings.Facts { return warnings.Facts{Counts: &model.Counts{}} }

func otherIDs(n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprint("other-", i))
	}
	return ids
}

// D-1 is CREATED at noon, and the exports are from 12:05 and 12:20.
func TestAComparisonPutsExactlyTheContradictedDeliveriesInDoubt(t *testing.T) {
	twice := func(ids ...string) warnings.Facts {
		return compared(compared(healthyFeed(), minute(5), ids...), minute(20), ids...)
	}
	accepted := func(health warnings.Facts) warnings.Facts {
		return acknowledged(health, minute(21), warnings.DiffersFromDatabase)
	}
	corrected := func(asOf time.Time) func(*model.Delivery) {
		mark := model.Correction{Kind: model.CorrectionReconcile, AsOf: asOf}
		return func(d *model.Delivery) {
			d.Corrections = model.CorrectionsOf([]model.CorrectedEvent{{Correction: mark, Status: "CREATED"}})
		}
	}
	listed, later := twice("D-1"), minute(25).UnixNano()
	for name, c := range map[string]struct {
		health warnings.Facts
		change func(*model.Delivery)
		want   string
	}{
		"one difference":           {listed, nil, raisedInDoubt},
		"acknowledged":             {accepted(twice(append(otherIDs(99), "D-1")...)), nil, raisedInDoubt},
		"many others":              {twice(otherIDs(1000)...), nil, raisedAsSafe},
		"an overflow":              {twice(otherIDs(1001)...), nil, raisedInDoubt},
		"an acknowledged overflow": {accepted(twice(otherIDs(1001)...)), nil, raisedAsSafe},
		"a later agreement":        {compared(listed, minute(35), "D-2"), nil, raisedAsSafe},
		"a repeated status":        {listed, func(d *model.Delivery) { d.LastEventAt = later }, raisedInDoubt},
		"a return to the status":   {listed, func(d *model.Delivery) { d.Since = later }, raisedAsSafe},
		"a late status change":     {listed, func(d *model.Delivery) { d.Status = statusOf("PICKED_UP") }, raisedAsSafe},
		"an earlier correction":    {listed, corrected(minute(5)), raisedInDoubt},
		"a correction":             {listed, corrected(minute(20)), raisedAsSafe},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.expect(0)
			d := w.event("D-1", "CREATED", 0)
			if c.change != nil {
				c.change(d)
			}
			w.follow(c.health)

			w.expect(3*time.Hour, c.want)
		})
	}
}

func TestALateRowDelaysATruePageByOneRun(t *testing.T) {
	first := compared(healthyFeed(), minute(179), "D-1")
	w := inDoubt(t, first)
	w.expect(14 * time.Minute)

	w.follow(compared(first, w.now, otherIDs(100)...))

	w.expectRaisedAgain(true)
}
