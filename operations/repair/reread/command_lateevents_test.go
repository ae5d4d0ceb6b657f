package reread_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// lastSummary returns some fields of the last summary of a delivery.
func (s *shop) lastSummary(id, fields string) (last string) {
	s.t.Helper()
	for _, r := range s.records("delivery-summaries") {
		if string(r.Key) == id {
			last = gjson.GetBytes(r.Value, fields).Raw
		}
	}
	return last
}

// The ending does not keep the step, so it is the same with and without the late event.
func TestRereadRestoresASummaryThatLacksALateStep(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const opened = 4 * clitest.Day
	s := newEvictingShop(t, courierByName)
	for _, id := range []string{"late", "repeated"} {
		clitest.SendTo(t, s.Address, "orders", scan(id, "CREATED", opened), scan(id, "PICKED_UP", opened-time.Hour), scan(id, "DELIVERED", opened-2*time.Hour))
	}
	repeated := s.records("orders")[4]
	s.evict("late")
	clitest.SendTo(t, s.Address, "orders",
		ridden("late", "ASSIGNED", opened-time.Minute, "17", "Kim"), clitest.Record{Key: "repeated", Value: string(repeated.Value)})

	got := s.reread()

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "corrected 1 delivery")
	require.Equal(t, `"Kim"`, s.lastSummary("late", "attributes.courier"))
	require.Contains(t, s.lastSummary("late", "@this"), "ASSIGNED")
	require.Contains(t, s.reread().Stdout, "published 0 events")
}

// newShopWithLateCopy has a partition that is current, so nothing pauses when the copy of an old event arrives.
func newShopWithLateCopy(t *testing.T) *shop {
	t.Helper()
	s := &shop{t: t, Served: clitest.ServeFor(t, "1")}
	s.client = kafkatest.ClientOf(t, s.Address)
	clitest.Send(t, s.Address, clitest.OldEvent("D-1", "DELIVERED", 4*clitest.Day), clitest.Event("today", "CREATED", time.Minute))
	s.awaitState(1, 0)
	created := clitest.OldEvent("D-1", "CREATED", 4*clitest.Day+time.Hour)
	created.Key = "order-1"
	clitest.Send(t, s.Address, created)
	s.awaitState(1, 0, "summaries_incomplete/late_copy")
	return s
}

func TestOnlyAWholeRunEndsTheWarningOfALateCopy(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShopWithLateCopy(t)
	require.Equal(t, "0", s.lastSummary("D-1", "duration_seconds"))

	require.Zero(t, s.reread("--since=1h").Code)
	counts := s.awaitState(1, 0, "summaries_incomplete/late_copy")

	require.Zero(t, s.repair(counts).Code)
	s.awaitState(1, 0)
	require.InDelta(t, 3600, gjson.Parse(s.lastSummary("D-1", "duration_seconds")).Float(), 5)
	s.RequireVerified(t)
}

func TestTheWarningOfALateCopyStaysIfKafkaHasDeletedAnotherEvent(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShopWithLateCopy(t)
	admin, err := sarama.NewClusterAdminFromClient(s.client)
	require.NoError(t, err)
	require.NoError(t, admin.DeleteRecords("delivery-events", map[int32]int64{0: 1}))

	got := s.reread()

	require.Contains(t, got.Stdout, "left the outdated summaries of 1 delivery")
	s.awaitState(1, 0, "summaries_incomplete/late_copy")
	require.Equal(t, "0", s.lastSummary("D-1", "duration_seconds"))
}
