package serve_test

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

const smallCommitInterval = 375 * time.Millisecond

// A slow machine only allows more commits, so the result does not depend on its speed.
func TestASteadyLowRateIsCommittedOnceInEachInterval(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	commits := func() int {
		_, metrics := clitest.Get(t, "http://"+s.Admin+"/metrics")
		found := regexp.MustCompile(`deliverystat_transactions_total\{group="latest-delivery",result="committed"\} (\d+)`).FindStringSubmatch(metrics)
		require.NotNil(t, found, metrics)
		n, err := strconv.Atoi(found[1])
		require.NoError(t, err)
		return n
	}
	began, before := time.Now(), commits()

	rate := time.NewTicker(60 * time.Millisecond)
	defer rate.Stop()
	for i := range 50 {
		<-rate.C
		clitest.Send(t, s.Address, clitest.Event(fmt.Sprint("D-", i), "CREATED", 0))
	}
	s.Await(t, `"CREATED":50`)

	const atOnce, withoutEvents = 10, 3
	require.LessOrEqual(t, commits()-before, atOnce+withoutEvents+int(time.Since(began)/smallCommitInterval)+1)
}

// A slow machine only makes the request longer.
func TestAShortWaitLastsUntilAfterTheNextSmallCommit(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	began := time.Now()

	_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/counts?min_position=0:100&wait=1ms")

	require.Contains(t, body, "position-not-reached")
	require.Greater(t, time.Since(began), smallCommitInterval)
}
