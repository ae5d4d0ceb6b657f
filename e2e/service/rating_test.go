//go:build e2e

package service_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
	"deliverystat/e2e/service/parceltest"
)

func TestARatingOrAReturnDoesNotSpoilADeliveredParcel(t *testing.T) {
	t.Parallel()
	n := scenario.NewNotifying(scenario.NewFeed(t, false))
	n.StuckAfter("30m")
	n.ServeFlags = append(n.ServeFlags, "--dimensions=region")
	n.Start()
	s := &parceltest.Shop{Deployment: n.Deployment, Replica: n.Replica}
	// Were the ratings live, the first two parcels would be abandoned by now, and the third would be stuck.
	rated := parceltest.Parcels{
		parceltest.New("soon", parceltest.Ago(14*aDay)), parceltest.New("later", parceltest.Ago(14*aDay)), parceltest.New("today", parceltest.Ago(8*time.Hour)),
	}
	rated[0].Then(time.Hour, "RATED")
	rated[1].Then(3*aDay, "RATED")
	rated[2].Then(time.Hour, "RATED")
	returned := parceltest.Parcels{parceltest.New("returned", parceltest.Ago(3*aDay))}
	first := returned[0].Line
	back := parceltest.Line{Outcome: "RETURNED", OpenedAt: returned[0].Then(2*aDay, "RETURNING"), OrderID: first.OrderID, Region: first.Region, Service: first.Service}
	back.ClosedAt = returned[0].Then(10*time.Hour, "RETURNED")
	// These bring the stream time of each partition to the present.
	recent := parceltest.InEachPartition("recent", parceltest.Ago(parceltest.Takes))
	now := time.Now()
	records := s.Records(s.Events(), returned.All().SentAt(now), rated.All().SentAt(now), recent.All().SentAt(now))
	for i, r := range records { // a feed has fewer partitions than a shop
		records[i].Partition = kafka.JavaPartition(r.Key, scenario.Partitions)
	}
	n.Produce(records...)

	require.Empty(t, harness.NonZero(s.Counts().Counts), "live deliveries")
	n.AwaitStatus(n.Replica, "today", "DELIVERED")
	harness.AwaitValue(t, n.Replica, "/v1/counts?region="+first.Region, "closed.RETURNED", "1")
	s.RequireComplete(rated, returned, parceltest.Parcels{{ID: "returned", Line: back}})

	n.StartHeartbeats()
	n.Produce(n.Event("forgotten", "CREATED", now.Add(-time.Hour), ""))
	n.ExpectNext("forgotten stuck raised time_in_status backdated")

	status := n.Run([]string{"status"}, "--allow-unsafe", "--dimensions=region", "--output=json")
	require.Zero(t, status.ExitCode, "%s%s", status.Stdout, status.Stderr)
	require.JSONEq(t, `["RATED"]`, gjson.Get(status.Stdout, "overruled_statuses.#.name").Raw)
}
