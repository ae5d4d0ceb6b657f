package gokaclient

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/storage"

	"deliverystat/codecs"
	"deliverystat/counting/closings"
	"deliverystat/health/warnings"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

// The reasons why a [CountsView] has no counts.
var (
	ErrNotRecovered = errors.New("counts view is recovering or has stopped")
	ErrIncomplete   = errors.New("counts are incomplete until every input partition has reported")
)

// Counts are the counts of all deliveries, equal to those of GET /v1/counts at the same position.
// Statuses without deliveries are absent.
type Counts struct {
	Live   map[string]int64 `json:"counts"` // live deliveries by status
	Closed map[string]int64 `json:"closed"` // deliveries that closed at or after ClosedSince, by outcome
	// ClosedSince is zero before the first event, and with the warning closed_inexact.
	ClosedSince time.Time `json:"closed_since,omitzero"`
	// Position has the first offset of each input partition that the counts do not reflect. The
	// table does not say how far that is behind the input: lag and staleness are in the API only.
	Position  string    `json:"position"`
	EventTime time.Time `json:"event_time,omitzero"` // the newest event time reflected
	// Warnings are the reasons why the counts may be wrong, as far as the table records them.
	// Unlike in the API, they include acknowledged ones, know no working days, and omit the state of sources and
	// input_repartitioned. So source_silent also appears if the processors have stopped.
	Warnings []model.Warning `json:"warnings,omitempty"`
}

// CountsView is a Goka view of count-per-status-table.
//
// Goka shows each row as it arrives, so two keys may reflect different positions, and no single row
// has the closed window. [CountsView.Counts] combines the rows of whole transactions as the service
// does. Get and the iterators see only the rows of a [codecs.TotalKey], as *[codecs.Totals].
type CountsView struct {
	*goka.View
	recovered <-chan struct{} // closed at the end of recovery

	mu     sync.Mutex
	fold   *views.CountsFold
	newest *model.Counts

	judged *warnings.Cache
}

// NewCountsView returns a view of the table, which its Run method then follows. Pass [ViewOptions].
// The view keeps the table in memory, and ignores options for storage and the update callback. Do
// not pass goka.WithViewAutoReconnect: after a long outage it would show a compacted log as if that
// were current. Exit and restart when Run fails, because Goka does not close a view's clients.
func NewCountsView(brokers []string, table goka.Table, options ...goka.ViewOption) (*CountsView, error) {
	v := &CountsView{fold: views.NewCountsFold(0), judged: &warnings.Cache{}}
	v.fold.OmitGroups = true
	options = append(slices.Clone(options), goka.WithViewStorageBuilder(storage.MemoryBuilder()), goka.WithViewCallback(v.update))
	var err error
	if v.View, err = goka.NewView(brokers, table, new(codecs.TotalsCodec), options...); err != nil {
		return nil, fmt.Errorf("opening view of %s: %w", table, err)
	}
	v.recovered = v.WaitRunning()
	return v, nil
}

func (v *CountsView) update(ctx goka.UpdateContext, s storage.Storage, key string, value []byte) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	newest, err := v.fold.Apply([]tablestore.Change{{Key: key, Value: value}})
	if err != nil {
		return err
	}
	v.newest = newest
	if _, scope, total, _ := codecs.ParseCountsKey(key); !total || closings.Reserved(scope) {
		return nil
	}
	return goka.DefaultUpdate(ctx, s, key, value)
}

// Counts returns the newest counts. It fails with [ErrNotRecovered] or [ErrIncomplete] rather than
// return partial ones.
func (v *CountsView) Counts() (*Counts, error) {
	if !v.serving() {
		return nil, ErrNotRecovered
	}
	v.mu.Lock()
	snapshot := v.newest
	v.mu.Unlock()
	if snapshot == nil || !snapshot.Complete {
		return nil, ErrIncomplete
	}
	facts := &warnings.Facts{
		Counts: snapshot, Now: time.Now(), Cache: v.judged,
		ReadUntil: func(source string) time.Time { return readUntil(snapshot, source) },
	}
	counts := &Counts{
		Live: map[string]int64{}, Closed: map[string]int64{},
		Position: snapshot.Position.String(), EventTime: timeOf(snapshot.EventTime),
		Warnings: append(warnings.Of(facts), warnings.OfUnread(facts)...),
	}
	if snapshot.Window != nil {
		counts.ClosedSince = timeOf(snapshot.Window.Since)
	}
	for _, c := range snapshot.All.Counts {
		if c.Live != 0 {
			counts.Live[c.Status] = c.Live
		}
		if c.Closed != 0 {
			counts.Closed[c.Status] = c.Closed
		}
	}
	return counts, nil
}

// readUntil returns the time up to which the counts show that the processors have read a topic.
func readUntil(c *model.Counts, source string) time.Time {
	for i := range c.Topics {
		t := &c.Topics[i]
		if t.Source == source {
			return time.UnixMilli(max(t.Feed.Last, t.Feed.SilentAt))
		}
	}
	return time.Time{}
}

// serving reports whether the view has recovered and still runs. Goka's Recovered is unsuitable:
// it turns false again for a moment after recovery.
func (v *CountsView) serving() bool {
	state := v.CurrentState() // first, because it waits for a change of state to complete
	select {
	case <-v.recovered:
		return state != goka.ViewStateIdle
	default:
		return false
	}
}

func timeOf(nanos int64) time.Time {
	if nanos == model.None {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}
