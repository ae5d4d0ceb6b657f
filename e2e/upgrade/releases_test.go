//go:build e2e

package upgrade_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// latestRelease is the revision of release 0.12.0, as PREVIOUS in the Makefile. e2e/ci.txt names it too.
const latestRelease = "1cd76950"

const deliveryTable = "latest-delivery-table"

// releasedBinary returns the binary of the latest release. A missing binary fails the test, because a skip could go unnoticed.
func releasedBinary(t *testing.T) replica.Binary {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../bin", latestRelease))
	require.NoError(t, err)
	require.FileExists(t, path, "build it with: make bin/%s", latestRelease)
	return replica.Binary(path)
}

// startReleased starts two replaceable replicas of the latest release.
func startReleased(d *harness.Deployment) (replicas []*replica.Replica) {
	for _, name := range []string{"one", "two"} {
		r := newReplaceable(d, name, append([]string{"--allow-unsafe", "--session-timeout=60s"}, d.Flags...))
		replaceBinary(d, r, releasedBinary(d.T))
		replicas = append(replicas, r)
	}
	return replicas
}

// checkpointRows returns the committed checkpoint row of each partition.
func checkpointRows(d *harness.Deployment) (rows []*model.CheckpointRow) {
	d.T.Helper()
	table, err := d.Client.ReadAll(d.T.Context(), d.Topic(deliveryTable))
	require.NoError(d.T, err)
	for _, log := range table {
		row, err := stored.ReadCheckpointRow(log[len(log)-1].Value) // it ends each commit
		require.NoError(d.T, err)
		rows = append(rows, row)
	}
	return rows
}

// stopAndEdit stops all replicas, and changes each checkpoint row into that of an earlier release. It serves the
// cases that no capture has. The rows of the latest release have the format of the earlier ones.
func stopAndEdit(d *harness.Deployment, edit func(*model.CheckpointRow) error, replicas ...*replica.Replica) {
	d.T.Helper()
	for _, r := range replicas {
		_, err := r.Stop()
		require.NoError(d.T, err)
	}
	for p, row := range checkpointRows(d) {
		require.NoError(d.T, edit(row))
		d.Produce(kafka.Record{
			Topic: d.Topic(deliveryTable), Partition: int32(p), Key: []byte(model.CheckpointRowKey), Value: stored.AppendCheckpointRow(nil, row),
		})
	}
}

// startTogether starts stopped replicas with a binary, without waiting between them.
func startTogether(d *harness.Deployment, with replica.Binary, replicas ...*replica.Replica) {
	d.T.Helper()
	for _, r := range replicas {
		link(d, r, with)
		require.NoError(d.T, r.Start())
	}
	harness.AwaitReady(d.T, replicas...)
}
