//go:build e2e

package service_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// renaming is a deployment whose source renames the field state to phase.
type renaming struct {
	*harness.Deployment
	source, profile string
	one             *replica.Replica
}

const sourcePartitions = 3

func newRenaming(t *testing.T) *renaming {
	t.Helper()
	d := &renaming{Deployment: harness.Install(t)}
	d.source, d.profile = d.Topic("orders"), filepath.Join(d.Dir, "orders.yaml")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: d.source, Partitions: sourcePartitions}))
	d.Flags = []string{"--sources=" + d.source + "=" + d.profile}
	d.mapStatus("state")
	d.one = d.Serve("one")
	harness.AwaitReady(t, d.one)
	return d
}

func (d *renaming) mapStatus(paths string) {
	d.T.Helper()
	require.NoError(d.T, os.WriteFile(d.profile, []byte("name: orders\nevent: {delivery_id: no, occurred_at: at, status: "+paths+"}\n"), 0o600))
}

// fixProfile restarts the service with a profile that knows both fields.
func (d *renaming) fixProfile() {
	d.T.Helper()
	code, err := d.one.Stop()
	require.NoError(d.T, err)
	require.Zero(d.T, code)
	d.mapStatus("[state, phase]")
	require.NoError(d.T, d.one.Start())
	harness.AwaitReady(d.T, d.one)
}

// send produces an event of the deliveries [from, to), and waits until the source is consumed.
func (d *renaming) send(field, status string, from, to, seconds int) {
	d.T.Helper()
	var records []kafka.Record
	for i := from; i < to; i++ {
		records = append(records, kafka.Record{
			Topic: d.source, Partition: int32((i + seconds) % sourcePartitions),
			Value: fmt.Appendf(nil, `{"no":"D-%d",%q:%q,"at":%d}`, i, field, status, harness.BaseTime.UnixMilli()+int64(1000*seconds)),
		})
	}
	d.Produce(records...)
	d.AwaitSources(map[string]int32{d.source: sourcePartitions})
}

// prescribedReread returns the command that the only warning prints.
func (d *renaming) prescribedReread(rejected int64) []string {
	d.T.Helper()
	warnings := d.CountsAtEnd(d.one).Warnings
	require.Len(d.T, warnings, 1)
	require.Equal(d.T, replica.Warning{Type: "events_refused", Source: d.source, Reason: "missing_field", Count: rejected, Detail: warnings[0].Detail}, warnings[0])
	command := regexp.MustCompile(`deliverystat (reread [\w-]+)`).FindStringSubmatch(warnings[0].Detail)
	require.NotNil(d.T, command, warnings[0].Detail)
	return strings.Fields(command[1])
}

func (d *renaming) requireRepaired(want harness.Truth) {
	d.T.Helper()
	d.RequireExact(want, d.one)
	counts := d.CountsAtEnd(d.one)
	require.Empty(d.T, counts.Warnings)
	require.Zero(d.T, counts.AsOf.RejectedEvents)
	d.MustRun([]string{"verify"}, "--from=events")
}

// The first reread is killed while it publishes. It has settled nothing, and repeating it counts nothing twice.
func TestARenamedFieldIsExactAfterARestartAndReread(t *testing.T) {
	harness.AllowLongWaits(t) // restarts are slow beside the other tests
	t.Parallel()
	d := newRenaming(t)
	d.send("state", "CREATED", 0, 30_000, 0)
	d.send("phase", "DELIVERED", 0, 20_000, 1)
	d.send("phase", "ASSIGNED", 25_000, 35_000, 2)
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 30_000}, Live: 30_000}, d.one)
	reread := d.prescribedReread(30_000)
	d.fixProfile()
	source, input := endOffsets(d.Deployment, d.source), endOffsets(d.Deployment, d.Events())

	// A paused service keeps the command from finishing.
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	ended := make(chan error, 1)
	go func() {
		_, err := harness.Binary.Run(ctx, nil, d.Args(reread...)...)
		ended <- err
	}()
	harness.Wait{Interval: harness.ShortestInterval}.Until(t, "reread publishes", func() (string, bool) {
		now := endOffsets(d.Deployment, d.Events())
		return fmt.Sprint(now), !slices.Equal(input, now)
	})
	require.NoError(t, d.one.Pause())
	kill()
	require.Error(t, <-ended)
	require.NoError(t, d.one.Resume())
	require.EqualValues(t, 30_000, d.CountsAtEnd(d.one).AsOf.RejectedEvents)
	require.Equal(t, reread, d.PrintedReread(d.one, "events_refused"))
	require.Equal(t, []string{"reread"}, d.PrintedReread(d.one, scenario.ProfileChanged))

	want := harness.Truth{Counts: map[string]int64{"CREATED": 5000, "ASSIGNED": 10_000}, Live: 15_000, Closed: map[string]int64{"DELIVERED": 20_000}}
	for range 2 {
		d.MustRun(reread)
		d.requireRepaired(want)
	}
	require.Equal(t, source, endOffsets(d.Deployment, d.source))
	require.Equal(t, map[string]int64{"missing_field": 30_000}, d.DeadLetters())

	d.send("phase", "ASSIGNED", 20_000, 25_000, 3)
	want.Counts = map[string]int64{"ASSIGNED": 15_000}
	d.requireRepaired(want)
}

func TestRereadTakesTheDeletedHeadOfASourceFromTheDeadLetters(t *testing.T) {
	t.Parallel()
	d := newRenaming(t)
	d.send("state", "CREATED", 0, 300, 0)
	d.send("phase", "DELIVERED", 0, 120, 1)
	for p, end := range endOffsets(d.Deployment, d.source) {
		require.NoError(t, d.Client.DeleteRecords(t.Context(), d.source, int32(p), end))
	}
	d.send("phase", "ASSIGNED", 270, 330, 2)
	reread := d.prescribedReread(180)
	d.fixProfile()

	result := d.Run(reread)

	require.Zero(t, result.ExitCode, result.Stderr)
	require.Contains(t, result.Stdout, "read 60 records and 120 dead letters, published 180 events to "+d.Events()+"\n")
	require.Contains(t, result.Stdout, "corrected 180 deliveries.")
	require.Contains(t, result.Stdout, "\nsettled 180 rejected events")
	require.Contains(t, result.Stdout, "note: 300 deliveries may still be counted wrongly", "their first events are no longer in the source")
	warnings := d.CountsAtEnd(d.one).Warnings
	require.Len(t, warnings, 1)
	require.Equal(t, "deliveries_in_doubt", warnings[0].Reason)
	d.MustRun([]string{"warnings", "acknowledge", scenario.ProfileChanged}, "--note=only the status was renamed")
	harness.AwaitWarningTypes(t, d.one)
	d.requireRepaired(harness.Truth{Counts: map[string]int64{"CREATED": 150, "ASSIGNED": 60}, Live: 210, Closed: map[string]int64{"DELIVERED": 120}})
}
