//go:build e2e

package service_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/proxy"
	"deliverystat/e2e/replica"
)

func withoutKey(r kafka.Record) kafka.Record {
	r.Key = nil
	return r
}

// requireOneRefused requires that 40 deliveries are counted, and that one event is a dead letter with the broker's reason.
func requireOneRefused(d *harness.Deployment, r *replica.Replica, reason string) {
	counts := d.CountsAtEnd(r)
	require.EqualValues(d.T, 40, counts.Live)
	require.Equal(d.T, map[string]int64{"key_mismatch": 1}, d.DeadLetters())
	diagnose(d, "dead-letters list --output=json", 0, "not forwarded, because the brokers refuse copies .*"+reason)
	diagnose(d, "status --allow-unsafe", 1, reason, "grant the processors Write on that topic, or remove that cause")
}

// requireResumed sends events without a key until one is counted, and then repairs the rejected ones.
func requireResumed(d *harness.Deployment, r *replica.Replica) {
	sent := int64(41)
	harness.Eventually(d.T, "forwarding resumes by itself", func() (string, bool) {
		sent++
		d.Produce(withoutKey(d.Record(fmt.Sprint("D-", sent), "CREATED", 0)))
		counts := d.CountsAtEnd(r)
		return fmt.Sprintf("%+v", counts), counts.Live > 40
	})
	d.MustRun(d.PrintedReread(r, "events_misplaced"))
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": sent}, Live: sent}, r)
	require.Empty(d.T, d.CountsAtEnd(r).Warnings)
	diagnose(d, "verify --from=events", 0, "no difference")
}

func produceRightlyPlaced(d *harness.Deployment) {
	for i := range 40 {
		d.Produce(d.Record(fmt.Sprint("D-", i), "CREATED", 0))
	}
}

// offerMetadataVersion7 changes the versions that a broker offers. Only later versions of Metadata report the ACLs of a topic.
func offerMetadataVersion7(f proxy.Frame) proxy.Verdict {
	const apiVersions = 18
	metadataFromVersion0 := []byte{0, 3, 0, 0, 0}
	if at := bytes.Index(f.Body[4:], metadataFromVersion0); f.API == apiVersions && f.Answer && at >= 0 {
		f.Body[4+at+len(metadataFromVersion0)] = 7
	}
	return proxy.Pass
}

func TestCountingContinuesIfBrokersThatReportNoACLsRefuseACopy(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the next attempt to forward comes after a minute
	cluster, err := broker.StartProxied(t.Context(), t.TempDir(), 1,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found=true")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	cluster.Proxies[0].Judge(offerMetadataVersion7)
	d := harness.NewDeploymentOn(t, cluster.Cluster)
	d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	produceRightlyPlaced(d)
	d.Produce(withoutKey(d.Record("stray", "CREATED", 0)))
	onInput := func(operation string) kafka.Permission {
		return kafka.Permission{User: "ANONYMOUS", Operation: operation, Kind: "Topic", Name: d.Events()}
	}
	require.NoError(t, d.Client.Allow(t.Context(), onInput("Read"), onInput("DescribeConfigs")))
	d.Cluster = harness.ClusterAt(cluster.ClientAddresses())

	r := d.Serve("one")
	harness.AwaitReady(t, r)

	requireOneRefused(d, r, "not authorized")

	require.NoError(t, d.Client.Allow(t.Context(), onInput("Write")))
	harness.Eventually(t, "the broker has the ACL", func() (string, bool) {
		_, err := d.Client.Produce(t.Context(), d.Record("D-0", "CREATED", 0))
		return fmt.Sprint(err), err == nil
	})
	requireResumed(d, r)
}

// No ACL is missing, so only the refusal shows that the copy does not fit.
func TestCountingContinuesIfATopicRefusesACopy(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	produceRightlyPlaced(d)
	require.NoError(t, r.Pause())
	d.Produce(withoutKey(d.RecordWith("stray", "CREATED", -1, "note", strings.Join(numbered("", 2000), " "))))
	require.NoError(t, d.Client.Configure(t.Context(), d.Events(), map[string]string{"max.message.bytes": "1000"}))
	harness.Eventually(t, "the broker has the limit", func() (string, bool) {
		_, err := d.Client.Produce(t.Context(), d.RecordWith("D-0", "CREATED", -1, "note", strings.Join(numbered("", 2000), " ")))
		return "it accepts a large record", err != nil
	})

	require.NoError(t, r.Resume())

	requireOneRefused(d, r, "too large")

	require.NoError(t, d.Client.Configure(t.Context(), d.Events(), map[string]string{"max.message.bytes": "1048588"}))
	requireResumed(d, r)
}
