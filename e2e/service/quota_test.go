//go:build e2e

package service_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

func TestABacklogAdvancesUnderAWriteQuota(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the input is large
	for _, kind := range []string{"input", "source"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			d := harness.Install(t)
			topic, names := d.Events(), []string{d.Prefix + "one"}
			var flags []string
			if kind == "source" { // two replicas, which abort each other's transactions if those stay open
				topic, names = d.Topic("orders"), append(names, d.Prefix+"two")
				require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: 4}))
				flags = []string{"--sources=" + topic}
			}
			want := d.Simulate("--events-topic="+topic, "--events=400000", "--deliveries=80000", "--seed=11").Wait(t)
			var all []*replica.Replica
			for _, name := range names {
				require.NoError(t, d.Client.SetWriteQuota(t.Context(), "deliverystat-"+name, 128<<10))
				all = append(all, d.Serve(name, flags...))
			}
			one, began := all[0], time.Now()

			var counted, steps int64
			often := harness.Wait{Interval: harness.ShortestInterval} // the responses on the way are checked too
			often.Until(t, "the counts advance step by step while writes are throttled", func() (string, bool) {
				counts, err := one.Counts(t.Context(), "")
				if err != nil {
					return err.Error(), false
				}
				if n := counts.Live + harness.Sum(counts.Closed); n > counted {
					counted, steps = n, steps+1
					t.Logf("%v: %d deliveries", time.Since(began).Round(100*time.Millisecond), counted)
				}
				m, err := one.Metrics(t.Context())
				require.NoError(t, err)
				require.LessOrEqual(t, m[`deliverystat_transactions_total{group="`+d.Topic("latest-delivery")+`",result="failed"}`], 2.0)
				throttled := harness.Sum(m.By("deliverystat_throttled_seconds_total", "group"))
				return fmt.Sprintf("%d steps, throttled for %d s", steps, throttled), steps >= 15 && throttled >= 20
			})
			require.Contains(t, harness.FullLog(t, one), "writes are throttled by a Kafka quota")

			for _, name := range names {
				require.NoError(t, d.Client.LiftWriteQuota(t.Context(), "deliverystat-"+name))
			}
			if kind == "source" {
				d.AwaitSources(map[string]int32{topic: 4})
			}
			d.RequireExact(want, all...)
		})
	}
}
