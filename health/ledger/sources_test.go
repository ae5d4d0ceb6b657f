package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/health/ledger"
	"deliverystat/model"
)

func summarize(m *ledger.Monitor, now int, partitions ...model.PartitionCounts) *model.Counts {
	row := &model.CountsCheckpointRow{Partitions: partitions}
	m.Checkpoint(row, minute(now))
	counts := &model.Counts{}
	ledger.Summarize(row, counts)
	return counts
}

func TestProcessorsDifferSinceTheFirstCommitWithTwoHashes(t *testing.T) {
	m := ledger.NewMonitor(1, 0)
	first := model.PartitionCounts{SourcesHash: 7}
	olderRelease := model.PartitionCounts{}

	require.Zero(t, summarize(m, 0, olderRelease, first, olderRelease, first).DifferSince)
	since := minute(1).UnixNano()
	require.Equal(t, since, summarize(m, 1, first, model.PartitionCounts{SourcesHash: 8}, first).DifferSince)
	require.Equal(t, since, summarize(m, 2, model.PartitionCounts{SourcesHash: 7, OtherHash: 8}).DifferSince)
	require.Zero(t, summarize(m, 3, first, first).DifferSince)
}

func TestAProcessorWithoutACommonSourceBelongsToAnotherDeployment(t *testing.T) {
	for name, c := range map[string]struct {
		other   model.PartitionCounts
		sources []string
		found   bool
	}{
		"one source in common": {other: model.PartitionCounts{Sources: "parcel,food", SourcesHash: 1, Position: 5}},
		"other sources":        {model.PartitionCounts{Sources: "parcel,mail", Position: 5}, []string{"parcel", "mail"}, true},
		"only the input":       {model.PartitionCounts{SourcesHash: 1, Position: 5}, nil, true},
		"an empty input":       {other: model.PartitionCounts{SourcesHash: 1}},
		"an older release":     {other: model.PartitionCounts{Position: 5}},
	} {
		partitions := []model.PartitionCounts{{Sources: "food"}, c.other}

		sources, found := ledger.OtherSources(partitions, []string{"grocery", "food"})

		require.Equal(t, c.found, found, name)
		require.ElementsMatch(t, c.sources, sources, name)
		require.Equal(t, c.sources != nil, summarize(ledger.NewMonitor(1, 0), 0, partitions...).Disjoint, name)
	}
}

func TestAProcessorThatHasCountedNothingIsNoOtherDeployment(t *testing.T) {
	_, found := ledger.OtherSources([]model.PartitionCounts{{Sources: "fodo", SourcesHash: 1}}, []string{"food"})

	require.False(t, found)
}

func TestARemovedSourceHasTheGreatestOffsetsOfItsCurrentTopic(t *testing.T) {
	m := ledger.NewMonitor(1, 0)
	consume := func(topicID string, eventTime int, next ...int64) {
		offsets := model.SourceOffsets{Source: "parcel", TopicID: topicID, EventTime: minute(eventTime).UnixNano()}
		for p, n := range next {
			offsets.Partitions = append(offsets.Partitions, model.PartitionOffset{Partition: int32(p), Next: n})
		}
		m.Add(&model.Tally{Sources: "food,parcel", Consumed: []model.SourceOffsets{offsets}})
	}
	consume("deleted", 0, 900, 900, 900)
	consume("current", 20, 50, 3)
	consume("current", 10, 40, 8)
	consume("deleted", 5, 950)
	without := model.PartitionCounts{Sources: "food"}

	during := summarize(m, 30, model.PartitionCounts{Sources: "food,parcel"}, without)
	after := summarize(m, 40, without, without)

	require.Equal(t, []string{"food", "parcel"}, during.Sources)
	require.Equal(t, map[string]int64{"parcel": minute(20).UnixNano()}, during.EventTimes)
	require.Empty(t, during.Removed)
	greatest := []model.PartitionOffset{{Partition: 0, Next: 50}, {Partition: 1, Next: 8}}
	want := []model.SourceOffsets{{Source: "parcel", TopicID: "current", Partitions: greatest}}
	require.Equal(t, want, after.Removed)
}

func TestUnknownStatusesAreSummedOverThePartitions(t *testing.T) {
	first := []model.UnknownStatus{{Name: "AT_HUB", Live: 9}, {Name: "IN_LOCKER", Live: 7, Lasting: 6}}
	second := []model.UnknownStatus{{Name: "IN_LOCKER", Live: 5, Lasting: 4}}

	counts := summarize(ledger.NewMonitor(1, 0), 0,
		model.PartitionCounts{Unknown: first}, model.PartitionCounts{Unknown: second})

	want := []model.UnknownStatus{{Name: "IN_LOCKER", Live: 12, Lasting: 10}, {Name: "AT_HUB", Live: 9}}
	require.Equal(t, want, counts.Unknown)
}

func TestRejectedEventsStillWarnAfterTheLossOfTheCountsTable(t *testing.T) {
	rejected := func(n int64) model.PartitionCounts {
		today := ledger.Day(minute(0).UnixMilli())
		balance := model.Balance{Source: "food", Reason: model.InvalidTime, Day: today, Count: n}
		return model.PartitionCounts{Rejected: []model.Balance{balance}}
	}
	m := ledger.NewMonitor(1, 0)

	for now := range 3 {
		require.Empty(t, summarize(m, now, rejected(1), rejected(1)).Rejections, "a commit adds nothing")
	}
	require.Equal(t, map[string]int64{"food invalid_time": 3}, refused(summarize(m, 3, rejected(2), rejected(1))))
}
