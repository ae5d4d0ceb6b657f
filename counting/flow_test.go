package counting_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// describeFlow returns the stays of a row in a period, such as "CREATED start left 20s".
func describeFlow(s *counting.Settings, row *model.Row, period model.Period, streamTime float64) (all []string) {
	at := counting.NewStreamTime()
	at.Time = sec(streamTime)
	for _, stay := range s.NewFlowReader(period).Stays(row, at) {
		words := []string{s.Lifecycle.Name(stay.Status)}
		for i, is := range []bool{stay.AtStart, stay.Entered, stay.Left, stay.AtEnd} {
			if is {
				words = append(words, []string{"start", "entered", "left", "end"}[i])
			}
		}
		if stay.Seconds != model.NotMeasured {
			words = append(words, fmt.Sprint(stay.Seconds, "s"))
		}
		all = append(all, strings.Join(words, " "))
	}
	return all
}

func TestTheFlowOfOneDelivery(t *testing.T) {
	corrected := func(c model.Correction) func(*model.Event) {
		return func(e *model.Event) { e.Correction, e.Hash = &c, 1 }
	}
	byHand := model.Correction{Kind: model.CorrectionClose}
	fromExport := func(since float64) model.Correction {
		return model.Correction{Kind: model.CorrectionReconcile, Since: time.Unix(0, sec(since))}
	}
	closedInExport := model.Correction{Kind: model.CorrectionReconcile, ClosedAt: time.Unix(0, sec(130))}
	startsAt := func(at float64) func(*model.Event) { return func(e *model.Event) { e.StartsAt = sec(at) } }
	for name, c := range map[string]struct {
		events []*model.Event
		want   []string
	}{
		"it waits all along":      {[]*model.Event{event("CREATED", 50)}, []string{"CREATED start end"}},
		"it begins at the end":    {[]*model.Event{event("CREATED", 200)}, nil},
		"it closed before":        {[]*model.Event{event("CREATED", 50), event("DELIVERED", 99)}, nil},
		"it changes at the start": {[]*model.Event{event("CREATED", 50), event("DELIVERED", 100)}, []string{"CREATED start left 50s", "DELIVERED entered"}},
		"it changes at the end":   {[]*model.Event{event("CREATED", 150), event("DELIVERED", 200)}, []string{"CREATED entered end"}},
		"a repeat starts no stay": {
			[]*model.Event{event("CREATED", 50), event("CREATED", 110), event("ASSIGNED", 120)},
			[]string{"CREATED start left 70s", "ASSIGNED entered end"},
		},
		"a second attempt": {
			[]*model.Event{event("DELIVERING", 110), event("FAILED", 120), event("DELIVERING", 150), event("DELIVERED", 190)},
			[]string{"DELIVERING entered left 10s", "FAILED entered", "DELIVERING entered left 40s", "DELIVERED entered"},
		},
		"a scheduled order": {
			[]*model.Event{event("CREATED", 50, startsAt(130)), event("ASSIGNED", 120), event("PICKED_UP", 145)},
			[]string{"CREATED start left", "ASSIGNED entered left 15s", "PICKED_UP entered end"},
		},
		"a closing by hand": {
			[]*model.Event{event("CREATED", 50), event("CANCELLED", 150, corrected(byHand))},
			[]string{"CREATED start left", "CANCELLED entered"},
		},
		"a repaired closing": {
			[]*model.Event{event("CREATED", 50), event("DELIVERED", 250, corrected(closedInExport))},
			[]string{"CREATED start left", "DELIVERED entered"},
		},
		"a repaired status": {
			[]*model.Event{event("CREATED", 50), event("PICKED_UP", 250, corrected(fromExport(140)))},
			[]string{"CREATED start left", "PICKED_UP entered end"},
		},
		"an event after a repair": {
			[]*model.Event{event("CREATED", 50), event("PICKED_UP", 140, corrected(fromExport(140))), event("DELIVERED", 170)},
			[]string{"CREATED start left", "PICKED_UP entered left 30s", "DELIVERED entered"},
		},
		"a removal": {[]*model.Event{event("CREATED", 150), event("CREATED", 160, corrected(model.Correction{Kind: model.CorrectionRemove}))}, nil},
	} {
		s := defaultSettings()
		require.Equal(t, c.want, describeFlow(s, fold(s, c.events...), model.Period{From: sec(100), To: sec(200)}, 300), name)
	}
}

func TestAnAbandonmentEndsAStayWithoutMeasuringIt(t *testing.T) {
	s := defaultSettings()
	s.AbandonAfter = 100 * time.Second
	row, period := fold(s, event("PICKED_UP", 50)), model.Period{From: sec(100), To: model.Unbounded}
	require.Equal(t, []string{"PICKED_UP start end"}, describeFlow(s, row, period, 150))
	require.Equal(t, []string{"PICKED_UP start left", "ABANDONED entered"}, describeFlow(s, row, period, 151))
}

// Events arrive in any order, and some twice. The stocks are what the latest event before each end of the period says.
func TestPropertyTheFlowIsConserved(t *testing.T) {
	statuses := []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING", "FAILED", "DELIVERED"}
	testtier.Check(t, func(t *rapid.T) {
		s := defaultSettings()
		var events []*model.Event
		for _, at := range rapid.SliceOfNDistinct(rapid.IntRange(0, 12), 1, 7, rapid.ID).Draw(t, "times") {
			events = append(events, event(rapid.SampledFrom(statuses).Draw(t, "status"), float64(at)))
		}
		row := fold(s, append(events, rapid.SliceOfN(rapid.SampledFrom(events), 0, 2).Draw(t, "duplicates")...)...)
		slices.SortFunc(events, func(a, b *model.Event) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) })
		stockAt := func(at int64) map[model.Status]int {
			stock := map[model.Status]int{}
			for _, e := range events {
				if e.OccurredAt < at {
					if clear(stock); !s.Lifecycle.Terminal(e.Status) {
						stock[e.Status] = 1
					}
				}
			}
			return stock
		}
		for from := range 14 {
			for _, to := range []int64{sec(float64(from + 1)), sec(float64(from + 5)), model.Unbounded} {
				period := model.Period{From: sec(float64(from)), To: to}
				atStart, atEnd := map[model.Status]int{}, map[model.Status]int{}
				for _, stay := range s.NewFlowReader(period).Stays(row, counting.NewStreamTime()) {
					if s.Lifecycle.Terminal(stay.Status) {
						continue
					}
					one := map[bool]int{true: 1}
					require.Equal(t, one[stay.AtEnd], one[stay.AtStart]+one[stay.Entered]-one[stay.Left])
					for stock, is := range map[*map[model.Status]int]bool{&atStart: stay.AtStart, &atEnd: stay.AtEnd} {
						if is {
							(*stock)[stay.Status]++
						}
					}
				}
				if !row.Partial() {
					require.Equal(t, stockAt(period.From), atStart, "at the start of %d", from)
				}
				if !row.Partial() || to == model.Unbounded {
					require.Equal(t, stockAt(period.To), atEnd, "at the end of %d", from)
				}
			}
		}
	})
}

func TestADeliveryThatBeginsWithACorrectionInThePeriodIsPartial(t *testing.T) {
	exported := func(c model.Correction) func(*model.Event) {
		c.Kind = model.CorrectionReconcile
		return func(e *model.Event) { e.Correction, e.Hash = &c, 1 }
	}
	since := func(at float64) func(*model.Event) { return exported(model.Correction{Since: time.Unix(0, sec(at))}) }
	closedAt := exported(model.Correction{ClosedAt: time.Unix(0, sec(130))})
	s := defaultSettings()
	reader := s.NewFlowReader(model.Period{From: sec(100), To: model.Unbounded})
	for name, c := range map[string]struct {
		events []*model.Event
		want   bool
	}{
		"only a closing":         {[]*model.Event{event("DELIVERED", 250, closedAt)}, true},
		"only a live status":     {[]*model.Event{event("PICKED_UP", 250, since(140))}, true},
		"a real event follows":   {[]*model.Event{event("PICKED_UP", 150, since(140)), event("DELIVERED", 170)}, true},
		"before the period":      {[]*model.Event{event("PICKED_UP", 95, since(90)), event("DELIVERED", 170)}, false},
		"live since before it":   {[]*model.Event{event("PICKED_UP", 150, since(90))}, false},
		"a real event is first":  {[]*model.Event{event("CREATED", 110), event("DELIVERED", 250, closedAt)}, false},
		"without any correction": {[]*model.Event{event("PICKED_UP", 110)}, false},
	} {
		require.NotEmpty(t, reader.Stays(fold(s, c.events...), counting.NewStreamTime()), name)
		require.Equal(t, c.want, reader.Partial(), name)
	}
}

// readFlow returns the region and the statuses of each delivery that a row adds to a period, and the oldest closing.
func readFlow(s *counting.Settings, row *model.Row, from float64) (all []string, oldestClosing int64) {
	reader := s.NewFlowReader(model.Period{From: sec(from), To: model.Unbounded})
	reader.Read(row, counting.NewStreamTime(), func(delivery *model.Row, stays []model.FlowStay, partial bool) {
		words := []string{delivery.Dimensions[model.Region].Value}
		for _, stay := range stays {
			words = append(words, s.Lifecycle.Name(stay.Status))
		}
		if partial {
			words = append(words, "partial")
		}
		all = append(all, strings.TrimSpace(strings.Join(words, " ")))
	})
	return all, reader.OldestClosing()
}

func TestTheFlowHasTheEarlierDeliveriesOfAnID(t *testing.T) {
	s := rememberingSettings()
	marked := func(c model.Correction) func(*model.Event) {
		return func(e *model.Event) { e.Correction, e.Hash = &c, 1 }
	}
	first := []*model.Event{event("CREATED", 10, countingtest.Region("busan")), event("DELIVERED", 20)}
	second := event("CREATED", 40, countingtest.Region("seoul"))
	for name, c := range map[string]struct {
		later []*model.Event
		from  float64
		want  []string
	}{
		"each has its own region":  {[]*model.Event{second}, 15, []string{"busan CREATED DELIVERED", "seoul CREATED"}},
		"the first closed earlier": {[]*model.Event{second}, 21, []string{"seoul CREATED"}},
		"the second was removed": {
			[]*model.Event{second, event("CREATED", 41, marked(model.Correction{Kind: model.CorrectionRemove}))},
			15,
			[]string{"busan CREATED DELIVERED"},
		},
		"a repair has restated the closing after a stray scan": {
			[]*model.Event{second, event("DELIVERED", 41, marked(model.Correction{Kind: model.CorrectionReconcile, ClosedAt: time.Unix(0, sec(20))}))},
			15,
			[]string{"busan CREATED DELIVERED"},
		},
	} {
		got, oldestClosing := readFlow(s, fold(s, slices.Concat(first, c.later)...), c.from)
		require.Equal(t, c.want, got, name)
		require.Equal(t, sec(20), oldestClosing, name)
	}
}

func TestTheFlowIsPartialIfARowHasDroppedADeliveryOfThePeriod(t *testing.T) {
	s := rememberingSettings()
	var events []*model.Event
	for i := range 40 { // a row keeps 64 events
		events = append(events, event("CREATED", float64(10*i)), event("DELIVERED", float64(10*i+1)))
	}
	row := fold(s, events...)

	all, _ := readFlow(s, row, 0)
	require.Equal(t, "CREATED DELIVERED partial", all[0])
	recent, _ := readFlow(s, row, 380)
	require.Equal(t, []string{"CREATED DELIVERED", "CREATED DELIVERED"}, recent)
}

func TestACorrectionIsNotTheOldestClosing(t *testing.T) {
	s := defaultSettings()
	exported := func(e *model.Event) { e.Correction, e.Hash = &model.Correction{Kind: model.CorrectionReconcile}, 1 }
	_, oldestClosing := readFlow(s, fold(s, event("DELIVERED", 20, exported)), 0)
	require.Equal(t, int64(math.MaxInt64), oldestClosing)
}

// The scan skips the rows of which stored.ClosedBefore is true.
func TestPropertyASkippedRowAddsNothingToTheFlow(t *testing.T) {
	statuses := []string{"CREATED", "DELIVERING", "FAILED", "DELIVERED"}
	testtier.Check(t, func(t *rapid.T) {
		s := settingsOf(countingtest.AnyRules(t))
		var events []*model.Event
		for i, at := range rapid.SliceOfN(rapid.IntRange(0, 20), 1, 7).Draw(t, "times") {
			sequenced := func(e *model.Event) { e.Sequence, e.Sequenced = int64(i), true }
			events = append(events, event(rapid.SampledFrom(statuses).Draw(t, "status"), float64(at), sequenced))
		}
		row := fold(s, events...)
		value := stored.AppendRow(s.Lifecycle, nil, row)
		require.Equal(t, s.Lifecycle.Terminal(row.Latest.Status), stored.ClosedBefore(s.Lifecycle, value, sec(21)))
		for from := range 21 {
			if stored.ClosedBefore(s.Lifecycle, value, sec(float64(from))) {
				all, _ := readFlow(s, row, float64(from))
				require.Empty(t, all, "from %d", from)
			}
		}
	})
}

// The first delivery of a backlog may be abandoned long before the data is complete.
func TestAnAbandonmentIsNotTheOldestClosing(t *testing.T) {
	s := defaultSettings()
	row, at := fold(s, event("CREATED", 20)), counting.NewStreamTime()
	at.Time = sec(20) + int64(s.AbandonAfter+time.Hour)
	require.Equal(t, s.Lifecycle.Abandoned(), s.RowState(row, at).Status)
	reader := s.NewFlowReader(model.Period{From: sec(0), To: model.Unbounded})

	reader.Read(row, at, func(*model.Row, []model.FlowStay, bool) {})

	require.Equal(t, int64(math.MaxInt64), reader.OldestClosing())
}
