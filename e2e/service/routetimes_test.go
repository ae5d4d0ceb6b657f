//go:build e2e

package service_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

var routesBeside = flag.String("routes-beside", "", "the binary that make bench-routes compares this revision with")

const (
	lockerProfile = `name: grocer
lifecycle:
  - {name: CREATED}
  - {name: DELIVERING}
  - {name: IN_LOCKER, successful: true}
  - {name: RETURNING}
  - {name: DELIVERED, terminal: true}
  - {name: RETURNED, terminal: true}
`
)

// This benchmark is a test because it needs the harness. It only reports its figures.
func TestTheTimesOfTheRoutes(t *testing.T) {
	if *routesBeside == "" {
		t.Skip("make bench-routes runs this benchmark")
	}
	harness.AllowLongWaits(t) // the input is large
	for _, orders := range []int{30_000, 300_000} {
		t.Run(fmt.Sprint(orders, " orders"), func(t *testing.T) {
			current := serveLockerOrders(t, harness.Binary, orders, 1)
			earlier := serveLockerOrders(t, replica.Binary(*routesBeside), orders, 1)

			for _, path := range []string{
				"/v1/counts", "/v1/counts?by=region&promises=true&stuck=true", "/v1/counts?region=city-7&by=store_id&promises=true",
				"/v1/deliveries?limit=N", "/v1/deliveries?limit=N&overdue=true", "/v1/deliveries?limit=N&attention=true",
				"/v1/deliveries?limit=N&late=true", "/v1/deliveries?limit=N&closed=true",
				"/v1/deliveries?limit=N&search=2345", "/v1/deliveries?limit=N&search=2345&closed=true", "/v1/deliveries/O-29999",
			} {
				times := medianTimes(request(t, current.Get, path), request(t, earlier.Get, path))
				t.Logf("%s: %v, beside %v", path, times[0], times[1])
			}
			times := medianTimes(request(t, current.GetAdmin, "/metrics"), request(t, earlier.GetAdmin, "/metrics"))
			t.Logf("/metrics: %v, beside %v", times[0], times[1])

			// Each request has another start, and so its own scan.
			start := func() string { return time.Now().Add(-23 * time.Hour).UTC().Format(time.RFC3339Nano) }
			times = medianTimes(
				func() { request(t, current.Get, "/v1/flow?by=region&from="+start())() },
				func() {
					result, err := harness.Binary.Run(t.Context(), nil, "flow", "--url=http://"+current.HTTP, "--by=region", "--since="+start())
					require.NoError(t, err)
					require.Zero(t, result.ExitCode, result.Stderr)
				},
			)
			t.Logf("/v1/flow: %v; the command flow: %v", times[0], times[1])
		})
		t.Run(fmt.Sprint(orders, " kept orders"), func(t *testing.T) {
			r := serveLockerOrders(t, harness.Binary, orders, 14, "--keep-closed=14d")
			for _, path := range []string{
				"/v1/counts?by=region&promises=true", "/v1/deliveries?limit=N&closed=true", "/v1/deliveries?limit=N&closed=true&order=id",
				"/v1/deliveries?limit=N&closed=true&late=true", "/v1/deliveries?limit=N&closed=true&region=city-7",
				"/v1/deliveries?limit=N&search=2345&closed=true", "/v1/deliveries?limit=N&search=O-7&closed=true", "/v1/deliveries/O-7",
			} {
				t.Logf("%s: %v", path, medianTimes(request(t, r.Get, path))[0])
			}
		})
	}
}

// serveLockerOrders returns a replica that has counted the orders of some days. A third of them go to a locker, and some go back.
func serveLockerOrders(t *testing.T, binary replica.Binary, orders, days int, flags ...string) *replica.Replica {
	t.Helper()
	d := harness.NewDeployment(t)
	d.Binary = binary
	d.CreateTopics()
	ways := [][]string{{"DELIVERED"}, {"IN_LOCKER", "DELIVERED"}, {"DELIVERED"}, {"IN_LOCKER", "RETURNING", "RETURNED"}, {"DELIVERED"}, {}}
	random, now := rand.New(rand.NewPCG(5, 6)), time.Now()
	var records []kafka.Record
	for i := range orders {
		id, at := fmt.Sprint("O-", i), now.Add(-time.Duration(days)*24*time.Hour/time.Duration(orders)*time.Duration(orders-i))
		fields := fmt.Sprintf(`"promised_by":%d,"order_id":"%09d","region":"city-%d","store_id":"S-%d","deliverystat_attr_courier":"C-%d"`,
			at.Add(4*time.Hour).UnixMilli(), random.IntN(1e9), random.IntN(40), random.IntN(300), random.IntN(2000))
		for _, status := range append([]string{"CREATED", "DELIVERING"}, ways[random.IntN(len(ways))]...) {
			r := d.Record(id, status, 0)
			r.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%d,%s}`, id, status, at.UnixMilli(), fields)
			if at.Before(now) {
				records = append(records, r)
			}
			at = at.Add(time.Duration(1+random.IntN(180)) * time.Minute)
		}
	}
	for part := range slices.Chunk(records, 50_000) {
		d.Produce(part...)
	}
	r := d.Serve("one", append(flags, "--profile="+d.WriteFile("grocer.yaml", lockerProfile), "--dimensions=region,store_id", "--stuck-after=5h")...)
	harness.AwaitReady(t, r)
	d.CountsAtEnd(r)
	awaitRest(t, r.Process())
	return r
}

// request returns an action that requests a path. Each request of a list has another limit, so that none shares a response.
func request(t *testing.T, get func(context.Context, string) (replica.Response, error), path string) func() {
	t.Helper()
	limit := 40
	return func() {
		limit++
		response, err := get(t.Context(), strings.Replace(path, "limit=N", fmt.Sprint("limit=", limit), 1))
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, response.Status, "%s: %s", path, response.Body)
	}
}

// medianTimes runs the actions in turns, so that a change in the machine's speed affects them alike.
func medianTimes(actions ...func()) (medians []time.Duration) {
	const rounds = 21
	times := make([][]time.Duration, len(actions))
	for range rounds {
		for i, action := range actions {
			began := time.Now()
			action()
			times[i] = append(times[i], time.Since(began))
		}
	}
	for _, all := range times {
		slices.Sort(all)
		medians = append(medians, all[rounds/2].Round(10*time.Microsecond))
	}
	return medians
}
