//go:build slow

package processors_test

import "testing"

func TestWatermarkOfAHugeStreamTimeJump(t *testing.T) {
	if testing.Short() {
		t.Skip("it has no concurrency for the race detector to check")
	}
	testStreamTimeJump(t, 500_000)
}
