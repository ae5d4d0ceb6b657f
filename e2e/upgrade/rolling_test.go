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

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// Two replicas go from the latest release to this one while a source is written. Every response has the live counts
// of its position, and the closed ones if it names closed_since.
func TestARollingUpgradeKeepsCountsExact(t *testing.T) {
	t.Parallel()
	u := beginUpgrade(t)

	for _, r := range u.replicas {
		replaceBinary(u.Deployment, r, harness.Binary)
		u.work()
	}

	for _, r := range u.replicas {
		awaitWindow(t, r)
		harness.Eventually(t, "replica "+r.Name+" is fresh and has no warning after the upgrade", func() (string, bool) {
			body := string(harness.AwaitResponse(t, r, "counts"))
			return body, strings.Contains(body, `"stale":false`) && !strings.Contains(body, `"warnings"`)
		})
		harness.RequireZeroMetrics(t, r, "deliverystat_count_drift")
	}
	u.finish()
	u.load.requireExactResponses()
}

// upgrade is a deployment under load, whose replicas begin with the latest release.
type upgrade struct {
	*harness.Deployment

	flags    []string
	replicas []*replica.Replica
	load     *upgradeLoad
	stopLoad func() error
}

func beginUpgrade(t *testing.T) *upgrade {
	t.Helper()
	harness.AllowLongWaits(t) // sessions last a minute
	d, release := harness.NewDeployment(t), releasedBinary(t)
	d.Binary = release
	d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	d.Binary = harness.Binary
	source := d.Topic("orders")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 3}))
	u := &upgrade{
		Deployment: d, load: &upgradeLoad{d: d, source: source, live: map[string]int64{}},
		flags: []string{"--allow-unsafe", "--session-timeout=60s", "--dimensions=region", "--sources=" + source, "--audit-interval=5s"},
	}
	for _, name := range []string{"one", "two"} {
		r := newReplaceable(d, name, u.flags)
		replaceBinary(d, r, release)
		u.replicas = append(u.replicas, r)
	}
	d.AwaitShared(u.replicas...)

	ctx, cancel := context.WithCancel(t.Context())
	var running errgroup.Group
	u.stopLoad = func() error {
		cancel()
		return running.Wait()
	}
	t.Cleanup(func() { _ = u.stopLoad() }) // finish checks the error
	running.Go(func() error { return u.load.produce(ctx) })
	running.Go(func() error { return u.load.sample(ctx, u.replicas...) })
	u.work()
	return u
}

// work waits until each replica has counted more deliveries, without a drift.
func (u *upgrade) work() {
	t := u.T
	for _, r := range u.replicas {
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

// finish ends the load, and compares the counts with the events that Kafka has acknowledged.
func (u *upgrade) finish() {
	require.NoError(u.T, u.stopLoad())
	u.AwaitSources(map[string]int32{u.load.source: 3})
	for _, r := range u.replicas {
		require.Equal(u.T, u.load.live, harness.NonZero(u.CountsAtEnd(r).Counts), "replica %s", r.Name)
	}
	u.MustRun([]string{"verify"}, "--from=events")
}

// newReplaceable prepares a replica whose binary is a link, which link sets.
func newReplaceable(d *harness.Deployment, name string, flags []string) *replica.Replica {
	binary := replica.Binary(filepath.Join(d.Dir, name, "deliverystat"))
	return d.NewReplicaWith(replica.Options{Binary: binary, Name: name, Flags: flags})
}

// link sets the binary of a replaceable replica for its next start.
func link(d *harness.Deployment, r *replica.Replica, to replica.Binary) {
	path := filepath.Join(d.Dir, r.Name, "deliverystat")
	require.NoError(d.T, os.RemoveAll(path))
	require.NoError(d.T, os.Symlink(string(to), path))
}

// replaceBinary restarts a replica on its disk with another binary.
func replaceBinary(d *harness.Deployment, r *replica.Replica, with replica.Binary) {
	if r.Process() != nil {
		code, err := r.Stop()
		require.NoError(d.T, err)
		require.Zero(d.T, code)
	}
	link(d, r, with)
	require.NoError(d.T, r.Start())
	harness.AwaitReady(d.T, r)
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
	t, reference := l.d.T, l.d.ModelHistory(model.Region)
	require.Len(t, l.responses, 2)
	for scope, responses := range l.responses {
		named := 0
		for _, a := range responses {
			next, err := a.AsOf.Positions(harness.Partitions)
			require.NoError(t, err)
			live, closed := reference.Remembered(scope, next)
			if !a.ClosedSince.IsZero() {
				named++
				closed = reference.ClosedFrom(scope, next, a.ClosedSince.UnixNano())
			}
			require.Equal(t, harness.Int64Counts(live), a.Counts.Counts, "%q at %+v", scope, a.AsOf)
			require.Equal(t, harness.Int64Counts(closed), a.Closed, "%q since %s at %+v", scope, a.ClosedSince, a.AsOf)
		}
		require.Positive(t, named)
		t.Logf("scope %q: %d exact responses, %d with closed_since; the input ends at %v", scope, len(responses), named, reference.End())
	}
}

// awaitWindow waits until the responses of r name a closed_since.
func awaitWindow(t *testing.T, r *replica.Replica) {
	t.Helper()
	harness.Eventually(t, "replica "+r.Name+" names a closed_since", func() (string, bool) {
		response := harness.GetWindowedCounts(t, r, "")
		return fmt.Sprint(response), !response.ClosedSince.IsZero()
	})
}
