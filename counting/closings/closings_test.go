package closings_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/closings"
	"deliverystat/model"
)

func layout(window time.Duration) *closings.Layout {
	return closings.NewLayout(model.BuiltinLifecycle(), window, 0)
}

func TestTheWindowStartsAtTheNextStep(t *testing.T) {
	noon := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC).UnixNano()
	for window, step := range map[time.Duration]time.Duration{
		720 * time.Hour: 15 * time.Minute, 24 * time.Hour: 15 * time.Minute, 23 * time.Hour: 5 * time.Minute, time.Hour: 15 * time.Second,
	} {
		require.Equal(t, noon-int64(window), layout(window).Since(noon, model.None))
		require.Equal(t, noon-int64(window-step), layout(window).Since(noon+1, model.None))
	}
	require.Equal(t, noon-int64(45*time.Minute), layout(24*time.Hour).Since(noon, noon-int64(time.Hour)), "the lateness was raised")
	require.EqualValues(t, model.None, layout(time.Hour).Since(model.None, model.None))
}

func TestALayoutIsSharedOnlyByAllPartitions(t *testing.T) {
	one := layout(time.Hour).Marker().Counts
	require.Equal(t, layout(time.Hour), closings.Shared(one, 1))
	require.Nil(t, closings.Shared(one, 2))
	require.Nil(t, closings.Shared(append(one, layout(time.Minute).Marker().Counts...), 2))
}

// Stored tables have this form.
func TestTheStoredForm(t *testing.T) {
	require.Equal(t, model.ScopeCounts{Scope: "~", Counts: []model.StatusCount{
		{Status: "86400000000000,900000000000,0,,,,,,,,DELIVERED,CANCELLED,RETURNED,FAILED,ABANDONED", Live: 1},
	}}, layout(24*time.Hour).Marker())
	var b closings.Buckets
	b.Add(1000, 7, 3)
	require.Equal(t, []model.ScopeCounts{
		{Scope: "~0/region=a/b", Counts: []model.StatusCount{{Status: "0", Live: 256_007, Closed: 3}}},
	}, b.Cut(nil, "region=a/b", true))
}

func FuzzReservedScopes(f *testing.F) {
	f.Add(layout(time.Hour).Marker().Counts[0].Status, "~0/region=a", int64(256_007))
	f.Add("1,0,0", "~/", int64(0))
	f.Add("1,1,1", "~1/", int64(255))
	f.Fuzz(func(t *testing.T, marker, name string, key int64) {
		var x closings.Index
		scope, _ := x.Set(0, name, []model.StatusCount{{Live: key, Closed: 1}})
		if l := closings.Shared([]model.StatusCount{{Status: marker, Live: 1}}, 1); l != nil {
			require.Equal(t, l, closings.Shared(l.Marker().Counts, 1))
			got := x.Narrow(l, model.ScopeCounts{Scope: scope, Counts: []model.StatusCount{{Status: "CREATED", Live: 2}}}, l.Since(key, model.None))
			require.EqualValues(t, 2, got.Counts[0].Live)
		}
	})
}
