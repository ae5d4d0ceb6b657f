package warnings_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

func TestComparisonsDisproveOnlySomeWarnings(t *testing.T) {
	exported := time.Date(2026, 12, 30, 8, 0, 0, 0, time.UTC)
	f := &warnings.Facts{Counts: &model.Counts{Incidents: []model.Incident{{Cause: model.CauseTransactionLost, At: exported.Add(time.Second).UnixNano()}}}}
	for _, cause := range []model.Cause{
		"retention", "offset_reset", "deliveries_in_doubt",
		"profile_changed", "endings_missing", "source_removed", "zone", "absent", "wrong_partition", "future_event", "of_a_later_release",
	} {
		f.Counts.Incidents = append(f.Counts.Incidents, model.Incident{Cause: cause, At: exported.Add(-time.Hour).UnixNano()})
	}
	for coverage, want := range map[comparison.Coverage][]model.Cause{
		comparison.CoversLittle: nil,
		comparison.CoversCounts: {"retention", "offset_reset"},
		comparison.CoversTimes:  {"retention", "offset_reset", "deliveries_in_doubt"},
	} {
		var got []model.Cause
		for _, in := range warnings.Disproved(f, coverage, exported) {
			got = append(got, in.Cause)
		}
		require.Equal(t, want, got)
	}
}

func TestOneRefusedExportDoesNotChangeTheReasonOfTheWarning(t *testing.T) {
	var record *comparison.Record
	for n, c := range []struct{ refused, reason string }{
		{"", ""}, {"", "deliveries"}, {"the times differ", "deliveries"}, {"the times differ", "zone"},
	} {
		result := comparison.Result{ComparedAt: minute(n), Live: 100, Causes: map[string]int64{"never_seen": 50}}
		record = comparison.Next(record, &comparison.Run{Result: result, Refused: c.refused})

		_, w, _ := warnings.OfComparison(record)

		require.Equal(t, c.reason, w.Reason, "run %d", n)
	}
}
