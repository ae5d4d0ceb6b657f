//go:build e2e

package service_test

import (
	"cmp"
	"flag"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

var burstEvents = flag.Int("burst-events", 0, "the events of the backlog in make bench-backlog")

// This benchmark is a test because it needs the harness. It requires an otherwise idle machine.
//
// Epochs are longest during a backlog. A transaction must still end before the other replica aborts it, and
// a closing by hand must be counted before its request times out.
func TestTwoReplicasCloseDeliveriesDuringABacklog(t *testing.T) {
	if *burstEvents == 0 {
		t.Skip("make bench-backlog runs this benchmark")
	}
	harness.AllowLongWaits(t) // the input is large
	const closable = 300
	d := harness.Install(t)
	source := d.Topic("orders")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 8}))
	tokens := d.WriteFile("tokens", "of-kim kim write,close\nof-the-wall the wall read\n")
	flags := []string{"--sources=" + source, "--api-token-file=" + tokens}
	one, two := d.Serve("one", flags...), d.Serve("two", flags...)
	d.AwaitShared(one, two)
	var live []kafka.Record
	for i := range closable {
		live = append(live, d.RecordAgo(fmt.Sprint("BY-HAND-", i), "CREATED", 0, ""))
	}
	d.Produce(live...)
	harness.AwaitReady(t, one, two)
	for _, r := range live {
		harness.AwaitClaimable(t, one, string(r.Key))
	}

	began := time.Now()
	burst := d.Simulate("--events-topic="+source, fmt.Sprint("--events=", *burstEvents))
	closed := 0
	harness.Wait{Interval: time.Second}.Until(t, "the backlog is counted", func() (string, bool) {
		asked := time.Now()
		code, body := harness.RequestAs(t, one, "kim", http.MethodPut, fmt.Sprint("/v1/deliveries/BY-HAND-", closed, "/closed"),
			`{"status":"CANCELLED","reason":"a duplicate"}`)
		result := cmp.Or(harness.StringOf(body["type"]), "closed")
		t.Logf("after %v: %s in %v", asked.Sub(began).Round(time.Second), result, time.Since(asked).Round(time.Millisecond))
		require.Contains(t, []string{"closed", "/problems/too-stale"}, result, body)
		if code == http.StatusOK {
			closed++
		}
		select {
		case <-burst.Done:
		default:
			return "the burst is still being written", false
		}
		want := burst.Wait(t)
		_, counts := harness.RequestAs(t, one, "kim", http.MethodGet, "/v1/counts", "")
		return fmt.Sprint(counts), counts["live"] == float64(want.Live+int64(closable-closed))
	})

	for _, r := range []*replica.Replica{one, two} {
		m, err := r.Metrics(t.Context())
		require.NoError(t, err)
		for _, group := range []string{"normalize-" + source, "latest-delivery"} {
			series := `deliverystat_transactions_total{group="` + d.Topic(group) + `",result=`
			t.Logf("replica %s, %s: %.0f commits", r.Name, group, m[series+`"committed"}`])
			require.Positive(t, m[series+`"committed"}`])
			require.Zero(t, m[series+`"failed"}`])
		}
	}
}
