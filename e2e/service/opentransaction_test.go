//go:build e2e

package service_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

func TestCommandsNameTheTransactionThatBlocksASource(t *testing.T) {
	harness.AllowLongWaits(t) // a transaction hangs after two minutes
	t.Parallel()
	d := harness.Install(t)
	source := d.Topic("orders")
	d.Flags = []string{"--sources=" + source, "--allow-unsafe"}
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 2}))
	event := func(id string, ago time.Duration) kafka.Record {
		value := d.RecordAgo(id, "CREATED", ago, "").Value
		return kafka.Record{Topic: source, Partition: 1, Value: value, Timestamp: time.Now().Add(-ago)}
	}
	one := d.Serve("one")
	harness.AwaitReady(t, one)
	d.Produce(event("D-1", 0))
	d.AwaitStatus(one, "D-1", "CREATED")
	// An old event time does not make the transaction old.
	require.NoError(t, d.Client.HoldTransaction(t.Context(), d.Topic("shop"), event("D-2", time.Hour)))
	d.Produce(event("D-3", 0))
	blocks := "open transaction blocks offsets 1 to 2 of topic " + source + ", partition 1"
	diagnose(d, "status", 0, "note: .*"+blocks)

	export := d.WriteFile("export.csv", "delivery_id,status,updated_at\nD-1,CREATED,"+time.Now().Format(time.RFC3339)+"\n")
	diagnose(d, "reconcile "+export+" --as-of=now --record=15m", 3, blocks)
	harness.AwaitWarningTypes(t, one, "source_unavailable")
	printed := diagnose(d, "status", 1, "problem: .*"+blocks, "Warnings +source_unavailable\n")
	arguments := regexp.MustCompile(`run: kafka-transactions\.sh (.*)`).FindStringSubmatch(printed)[1]
	producers := harness.KafkaTool(t, "org.apache.kafka.tools.TransactionsCommand", strings.Fields(arguments)...)
	require.Regexp(t, `(?m)\s1\s*$`, producers, "the last column is the first offset of the transaction")

	_, err := d.Client.ProduceTransaction(t.Context(), d.Topic("shop"), true, event("D-2", 0)) // the restart
	require.NoError(t, err)
	d.AwaitStatus(one, "D-2", "CREATED")
	diagnose(d, "status", 0, "Live deliveries +3\n")
}
