//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
)

// An API-only replica that has the ACLs of an older release keeps serving, says that it cannot see the
// source, and needs no restart once it may.
func TestAReplicaSaysThatACLsHideASource(t *testing.T) {
	beforeRelease(t, "TestSourceFreshness in views")
	t.Parallel()
	s := startSecured(t, time.Hour)
	d := newDeploymentOn(t, s.Cluster)
	d.createTopics("--partitions=2")
	source := d.topic("orders")
	require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	require.NoError(t, s.client.Allow(t.Context(), acls(d, "answers", "--roles=api")...))
	d.serve("works", "--roles=processors", "--sources="+source)
	r := d.serve("answers", append(s.password("answers"), "--roles=api", "--sources="+source)...)
	record := d.record("D-1", "CREATED", 0)
	record.Topic, record.Partition = source, 0
	d.produce(record)
	waitReady(t, r)
	awaitResponse := func(want string) {
		eventually(t, want, func() (string, bool) {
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

	require.NoError(t, s.client.Allow(t.Context(), acls(d, "answers", "--roles=api", "--sources="+source)...))
	awaitResponse(`1 live, stale false, consuming at "0:1"`)
}

// The Strimzi user of the chart has these ACLs too, so that reread runs in a pod.
func TestRereadNeedsOnlyTheACLsOfCorrections(t *testing.T) {
	beforeRelease(t, "TestStrimziMakesTheSameTopicsAndPermissions in cmd")
	t.Parallel()
	s := startSecured(t, time.Hour)
	d := newDeploymentOn(t, s.Cluster)
	d.createTopics("--partitions=2")
	source, profile := d.topic("orders"), filepath.Join(d.dir, "orders.yaml")
	require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	require.NoError(t, s.client.Allow(t.Context(), acls(d, "answers", "--roles=corrections", "--sources="+source)...))
	d.flags = []string{"--sources=" + source + "=" + profile}
	d.produce(
		kafka.Record{Topic: source, Value: fmt.Appendf(nil, `{"delivery_id":"D-1","order":"O-1","status":"CREATED","occurred_at":%d}`, start.UnixMilli())},
		kafka.Record{Topic: source, Value: []byte(`{"delivery_id":"D-2","status":"LOCATION"}`)})
	r := d.replica("one")
	for _, mapping := range []string{idFromOrder, strings.Replace(idFromParcel, "}", ", except: {status: [LOCATION]}}", 1)} {
		require.NoError(t, r.Kill())
		require.NoError(t, os.WriteFile(profile, []byte("name: orders\n"+mapping), 0o600))
		require.NoError(t, r.Start())
		waitReady(t, r)
		d.awaitSources(map[string]int32{source: 1})
	}

	d.mustRun([]string{"reread"}, s.password("answers")...)

	counts := d.countsAtEnd(r)
	require.Empty(t, counts.Warnings)
	require.Equal(t, []int64{1, 0}, []int64{counts.Live, counts.AsOf.RejectedEvents})
	d.requireStatus(r, "D-1", "CREATED")
}
