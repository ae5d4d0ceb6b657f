//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

const (
	firstProfile = `name: shop
lifecycle: [{name: CREATED}, {name: PICKED_UP}, {name: HANDED_OVER}, {name: DELIVERED, terminal: true}]
event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, sequence: sequence, region: region}
`
	moreStatuses = `name: shop
lifecycle: [{name: CREATED}, {name: PICKED_UP}, {name: IN_LOCKER}, {name: HANDED_OVER}, {name: DELIVERED, terminal: true}, {name: COLLECTED, terminal: true}]
aliases: {수령: COLLECTED}
event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, sequence: sequence, region: region, service: service}
`
)

// settingsOf returns the flags of serve for a profile, with those that the tests of this file begin with.
func (r *rollout) settingsOf(profile string, flags ...string) []string {
	r.T.Helper()
	r.files++
	file := filepath.Join(r.Dir, fmt.Sprint("profile-", r.files, ".yaml"))
	require.NoError(r.T, os.WriteFile(file, []byte(profile), 0o600))
	all := []string{"--profile=" + file, "--dimensions=region", "--allowed-lateness=3h", "--abandon-after=5h"}
	all = slices.DeleteFunc(all, func(given string) bool {
		name, _, _ := strings.Cut(given, "=")
		return slices.ContainsFunc(flags, func(f string) bool { return strings.HasPrefix(f, name+"=") })
	})
	return append(all, flags...)
}

func accepting(flags []string) []string { return append(slices.Clone(flags), "--accept-new-meaning") }

// requireRefused restarts a replica with settings that it must refuse, as topics check predicts, and returns
// the message. The replica then runs as before.
func (r *rollout) requireRefused(one *replica.Replica, flags, before []string) string {
	r.T.Helper()
	r.stop(one)
	refused := r.Run([]string{"serve"}, slices.Concat(flags, []string{
		"--allow-unsafe", "--instance-id=" + one.Name, "--state-dir=" + one.StateDir(), "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0", "--log-level=error",
	})...)
	require.Equal(r.T, 2, refused.ExitCode, refused.Stderr)
	check := r.Run([]string{"topics", "check", "--allow-unsafe"}, flags...)
	require.Zero(r.T, check.ExitCode, check.Stderr)
	notes := 0
	for line := range strings.Lines(check.Stdout) {
		if note, ok := strings.CutPrefix(strings.TrimSpace(line), "note: "); ok {
			require.Contains(r.T, strings.ReplaceAll(refused.Stderr, `\"`, `"`), note)
			notes++
		}
	}
	require.Equal(r.T, 4, notes, "the difference, its effect, how to apply it, and what follows: %s", check.Stdout)
	r.start(one, before)
	return check.Stdout
}

// followUp requires that responses ask for a reread if topics check has announced one, and only then.
func (r *rollout) followUp(plan string, flags []string, number int64) {
	r.T.Helper()
	if strings.Contains(plan, "afterwards: run deliverystat reread") {
		r.reread(flags, number)
	}
	require.Subset(r.T, []string{"unknown_statuses"}, harness.WarningTypes(scenario.ApartFromSilence(r.CountsAtEnd(r.replicas[0]).Warnings)))
}

// reread runs the command of the warning under load. The reference model knows no replacements, so this
// comes after requireResponses.
func (r *rollout) reread(flags []string, number int64) {
	r.T.Helper()
	command := r.PrintedReread(r.replicas[0], scenario.ProfileChanged)
	r.pause(false)
	r.MustRun(command, flags[0])
	require.NotContains(r.T, harness.WarningTypes(r.requireExact(flags, number).Warnings), scenario.ProfileChanged)
	r.pause(true)
}

func TestAnAdditionNeedsOnlyARollingRestart(t *testing.T) {
	harness.AllowLongWaits(t) // restarts are slow beside the other tests
	t.Parallel()
	r := newRollout(t)
	first := r.settingsOf(firstProfile)
	added := r.settingsOf(moreStatuses, "--dimensions=region,service", "--allowed-lateness=6h", "--abandon-after=10h")
	r.begin(first)
	require.NotZero(t, r.requireExact(first, 1).Counts["UNKNOWN"])

	r.restart(r.replicas[2], added)
	counts, err := r.replicas[2].Counts(t.Context(), "")
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(counts.Warnings, func(w replica.Warning) bool { return w.Type == "settings_differ" }), "%+v", counts.Warnings)
	r.restart(r.replicas[2], first) // the rollout is abandoned
	r.requireNumber(1)

	plan := r.Run([]string{"topics", "check", "--allow-unsafe"}, added...).Stdout
	require.Contains(t, plan, "an addition needs no flag")
	r.rollWithKills(added, first)
	counts = r.requireExact(added, 2)
	require.NotZero(t, counts.Counts["IN_LOCKER"])
	require.NotZero(t, counts.Closed["COLLECTED"])
	require.Zero(t, counts.Counts["UNKNOWN"])
	require.Equal(t, []string{scenario.ProfileChanged}, harness.WarningTypes(scenario.ApartFromSilence(counts.Warnings)), "an alias and a terminal status are new")
	byService, err := r.replicas[0].Counts(t.Context(), "service=bike")
	require.NoError(t, err)
	require.NotZero(t, byService.Live)

	plan = r.requireRefused(r.replicas[2], first, added)
	require.Contains(t, plan, "this undoes a change")
	r.roll(accepting(first))
	r.requireExact(first, 3)
	r.requireResponses()
	r.followUp(plan, first, 3)
}

func TestAChangeOfMeaningNeedsARollingRestartWithTheFlag(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, profile, effect string
		flags                 []string
	}{
		{name: "a terminal status", profile: strings.Replace(firstProfile, "HANDED_OVER", "HANDED_OVER, terminal: true", 1), effect: "live deliveries in HANDED_OVER close"},
		{
			name: "the order", profile: strings.Replace(firstProfile, "PICKED_UP}, {name: HANDED_OVER", "HANDED_OVER}, {name: PICKED_UP", 1),
			flags: []string{"--order-by=sequence"}, effect: "each delivery keeps its latest event",
		},
		{name: "a path", profile: strings.Replace(firstProfile, "status: status", "status: [phase, status]", 1), effect: "only new records are read differently"},
		{name: "shorter periods", profile: firstProfile, flags: []string{"--allowed-lateness=2h", "--abandon-after=3h"}, effect: "are abandoned"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := newRollout(t)
			first, changed := r.settingsOf(firstProfile), r.settingsOf(c.profile, c.flags...)
			r.begin(first)

			plan := r.requireRefused(r.replicas[2], changed, first)
			require.Contains(t, plan, c.effect)
			r.rollWithKills(accepting(changed), first)
			r.requireExact(changed, 2)

			r.restart(r.replicas[0], accepting(first)) // one replica cannot undo it, even with the flag
			r.requireNumber(2)
			plan = r.Run([]string{"topics", "check", "--allow-unsafe"}, first...).Stdout
			r.roll(accepting(first))
			r.requireExact(first, 3)
			r.requireResponses()
			r.followUp(plan, first, 3)
		})
	}
}

func TestASourceIsAddedByARollingRestart(t *testing.T) {
	t.Parallel()
	r := newRollout(t)
	native, _, _ := strings.Cut(moreStatuses, "event:")
	first := r.settingsOf(native)
	r.begin(first)
	source := r.Topic("parcels")
	require.NoError(t, r.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 3}))
	for i := range 30 {
		record := r.load.record(fmt.Sprint("parcel-", i), "CREATED", 1, r.load.now().Add(time.Hour))
		record.Topic, record.Partition, record.Timestamp = source, int32(i%3), time.Now()
		r.Produce(record)
	}

	added := append(slices.Clone(first), "--sources="+source)
	r.roll(added)

	r.AwaitSources(map[string]int32{source: 3})
	require.Empty(t, scenario.ApartFromSilence(r.requireExact(added, 1).Warnings))
	require.Zero(t, r.Run([]string{"explain", "parcel-29"}, first[0]).ExitCode)
	r.requireResponses()
}
