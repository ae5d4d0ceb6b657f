package history_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/views/history"
)

// midnight is the beginning of a day, in UTC.
var midnight = time.Date(2024, 11, 30, 0, 0, 0, 0, time.UTC)

// past is a record with n live deliveries.
func past(n int64) *model.PastCounts {
	return &model.PastCounts{
		Position: model.Position{TopicID: "t", Next: []int64{n}}, EventTime: model.None,
		Scopes: []model.ScopeCounts{{Counts: []model.StatusCount{{Status: "CREATED", Live: n}}}},
	}
}

func add(t require.TestingT, h *history.History, at time.Time, n int64) {
	require.NoError(t, h.Add(at, stored.AppendPastCounts(nil, past(n))))
}

// Whatever minutes have a record, each step has the first one in it.
func TestPropertyEachStepHasItsFirstRecord(t *testing.T) {
	t.Parallel()
	testtier.Check(t, func(t *rapid.T) {
		var h history.History
		recorded := map[int64]int64{} // by minute after midnight
		minute := int64(0)
		for n := range int64(rapid.IntRange(0, 300).Draw(t, "records")) {
			minute += rapid.Int64Range(-2, 9).Draw(t, "later") // two owners, outages
			add(t, &h, midnight.Add(time.Duration(minute)*time.Minute+time.Duration(n%60)*time.Second), n+1)
			if recorded[minute] == 0 {
				recorded[minute] = n + 1
			}
		}
		first := rapid.Int64Range(-100, 2000).Draw(t, "first")
		length := rapid.Int64Range(1, 2000).Draw(t, "length")
		step := rapid.Int64Range(1, 200).Draw(t, "step")
		var want, got [][2]int64
		for from := first; from < first+length; from += step {
			for m := from; m < min(from+step, first+length); m++ {
				if n, ok := recorded[m]; ok {
					want = append(want, [2]int64{m, n})
					break
				}
			}
		}
		at := func(minute int64) time.Time { return midnight.Add(time.Duration(minute) * time.Minute) }
		for when, p := range h.Range(at(first), at(first+length), time.Duration(step)*time.Minute, "") {
			got = append(got, [2]int64{int64(when.Sub(midnight) / time.Minute), p.Scopes[0].Counts[0].Live})
		}
		if fmt.Sprint(want) != fmt.Sprint(got) {
			t.Fatalf("want %v, got %v", want, got)
		}
		found := h.At(at(first).Add(59 * time.Second))
		if n, ok := recorded[first]; ok != (found != nil) || ok && found.Position.Next[0] != n {
			t.Fatalf("at minute %d: %v", first, found)
		}
	})
}

func TestRecordsExpireAfterFiveWeeks(t *testing.T) {
	t.Parallel()
	var h history.History
	for day := range 40 {
		add(t, &h, midnight.AddDate(0, 0, day), int64(day))
	}
	require.Nil(t, h.At(midnight.AddDate(0, 0, 3)))
	require.Equal(t, past(4), h.At(midnight.AddDate(0, 0, 4)))
	require.Equal(t, past(39), h.At(midnight.AddDate(0, 0, 39)))
}

func TestATimeInTheFutureCostsNoOtherMinute(t *testing.T) {
	t.Parallel()
	var h history.History
	now := time.Now()
	add(t, &h, now.Add(-time.Minute), 1)
	add(t, &h, now.AddDate(1, 0, 0), 2)
	add(t, &h, now, 3)
	require.Equal(t, past(1), h.At(now.Add(-time.Minute)))
	require.Equal(t, past(3), h.At(now))
}

// This is the bound that docs/reference/history.md states.
func TestTheLargestRecord(t *testing.T) {
	t.Parallel()
	lifecycle := model.BuiltinLifecycle()
	scope := model.ScopeCounts{Scope: "store_id=" + strings.Repeat("x", 256)}
	for i := range lifecycle.Len() {
		scope.Counts = append(scope.Counts, model.StatusCount{Status: lifecycle.Name(model.Status(i)), Live: 1e9})
	}
	p := past(1e12)
	for range 99 {
		p.Position.Next = append(p.Position.Next, 1e12)
	}
	p.Scopes = nil
	for range 1 + 3*history.Values {
		p.Scopes = append(p.Scopes, scope)
		p.Stays = append(p.Stays, model.NewScopeStays(lifecycle, slices.Repeat([]model.Stays{{Live: 1e9, Stuck: 1e9, Median: 1e7, P90: 1e7}}, 7)))
	}
	require.Less(t, len(stored.AppendPastCounts(nil, p)), 75_000)
}

func TestAnInvalidRecordIsRejected(t *testing.T) {
	t.Parallel()
	var h history.History
	require.Error(t, h.Add(midnight, []byte("{}")))
	require.Nil(t, h.At(midnight))
}

// BenchmarkFiveWeeks shows what a replica keeps in memory of a market with 22 counted
// values, and what it costs to read a day or all of it.
func BenchmarkFiveWeeks(b *testing.B) {
	var h history.History
	size := 0
	for minute := range int(history.Kept / time.Minute) {
		p := &model.PastCounts{Position: model.Position{TopicID: "6f1e0c5e9a3b4c1d8e7f001122334455"}, EventTime: int64(minute) * int64(time.Minute)}
		for partition := range 8 {
			p.Position.Next = append(p.Position.Next, int64(minute*(4000+partition)))
		}
		for scope := range 23 {
			counts := model.ScopeCounts{Scope: fmt.Sprintf("region=region-%d", scope)}
			for i, status := range []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING"} {
				counts.Counts = append(counts.Counts, model.StatusCount{Status: status, Live: int64((minute*(i+7)*(scope+3))%997 + 100)})
			}
			p.Scopes = append(p.Scopes, counts)
			var stays model.ScopeStays
			for _, c := range counts.Counts {
				n := int32(c.Live)
				stays.Statuses = append(stays.Statuses, model.StatusStays{Status: c.Status, Stays: model.Stays{Live: n, Stuck: n / 10, Median: n*7%601 + 60, P90: n*13%1801 + 600}})
			}
			p.Stays = append(p.Stays, stays)
		}
		value := stored.AppendPastCounts(nil, p)
		size += len(value)
		require.NoError(b, h.Add(midnight.Add(time.Duration(minute)*time.Minute), value))
	}
	end := midnight.Add(history.Kept)
	for name, length := range map[string]time.Duration{"a day": 24 * time.Hour, "all": history.Kept} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				n := 0
				for range h.Range(end.Add(-length), end, length/288, "") {
					n++
				}
				require.Equal(b, 288, n)
			}
			b.ReportMetric(float64(size)/float64(history.Kept/time.Minute), "bytes/record")
			b.ReportMetric(float64(h.Size())/1e6, "MB")
		})
	}
}
