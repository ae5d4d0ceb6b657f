//go:build e2e

package e2e_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

// The first profile reads the region of all parcels from the wrong field, and the ID of those that name an order.
const (
	wrongIDAndRegion = "event: {delivery_id: [order, delivery_id], status: status, occurred_at: occurred_at, region: depot}"
	rightIDAndRegion = "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, region: to}"
)

var statusesByRegion = view{"by=region", "groups.#(live>0)#.[region,counts.CREATED,counts.PICKED_UP]"}

// sendMisread sends enough parcels that publishing their replacements outlasts the reaction of a test.
func (c *correcting) sendMisread() {
	c.send("P", 40_000, "CREATED", time.Hour, northToSouth)
	c.send("ordered", 20_000, "CREATED", time.Hour, northToSouth+`,"order":"O-#"`)
	c.requireView(statusesByRegion, `[["north",60000,0]]`)
}

// running is a command in the background.
type running struct {
	*process.Process
	log string
}

func (c *correcting) launch(command []string) running {
	c.t.Helper()
	log := filepath.Join(c.t.TempDir(), "log")
	p, err := process.Start(log, nil, append([]string{string(binary)}, c.args(command...)...)...)
	require.NoError(c.t, err)
	c.t.Cleanup(func() { require.NoError(c.t, p.Kill()) })
	return running{p, log}
}

func (r running) output() string {
	text, _ := os.ReadFile(r.log) // only for the message of a failure
	return string(text)
}

func (r running) wait(t *testing.T) (exitCode int) {
	t.Helper()
	eventually(t, "the command ends", func() (string, bool) { return r.output(), !r.Running() })
	return r.ExitCode()
}

// launchUntilItPublishes returns when the command has begun to write replacements. others returns an upper bound
// of the offsets that other writers have used in the input.
func (c *correcting) launchUntilItPublishes(command []string, others func() int64) running {
	c.t.Helper()
	written := func() int64 {
		ends, err := c.client.Ends(c.t.Context(), c.events(), kafka.Uncommitted)
		require.NoError(c.t, err)
		return ends[0] + ends[1]
	}
	othersBefore, before := others(), written()
	r := c.launch(command)
	eventually(c.t, "reread publishes", func() (string, bool) {
		require.True(c.t, r.Running(), r.output())
		return r.output(), written()-before > 1000+others()-othersBefore
	})
	return r
}

func TestRereadSurvivesKillsLiveEventsAndASecondRun(t *testing.T) {
	beforeRelease(t, "TestARenamedFieldIsExactAfterARestartAndReread, which kills reread beside one replica")
	t.Parallel()
	c := newCorrecting(t, true)
	c.restartWith(wrongIDAndRegion)
	two := c.serve("two", "--dimensions=region", acceptingChange)
	waitReady(t, two)
	c.sendMisread()
	c.restartWith(rightIDAndRegion, acceptingChange)
	require.NoError(t, two.Kill())
	require.NoError(t, two.Start())
	waitReady(t, two)
	c.waitOwns(two, 1)
	command := c.prescribed()

	// Each pickup has the time of its delivery's first event, which is the time that a replacement retracts.
	var sent atomic.Int64
	var live errgroup.Group
	ctx, stop := context.WithCancel(t.Context())
	defer func() { stop(); _ = live.Wait() }() // its error is checked below
	live.Go(func() error {
		for pickups := range slices.Chunk(c.parcels("P", 39_000, "PICKED_UP", time.Hour, northToSouth), 10) {
			if ctx.Err() != nil {
				break
			}
			sent.Add(int64(len(pickups)))
			if _, err := c.client.Produce(t.Context(), pickups...); err != nil {
				return err
			}
			wait(ctx, 50*time.Millisecond)
		}
		return nil
	})
	withMarkers := func() int64 { return 2 * sent.Load() }

	require.NoError(t, c.launchUntilItPublishes(command, withMarkers).Kill())
	counts, err := two.Counts(t.Context(), "")
	require.NoError(t, err)
	require.Contains(t, typesOf(counts.Warnings), profileChanged)

	second := c.launch(command)
	first := c.launchUntilItPublishes(command, withMarkers)
	require.NoError(t, two.Kill())
	require.NoError(t, two.WipeDisk())
	require.NoError(t, two.Start())
	require.Zero(t, first.wait(t), first.output())
	require.Zero(t, second.wait(t), second.output())
	stop()
	require.NoError(t, live.Wait())

	waitReady(t, two)
	pickedUp := sent.Load()
	c.requireCorrected(command, statusesByRegion, fmt.Sprintf(`[["south",%d,%d]]`, 60_000-pickedUp, pickedUp), 0)
	c.requireExact(truth{Counts: map[string]int64{"CREATED": 60_000 - pickedUp, "PICKED_UP": pickedUp}, Live: 60_000}, c.replica, two)
}

// Release 0.4.0 knows no replacements. It must reject those that it finds, so that responses warn.
func TestARollingUpgradeRepairsARereadThatARollbackInterrupted(t *testing.T) {
	beforeRelease(t, "TestWhatReleasesHaveStoredOpens")
	previous := replica.Binary(os.Getenv("E2E_PREVIOUS"))
	if filepath.Base(string(previous)) != "5e38299" {
		t.Skip("make upgrade-5e38299 runs it, with the binary of release 0.4.0")
	}
	c := newCorrecting(t, true)
	c.replica = c.replaceable("one", nil)
	link := filepath.Join(c.dir, "one", "deliverystat")
	require.NoError(t, os.Symlink(string(previous), link))
	switchTo := func(with replica.Binary) {
		require.NoError(t, c.replica.Kill())
		require.NoError(t, os.Remove(link))
		require.NoError(t, os.Symlink(string(with), link))
		c.start()
	}
	c.restartWith(wrongIDAndRegion)
	c.sendMisread()
	switchTo(binary)
	c.send("upgraded", 8, "PICKED_UP", time.Hour, northToSouth)
	require.Empty(t, c.settled().Warnings, "an upgrade changes no profile")

	c.restartWith(rightIDAndRegion, acceptingChange)
	command := c.prescribed()
	interrupted := c.launchUntilItPublishes(command, func() int64 { return 0 })
	switchTo(previous)
	require.NotZero(t, interrupted.wait(t), "replacements were rejected, so the run is incomplete\n%s", interrupted.output())
	counts := c.settled()
	require.Positive(t, counts.AsOf.RejectedEvents)
	require.Equal(t, map[string]int64{"missing_field": counts.AsOf.RejectedEvents}, c.deadLetters())
	require.Contains(t, typesOf(counts.Warnings), "events_refused")

	before := c.replacements()
	beside := c.run(command)
	require.Contains(t, beside.Stdout+beside.Stderr, "only adds")
	require.Equal(t, before, c.replacements())
	require.NotEmpty(t, c.settled().Warnings, "the counts are still wrong")

	switchTo(binary)
	require.Equal(t, command, c.prescribed())
	require.Equal(t, command, c.printedReread(c.replica, "events_refused"))
	require.Contains(t, c.reread(command, 0), fmt.Sprintf("settled %d rejected events", counts.AsOf.RejectedEvents))
	c.requireCorrected(command, statusesByRegion, `[["south",60000,8]]`, 0)
}
