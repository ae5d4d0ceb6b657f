package processors

import (
	"github.com/lovoo/goka"

	"deliverystat/codecs"
)

// latestDelivery is the first Goka processor. It folds events into a table with one row per delivery
// ID, and keeps the counts of its partition. In production, [partition] calls these callbacks inside
// a Kafka transaction; latestdelivery_test.go runs them on a stock goka.Processor.
type latestDelivery struct {
	settings  *Settings
	summaries goka.Stream

	// State of the whole partition, for which goka.Context has no place. It is committed with the rows.
	stream StreamTime // the caller advances it before each event
	tally  *tally     // the counts, which each epoch sends to count-per-status

	// The memory of the value that a callback sets. Reusing it saves two allocations per event.
	next    delivery
	nextRow rowBuffer
}

// The names of the visitors. Production calls them only for the keys that are due.
const (
	expiryVisitor  = "expire"
	summaryVisitor = "summarize"
)

// graph returns the group graph.
func (l *latestDelivery) graph(t *Topics, events, summaries, table goka.Codec) *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(t.DeliveryGroup),
		goka.Input(goka.Stream(t.Events), events, l.onEvent),
		goka.Visitor(expiryVisitor, l.onExpiry),
		goka.Visitor(summaryVisitor, l.onSummaryDue),
		goka.Output(goka.Stream(t.Summaries), summaries),
		goka.Persist(table),
	)
}

// onEvent merges an event into the row of its delivery.
func (l *latestDelivery) onEvent(ctx goka.Context, msg any) {
	in := msg.(*eventMessage)
	old, _ := ctx.Value().(*delivery) // nil if the delivery is unknown or was evicted
	oldRow := old.storedRow()

	if !l.settings.admit(oldRow, in, l.stream) {
		return // a late event could revive an evicted delivery, so it becomes a dead letter
	}
	in.verdict.Result = l.settings.compareToLatest(oldRow, in.event)
	row := l.settings.merge(oldRow, in.event, in.verdict.Result, l.stream, &l.nextRow)
	if row == oldRow {
		return
	}

	next := l.deliveryOf(row, old)
	l.retractAndAdd(old, next)
	l.summarizeChange(ctx, old, next)
	ctx.SetValue(next)
}

// compareToLatest is the event-time comparison: only an event that is newer than the latest event of
// the row sets the status, whichever arrives first. [Settings.Compare] breaks ties.
func (s *Settings) compareToLatest(row *codecs.Row, e *codecs.Event) Result {
	if row == nil {
		return Applied
	}
	key := KeyOf(e)
	switch order := s.Compare(&key, &row.Winner); {
	case order > 0:
		return Applied
	case order < 0:
		return Stale // it can still add to the timeline and the attributes
	default:
		return Duplicate
	}
}

// onExpiry abandons a live delivery, or evicts a closed one, once stream time (Clock) has passed its due time.
// After ctx.Delete, [deliveryEpoch.Write] sends the tombstone: a record with the key and a null value.
func (l *latestDelivery) onExpiry(ctx goka.Context, _ any) {
	d := ctx.Value().(*delivery)
	switch {
	case d.Due >= l.stream.Clock: // not due yet
	case !d.Closed: // no event for --abandon-after
		l.next = *d
		l.next.RowState = l.settings.closedState(l.settings.Lifecycle.Abandoned(), d.Due, d.Due, l.stream)
		l.retractAndAdd(d, &l.next)
		ctx.SetValue(&l.next)
	case l.settings.CanForget(l.stream): // closed for --allowed-lateness
		// The eviction watermark (Horizon) now stands in for the row: events up to it are late.
		l.stream.Horizon = max(l.stream.Horizon, d.orderTime)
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

// summarizeChange emits a summary when a delivery closes, or when a closed one changes or reopens.
func (l *latestDelivery) summarizeChange(ctx goka.Context, old, next *delivery) {
	if old != nil && old.summaryDue() {
		l.emitSummary(ctx, old)
	}
	next.row.Summarized = codecs.Closing{}
	if next.Closed || old != nil && old.Closed {
		l.emitSummary(ctx, next) // if next is live, this says REOPENED, which retracts the earlier ones
	}
}

func (l *latestDelivery) emitSummary(ctx goka.Context, d *delivery) {
	ctx.Emit(l.summaries, ctx.Key(), d)
	d.row.Summarized = d.closing()
}
