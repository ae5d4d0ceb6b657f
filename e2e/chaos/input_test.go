//go:build chaos

package chaos_test

import (
	"fmt"
	"strconv"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// holdInput is a producer that dies during a transaction. The counts of its partition stop advancing. The
// replicas report why, but must not abort a foreign transaction.
func holdInput(r *rig, s chaos.Step) {
	held := kafka.Record{Topic: prefix + "delivery-events", Partition: int32(s.Target), Key: []byte("held"), Value: []byte("never committed")}
	require.NoError(r.T, r.Client.HoldTransaction(r.T.Context(), prefix+"hanging", held))
	for _, one := range r.serving() {
		harness.Eventually(r.T, "replica "+one.Name+" tells of the open transaction", func() (string, bool) {
			metrics, err := one.Metrics(r.T.Context())
			require.NoError(r.T, err)
			open := metrics.By("deliverystat_open_transaction_records", "partition")[strconv.Itoa(s.Target)]
			return strconv.FormatInt(open, 10), open > 5*portion // more than a transaction of the writers
		})
	}
	// The next producer of the name ends what the last one left.
	_, err := r.Client.ProduceTransaction(r.T.Context(), prefix+"hanging", false, held)
	require.NoError(r.T, err)
}

// poison brings 10,000 records into one partition that are no events. In the end
// there is a dead letter for each: see judge.
func poison(r *rig, s chaos.Step) {
	records := make([]kafka.Record, 10_000)
	for i := range records {
		records[i] = kafka.Record{
			Topic: prefix + "delivery-events", Partition: int32(s.Target), Key: fmt.Append(nil, i),
			Value: fmt.Appendf(nil, `{"delivery_id":"%d","status":`, i),
		}
	}
	offsets, err := r.Client.Produce(r.T.Context(), records...)
	require.NoError(r.T, err)
	r.AddSent(sent(records, offsets)...)
}

func writeNothing(r *rig, _ chaos.Step) { r.writeFor(transactionTimeout, silent) }

func writeDuplicates(r *rig, _ chaos.Step) { r.writeFor(transactionTimeout, repeating) }

// writeFor changes for a while what the writers write.
func (r *rig) writeFor(d time.Duration, mode int32) {
	r.mode.Store(mode)
	r.calm(d)
	r.mode.Store(usual)
}
