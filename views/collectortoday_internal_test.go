package views

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"deliverystat/counting/closings"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// steadyCounts returns the counts at the current time if, every quarter of an hour, one delivery closes
// in seoul and two close elsewhere.
func steadyCounts(lateness time.Duration) *model.Counts {
	now, layout := time.Now().UnixNano(), closings.NewLayout(model.BuiltinLifecycle(), lateness, 0)
	window := &model.ClosedWindow{Length: lateness, Step: layout.Step, Since: layout.Since(now, model.None)}
	window.Narrow = func(scope model.ScopeCounts, since int64) model.ScopeCounts {
		quarters := (now-max(since, window.Since))/int64(15*time.Minute) + 1
		each := map[string]int64{"": 3, "region=seoul": 1}[scope.Scope]
		return model.ScopeCounts{Counts: []model.StatusCount{{Status: "CREATED", Live: 9}, {Status: "DELIVERED", Closed: each * quarters}}}
	}
	return &model.Counts{Window: window, Groups: map[string]model.ScopeCounts{"region=seoul": {Scope: "region=seoul"}}}
}

// gatherToday returns the series other than 0 by their label values.
func gatherToday(t *testing.T, zone *time.Location, counts *model.Counts) map[string]float64 {
	t.Helper()
	c := NewCollector(CollectorConfig{Lifecycle: model.BuiltinLifecycle(), Dimensions: []model.Dimension{model.Region}, Zone: zone})
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		c.collectToday(ch, counts, []map[string]bool{{"seoul": true, otherValue: true}})
	}))
	families, err := registry.Gather()
	require.NoError(t, err)
	if len(families) == 0 {
		return nil
	}
	series := map[string]float64{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			var values []string
			for _, l := range m.GetLabel() {
				values = append(values, l.GetValue())
			}
			if n := m.GetGauge().GetValue(); n != 0 {
				series[strings.Join(values, " ")] = n
			}
		}
	}
	return series
}

func TestTodayStartsAtLocalMidnightOrIsAbsent(t *testing.T) {
	const day = 24 * time.Hour
	for _, c := range []struct {
		name, zone, now string
		lateness        time.Duration
		quarters        float64 // that have begun today; 0 if the gauges are absent
	}{
		{"the last second", "Asia/Seoul", "2026-05-04T23:59:59+09:00", day, 96},
		{"the first second", "Asia/Seoul", "2026-05-05T00:00:00+09:00", day, 1},
		{"an offset of 45 minutes", "Asia/Kathmandu", "2026-05-05T01:01:00+05:45", day, 5},
		{"the end of 23 hours", "Europe/Berlin", "2026-03-29T23:59:00+02:00", day, 92},
		{"the 24th of 25 hours", "Europe/Berlin", "2026-10-25T22:59:00+01:00", day, 96},
		{"the 25th hour is beyond the window", "Europe/Berlin", "2026-10-25T23:01:00+01:00", day, 0},
		{"the 25th hour with a longer window", "Europe/Berlin", "2026-10-25T23:59:00+01:00", day + 2*time.Hour, 100},
		{"a day that begins at 01:00", "America/Santiago", "2026-09-06T01:20:00-03:00", day, 2},
		{"a short window", "UTC", "2026-05-05T09:00:00Z", 8 * time.Hour, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				now, err := time.Parse(time.RFC3339, c.now)
				require.NoError(t, err)
				<-time.After(time.Until(now)) // sets the fake clock
				var want map[string]float64
				if series := "DELIVERED " + c.zone; c.quarters > 0 {
					want = map[string]float64{series: 3 * c.quarters, "seoul " + series: c.quarters, "_other " + series: 2 * c.quarters}
				}
				require.Equal(t, want, gatherToday(t, timeparse.Zone(c.zone), steadyCounts(c.lateness)))
			})
		})
	}
}

func TestTodayIsAbsentWithoutACommonWindow(t *testing.T) {
	require.Nil(t, gatherToday(t, nil, &model.Counts{ClosedInexact: true}))
}
