//go:build e2e

package service_test

import (
	"flag"
	"fmt"
	"path/filepath"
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
	harness.AllowLongWaits(t) // the input is large
	d := harness.NewDeployment(t)
	sample := parcelSample()
	sample.install(d)
	d.Flags = []string{"--sources=" + sample.topic + "=" + d.WriteFile("profile.yaml", trafficProfile)}
	newReplica := func(name string, binary replica.Binary) *pod {
		flags := append([]string{"--allow-unsafe", "--dimensions=region", "--stuck-after=72h"}, d.Flags...)
		return &pod{Replica: d.NewReplicaWith(replica.Options{Name: name, Binary: binary, Flags: flags}), d: d}
	}
	first := newReplica("one", harness.Binary)
	first.start()
	first.awaitLive(sample.live())
	first.stopAndWipe()
	const factor = 250
	sample.multiplyRows(factor)
	live := factor * sample.live()

	earlier := replica.Binary(*joinBeside)
	for _, binary := range []replica.Binary{earlier, harness.Binary, harness.Binary, earlier} {
		one, two := newReplica("one", binary), newReplica("two", binary)
		one.start()
		one.awaitLive(live)
		one.await("/v1/deliveries?attention=true") // its index is complete
		began := time.Now()
		require.NoError(t, two.Start())
		worst := worstStalenessUntilReady(sample, one, two)
		t.Logf("%s, %d live parcels: the first replica was at most %.1f s stale, and the second was ready after %.0f s",
			filepath.Base(string(binary)), live, worst, time.Since(began).Seconds())
		two.awaitLive(live)
		two.stopAndWipe()
		d.MustRun([]string{"leave"}, "--instance-id=two")
		_, err := one.Stop()
		require.NoError(t, err)
	}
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
