//go:build e2e

package service_test

import (
	"encoding/json"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// Another installation reads the same input from its beginning, with groups,
// tables and partitions of a disk of its own: it says the same.
func TestAReplayIntoANewGroupSaysTheSame(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	one := d.Serve("one")
	truth := d.Simulate("--events=40000", "--deliveries=8000", "--seed=19", "--duplicates=0.1", "--out-of-order=0.1",
		"--malformed=0.001", "--unknown-status=0.01").Wait(t)
	d.RequireExact(truth, one)

	again := harness.NewDeployment(t)
	again.Flags = []string{"--events-topic=" + d.Events()}
	again.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	two := again.Serve("two")
	harness.AwaitReady(t, two)
	end := "/v1/counts?min_position=" + d.End() + "&wait=5s"
	var second replica.Response
	harness.Eventually(t, "the new installation answers at the end of the input", func() (string, bool) {
		var err error
		second, err = two.Get(t.Context(), end)
		require.NoError(t, err)
		return string(second.Body), second.Status == http.StatusOK
	})
	first, err := one.Get(t.Context(), end)
	require.NoError(t, err)
	require.Equal(t, withoutAge(t, first.Body), withoutAge(t, second.Body))
	again.MustRun([]string{"verify"})
	again.MustRun([]string{"verify"}, "--from=events")
	require.Equal(t, truth.Malformed, harness.Sum(again.DeadLetters()))
}

// withoutAge is a response without its replica name and staleness.
func withoutAge(t *testing.T, body []byte) map[string]any {
	t.Helper()
	var response map[string]any
	require.NoError(t, json.Unmarshal(body, &response))
	asOf, ok := response["as_of"].(map[string]any)
	require.True(t, ok)
	delete(asOf, "staleness_seconds")
	delete(asOf, "replica")
	return response
}

// The table is gone and recreated, while the group's offsets are at the end of the input: everything is read
// again, and nothing is counted twice.
func TestARestartWithAnEmptyTable(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	one := d.Serve("one")
	truth := d.Simulate("--events=20000", "--deliveries=4000", "--seed=23", "--duplicates=0.1", "--out-of-order=0.1").Wait(t)
	d.RequireExact(truth, one)
	code, err := one.Stop()
	require.NoError(t, err)
	require.Zero(t, code)
	require.NoError(t, d.Client.DeleteTopic(t.Context(), d.Topic("latest-delivery-table")))
	harness.Eventually(t, "the table is made anew", func() (string, bool) {
		result := d.Run([]string{"topics", "create"}, "--replication-factor=1", "--allow-unsafe")
		return result.Stdout + result.Stderr, result.ExitCode == 0
	})

	require.NoError(t, one.Start())
	harness.AwaitReady(t, one)
	d.RequireExact(truth, one)
}
