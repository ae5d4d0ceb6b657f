package notify_test

import (
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pb33f/jsonschema/v6"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/notify"
)

// enabled returns a world whose first round is over.
func enabled(t *testing.T) *world {
	t.Helper()
	t.Parallel()
	w := newWorld(t)
	w.expect(0)
	return w
}

func TestANotificationWaitsForTheDelay(t *testing.T) {
	w := enabled(t)
	w.event("D-1", "CREATED", 0)
	w.expect(31 * time.Minute)
	raised := w.expect(time.Second, "D-1 stuck raised time_in_status")[0]
	require.Equal(t, noon.Add(30*time.Minute), raised.DueAt)
	require.Equal(t, noon.Add(30*time.Minute+time.Second), raised.JudgedAt)
	require.Equal(t, "CREATED", raised.Delivery.Status)
	w.expect(10 * time.Hour)
}

func TestANotificationNamesTheCourier(t *testing.T) {
	w := enabled(t)
	w.event("D-1", "CREATED", 0)
	w.rows["D-1"].Attributes = attr.Of(attr.Value{Name: "courier", Text: "Kim"})
	raised := w.expect(time.Hour, "D-1 stuck raised time_in_status")[0]
	require.Equal(t, map[string]string{"courier": "Kim"}, raised.Delivery.Attributes)
}

func TestAClearedNotificationHasItsReason(t *testing.T) {
	t.Parallel()
	type change = func(w *world, d *model.Delivery)
	stuck := func(w *world) { w.expect(32*time.Minute, "D-1 stuck raised time_in_status") }
	silent := func(w *world) {
		w.rules.silence = 5 * time.Minute
		w.expect(0)
		w.expect(7*time.Minute, "D-1 stuck raised silence")
	}
	atRisk := func(w *world) {
		w.promise(w.rows["D-1"], 15*time.Minute)
		w.expect(7*time.Minute, "D-1 at_risk raised promise_near")
	}
	overdue := func(w *world) {
		w.promise(w.rows["D-1"], 15*time.Minute)
		w.expect(17*time.Minute, "D-1 overdue raised promise_passed")
	}
	event := func(status string, age time.Duration) change {
		return func(w *world, _ *model.Delivery) { w.event("D-1", status, age) }
	}
	postpone := func(w *world, d *model.Delivery) { w.promise(d, time.Hour) }
	for name, c := range map[string]struct {
		raise  func(*world)
		change change
		want   []string
	}{
		"next status":      {stuck, event("ASSIGNED", 0), []string{"stuck cleared status_changed"}},
		"same status":      {stuck, event("CREATED", 0), nil},
		"late next status": {stuck, event("ASSIGNED", 31*time.Minute), []string{"stuck cleared status_changed", "stuck raised time_in_status"}},
		"delivered":        {stuck, event("DELIVERED", 0), []string{"stuck cleared closed"}},
		"abandoned":        {stuck, event("ABANDONED", 0), []string{"stuck cleared abandoned"}},
		"removed":          {stuck, func(w *world, _ *model.Delivery) { clear(w.rows) }, []string{"stuck cleared removed"}},
		"lost":             {stuck, func(w *world, _ *model.Delivery) { clear(w.rows); w.rowsMissing = true }, nil},
		"later start":      {stuck, func(w *world, d *model.Delivery) { d.StartsAt = w.now.UnixNano() }, []string{"stuck cleared event"}},
		"end of a silence": {silent, event("CREATED", 0), []string{"stuck cleared event"}},
		"higher threshold": {stuck, func(w *world, _ *model.Delivery) { w.rules.stuck = time.Hour }, []string{"stuck cleared rules_changed"}},
		"higher flag after another event": {stuck, func(w *world, _ *model.Delivery) {
			w.event("D-1", "CREATED", 0).Dimensions[model.OrderID], w.rules.stuck = "O-1", time.Hour
			w.restart()
		}, []string{"stuck cleared rules_changed"}},
		"region with a higher threshold": {func(w *world) {
			w.rules.stuckInSeoul = time.Hour
			w.expect(0)
			w.expect(2 * delay)
			stuck(w)
		}, func(_ *world, d *model.Delivery) { d.Dimensions[model.Region] = "seoul" }, []string{"stuck cleared event"}},
		"promise passes": {
			atRisk, func(w *world, _ *model.Delivery) { w.now = w.now.Add(10 * time.Minute) },
			[]string{"at_risk cleared overdue", "overdue raised promise_passed"},
		},
		"at risk in the next status":  {atRisk, event("ASSIGNED", 0), nil},
		"status without a margin":     {atRisk, event("DELIVERING", 0), []string{"at_risk cleared status_changed"}},
		"at risk, and then postponed": {atRisk, postpone, []string{"at_risk cleared promise_changed"}},
		"overdue, and then postponed": {overdue, postpone, []string{"overdue cleared promise_changed"}},
		"smaller margin after the next status": {atRisk, func(w *world, _ *model.Delivery) {
			w.event("D-1", "ASSIGNED", 0)
			w.expect(time.Second)
			w.rules.margin = time.Minute
		}, []string{"at_risk cleared rules_changed"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := enabled(t)
			d := w.event("D-1", "CREATED", 0)
			c.raise(w)
			c.change(w, d)
			var want []string
			for _, text := range c.want {
				want = append(want, "D-1 "+text)
			}
			w.expect(time.Second, want...)
		})
	}
}

func TestWhatWasDueWhenNotificationsWereEnabledIsBackdated(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.event("long ago", "CREATED", time.Hour)
	w.event("within the delay", "CREATED", 30*time.Minute+10*time.Second)
	w.event("afterwards", "CREATED", 29*time.Minute)
	w.expect(0, "long ago stuck raised time_in_status backdated")
	w.restart()
	w.expect(3*time.Minute, "afterwards stuck raised time_in_status", "within the delay stuck raised time_in_status backdated")

	w.event("during a failover", "CREATED", 0)
	w.restart()
	w.expect(50*time.Minute, "during a failover stuck raised time_in_status")
	w.event("while they were off", "CREATED", 0)
	w.restart()
	w.expect(2*time.Hour, "while they were off stuck raised time_in_status backdated")
}

func TestWhatALowerThresholdOrAnImportMakesDueIsBackdated(t *testing.T) {
	w := enabled(t)
	w.event("old", "CREATED", 0)
	w.awaitedSince = noon.Add(12 * time.Minute)
	w.expect(20 * time.Minute)
	w.event("ahead of the clock", "CREATED", 15*time.Minute)
	w.event("new", "CREATED", 0)
	w.rules.stuck = 10 * time.Minute
	w.expect(time.Second, "old stuck raised time_in_status backdated")
	w.event("imported", "CREATED", time.Hour)
	w.expect(time.Second, "imported stuck raised time_in_status backdated")
	w.event("reconciled", "CREATED", 12*time.Minute).Correction = &model.Correction{Kind: model.CorrectionReconcile, AsOf: w.now}
	w.awaitedSince = time.Time{}
	w.expect(time.Second)
	w.expect(12*time.Minute, "ahead of the clock stuck raised time_in_status backdated", "new stuck raised time_in_status", "reconciled stuck raised time_in_status backdated")
}

func TestADeliveryThatAnEventPutsAtRiskIsNews(t *testing.T) {
	w := enabled(t)
	moved := w.event("moved", "CREATED", 0)
	w.promise(moved, time.Hour)
	w.event("promised later", "CREATED", 0)
	reread := w.event("reread", "CREATED", 4*time.Hour)
	w.promise(reread, -3*time.Hour)
	delete(w.rows, "reread")
	w.expect(10 * time.Minute)
	w.promise(w.event("express", "CREATED", 0), 5*time.Minute)
	w.promise(w.event("moved", "CREATED", 0), 2*time.Minute)
	w.promise(w.event("promised later", "CREATED", 0), 5*time.Minute)
	w.rows["reread"] = reread
	w.promise(w.event("reread", "PICKED_UP", 20*time.Second), -190*time.Minute) // repeats it
	w.expect(time.Second, "express at_risk raised promise_near", "moved at_risk raised promise_near",
		"promised later at_risk raised promise_near", "reread overdue raised promise_passed backdated")
}

func TestAReplayCountsOnlyOnceAllOfItHasBeenProcessed(t *testing.T) {
	w := enabled(t)
	w.event("slow partition", "CREATED", 0)
	w.event("stuck", "CREATED", 0)
	w.awaitedSince, w.staleness = noon, time.Second
	w.expect(time.Hour)
	w.awaitedSince = w.now // one partition has reached the end of the backlog
	w.staleness = 3 * time.Minute
	w.expect(2 * time.Second)
	w.expect(2 * time.Minute)
	w.event("slow partition", "DELIVERED", 50*time.Minute)
	w.staleness = time.Second
	w.expect(2*time.Second, "stuck stuck raised time_in_status")
}

func TestABacklogThatFollowsACurrentEventGetsTheDelay(t *testing.T) {
	w := enabled(t)
	w.event("in the backlog", "CREATED", 0)
	w.event("stuck", "CREATED", 0)
	w.awaitedSince = noon
	w.expect(time.Hour)
	w.awaitedSince = w.now
	w.expect(2 * time.Second)
	w.expect(58 * time.Second)
	w.event("in the backlog", "DELIVERED", 50*time.Minute)
	w.expect(2*time.Second, "stuck stuck raised time_in_status")
}

func TestANewWriterGivesABacklogTheDelayToo(t *testing.T) {
	t.Parallel()
	for name, predecessorSawTheEnd := range map[string]bool{"during the outage": false, "during the delay": true} {
		t.Run(name, func(t *testing.T) {
			w := enabled(t)
			w.event("in the backlog", "CREATED", 0)
			w.event("stuck", "CREATED", 0)
			w.awaitedSince = noon
			w.expect(time.Hour)
			w.awaitedSince = time.Time{}
			if predecessorSawTheEnd {
				w.expect(time.Minute) // writes a checkpoint
			}
			w.restart()
			w.expect(2 * time.Second)
			w.expect(58 * time.Second)
			w.event("in the backlog", "DELIVERED", 40*time.Minute)
			w.expect(2*time.Second, "stuck stuck raised time_in_status")
		})
	}
}

func TestANewWriterGivesABacklogTheDelayWhileTheTableLags(t *testing.T) {
	w := enabled(t)
	w.event("in the backlog", "CREATED", 0)
	w.staleness = time.Second
	w.awaitedSince = noon
	w.expect(time.Hour)
	w.awaitedSince = time.Time{}
	w.expect(time.Minute) // the clock now follows an observation from the outage

	w.restart()

	w.expect(2 * time.Second)
	w.expect(2 * time.Second)
	w.expect(delay, "in the backlog stuck raised time_in_status")
}

func TestOnlyTheLastCheckpointCounts(t *testing.T) {
	w := enabled(t)
	w.event("stuck", "CREATED", 0)
	w.awaitedSince = noon
	w.expect(10 * time.Minute)
	duringTheOutage := w.open[notify.CheckpointKey]
	w.awaitedSince = time.Time{}
	w.expect(time.Minute)
	w.expect(time.Minute)

	w.state = notify.NewState(lifecycle, delay)
	for _, checkpoint := range [][]byte{duringTheOutage, w.open[notify.CheckpointKey]} { // not compacted yet
		require.NoError(t, w.state.Restore(notify.CheckpointKey, checkpoint))
	}

	w.expect(20*time.Minute, "stuck stuck raised time_in_status")
}

func TestAnOrdinaryFailoverDoesNotWaitForABacklog(t *testing.T) {
	w := enabled(t)
	w.event("stuck", "CREATED", 0)
	w.expect(30 * time.Minute)
	w.expect(59 * time.Second) // too early for another checkpoint
	w.restart()
	w.expect(30*time.Second, "stuck stuck raised time_in_status")
}

func TestAnInterruptedRoundLeavesTheRestAsNews(t *testing.T) {
	w := enabled(t)
	for i := range 5000 {
		w.event(strconv.Itoa(i), "CREATED", 0)
	}
	w.outcome = func() (kept, known bool) { return true, false }
	first, err := w.round(40 * time.Minute)
	require.ErrorIs(t, err, errCommit)
	require.NotEmpty(t, first)
	require.Less(t, len(first), 2000)
	w.outcome, w.readable = nil, 500
	_, err = w.round(time.Second)
	require.ErrorIs(t, err, notify.ErrNotReady)
	w.readable = -1
	_, err = w.round(time.Second)
	require.NoError(t, err)
	require.Len(t, w.written, 5000)
	for _, n := range w.written {
		require.False(t, n.Backdated, n.DeliveryID)
	}
}

func TestAnUnchangedRoundReadsNoRowAndCommitsOnceAMinute(t *testing.T) {
	w := enabled(t)
	w.promise(w.event("D-1", "CREATED", 0), 0)
	w.expect(time.Hour, "D-1 stuck raised time_in_status", "D-1 overdue raised promise_passed")
	w.commits, w.readable = 0, 0
	for range 90 {
		w.expect(2 * time.Second)
	}
	require.Equal(t, 3, w.commits)
}

func TestRecordsAreAsTheirSchemaSaysAndSurviveTheCodec(t *testing.T) {
	w := enabled(t)
	text, err := os.ReadFile("../codecs/delivery-notification.schema.json")
	require.NoError(t, err)
	document, err := jsonschema.UnmarshalJSON(strings.NewReader(string(text)))
	require.NoError(t, err)
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	require.NoError(t, compiler.AddResource("urn:notification", document))
	schema := compiler.MustCompile("urn:notification")

	d := w.event(`D-"1"`, "CREATED", 0)
	w.promise(d, 0)
	d.Timeline, d.Stays = []model.StatusTimes{{Status: d.Status}}, []model.StatusStart{{Status: d.Status}}
	_, _ = w.round(time.Hour)
	clear(w.rows)
	_, _ = w.round(time.Second)
	require.Len(t, w.written, 4)
	for _, n := range w.written {
		data, err := codecs.NotificationCodec{}.Encode(n)
		require.NoError(t, err)
		var record map[string]any
		require.NoError(t, json.Unmarshal(data, &record))
		require.NoError(t, schema.Validate(record))
		if delivery, ok := record["delivery"].(map[string]any); ok {
			require.Equal(t, []any{nil, nil, "overdue"}, []any{delivery["timeline"], delivery["stays"], delivery["promise"]})
		}
		decoded, err := codecs.NotificationCodec{}.Decode(data)
		require.NoError(t, err)
		require.Equal(t, &n, decoded)
	}
	_, err = codecs.NotificationCodec{}.Decode([]byte(`{"delivery_id":"D-1","outcome":"DELIVERED"}`))
	require.ErrorContains(t, err, "id, kind or state is missing")
}

func TestALowerThresholdIsBackdatedAfterAFailoverToo(t *testing.T) {
	w := enabled(t)
	w.awaitedSince = noon
	w.event("due by the desk", "CREATED", 0)
	w.expect(20 * time.Minute)
	w.rules.stuck = 15 * time.Minute
	w.expect(time.Minute)
	w.event("news", "CREATED", 0)
	w.event("due by the flag", "CREATED", -10*time.Minute)
	w.restart()
	w.awaitedSince = time.Time{}
	w.expect(17*time.Minute - delay) // a backlog may be arriving
	w.expect(delay, "due by the desk stuck raised time_in_status backdated", "news stuck raised time_in_status")
	w.rules.stuck = 6 * time.Minute
	w.restart()
	w.expect(time.Minute, "due by the flag stuck raised time_in_status backdated")
}

func TestANewWriterDoesNotClearWhatWasClearedBeforeCompaction(t *testing.T) {
	w := enabled(t)
	w.promise(w.event("D-1", "CREATED", 0), 0)
	w.expect(time.Hour, "D-1 stuck raised time_in_status", "D-1 overdue raised promise_passed")
	w.event("D-1", "DELIVERED", 0)

	w.restart()
	require.NoError(t, w.state.Restore("stuck/D-1", nil))
	require.NoError(t, w.state.Restore("of-a-later-release/D-1", nil))

	w.expect(time.Second, "D-1 overdue cleared closed")
}

func TestOneKindThatLastsDoesNotHideAnother(t *testing.T) {
	w := enabled(t)
	w.promise(w.event("D-1", "CREATED", 0), time.Hour)

	w.expect(40*time.Minute, "D-1 stuck raised time_in_status")
	w.expect(30*time.Minute, "D-1 overdue raised promise_passed")
}

func TestAChangedThresholdBackdatesNoOtherKind(t *testing.T) {
	w := enabled(t)
	w.promise(w.event("D-1", "CREATED", 0), 15*time.Minute)
	w.rules.stuck = 25 * time.Minute

	w.expect(20*time.Minute, "D-1 overdue raised promise_passed")
}

func TestAPromiseThatIsRestoredIsNews(t *testing.T) {
	w := enabled(t)
	w.promise(w.event("D-1", "DELIVERING", 0), 10*time.Minute)
	w.expect(time.Minute)
	w.promise(w.event("D-1", "DELIVERING", 0), time.Hour)
	w.expect(19 * time.Minute)

	w.promise(w.event("D-1", "DELIVERING", 0), -10*time.Minute)

	w.expect(time.Second, "D-1 overdue raised promise_passed")
}

func TestADeliveryIsDueAtItsMarginAndAtItsPromise(t *testing.T) {
	w := enabled(t)
	w.promise(w.event("D-1", "CREATED", 0), 15*time.Minute)

	atRisk := w.expect(7*time.Minute, "D-1 at_risk raised promise_near")[0]
	overdue := w.expect(10*time.Minute, "D-1 at_risk cleared overdue", "D-1 overdue raised promise_passed")[1]

	require.Equal(t, minute(5), atRisk.DueAt)
	require.Equal(t, minute(15), overdue.DueAt)
}
