//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// drift returns what the last audits found, as a replica exports it, and whether
// it exports that.
func drift(t *testing.T, r *replica.Replica) (byStatus map[string]int64, audited bool) {
	m, err := r.Metrics(t.Context())
	require.NoError(t, err)
	_, audited = m["deliverystat_audit_last_success_timestamp_seconds"]
	return m.By("deliverystat_count_drift", "status"), audited
}

// A wrong tally is injected while no event could correct it. The counts are wrong until the next audit repairs
// them, and all replicas export the drift until the audit after that.
func TestAWrongTallyIsFoundAndRepaired(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	one, two := d.Serve("one", "--audit-interval=2s"), d.Serve("two", "--audit-interval=2s")
	truth := d.Simulate("--events=20000", "--seed=5").Wait(t)
	harness.AwaitReady(t, one, two)
	d.RequireExact(truth, one, two)
	for _, r := range []*replica.Replica{one, two} {
		harness.Eventually(t, "replica "+r.Name+" has audited, and found nothing", func() (string, bool) {
			found, audited := drift(t, r)
			return fmt.Sprint(found), audited && len(harness.NonZero(found)) == 0
		})
	}
	tally := lastTally(d, 0)
	wrong := *tally
	wrong.Full, wrong.Check, wrong.Audited, wrong.Part, wrong.Parts = false, false, model.None, 0, 1
	wrong.Scopes = []model.ScopeCounts{{Counts: []model.StatusCount{{Status: "CREATED", Live: 7_000_000}}}}

	_, err := d.Client.Produce(t.Context(), kafka.Record{
		Topic: d.Topic("status-tallies"), Key: []byte("0"), Value: stored.AppendTally(nil, &wrong),
	})
	require.NoError(t, err)

	for _, r := range []*replica.Replica{one, two} {
		harness.Eventually(t, "replica "+r.Name+" tells of the drift", func() (string, bool) {
			found, _ := drift(t, r)
			return fmt.Sprint(found), found["CREATED"] < -6_000_000
		})
	}
	d.RequireExact(truth, one, two)
	const audited = "deliverystat_audit_last_success_timestamp_seconds"
	corrected := float64(time.Now().Unix() + 1)
	harness.Eventually(t, "every partition was audited again", func() (string, bool) {
		m, err := one.Metrics(t.Context())
		require.NoError(t, err)
		return fmt.Sprint(m[audited]), m[audited] > corrected
	})
	found, _ := drift(t, one)
	require.Less(t, found["CREATED"], int64(-6_000_000), "the drift stays for its alert")
	var logs strings.Builder
	for _, r := range []*replica.Replica{one, two} {
		b, err := os.ReadFile(r.LogFile())
		require.NoError(t, err)
		logs.Write(b)
	}
	require.Contains(t, logs.String(), "corrected counts that differed from the partition's tally")
}

// lastTally returns the newest tally of a source partition.
func lastTally(d *harness.Deployment, partition int32) *model.Tally {
	d.T.Helper()
	all, err := d.Client.ReadAll(d.T.Context(), d.Topic("status-tallies"))
	require.NoError(d.T, err)
	var last *model.Tally
	for _, rec := range all[0] {
		tally, err := stored.ReadTally(rec.Value)
		require.NoError(d.T, err)
		if tally.Partition == partition {
			last = tally
		}
	}
	require.NotNil(d.T, last)
	return last
}
