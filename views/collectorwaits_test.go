package views_test

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

// waiting returns the series of a gauge that are not 0 by their label values, and the number of all its series.
func (s *scene) waiting(t *testing.T, name string) (nonZero map[string]float64, series int) {
	t.Helper()
	nonZero = map[string]float64{}
	all := s.families(t)[name].GetMetric()
	for _, m := range all {
		var values []string
		for _, l := range m.GetLabel() {
			values = append(values, l.GetValue())
		}
		if n := m.GetGauge().GetValue(); n != 0 {
			nonZero[strings.Join(values, " ")] = n
		}
	}
	return nonZero, len(all)
}

func TestWaitingDeliveriesAreCountedByAgeWhateverTheThresholds(t *testing.T) {
	for name, dimensions := range map[string][]model.Dimension{"by region": {model.Service, model.Region}, "no dimension": nil} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				storm := &model.Limits{Status: map[model.Status]time.Duration{status(t, "ASSIGNED"): 48 * time.Hour}}
				s := newScene(t, func(cfg *views.CollectorConfig) {
					cfg.MaxValues, cfg.Dimensions, cfg.Limits = 1, dimensions, func() *model.Limits { return storm }
				})
				indexed(s.replica.Deliveries)
				start(t, s.replica.Run)
				now := time.Now().UnixNano()
				var rows []tablestore.Change
				for i, m := range []modelled{
					{region: "seoul", since: now - 4*minute},
					{region: "seoul", since: now - 9*minute},
					{region: "seoul", since: now - 11*minute},
					{region: "seoul", since: now - 3*hour, start: now + hour},     // an order for later
					{region: "seoul", since: now - 3*hour, start: now - 6*minute}, // has waited since its start
					{region: "busan", since: now - 25*hour},
				} {
					m.id, m.status = strconv.Itoa(i), status(t, "ASSIGNED")
					rows = append(rows, m.change())
				}
				s.deliveries.write(0, rows...)
				// That adds a delivery without a region, which has been CREATED for an hour.
				s.recover(t, total("", live("ASSIGNED", 6)), total("region=seoul", live("ASSIGNED", 5)), total("region=busan", live("ASSIGNED", 1)))

				all, series := s.waiting(t, "deliverystat_waiting_deliveries")
				require.Equal(t, map[string]float64{
					"5m ASSIGNED": 4, "10m ASSIGNED": 2, "30m ASSIGNED": 1, "2h ASSIGNED": 1, "1d ASSIGNED": 1,
					"5m CREATED": 1, "10m CREATED": 1, "30m CREATED": 1,
				}, all)
				require.Equal(t, 7*5, series)
				byRegion, series := s.waiting(t, "deliverystat_waiting_deliveries_by_region")
				if dimensions == nil {
					require.Zero(t, series)
					return
				}
				require.Equal(t, map[string]float64{
					"5m seoul ASSIGNED": 3, "10m seoul ASSIGNED": 1,
					"5m _other ASSIGNED": 1, "10m _other ASSIGNED": 1, "30m _other ASSIGNED": 1, "2h _other ASSIGNED": 1, "1d _other ASSIGNED": 1,
					"5m _other CREATED": 1, "10m _other CREATED": 1, "30m _other CREATED": 1,
				}, byRegion)
				require.Equal(t, 2*7*5, series)
			})
		})
	}
}
