package processors

import (
	"github.com/lovoo/goka"

	"deliverystat/counting"
	"deliverystat/model"
)

// latestDelivery is the first Goka processor. It folds events into a table with one row per delivery
// ID, and keeps the counts of its partition. In production, [partition] calls these callbacks inside
// a Kafka transaction; latestdelivery_test.go runs them on a stock goka.Processor.
type latestDelivery struct {
	settings  *counting.Settings
	summaries goka.Stream
	endings   goka.Table // of evicted deliveries

	// State of the whole partition, for which goka.Context has no place. It is committed with the rows.
	stream counting.StreamTime // the caller advances it before each event
	tally  *tally              // the counts, which each epoch sends to count-per-status

	// The memory of the value that a callback sets. Reusing it saves two allocations per event.
	next    delivery
	nextRow counting.MergeBuffer

	summarizer  counting.Summarizer
	endingCodec *counting.EndingCodec
}

// The names of the visitors. Production calls them only for the keys that are due.
const (
	expiryVisitor  = "expire"
	summaryVisitor = "summarize"
)

// graph returns the group graph.
func (l *latestDelivery) graph(t *model.Topics, events, summaries, table goka.Codec, more ...goka.Edge) *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(t.DeliveryGroup), append(more,
		goka.Input(goka.Stream(t.Events), events, l.onEvent),
		goka.Visitor(expiryVisitor, l.onExpiry),
		goka.Visitor(summaryVisitor, l.onSummaryDue),
		goka.Output(goka.Stream(t.Summaries), summaries),
		goka.Persist(table),
	)...)
}

// onEvent merges an event into the row of its delivery. If that was evicted, its ending becomes a row again.
func (l *latestDelivery) onEvent(ctx goka.Context, msg any) {
	in := msg.(*eventMessage)
	old, _ := ctx.Value().(*delivery) // nil if the delivery is unknown or was evicted
	ending := l.endingOf(ctx, old)
	known := l.settings.Recall(old.storedRow(), ending)
	if !l.admit(known, in) {
		return // a late event could revive a delivery whose ending has expired, so it becomes a dead letter
	}
	row := l.merge(known, old == nil, in)
	if row == known {
		return // such as a duplicate
	}
	if ending != nil {
		ctx.Emit(goka.Stream(l.endings), ctx.Key(), nil) // the row takes its place
	}
	next := l.deliveryOf(row, old)
	l.retractAndAdd(old, next)
	l.summarizeChange(ctx, old, next, counting.Change{Ending: ending, Event: in.event})
	ctx.SetValue(next)
}

// endingOf returns what an eviction has left of the ID, or nil. It reads the table only if the ID can have an ending.
func (l *latestDelivery) endingOf(ctx goka.Context, old *delivery) *model.Row {
	if !counting.MayHaveEnding(old.storedRow(), l.stream) {
		return nil
	}
	ending, _ := ctx.Join(l.endings).(*model.Row)
	return ending
}

// onExpiry abandons a live delivery, or evicts a closed one, once stream time has passed its due time.
// After ctx.Delete, [deliveryEpoch.Write] in epoch.go sends the tombstone: a record with the key and a null value.
func (l *latestDelivery) onExpiry(ctx goka.Context, _ any) {
	d := ctx.Value().(*delivery)
	switch {
	case d.Due >= l.stream.Time: // not due yet
	case !d.Closed: // no event for --abandon-after
		l.next = *d
		l.next.RowState = l.settings.AbandonedState(d.Due, l.stream)
		l.retractAndAdd(d, &l.next)
		ctx.SetValue(&l.next)
	case !l.settings.LeavesEnding(d.RowState) && l.stream.ForgetsAfter(d.Due) > d.Due: // a backlog has begun since
		l.next = *d
		l.next.Due = l.stream.ForgetsAfter(d.Due)
		ctx.SetValue(&l.next)
	case d.Due < l.settings.EvictsBefore(l.stream): // closed for --keep-closed
		l.stream.Evict(d.orderTime)
		if l.settings.LeavesEnding(d.RowState) {
			ctx.Emit(goka.Stream(l.endings), ctx.Key(), d) // it stands in for the row
		}
		l.tally.add(d, -1) // retraction
		ctx.Delete()       // tombstone
	}
}

// onSummaryDue emits the summary of an abandoned delivery. Unlike onExpiry it needs the row, which
// may be on disk, so the calls after a jump in stream time are spread over several epochs.
func (l *latestDelivery) onSummaryDue(ctx goka.Context, _ any) {
	if d := ctx.Value().(*delivery); d.summaryDue() {
		l.emitSummary(ctx, d)
		ctx.SetValue(d)
	}
}

// retractAndAdd moves a delivery in the counts: −1 for its old status, and +1 for the new one.
func (l *latestDelivery) retractAndAdd(old, next *delivery) {
	if old != nil {
		if !old.Closed && old.Status == next.Status && old.scopes == next.scopes {
			return // no count changes; a closed one could move to another time bucket
		}
		l.tally.add(old, -1) // retraction
	}
	l.tally.add(next, +1)
}

// summarizeChange emits the summaries that a change causes. It completes the change by old, which may be nil, and by
// next, which is nil if no event remains.
func (l *latestDelivery) summarizeChange(ctx goka.Context, old, next *delivery, change counting.Change) {
	if old != nil && old.summaryDue() {
		l.emitSummary(ctx, old)
	}
	change.Row = old.storedRow()
	if next != nil {
		change.Next, change.Closing = next.row, next.Closing()
		next.recalled = old == nil && change.Ending != nil && l.settings.KeepsOutcome(change.Ending, next.row)
	}
	for _, s := range l.summarizer.Summarize(l.settings, &change, l.stream) {
		if s.Row == change.Next {
			ctx.Emit(l.summaries, ctx.Key(), next) // if next is live or removed, this says REOPENED
			continue
		}
		state := counting.RowState{Status: s.Closing.Status, Closed: s.Closing != model.Closing{}, ClosedAt: s.Closing.ClosedAt}
		ctx.Emit(l.summaries, ctx.Key(), &delivery{RowState: state, row: s.Row})
	}
}

// emitSummary emits the summary of a delivery whose state has changed without a record.
func (l *latestDelivery) emitSummary(ctx goka.Context, d *delivery) {
	ctx.Emit(l.summaries, ctx.Key(), d)
	d.row.Summarized, d.row.Withheld = d.Closing(), false
}
