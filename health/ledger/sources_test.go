package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/health/ledger"
)

func summarize(m *ledger.Monitor, now int, partitions ...codecs.PartitionCounts) *codecs.Counts {
	row := &codecs.CountsProgress{Partitions: partitions}
	m.Checkpoint(row, minute(now))
	counts := &codecs.Counts{}
	ledger.Summarize(row, counts)
	return counts
}

func TestProcessorsDifferSinceTheFirstCommitWithTwoHashes(t *testing.T) {
	m := ledger.NewMonitor(1, 0)
	first := codecs.PartitionCounts{SourcesHash: 7}
	olderRelease := codecs.PartitionCounts{}

	require.Zero(t, summarize(m, 0, olderRelease, first, olderRelease, first).DifferSince)
	since := minute(1).UnixNano()
	require.Equal(t, since, summarize(m, 1, first, codecs.PartitionCounts{SourcesHash: 8}, first).DifferSince)
	require.Equal(t, since, summarize(m, 2, codecs.PartitionCounts{SourcesHash: 7, OtherHash: 8}).DifferSince)
	require.Zero(t, summarize(m, 3, first, first).DifferSince)
}

func TestAProcessorWithoutACommonSourceBelongsToAnotherDeployment(t *testing.T) {
	for name, c := range map[string]struct {
		other   codecs.PartitionCounts
		sources []string
		found   bool
	}{
		"one source in common": {other: codecs.PartitionCounts{Sources: "parcel,food", SourcesHash: 1, Position: 5}},
		"other sources":        {codecs.PartitionCounts{Sources: "parcel,mail", Position: 5}, []string{"parcel", "mail"}, true},
		"only the input":       {codecs.PartitionCounts{SourcesHash: 1, Position: 5}, nil, true},
		"an empty input":       {other: codecs.PartitionCounts{SourcesHash: 1}},
		"an older release":     {other: codecs.PartitionCounts{Position: 5}},
	} {
		partitions := []codecs.PartitionCounts{{Sources: "food"}, c.other}

		sources, found := ledger.OtherSources(partitions, []string{"grocery", "food"})

		require.Equal(t, c.found, found, name)
		require.ElementsMatch(t, c.sources, sources, name)
		require.Equal(t, c.sources != nil, summarize(ledger.NewMonitor(1, 0), 0, partitions...).Disjoint, name)
	}
}

func TestAProcessorThatHasCountedNothingIsNoOtherDeployment(t *testing.T) {
	_, found := ledger.OtherSources([]codecs.PartitionCounts{{Sources: "fodo", SourcesHash: 1}}, []string{"food"})

	require.False(t, found)
}

func TestARemovedSourceHasTheGreatestOffsetsOfItsCurrentTopic(t *testing.T) {
	m := ledger.NewMonitor(1, 0)
	consume := func(topicID string, eventTime int, next ...int64) {
		offsets := codecs.SourceOffsets{Source: "parcel", TopicID: topicID, EventTime: minute(eventTime).UnixNano()}
		for p, n := range next {
			offsets.Partitions = append(offsets.Partitions, codecs.PartitionOffset{Partition: int32(p), Next: n})
		}
		m.Add(&codecs.Tally{Sources: "food,parcel", Consumed: []codecs.SourceOffsets{offsets}})
	}
	consume("deleted", 0, 900, 900, 900)
	consume("current", 20, 50, 3)
	consume("current", 10, 40, 8)
	consume("deleted", 5, 950)
	without := codecs.PartitionCounts{Sources: "food"}

	during := summarize(m, 30, codecs.PartitionCounts{Sources: "food,parcel"}, without)
	after := summarize(m, 40, without, without)

	require.Equal(t, []string{"food", "parcel"}, during.Sources)
	require.Equal(t, map[string]int64{"parcel": minute(20).UnixNano()}, during.EventTimes)
	require.Empty(t, during.Removed)
	greatest := []codecs.PartitionOffset{{Partition: 0, Next: 50}, {Partition: 1, Next: 8}}
	want := []codecs.SourceOffsets{{Source: "parcel", TopicID: "current", Partitions: greatest}}
	require.Equal(t, want, after.Removed)
}

func TestUnknownStatusesAreSummedOverThePartitions(t *testing.T) {
	first := []codecs.UnknownStatus{{Name: "AT_HUB", Live: 9}, {Name: "IN_LOCKER", Live: 7, Lasting: 6}}
	second := []codecs.UnknownStatus{{Name: "IN_LOCKER", Live: 5, Lasting: 4}}

	counts := summarize(ledger.NewMonitor(1, 0), 0,
		codecs.PartitionCounts{Unknown: first}, codecs.PartitionCounts{Unknown: second})

	want := []codecs.UnknownStatus{{Name: "IN_LOCKER", Live: 12, Lasting: 10}, {Name: "AT_HUB", Live: 9}}
	require.Equal(t, want, counts.Unknown)
}

func TestRejectedEventsStillWarnAfterTheLossOfTheCountsTable(t *testing.T) {
	rejected := func(n int64) codecs.PartitionCounts {
		today := ledger.Day(minute(0).UnixMilli())
		balance := codecs.Balance{Source: "food", Reason: codecs.InvalidTime, Day: today, Count: n}
		return codecs.PartitionCounts{Rejected: []codecs.Balance{balance}}
	}
	m := ledger.NewMonitor(1, 0)

	for now := range 3 {
		require.Empty(t, summarize(m, now, rejected(1), rejected(1)).Refusals, "a commit adds nothing")
	}
	require.Equal(t, map[string]int64{"food invalid_time": 3}, refused(summarize(m, 3, rejected(2), rejected(1))))
}
