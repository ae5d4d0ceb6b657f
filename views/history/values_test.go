package history_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/views/history"
)

// withCities is a record with the first n of 40 cities. City c has 100-c live deliveries.
func withCities(n int) []byte {
	p := past(1)
	for city := range n {
		counts := []model.StatusCount{{Status: "CREATED", Live: int64(100 - city)}}
		p.Scopes = append(p.Scopes, model.ScopeCounts{Scope: fmt.Sprint("region=city-", city), Counts: counts})
	}
	if n == 40 {
		p.Complete = "region"
	}
	return stored.AppendPastCounts(nil, p)
}

// pointsOf returns the minute of each step of three hours, with the live deliveries of a scope or "?".
func pointsOf(h *history.History, step time.Duration, scope string) (points []string) {
	for at, p := range h.Range(midnight, midnight.Add(3*time.Hour), step, scope) {
		live := "?"
		if counts, known := p.Scope(scope); known {
			live = fmt.Sprint(counts.Counts)
		}
		points = append(points, at.UTC().Format("15:04 ")+live)
	}
	return points
}

func TestAStepPrefersTheRecordThatHasTheValue(t *testing.T) {
	t.Parallel()
	var h history.History
	for minute := range 180 {
		cities := 30
		if minute == 7 || minute == 179 {
			cities = 40
		}
		require.NoError(t, h.Add(midnight.Add(time.Duration(minute)*time.Minute), withCities(cities)))
	}
	require.Equal(t, []string{"00:07 [{CREATED 61 0}]", "01:00 ?", "02:59 [{CREATED 61 0}]"}, pointsOf(&h, time.Hour, "region=city-39"))
	require.Equal(t, []string{"00:07 []", "01:00 ?", "02:59 []"}, pointsOf(&h, time.Hour, "region=city-"), "a city without deliveries")
	require.Equal(t, []string{"00:00 [{CREATED 97 0}]", "01:30 [{CREATED 97 0}]"}, pointsOf(&h, 90*time.Minute, "region=city-3"))
	require.Equal(t, []string{"00:00 ?", "01:30 ?"}, pointsOf(&h, 90*time.Minute, "service=express"))
}

// Each new owner of the counts begins with an hourly record, and a replica may restart every minute.
func TestAnHourKeepsTheSmallerValuesOnce(t *testing.T) {
	t.Parallel()
	var h history.History
	for _, minute := range []int{0, 20, 60, 40} {
		require.NoError(t, h.Add(midnight.Add(time.Duration(minute)*time.Minute), withCities(40)))
	}
	const small, large = " [{CREATED 70 0}]", " [{CREATED 71 0}]"
	require.Equal(t, []string{"00:00" + small, "00:20 ?", "00:40 ?", "01:00" + small}, pointsOf(&h, time.Minute, "region=city-30"))
	require.Equal(t, []string{"00:00" + large, "00:20" + large, "00:40" + large, "01:00" + large}, pointsOf(&h, time.Minute, "region=city-29"))
}

// busyMarket is a record with some values of each dimension, whose names end with padding random letters. All its
// numbers are random, so it compresses worse than real ones.
func busyMarket(random *rand.Rand, values map[string]int, padding int) *model.PastCounts {
	p := past(1)
	p.Stays, p.Promises = make([]model.ScopeStays, 1), make([]model.PromiseCounts, 1)
	var complete []string
	for _, dimension := range []string{"region", "service", "store_id"} {
		complete = append(complete, dimension)
		for value := range values[dimension] {
			name := fmt.Appendf(nil, "%s=%d", dimension, value)
			for range padding {
				name = append(name, byte('a'+random.IntN(26)))
			}
			counts, stays := model.ScopeCounts{Scope: string(name)}, model.ScopeStays{}
			for _, status := range []string{"ASSIGNED", "CREATED", "DELIVERING", "PICKED_UP", "PICKUP_REQUESTED"} {
				live := 1 + random.Int32N(100)
				counts.Counts = append(counts.Counts, model.StatusCount{Status: status, Live: int64(live)})
				stay := model.Stays{Live: live, Stuck: live / 10, Median: random.Int32N(600), P90: 600 + random.Int32N(1800)}
				stays.Statuses = append(stays.Statuses, model.StatusStays{Status: status, Stays: stay})
			}
			p.Scopes, p.Stays = append(p.Scopes, counts), append(p.Stays, stays)
			p.Promises = append(p.Promises, model.PromiseCounts{WithPromise: random.Int32N(500), OnTime: random.Int32N(1000)})
		}
	}
	p.Complete = strings.Join(complete, ",")
	return p
}

func TestTheSmallerValuesTakeAtMost100MB(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		values   map[string]int
		padding  int
		complete string
	}{
		"500 values of each":        {map[string]int{"region": 500, "service": 500, "store_id": 500}, 0, "region,service,store_id"},
		"40 cities and 2000 stores": {map[string]int{"region": 40, "service": 3, "store_id": 2000}, 8, "region,service"},
		"the longest names":         {map[string]int{"region": 40, "service": 500, "store_id": 500}, 250, "region"},
	} {
		var with, without history.History
		random := rand.New(rand.NewPCG(1, 2))
		hourly := history.Hourly(busyMarket(random, c.values, c.padding))
		require.Equal(t, c.complete, hourly.Complete, name)
		require.LessOrEqual(t, len(slices.DeleteFunc(slices.Clone(hourly.Scopes), func(s model.ScopeCounts) bool { return s.Dimension() != "store_id" })), 500)

		for minute := range 61 { // the last one has the hour compressed
			at, usual := midnight.Add(time.Duration(minute)*time.Minute), history.OfAMinute(hourly)
			require.NoError(t, without.Add(at, stored.AppendPastCounts(nil, usual)))
			if minute%7 == 0 { // the owner changes
				usual = hourly
			}
			require.NoError(t, with.Add(at, stored.AppendPastCounts(nil, usual)))
		}
		more := (with.Size() - without.Size()) * int(history.Kept/time.Hour+2)
		t.Logf("%s: %d scopes take %d MB more", name, len(hourly.Scopes), more/1e6)
		require.Positive(t, more, name)
		require.Less(t, more, 100_000_000, name)
	}
}
