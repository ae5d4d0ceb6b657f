package warnings

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/model"
)

// The expected values of this file are those of docs/reference/notifications.md.

func TestWhichExportEndsTheDoubtOfEachCause(t *testing.T) {
	noon := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	before, after := noon.Add(-time.Hour), noon.Add(time.Hour)
	shifted := model.TopicLedger{Source: "orders", ShiftEnded: true}
	shifted.Shift.Last = noon.UnixMilli()
	for _, c := range causes {
		t.Run(nameOf(c.Type, c.Reason), func(t *testing.T) {
			judge := func(record *comparison.Record) (Doubt, bool) {
				f := &Facts{Counts: &model.Counts{Topics: []model.TopicLedger{shifted}}, Comparison: record, Now: after}
				in := model.Incident{Cause: c.Reason, Source: "orders", Field: "starts_at", At: noon.UnixNano(), StreamTime: noon.UnixNano()}
				return doubtOf(f, &model.Warning{Type: c.Type, Reason: string(c.Reason)}, &in)
			}
			isDoubt := c.Reach != NoRow // TestTheReachOfEachCause has the expected reaches
			endsWithTimes := c.Reach == RowsBefore || c.Reach == RowsWithoutField
			needsTimes := slices.Contains([]string{"profile_changed", "event_time_shifted", "field_missing"}, c.Type)
			endsWithStatuses := endsWithTimes && !needsTimes

			doubt, holds := judge(&comparison.Record{CleanAt: before, ProvedAt: before})
			require.Equal(t, isDoubt, holds, "an earlier export")
			require.False(t, doubt.RefutedBy(before), "an earlier export agrees with one delivery")
			require.Equal(t, endsWithStatuses, doubt.RefutedBy(after), "a later export agrees with one delivery")

			_, holds = judge(&comparison.Record{CleanAt: after})
			require.Equal(t, isDoubt && !endsWithStatuses, holds, "a later export confirms all statuses")

			_, holds = judge(&comparison.Record{CleanAt: after, ProvedAt: after})
			require.Equal(t, isDoubt && !endsWithTimes, holds, "a later export confirms the times too")
		})
	}
}

func TestWhichMissingFieldsAreADoubt(t *testing.T) {
	for field, want := range map[string][]model.Cause{
		"region":      {"absent", "unreadable"},
		"service":     {"absent", "unreadable"},
		"store_id":    {"absent", "unreadable"},
		"starts_at":   {"absent", "unreadable"},
		"promised_by": {"unreadable"}, // the promise may have been revised
		"closed_at":   nil,
	} {
		for _, cause := range []model.Cause{"absent", "unreadable"} {
			in := model.Incident{Cause: cause, Field: field}

			_, holds := doubtOf(&Facts{Counts: &model.Counts{}}, &model.Warning{Type: FieldMissing, Reason: string(cause)}, &in)

			require.Equal(t, slices.Contains(want, cause), holds, "%s is %s", field, cause)
		}
	}
}
