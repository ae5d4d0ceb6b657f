package views

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// sourceWorld is a source, its group and an input of one partition. It is changed only while all
// goroutines of the bubble are blocked.
type sourceWorld struct {
	mu                  sync.Mutex
	ends, committed     []int64
	foreign, unassigned []int32
	err                 error
	stable, high        int64 // of the input
	open                int64 // offsets of source partition 1 behind an open transaction
	sources             *Sources
	counts              atomic.Pointer[model.Counts]
	recreated           bool // the source
	fetches             int  // of the committed offsets
}

type worldInput struct{ *sourceWorld }

func (w worldInput) Probe(ctx context.Context) (*Probe, error) { return w.ProbeInput(ctx) }

func (w *sourceWorld) Probe(context.Context) (*Probe, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	high := slices.Clone(w.ends)
	high[1] += w.open
	return &Probe{TopicID: fmt.Sprint("source", w.recreated), At: time.Now(), Stable: w.ends, High: high}, w.err
}

func (w *sourceWorld) ProbeInput(context.Context) (*Probe, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return &Probe{TopicID: "input", At: time.Now(), Stable: []int64{w.stable}, High: []int64{w.high}}, nil
}

func (w *sourceWorld) Committed(context.Context, *Probe) ([]int64, []int32, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fetches++
	return w.committed, w.foreign, nil
}
func (w *sourceWorld) Unassigned(int) ([]int32, bool, error) { return w.unassigned, true, nil }
func (*sourceWorld) Close() error                            { return nil }
func (*sourceWorld) VisibleEnd(_ context.Context, _ int32, _, end int64) (int64, error) {
	return end, nil
}

// after applies a change, and returns the freshness of a position of the input some time later.
func (w *sourceWorld) after(d time.Duration, position int64, change func()) model.Freshness {
	w.mu.Lock()
	change()
	w.mu.Unlock()
	time.Sleep(d) //nolint:forbidigo // in a bubble: moves its clock
	synctest.Wait()
	return w.sources.Of(model.Position{TopicID: "input", Next: []int64{position}})
}

// watchSource starts with 10 records that are all counted. Only the counts name the source.
func watchSource(t *testing.T) *sourceWorld {
	t.Helper()
	w := &sourceWorld{ends: []int64{4, 6}, committed: []int64{4, 6}, stable: 10, high: 10}
	w.counts.Store(&model.Counts{Sources: []string{"orders"}})
	input := NewFreshness(FreshnessConfig{Log: worldInput{w}, Logger: slog.New(slog.DiscardHandler), Positions: func() []model.Position { return nil }})
	w.sources = &Sources{input: input, counts: w.counts.Load, stallAfter: 30 * time.Second, open: func(string) sourceLog { return w }}
	require.False(t, w.sources.Of(model.Position{}).Known)
	var running sync.WaitGroup
	running.Go(func() { _ = input.Run(t.Context()) })
	running.Go(func() { _ = w.sources.run(t.Context()) })
	t.Cleanup(running.Wait)
	synctest.Wait()
	return w
}

func TestSourceFreshness(t *testing.T) {
	testtier.Slow(t)
	const minute = time.Minute
	for name, test := range map[string]struct {
		change      func(*sourceWorld)
		position    int64
		lag         int64
		staleness   time.Duration
		state       model.SourceState
		interrupted bool
	}{
		"idle": {func(*sourceWorld) {}, 10, 0, 0, model.SourceConsuming, false},
		"counted": {
			func(w *sourceWorld) { w.ends, w.committed, w.stable, w.high = []int64{4, 9}, []int64{4, 9}, 13, 13 },
			13, 0, 0, model.SourceConsuming, false,
		},
		"republished and not counted": {
			func(w *sourceWorld) { w.ends, w.committed, w.stable, w.high = []int64{4, 9}, []int64{4, 9}, 13, 13 },
			10, 3, minute, model.SourceConsuming, false,
		},
		"the commit marker has reached only the group": {
			func(w *sourceWorld) { w.ends, w.committed, w.high = []int64{4, 9}, []int64{4, 9}, 13 },
			10, 3, minute, model.SourceConsuming, false,
		},
		"stalled": {func(w *sourceWorld) { w.ends = []int64{4, 9} }, 10, 3, minute, model.SourceStalled, true},
		"partition added": {
			func(w *sourceWorld) { w.ends, w.committed, w.foreign = []int64{4, 6, 5}, []int64{4, 6, 0}, []int32{2} },
			10, 5, minute, model.SourceUnassigned, true,
		},
		"offsets reset past deleted records": {
			func(w *sourceWorld) { w.ends, w.committed, w.foreign = []int64{4, 9}, []int64{4, 9}, []int32{1} },
			10, 3, minute, model.SourceUnassigned, true,
		},
		"no owner":    {func(w *sourceWorld) { w.unassigned = []int32{1} }, 10, 0, minute, model.SourceUnassigned, true},
		"deleted":     {func(w *sourceWorld) { w.err = errSourceNotFound }, 10, -1, minute, model.SourceNotFound, true},
		"unreachable": {func(w *sourceWorld) { w.err = context.DeadlineExceeded }, 10, 0, minute, model.SourceConsuming, false},
		"hidden":      {func(w *sourceWorld) { w.err = errSourceUnauthorized }, 10, 0, 0, model.SourceUnauthorized, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := watchSource(t)
				f := w.after(minute, test.position, func() { test.change(w) })
				require.True(t, f.Known)
				require.Equal(t, test.lag, f.Lag)
				require.InDelta(t, test.staleness, f.Staleness, float64(assignmentInterval))
				require.Equal(t, test.interrupted, f.Interrupted)
				require.Equal(t, test.state, f.Sources[0].State)

				f = w.after(minute, 20, func() {
					w.committed, w.foreign, w.unassigned, w.err, w.stable, w.high = w.ends, nil, nil, nil, 20, 20
				})
				require.Equal(t, model.Age{Known: true}, f.Age, "after the repair")
				require.False(t, f.Interrupted)
				require.Equal(t, w.ends, f.Sources[0].Position.Next)
			})
		})
	}
}

func TestAStalledSourceKeepsItsWarningWhenItsConsumerLeavesTheGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchSource(t)
		reasonsAfter := func(d time.Duration, change func()) (reasons []string) {
			w.after(d, 10, change)
			for _, warning := range warnings.Of(&warnings.Facts{Counts: w.counts.Load(), Sources: w.sources.Status(), Now: time.Now()}) {
				reasons = append(reasons, warning.Reason)
			}
			return reasons
		}
		leave := func() { w.unassigned = []int32{0, 1} }
		require.Equal(t, []string{"stalled"}, reasonsAfter(time.Minute, func() { w.ends = []int64{4, 9} }))
		require.Equal(t, []string{"unassigned"}, reasonsAfter(10*time.Second, leave))
		require.Empty(t, reasonsAfter(time.Minute, func() { w.committed, w.unassigned = w.ends, nil }))
		require.Empty(t, reasonsAfter(10*time.Second, leave), "a healthy source has 15 seconds for a new consumer")
	})
}

func TestAHangingTransactionStallsASource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchSource(t)
		f := w.after(time.Minute, 10, func() { w.open = 5 })
		require.False(t, f.Interrupted, "a transaction may be open for a minute")

		f = w.after(2*time.Minute, 10, func() {})
		require.True(t, f.Interrupted)
		require.Equal(t, model.SourceStalled, f.Sources[0].State)
		require.GreaterOrEqual(t, f.Staleness, 2*time.Minute)

		f = w.after(time.Second, 10, func() { w.open = 0 })
		require.False(t, f.Interrupted)
		require.Less(t, f.Staleness, time.Second)
	})
}

// The group is at the same offsets after the skipped records are republished, but the input is longer.
func TestARepairedSkipIsFreshOnlyOnceItIsCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchSource(t)
		publish := func(incidents ...model.Incident) {
			w.counts.Store(&model.Counts{Sources: []string{"orders"}, Incidents: incidents})
		}
		skip := model.Incident{Cause: model.CauseOffsetReset, Source: "orders", From: 1, To: 4, Count: 3}
		require.True(t, w.after(time.Minute, 10, func() { publish(skip) }).Known, "the warning explains the gap")

		skip.Rewound = true
		require.False(t, w.after(0, 11, func() { w.stable, w.high = 14, 14; publish(skip) }).Known)
		require.False(t, w.after(time.Second, 11, func() { publish() }).Known)
		f := w.after(time.Second, 14, func() {})
		require.True(t, f.Known)
		require.Less(t, f.Staleness, time.Second)
	})
}

// The index is not maintained during a backlog, which it would slow down.
func TestASourceHasABacklogWhileItAdvances(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchSource(t)
		require.False(t, w.sources.backlog(0))
		require.True(t, w.sources.backlog(1_000_000), "republished, but not yet in the table")
		w.after(time.Second, 10, func() { w.ends = []int64{4, 1_000_000} })
		require.True(t, w.sources.backlog(0))
		w.after(time.Minute, 10, func() {})
		require.False(t, w.sources.backlog(0), "it is stalled")
	})
}

func TestTheOffsetsOfAnIdleSourceAreFetchedRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchSource(t)
		f := w.after(time.Minute, 10, func() { w.fetches = 0 })
		require.Equal(t, 30, w.fetches)
		require.LessOrEqual(t, f.Staleness, 200*time.Millisecond)

		f = w.after(200*time.Millisecond, 11, func() { w.ends, w.committed, w.stable, w.high = []int64{4, 7}, []int64{4, 7}, 11, 11 })
		require.Zero(t, f.Lag, "a new record does not wait")

		w.after(time.Second, 11, func() { w.ends, w.fetches = []int64{4, 2}, 0 })
		require.Equal(t, 5, w.fetches, "the source was truncated, so the group will rewind")
		w.after(time.Second, 11, func() { w.ends = []int64{4, 7} })

		f = w.after(200*time.Millisecond, 11, func() {
			w.recreated, w.ends, w.committed, w.foreign = true, []int64{0, 0}, []int64{0, 0}, []int32{0, 1}
		})
		require.Equal(t, model.SourceUnassigned, f.Sources[0].State, "the offsets are not those of the new topic")
	})
}
