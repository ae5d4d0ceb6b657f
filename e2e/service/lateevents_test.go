//go:build e2e

package service_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/service/parceltest"
)

const aDay = parceltest.Day

func newParcelShop(t *testing.T) *parceltest.Shop {
	t.Helper()
	return parceltest.NewShop(harness.NewDeployment(t))
}

// protectDelivered returns the flag of a profile that protects DELIVERED against stray scans.
func protectDelivered(s *parceltest.Shop) string {
	return "--profile=" + s.WriteFile("profile.yaml", "name: p\nprotect: {DELIVERED: 6h}\n")
}

// No event is late. But the service is down for 60 hours, and then copies one source before the other.
func TestTwoSourcesKeepTheirCouriersAfterAnOutage(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	orders, couriers := s.CreateSource("orders"), s.CreateSource("couriers")
	s.Start("--sources=" + orders + "," + couriers)
	s.PassFirstDay(62 * time.Hour)
	_, err := s.Replica.Stop()
	require.NoError(t, err)

	parcels := parceltest.Spread("D", 300, 62*time.Hour, parceltest.Takes)
	s.SendTo(orders, parcels.Only("CREATED", "DELIVERED"))
	scans := s.Records(couriers, parcels.Only("ASSIGNED", "PICKED_UP"))
	// An open transaction hides the couriers' source, so that it always loses the race.
	require.NoError(t, s.Client.HoldTransaction(t.Context(), couriers, scans[0]))
	s.Produce(scans[:len(scans)-1]...)
	require.NoError(t, s.Replica.Start())
	harness.AwaitReady(t, s.Replica)
	s.AwaitStatus(s.Replica, parcels[len(parcels)-1].ID, "DELIVERED")
	s.AwaitEviction(parcels[:20])

	_, err = s.Client.ProduceTransaction(t.Context(), couriers, false, scans[0]) // also aborts the open transaction
	require.NoError(t, err)
	s.Produce(scans[len(scans)-1])

	s.RequireComplete(parcels)
}

// The connector of the orders is down for 60 hours, while the carrier delivers.
func TestTheBacklogOfASourceReachesTheSummaries(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	orders, carrier := s.CreateSource("orders"), s.CreateSource("carrier")
	s.Start("--sources=" + orders + "," + carrier)
	s.PassFirstDay(62 * time.Hour)
	parcels := parceltest.Spread("D", 600, 62*time.Hour, parceltest.Takes)
	s.SendTo(carrier, parcels.Without("CREATED"))
	s.Counts()
	s.AwaitEviction(parcels[:20])

	s.SendTo(orders, parcels.Only("CREATED").SentAt(time.Now()))

	s.RequireComplete(parcels)
}

// Half of the delivered parcels go back three days later. Each is still an arrival of its courier.
func TestAReturnAfterTheEvictionKeepsTheCourier(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	s.Start(protectDelivered(s))
	s.PassFirstDay(6 * aDay)
	parcels := parceltest.Spread("D", 20, 6*aDay, 6*aDay-time.Hour)
	s.Send(parcels.All())
	s.AdvanceTo(4 * aDay)
	s.AwaitEviction(parcels)

	for i := range parcels[:10] {
		p := &parcels[i]
		p.Then(3*aDay, "RETURNING")
		p.Line.Outcome, p.Line.ClosedAt = "RETURNED", p.Then(time.Hour, "RETURNED")
	}
	s.Send(parcels.Only("RETURNING", "RETURNED"))

	s.RequireComplete(parcels)
}

func TestAnEventAfterTheEvictionCompletesTheSummary(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	s.Start()
	s.PassFirstDay(6 * aDay)
	noCourier, noOrder := parceltest.Spread("A", 30, 6*aDay, 6*aDay-time.Hour), parceltest.Spread("C", 30, 6*aDay, 6*aDay-time.Hour)
	s.Send(noCourier.Without("ASSIGNED"), noOrder.Without("CREATED"))
	recent := s.AdvanceTo(4 * aDay)
	s.AwaitEviction(noCourier, noOrder)

	s.Send(slices.Concat(noCourier.Only("ASSIGNED"), noOrder.Only("CREATED")).SentAt(parceltest.Ago(4 * aDay)))

	s.RequireComplete(noCourier, noOrder)
	s.RequireDelivered(recent)
	s.MustRun([]string{"verify"}, "--from=events")
}

// Until its CREATED arrives, the second delivery of each ID looks like a continuation of the first.
func TestALateFirstEventSeparatesTheDeliveriesOfAReusedID(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	s.Start(protectDelivered(s))
	s.PassFirstDay(10 * aDay)
	first := parceltest.Spread("D", 20, 10*aDay, 10*aDay-time.Hour)
	second := first.Reused(5 * aDay)
	s.Send(first.All())
	s.AdvanceTo(8 * aDay)
	s.AwaitEviction(first)
	s.Send(second.Without("CREATED"))
	s.AdvanceTo(3 * aDay)
	s.AwaitEviction(second)

	s.Send(second.Only("CREATED").SentAt(parceltest.Ago(3 * aDay)))

	s.RequireComplete(first, second)
}

// evictParcels returns a shop that has evicted parcels with all their events, and the parcels that are still counted.
func evictParcels(t *testing.T) (s *parceltest.Shop, evicted, recent parceltest.Parcels) {
	t.Helper()
	s = newParcelShop(t)
	s.Start()
	s.PassFirstDay(6 * aDay)
	evicted = parceltest.Spread("D", 40, 6*aDay, 6*aDay-time.Hour)
	s.Send(evicted.All())
	recent = s.AdvanceTo(4 * aDay)
	s.AwaitEviction(evicted)
	s.RequireComplete(evicted)
	return s, evicted, recent
}

func TestDuplicatesAfterTheEvictionPublishNothing(t *testing.T) {
	t.Parallel()
	s, parcels, recent := evictParcels(t)
	summaries, endings := s.Summaries(), s.Read("delivery-endings")

	s.Send(parcels.All().SentAt(parceltest.Ago(4 * aDay)))

	require.Equal(t, summaries, s.Summaries())
	require.Len(t, s.Read("delivery-endings"), len(endings))
	s.RequireDelivered(recent)
}

func TestASettlementAfterTheEvictionIsNoTransition(t *testing.T) {
	t.Parallel()
	s, parcels, recent := evictParcels(t)
	awaitTransitions := func(want int) {
		harness.Eventually(t, fmt.Sprint(want, " transitions into DELIVERED"), func() (string, bool) {
			m, err := s.Replica.Metrics(t.Context())
			require.NoError(t, err)
			got := 0
			for series, n := range m {
				if strings.HasPrefix(series, "deliverystat_transitions_total{") && strings.Contains(series, `to="DELIVERED"`) {
					got += int(n)
				}
			}
			require.LessOrEqual(t, got, want, "transitions into DELIVERED")
			return fmt.Sprint(got), got == want
		})
	}

	s.Send(parcels.Settlements(parceltest.Ago(4 * aDay)))

	s.RequireComplete(parcels)
	s.RequireDelivered(recent)
	s.AdvanceTo(2 * aDay)
	s.AwaitEviction(parcels)
	s.RequireComplete(parcels)
	awaitTransitions(len(s.Report())) // one for each delivery
}
