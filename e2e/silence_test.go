//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

const (
	sourceSilent  = "source_silent"
	eventsIgnored = "events_ignored"
	silenceInCI   = "TestADeadFeedWarnsUntilItsEventsAreRecent/input and TestOneOfTwoSourcesDies"
)

// silent returns the warning about a topic whose newest event is so old.
func (f *feed) silent(source string, age time.Duration) replica.Warning {
	return replica.Warning{Type: sourceSilent, Source: source, EventTime: f.ago(age)}
}

// apartFromSilence is for tests whose backdated events end long ago, which makes their feed a dead one.
func apartFromSilence(warnings []replica.Warning) []replica.Warning {
	return slices.DeleteFunc(slices.Clone(warnings), func(w replica.Warning) bool { return w.Type == sourceSilent })
}

// awaitSilenceGauge waits for the values of the gauge by source.
func (f *feed) awaitSilenceGauge(r *replica.Replica, want map[string]int64) {
	f.t.Helper()
	eventually(f.t, fmt.Sprintf("the gauge of replica %s is %v", r.Name, want), func() (string, bool) {
		m, err := r.Metrics(f.t.Context())
		require.NoError(f.t, err)
		got := fmt.Sprint(m.By("deliverystat_source_silent", "source"))
		return got, got == fmt.Sprint(want)
	})
}

// A connector sends for a week, and then nothing for 48 hours.
func TestADeadFeedWarnsUntilItsEventsAreRecent(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "input", silenceInCI, func(t *testing.T, f *feed) {
		t.Helper()
		const died = 48 * time.Hour
		database := roundTheClock("P", oneWeek+died)
		f.sent(between(database, oneWeek+died, died))
		f.start()

		warning := f.expect(f.silent(f.name, died))[0]
		f.requireView(view{"stuck=true", "[live,stuck_total,as_of.stale]"}, "[25,25,false]")
		require.Regexp(t, "48 hours|2 days", warning.Detail)
		require.Contains(t, warning.Detail, f.name)
		f.awaitSilenceGauge(f.replica, map[string]int64{f.name: 1})
		for _, command := range [][]string{{"warnings", "list"}, {"verify"}} {
			require.Contains(t, f.run(command).Stdout, sourceSilent, command)
		}

		// Corrections and reread give the table current events, but the feed is still down.
		f.mustRun([]string{"reconcile", f.export(between(database, died+3*time.Hour, 0))}, "--as-of=now", "--in-flight=0s", "--apply")
		f.requireView(view{"stuck=true", "[live,stuck_total]"}, "[25,0]")
		f.mustRun([]string{"reread"})
		f.expect(f.silent(f.name, died))

		for _, part := range [][2]time.Duration{{died, oneDay}, {oneDay, 3 * time.Hour}} {
			f.replay(between(database, part[0]-time.Second, part[1]))
			f.expect(f.silent(f.name, part[1]))
		}
		f.replay(between(database, 3*time.Hour-time.Second, 0))
		f.expect()
		f.awaitSilenceGauge(f.replica, map[string]int64{f.name: 0})
		f.requireView(view{"stuck=true", "[live,stuck_total]"}, "[25,0]")
	})
}

// export writes the latest of the events of each delivery to a file for reconcile.
func (f *feed) export(scans []scan) string {
	f.t.Helper()
	rows := map[string]string{}
	for _, s := range scans { // those of a delivery are in order
		closedAt := ""
		if s.status == "DELIVERED" {
			closedAt = f.ago(s.ago)
		}
		rows[s.id] = strings.Join([]string{s.id, s.status, f.ago(s.ago), closedAt}, ",") + "\n"
	}
	text := []byte("delivery_id,status,occurred_at,closed_at\n")
	for _, row := range rows {
		text = append(text, row...)
	}
	file := filepath.Join(f.dir, "export.csv")
	require.NoError(f.t, os.WriteFile(file, text, 0o600))
	return file
}

func TestOneOfTwoSourcesDies(t *testing.T) {
	t.Parallel()
	const died = 5 * time.Hour
	f := newFeed(t, true)
	healthy := f.addSource("returns")
	f.sent(between(roundTheClock("P", 3*oneDay), 3*oneDay, died))
	f.produce(f.recordsOf(healthy, roundTheClock("R", 3*oneDay))...)
	f.start()
	counts := f.serve("counts", append(slices.Clone(f.serving), "--roles=counts")...)
	requireOnBoth := func(gauge int64, want ...replica.Warning) (got []replica.Warning) {
		t.Helper()
		for _, r := range []*replica.Replica{f.replica, counts} {
			got = f.awaitWarnings(r, want...)
			f.awaitSilenceGauge(r, map[string]int64{f.name: gauge, healthy: 0})
		}
		return got
	}
	want := f.silent(f.name, died)
	warning := requireOnBoth(1, want)[0]

	require.NoError(t, f.replica.Kill())
	require.NoError(t, f.replica.WipeDisk())
	f.start()
	var first replica.Counts
	eventually(t, "a response from an empty disk is not stale", func() (string, bool) {
		var err error
		first, err = f.replica.Counts(t.Context(), "")
		return fmt.Sprintf("%+v, %v", first, err), err == nil && !first.AsOf.Stale
	})
	require.Contains(t, typesOf(first.Warnings), sourceSilent, "the first such response")
	requireOnBoth(1, want)

	f.acknowledgeAsPrinted(&warning)
	requireOnBoth(0)
}

func TestASilenceIsTheSameOnAllReplicasAndAfterACrash(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", silenceInCI, func(t *testing.T, f *feed) {
		t.Helper()
		const died = 5 * time.Hour
		events := roundTheClock("P", oneWeek)
		f.sent(between(events, oneWeek, 2*oneDay))
		all := []*replica.Replica{f.serve("a", f.serving...), f.serve("b", f.serving...), f.serve("api", append(slices.Clone(f.serving), "--roles=api")...)}
		requireOnAll := func(age time.Duration) {
			t.Helper()
			waitReady(t, all...)
			for _, r := range all {
				f.awaitWarnings(r, f.silent(f.name, age))
			}
		}
		requireOnAll(2 * oneDay)

		// The record grows while its owner is killed.
		for i, r := range all[:2] {
			from := 2*oneDay - time.Duration(i)*oneDay
			f.sent(between(events, from-time.Second, max(from-oneDay, died)))
			require.NoError(t, r.Kill())
			require.NoError(t, r.Start())
		}
		requireOnAll(died)

		for _, r := range all {
			require.NoError(t, r.Kill())
			require.NoError(t, r.WipeDisk())
		}
		for _, r := range all {
			require.NoError(t, r.Start())
		}
		requireOnAll(died)
	})
}

func TestAnAcknowledgmentCoversOnlyThePresentSilence(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", silenceInCI, func(t *testing.T, f *feed) {
		t.Helper()
		events := roundTheClock("P", 3*oneWeek)
		f.sent(between(events, 3*oneWeek, 30*time.Hour))
		f.start()
		f.acknowledgeAsPrinted(&f.expect(f.silent(f.name, 30*time.Hour))[0])
		f.expect()

		// A day ago, the connector replayed only the first hour of its backlog.
		late := f.recordsOf(f.written, between(events, 30*time.Hour-time.Second, 29*time.Hour))
		for i := range late {
			late[i].Timestamp = f.now.Add(-25 * time.Hour)
		}
		f.produce(late...)
		f.stop()
		f.start()
		f.expect()
		f.awaitSilenceGauge(f.replica, map[string]int64{f.name: 0})

		// Then it worked as usual for 18 hours, and died again.
		f.sent(between(events, oneDay, 6*time.Hour))
		f.expect(f.silent(f.name, 6*time.Hour))
	})
}

// The replica reads three weeks within seconds. Until it is done, the newest event that it knows is days old.
func TestAHealthyBacklogNeverLooksSilent(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", silenceInCI, func(t *testing.T, f *feed) {
		t.Helper()
		var backlog []scan
		for i := range 15 {
			backlog = append(backlog, roundTheClock(fmt.Sprint("P", i), 3*oneWeek)...)
		}
		f.sent(backlog)
		seen := watch(t, f.replica)
		f.start()
		f.expect()
		f.awaitSilenceGauge(f.replica, map[string]int64{f.name: 0})

		responses := seen.stop()
		require.True(t, slices.ContainsFunc(responses, func(c replica.Counts) bool { return c.AsOf.EventTime != "" && c.AsOf.EventTime < f.ago(time.Hour) }),
			"none of %d responses is from within the backlog", len(responses))
		for _, c := range responses {
			require.NotContains(t, typesOf(c.Warnings), sourceSilent, "%+v", c)
		}
	})
}

func TestAListedHolidayIsNoSilence(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", silenceInCI, func(t *testing.T, f *feed) {
		t.Helper()
		_, midnight := f.noonZone()
		closed := (midnight + oneDay + 5*time.Minute).Truncate(5 * time.Minute) // the last parcel before yesterday
		f.sent(between(roundTheClock("P", 3*oneWeek), 3*oneWeek, closed))
		f.start()
		f.expect(f.silent(f.name, closed))

		f.daysOff(0, "--where=region=abroad") // the feed has other regions too
		f.expect(f.silent(f.name, closed))
		f.daysOff(0)
		f.expect()

		f.daysOff(1) // it should have begun again this morning
		f.expect(f.silent(f.name, closed))
	})
}

// Each source has its own habits, and is judged by them.
func TestOnlyAnUnusualSilenceWarns(t *testing.T) {
	beforeRelease(t, "TestADeadFeedIsNoticedInTimeAndAHealthyOneRaisesNothing")
	t.Parallel()
	const past = 15 * oneDay
	// each returns an event a minute in the periods that recur at an interval, of which the last one ended some time ago.
	each := func(interval, length, ended time.Duration) (all []scan) {
		for until := ended; until+length < past; until += interval {
			for ago := until; ago < until+length; ago += time.Minute {
				all = append(all, scan{fmt.Sprint(int(ago.Minutes())), "DELIVERED", ago, ""})
			}
		}
		return all
	}
	f := newFeed(t, false)
	var want []replica.Warning
	for _, source := range []struct {
		name    string
		scans   []scan
		batched bool // those of a day are sent together, at the time of the last one
		warns   bool
	}{
		{name: "closed-at-night", scans: each(oneDay, 16*time.Hour, 7*time.Hour)},
		{name: "not-opened", scans: each(oneDay, 16*time.Hour, 8*time.Hour+130*time.Minute), warns: true},
		{name: "closed-at-weekends", scans: each(oneWeek, 5*oneDay, 46*time.Hour)},
		{name: "batch-due-soon", scans: each(oneDay, oneDay, 23*time.Hour), batched: true},
		{name: "batch-late", scans: each(oneDay, oneDay, 29*time.Hour), batched: true, warns: true},
		{name: "five-a-day", scans: each(oneDay/5, time.Minute, 70*time.Hour)},
		{name: "new", scans: between(each(oneDay, oneDay, 5*time.Hour), 40*time.Hour, 0)},
		{name: "day-and-night", scans: each(oneDay, oneDay, 130*time.Minute), warns: true},
	} {
		topic, newest := f.addSource(source.name), source.scans[0].ago
		for i := range source.scans {
			source.scans[i].id += source.name
		}
		records := f.recordsOf(topic, source.scans)
		for i := 0; source.batched && i < len(records); i++ {
			sentLast := f.now.Add(-newest)
			records[i].Timestamp = sentLast.Add(-sentLast.Sub(records[i].Timestamp).Truncate(oneDay))
		}
		if f.produce(records...); source.warns {
			want = append(want, f.silent(topic, newest))
		}
	}
	f.start()

	f.expect(want...)
}

// pings returns a record for each hour of some time, which the profile onlyStatuses ignores.
func pings(since time.Duration) []scan {
	return orders("ping", int(since.Hours()), since-time.Minute, 0, `,"type":"ping"`)
}

const (
	onlyStatuses = "event: {only: {type: [status]}}"
	statusType   = `,"type":"status"`
)

// A carrier that rests sends only pings. It has too little past to be judged by that.
func TestIgnoredRecordsOnDaysOffDoNotWarn(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", silenceInCI, func(t *testing.T, f *feed) {
		t.Helper()
		f.sent(orders("P", 100, 30*time.Hour, 30*time.Hour, statusType), pings(30*time.Hour))
		f.startWith(onlyStatuses)
		ignored := replica.Warning{Type: eventsIgnored, Source: f.name}
		f.expect(ignored)

		f.daysOff(0)
		f.expect()

		f.mustRun([]string{"rules", "unset", "working-days"})
		f.acknowledgeAsPrinted(&f.expect(ignored)[0])
		f.expect()
		f.sent(orders("later", 5, time.Minute, 0, `,"type":"ping"`))
		f.expect()
		require.EqualValues(t, 100, f.settled().Live)
	})
}

// The producer has renamed the type of its events, which is noticed long before a day has passed.
func TestIgnoredRecordsAreNoSignOfLife(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", silenceInCI, func(t *testing.T, f *feed) {
		t.Helper()
		const renamed = 4 * time.Hour
		events := roundTheClock("P", oneWeek)
		for i := range events {
			if events[i].members = statusType; events[i].ago < renamed {
				events[i].members = `,"type":"status.v2"`
			}
		}
		f.sent(events)
		f.startWith(onlyStatuses)
		warnings := f.expect(replica.Warning{Type: eventsIgnored, Source: f.name}, f.silent(f.name, renamed))

		f.startWith("event: {only: {type: [status, status.v2]}}", acceptingChange)
		f.rereadAsPrinted(&warnings[0])

		f.expect()
		f.requireView(view{"stuck=true", "[live,stuck_total]"}, "[25,0]")
	})
}

// The feed goes on while the previous release runs. Release 0.5.0 continues the record of its past. Release 0.4.0 knows
// nothing of the record, which is therefore outdated afterwards.
func TestARollingUpgradeAfterARollbackRaisesNoFalseSilence(t *testing.T) {
	const instead = "TestAfterARollbackThePastIsLearnedAnew"
	beforeRelease(t, instead)
	previous := replica.Binary(os.Getenv("E2E_PREVIOUS"))
	release := filepath.Base(string(previous))
	if release != release040 && release != release050 {
		t.Skip("make upgrade and make upgrade-5e38299 run it, with the binaries of releases 0.5.0 and 0.4.0")
	}
	onSourceAndInput(t, "", instead, func(t *testing.T, f *feed) {
		t.Helper()
		const rolledBack = 6 * time.Hour
		events := roundTheClock("P", 3*oneWeek)
		f.sent(between(events, 3*oneWeek, rolledBack))
		f.replica = f.replaceable("one", slices.Concat(f.flags, f.serving, []string{"--session-timeout=6s", "--allow-unsafe"}))
		f.replace(f.replica, binary)
		f.expect(f.silent(f.name, rolledBack))
		before := f.settled()
		requireVerifiedByPrevious := func() {
			t.Helper()
			for _, command := range [][]string{{"verify"}, {"verify", "--from=events"}, {"warnings", "list"}} {
				result, err := previous.Run(t.Context(), nil, f.args(command...)...)
				require.NoError(t, err)
				require.Zero(t, result.ExitCode, "%v\n%s%s", command, result.Stdout, result.Stderr)
			}
		}
		requireVerifiedByPrevious()

		f.replace(f.replica, previous)
		gauge := map[string]int64{} // a topic whose past is unknown has none
		if release == release050 {
			gauge[f.name] = 0
			f.expect(f.silent(f.name, rolledBack))
		} else {
			f.expect()
		}
		after := f.settled()
		require.Equal(t, []any{int64(25), before.Counts, before.Closed}, []any{after.Live, after.Counts, after.Closed})
		f.sent(between(events, rolledBack-time.Second, 0))
		f.requireView(view{"stuck=true", "[live,stuck_total]"}, "[25,0]")
		requireVerifiedByPrevious()

		seen := watch(t, f.replica)
		f.replace(f.replica, binary)
		f.expect()
		f.sent(orders("new", 4, 0, 0, ""))
		f.expect()
		f.awaitSilenceGauge(f.replica, gauge)
		responses := seen.stop()
		require.NotEmpty(t, responses)
		for _, c := range responses {
			require.Empty(t, c.Warnings)
		}
		f.mustRun([]string{"verify"}, "--from=events")
	})
}
