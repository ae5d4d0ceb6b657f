package views

import (
	"context"
	"errors"
	"slices"
	"time"

	"deliverystat/model"
)

// If only the input was truncated, a processor reads the partition again, with a warning. The position keeps its value,
// perhaps for the age of the topic, and its excess says how far the processor has come. So whatever is compared with an
// offset of the log is the position without its excess.

// countedPositions returns the counted positions of the views.
func (f *Freshness) countedPositions() (all []model.Position) {
	for _, p := range f.cfg.Positions() {
		all = append(all, p.Counted())
	}
	return all
}

// excessWait covers a probe and the next small commit.
const excessWait = 3 * time.Second

// awaitCounted waits until a view whose position has reached want has also counted the records below want, and the
// copies of those that were forwarded. current returns the position of the view. f may be nil.
//
// After a truncation, an offset of want is either that of a new record, or a position from a response, which is beyond the
// log. A probe from after the call tells them apart. For the latter, the view must have all that the probe has found.
// A client may pass the last position without allowing any wait, so the deadline of ctx applies only after excessWait.
func (f *Freshness) awaitCounted(ctx context.Context, want model.Position, current func() model.Position) (err error) {
	if f == nil {
		return nil
	}
	called, limited := time.Now(), false
	pollUntil(context.WithoutCancel(ctx), refreshPoll, func() (done bool) {
		e := f.history.Load()
		if !limited && e != nil && e.newest().began.After(called) {
			want, limited = limitTo(want, e.newest().High), true
		}
		rolledBack := e != nil && e.rolledBack
		if !rolledBack && f.reflects(e, current().Counted(), want) {
			return true
		}
		f.schedule.activate(activeAfterTrouble)
		if rolledBack || time.Since(called) >= excessWait || errors.Is(ctx.Err(), context.Canceled) {
			err = ctx.Err()
		}
		return err != nil
	})
	return err
}

// limitTo returns p with no offset beyond the end of its partition.
func limitTo(p model.Position, ends []int64) model.Position {
	p.Next = slices.Clone(p.Next)
	for i := range min(len(p.Next), len(ends)) {
		p.Next[i] = min(p.Next[i], ends[i])
	}
	return p
}
