//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// wave sends one event for each of the deliveries W-0 to W-299 to a topic of n partitions.
func (d *deployment) wave(topic string, n int32, status string, seconds int) {
	d.t.Helper()
	records := make([]kafka.Record, 300)
	for i := range records {
		records[i] = d.record(fmt.Sprintf("W-%d", i), status, seconds)
		records[i].Topic, records[i].Partition = topic, kafka.JavaPartition(records[i].Key, n)
	}
	d.produce(records...)
}

// awaitWave waits until all deliveries of a wave have a status.
func (d *deployment) awaitWave(r *replica.Replica, status string) {
	d.t.Helper()
	began := time.Now()
	eventually(d.t, "300 deliveries are "+status, func() (string, bool) {
		counts, err := r.Counts(d.t.Context(), "")
		return fmt.Sprint(counts, err), err == nil && counts.Counts[status]+counts.Closed[status] == 300 && counts.Live+sum(counts.Closed) == 300
	})
	d.t.Logf("%s after %v", status, time.Since(began).Round(100*time.Millisecond))
}

func awaitReadyz(t *testing.T, r *replica.Replica, text string) {
	t.Helper()
	eventually(t, "/readyz says "+text, func() (string, bool) {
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

func fullLog(t *testing.T, r *replica.Replica) string {
	t.Helper()
	log, err := os.ReadFile(r.LogFile())
	require.NoError(t, err)
	return string(log)
}

// startupError returns the log of a replica that has to refuse to start.
func (d *deployment) startupError(name string, flags ...string) string {
	d.t.Helper()
	r := d.serve(name, flags...)
	eventually(d.t, "serve refuses", func() (string, bool) { return "it runs", !r.Process().Running() })
	require.Equal(d.t, 2, r.Process().ExitCode())
	return fullLog(d.t, r)
}

func TestPartitionsAddedToASourceAreConsumed(t *testing.T) {
	t.Parallel()
	for _, names := range [][]string{{"one"}, {"one", "two"}} {
		t.Run(fmt.Sprint(len(names), " replicas"), func(t *testing.T) {
			t.Parallel()
			d := install(t)
			source := d.topic("orders")
			require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 4}))
			var all []*replica.Replica
			for _, name := range names { // the default timeout, so that the members outlast their restarts
				all = append(all, d.serve(name, "--sources="+source, "--session-timeout=30s"))
			}
			waitReady(t, all...)
			d.wave(source, 4, "CREATED", 0)
			d.awaitWave(all[0], "CREATED")

			require.NoError(t, d.client.AddPartitions(t.Context(), source, 6))
			d.wave(source, 6, "ASSIGNED", 1)
			d.awaitWave(all[0], "ASSIGNED")

			stopCleanly(t, all...)
			require.NoError(t, d.client.AddPartitions(t.Context(), source, 7))
			d.wave(source, 7, "PICKED_UP", 2)
			for _, r := range all {
				require.NoError(t, r.Start())
			}
			d.awaitWave(all[0], "PICKED_UP")

			require.NoError(t, d.client.AddPartitions(t.Context(), source, 9))
			d.wave(source, 9, "DELIVERED", 3)
			for _, r := range all {
				require.NoError(t, r.Kill())
				require.NoError(t, r.Start())
				waitReady(t, r)
			}
			d.awaitWave(all[0], "DELIVERED")
		})
	}
}

func TestPartitionsAddedToTheInputHaveOneRepair(t *testing.T) {
	t.Parallel()
	d := newDeployment(t)
	d.createTopics("--partitions=4")
	input, table := d.events(), d.topic("latest-delivery-table")
	one, reader := d.serve("one"), d.serve("reader", "--roles=api")
	d.wave(input, 4, "CREATED", 0)
	d.awaitWave(reader, "CREATED")
	cause := "partitions were added to the input " + input + " (it has 6, the tables were built for 4)"
	rejected := func(state string, commands ...string) {
		t.Helper()
		outputs := []string{d.startupError(state)}
		for _, command := range append(commands, "topics check", "topics create --replication-factor=1") {
			got := d.run(strings.Fields(command), "--allow-unsafe")
			require.NotZero(t, got.ExitCode, "%s: %s", state, command)
			outputs = append(outputs, got.Stdout+got.Stderr)
		}
		for _, output := range outputs {
			require.Contains(t, output, cause, state)
			require.Contains(t, output, "a new --topic-prefix, with "+input+" in --sources", state)
			require.NotContains(t, output, "want 6", state)
			requireNoMessage(t, output, "deleted and recreated", "create the missing topics")
		}
	}

	require.NoError(t, d.client.AddPartitions(t.Context(), input, 6))
	rejected("added", "verify", "explain W-1")
	awaitReadyz(t, one, cause)
	awaitReadyz(t, reader, cause)
	d.wave(input, 6, "DELIVERED", 1)

	require.NoError(t, d.client.AddPartitions(t.Context(), table, 6))
	before := strings.Count(fullLog(t, one), cause)
	rejected("extended", "verify")
	eventually(t, "the running replica still refuses", func() (string, bool) { return "", strings.Count(fullLog(t, one), cause) > before+1 })
	require.NotContains(t, fullLog(t, one), "want 6")
	stopCleanly(t, one, reader)

	d.unrecordPartitions(table)
	rejected("older-release", "verify")

	rows, err := d.client.ReadAll(t.Context(), table)
	require.NoError(t, err)
	require.NoError(t, d.client.DeleteTopic(t.Context(), table))
	rejected("deleted")

	// An older release that ran on the extended table has left only the rows as evidence.
	d = newDeployment(t)
	d.flags = []string{"--events-topic=" + input}
	d.createTopics()
	for _, records := range rows {
		for i := range records {
			records[i].Topic = d.topic("latest-delivery-table")
		}
		d.produce(records...)
	}
	rejected("rows-alone", "verify")

	d = newDeployment(t)
	d.flags = []string{"--sources=" + input}
	d.createTopics()
	d.awaitWave(d.serve("repaired"), "DELIVERED")
}

// unrecordPartitions rewrites the checkpoint rows of a table without the partition count.
func (d *deployment) unrecordPartitions(table string) {
	d.t.Helper()
	log, err := d.client.ReadAll(d.t.Context(), table)
	require.NoError(d.t, err)
	for p, records := range log {
		if len(records) > 0 {
			checkpoint, err := codecs.ReadProgress(records[len(records)-1].Value)
			require.NoError(d.t, err)
			checkpoint.Partitions = 0
			d.produce(kafka.Record{Topic: table, Partition: int32(p), Key: []byte(codecs.ProgressKey), Value: codecs.AppendProgress(nil, checkpoint)})
		}
	}
}
