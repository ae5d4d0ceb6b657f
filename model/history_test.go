package model_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
	"deliverystat/model/attr"
)

func lifecycleOf(t *testing.T, statuses ...model.StatusInfo) *model.Lifecycle {
	t.Helper()
	l, err := model.NewLifecycle(statuses)
	require.NoError(t, err)
	return l
}

func sampleHistory(unit time.Duration) *model.History {
	start := time.Date(2026, time.December, 1, 10, 0, 0, 0, time.UTC).Add(unit)
	return &model.History{
		Events: []model.OrderKey{
			{OccurredAt: start.UnixNano(), Status: 1, ZeroSequence: true},
			{OccurredAt: start.Add(20 * time.Minute).UnixNano(), Status: 4},
			{OccurredAt: start.Add(19 * time.Minute).UnixNano(), Status: 7, Sequence: -5},
		},
		Dimensions: []model.CarriedDimension{{Dimension: model.Region, Event: 2, Value: "서울"}, {Dimension: model.Service, Value: "food"}},
		Attributes: attr.Of(attr.Value{Name: "note", Text: strings.Repeat("long ", 40)}),
	}
}

func TestAHistoryKeepsTimesOfAnyPrecision(t *testing.T) {
	l := model.BuiltinLifecycle()
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond, time.Nanosecond} {
		var got model.History
		require.NoError(t, l.ReadHistory(string(l.AppendHistory(nil, sampleHistory(unit))), &got))
		require.Equal(t, sampleHistory(unit), &got)
	}
}

// The bytes follow the description in deliverystat.proto. CRC-32 of CREATED is 0x8d7849a2.
func TestStoredHistoriesStayReadable(t *testing.T) {
	var got model.History
	require.NoError(t, model.BuiltinLifecycle().ReadHistory("\x10\x01\x45\x93\x14\x06\x02\x02kr", &got))
	require.Equal(t, model.History{
		Events:     []model.OrderKey{{OccurredAt: 10e9, Status: 1, Sequence: 3}},
		Dimensions: []model.CarriedDimension{{Dimension: model.Region, Value: "kr"}},
	}, got)
}

// The place 5 has unmarked_at minus the time of the first event, and then the attributes.
func TestAHistoryHasItsAttributesAfterTheUnmarkedTime(t *testing.T) {
	l, values := model.BuiltinLifecycle(), attr.Of(attr.Value{Name: "courier", Text: "Kim"})
	const event = "\x10\x01\x44\x93\x00"
	for _, c := range []struct {
		unmarkedAt int64
		values     attr.Values
		encoded    string
	}{
		{0, values, event + "\x05\x0e\x00" + string(values)},
		{3, values, event + "\x05\x0e\x06" + string(values)},
		{3, "", event + "\x05\x01\x06"},
		{0, "", event},
	} {
		want := model.History{Events: []model.OrderKey{{Status: 1}}, UnmarkedAt: c.unmarkedAt, Attributes: c.values}
		got := model.History{Attributes: "of the previous history"}

		require.Equal(t, c.encoded, string(l.AppendHistory(nil, &want)))
		require.NoError(t, l.ReadHistory(c.encoded, &got))
		require.Equal(t, want, got)
	}
}

func TestAHistoryFollowsItsStatusesIntoAnotherLifecycle(t *testing.T) {
	old := lifecycleOf(t, model.StatusInfo{Name: "A"}, model.StatusInfo{Name: "B"}, model.StatusInfo{Name: "C"})
	changed := lifecycleOf(t, model.StatusInfo{Name: "C"}, model.StatusInfo{Name: "RENAMED", Aliases: []string{"A"}})
	var got model.History

	encoded := old.AppendHistory(nil, &model.History{Events: []model.OrderKey{{Status: 1}, {Status: 2}, {Status: 3}}})

	require.NoError(t, changed.ReadHistory(string(encoded), &got))
	require.Equal(t, []model.OrderKey{{Status: 2}, {Status: model.Unknown}, {Status: 1}}, got.Events)
}

// About one pair of names in 32,768 has the same short code, so some of these lifecycles have one.
func TestAHistoryTellsAllStatusesOfALargeLifecycleApart(t *testing.T) {
	sizes := map[int]bool{}
	for n := range 10 {
		var statuses []model.StatusInfo
		var want, got model.History
		for i := range 250 {
			statuses = append(statuses, model.StatusInfo{Name: fmt.Sprintf("S%d_%d", i*i*7919, n*i)})
			want.Events = append(want.Events, model.OrderKey{Status: model.Status(i + 1)})
		}
		l := lifecycleOf(t, statuses...)
		encoded := l.AppendHistory(nil, &want)
		require.NoError(t, l.ReadHistory(string(encoded), &got))
		require.Equal(t, want, got)
		sizes[len(encoded)] = true
	}
	require.Len(t, sizes, 2, "short and long codes")
}

func FuzzReadHistory(f *testing.F) {
	l := model.BuiltinLifecycle()
	valid := string(l.AppendHistory(nil, sampleHistory(time.Millisecond)))
	for _, seed := range []string{valid, valid[:9], valid[:len(valid)-1], "", "\x20\x01\x00\x00\x00", "\x10\xff\xff\xff\xff\x0f"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, b string) {
		var first, second model.History
		if l.ReadHistory(b, &first) != nil {
			return
		}
		require.NotEmpty(t, first.Events)
		for _, a := range first.Dimensions {
			require.Less(t, a.Event, len(first.Events))
		}
		require.NoError(t, l.ReadHistory(string(l.AppendHistory(nil, &first)), &second))
		require.Equal(t, first.Dimensions, second.Dimensions)
		require.Equal(t, first.Attributes, second.Attributes)
	})
}

func TestOnlyALowerCaseUUIDIsPackedInTheKeyOfAnEnding(t *testing.T) {
	require.Equal(t, "\x01\x12\x3e\x45\x67\xe8\x9b\x12\xd3\xa4\x56\x42\x66\x14\x17\x40\x0f", stored.EndingKey("123e4567-e89b-12d3-a456-42661417400f"))
	for _, id := range []string{"D-1", "123E4567-E89B-12D3-A456-42661417400F", "123e4567_e89b-12d3-a456-42661417400f", "123e4567-e89b-12d3-a456-42661417400g"} {
		require.Equal(t, id, stored.EndingKey(id))
	}
}

func FuzzEndingKey(f *testing.F) {
	f.Add("123e4567-e89b-12d3-a456-42661417400f")
	f.Add("seventeen-bytes-x")
	f.Fuzz(func(t *testing.T, id string) {
		_, _, _ = stored.ReadEndingsMarker([]byte(id)) // must not panic
		if id != "" && id[0] >= ' ' {
			require.Equal(t, id, stored.EndingID(stored.EndingKey(id)))
		}
	})
}

// Release 0.12.0 keeps only the last entry in place 5, so it reads a complete ending like one of its own.
func TestACompleteEndingHasItsDetailsBeforeTheUnmarkedTime(t *testing.T) {
	l, values := model.BuiltinLifecycle(), attr.Of(attr.Value{Name: "courier", Text: "Kim"})
	const event = "\x10\x01\x44\x93\x00"
	for encoded, want := range map[string]model.History{
		event + "\x05\x00" + "\x05\x01\x00": {},
		event + "\x05\x09\x02\x04\x06\x08\x0adoor" + "\x05\x0e\x00" + string(values): {
			Attributes: values,
			Details:    model.EndingDetails{RawStatus: "door", Withheld: true, ThinnedUntil: 2, PartialUntil: 3, ForgottenUntil: 4, RememberedFrom: 5},
		},
	} {
		want.Events, want.Complete = []model.OrderKey{{Status: 1}}, true
		var got model.History

		require.Equal(t, encoded, string(l.AppendHistory(nil, &want)))
		require.NoError(t, l.ReadHistory(encoded, &got))
		require.Equal(t, want, got)

		require.NoError(t, l.ReadHistory(event+"\x05\x01\x06", &got))
		require.False(t, got.Complete, "a reduced ending")
		require.Zero(t, got.Details)
	}
}
