package reread

import (
	"fmt"
	"slices"
	"time"

	"deliverystat/counting"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// limits holds, for each partition of the input, the time up to which the table may have forgotten deliveries, or
// model.None. Publishing an event from up to that time could revive a delivery that has ended. The limits are order
// times: event times, plus the terminal skew for a terminal status.
type limits []int64

// limitsOf takes the checkpoint row of each partition, nil where there is none.
func limitsOf(rows []*model.CheckpointRow) limits {
	all := make(limits, len(rows))
	for p, row := range rows {
		if row == nil {
			all[p] = model.None
			continue
		}
		all[p] = counting.StreamTimeOf(row).Reach
		if start := counting.SeenFrom(row); start > 0 {
			all[p] = max(all[p], start-1)
		}
	}
	return all
}

// firstUseful returns the earliest record timestamp at which a record can hold an event after a limit. The result is
// zero if some partition has no limit.
func (all limits) firstUseful(s *counting.Settings) time.Time {
	if oldest := slices.Min(all); oldest != model.None {
		return time.Unix(0, oldest).Add(-s.MaxFuture - s.TerminalSkew)
	}
	return time.Time{}
}

// earliest returns the first whole second that is after all limits, or zero if there are none.
func (all limits) earliest() time.Time {
	if newest := slices.Max(all); newest != model.None {
		return time.Unix(0, newest).UTC().Truncate(time.Second).Add(time.Second)
	}
	return time.Time{}
}

// TooEarlyError means that the table cannot take all events since the requested time exactly.
type TooEarlyError struct {
	Earliest time.Time
}

// Error implements error.
func (e *TooEarlyError) Error() string {
	return fmt.Sprintf("the earliest possible --since is %s, because the table has no endings of deliveries from before then: "+
		"omit --since to publish what is possible, and correct older deliveries with %s", e.Earliest.Format(time.RFC3339), warnings.RepairCommand)
}

// check returns a *TooEarlyError unless since is zero or after all limits.
func (all limits) check(since time.Time) error {
	if !since.IsZero() && since.Before(all.earliest()) {
		return &TooEarlyError{all.earliest()}
	}
	return nil
}

// mayBeForgotten reports whether the table may have counted and then forgotten a delivery that the table lacks. row is
// merged from all events of the delivery that the run has found.
//
// A delivery that would be counted now is not taken as forgotten. The input retains records for longer than
// --abandon-after, so the run would have found a closing event. Without --abandon-after, that argument does not hold.
func (c *collection) mayBeForgotten(row *model.Row, partition int32, all limits) bool {
	_, counted := c.counted(row, counting.StreamTimeOf(c.rows[partition]))
	return c.settings.GreatestOrderTime(row) <= all[partition] && (!counted || c.settings.AbandonAfter == 0)
}
