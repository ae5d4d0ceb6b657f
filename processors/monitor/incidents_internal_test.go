package monitor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// The expiries are those of docs/reference/warnings.md.
func TestAnIncidentExpiresAsItsCauseSays(t *testing.T) {
	all := incidents{
		{Cause: model.CauseRetention, At: 100},
		{Cause: "of_a_later_release", At: 100},
		{Cause: model.CauseEndingsMissing, At: 100},
		{Cause: model.CauseSourceRemoved, At: 100},
	}
	for _, step := range []struct {
		before int64
		left   int
	}{{100, 4}, {101, 2}, {130, 2}, {131, 1}, {1 << 62, 1}} {
		all.expire(func(*model.Incident) int64 { return step.before }, 30)
		require.Len(t, all, step.left, "before %d", step.before)
	}
	require.Equal(t, model.CauseSourceRemoved, all[0].Cause)
}
