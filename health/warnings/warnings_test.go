package warnings_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
	"deliverystat/health/ledger"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

func TestANotableShareOfUnknownIsAWarning(t *testing.T) {
	for _, test := range []struct {
		unknown, others int64
		share           float64
	}{{0, 0, 0}, {4, 96, 0}, {5, 95, 0.05}, {7, 93, 0.07}, {2, 8, 0}, {3, 7, 0.3}, {1, 1, 0.5}, {2, 2, 0.5}} {
		all := warnings.Of(&warnings.Facts{
			Counts: &model.Counts{All: model.ScopeCounts{Counts: []model.StatusCount{
				{Status: "CREATED", Live: test.others}, {Status: "DELIVERED", Closed: 1000}, {Status: "UNKNOWN", Live: test.unknown},
			}}, Unknown: []model.UnknownStatus{{Name: "AT_HUB"}, {Name: "in\nlocker"}}},
		})
		if test.share == 0 {
			require.Empty(t, all, "%+v", test)
			continue
		}
		require.Len(t, all, 1, "%+v", test)
		require.Equal(t, test.share, all[0].Share)
		require.Contains(t, all[0].Detail, `"AT_HUB", "in\nlocker"`)
	}
}

func TestIncidentsAreGroupedByTopicAndCause(t *testing.T) {
	all := warnings.OfIncidents(&warnings.Facts{}, []model.Incident{
		{Cause: model.CauseOffsetReset, Source: "orders", Partition: 3, From: 7, To: 8, Count: 1},
		{Cause: model.CauseWrongPartition, Partition: 1, From: 2, To: 90, Count: 5},
		{Cause: model.CauseOffsetReset, Source: "orders", Partition: 0, From: 10, To: 20, Count: 10},
		{Cause: model.CauseOffsetReset, Source: "orders", Partition: 1, From: 10, To: 20, Count: 10, Rewound: true},
	})
	require.Len(t, all, 2)
	require.Contains(t, all[0].Detail, "--sources")
	require.Contains(t, all[1].Detail, "partition 0 offsets 10-19, partition 3 offset 7")
	require.Equal(t, "a consumer group offset reset skipped up to 11 records of source orders (partition 0 offsets 10-19, partition 3 offset 7)", all[1].Finding)
	all[0].Detail, all[1].Detail, all[0].Finding, all[1].Finding = "", "", "", ""
	require.Equal(t, []model.Warning{
		{Type: "events_misplaced", Reason: "wrong_partition", Count: 5},
		{Type: "events_skipped", Source: "orders", Reason: "offset_reset", Count: 11},
	}, all)
}

func TestAnAcknowledgmentCoversOnlyWhatItsAuthorSaw(t *testing.T) {
	counts := &model.Counts{Incidents: []model.Incident{
		{Cause: model.CauseKeyMismatch, To: 5, Count: 1, At: 1}, {Cause: model.CauseRetention, To: 9, Count: 9, At: 1},
	}}
	state := &desk.State{}
	facts := &warnings.Facts{Counts: counts, Acknowledged: func(in *model.Incident) bool { return state.Acknowledgment(in) != nil }}
	for i := range counts.Incidents {
		records := state.Acknowledge(desk.Acknowledgment{By: "on-call"}, counts.Incidents[i:i+1], counts.Incidents)
		records[0].Offset = state.Next
		var err error
		state, err = state.Apply(records, state.Next+1)
		require.NoError(t, err)
		require.Len(t, warnings.Of(facts), 1-i)
	}
	counts.Incidents[0].To++
	require.Equal(t, "events_misplaced", warnings.Of(facts)[0].Type)
}

func TestAGroupThatIsFormingIsNoWarning(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	facts := &warnings.Facts{Counts: &model.Counts{}, Now: began.Add(14 * time.Second), Sources: []model.SourceStatus{
		{Topic: "orders", State: model.SourceUnassigned, Since: began, Partitions: []int32{4, 5}},
	}}
	require.Empty(t, warnings.Of(facts))
	facts.Now = began.Add(15 * time.Second)
	require.Contains(t, warnings.Of(facts)[0].Detail, "partition 4, 5")
}

func TestStreamTimeAheadStaysUntilThatTimeHasPassed(t *testing.T) {
	ahead := time.Unix(1_800_000_000, 0)
	facts := &warnings.Facts{
		Counts:       &model.Counts{Incidents: []model.Incident{{Cause: model.CauseFutureEvent, At: ahead.UnixNano()}}},
		Acknowledged: func(*model.Incident) bool { return true }, Now: ahead.Add(-time.Second),
	}
	require.Len(t, warnings.Of(facts), 1)
	facts.Now = ahead
	require.Empty(t, warnings.Of(facts))
}

func TestDifferentSourcesAreAWarningAfter15Minutes(t *testing.T) {
	since := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)
	facts := &warnings.Facts{Counts: &model.Counts{DifferSince: since.UnixNano()}, Now: since.Add(15*time.Minute - time.Second)}
	require.Empty(t, warnings.Of(facts))
	facts.Now = since.Add(15 * time.Minute)
	all := warnings.Of(facts)
	require.Len(t, all, 1)
	require.Equal(t, model.Warning{Type: "settings_differ", Reason: "sources", Detail: all[0].Detail, Finding: all[0].Finding}, all[0])
}

func TestTheRepairOfLateEventsIsToReconcile(t *testing.T) {
	all := warnings.Of(&warnings.Facts{Counts: &model.Counts{
		Rejections: []model.Rejection{{Reason: model.TooLate, Count: 3}},
		Incidents:  []model.Incident{{Cause: model.CauseLate, To: 1, Count: 1}, {Cause: model.CauseDelayed, To: 1, Count: 1}},
	}})
	require.Len(t, all, 3)
	require.Regexp(t, "clock or the date format is wrong, fix the producer or the profile.*at once for a backfill", all[0].Detail)
	for _, w := range all {
		require.Equal(t, []string{"deliverystat reconcile", "deliverystat warnings"}, regexp.MustCompile(`deliverystat \S+`).FindAllString(w.Detail, -1))
	}
}

func TestTheRepairOfRejectedIgnoredAndSkippedEventsIsToReread(t *testing.T) {
	for source, want := range map[string]string{"orders": "deliverystat reread orders", "": "deliverystat reread"} {
		counts := &model.Counts{Rejections: []model.Rejection{{Source: source, Reason: model.MissingField, Count: 3}, {Source: source, Reason: model.AllIgnored}}}
		for _, cause := range []model.Cause{model.CauseOffsetReset, model.CauseTransactionLost, model.CauseWrongPartition, model.CauseKeyMismatch, model.CauseBeforeUpgrade} {
			counts.Incidents = append(counts.Incidents, model.Incident{Cause: cause, Source: source, To: 1, Count: 1})
		}
		all := warnings.Of(&warnings.Facts{Counts: counts})
		require.Len(t, all, 7)
		for _, w := range all {
			require.Equal(t, want, regexp.MustCompile(`deliverystat (reread( orders)?|reconcile|dead-letters replay|leave)`).FindString(w.Detail), w.Detail)
		}
	}
}

func TestMissingEndingsAreLostEvents(t *testing.T) {
	all := warnings.OfIncidents(&warnings.Facts{}, []model.Incident{{Cause: model.CauseEndingsMissing, Partition: 4}, {Cause: model.CauseEndingsMissing, Partition: 1}})
	require.Len(t, all, 1)
	require.Equal(t, model.Warning{Type: "events_lost", Reason: "endings_missing", Detail: all[0].Detail, Finding: all[0].Finding}, all[0])
	require.Contains(t, all[0].Detail, "the table has lost its endings (partition 1, 4)")
}

func TestProcessorsWithoutACommonSourceWarnWithinAMinute(t *testing.T) {
	since := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)
	for lists, want := range map[[2]string]int{
		{"food", "parcel"}:      1,
		{"food", "food,parcel"}: 0, // a rollout adds a source
		{"food", "food"}:        0, // or changes a profile
		{"", "parcel"}:          0, // or adds the first source
	} {
		facts := &warnings.Facts{Counts: &model.Counts{}, Now: since.Add(30 * time.Second)}
		ledger.Summarize(&model.CountsCheckpointRow{
			DifferSince: since.UnixNano(), Partitions: []model.PartitionCounts{{Sources: lists[0]}, {Sources: lists[1]}},
		}, facts.Counts)

		all := warnings.Of(facts)

		require.Len(t, all, want, lists)
		if want > 0 {
			require.Equal(t, model.Warning{Type: "settings_differ", Reason: "sources", Detail: all[0].Detail, Finding: all[0].Finding}, all[0])
			require.Contains(t, all[0].Detail, "--topic-prefix")
		}
	}
}
