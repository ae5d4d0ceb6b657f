package processors

import (
	"testing"

	"deliverystat/counting"

	"github.com/stretchr/testify/require"
)

// These tests run the callbacks on a stock goka.Processor under goka/tester; see gokatester_test.go.
// The settings are the defaults: 24 hours of allowed lateness, abandonment after 7 days, and endings for 30.

func TestEventTimeDecidesTheStatus(t *testing.T) {
	p := startLatestDelivery(t)

	p.send("D-1", "PICKED_UP", "2026-12-01T10:20:00Z")
	p.send("D-1", "CREATED", "2026-12-01T10:00:00Z") // older, though it arrives later
	require.Equal(t, "PICKED_UP", p.status("D-1"))

	p.send("D-1", "ASSIGNED", "2026-12-01T10:30:00Z") // newer, though it is a step back
	require.Equal(t, "ASSIGNED", p.status("D-1"))
	require.Equal(t, counts{"ASSIGNED": 1}, p.counts())
}

func TestADuplicateWritesNothing(t *testing.T) {
	p := startLatestDelivery(t)

	p.send("D-1", "DELIVERED", "2026-12-01T10:00:00Z")
	p.send("D-1", "DELIVERED", "2026-12-01T10:00:00Z")

	require.Equal(t, []string{"D-1 row"}, p.changelog())
	require.Equal(t, []string{"D-1 DELIVERED"}, p.summaries())
	require.Equal(t, counts{"DELIVERED": 1}, p.counts())
}

func TestAStatusChangeRetractsTheOldStatus(t *testing.T) {
	p := startLatestDelivery(t)
	p.send("D-1", "CREATED", "2026-12-01T10:00:00Z")
	p.send("D-2", "CREATED", "2026-12-01T10:01:00Z")
	require.Equal(t, counts{"CREATED": 2}, p.counts())

	p.send("D-1", "PICKED_UP", "2026-12-01T10:20:00Z")

	require.Equal(t, counts{"CREATED": 1, "PICKED_UP": 1}, p.counts())
	require.Equal(t, "CREATED", p.status("D-2"))
}

func TestACompletedDeliveryEndsInATombstone(t *testing.T) {
	p := startLatestDelivery(t)
	p.send("D-1", "DELIVERED", "2026-12-01T10:00:00Z")

	p.send("D-2", "CREATED", "2026-12-02T10:00:00Z")
	require.Equal(t, []string{"D-1 row", "D-2 row"}, p.changelog(), "the row stays for 24 hours of stream time")

	p.send("D-2", "ASSIGNED", "2026-12-02T10:00:01Z")
	require.Equal(t, []string{"D-1 tombstone", "D-2 row"}, p.changelog())
	require.Equal(t, counts{"ASSIGNED": 1}, p.counts(), "the eviction retracts DELIVERED")
}

func TestAnOldEventDoesNotReviveAnEvictedDelivery(t *testing.T) {
	p := startLatestDelivery(t)
	p.send("D-1", "DELIVERED", "2026-12-01T10:00:00Z")
	p.send("D-2", "CREATED", "2026-12-20T10:00:00Z")

	p.send("D-1", "PICKED_UP", "2026-12-01T09:40:00Z") // its ending says that it was delivered later
	p.send("D-3", "PICKED_UP", "2026-12-01T09:40:00Z") // it has no ending, so it counts

	require.Empty(t, p.status("D-1"))
	require.Equal(t, counts{"CREATED": 1, "ABANDONED": 1}, p.counts())
	require.Equal(t, []string{"D-1 DELIVERED", "D-1 DELIVERED", "D-3 ABANDONED"}, p.summaries(), "the second has the pickup")
}

func TestARepeatedTerminalStatusDoesNotCloseADeliveryAgain(t *testing.T) {
	p := startLatestDelivery(t)
	p.send("D-1", "DELIVERED", "2026-12-01T10:00:00Z")
	p.send("D-2", "CREATED", "2026-12-06T10:00:00Z")

	p.send("D-1", "DELIVERED", "2026-12-06T10:00:00Z") // a settlement

	d := p.tester.TableValue(p.table, "D-1").(*delivery)
	require.Equal(t, "2026-12-01T10:00:00Z", counting.FormatTime(d.ClosedAt))
	require.Equal(t, []string{"D-1 DELIVERED", "D-1 DELIVERED"}, p.summaries(), "the second has the settlement in its timeline")
}

func TestADelayedEventReopensAnEvictedDelivery(t *testing.T) {
	p := startLatestDelivery(t)
	p.send("D-1", "DELIVERED", "2026-12-01T10:00:00Z")
	p.send("D-2", "CREATED", "2026-12-04T10:00:00Z")

	p.send("D-1", "RETURNING", "2026-12-01T15:00:00Z")

	require.Equal(t, counts{"CREATED": 1, "RETURNING": 1}, p.counts())
	require.Equal(t, []string{"D-1 DELIVERED", "D-1 REOPENED"}, p.summaries())
}

func TestAReusedIDStartsANewDelivery(t *testing.T) {
	p := startLatestDelivery(t)
	p.send("D-1", "DELIVERED", "2026-12-01T10:00:00Z")

	p.send("D-1", "CREATED", "2026-12-05T10:00:00Z")

	require.Equal(t, counts{"CREATED": 1}, p.counts())
	require.Equal(t, []string{"D-1 DELIVERED"}, p.summaries(), "the first delivery stays delivered")
}

func TestANewerEventReopensADeliveryAndRetractsItsSummary(t *testing.T) {
	p := startLatestDelivery(t)

	p.send("D-1", "FAILED", "2026-12-01T10:00:00Z")
	p.send("D-1", "DELIVERING", "2026-12-01T15:00:00Z")

	require.Equal(t, []string{"D-1 FAILED", "D-1 REOPENED"}, p.summaries())
	require.Equal(t, counts{"DELIVERING": 1}, p.counts())
}

func TestADeliveryWithoutEventsIsAbandonedAndThenEvicted(t *testing.T) {
	p := startLatestDelivery(t)
	p.send("D-1", "PICKED_UP", "2026-12-01T10:00:00Z")

	p.send("D-2", "CREATED", "2026-12-08T11:00:00Z")
	require.Equal(t, counts{"ABANDONED": 1, "CREATED": 1}, p.counts())

	p.send("D-2", "DELIVERED", "2026-12-08T12:00:00Z")
	p.send("D-3", "CREATED", "2027-01-07T10:00:00Z")
	require.Equal(t, "ABANDONED", p.status("D-1"), "it may come back, so it keeps its row for 30 days")

	p.send("D-3", "ASSIGNED", "2027-01-07T10:00:01Z")
	require.Equal(t, counts{"ASSIGNED": 1}, p.counts())
	require.Empty(t, p.status("D-1"))
	require.Equal(t, []string{"D-1 ABANDONED", "D-2 DELIVERED"}, p.summaries())
}
