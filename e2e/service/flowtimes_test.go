//go:build e2e

package service_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

var benchFlow = flag.Bool("bench-flow", false, "run the benchmark of make bench-flow")

// This benchmark is a test because it needs the harness. It only reports its figures.
func TestTheTimesOfTheFlow(t *testing.T) {
	if !*benchFlow {
		t.Skip("make bench-flow runs this benchmark")
	}
	harness.AllowLongWaits(t) // the input is large
	for _, days := range []int{1, 10} {
		t.Run(fmt.Sprint(days, " times 30,000 kept deliveries"), func(t *testing.T) {
			d := harness.Install(t)
			for daysAgo := days - 1; daysAgo >= 0; daysAgo-- {
				d.Produce(dayOfOrders(d, 30_000, daysAgo)...)
			}
			r := d.Serve("one", "--dimensions=region,store_id", "--keep-closed=14d")
			harness.AwaitReady(t, r)
			d.CountsAtEnd(r)
			awaitRest(t, r.Process())
			timeFlows(t, r)
		})
	}
	t.Run("a million live parcels", func(t *testing.T) {
		sample := installParcels(t, harness.Binary, millionParcels, 0)
		p := startIndexed(sample, renderPod(t), millionParcels*sample.live())
		awaitRest(t, p.Process())
		timeFlows(t, p.Replica)
	})
}

func dayOfOrders(d *harness.Deployment, n, daysAgo int) (records []kafka.Record) {
	random, now := rand.New(rand.NewPCG(3, 4)), time.Now()
	for i := range n {
		id, at := fmt.Sprint("O-", daysAgo*n+i), now.Add(-24*time.Hour/time.Duration(n)*time.Duration(daysAgo*n+n-i))
		city, store := random.IntN(40), random.IntN(300)
		for _, status := range []string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING", "DELIVERED"} {
			r := d.Record(id, status, 0)
			r.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%d,"region":"city-%d","store_id":"S-%d"}`, id, status, at.UnixMilli(), city, store)
			if at.Before(now) {
				records = append(records, r)
			}
			at = at.Add(time.Duration(1+random.IntN(1800)) * time.Second)
		}
	}
	return records
}

// timeFlows reports the median time of five scans of each period, and the times of plain counts meanwhile. Five
// further scans give the CPU time, which depends less on the load of the machine.
func timeFlows(t *testing.T, r *replica.Replica) {
	t.Helper()
	timed := func(path string) (time.Duration, []byte) {
		began := time.Now()
		response, err := r.Get(t.Context(), path)
		if err != nil || response.Status != http.StatusOK {
			t.Errorf("%s: %v %s", path, err, response.Body)
		}
		return time.Since(began), response.Body
	}
	for _, period := range []time.Duration{15 * time.Minute, 23 * time.Hour} {
		flowPath := func() string { // each has another start, and so its own scan
			return "/v1/flow?by=region&from=" + time.Now().Add(-period).UTC().Format(time.RFC3339Nano)
		}
		var flows, counts []time.Duration
		var done atomic.Bool
		var polling sync.WaitGroup
		polling.Go(func() {
			for !done.Load() {
				took, _ := timed("/v1/counts")
				counts = append(counts, took)
				harness.Pause(t.Context(), 10*time.Millisecond)
			}
		})
		var left int64
		for range 5 {
			took, body := timed(flowPath())
			flows, left = append(flows, took), 0
			for _, n := range gjson.GetBytes(body, "statuses.#.left").Array() {
				left += n.Int()
			}
		}
		done.Store(true)
		polling.Wait()
		slices.Sort(flows)
		slices.Sort(counts)
		before, err := r.Process().Usage()
		require.NoError(t, err)
		for range 5 {
			timed(flowPath())
		}
		usage, err := r.Process().Usage()
		require.NoError(t, err)
		t.Logf("%v with %d finished stays: median %v, longest %v, CPU time %v; /v1/counts meanwhile: median %v, p99 %v; peak RSS %d MiB",
			period, left, flows[2], flows[4], (usage.CPU-before.CPU)/5, counts[len(counts)/2], counts[len(counts)*99/100], usage.PeakRSS>>20)
	}
}
