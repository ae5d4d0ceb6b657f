package counting_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

func TestApplyFirstEvent(t *testing.T) {
	s := shortSettings()
	at := counting.NewStreamTime()
	at.Watermark = sec(-100)
	got := s.Apply(nil, event("UNKNOWN", 1, eventID("e1"), sequence(4), region("seoul"), rawStatus("배차"), hash(7)), at)
	want := &model.Row{
		Latest:    model.OrderKey{OccurredAt: sec(1), Status: model.Unknown, Sequence: 4, EventID: "e1", Hash: 7},
		RawStatus: "배차",
		Timeline:  []model.StatusTimes{{Status: model.Unknown, First: sec(1), Last: sec(1)}},
	}
	want.Dimensions[model.Region].Value = "seoul"
	require.Equal(t, counting.Applied, got.Result)
	require.Empty(t, cmp.Diff(want, got.Row))
}

func TestApplyDuplicateKeepsTheRow(t *testing.T) {
	s := shortSettings()
	row := fold(s, event("CREATED", 1, region("seoul")))
	got := s.Apply(row, event("CREATED", 1, region("seoul")), counting.NewStreamTime())
	require.Equal(t, counting.Duplicate, got.Result)
	require.Same(t, row, got.Row)
}

func TestApplyStaleEventThatAddsNothingKeepsTheRow(t *testing.T) {
	s := shortSettings()
	row := fold(s, event("CREATED", 1, region("seoul")), event("ASSIGNED", 2))
	got := s.Apply(row, event("CREATED", 1, region("seoul")), counting.NewStreamTime())
	require.Equal(t, counting.Stale, got.Result)
	require.Same(t, row, got.Row)
}

func TestDimensionComesFromTheGreatestEventThatCarriesIt(t *testing.T) {
	s := shortSettings()
	key := func(e *model.Event) *model.OrderKey {
		k := counting.KeyOf(e)
		return &k
	}
	created := event("CREATED", 1, region("seoul"), service("a"))
	assigned := event("ASSIGNED", 2, region("busan"))
	picked := event("PICKED_UP", 3)
	delivering := event("DELIVERING", 4, region("busan"))

	type value = model.RowDimension
	check := func(row *model.Row, wantRegion, wantService value) {
		t.Helper()
		require.Equal(t, wantRegion, row.Dimensions[model.Region])
		require.Equal(t, wantService, row.Dimensions[model.Service])
	}
	row := fold(s, created)
	check(row, value{Value: "seoul"}, value{Value: "a"})
	row = fold(s, created, assigned) // the latest event changes; the old one's key goes into what it alone carried
	check(row, value{Value: "busan"}, value{Value: "a", Key: key(created)})
	row = fold(s, created, assigned, picked)
	check(row, value{Value: "busan", Key: key(assigned)}, value{Value: "a", Key: key(created)})
	row = fold(s, picked, created) // a stale event gives what nobody carried
	check(row, value{Value: "seoul", Key: key(created)}, value{Value: "a", Key: key(created)})
	row = fold(s, picked, created, assigned) // and a greater stale one replaces it
	check(row, value{Value: "busan", Key: key(assigned)}, value{Value: "a", Key: key(created)})
	row = fold(s, picked, assigned, created) // a smaller one does not
	check(row, value{Value: "busan", Key: key(assigned)}, value{Value: "a", Key: key(created)})
	row = fold(s, delivering, assigned) // the latest event carries it
	check(row, value{Value: "busan"}, value{})
	row = fold(s, assigned, delivering) // the same value: still the latest event's
	check(row, value{Value: "busan"}, value{})
}

func TestApplyNeverChangesTheRowItIsGiven(t *testing.T) {
	s := shortSettings()
	events := []*model.Event{
		event("CREATED", 2, region("seoul")), event("ASSIGNED", 3), event("CREATED", 1, service("a")),
		event("CREATED", 4, region("busan")), event("DELIVERED", 5),
	}
	var row *model.Row
	for _, e := range events {
		before := stored.AppendRow(s.Lifecycle, nil, orEmpty(row))
		next := s.Apply(row, e, counting.NewStreamTime()).Row
		require.Equal(t, before, stored.AppendRow(s.Lifecycle, nil, orEmpty(row)))
		row = next
	}
}

func orEmpty(row *model.Row) *model.Row {
	if row == nil {
		return &model.Row{}
	}
	return row
}

func TestApplyRejectsOldEventsOfUnknownDeliveries(t *testing.T) {
	s := shortSettings() // no ending is remembered
	s.TerminalSkew = 2 * time.Second
	at := counting.NewStreamTime()
	at.Time, at.Watermark = sec(20), sec(10)
	observe := func(row *model.Row, e *model.Event) counting.Result {
		got := s.Apply(row, e, at)
		if got.Result == counting.Late {
			require.Same(t, row, got.Row)
		}
		return got.Result
	}
	require.Equal(t, counting.Late, observe(nil, event("CREATED", 10)), "an unknown delivery at the eviction watermark")
	require.Equal(t, counting.Applied, observe(nil, event("CREATED", 10.001)), "after it")
	require.Equal(t, counting.Late, observe(nil, event("DELIVERED", 8)), "by order time")
	require.Equal(t, counting.Applied, observe(nil, event("DELIVERED", 8.001)), "by order time")

	old := fold(s, event("CREATED", 5)) // made when nothing was evicted
	require.Equal(t, counting.Stale, observe(old, event("CREATED", 1)), "no event of a known delivery is late")
	young := s.Apply(nil, event("CREATED", 11), at).Row
	require.Equal(t, counting.Stale, observe(young, event("CREATED", 10)), "whenever its row was made")

	s.RememberEndings = 15 * time.Second
	require.Equal(t, counting.Late, observe(nil, event("CREATED", 5)), "as old as the remembered endings")
	require.Equal(t, counting.Applied, observe(nil, event("CREATED", 5.001)), "an ending would be known")
}
