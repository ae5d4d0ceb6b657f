//go:build e2e

package e2e_test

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
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Two replicas go from the previous release to this one and back while a source is written. The
// same replica goes first both times, so each stage runs in each release beside the other one.
// Every response has the live counts of its position, and the closed ones if it names closed_since.
func TestARollingUpgradeAndRollbackKeepCountsExact(t *testing.T) {
	beforeRelease(t, "TestWhatReleasesHaveStoredOpens")
	previous := replica.Binary(os.Getenv("E2E_PREVIOUS"))
	if previous == "" {
		t.Skip("make upgrade runs it, with the binary of the previous release")
	}
	d := newDeployment(t)
	runPrevious := func(args ...string) {
		result, err := previous.Run(t.Context(), nil, d.args(args...)...)
		require.NoError(t, err)
		require.Zero(t, result.ExitCode, "%v\n%s%s", args, result.Stdout, result.Stderr)
	}
	runPrevious("topics", "create", fmt.Sprint("--partitions=", partitions), "--replication-factor=1", "--allow-unsafe")
	source := d.topic("orders")
	require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 3}))
	flags := []string{"--allow-unsafe", "--session-timeout=60s", "--dimensions=region", "--sources=" + source, "--audit-interval=5s"}
	one, two := d.replaceable("one", flags), d.replaceable("two", flags)
	d.replace(one, previous)
	d.replace(two, previous)
	d.waitShared(one, two)

	load := &upgradeLoad{d: d, source: source, live: map[string]int64{}}
	ctx, stop := context.WithCancel(t.Context())
	var running errgroup.Group
	defer func() { stop(); _ = running.Wait() }() // its error is checked below
	running.Go(func() error { return load.produce(ctx) })
	running.Go(func() error { return load.sample(ctx, one, two) })
	work := func() {
		for _, r := range []*replica.Replica{one, two} {
			goal := askWindowed(t, r, "").Live + 1000
			eventually(t, "replica "+r.Name+" counts more deliveries", func() (string, bool) {
				live := askWindowed(t, r, "").Live
				return fmt.Sprint(live), live >= goal
			})
			m, err := r.Metrics(t.Context())
			require.NoError(t, err)
			require.Empty(t, nonZero(m.By("deliverystat_count_drift", "status")))
		}
	}
	work()
	d.replace(one, binary)
	work()
	d.replace(two, binary)
	awaitWindow(t, one, true)
	awaitWindow(t, two, true)
	work()
	for _, r := range []*replica.Replica{one, two} {
		eventually(t, "replica "+r.Name+" is fresh and has no warning after the upgrade", func() (string, bool) {
			body := string(awaitResponse(t, r, "counts"))
			return body, strings.Contains(body, `"stale":false`) && !strings.Contains(body, `"warnings"`)
		})
		requireZeroMetrics(t, r, "deliverystat_count_drift")
	}
	d.replace(one, previous)
	work()
	d.replace(two, previous)
	work()
	stop()
	require.NoError(t, running.Wait())

	d.awaitSources(map[string]int32{source: 3})
	for _, r := range []*replica.Replica{one, two} {
		require.Equal(t, load.live, nonZero(d.countsAtEnd(r).Counts), "replica %s against what was acknowledged", r.Name)
	}
	runPrevious("verify", "--from=events")
	load.requireExactResponses()
}

// replaceable prepares a replica whose binary is a link, which replace sets.
func (d *deployment) replaceable(name string, flags []string) *replica.Replica {
	r, err := replica.New(replica.Options{
		Binary: replica.Binary(filepath.Join(d.dir, name, "deliverystat")), Brokers: d.cluster.Addresses(),
		Prefix: d.prefix, Name: name, Dir: d.dir, Flags: flags,
	})
	require.NoError(d.t, err)
	d.t.Cleanup(func() {
		require.NoError(d.t, r.Kill())
		if d.t.Failed() {
			d.showLog(r)
		}
	})
	return r
}

// replace restarts a replica on its disk with another binary.
func (d *deployment) replace(r *replica.Replica, with replica.Binary) {
	link := filepath.Join(d.dir, r.Name, "deliverystat")
	if r.Process() != nil {
		code, err := r.Stop()
		require.NoError(d.t, err)
		require.Zero(d.t, code)
		require.NoError(d.t, os.Remove(link))
	}
	require.NoError(d.t, os.Symlink(string(with), link))
	require.NoError(d.t, r.Start())
	waitReady(d.t, r)
}

// deployEach gives each replaceable replica its release, and waits until each processes one partition.
func (d *deployment) deployEach(replicas []*replica.Replica, releases []replica.Binary) {
	d.t.Helper()
	for i, r := range replicas {
		if running, _ := os.Readlink(filepath.Join(d.dir, r.Name, "deliverystat")); running != string(releases[i]) {
			d.replace(r, releases[i])
		}
	}
	for _, r := range replicas {
		d.waitOwns(r, 1)
	}
}

// upgradeLoad writes a source and collects responses.
type upgradeLoad struct {
	d         *deployment
	source    string
	live      map[string]int64      // by the events that were acknowledged
	responses map[string][]windowed // by scope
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
				at := start.Add(time.Duration(step-n*7%(48*60))*time.Minute + time.Duration(n)*time.Millisecond)
				r := l.d.regional(fmt.Sprint("U-", n), status, fmt.Sprint("r", n%17), at)
				r.Topic, r.Partition, r.Key = l.source, int32(i%3), nil
				records, last[n] = append(records, r), status
			}
		}
		if _, err := l.d.client.Produce(l.d.t.Context(), records...); err != nil {
			return err
		}
		wait(ctx, 50*time.Millisecond)
	}
	for _, status := range last {
		if status != "DELIVERED" {
			l.live[status]++
		}
	}
	return nil
}

func (l *upgradeLoad) sample(ctx context.Context, replicas ...*replica.Replica) error {
	l.responses = map[string][]windowed{}
	for ; ctx.Err() == nil; wait(ctx, 50*time.Millisecond) {
		for _, r := range replicas {
			for _, scope := range []string{"", "region=r3"} {
				got, err := r.Get(ctx, strings.TrimSuffix("/v1/counts?"+scope, "?"))
				if err != nil || got.Status != http.StatusOK { // it is restarting
					continue
				}
				var response windowed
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
	t, model := l.d.t, l.d.world(codecs.Region)
	require.Len(t, l.responses, 2)
	for scope, responses := range l.responses {
		named := 0
		for _, a := range responses {
			next, err := a.AsOf.Positions(partitions)
			require.NoError(t, err)
			live, closed := model.Remembered(scope, next)
			if !a.ClosedSince.IsZero() {
				named++
				closed = model.ClosedFrom(scope, next, a.ClosedSince.UnixNano())
			}
			require.Equal(t, wide(live), a.Counts.Counts, "%q at %+v", scope, a.AsOf)
			require.Equal(t, wide(closed), a.Closed, "%q since %s at %+v", scope, a.ClosedSince, a.AsOf)
		}
		require.Positive(t, named)
		t.Logf("scope %q: %d exact responses, %d with closed_since; the input ends at %v", scope, len(responses), named, model.End())
	}
}
