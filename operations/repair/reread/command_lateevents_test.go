package reread_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/processors/processorstest"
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

func TestALateStepNeedsNoReread(t *testing.T) {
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
	require.Contains(t, got.Stdout, "published 0 events")
	require.Equal(t, `"Kim"`, s.lastSummary("late", "attributes.courier"))
	require.Contains(t, s.lastSummary("late", "@this"), "ASSIGNED")
}

// report returns the outcome, the courier and the duration in minutes of each delivery of an ID, by the manual's rule.
func (s *shop) report(id string) (lines []string) {
	s.t.Helper()
	var all []codecs.Summary
	for _, r := range s.records("delivery-summaries") {
		if string(r.Key) == id {
			all = append(all, codecs.Summary{})
			require.NoError(s.t, codecs.ReadSummary(r.Value, &all[len(all)-1]))
		}
	}
	for _, d := range processorstest.Standing(all, clitest.Day) {
		lines = append(lines, fmt.Sprintf("%s %s %.0f", d.Outcome, d.Attributes["courier"], d.ClosedAt.Sub(d.OpenedAt).Minutes()))
	}
	return lines
}

// newShopWithReusedIDs has two IDs that were used again after two days. A late event has changed their first deliveries.
func newShopWithReusedIDs(t *testing.T) *shop {
	t.Helper()
	const first, second = 2 * clitest.Day, time.Hour
	s := newEvictingShop(t, courierByName)
	clitest.SendTo(t, s.Address, "orders",
		ridden("separated", "CREATED", first, "17", "Kim"),
		ridden("moved", "CREATED", first, "17", "Kim"), scan("moved", "DELIVERED", first-8*time.Hour),
		ridden("in order", "CREATED", first, "17", "Kim"), scan("in order", "FAILED", first-time.Hour),

		ridden("separated", "ASSIGNED", second-time.Minute, "18", "Lee"),
		scan("separated", "FAILED", first-time.Hour), scan("separated", "CREATED", second),
		ridden("moved", "CREATED", second, "18", "Lee"), scan("moved", "DELIVERED", first-2*time.Hour),
		scan("in order", "CREATED", second), ridden("in order", "ASSIGNED", second-time.Minute, "18", "Lee"),
	)
	s.awaitState(4, 0)
	return s
}

func TestRereadRestoresTheEarlierSummariesOfAReusedID(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShopWithReusedIDs(t)
	require.Equal(t, []string{"FAILED  60"}, s.report("separated"), "the courier was replaced before the closing arrived")

	got := s.reread()

	require.Contains(t, got.Stdout, "corrected 1 delivery")
	require.Equal(t, []string{"FAILED Kim 60"}, s.report("separated"))
	require.Equal(t, []string{"DELIVERED Kim 120"}, s.report("moved"))
	require.Equal(t, "Lee", s.DeliveryField(t, "separated", "attributes.courier"))
	require.Contains(t, s.reread().Stdout, "published 0 events")
}

func TestRereadLeavesAnEarlierSummaryIfKafkaHasDeletedItsFirstEvent(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShopWithReusedIDs(t)
	admin, err := sarama.NewClusterAdminFromClient(s.client)
	require.NoError(t, err)
	require.NoError(t, admin.DeleteRecords("orders", map[int32]int64{0: 2}))
	require.NoError(t, admin.DeleteRecords("delivery-events", map[int32]int64{0: s.offsetOf("moved") + 1}))

	got := s.reread()

	require.Contains(t, got.Stdout, "published 0 events")
	require.Equal(t, []string{"DELIVERED Kim 120"}, s.report("moved"))
}

func TestRereadKeepsTheRepairOfALaterDelivery(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShopWithReusedIDs(t)
	s.repairCourier("moved", "CREATED", 30*time.Minute, "Park")

	require.Zero(t, s.reread().Code)

	require.Equal(t, []string{"DELIVERED Kim 120"}, s.report("moved"))
	require.Equal(t, "Park", s.DeliveryField(t, "moved", "attributes.courier"))
}

func TestRereadCorrectsTheCourierOfAnEarlierDelivery(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const first, second = 4 * clitest.Day, 2 * clitest.Day
	s := newEvictingShop(t, courierByID)
	clitest.SendTo(t, s.Address, "orders",
		ridden("failed", "CREATED", first, "17", "Kim"), scan("failed", "FAILED", first-time.Hour),
		ridden("scanned", "CREATED", first, "17", "Kim"), scan("scanned", "DELIVERED", first-time.Hour),
		ridden("evicted", "CREATED", first, "17", "Kim"), scan("evicted", "DELIVERED", first-time.Hour),

		scan("evicted", "CREATED", second), scan("evicted", "CANCELLED", second-time.Hour),
		ridden("failed", "CREATED", time.Hour, "18", "Lee"), scan("scanned", "DELIVERING", time.Hour),
	)
	s.awaitState(3, 0)
	require.Equal(t, []string{"FAILED 17 60"}, s.report("failed"))
	s.remap(courierByName)

	s.reread()

	require.Equal(t, []string{"FAILED Kim 60"}, s.report("failed"))
	require.Equal(t, []string{"DELIVERED Kim 60"}, s.report("scanned"))
	require.Equal(t, []string{"DELIVERED Kim 60", "CANCELLED  60"}, s.report("evicted"))
	require.Contains(t, s.reread().Stdout, "published 0 events")
}

// offsetOf returns the offset of the first event of a delivery in the input.
func (s *shop) offsetOf(id string) int64 {
	all := s.records("delivery-events")
	return all[slices.IndexFunc(all, func(r *kafka.Record) bool { return string(r.Key) == id })].Offset
}
