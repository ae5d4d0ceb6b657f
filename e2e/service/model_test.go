//go:build e2e

package service_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// idIn returns the n-th delivery ID that belongs to a partition.
func idIn(partition int32, n int) string {
	for i := 0; ; i++ {
		id := fmt.Sprintf("D-%d", i)
		if kafka.JavaPartition([]byte(id), harness.Partitions) == partition {
			if n == 0 {
				return id
			}
			n--
		}
	}
}

// The tests compare the service with the model of the records that they read back, so that model must agree
// with the simulator.
func TestTheModelAgreesWithTheSimulator(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	truth := d.Simulate("--events=2000", "--deliveries=300", "--seed=3", "--duplicates=0.1", "--out-of-order=0.1",
		"--malformed=0.05", "--unknown-status=0.05").Wait(t)

	w := d.ModelHistory()

	live, closed := w.Counts("", w.End())
	require.Equal(t, harness.NonZero(truth.Counts), harness.NonZero(harness.Int64Counts(live)))
	require.Equal(t, harness.NonZero(truth.Closed), harness.NonZero(harness.Int64Counts(closed)))
	require.EqualValues(t, truth.Malformed, w.Results()[referencemodel.DeadLetter])
	require.Positive(t, truth.Malformed)
}
