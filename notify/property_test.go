package notify_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/notify"
)

// consumer checks what a read_committed consumer may rely on.
type consumer struct {
	open   map[string]codecs.Notification // by kind and delivery
	ids    map[string]bool
	judged time.Time
	again  string // the key that the next record must raise as safe
}

func (c *consumer) consume(t *rapid.T, w *world, n *codecs.Notification) {
	key, d := n.Kind+"/"+n.DeliveryID, w.rows[n.DeliveryID]
	raised, isOpen := c.open[key]
	holds := slices.Contains(w.rules.kinds(d, n.JudgedAt), n.Kind)
	require.False(t, n.JudgedAt.Before(c.judged), "the clock went back")
	c.judged = n.JudgedAt
	require.Equal(t, d == nil, n.Delivery == nil)
	if c.again != "" {
		require.Equal(t, []any{c.again, "raised", true}, []any{key, n.State, n.Safe})
		c.again = ""
	}
	if n.State == "raised" {
		require.Equal(t, n.Safe, !n.Backdated && len(n.Doubts) == 0, "a record that is not safe says why")
		require.False(t, isOpen, "raised twice")
		require.False(t, c.ids[n.ID], "the id was used before")
		require.True(t, holds, "a false notification")
		require.NotContains(t, w.rules.kinds(d, n.DueAt.Add(-1)), n.Kind, "it was due earlier")
		c.open[key], c.ids[n.ID] = *n, true
		return
	}
	require.True(t, isOpen, "cleared, but not raised")
	require.Equal(t, []any{raised.ID, raised.DueAt, raised.Backdated, raised.Safe}, []any{n.ID, n.DueAt, n.Backdated, n.Safe})
	if n.Reason == "doubt_ended" {
		require.False(t, raised.Safe || raised.Backdated, "raised again without need")
		c.again = key
	}
	require.True(t, !holds || c.again != "" || n.Kind == "stuck" && n.Delivery.Status != raised.Delivery.Status, "a false clearing")
	require.False(t, d == nil && w.rowsMissing, "cleared because data is missing")
	require.Equal(t, d == nil, n.Reason == "removed")
	require.Equal(t, d != nil && d.Closed, n.Reason == "closed")
	delete(c.open, key)
}

func TestPropertyNotificationsAlternateAndAgreeWithTheModel(t *testing.T) {
	t.Parallel()
	minutes := func(t *rapid.T, name string, all ...int) time.Duration {
		return time.Duration(rapid.SampledFrom(all).Draw(t, name)) * time.Minute
	}
	anyID := rapid.SampledFrom([]string{"D-1", "D-2", "stuck/D-1", "배달/3"})
	event := func(t *rapid.T, w *world) {
		status := rapid.SampledFrom([]string{"CREATED", "CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED"}).Draw(t, "status")
		d := w.event(anyID.Draw(t, "id"), status, minutes(t, "late", 0, 0, 2, 45, 300))
		switch rapid.IntRange(0, 5).Draw(t, "field") {
		case 0, 1:
			w.promise(d, minutes(t, "promise", -20, 5, 12, 60))
		case 2:
			d.StartsAt = w.now.Add(minutes(t, "start", -60, 20)).UnixNano()
		case 3:
			d.Dimensions[model.Region] = "seoul"
		}
	}
	testtier.Check(t, func(t *rapid.T) {
		w, c := newWorld(t), &consumer{open: map[string]codecs.Notification{}, ids: map[string]bool{}}
		var bound, resumed time.Time // of the clock, and the first round after an outage
		held := false
		writer := w.state
		round := func(t *rapid.T) {
			if w.state != writer { // a new writer repeats a wait for a backlog, unless its end was committed
				writer = w.state
				held = held || writer.Clock().Before(resumed.Add(-delay))
			}
			records, err := w.round(time.Second + minutes(t, "pause", 0, 0, 1, 6, 20, 70))
			if held {
				resumed = w.now
			}
			unobserved := held && w.staleness < 0 // the end of the outage
			held = !w.awaitedSince.IsZero() || unobserved
			if w.staleness >= 0 {
				complete := w.now.Add(-w.staleness)
				if !w.awaitedSince.IsZero() && w.awaitedSince.Before(complete) {
					complete = w.awaitedSince
				}
				if complete.Add(-delay).After(bound) {
					bound = complete.Add(-delay)
				}
			}
			for i := range records {
				c.consume(t, w, &records[i])
			}
			require.Empty(t, c.again, "cleared, but not raised again")
			clock := w.state.Clock()
			require.False(t, clock.After(bound), "the clock %v is ahead of %v", clock, bound)
			if err != nil || clock.IsZero() || w.afterScan != nil {
				return
			}
			require.True(t, w.staleness != 0 || held || w.now.Sub(resumed) < delay || clock.Equal(w.now.Add(-delay)), "the clock is behind")
			var want []string
			for id, d := range w.rows {
				for _, kind := range w.rules.kinds(d, clock) {
					want = append(want, kind+"/"+id)
				}
			}
			for key, n := range c.open {
				if w.rowsMissing && w.rows[n.DeliveryID] == nil {
					want = append(want, key)
				}
			}
			for key, n := range c.open { // by the wall clock, it is at risk until its promise
				d := w.rows[n.DeliveryID]
				if n.Kind != "at_risk" || d == nil || slices.Contains(want, key) || slices.Contains(want, "overdue/"+d.ID) {
					continue
				}
				if slices.Contains(w.rules.kinds(d, time.Unix(0, min(w.now.UnixNano(), d.PromisedBy))), "at_risk") {
					want = append(want, key)
				}
			}
			got := slices.Collect(maps.Keys(c.open))
			if w.staleness == 0 {
				require.ElementsMatch(t, want, got)
			} else { // what is backdated waits for the table to catch up
				require.Subset(t, want, got)
			}
			open := w.state.Open()
			require.Len(t, c.open, open[0]+open[1]+open[2])
		}
		t.Repeat(map[string]func(*rapid.T){
			"round": round, "another round": round,
			"event": func(t *rapid.T) { event(t, w) }, "another event": func(t *rapid.T) { event(t, w) },
			"row vanishes": func(t *rapid.T) {
				delete(w.rows, anyID.Draw(t, "id"))
				w.rowsMissing = rapid.Bool().Draw(t, "with a warning")
			},
			"rules change": func(t *rapid.T) {
				w.rules = rules{
					stuck: minutes(t, "stuck", 0, 5, 30, 120), stuckInSeoul: minutes(t, "seoul", 0, 10, 90),
					silence: minutes(t, "silence", 0, 15), margin: minutes(t, "margin", 0, 10, 30),
				}
			},
			"source stops or resumes": func(t *rapid.T) {
				if w.awaitedSince = (time.Time{}); rapid.Bool().Draw(t, "stops") {
					w.awaitedSince = w.now
				}
			},
			"doubt begins or ends": func(*rapid.T) {
				if w.facts != nil {
					w.facts = nil
					return
				}
				w.facts = func(f *notify.Facts) { f.Doubts = []warnings.Doubt{{Type: "events_ignored"}} }
			},
			"staleness changes": func(t *rapid.T) { w.staleness = minutes(t, "staleness", 0, 0, 0, 3, -1) },
			"crash":             func(*rapid.T) { w.restart() },
			"commit fails": func(t *rapid.T) {
				w.outcome = func() (kept, known bool) { return rapid.Bool().Draw(t, "committed"), false }
				round(t)
				w.outcome = nil
			},
			"table becomes unreadable": func(t *rapid.T) {
				w.readable = rapid.IntRange(0, 2).Draw(t, "rows")
				round(t)
				w.readable = -1
			},
			"event during a round": func(t *rapid.T) {
				w.afterScan = func() { event(t, w) }
				round(t)
				w.afterScan = nil
			},
		})
	})
}
