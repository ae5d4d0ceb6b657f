package counting_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// These tests run the examples in the comments of the rules. Change an example and its test together.

// example has the settings that the comments assume, and makes events from clock times.
type example struct{ *counting.Settings }

func newExample() example {
	return example{&counting.Settings{
		Lifecycle: model.BuiltinLifecycle(), OrderBy: counting.ByEventTime,
		Lateness: time.Hour, RememberEndings: 5 * time.Hour,
	}}
}

// newFinalExample is newExample with DELIVERED as a final status.
func newFinalExample(t *testing.T) example {
	t.Helper()
	profile, err := input.ParseProfile([]byte(`name: p
event: {delivery_id: id, status: state, occurred_at: at}
lifecycle: [{name: CREATED}, {name: ASSIGNED}, {name: PICKED_UP}, {name: DELIVERED, terminal: true, final: true}]`))
	require.NoError(t, err)
	x := newExample()
	x.Lifecycle = profile.Lifecycle()
	return x
}

func clockTime(clock string) time.Time {
	at, err := time.Parse("2006-01-02 15:04", "2026-03-02 "+clock)
	if err != nil {
		panic(err)
	}
	return at
}

func clockNanos(clock string) int64 { return clockTime(clock).UnixNano() }
func clockOf(nanos int64) string    { return time.Unix(0, nanos).UTC().Format("15:04") }

// event returns the event that a text such as "ASSIGNED 10:00" describes.
func (x example) event(text string, changes ...func(*model.Event)) *model.Event {
	name, clock, _ := strings.Cut(text, " ")
	e := &model.Event{DeliveryID: "a", OccurredAt: clockNanos(clock)}
	e.Status, _ = x.Lifecycle.Parse(name)
	for _, change := range changes {
		change(e)
	}
	e.Hash = x.Lifecycle.HashEvent(e)
	return e
}

func (x example) corrected(text string, c model.Correction) *model.Event {
	c.By = "test"
	return x.event(text, func(e *model.Event) {
		if c.AsOf.IsZero() {
			c.AsOf = time.Unix(0, e.OccurredAt).UTC()
		}
		e.Correction = &c
	})
}

func (x example) deleted(clock string, c model.Correction) *model.Event {
	if c.Kind == "" {
		c.Kind = model.CorrectionDelete
	}
	if c.DeletedRow == "" {
		c.DeletedRow = model.DeletedComplete
	}
	return x.corrected("CANCELLED "+clock, c)
}

// estimated returns DELIVERED as reconcile estimates it from an export of 14:00.
func (x example) estimated(clock string) *model.Event {
	return x.corrected("DELIVERED "+clock, model.Correction{Kind: model.CorrectionReconcile, AsOf: clockTime("14:00")})
}

func (x example) reported(text, clock string, topic uint16) *model.Event {
	return x.event(text, func(e *model.Event) { e.ReportedAt, e.ReportedIn = clockNanos(clock), topic })
}

// row merges events in order. Each is a *model.Event or a text.
func (x example) row(events ...any) (row *model.Row) {
	for _, e := range events {
		if text, ok := e.(string); ok {
			e = x.event(text)
		}
		row = x.Merge(row, e.(*model.Event)).Row
	}
	return row
}

// describe returns the status of a row, its start, and the opening of the delivery.
func (x example) describe(row *model.Row) string {
	if x.RowState(row, counting.NewStreamTime()).Removed {
		return "removed"
	}
	return x.Lifecycle.Name(row.Latest.Status) + " " + clockOf(row.StatusSince()) + ", opened " + clockOf(row.OpenedAt())
}

// ending returns what the eviction of a row leaves.
func (x example) ending(t *testing.T, row *model.Row) *model.Row {
	t.Helper()
	codec := x.NewEndingCodec()
	ending, err := codec.Decode(stored.AppendEnding(nil, 1, codec.Append(nil, row)), 1, model.None)
	require.NoError(t, err)
	require.NotNil(t, ending)
	return ending
}

func TestExamplesOfMerging(t *testing.T) {
	x, final, skewed := newExample(), newFinalExample(t), newExample()
	skewed.TerminalSkew = 10 * time.Minute
	deleted := func(clock string) *model.Event { return x.deleted(clock, model.Correction{}) }
	repeat := x.corrected("ASSIGNED 12:00", model.Correction{Kind: model.CorrectionReconcile, LastEventAt: clockTime("10:00")})
	keyOnly := x.deleted("10:00", model.Correction{DeletedRow: model.DeletedKey})
	tombstone := x.deleted("10:30", model.Correction{Undated: true})
	marked := x.deleted("10:30", model.Correction{Kind: model.CorrectionRemove, Reason: "the row is marked as removed"})
	unmarked := x.event("PICKED_UP 10:40", func(e *model.Event) { e.Unmarked = true })
	removal := x.corrected("PICKED_UP 10:05", model.Correction{Kind: model.CorrectionRemove})
	byOperator := x.corrected("PICKED_UP 10:00", model.Correction{Kind: model.CorrectionClose})
	pickup := x.reported("PICKED_UP 10:00", "10:05", 1)

	for _, c := range []struct {
		rule   string
		x      example
		events []any
		want   string
	}{
		{"a cleanup", x, []any{"DELIVERED 10:00", deleted("10:30")}, "DELIVERED 10:00, opened 10:00"},
		{"overtakes", x, []any{"ASSIGNED 10:00", repeat, "PICKED_UP 11:00"}, "PICKED_UP 11:00, opened 10:00"},
		{"changedBefore", x, []any{"ASSIGNED 10:00", repeat, deleted("11:00")}, "CANCELLED 11:00, opened 10:00"},
		{"a moved row", x, []any{"CREATED 10:00", deleted("10:30"), x.event("PICKED_UP 10:30", sequence(2))}, "PICKED_UP 10:30, opened 10:00"},
		{"a key alone", x, []any{keyOnly}, "removed"},
		{"a key before an event", x, []any{keyOnly, "CREATED 10:30"}, "CREATED 10:30, opened 10:30"},
		{"latest", skewed, []any{"DELIVERED 10:00", removal}, "removed"},
		{"an estimate and the closing", x, []any{"PICKED_UP 10:00", x.estimated("10:01"), "DELIVERED 11:00"}, "DELIVERED 11:00, opened 10:00"},
		{"an estimate and a delete", x, []any{"PICKED_UP 10:00", x.estimated("10:01"), deleted("11:00")}, "CANCELLED 11:00, opened 10:00"},
		{"an estimate and a live event", x, []any{"PICKED_UP 10:00", x.estimated("10:01"), "PICKED_UP 12:00"}, "PICKED_UP 10:00, opened 10:00"},
		{"an estimate and a rating", x, []any{"PICKED_UP 10:00", x.estimated("10:01"), "DELIVERED 16:00"}, "DELIVERED 10:01, opened 10:00"},
		{"reuse: reopened", x, []any{"DELIVERED 10:00", "ASSIGNED 10:30"}, "ASSIGNED 10:30, opened 10:00"},
		{"reuse: new", x, []any{"DELIVERED 10:00", "ASSIGNED 11:30"}, "ASSIGNED 11:30, opened 11:30"},
		{"reuse: a settlement", x, []any{"DELIVERED 10:00", "DELIVERED 11:30"}, "DELIVERED 10:00, opened 10:00"},
		{"reuse: a scan", final, []any{"DELIVERED 10:00", "ASSIGNED 11:30"}, "DELIVERED 10:00, opened 10:00"},
		{"reuse: the first status", final, []any{"DELIVERED 10:00", "CREATED 11:30"}, "CREATED 11:30, opened 11:30"},
		{"Undoes: a later event", x, []any{"ASSIGNED 10:00", tombstone, "PICKED_UP 10:10"}, "PICKED_UP 10:10, opened 10:00"},
		{"Undoes: a duplicate", x, []any{"ASSIGNED 10:00", tombstone, "ASSIGNED 10:00"}, "ASSIGNED 10:00, opened 10:00"},
		{"Undoes: an older event", x, []any{"ASSIGNED 10:00", tombstone, "CREATED 09:50"}, "CANCELLED 10:30, opened 09:50"},
		{"staysRemoved", x, []any{"CREATED 10:00", marked, "PICKED_UP 10:40"}, "removed"},
		{"staysRemoved: unmarked", x, []any{"CREATED 10:00", marked, unmarked}, "PICKED_UP 10:40, opened 10:00"},
		{"a split", x, []any{"CREATED 09:00", "ASSIGNED 12:00", "CANCELLED 10:00"}, "ASSIGNED 12:00, opened 12:00"},
		{"a join", x, []any{"CREATED 09:00", "ASSIGNED 12:00", "CANCELLED 10:00", "CREATED 10:30"}, "ASSIGNED 12:00, opened 09:00"},
		{"needsMiddleTime", x, []any{"ASSIGNED 09:00", "ASSIGNED 09:50", "ASSIGNED 10:40", "CANCELLED 09:10"}, "ASSIGNED 09:50, opened 09:00"},
		{"current", x, []any{"DELIVERED 10:00", "CREATED 12:00", "DELIVERED 13:00", "DELIVERED 13:30"}, "DELIVERED 13:00, opened 12:00"},
		{"since", x, []any{"ASSIGNED 09:00", "ASSIGNED 10:00"}, "ASSIGNED 09:00, opened 09:00"},
		{"since: interrupted", x, []any{"ASSIGNED 09:00", "ASSIGNED 10:00", "PICKED_UP 09:30"}, "ASSIGNED 10:00, opened 09:00"},
		{"reports of one topic", x, []any{pickup, x.reported("ASSIGNED 09:30", "10:20", 1)}, "ASSIGNED 09:30, opened 09:30"},
		{"reports of two topics", x, []any{pickup, x.reported("ASSIGNED 09:30", "10:20", 2)}, "PICKED_UP 10:00, opened 09:30"},
		{"follows", x, []any{byOperator, x.reported("ASSIGNED 09:30", "10:20", 1)}, "PICKED_UP 10:00, opened 09:30"},
		{"lastOfOthersBefore", x, []any{"PICKED_UP 10:10", x.reported("DELIVERED 10:00", "10:30", 1)}, "DELIVERED 10:00, opened 10:00"},
	} {
		t.Run(c.rule, func(t *testing.T) { require.Equal(t, c.want, c.x.describe(c.x.row(c.events...))) })
	}
}

func TestExamplesOfHistories(t *testing.T) {
	x, final := newExample(), newFinalExample(t)

	require.Empty(t, x.row("DELIVERED 10:00", x.estimated("10:00")).Corrections)
	require.Empty(t, x.row(x.estimated("10:00"), "DELIVERED 10:00").Corrections)
	require.NotEmpty(t, x.row(x.estimated("12:00")).Corrections)
	require.Empty(t, x.row(x.estimated("12:00"), "DELIVERED 11:00").Corrections)
	require.True(t, x.Restarts(x.row("DELIVERED 10:00"), x.row("DELIVERED 10:00", "CREATED 12:00")))

	require.Empty(t, x.row("DELIVERED 10:00", "PICKED_UP 09:30").History)
	require.NotEmpty(t, x.row("DELIVERED 10:00", "PICKED_UP 10:30").History)
	require.NotEmpty(t, x.row("DELIVERED 10:00", "CANCELLED 09:00").History)
	require.NotEmpty(t, x.row(x.event("PICKED_UP 10:00", sequence(1)), x.event("ASSIGNED 10:00", sequence(2))).History)

	closing, scan := final.event("DELIVERED 10:00", region("north")), final.event("PICKED_UP 13:00", region("south"))
	require.Equal(t, "north", final.row(closing, scan).Dimensions[model.Region].Value)
	require.Equal(t, "south", final.row(closing, scan, "CREATED 12:00").Dimensions[model.Region].Value)

	pings := []any{"CANCELLED 09:58", "PICKED_UP 10:00"} // the closing makes the row keep a history from the start
	for minute := range 69 {
		pings = append(pings, "PICKED_UP "+clockOf(clockNanos("10:01")+int64(minute)*int64(time.Minute)))
	}
	thinned := x.row(pings...)
	require.Equal(t, "10:07", clockOf(thinned.ThinnedUntil))
	require.Equal(t, "10:00", clockOf(thinned.StatusSince()))
}

func TestExamplesOfDeletes(t *testing.T) {
	x := newExample()
	cleanup := x.deleted("10:30", model.Correction{Requires: model.RequiresClosed})
	require.True(t, x.AdmitDelete(x.row("DELIVERED 10:00"), cleanup))
	require.False(t, x.AdmitDelete(x.row("PICKED_UP 10:00"), cleanup))
	require.False(t, x.AdmitDelete(x.row("DELIVERED 11:00"), cleanup))

	undated := x.deleted("09:00", model.Correction{Undated: true})
	require.True(t, x.AdmitDelete(x.row("PICKED_UP 10:00"), undated))
	require.Equal(t, clockNanos("10:00")+1, undated.OccurredAt)

	require.True(t, x.EndedByDelete(x.row("PICKED_UP 10:00", x.deleted("10:30", model.Correction{}))))
	require.True(t, x.CleanedUp(x.row("DELIVERED 10:00", x.deleted("10:30", model.Correction{}))))
}

func TestExamplesOfEndings(t *testing.T) {
	x := newExample()
	row := x.row("DELIVERED 10:00")
	ending, at := x.ending(t, row), counting.NewStreamTime()
	require.Equal(t, "11:00", clockOf(x.RowState(row, at).Due))
	require.Equal(t, "DELIVERED 10:00, opened 09:30", x.describe(x.Merge(ending, x.event("PICKED_UP 09:30")).Row))

	at.Time, at.Watermark = clockNanos("18:00"), clockNanos("17:00")
	require.Equal(t, "13:00", clockOf(x.Reach(at)))
}

func TestExamplesOfReplacements(t *testing.T) {
	x := newExample()
	replace := func(row *model.Row, retract []string, add ...*model.Event) string {
		r := &counting.Replacement{DeliveryID: "a"}
		for _, clock := range retract {
			r.Retract = append(r.Retract, clockNanos(clock))
		}
		for _, e := range add {
			r.Add = append(r.Add, *e)
		}
		next, _ := x.Replace(row, nil, r, counting.NewStreamTime())
		return x.describe(next)
	}
	byOperator := x.corrected("PICKED_UP 10:00", model.Correction{Kind: model.CorrectionClose})
	tombstone := x.deleted("10:00", model.Correction{Undated: true})
	marked := x.deleted("10:00", model.Correction{Kind: model.CorrectionRemove, Reason: "the row is marked as removed", Undated: true})

	require.Equal(t, "PICKED_UP 10:00, opened 09:00", replace(x.row("CREATED 09:00", "DELIVERED 10:00"), []string{"10:00"}, x.event("PICKED_UP 10:00")))
	require.Equal(t, "PICKED_UP 10:00, opened 10:00", replace(x.row("ASSIGNED 09:00", byOperator), []string{"09:00", "10:00"}))
	require.Equal(t, "PICKED_UP 10:30, opened 10:30", replace(nil, nil, tombstone, x.event("PICKED_UP 10:30")))
	require.Equal(t, "removed", replace(nil, nil, marked, x.event("PICKED_UP 10:30")))
}
