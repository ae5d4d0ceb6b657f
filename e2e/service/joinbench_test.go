//go:build e2e

package service_test

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

var joinBeside = flag.String("join-beside", "", "the binary that make bench-join compares this revision with")

// This benchmark is a test because it needs the harness. It asserts the counts, and only reports the times.
func TestTheStalenessWhileAReplicaJoins(t *testing.T) {
	if *joinBeside == "" {
		t.Skip("make bench-join runs this benchmark")
	}
	runInTurns(t, replica.Binary(*joinBeside), measureJoin)
}

func measureJoin(t *testing.T, binary replica.Binary) {
	t.Helper()
	harness.AllowLongWaits(t) // the input is large
	d := harness.NewDeployment(t)
	d.Binary = binary
	sample := parcelSample()
	sample.install(d)
	newReplica := func(name string) *pod {
		flags := append([]string{"--allow-unsafe", "--dimensions=region", "--stuck-after=72h"}, d.Flags...)
		return &pod{Replica: d.NewReplicaWith(replica.Options{Name: name, Flags: flags}), d: d, source: sample.topic}
	}
	one, two := newReplica("one"), newReplica("two")
	one.start()
	one.awaitLive(sample.live())
	one.stopAndWipe()
	sample.multiplyRows(millionParcels)
	live := millionParcels * sample.live()

	one.start()
	one.awaitLive(live)
	one.await("/v1/deliveries?attention=true") // its index is complete
	began := time.Now()
	require.NoError(t, two.Start())
	worst := worstStalenessUntilReady(sample, one, two)
	t.Logf("%d live parcels: the first replica was at most %.1f s stale, and the second was ready after %.0f s",
		live, worst, time.Since(began).Seconds())
	two.awaitLive(live)
}

// worstStalenessUntilReady sends scans until an added replica is ready, and the first replica is current again.
// It returns the greatest staleness of the first replica, in seconds.
func worstStalenessUntilReady(sample *traffic, first, added *pod) (worst float64) {
	t := first.d.T
	often := harness.Wait{Interval: 100 * time.Millisecond}
	often.Until(t, "the added replica is ready", func() (string, bool) {
		sample.scanAgain(sample.deliveries()-40, sample.deliveries())
		ready, state := added.Ready(t.Context())
		counts, err := first.Counts(t.Context(), "")
		require.NoError(t, err)
		worst = max(worst, counts.AsOf.StalenessSeconds)
		return fmt.Sprint(state, counts.AsOf), ready && counts.AsOf.StalenessSeconds < 2
	})
	return worst
}
