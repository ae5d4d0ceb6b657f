//go:build e2e

package service_test

import (
	"fmt"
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

// wave sends one event for each of the deliveries W-0 to W-299 to a topic of n partitions.
func wave(d *harness.Deployment, topic string, n int32, status string, seconds int) {
	d.T.Helper()
	records := make([]kafka.Record, 300)
	for i := range records {
		records[i] = d.Record(fmt.Sprintf("W-%d", i), status, seconds)
		records[i].Topic, records[i].Partition = topic, kafka.JavaPartition(records[i].Key, n)
	}
	d.Produce(records...)
}

// awaitWave waits until all deliveries of a wave have a status.
func awaitWave(d *harness.Deployment, r *replica.Replica, status string) {
	d.T.Helper()
	began := time.Now()
	harness.Eventually(d.T, "300 deliveries are "+status, func() (string, bool) {
		counts, err := r.Counts(d.T.Context(), "")
		return fmt.Sprint(counts, err), err == nil && counts.Counts[status]+counts.Closed[status] == 300 && counts.Live+harness.Sum(counts.Closed) == 300
	})
	d.T.Logf("%s after %v", status, time.Since(began).Round(100*time.Millisecond))
}

func awaitReadyz(t *testing.T, r *replica.Replica, text string) {
	t.Helper()
	harness.Eventually(t, "/readyz says "+text, func() (string, bool) {
		response, err := r.GetAdmin(t.Context(), "/readyz")
		return fmt.Sprint(string(response.Body), err), strings.Contains(string(response.Body), text)
	})
}

func stopCleanly(t *testing.T, replicas ...*replica.Replica) {
	t.Helper()
	for _, r := range replicas {
		code, err := r.Stop()
		require.NoError(t, err)
		require.Zero(t, code)
	}
}

// startupError returns the log of a replica that has to refuse to start.
func startupError(d *harness.Deployment, name string, flags ...string) string {
	d.T.Helper()
	r := d.Serve(name, flags...)
	harness.Eventually(d.T, "serve refuses", func() (string, bool) { return "it runs", !r.Process().Running() })
	require.Equal(d.T, 2, r.Process().ExitCode())
	return harness.FullLog(d.T, r)
}

func TestPartitionsAddedToASourceAreConsumed(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // clients refresh their metadata once a minute
	for _, names := range [][]string{{"one"}, {"one", "two"}} {
		t.Run(fmt.Sprint(len(names), " replicas"), func(t *testing.T) {
			t.Parallel()
			d := harness.Install(t)
			source := d.Topic("orders")
			require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 4}))
			var all []*replica.Replica
			for _, name := range names { // the default timeout, so that the members outlast their restarts
				all = append(all, d.Serve(name, "--sources="+source, "--session-timeout=30s"))
			}
			harness.AwaitReady(t, all...)
			wave(d, source, 4, "CREATED", 0)
			awaitWave(d, all[0], "CREATED")

			require.NoError(t, d.Client.AddPartitions(t.Context(), source, 6))
			wave(d, source, 6, "ASSIGNED", 1)
			awaitWave(d, all[0], "ASSIGNED")

			stopCleanly(t, all...)
			require.NoError(t, d.Client.AddPartitions(t.Context(), source, 7))
			wave(d, source, 7, "PICKED_UP", 2)
			for _, r := range all {
				require.NoError(t, r.Start())
			}
			awaitWave(d, all[0], "PICKED_UP")

			require.NoError(t, d.Client.AddPartitions(t.Context(), source, 9))
			wave(d, source, 9, "DELIVERED", 3)
			for _, r := range all {
				require.NoError(t, r.Kill())
				require.NoError(t, r.Start())
				harness.AwaitReady(t, r)
			}
			awaitWave(d, all[0], "DELIVERED")
		})
	}
}

func TestPartitionsAddedToTheInputHaveOneRepair(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // clients refresh their metadata once a minute
	d := harness.NewDeployment(t)
	d.CreateTopics("--partitions=4")
	input, table := d.Events(), d.Topic("latest-delivery-table")
	one, reader := d.Serve("one"), d.Serve("reader", "--roles=api")
	wave(d, input, 4, "CREATED", 0)
	awaitWave(d, reader, "CREATED")
	cause := "partitions were added to the input " + input + " (it has 6, the tables were built for 4)"
	rejected := func(state string, commands ...string) {
		t.Helper()
		outputs := []string{startupError(d, state)}
		for _, command := range append(commands, "topics check", "topics create --replication-factor=1") {
			got := d.Run(strings.Fields(command), "--allow-unsafe")
			require.NotZero(t, got.ExitCode, "%s: %s", state, command)
			outputs = append(outputs, got.Stdout+got.Stderr)
		}
		for _, output := range outputs {
			require.Contains(t, output, cause, state)
			require.Contains(t, output, "a new --topic-prefix, with "+input+" in --sources", state)
			require.NotContains(t, output, "want 6", state)
			harness.RequireNoMessage(t, output, "deleted and recreated", "create the missing topics")
		}
	}

	require.NoError(t, d.Client.AddPartitions(t.Context(), input, 6))
	rejected("added", "verify", "explain W-1")
	awaitReadyz(t, one, cause)
	awaitReadyz(t, reader, cause)
	wave(d, input, 6, "DELIVERED", 1)

	require.NoError(t, d.Client.AddPartitions(t.Context(), table, 6))
	before := strings.Count(harness.FullLog(t, one), cause)
	rejected("extended", "verify")
	harness.Eventually(t, "the running replica still refuses", func() (string, bool) { return "", strings.Count(harness.FullLog(t, one), cause) > before+1 })
	require.NotContains(t, harness.FullLog(t, one), "want 6")
	stopCleanly(t, one, reader)

	unrecordPartitions(d, table)
	rejected("older-release", "verify")

	rows, err := d.Client.ReadAll(t.Context(), table)
	require.NoError(t, err)
	require.NoError(t, d.Client.DeleteTopic(t.Context(), table))
	rejected("deleted")

	// An older release that ran on the extended table has left only the rows as evidence.
	d = harness.NewDeployment(t)
	d.Flags = []string{"--events-topic=" + input}
	d.CreateTopics()
	for _, records := range rows {
		for i := range records {
			records[i].Topic = d.Topic("latest-delivery-table")
		}
		d.Produce(records...)
	}
	rejected("rows-alone", "verify")

	d = harness.NewDeployment(t)
	d.Flags = []string{"--sources=" + input}
	d.CreateTopics()
	awaitWave(d, d.Serve("repaired"), "DELIVERED")
}

// unrecordPartitions rewrites the checkpoint rows of a table without the partition count.
func unrecordPartitions(d *harness.Deployment, table string) {
	d.T.Helper()
	log, err := d.Client.ReadAll(d.T.Context(), table)
	require.NoError(d.T, err)
	for p, records := range log {
		if len(records) > 0 {
			checkpoint, err := stored.ReadCheckpointRow(records[len(records)-1].Value)
			require.NoError(d.T, err)
			checkpoint.Partitions = 0
			d.Produce(kafka.Record{Topic: table, Partition: int32(p), Key: []byte(model.CheckpointRowKey), Value: stored.AppendCheckpointRow(nil, checkpoint)})
		}
	}
}
