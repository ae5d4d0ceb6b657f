package referencemodel_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// Failures of the properties below are run again with
//
//	go test ./counting/referencemodel -run NAME -rapid.seed=N
//
// where N is in the report, or with -rapid.failfile and the file it names.

func newDecoder(t require.TestingT) *input.Decoder {
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	return d
}

// TestFastModelAgreesWithTheModel checks the model for long logs against the one that
// can be checked by reading it, after every record.
func TestFastModelAgreesWithTheModel(t *testing.T) {
	t.Parallel()
	decoder := newDecoder(t)
	testtier.Check(t, func(t *rapid.T) {
		rules := processorstest.Rules().Draw(t, "rules")
		records := processorstest.Records(60).Draw(t, "records")
		described := processorstest.Describe(records)
		slow, fast := referencemodel.New(rules), referencemodel.NewFast(rules)
		for i, e := range processorstest.Entries(decoder, records) {
			e.AcceptLate = rapid.IntRange(0, 5).Draw(t, "accept late") == 5
			want, got := slow.Apply(e), fast.Apply(e)
			ok := want == got && slow.StreamTime == fast.StreamTime && slow.Watermark == fast.Watermark && slow.Reach == fast.Reach &&
				slow.FirstRecord == fast.FirstRecord && slow.LastRecord == fast.LastRecord
			if !ok {
				t.Fatalf("record %d: want %v at stream time %d, watermark %d; got %v at stream time %d, watermark %d\n%s", i,
					want, slow.StreamTime, slow.Watermark, got, fast.StreamTime, fast.Watermark, described)
			}
			require.Equal(t, slow.ClosedFrom("", rules.ClosedSince(slow.StreamTime)), fast.Closed(), "window after record %d\n%s", i, described)
			for _, scope := range append(slow.Scopes(), "region=busan") {
				live, closed := slow.Counts(scope)
				gotLive, gotClosed := fast.Counts(scope)
				if diff := cmp.Diff([]map[string]int{live, closed}, []map[string]int{gotLive, gotClosed}); diff != "" {
					t.Fatalf("counts of %q after record %d (-want +got):\n%s\n%s", scope, i, diff, described)
				}
			}
		}
	})
}

// TestHistoryHasTheCountsOfEveryPosition spreads records over partitions and offsets with
// gaps, and asks for the totals at arbitrary positions afterwards.
func TestHistoryHasTheCountsOfEveryPosition(t *testing.T) {
	t.Parallel()
	decoder := newDecoder(t)
	testtier.Check(t, func(t *rapid.T) {
		rules := processorstest.Rules().Draw(t, "rules")
		entries := processorstest.Entries(decoder, processorstest.Records(40).Draw(t, "records"))
		w := referencemodel.NewHistory(rules, 2)
		type appended struct {
			offset int64
			entry  referencemodel.Entry
		}
		var logs [2][]appended
		next := [2]int64{}
		for _, e := range entries {
			p := rapid.IntRange(0, 1).Draw(t, "partition")
			next[p] += int64(rapid.SampledFrom([]int{0, 0, 0, 1, 5}).Draw(t, "gap"))
			w.Append(int32(p), next[p], e)
			logs[p] = append(logs[p], appended{next[p], e})
			next[p]++
		}
		at := []int64{
			rapid.Int64Range(-1, next[0]).Draw(t, "position 0"),
			rapid.Int64Range(-1, next[1]).Draw(t, "position 1"),
		}
		scope := rapid.SampledFrom(append(w.Scopes(), "region=nowhere")).Draw(t, "scope")
		wantLive, wantRemembered := referencemodel.New(rules).Counts("")
		newest := int64(model.None)
		var models []*referencemodel.Model
		for p, log := range logs {
			m := referencemodel.New(rules)
			models = append(models, m)
			for _, a := range log {
				if a.offset < at[p] {
					m.Apply(a.entry)
				}
			}
			live, closed := m.Counts(scope)
			for name, n := range live {
				wantLive[name] += n
			}
			for name, n := range closed {
				wantRemembered[name] += n
			}
			newest = max(newest, m.StreamTime)
		}
		_, remembered := w.Remembered(scope, at)
		require.Equal(t, wantRemembered, remembered, "at %v", at)

		// A quiet partition retains closings that are outside the window of the busiest one.
		_, wantClosed := referencemodel.New(rules).Counts("")
		for _, m := range models {
			for name, n := range m.ClosedFrom(scope, rules.ClosedSince(newest)) {
				wantClosed[name] += n
			}
		}
		live, closed := w.Counts(scope, at)
		require.Equal(t, wantLive, live, "at %v", at)
		require.Equal(t, wantClosed, closed, "at %v", at)
		require.Equal(t, newest, w.EventTime(at))
		results := w.Results()
		require.Equal(t, len(entries), results[referencemodel.Applied]+results[referencemodel.Duplicate]+results[referencemodel.Stale]+
			results[referencemodel.Ignored]+results[referencemodel.DeadLetter])
	})
}

// TestModelBySentence checks the model itself, against sentences of the design
// that were worked out by hand.
func TestModelBySentence(t *testing.T) {
	t.Parallel()
	l := model.BuiltinLifecycle()
	status := func(name string) model.Status {
		s, ok := l.Lookup(name)
		require.True(t, ok)
		return s
	}
	second := func(n int) int64 { return processorstest.Start.Add(time.Duration(n) * time.Second).UnixNano() }
	rules := referencemodel.Rules{Lifecycle: l, Lateness: 10 * time.Second, AbandonAfter: 60 * time.Second, MaxFuture: time.Minute}
	event := func(name string, at int) *model.Event {
		return &model.Event{DeliveryID: "d", Status: status(name), OccurredAt: second(at)}
	}
	// read gives events at their own time, long after the first record.
	read := func(rules referencemodel.Rules, events ...*model.Event) *referencemodel.Model {
		m := referencemodel.New(rules)
		m.Apply(referencemodel.Entry{Timestamp: second(-100)})
		for _, e := range events {
			m.Apply(referencemodel.Entry{Timestamp: e.OccurredAt, Event: e})
		}
		return m
	}
	of := func(id string, e *model.Event) *model.Event {
		e.DeliveryID = id
		return e
	}

	t.Run("the row is the maximum", func(t *testing.T) {
		t.Parallel()
		m := read(rules, event("CREATED", 0), event("PICKED_UP", 2), event("ASSIGNED", 1))
		require.Equal(t, status("PICKED_UP"), m.Rows()["d"].Status)
		require.Equal(t, referencemodel.Stale, m.Verdicts[3].Result)
	})
	t.Run("rank decides ties", func(t *testing.T) {
		t.Parallel()
		m := read(rules, event("ASSIGNED", 1), event("CREATED", 1))
		require.Equal(t, status("ASSIGNED"), m.Rows()["d"].Status)
	})
	t.Run("terminal skew lets a completion win", func(t *testing.T) {
		t.Parallel()
		skewed := rules
		skewed.TerminalSkew = 3 * time.Second
		m := read(skewed, event("DELIVERED", 1), event("DELIVERING", 3))
		require.Equal(t, status("DELIVERED"), m.Rows()["d"].Status)
	})
	t.Run("a completion is forgotten after the lateness, to the nanosecond", func(t *testing.T) {
		t.Parallel()
		m := read(rules, event("DELIVERED", 0), of("other", event("CREATED", 10)))
		require.Len(t, m.Rows(), 2)
		require.Equal(t, int64(model.None), m.Watermark)
		tick := of("other", event("CREATED", 10))
		tick.OccurredAt++
		m.Apply(referencemodel.Entry{Timestamp: tick.OccurredAt, Event: tick})
		require.Len(t, m.Rows(), 1)
		require.Equal(t, second(0), m.Watermark)
		require.Equal(t, referencemodel.Verdict{Result: referencemodel.DeadLetter, Reason: model.TooLate},
			m.Apply(referencemodel.Entry{Timestamp: second(11), Event: event("DELIVERED", 0)}))
	})
	t.Run("nothing is forgotten before the records span the lateness", func(t *testing.T) {
		t.Parallel()
		m := referencemodel.New(rules)
		for _, e := range []*model.Event{event("DELIVERED", 0), of("other", event("CREATED", 60))} {
			m.Apply(referencemodel.Entry{Timestamp: second(60), Event: e})
		}
		require.Len(t, m.Rows(), 2)
		m.Apply(referencemodel.Entry{Timestamp: second(70)})
		require.Len(t, m.Rows(), 1)
	})
	t.Run("a known delivery is judged by the watermark at its beginning", func(t *testing.T) {
		t.Parallel()
		m := read(rules, event("CREATED", 0), of("other", event("DELIVERED", 5)), of("other still", event("CREATED", 16)))
		require.Equal(t, second(5), m.Watermark)
		require.Equal(t, referencemodel.Stale, m.Apply(referencemodel.Entry{Timestamp: second(16), Event: event("CREATED", -1)}).Result)
		require.Equal(t, model.TooLate, m.Apply(referencemodel.Entry{Timestamp: second(16), Event: of("unknown", event("CREATED", 5))}).Reason)
	})
	t.Run("an abandoned delivery is closed at its last event and re-opened by the next", func(t *testing.T) {
		t.Parallel()
		m := read(rules, event("ASSIGNED", 0), of("other", event("CREATED", 61)))
		d := m.Rows()["d"]
		require.Equal(t, l.Abandoned(), d.Status)
		require.True(t, d.Closed)
		require.Equal(t, second(60), d.ClosedAt)
		_, closed := m.Counts("")
		require.Equal(t, 1, closed["ABANDONED"])
		m.Apply(referencemodel.Entry{Timestamp: second(61), Event: event("PICKED_UP", 5)})
		require.Equal(t, status("PICKED_UP"), m.Rows()["d"].Status)
		require.False(t, m.Rows()["d"].Closed)
	})
	t.Run("since is the first time of the status unless another came between", func(t *testing.T) {
		t.Parallel()
		m := read(rules, event("ASSIGNED", 1), event("ASSIGNED", 5))
		require.Equal(t, second(1), m.Rows()["d"].Since)
		m.Apply(referencemodel.Entry{Timestamp: second(6), Event: event("CREATED", 3)})
		require.Equal(t, second(5), m.Rows()["d"].Since)
	})
	t.Run("each attribute is from the greatest event that carries it", func(t *testing.T) {
		t.Parallel()
		older, newer := event("CREATED", 1), event("ASSIGNED", 2)
		older.Dimensions = [model.NumDimensions]string{model.Region: "seoul", model.OrderID: "o"}
		newer.Dimensions = [model.NumDimensions]string{model.Region: "busan"}
		m := read(rules, newer, older)
		require.Equal(t, [model.NumDimensions]string{model.Region: "busan", model.OrderID: "o"}, m.Rows()["d"].Dimensions)
	})
	t.Run("times that can not be are refused", func(t *testing.T) {
		t.Parallel()
		m := referencemodel.New(rules)
		early := event("CREATED", 0)
		early.OccurredAt = time.Date(2014, 12, 31, 23, 59, 59, 0, time.UTC).UnixNano()
		require.Equal(t, model.InvalidTime, m.Apply(referencemodel.Entry{Timestamp: second(0), Event: early}).Reason)
		require.Equal(t, model.Future, m.Apply(referencemodel.Entry{Timestamp: second(0), Event: event("CREATED", 61)}).Reason)
		require.Equal(t, int64(model.None), m.StreamTime)
	})
}

// Deriving every row for every record made the chaos suite exceed its timeout.
func TestModelDerivesOnlyRowsThatMayBeDue(t *testing.T) {
	m := referencemodel.New(referencemodel.Rules{Lifecycle: model.BuiltinLifecycle(), Lateness: time.Hour, MaxFuture: time.Hour})
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC).UnixNano()
	m.Apply(referencemodel.Entry{Timestamp: now - int64(time.Hour)})
	for i := range 100 {
		m.Apply(referencemodel.Entry{Timestamp: now, Event: &model.Event{DeliveryID: strconv.Itoa(i), Status: 1, OccurredAt: now}})
	}
	require.Len(t, m.Rows(), 100)
	require.Less(t, testing.AllocsPerRun(10, func() { m.Apply(referencemodel.Entry{Timestamp: now}) }), 10.0)
}

func TestAnEndingWhoseStatusHasBecomeLiveAbsorbsNothing(t *testing.T) {
	rules := func(doneIsTerminal bool) referencemodel.Rules {
		r := referencemodel.DefaultRules()
		var err error
		r.Lifecycle, err = model.NewLifecycle([]model.StatusInfo{{Name: "OPEN"}, {Name: "DONE", Terminal: doneIsTerminal}, {Name: "LOST", Terminal: true}})
		require.NoError(t, err)
		return r
	}
	m := referencemodel.New(rules(true))
	send := func(id string, status model.Status, hours int) {
		at := time.Date(2026, 12, 1, hours, 0, 0, 0, time.UTC).UnixNano()
		m.Apply(referencemodel.Entry{Timestamp: at, Event: &model.Event{DeliveryID: id, Status: status, OccurredAt: at}})
	}
	send("ended", 2, 1)
	send("later", 1, 7*24+12)
	require.Contains(t, m.Endings(), "ended")

	m.Switch(rules(false))
	send("ended", 1, 0)

	_, closed := m.Counts("")
	require.Equal(t, 1, closed[model.AbandonedName])
}
