package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/health/ledger"
	"deliverystat/model"
)

// Partition 1 of the source has rejected the offsets 10 and 20. Three other events were rejected elsewhere.
func TestRejectedEventsLeaveTheBalanceOnceAllWereReadAgain(t *testing.T) {
	for name, c := range map[string]struct {
		from, to  int64
		incidents []model.Incident
		balance   int64
	}{
		"both":              {10, 21, nil, 3},
		"only the first":    {10, 20, nil, 5},
		"only the second":   {11, 30, nil, 5},
		"a recreated topic": {0, 30, []model.Incident{{Cause: model.CauseTopicReplaced}}, 5},
	} {
		var book ledger.Book
		for _, event := range []model.Series{
			{Source: "orders", InSource: true, Partition: 1, First: 10},
			{Source: "orders", InSource: true, Partition: 0, First: 11},
			{Source: "partner", InSource: true, Partition: 1, First: 12},
			{Source: "orders", Partition: 1, First: 13},
			{Source: "orders", InSource: true, Partition: 1, First: 20},
		} {
			book.Reject(&event, "log")
		}

		reset := model.SourceCheckpoint{Source: "orders", Partition: 1, Next: c.from, Resumed: true, Incidents: c.incidents}
		book.Checkpoint(&reset)
		book.Checkpoint(&model.SourceCheckpoint{Source: "orders", Partition: 1, Next: c.to})

		require.Equal(t, c.balance, total(book), name)
	}
}

func TestAnotherPartitionCanSettleAListOfEvents(t *testing.T) {
	var rejecting, settling ledger.Book
	balances := func() []model.Balance {
		partitions := []model.PartitionCounts{{Rejected: rejecting.Balances()}, {Rejected: settling.Balances()}}
		return ledger.Outstanding(partitions)
	}
	before := ledger.Last(rejecting.Reject(&model.Series{Reason: model.Future, At: 200}, "log"), 0)
	list := ledger.Last(rejecting.Reject(&model.Series{Reason: model.Future, At: 100, First: 1, Count: 4}, "log"), 0)
	list.More = 3
	after := ledger.Last(rejecting.Reject(&model.Series{Reason: model.Future, At: 100, First: 2}, "log"), 0)
	parsed, valid := ledger.ParseTicket(list.String())
	require.True(t, valid)

	settling.Merge(new(parsed.Settlement(300)))

	settled := []bool{settling.Settled(before), settling.Settled(list), settling.Settled(after)}
	require.Equal(t, []bool{false, true, false}, settled)
	require.False(t, rejecting.Settled(list))
	rejecting.Expire(func(*model.Series) int64 { return 200 })
	require.Equal(t, []model.Balance{{Reason: model.Future, Count: 2}}, balances())
	rejecting.Expire(func(*model.Series) int64 { return 201 })
	require.Empty(t, balances(), "a balance is never negative")
}
