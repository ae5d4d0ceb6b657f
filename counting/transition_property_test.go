package counting_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// FuzzApply: for any multiset of events of one delivery of which none is late,
// the row is the same in whatever order they are observed, as is where it stands
// at any clock.
func FuzzApply(f *testing.F) { f.Fuzz(rapid.MakeFuzz(applyCommutes)) }

// TestLawApplyCommutes is what FuzzApply fuzzes, on random inputs.
func TestLawApplyCommutes(t *testing.T) { testtier.Check(t, applyCommutes) }

func applyCommutes(t *rapid.T) {
	settings := settingsOf(processorstest.Rules().Draw(t, "rules"))
	at := counting.NewStreamTime()
	at.Watermark = rapid.OneOf(rapid.Just(int64(model.None)), rapid.Int64Range(sec(-20), sec(-5))).Draw(t, "horizon")
	text := rapid.SampledFrom([]string{"", "a", "b"})
	statuses := rapid.SampledFrom([]model.Status{model.Unknown, status("CREATED"), status("ASSIGNED"), status("DELIVERED"), status("FAILED")})
	events := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) *model.Event {
		e := &model.Event{
			DeliveryID: "D",
			Status:     statuses.Draw(t, "status"),
			OccurredAt: sec(float64(rapid.IntRange(0, 2).Draw(t, "at"))),
			Sequence:   rapid.Int64Range(0, 1).Draw(t, "sequence"),
			EventID:    rapid.SampledFrom([]string{"", "", "a"}).Draw(t, "event"),
		}
		e.Sequenced = e.Sequence > 0 || rapid.Bool().Draw(t, "sequenced")
		for _, a := range []model.Dimension{model.Region, model.OrderID} {
			e.Dimensions[a] = text.Draw(t, "attribute")
		}
		e.Hash = settings.Lifecycle.HashEvent(e)
		return e
	}), rapid.SampledFrom([]int{1, 2, 6, 10}).Draw(t, "least events"), 12).Draw(t, "events")

	events = processorstest.Unambiguous(rulesOf(settings), events)

	observe := func(events []*model.Event) *model.Row {
		var row *model.Row
		for _, e := range events {
			tr := settings.Apply(row, e, at)
			require.NotEqual(t, counting.Late, tr.Result)
			row = tr.Row
		}
		return row
	}
	permuted := rapid.Permutation(append(events, events[:len(events)/2]...)).Draw(t, "permuted")
	want, got := observe(events), observe(permuted)
	dropExemptValues(settings, events, permuted, want, got)
	if diff := cmp.Diff(want, got, countingtest.IgnoreRecordOrder()); diff != "" {
		t.Fatalf("(-in one order +in another):\n%s\n%s\n%s", diff, describe(settings, events), describe(settings, permuted))
	}
	at.FirstRecord, at.LastRecord = 0, math.MaxInt64
	for at.Time = sec(0); at.Time < sec(70); at.Time += int64(3 * time.Second) {
		require.Equal(t, settings.RowState(want, at), settings.RowState(got, at))
	}
	require.Equal(t, want.StatusSince(), got.StatusSince())
}

// Events of one delivery give the same row in whatever order they arrive, and
// however often.
func TestPropertyApplyCommutes(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		s := settingsOf(countingtest.AnyRules(t))
		events := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) *model.Event {
			e := event(rapid.SampledFrom([]string{"UNKNOWN", "CREATED", "ASSIGNED", "DELIVERED", "FAILED"}).Draw(t, "status"),
				float64(rapid.IntRange(0, 3).Draw(t, "at")))
			e.Sequence = rapid.Int64Range(0, 2).Draw(t, "sequence")
			e.Sequenced = e.Sequence > 0 || rapid.Bool().Draw(t, "sequenced")
			e.EventID = rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "eventID")
			e.RawStatus = rapid.SampledFrom([]string{"", "x"}).Draw(t, "raw")
			for a := range e.Dimensions {
				e.Dimensions[a] = rapid.SampledFrom([]string{"", "p", "q"}).Draw(t, "attribute")
			}
			e.Hash = model.BuiltinLifecycle().HashEvent(e)
			return e
		}), 1, 8).Draw(t, "events")
		events = processorstest.Unambiguous(rulesOf(s), events)
		for _, other := range [][]*model.Event{rapid.Permutation(events).Draw(t, "permuted"), slices.Concat(events, events)} {
			want, got := fold(s, events...), fold(s, other...)
			dropExemptValues(s, events, other, want, got)
			require.Empty(t, cmp.Diff(want, got, countingtest.IgnoreRecordOrder()))
		}
	})
}

// dropExemptValues clears the dimensions of the rows of two orders of arrival, if the manual lets those differ.
func dropExemptValues(s *counting.Settings, one, other []*model.Event, rows ...*model.Row) {
	if len(processorstest.ExemptRowValues(rulesOf(s), one, other)) > 0 {
		for _, row := range rows {
			clear(row.Dimensions[:])
		}
	}
}

// describe lists events for a failure report.
func describe(s *counting.Settings, events []*model.Event) (lines string) {
	for _, e := range events {
		lines += fmt.Sprintf("%s at %s, sequence %d (%t), ID %q, %q\n",
			s.Lifecycle.Name(e.Status), counting.FormatTime(e.OccurredAt), e.Sequence, e.Sequenced, e.EventID, e.Dimensions)
	}
	return lines
}
