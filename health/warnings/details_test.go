package warnings_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

func TestADetailHasTheValuesOfItsIncidents(t *testing.T) {
	partitions := func(n int32) (all []model.Incident) {
		for p := range n {
			all = append(all, model.Incident{Cause: "endings_missing", Partition: p})
		}
		return all
	}
	for want, incidents := range map[string][]model.Incident{
		"up to 1 record of the input":        {{Cause: "retention", Count: 1}},
		"up to 2 records of source a":        {{Cause: "retention", Count: 2, Source: "a"}},
		"been 5:45 hours ahead of":           {{Cause: "zone", To: 345}},
		"been 3:30 hours behind":             {{Cause: "zone", To: -210}},
		"it has up to 7 unread records":      {{Cause: "source_removed", Count: 7}},
		"hide whether it has unread":         {{Cause: "source_removed"}},
		"were none, run deliverystat reread": {{Cause: "topic_replaced"}},
		"are lost: if there were some":       {{Cause: "topic_replaced", Source: "a"}},
		"the counts are right":               {{Cause: "rows_missing"}},
		"acknowledge events_lost":            {{Cause: "rows_missing", At: 1}, {Cause: "rows_missing", Partition: 1}},
		"(partition 0, 1, 2, 3, 4, 5)":       partitions(6),
		"3, 4, 5 and 2 more)":                partitions(8),
	} {
		all := warnings.Of(&warnings.Facts{Counts: &model.Counts{Incidents: incidents}})

		require.Len(t, all, 1, want)
		require.Contains(t, all[0].Detail, want)
	}
}

func TestALossNeedsNoAcknowledgmentIfAScheduledComparisonCanEndIt(t *testing.T) {
	for coverage, want := range map[comparison.Coverage]string{
		comparison.CoversLittle: "deliverystat warnings acknowledge events_lost",
		comparison.CoversCounts: "two recorded comparisons without differences then end this warning",
	} {
		run := &comparison.Run{Result: comparison.Result{Coverage: coverage}, Now: minute(0), Interval: time.Hour}
		f := &warnings.Facts{Comparison: comparison.Next(nil, run), Now: minute(5)}

		require.Contains(t, warnings.OfIncidents(f, []model.Incident{{Cause: "retention"}})[0].Detail, want)
	}
}

func TestTheRepairIsTheSameWhateverTheExportLacks(t *testing.T) {
	for absent := range int64(2) {
		causes := map[string]int64{"missed_event": 3, "never_seen": 4}
		result := comparison.Result{Causes: causes, Absent: absent, LeftOut: absent}
		record := &comparison.Record{Result: result, Warning: &comparison.Warning{Lasting: causes}}

		_, w, _ := warnings.OfComparison(record)

		require.EqualValues(t, 7, w.Count)
		require.Contains(t, w.Detail, "(4 never_seen, 3 missed_event)")
		require.Contains(t, w.Detail, "--as-of=now --repair with a current export that has the recently closed rows too;")
	}
}

func TestOtherWarningsHideOnlyTheRejectedEventsThatTheyDescribe(t *testing.T) {
	all := warnings.Of(&warnings.Facts{Counts: &model.Counts{
		Sources: []string{"orders"},
		Rejections: []model.Rejection{
			{Source: "orders", Reason: model.MissingField, Count: 5},
			{Reason: model.MissingField, Count: 5, Share: 0.012},
		},
		Incidents: []model.Incident{
			{Cause: "delete_without_id", Source: "orders", Count: 3},
			{Cause: "delete_without_id", Source: "orders", Count: 2, Partition: 1},
		},
	}})

	require.Equal(t, []string{"events_refused ", "events_lost orders"}, named(all))
	require.Equal(t, 0.02, all[0].Share)
	require.Contains(t, all[0].Detail, "dead-letters list, and have it send these events to a source")
}

func TestOnlyAFieldThatIsCountedCanBeMissing(t *testing.T) {
	topic := model.TopicLedger{}
	for _, field := range []string{"promised_by", "region", "store_id"} {
		topic.Feed.Fields = append(topic.Feed.Fields, model.Incident{Cause: "absent", Field: field})
	}
	counts := &model.Counts{Topics: []model.TopicLedger{topic}, Dimensions: []string{"region"}}

	all := warnings.Of(&warnings.Facts{Counts: counts})

	require.Len(t, all, 2)
	require.Equal(t, []string{"promised_by", "region"}, []string{all[0].Field, all[1].Field})
}

func TestOnlyAnUnacknowledgedChangeOfTheProfileAwaitsReread(t *testing.T) {
	changes := []model.Incident{{Cause: "profile_changed", At: 2}, {Cause: "profile_changed", At: 1}}
	f := &warnings.Facts{Counts: &model.Counts{Incidents: append(changes, model.Incident{Cause: "retention", At: 3})}}

	newest, _ := warnings.AwaitsReread(f)
	require.Equal(t, changes[0], newest)

	acknowledge(f, warnings.ProfileChanged)
	_, found := warnings.AwaitsReread(f)
	require.False(t, found)
}

func TestTenDeliveriesWithALastingUnknownStatusAreAWarning(t *testing.T) {
	for lasting, want := range map[int64]int{9: 0, 10: 1} {
		counts := &model.Counts{Unknown: []model.UnknownStatus{{Name: "AT_HUB"}, {Name: "DONE", Lasting: lasting}}}
		counts.All.Counts = []model.StatusCount{{Status: "UNKNOWN", Live: 20}, {Status: "CREATED", Live: 5000}}

		require.Len(t, warnings.Of(&warnings.Facts{Counts: counts}), want)
	}
}

func TestADimensionWithTooManyValuesIsToBeLeftOut(t *testing.T) {
	dimensions := []string{"region", "store_id"}
	counts := &model.Counts{Groups: map[string]model.ScopeCounts{}}
	for i := range model.MaxDimensionValues {
		counts.Groups[fmt.Sprint("store_id=", i)] = model.ScopeCounts{}
	}
	require.Nil(t, warnings.OfDimension(counts, "store_id", dimensions))

	counts.Groups["store_id=last"] = model.ScopeCounts{}

	require.Contains(t, warnings.OfDimension(counts, "store_id", dimensions).Detail, "--dimensions=region ")
}

func TestOnlyRecordedWarningsCanBeAcknowledged(t *testing.T) {
	require.ElementsMatch(t, []string{
		"events_skipped", "events_lost", "events_misplaced", "events_refused", "events_ignored", "stream_time_ahead",
		"profile_changed", "event_time_shifted", "field_missing", "source_silent", "source_gap",
		"differs_from_database", "summaries_incomplete",
	}, warnings.IncidentTypes())
	require.Subset(t, warnings.Types(), []string{"events_lost", "unknown_statuses"}, "conditions have a metric too")
}
