//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// An API-only replica that has the ACLs of an older release keeps serving, says that it cannot see the
// source, and needs no restart once it may.
func TestAReplicaSaysThatACLsHideASource(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.CreateTopics("--partitions=2")
	source := d.Topic("orders")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, "answers", "--roles=api")...))
	d.Serve("works", "--roles=processors", "--sources="+source)
	r := d.Serve("answers", append(s.CreateUser("answers"), "--roles=api", "--sources="+source)...)
	record := d.Record("D-1", "CREATED", 0)
	record.Topic, record.Partition = source, 0
	d.Produce(record)
	harness.AwaitReady(t, r)
	awaitResponse := func(want string) {
		harness.Eventually(t, want, func() (string, bool) {
			c, err := r.Counts(t.Context(), "max_staleness=30s")
			if err != nil {
				return err.Error(), false
			}
			got := fmt.Sprintf("%d live, stale %t", c.Live, c.AsOf.Stale)
			for _, s := range c.AsOf.Sources {
				got += fmt.Sprintf(", %s at %q", s.State, s.Position)
			}
			for _, w := range c.Warnings {
				got += ", " + w.Type
			}
			return got, got == want
		})
	}
	awaitResponse(`1 live, stale false, unauthorized at "", source_unverified`)

	require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, "answers", "--roles=api", "--sources="+source)...))
	awaitResponse(`1 live, stale false, consuming at "0:1"`)
}

// The Strimzi user of the chart has these ACLs too, so that reread runs in a pod.
func TestRereadNeedsOnlyTheACLsOfCorrections(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.CreateTopics("--partitions=2")
	source, profile := d.Topic("orders"), filepath.Join(d.Dir, "orders.yaml")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, "answers", "--roles=corrections", "--sources="+source)...))
	d.Flags = []string{"--sources=" + source + "=" + profile}
	d.Produce(
		kafka.Record{Topic: source, Value: fmt.Appendf(nil, `{"delivery_id":"D-1","order":"O-1","status":"CREATED","occurred_at":%d}`, harness.BaseTime.UnixMilli())},
		kafka.Record{Topic: source, Value: []byte(`{"delivery_id":"D-2","status":"LOCATION"}`)})
	r := d.NewReplica("one")
	for _, mapping := range []string{scenario.IDFromOrder, strings.Replace(scenario.IDFromParcel, "}", ", except: {status: [LOCATION]}}", 1)} {
		require.NoError(t, r.Kill())
		require.NoError(t, os.WriteFile(profile, []byte("name: orders\n"+mapping), 0o600))
		require.NoError(t, r.Start())
		harness.AwaitReady(t, r)
		d.AwaitSources(map[string]int32{source: 1})
	}

	d.MustRun([]string{"reread"}, s.CreateUser("answers")...)

	counts := d.CountsAtEnd(r)
	require.Empty(t, counts.Warnings)
	require.Equal(t, []int64{1, 0}, []int64{counts.Live, counts.AsOf.RejectedEvents})
	d.AwaitStatus(r, "D-1", "CREATED")
}
