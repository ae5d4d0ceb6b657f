//go:build e2e

package e2e_test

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

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// renaming is a deployment whose source renames the field state to phase.
type renaming struct {
	*deployment
	source, profile string
	one             *replica.Replica
}

const sourcePartitions = 3

func newRenaming(t *testing.T) *renaming {
	t.Helper()
	d := &renaming{deployment: install(t)}
	d.source, d.profile = d.topic("orders"), filepath.Join(d.dir, "orders.yaml")
	require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: d.source, Partitions: sourcePartitions}))
	d.flags = []string{"--sources=" + d.source + "=" + d.profile}
	d.mapStatus("state")
	d.one = d.serve("one")
	waitReady(t, d.one)
	return d
}

func (d *renaming) mapStatus(paths string) {
	d.t.Helper()
	require.NoError(d.t, os.WriteFile(d.profile, []byte("name: orders\nevent: {delivery_id: no, occurred_at: at, status: "+paths+"}\n"), 0o600))
}

// fixProfile restarts the service with a profile that knows both fields.
func (d *renaming) fixProfile() {
	d.t.Helper()
	code, err := d.one.Stop()
	require.NoError(d.t, err)
	require.Zero(d.t, code)
	d.mapStatus("[state, phase]")
	require.NoError(d.t, d.one.Start())
	waitReady(d.t, d.one)
}

// send produces an event of the deliveries [from, to), and waits until the source is consumed.
func (d *renaming) send(field, status string, from, to, seconds int) {
	d.t.Helper()
	var records []kafka.Record
	for i := from; i < to; i++ {
		records = append(records, kafka.Record{
			Topic: d.source, Partition: int32((i + seconds) % sourcePartitions),
			Value: fmt.Appendf(nil, `{"no":"D-%d",%q:%q,"at":%d}`, i, field, status, start.UnixMilli()+int64(1000*seconds)),
		})
	}
	d.produce(records...)
	d.awaitSources(map[string]int32{d.source: sourcePartitions})
}

// prescribedReread returns the command that the only warning prints.
func (d *renaming) prescribedReread(rejected int64) []string {
	d.t.Helper()
	warnings := d.countsAtEnd(d.one).Warnings
	require.Len(d.t, warnings, 1)
	require.Equal(d.t, replica.Warning{Type: "events_refused", Source: d.source, Reason: "missing_field", Count: rejected, Detail: warnings[0].Detail}, warnings[0])
	command := regexp.MustCompile(`deliverystat (reread [\w-]+)`).FindStringSubmatch(warnings[0].Detail)
	require.NotNil(d.t, command, warnings[0].Detail)
	return strings.Fields(command[1])
}

func (d *renaming) requireRepaired(want truth) {
	d.t.Helper()
	d.requireExact(want, d.one)
	counts := d.countsAtEnd(d.one)
	require.Empty(d.t, counts.Warnings)
	require.Zero(d.t, counts.AsOf.RejectedEvents)
	d.mustRun([]string{"verify"}, "--from=events")
}

// The first reread is killed while it publishes. It has settled nothing, and repeating it counts nothing twice.
func TestARenamedFieldIsExactAfterARestartAndReread(t *testing.T) {
	t.Parallel()
	d := newRenaming(t)
	d.send("state", "CREATED", 0, 30_000, 0)
	d.send("phase", "DELIVERED", 0, 20_000, 1)
	d.send("phase", "ASSIGNED", 25_000, 35_000, 2)
	d.requireExact(truth{Counts: map[string]int64{"CREATED": 30_000}, Live: 30_000}, d.one)
	reread := d.prescribedReread(30_000)
	d.fixProfile()
	source, input := d.ends(d.source), d.ends(d.events())

	// A paused service keeps the command from finishing.
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	ended := make(chan error, 1)
	go func() {
		_, err := binary.Run(ctx, nil, d.args(reread...)...)
		ended <- err
	}()
	eventually(t, "reread publishes", func() (string, bool) {
		now := d.ends(d.events())
		return fmt.Sprint(now), !slices.Equal(input, now)
	})
	require.NoError(t, d.one.Pause())
	kill()
	require.Error(t, <-ended)
	require.NoError(t, d.one.Resume())
	require.EqualValues(t, 30_000, d.countsAtEnd(d.one).AsOf.RejectedEvents)
	require.Equal(t, reread, d.printedReread(d.one, "events_refused"))
	require.Equal(t, []string{"reread"}, d.printedReread(d.one, profileChanged))

	want := truth{Counts: map[string]int64{"CREATED": 5000, "ASSIGNED": 10_000}, Live: 15_000, Closed: map[string]int64{"DELIVERED": 20_000}}
	for range 2 {
		d.mustRun(reread)
		d.requireRepaired(want)
	}
	require.Equal(t, source, d.ends(d.source))
	require.Equal(t, map[string]int64{"missing_field": 30_000}, d.deadLetters())

	d.send("phase", "ASSIGNED", 20_000, 25_000, 3)
	want.Counts = map[string]int64{"ASSIGNED": 15_000}
	d.requireRepaired(want)
}

func TestRereadTakesTheDeletedHeadOfASourceFromTheDeadLetters(t *testing.T) {
	t.Parallel()
	d := newRenaming(t)
	d.send("state", "CREATED", 0, 300, 0)
	d.send("phase", "DELIVERED", 0, 120, 1)
	for p, end := range d.ends(d.source) {
		require.NoError(t, d.client.DeleteRecords(t.Context(), d.source, int32(p), end))
	}
	d.send("phase", "ASSIGNED", 270, 330, 2)
	reread := d.prescribedReread(180)
	d.fixProfile()

	result := d.run(reread)

	require.Zero(t, result.ExitCode, result.Stderr)
	require.Contains(t, result.Stdout, "read 60 records and 120 dead letters, published 180 events to "+d.events()+"\ncorrected 180 deliveries\n")
	require.Contains(t, result.Stdout, "\nsettled 180 rejected events")
	require.Contains(t, result.Stdout, "note: 300 deliveries may still be counted wrongly", "their first events are no longer in the source")
	warnings := d.countsAtEnd(d.one).Warnings
	require.Len(t, warnings, 1)
	require.Equal(t, "deliveries_in_doubt", warnings[0].Reason)
	d.mustRun([]string{"warnings", "acknowledge", profileChanged}, "--note=only the status was renamed")
	awaitWarningTypes(t, d.one)
	d.requireRepaired(truth{Counts: map[string]int64{"CREATED": 150, "ASSIGNED": 60}, Live: 210, Closed: map[string]int64{"DELIVERED": 120}})
}
