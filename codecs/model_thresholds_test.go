package codecs_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestTheLastMatchingThresholdApplies(t *testing.T) {
	t.Parallel()
	const created, assigned, delivering = codecs.Status(1), codecs.Status(2), codecs.Status(5)
	limits := codecs.Limits{
		Status: map[codecs.Status]time.Duration{created: 30 * time.Minute, assigned: time.Hour},
		Where: []codecs.ValueLimit{
			{Status: created, Dimension: codecs.Region, Value: "jeju", After: 2 * time.Hour},
			{Status: created, Dimension: codecs.Service, Value: "express", After: 10 * time.Minute},
			{Status: assigned, Dimension: codecs.Region, Value: "jeju"},
			{Status: delivering, Dimension: codecs.Region, Value: "", After: time.Minute},
		},
	}
	of := func(status codecs.Status, region, service string) time.Duration {
		attributes := [codecs.NumAttributes]string{codecs.Region: region, codecs.Service: service}
		return limits.Of(status, &attributes)
	}
	require.Equal(t, 30*time.Minute, of(created, "seoul", ""))
	require.Equal(t, 2*time.Hour, of(created, "jeju", ""))
	require.Equal(t, 2*time.Hour, of(created, "Jeju", ""))
	require.Equal(t, 10*time.Minute, of(created, "jeju", "express"))
	require.Equal(t, time.Hour, of(assigned, "seoul", ""))
	require.Zero(t, of(assigned, "jeju", ""), "for ever")
	require.Zero(t, of(delivering, "jeju", ""))
	require.Equal(t, time.Minute, of(delivering, "", ""), "those without a region")

	minAfter := func(status codecs.Status) (time.Duration, bool) { return limits.Least(status) }
	for _, c := range []struct {
		status   codecs.Status
		minAfter time.Duration
		same     bool
	}{
		{created, 10 * time.Minute, false}, {assigned, time.Hour, false}, {delivering, time.Minute, false}, {codecs.Status(3), 0, true},
	} {
		got, same := minAfter(c.status)
		require.Equal(t, c.minAfter, got, c.status)
		require.Equal(t, c.same, same, c.status)
	}
}
