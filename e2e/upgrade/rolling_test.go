//go:build e2e

package upgrade_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"deliverystat/codecs"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Two replicas go from an earlier release to this one and back while a source is written. The
// same replica goes first both times, so each stage runs in each release beside the other one.
// Every response has the live counts of its position, and the closed ones if it names closed_since.
func TestARollingUpgradeAndRollbackKeepCountsExact(t *testing.T) {
	t.Parallel()
	forReleasesSince(t, release020, keepsCountsExact)
}

func keepsCountsExact(t *testing.T, release string) {
	harness.AllowLongWaits(t) // sessions last a minute
	previous := binaryOf(t, release)
	d := harness.NewDeployment(t)
	runPrevious := func(args ...string) {
		result, err := previous.Run(t.Context(), nil, d.Args(args...)...)
		require.NoError(t, err)
		require.Zero(t, result.ExitCode, "%v\n%s%s", args, result.Stdout, result.Stderr)
	}
	runPrevious("topics", "create", fmt.Sprint("--partitions=", harness.Partitions), "--replication-factor=1", "--allow-unsafe")
	source := d.Topic("orders")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 3}))
	flags := []string{"--allow-unsafe", "--session-timeout=60s", "--dimensions=region", "--sources=" + source, "--audit-interval=5s"}
	one, two := newReplaceable(d, "one", flags), newReplaceable(d, "two", flags)
	replaceBinary(d, one, previous)
	replaceBinary(d, two, previous)
	d.AwaitShared(one, two)

	load := &upgradeLoad{d: d, source: source, live: map[string]int64{}}
	ctx, stop := context.WithCancel(t.Context())
	var running errgroup.Group
	defer func() { stop(); _ = running.Wait() }() // its error is checked below
	running.Go(func() error { return load.produce(ctx) })
	running.Go(func() error { return load.sample(ctx, one, two) })
	work := func() {
		for _, r := range []*replica.Replica{one, two} {
			goal := harness.GetWindowedCounts(t, r, "").Live + 1000
			harness.Eventually(t, "replica "+r.Name+" counts more deliveries", func() (string, bool) {
				live := harness.GetWindowedCounts(t, r, "").Live
				return fmt.Sprint(live), live >= goal
			})
			m, err := r.Metrics(t.Context())
			require.NoError(t, err)
			require.Empty(t, harness.NonZero(m.By("deliverystat_count_drift", "status")))
		}
	}
	work()
	replaceBinary(d, one, harness.Binary)
	work()
	replaceBinary(d, two, harness.Binary)
	awaitWindow(t, one, true)
	awaitWindow(t, two, true)
	work()
	for _, r := range []*replica.Replica{one, two} {
		harness.Eventually(t, "replica "+r.Name+" is fresh and has no warning after the upgrade", func() (string, bool) {
			body := string(harness.AwaitResponse(t, r, "counts"))
			return body, strings.Contains(body, `"stale":false`) && !strings.Contains(body, `"warnings"`)
		})
		harness.RequireZeroMetrics(t, r, "deliverystat_count_drift")
	}
	replaceBinary(d, one, previous)
	work()
	replaceBinary(d, two, previous)
	work()
	stop()
	require.NoError(t, running.Wait())

	d.AwaitSources(map[string]int32{source: 3})
	for _, r := range []*replica.Replica{one, two} {
		require.Equal(t, load.live, harness.NonZero(d.CountsAtEnd(r).Counts), "replica %s against what was acknowledged", r.Name)
	}
	runPrevious("verify", "--from=events")
	load.requireExactResponses()
}

// newReplaceable prepares a replica whose binary is a link, which replaceBinary sets.
func newReplaceable(d *harness.Deployment, name string, flags []string) *replica.Replica {
	link := replica.Binary(filepath.Join(d.Dir, name, "deliverystat"))
	return d.NewReplicaWith(replica.Options{Binary: link, Name: name, Flags: flags})
}

// replaceBinary restarts a replica on its disk with another binary.
func replaceBinary(d *harness.Deployment, r *replica.Replica, with replica.Binary) {
	link := filepath.Join(d.Dir, r.Name, "deliverystat")
	if r.Process() != nil {
		code, err := r.Stop()
		require.NoError(d.T, err)
		require.Zero(d.T, code)
		require.NoError(d.T, os.Remove(link))
	}
	require.NoError(d.T, os.Symlink(string(with), link))
	require.NoError(d.T, r.Start())
	harness.AwaitReady(d.T, r)
}

// deployEach gives each replaceable replica its release, and waits until each processes one partition.
func deployEach(d *harness.Deployment, replicas []*replica.Replica, releases []replica.Binary) {
	d.T.Helper()
	for i, r := range replicas {
		if running, _ := os.Readlink(filepath.Join(d.Dir, r.Name, "deliverystat")); running != string(releases[i]) {
			replaceBinary(d, r, releases[i])
		}
	}
	for _, r := range replicas {
		d.AwaitOwns(r, 1)
	}
}

// upgradeLoad writes a source and collects responses.
type upgradeLoad struct {
	d         *harness.Deployment
	source    string
	live      map[string]int64                    // by the events that were acknowledged
	responses map[string][]harness.WindowedCounts // by scope
}

// produce writes up to 3,000 events a second. The events of a delivery are seconds apart, so
// one release goes on with the rows of the other. Half of the closings are before the window.
func (l *upgradeLoad) produce(ctx context.Context) error {
	const batch, apart = 30, 400
	statuses := []string{"ASSIGNED", "CREATED", "ASSIGNED", "ASSIGNED", "DELIVERED"}
	last := map[int]string{}
	for next := 0; ctx.Err() == nil; next += batch {
		var records []kafka.Record
		for i := next; i < next+batch; i++ {
			for step, status := range statuses {
				n := i - step*apart
				if n < 0 || status == "DELIVERED" && n%2 == 0 {
					continue
				}
				at := harness.BaseTime.Add(time.Duration(step-n*7%(48*60))*time.Minute + time.Duration(n)*time.Millisecond)
				r := l.d.RecordInRegion(fmt.Sprint("U-", n), status, fmt.Sprint("r", n%17), at)
				r.Topic, r.Partition, r.Key = l.source, int32(i%3), nil
				records, last[n] = append(records, r), status
			}
		}
		if _, err := l.d.Client.Produce(l.d.T.Context(), records...); err != nil {
			return err
		}
		harness.Pause(ctx, 50*time.Millisecond)
	}
	for _, status := range last {
		if status != "DELIVERED" {
			l.live[status]++
		}
	}
	return nil
}

func (l *upgradeLoad) sample(ctx context.Context, replicas ...*replica.Replica) error {
	l.responses = map[string][]harness.WindowedCounts{}
	for ; ctx.Err() == nil; harness.Pause(ctx, 50*time.Millisecond) {
		for _, r := range replicas {
			for _, scope := range []string{"", "region=r3"} {
				got, err := r.Get(ctx, strings.TrimSuffix("/v1/counts?"+scope, "?"))
				if err != nil || got.Status != http.StatusOK { // it is restarting
					continue
				}
				var response harness.WindowedCounts
				if err := json.Unmarshal(got.Body, &response); err != nil {
					return err
				}
				l.responses[scope] = append(l.responses[scope], response)
			}
		}
	}
	return nil
}

func (l *upgradeLoad) requireExactResponses() {
	t, model := l.d.T, l.d.ModelHistory(codecs.Region)
	require.Len(t, l.responses, 2)
	for scope, responses := range l.responses {
		named := 0
		for _, a := range responses {
			next, err := a.AsOf.Positions(harness.Partitions)
			require.NoError(t, err)
			live, closed := model.Remembered(scope, next)
			if !a.ClosedSince.IsZero() {
				named++
				closed = model.ClosedFrom(scope, next, a.ClosedSince.UnixNano())
			}
			require.Equal(t, harness.Int64Counts(live), a.Counts.Counts, "%q at %+v", scope, a.AsOf)
			require.Equal(t, harness.Int64Counts(closed), a.Closed, "%q since %s at %+v", scope, a.ClosedSince, a.AsOf)
		}
		require.Positive(t, named)
		t.Logf("scope %q: %d exact responses, %d with closed_since; the input ends at %v", scope, len(responses), named, model.End())
	}
}

// awaitWindow waits until the responses of r name a closed_since, or until they name none.
func awaitWindow(t *testing.T, r *replica.Replica, named bool) {
	t.Helper()
	harness.Eventually(t, fmt.Sprintf("replica %s names a closed_since: %t", r.Name, named), func() (string, bool) {
		response := harness.GetWindowedCounts(t, r, "")
		return fmt.Sprint(response), response.ClosedSince.IsZero() != named
	})
}
