//go:build e2e

package service_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/proxy"
)

// A broker that loses the marker of a commit (KAFKA-20734) ends that transaction with the producer's next abort. Here,
// the tables abort each transaction just before its coordinator commits it, which leaves the same log.
func TestRowsThatKafkaAbortsAfterTheirCommitAreWrittenAgain(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	cluster, err := broker.StartProxied(t.Context(), t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := harness.NewDeploymentOn(t, cluster.Cluster)
	d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	send := func(from, to int, status string, minutes int) {
		var records []kafka.Record
		for i := from; i < to; i++ {
			records = append(records, d.RecordWith(fmt.Sprint("D-", i), status, minutes))
		}
		d.Produce(records...)
	}
	one := d.Serve("one", "--kafka-brokers="+cluster.ClientAddresses())
	send(0, 100, "CREATED", -9)
	harness.AwaitValue(t, one, "/v1/counts", "[live]", "[100]")

	cluster.Proxies[0].Judge(func(f proxy.Frame) proxy.Verdict {
		if f.API == proxy.EndTxn && !f.Answer && bytes.Contains(f.Body, []byte("latest-delivery")) {
			abortRows(d)
		}
		return proxy.Pass
	})
	send(0, 20, "DELIVERED", -6)
	send(100, 150, "CREATED", -6)
	harness.AwaitValue(t, one, "/v1/counts", "[live]", "[130]")
	_, err = one.Stop()
	require.NoError(t, err)
	cluster.Proxies[0].Judge(nil)

	require.NoError(t, one.Start())
	send(150, 200, "CREATED", -3)

	want := harness.Truth{Counts: map[string]int64{"CREATED": 180}, Live: 180, Closed: map[string]int64{"DELIVERED": 20}}
	d.RequireExact(want, one)
	d.MustRun([]string{"verify", "--from=events"})
	harness.AwaitValue(t, one, "/v1/counts", "[live,warnings.#.reason]", "[180]")
}

// abortRows aborts the open transactions in the table and in the endings. Any goroutine may call it.
func abortRows(d *harness.Deployment) {
	for _, topic := range []string{"latest-delivery-table", "delivery-endings"} {
		for partition := range int32(harness.Partitions) {
			if _, err := d.Client.AbortOpen(d.T.Context(), d.Prefix+topic, partition); err != nil {
				d.T.Error(err)
			}
		}
	}
}
