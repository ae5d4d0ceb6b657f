//go:build e2e

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/service/parceltest"
)

const aDay = parceltest.Day

// releasedShop starts two replicas of release 0.12.0, whose evictions drop the order ID and the attributes.
// Commands use the binary under test.
func releasedShop(t *testing.T) (s *parceltest.Shop, one, two *replica.Replica) {
	t.Helper()
	harness.AllowLongWaits(t) // sessions last a minute
	d := harness.NewDeployment(t)
	d.Binary = releasedBinary(t)
	s = parceltest.NewShop(d)
	d.Binary, d.Flags = harness.Binary, []string{parceltest.Dimensions}
	replicas := startReleased(d)
	d.Flags = nil
	d.AwaitShared(replicas...)
	s.Replica = replicas[1]
	return s, replicas[0], replicas[1]
}

// requireNoPoorer requires that each parcel has one line, which is complete or else the one of an earlier report.
func requireNoPoorer(s *parceltest.Shop, before parceltest.Report, parcels ...parceltest.Parcels) {
	s.T.Helper()
	now := s.Report()
	accepted := slices.Concat(parcels...)
	for i, p := range accepted {
		if !now.Has(p.ID, p.Line) && len(before[p.ID]) == 1 && !before[p.ID][0].ClosedAt.Before(p.Line.OpenedAt) {
			accepted[i].Line = before[p.ID][0]
		}
	}
	s.RequireComplete(accepted)
}

func TestTheEndingsOfTheReleaseNeverMakeASummaryPoorer(t *testing.T) {
	t.Parallel()
	s, one, two := releasedShop(t)
	s.PassFirstDay(13 * aDay)
	kind := func(name string) parceltest.Parcels { return parceltest.InEachPartition(name, parceltest.Ago(12*aDay)) }
	noCourier, noOrder, noPickup := kind("no-courier"), kind("no-order"), kind("no-pickup")
	duplicated, settled, reusedBefore, reusedAfter := kind("duplicated"), kind("settled"), kind("reused-before"), kind("reused-after")
	whole := slices.Concat(duplicated, settled, reusedBefore, reusedAfter)
	first := slices.Concat(noCourier, noOrder, noPickup, whole)
	s.Send(noCourier.Without("ASSIGNED"), noOrder.Without("CREATED"), noPickup.Without("PICKED_UP"), whole.All())
	s.AdvanceTo(10 * aDay)
	s.AwaitEviction(first)
	// The release starts these rows without reading the endings of their IDs.
	besideEndings := reusedBefore.Reused(3 * aDay)
	s.Send(besideEndings.All())
	s.RequireComplete(whole, besideEndings)
	before := s.Report()

	replaceBinary(s.Deployment, one, harness.Binary)
	replaceBinary(s.Deployment, two, harness.Binary)
	s.AwaitShared(one, two)
	recent := s.AdvanceTo(7 * aDay)
	s.AwaitEviction(besideEndings)

	afterEndings := reusedAfter.Reused(5 * aDay)
	all := slices.Concat(first, besideEndings, afterEndings)
	now := parceltest.Ago(7 * aDay)
	late := slices.Concat(noCourier.Only("ASSIGNED"), noOrder.Only("CREATED"), noPickup.Only("PICKED_UP"), duplicated.All(), reusedBefore.All())
	s.Send(late.SentAt(now), settled.Settlements(now), afterEndings.All())
	requireNoPoorer(s, before, all)
	s.RequireDelivered(recent, afterEndings)

	// An ending that has lost values must not pass for complete after a further eviction.
	recent = s.AdvanceTo(5 * aDay)
	s.AwaitEviction(all)
	now = parceltest.Ago(5 * aDay)
	s.Send(all.All().SentAt(now), slices.Concat(noCourier, noOrder, settled).Settlements(now))
	requireNoPoorer(s, before, all)
	s.RequireDelivered(recent)
	s.MustRun([]string{"verify"}, "--from=events")

	recent = s.AdvanceTo(3 * aDay)
	s.AwaitEviction(all)
	s.MustRun([]string{"reread"})
	s.RequireComplete(all)
	s.RequireDelivered(recent)
	s.MustRun([]string{"verify"}, "--from=events")
}

// During the rollout, the upgraded replica evicts deliveries, and then leaves its partitions to the other one.
func TestTheReleaseTakesOverCompleteEndings(t *testing.T) {
	t.Parallel()
	s, one, two := releasedShop(t)
	expiring := s.AdvanceTo(38 * aDay)
	s.AdvanceTo(13 * aDay)
	s.AwaitEviction(expiring)
	replaceBinary(s.Deployment, one, harness.Binary)
	s.AwaitShared(one, two)

	upgraded := ownedPartitions(s, one)
	kind := func(name string) (parcels parceltest.Parcels) {
		each := parceltest.InEachPartition(name, parceltest.Ago(12*aDay))
		for _, p := range upgraded {
			parcels = append(parcels, each[p])
		}
		return parcels
	}
	// The ending of a lone closing has only one event, which carries a value so that the ending has one to lose.
	lone := func(name string) parceltest.Parcels {
		parcels := kind(name)
		for _, p := range parcels {
			assigned, closing := &p.Events[1], &p.Events[3]
			closing.Courier, assigned.Courier = assigned.Courier, ""
		}
		return parcels
	}
	kept, keptLone, rewritten, rewrittenLone := kind("kept"), lone("kept-lone"), kind("rewritten"), lone("rewritten-lone")
	keptEvents := slices.Concat(kept.Without("ASSIGNED"), keptLone.Only("DELIVERED"))
	keeps, rewrites := slices.Concat(kept, keptLone), slices.Concat(rewritten, rewrittenLone)
	s.Send(keptEvents, rewritten.Only("ASSIGNED", "DELIVERED"), rewrittenLone.Only("DELIVERED"))
	recent := s.AdvanceTo(10 * aDay)
	s.AwaitEviction(keeps, rewrites)
	before, written := s.Report(), endingsOf(s)

	code, err := one.Stop()
	require.NoError(t, err)
	require.Zero(t, code)
	s.MustRun([]string{"leave"}, "--instance-id="+one.Name)
	s.AwaitOwns(two, harness.Partitions)
	s.Send(slices.Concat(keptEvents, rewrites.Only("CREATED")).SentAt(parceltest.Ago(10 * aDay)))
	s.RequireDelivered(recent)
	recent = s.AdvanceTo(6 * aDay)
	harness.Eventually(t, "the release has swept each partition", func() (string, bool) {
		endings := endingsOf(s)
		left := slices.IndexFunc(expiring, func(p parceltest.Parcel) bool { return endings[p.ID] != nil })
		return fmt.Sprint("an expired ending in partition ", left), left < 0
	})
	endings := endingsOf(s)
	for _, p := range keeps {
		require.NotNil(t, endings[p.ID], p.ID)
		require.Equal(t, written[p.ID], endings[p.ID], "the ending of %s", p.ID)
	}
	for _, p := range rewrites {
		require.NotNil(t, endings[p.ID], p.ID)
		require.NotEqual(t, written[p.ID], endings[p.ID], "the ending of %s", p.ID)
	}
	requireNoPoorer(s, before, keeps, rewrites)

	replaceBinary(s.Deployment, two, harness.Binary)
	require.NoError(t, one.Start())
	harness.AwaitReady(t, one)
	s.AwaitShared(one, two)
	now := parceltest.Ago(6 * aDay)
	s.Send(slices.Concat(keeps.All(), rewrites.Only("PICKED_UP")).SentAt(now), rewrites.Settlements(now))

	requireNoPoorer(s, before, rewrites)
	s.RequireDelivered(recent)
	s.MustRun([]string{"verify"}, "--from=events")
	s.RequireComplete(keeps)
}

// endingsOf returns the last value of each key of the endings topic, which is nil for a deleted ending.
func endingsOf(s *parceltest.Shop) map[string][]byte {
	endings := map[string][]byte{}
	for _, r := range s.Read("delivery-endings") {
		endings[string(r.Key)] = r.Value
	}
	return endings
}

// ownedPartitions returns the partitions of the input that r processes.
func ownedPartitions(s *parceltest.Shop, r *replica.Replica) (owned []int) {
	s.T.Helper()
	response, err := r.GetAdmin(s.T.Context(), "/partitions")
	require.NoError(s.T, err)
	var body struct {
		Partitions []struct {
			Group, State string
			Partition    int
		}
	}
	require.NoError(s.T, json.Unmarshal(response.Body, &body))
	for _, p := range body.Partitions {
		if p.Group == s.Topic("latest-delivery") && p.State == "running" {
			owned = append(owned, p.Partition)
		}
	}
	require.NotEmpty(s.T, owned)
	return owned
}

// Only the release raises the warning, for the copy of an event whose delivery it has evicted.
func TestRereadEndsTheReleasesWarningOfIncompleteSummaries(t *testing.T) {
	t.Parallel()
	s, one, two := releasedShop(t)
	s.PassFirstDay(13 * aDay)
	parcels := parceltest.InEachPartition("copied", parceltest.Ago(12*aDay))
	s.Send(parcels.Without("CREATED"))
	s.AdvanceTo(10 * aDay)
	s.AwaitEviction(parcels)
	keyless := s.Records(s.Events(), parcels.Only("CREATED"))
	for i := range keyless {
		keyless[i].Key = nil
	}
	s.Produce(keyless...)
	harness.AwaitWarningTypes(t, two, "source_silent", "summaries_incomplete")

	replaceBinary(s.Deployment, one, harness.Binary)
	replaceBinary(s.Deployment, two, harness.Binary)
	s.AwaitShared(one, two)
	s.MustRun(s.PrintedReread(two, "summaries_incomplete"))

	harness.AwaitWarningTypes(t, two, "source_silent") // the events of the story are days old
	s.RequireComplete(parcels)
}
