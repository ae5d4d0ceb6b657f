package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors"
)

const inFlight = 10 * time.Second

var epoch = time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC).UnixNano()

// change is a committed change of a delivery in the database.
type change struct {
	model.Event
	lost bool
}

// world is a database, and one partition that counts its events.
type world struct {
	settings *counting.Settings
	decoder  *input.Decoder
	table    *processors.Replay
	changes  []change // by time

	published []model.Event
}

func drawWorld(t *rapid.T, losses bool) *world {
	s := counting.DefaultSettings()
	s.OrderBy = rapid.SampledFrom([]counting.Order{counting.ByEventTime, counting.BySequence}).Draw(t, "order")
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	w := &world{settings: s, decoder: decoder, table: processors.NewReplay(s)}
	gaps := []time.Duration{300 * time.Millisecond, 3 * time.Second, time.Minute, time.Hour, 20 * time.Hour}
	topicStart := epoch
	if losses {
		gaps = append(gaps, 9*24*time.Hour)
		topicStart += int64(rapid.IntRange(0, 72).Draw(t, "hours before the topic")) * int64(time.Hour)
	}
	sequenced := s.OrderBy == counting.BySequence || rapid.Bool().Draw(t, "events have a sequence")
	live := []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING"}
	for i := range rapid.IntRange(1, 12).Draw(t, "deliveries") {
		at := epoch + int64(rapid.IntRange(0, 40).Draw(t, "start"))*int64(time.Hour) + int64(i)*int64(7*time.Millisecond)
		names := rapid.SliceOfN(rapid.SampledFrom(live), 1, 4).Draw(t, "statuses")
		if !losses || rapid.Bool().Draw(t, "ends") {
			names = append(names, rapid.SampledFrom([]string{"DELIVERED", "FAILED"}).Draw(t, "outcome"))
		}
		for n, name := range names {
			status, _ := s.Lifecycle.Parse(name)
			e := model.Event{DeliveryID: fmt.Sprint("D-", i), Status: status, OccurredAt: at}
			if sequenced {
				e.Sequence, e.Sequenced = int64(n+1), true
			}
			w.changes = append(w.changes, change{e, at < topicStart || losses && rapid.IntRange(0, 3).Draw(t, "loss") == 0})
			at += int64(rapid.SampledFrom(gaps).Draw(t, "gap"))
		}
	}
	slices.SortStableFunc(w.changes, func(a, b change) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) })
	return w
}

// publish sends an event through the codec and the counting rules.
func (w *world) publish(t require.TestingT, e *model.Event) {
	record := &input.Record{Key: e.DeliveryID, Value: input.EncodeNative(e, w.settings.Lifecycle), Timestamp: max(e.OccurredAt, w.table.StreamTime().LastRecord)}
	w.published = append(w.published, *e)
	var d input.Decoded
	w.decoder.Decode(record, &d)
	verdict := w.table.Apply(record, &d, false)
	require.True(t, verdict.Reason == "" || e.Correction == nil, "a correction was rejected: %s", verdict.Detail)
}

// liveStatus returns the live status of a delivery in the table, or "".
func (w *world) liveStatus(id string) string {
	if row := w.table.Row(id); row != nil {
		if st := w.settings.RowState(row, w.table.StreamTime()); !st.Closed {
			return w.settings.Lifecycle.Name(st.Status)
		}
	}
	return ""
}

// timesOfLastStatus returns the times of a delivery's published events since its status last changed. The status starts
// at the first of those times, or at a later one if the delivery was abandoned in between.
func (w *world) timesOfLastStatus(id string) (times []int64) {
	var status model.Status
	for _, e := range w.published {
		if e.DeliveryID != id {
			continue
		}
		if e.Status != status {
			status, times = e.Status, nil
		}
		times = append(times, e.OccurredAt)
	}
	return times
}

func (w *world) liveName(status model.Status) string {
	if w.settings.Lifecycle.Terminal(status) {
		return ""
	}
	return w.settings.Lifecycle.Name(status)
}

// export is the database at one time.
type export struct {
	saved bool // at is when its file was saved, as with --as-of=now
	at    int64
	truth map[string]model.Event
	rows  []corrections.Row
}

// drawExport takes a snapshot shortly after some change. The transactions of the last moments may
// not have been committed yet.
func (w *world) drawExport(t *rapid.T, uncommitted bool) *export {
	x := &export{truth: map[string]model.Event{}}
	x.at = rapid.SampledFrom(w.changes).Draw(t, "last change").OccurredAt +
		int64(rapid.SampledFrom([]time.Duration{0, time.Second, time.Minute, time.Hour}).Draw(t, "pause"))
	for _, c := range w.changes {
		if c.OccurredAt <= x.at && (!uncommitted || c.OccurredAt < x.at-int64(time.Second)) {
			x.truth[c.DeliveryID] = c.Event
		}
	}
	openOnly, sequenced := rapid.Bool().Draw(t, "only live rows"), rapid.Bool().Draw(t, "with sequence")
	precision := int64(rapid.SampledFrom([]time.Duration{time.Nanosecond, time.Second}).Draw(t, "precision"))
	for _, c := range w.changes {
		if e := x.truth[c.DeliveryID]; e == c.Event && (!openOnly || w.liveName(e.Status) != "") {
			e.OccurredAt -= e.OccurredAt % precision
			if !sequenced {
				e.Sequence, e.Sequenced = 0, false
			}
			x.rows = append(x.rows, corrections.NewRow(new(strings.Builder), &e, int64(len(x.rows)+2)))
		}
	}
	return x
}

func (w *world) comparer(x *export) *comparer {
	l := newLedger(w.settings, &corrections.File{Rows: slices.Clone(x.rows)})
	for id, row := range w.table.Rows() {
		l.visit(id, 0, row)
	}
	for _, row := range x.rows {
		l.visitEnding(row.ID(), 0, w.table.Ending(row.ID()))
	}
	l.finished = x.saved
	return newComparer(l, corrections.StreamTimes{w.table.StreamTime()}, x.at, inFlight)
}

func TestAHealthyBusySystemHasNoDifferences(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		w := drawWorld(t, false)
		x := w.drawExport(t, true)
		until := x.at + int64(rapid.SampledFrom([]time.Duration{inFlight, time.Hour, 20 * time.Hour}).Draw(t, "age of the export"))
		for _, c := range w.changes {
			if c.OccurredAt <= until {
				w.publish(t, &c.Event)
			}
		}
		w.publish(t, &model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: until, Sequenced: true})

		c := w.comparer(x)

		require.Nil(t, c.checkAge(true))
		require.Empty(t, c.report(model.Position{}).Differences)
	})
}

func TestCorrectionsRestoreTheExportAndLoseToNewerEvents(t *testing.T) {
	cancelled, _ := model.BuiltinLifecycle().Parse("CANCELLED")
	testtier.Check(t, func(t *rapid.T) {
		w := drawWorld(t, true)
		x := w.drawExport(t, false)
		compared := x.at + int64(rapid.SampledFrom([]time.Duration{0, time.Minute, 10 * time.Hour}).Draw(t, "age of the export"))
		var racing []model.Event
		newest := map[string]model.Event{} // of the events that arrive
		for _, c := range w.changes {
			switch {
			case c.lost || c.OccurredAt > compared+int64(2*time.Hour):
				continue
			case c.OccurredAt <= compared:
				w.publish(t, &c.Event)
			default:
				racing = append(racing, c.Event)
			}
			newest[c.DeliveryID] = c.Event
		}
		// A delivery is settled if nothing that arrives is newer than the export, or close to it.
		settled := func(id string) bool { return newest[id].OccurredAt <= x.at-int64(inFlight) }

		c := w.comparer(x)
		require.Nil(t, c.checkAge(true))
		report := c.report(model.Position{})
		for id, e := range x.truth {
			named := slices.ContainsFunc(report.Differences, func(d Difference) bool { return d.ID == id && d.kind != otherSince })
			if want := w.liveName(e.Status); settled(id) && (want != "" || w.liveStatus(id) != "") {
				require.Equal(t, want != w.liveStatus(id), named, "%s is %q in the export and %q in the table", id, want, w.liveStatus(id))
			}
		}
		// If the exported event is lost, both sides can have the same status with different starts.
		var otherStarts []string
		for _, d := range report.Differences {
			if d.kind == otherSince && settled(d.ID) {
				otherStarts = append(otherStarts, d.ID)
				require.NotEqual(t, newest[d.ID], x.truth[d.ID], "the table has the exported event")
				require.Equal(t, w.liveName(x.truth[d.ID].Status), w.liveStatus(d.ID))
				require.InDelta(t, x.truth[d.ID].OccurredAt, d.exportTime, float64(time.Second))
				require.Contains(t, w.timesOfLastStatus(d.ID), d.tableTime)
				require.Greater(t, d.exportTime, newest[d.ID].OccurredAt)
			}
		}
		for id, e := range x.truth {
			sameStatus := w.liveStatus(id) != "" && w.liveStatus(id) == w.liveName(e.Status)
			farApart := e.OccurredAt-newest[id].OccurredAt > int64(55*time.Minute)
			if settled(id) && sameStatus && farApart {
				require.Contains(t, otherStarts, id)
			}
		}
		for _, c := range report.Counts {
			require.Equal(t, c.Table, c.Export+c.Moved+c.Difference)
		}

		mark := &model.Correction{Kind: model.CorrectionReconcile, By: "test", Reason: "test", AsOf: time.Unix(0, x.at)}
		for e := range c.corrections(report, &cancelled, mark) {
			// An event that is newer than both sides and can still arrive in time must follow the correction.
			if d := c.lookup(e.DeliveryID); d.export != nil {
				require.LessOrEqual(t, e.OccurredAt, max(d.export.OccurredAt, d.occurredAt+1, x.at-int64(w.settings.Lateness)))
			}
			for len(racing) > 0 && rapid.Bool().Draw(t, "a real event comes first") {
				w.publish(t, &racing[0])
				racing = racing[1:]
			}
			w.publish(t, &e)
		}
		for _, e := range racing {
			w.publish(t, &e)
		}

		for id, e := range newest {
			if e.OccurredAt > x.at {
				require.Equal(t, w.liveName(e.Status), w.liveStatus(id), "the newer event of %s must win", id)
			}
		}
		if w.table.StreamTime().Time > compared {
			return // time has passed, so further deliveries may be abandoned
		}
		for id, e := range x.truth {
			if settled(id) {
				require.Equal(t, w.liveName(e.Status), w.liveStatus(id), "status of %s", id)
			}
		}
		again := w.comparer(x)
		for e := range again.corrections(again.report(model.Position{}), &cancelled, mark) {
			t.Fatalf("a second run publishes %+v", e)
		}
	})
}

// The export has whole seconds, so its row looks older than the event before it. Only the sequences order the two.
func TestARepairKeepsAnOldDeliveryLiveWhoseExportedTimeIsRoundedDown(t *testing.T) {
	s := counting.DefaultSettings()
	s.OrderBy = counting.BySequence
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	w := &world{settings: s, decoder: decoder, table: processors.NewReplay(s)}
	event := func(id, name string, after time.Duration, sequence int64) *model.Event {
		return &model.Event{DeliveryID: id, Status: s.Lifecycle.Resolve(name), OccurredAt: epoch + int64(after), Sequence: sequence, Sequenced: true}
	}
	const nineDays = 9 * 24 * time.Hour
	w.publish(t, event("a", "CREATED", 600*time.Millisecond, 1))
	x := &export{at: epoch + int64(nineDays), rows: []corrections.Row{corrections.NewRow(new(strings.Builder), event("a", "ASSIGNED", 0, 2), 2)}}
	c := w.comparer(x)
	mark := &model.Correction{Kind: model.CorrectionReconcile, By: "test", Reason: "test", AsOf: time.Unix(0, x.at)}

	for e := range c.corrections(c.report(model.Position{}), nil, mark) {
		w.publish(t, &e)
	}
	w.publish(t, event("b", "CREATED", nineDays, 1))

	require.Equal(t, "ASSIGNED", w.liveStatus("a"))
}
