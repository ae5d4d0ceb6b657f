package reconcile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestARevivalNeedsTwoRunsAndIsOutsideTheLimitOfTheJob(t *testing.T) {
	const waiting = "60*abandoned PICKED_UP 10:00-7d; 60*older PICKED_UP 10:00-30d; 20*live CREATED 12:00"
	table := example{
		events: waiting + "; 2*lost CREATED 12:00" + current, rows: waiting + "; 2*lost ASSIGNED 12:30" + current, flags: "--repair --record",
	}.count(t)

	first := table.report()
	require.NoError(t, table.comparer().admit(first, table.options()))
	second, _ := table.secondRun()

	require.EqualValues(t, 122, first.verdict().Differences())
	require.Equal(t, 122, first.having(func(d *Difference) bool { return d.left == leftUnconfirmed }))
	require.Equal(t, 122, second.having(func(d *Difference) bool { return d.left == "" }))
}

func TestTheLimitOfTheJobAppliesToAnAbandonedDeliveryWithAnotherStatus(t *testing.T) {
	const live = "; 20*live CREATED 12:00" + current
	table := example{
		events: "60*abandoned PICKED_UP 10:00-7d" + live, rows: "60*abandoned DELIVERING 12:30" + live, flags: "--repair --record",
	}.count(t)

	second, _ := table.secondRun()

	require.Equal(t, 60, second.having(func(d *Difference) bool { return d.left == leftLargeShare }))
}

func TestAJobThatAGuardRefusesKeepsNothingLive(t *testing.T) {
	const waiting = "abandoned PICKED_UP 10:00-7d; nearly PICKED_UP 23:00-7d; 200*live CREATED 12:00" + current
	for region, want := range map[string][]string{"busan": {"nearly", "abandoned"}, "pusan": nil} {
		table := example{
			events: "5*a CREATED 10:00 region=busan; " + waiting, rows: "5*a CREATED 10:00 region=" + region + "; " + waiting,
			flags: "--repair --record",
		}.count(t)
		report, _ := table.secondRun()
		var published []string

		for e := range table.comparer().corrections(report, nil, &model.Correction{}) {
			published = append(published, e.DeliveryID)
		}

		require.Equal(t, want, published, region)
	}
}

// A row keeps only its latest corrections, and a year has about 80 keep-alives.
func TestAYearOfKeepAlivesChangesNoTimeOfADelivery(t *testing.T) {
	const held = "a PICKED_UP 10:00 promised_by=18:00"
	table := example{events: "a CREATED 08:00 promised_by=15:00; " + held, rows: held, flags: "--repair --record"}.count(t)
	partition := partitionOf("a")
	replay := table.partitions[partition]
	times := func() []int64 {
		stored := tableRowOf(table.settings, partition, replay.Row("a"))
		return []int64{stored.since, stored.lastEvent, stored.schedule[promisedBy], replay.Row("a").Schedule.Times().FirstPromisedBy}
	}
	var want []int64
	for _, clock := range []string{"10:00", "10:00", "18:00", "15:00"} {
		want = append(want, exampleTime(t, clock).UnixNano())
	}

	for range 365 {
		table.asOf = table.asOf.Add(24 * time.Hour)
		table.publish(partition, &model.Event{DeliveryID: otherTraffic, Status: table.settings.Lifecycle.First(), OccurredAt: table.asOf.UnixNano()})
		require.Empty(t, findings(table.report()), table.asOf)
		table.apply()
		require.Equal(t, want, times(), table.asOf)
	}

	require.Equal(t, "PICKED_UP 10:00", table.state("a"))
}
