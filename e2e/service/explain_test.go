//go:build e2e

package service_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/processors/processorstest"
)

// A market in which deliveries close, are abandoned and evicted within seconds: what explain says of a
// delivery is what the reference model says, and the table agrees. Then the beginning of the log goes.
func TestExplainAgreesWithTheTableAndTheModel(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{
		Name: d.Events(), Partitions: harness.Partitions, Configs: map[string]string{"retention.ms": "-1"},
	}))
	d.CreateTopics()
	rules := referencemodel.DefaultRules()
	rules.Lateness, rules.AbandonAfter, rules.MaxFuture = 2*time.Minute, 5*time.Minute, time.Hour
	models := make([]*referencemodel.Model, harness.Partitions)
	for p := range models {
		models[p] = referencemodel.New(rules)
	}
	decoder, err := input.NewDecoder(input.FormatAuto, rules.Lifecycle)
	require.NoError(t, err)
	var keys []string
	var records []kafka.Record
	for _, r := range processorstest.Market(t, 7, 3000) {
		p := processorstest.Partition([]byte(r.Key), harness.Partitions)
		models[p].Apply(processorstest.Entry(decoder, &processorstest.LogRecord{Record: r}, false))
		records = append(records, kafka.Record{Topic: d.Events(), Partition: p, Timestamp: r.Timestamp, Key: []byte(r.Key), Value: r.Value})
		keys = append(keys, r.Key)
	}
	d.Produce(records...)
	r := d.Serve("one", "--allowed-lateness=2m", "--abandon-after=5m", "--max-future=1h")
	harness.AwaitReady(t, r)
	d.CountsAtEnd(r)

	rows, endings := map[string]int{}, 0
	for i := 0; i < len(keys); i += 211 {
		id := keys[i]
		got := d.Run([]string{"explain", id, "--output=json"})

		require.Zero(t, got.ExitCode, "%s%s", got.Stdout, got.Stderr)
		x := gjson.Parse(got.Stdout)
		require.True(t, x.Get("table.agrees").Bool(), got.Stdout)
		reference := models[processorstest.Partition([]byte(id), harness.Partitions)]
		row, hasRow := reference.Rows()[id]
		ending, hasEnding := reference.Endings()[id]
		require.Equal(t, hasRow, x.Get("delivery").IsObject(), got.Stdout)
		if hasRow {
			require.Equal(t, rules.Lifecycle.Name(row.Status), x.Get("delivery.status").Str)
			require.Equal(t, row.Since, x.Get("delivery.since").Time().UnixNano())
		} else if hasEnding {
			require.Equal(t, rules.Lifecycle.Name(ending.Status), x.Get("ending.status").Str)
			require.Equal(t, ending.ClosedAt, x.Get("ending.closed_at").Time().UnixNano())
			endings++
		}
		rows[x.Get("state").Str]++
	}
	require.Greater(t, len(rows), 1, "some are evicted, some are not: %v", rows)
	require.Positive(t, endings)
	d.VerifyMalformed() // replays each partition, and looks up the evicted deliveries in their endings

	last := string(records[len(records)-1].Key)
	p := processorstest.Partition([]byte(last), harness.Partitions)
	require.NoError(t, d.Client.DeleteRecords(t.Context(), d.Events(), p, 5))
	cut := d.Run([]string{"explain", last})
	require.Zero(t, cut.ExitCode, cut.Stderr)
	require.Contains(t, cut.Stdout, "because retention deleted offsets 0 to 4")
	require.Contains(t, d.VerifyMalformed(), "starts at offset 5")
}
