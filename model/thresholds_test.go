package model_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestTheLastMatchingThresholdApplies(t *testing.T) {
	t.Parallel()
	const created, assigned, delivering = model.Status(1), model.Status(2), model.Status(5)
	limits := model.Limits{
		Status: map[model.Status]time.Duration{created: 30 * time.Minute, assigned: time.Hour},
		Where: []model.ValueLimit{
			{Status: created, Dimension: model.Region, Value: "jeju", After: 2 * time.Hour},
			{Status: created, Dimension: model.Service, Value: "express", After: 10 * time.Minute},
			{Status: assigned, Dimension: model.Region, Value: "jeju"},
			{Status: delivering, Dimension: model.Region, Value: "", After: time.Minute},
		},
	}
	of := func(status model.Status, region, service string) time.Duration {
		dimensions := [model.NumDimensions]string{model.Region: region, model.Service: service}
		return limits.Of(status, &dimensions)
	}
	require.Equal(t, 30*time.Minute, of(created, "seoul", ""))
	require.Equal(t, 2*time.Hour, of(created, "jeju", ""))
	require.Equal(t, 2*time.Hour, of(created, "Jeju", ""))
	require.Equal(t, 10*time.Minute, of(created, "jeju", "express"))
	require.Equal(t, time.Hour, of(assigned, "seoul", ""))
	require.Zero(t, of(assigned, "jeju", ""), "for ever")
	require.Zero(t, of(delivering, "jeju", ""))
	require.Equal(t, time.Minute, of(delivering, "", ""), "those without a region")

	minAfter := func(status model.Status) (time.Duration, bool) { return limits.Least(status) }
	for _, c := range []struct {
		status   model.Status
		minAfter time.Duration
		same     bool
	}{
		{created, 10 * time.Minute, false}, {assigned, time.Hour, false}, {delivering, time.Minute, false}, {model.Status(3), 0, true},
	} {
		got, same := minAfter(c.status)
		require.Equal(t, c.minAfter, got, c.status)
		require.Equal(t, c.same, same, c.status)
	}
}
