//go:build e2e

package integrations_test

import (
	"bytes"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// defaultProducer is a running client with its default settings, which sends the lines of its input.
type defaultProducer struct {
	cmd    *exec.Cmd
	input  io.WriteCloser
	stderr bytes.Buffer
	keyed  bool // a line begins with the key and a tab
}

// startDefaultProducers starts Sarama, Goka, librdkafka, and Java with and without keys.
func startDefaultProducers(t *testing.T, d *harness.Deployment) []*defaultProducer {
	t.Helper()
	inGo := filepath.Join(t.TempDir(), "producer")
	output(t, "go", "build", "-o", inGo, "./testdata/producer")
	jars, err := broker.Jars(t.Context())
	require.NoError(t, err)
	address, topic := d.Cluster.Addresses(), d.Events()
	java := []string{"java", "-XX:TieredStopAtLevel=1", "-cp", jars, "org.apache.kafka.tools.ConsoleProducer", "--bootstrap-server", address, "--topic", topic}
	start := func(keyed bool, args ...string) *defaultProducer {
		p := &defaultProducer{cmd: exec.CommandContext(t.Context(), args[0], args[1:]...), keyed: keyed}
		p.cmd.Stderr = &p.stderr
		p.input, err = p.cmd.StdinPipe()
		require.NoError(t, err)
		require.NoError(t, p.cmd.Start())
		return p
	}
	return []*defaultProducer{
		start(true, inGo, "sarama", address, topic),
		start(true, inGo, "goka", address, topic),
		start(true, "kcat", "-P", "-b", address, "-t", topic, "-K", `\t`),
		start(true, slices.Concat(java, []string{"--property", "parse.key=true"})...),
		start(false, java...),
	}
}

func (p *defaultProducer) send(t *testing.T, r kafka.Record) {
	t.Helper()
	line := string(r.Value)
	if p.keyed {
		line = string(r.Key) + "\t" + line
	}
	_, err := fmt.Fprintln(p.input, line)
	require.NoError(t, err)
}

// Each event of a delivery comes from another client, while the replicas are killed in turn.
func TestTheDefaultProducersOfAllClientsAreCounted(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	replicas := []*replica.Replica{d.Serve("one"), d.Serve("two")}
	producers := startDefaultProducers(t, d)
	d.AwaitShared(replicas...)

	const rounds, perRound = 4, 500
	journey := []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING", "DELIVERED"}
	want, events := harness.Truth{Counts: map[string]int64{}, Closed: map[string]int64{}}, 0
	for round := range rounds {
		before := copiesIn(d)
		for i := round * perRound; i < (round+1)*perRound; i++ {
			steps := journey[:1+i%len(journey)]
			for step, status := range steps {
				producers[(i/len(journey)+step)%len(producers)].send(t, d.Record(fmt.Sprint("D-", i), status, step))
			}
			events += len(steps)
			if last := steps[len(steps)-1]; last == "DELIVERED" {
				want.Closed[last]++
			} else {
				want.Counts[last]++
				want.Live++
			}
		}
		harness.Eventually(t, "events are being forwarded", func() (string, bool) { return "none", len(copiesIn(d)) > len(before) })
		victim := replicas[round%len(replicas)]
		require.NoError(t, victim.Kill())
		require.NoError(t, victim.Start())
	}
	for _, p := range producers {
		require.NoError(t, p.input.Close())
		require.NoError(t, p.cmd.Wait(), p.stderr.String())
	}

	harness.AwaitReady(t, replicas...)
	d.RequireExact(want, replicas...)
	requireOneCopyEach(d, events)
	require.Empty(t, d.DeadLetters())
	require.Empty(t, d.CountsAtEnd(replicas[0]).Warnings)
	verified := d.Run([]string{"verify"}, "--from=events")
	require.Zero(t, verified.ExitCode, verified.Stdout+verified.Stderr)
	require.Contains(t, verified.Stdout, "no difference")
	require.NotContains(t, verified.Stdout, "rejected")

	explained := d.Run([]string{"explain", "D-4"}).Stdout // it has an event of each producer
	require.Contains(t, explained, "the table agrees")
	require.Contains(t, d.Run([]string{"explain", "D-4", "--output=json"}).Stdout, "forwarded from partition")
	require.NotRegexp(t, ` rejected  `, explained)

	reread := d.Run([]string{"reread", d.Events()})
	require.Zero(t, reread.ExitCode, reread.Stdout+reread.Stderr)
	require.Contains(t, reread.Stdout, "published 0 events")
	d.RequireExact(want, replicas...)

	requireReadYourWrites(d, replicas, want.Live)
}

// copiesIn returns the header that names the original, for each committed copy in the input.
func copiesIn(d *harness.Deployment) (originals []string) {
	log, err := d.Client.ReadAll(d.T.Context(), d.Events())
	require.NoError(d.T, err)
	for _, r := range slices.Concat(log...) {
		if original := harness.Header(r, "deliverystat.forwarded"); original != "" {
			originals = append(originals, original)
		}
	}
	return originals
}

func requireOneCopyEach(d *harness.Deployment, events int) {
	log, err := d.Client.ReadAll(d.T.Context(), d.Events())
	require.NoError(d.T, err)
	var misplaced []string
	for _, r := range slices.Concat(log...) {
		isCopy := harness.Header(r, "deliverystat.forwarded") != "" // it keeps a null key
		if !isCopy && (r.Key == nil || kafka.JavaPartition(r.Key, harness.Partitions) != r.Partition) {
			misplaced = append(misplaced, fmt.Sprintf("%d/%d/%d", r.Partition, r.Offset, r.Timestamp.UnixMilli()))
		}
	}
	require.Greater(d.T, len(misplaced), events/2)
	require.Equal(d.T, slices.Sorted(slices.Values(misplaced)), slices.Sorted(slices.Values(copiesIn(d))))
	require.Len(d.T, slices.Concat(log...), events+len(misplaced))
}

// requireReadYourWrites passes the offset of a misplaced event as min_position. The first response must have the event.
func requireReadYourWrites(d *harness.Deployment, replicas []*replica.Replica, live int64) {
	t := d.T
	for i := range 6 {
		id, r := fmt.Sprint("W-", i), replicas[i/2%len(replicas)]
		record := d.Record(id, "CREATED", 0)
		record.Partition = (record.Partition + 1) % harness.Partitions
		offsets, err := d.Client.Produce(t.Context(), record)
		require.NoError(t, err)
		query := fmt.Sprintf("min_position=%d:%d&wait=%v", record.Partition, offsets[0]+1, 10*time.Second)
		if live++; i%2 == 0 {
			counts, err := r.Counts(t.Context(), query)
			require.NoError(t, err)
			require.Equal(t, live, counts.Live)
			continue
		}
		response, err := r.Get(t.Context(), "/v1/deliveries/"+id+"?"+query)
		require.NoError(t, err)
		require.Contains(t, string(response.Body), `"status":"CREATED"`)
	}
}
