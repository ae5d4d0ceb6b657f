package harness_test

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

// failingTest records a fatal failure instead of reporting it.
type failingTest struct {
	testing.TB
	failure string
}

func (f *failingTest) Fatalf(format string, args ...any) {
	f.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

// waitInVain waits on a simulated clock for a condition that never holds. It returns the times of the probes.
func waitInVain(t *testing.T, w harness.Wait) (failure string, probes []time.Duration) {
	t.Helper()
	t.Setenv("E2E_PATIENT", "")
	t.Setenv("E2E_RACE", "")
	test := &failingTest{TB: t}
	synctest.Test(t, func(*testing.T) {
		began := time.Now()
		var waiting sync.WaitGroup
		waiting.Go(func() {
			w.Until(test, "two are live", func() (string, bool) {
				probes = append(probes, time.Since(began))
				return "one", false
			})
		})
		waiting.Wait()
	})
	return test.failure, probes
}

func TestAWaitBacksOffAndFailsAfterAMinute(t *testing.T) {
	failure, probes := waitInVain(t, harness.Wait{})

	require.Equal(t, "two are live: not within 1m0s; last seen: one", failure)
	last := len(probes) - 1
	require.Equal(t, 20*time.Millisecond, probes[1])
	require.Equal(t, 250*time.Millisecond, probes[last]-probes[last-1])
	require.Equal(t, time.Minute, probes[last].Truncate(time.Second))
}

func TestAWaitKeepsItsOwnLimitAndInterval(t *testing.T) {
	harness.AllowLongWaits(t)

	_, probes := waitInVain(t, harness.Wait{Limit: 2 * time.Second, Interval: time.Second})

	require.Equal(t, []time.Duration{0, time.Second, 2 * time.Second}, probes)
}

func TestLongWaitsApplyToSubtests(t *testing.T) {
	harness.AllowLongWaits(t)
	t.Run("subtest", func(t *testing.T) {
		failure, _ := waitInVain(t, harness.Wait{})
		require.Equal(t, "two are live: not within 5m0s; last seen: one", failure)
	})
}
