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
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// A connector sends for a week, and then nothing for 48 hours.
func TestADeadFeedWarnsUntilItsEventsAreRecent(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		const died = 48 * time.Hour
		database := scenario.RoundTheClock("P", scenario.Week+died)
		f.SendBackdated(scenario.Between(database, scenario.Week+died, died))
		f.Start()

		warning := f.Expect(f.SilenceWarning(f.SourceName, died))[0]
		f.RequireView(scenario.View{Query: "stuck=true", Path: "[live,stuck_total,as_of.stale]"}, "[25,25,false]")
		require.Regexp(t, "48 hours|2 days", warning.Detail)
		require.Contains(t, warning.Detail, f.SourceName)
		f.AwaitSilenceGauge(f.Replica, map[string]int64{f.SourceName: 1})
		for _, command := range [][]string{{"warnings", "list"}, {"verify"}} {
			require.Contains(t, f.Run(command).Stdout, scenario.SourceSilent, command)
		}

		// Corrections and reread give the table current events, but the feed is still down.
		f.MustRun([]string{"reconcile", exportOf(f, scenario.Between(database, died+3*time.Hour, 0))}, "--as-of=now", "--in-flight=0s", "--apply")
		f.RequireView(scenario.View{Query: "stuck=true", Path: "[live,stuck_total]"}, "[25,0]")
		f.MustRun([]string{"reread"})
		f.Expect(f.SilenceWarning(f.SourceName, died))

		for _, part := range [][2]time.Duration{{died, scenario.Day}, {scenario.Day, 3 * time.Hour}} {
			f.Replay(scenario.Between(database, part[0]-time.Second, part[1]))
			f.Expect(f.SilenceWarning(f.SourceName, part[1]))
		}
		f.Replay(scenario.Between(database, 3*time.Hour-time.Second, 0))
		f.Expect()
		f.AwaitSilenceGauge(f.Replica, map[string]int64{f.SourceName: 0})
		f.RequireView(scenario.View{Query: "stuck=true", Path: "[live,stuck_total]"}, "[25,0]")
	})
}

// exportOf writes the latest of the events of each delivery to a file for reconcile.
func exportOf(f *scenario.Feed, scans []scenario.FeedEvent) string {
	f.T.Helper()
	rows := map[string]string{}
	for _, s := range scans { // those of a delivery are in order
		closedAt := ""
		if s.Status == "DELIVERED" {
			closedAt = f.Ago(s.Ago)
		}
		rows[s.ID] = strings.Join([]string{s.ID, s.Status, f.Ago(s.Ago), closedAt}, ",") + "\n"
	}
	text := []byte("delivery_id,status,occurred_at,closed_at\n")
	for _, row := range rows {
		text = append(text, row...)
	}
	file := filepath.Join(f.Dir, "export.csv")
	require.NoError(f.T, os.WriteFile(file, text, 0o600))
	return file
}

func TestOneOfTwoSourcesDies(t *testing.T) {
	t.Parallel()
	const died = 5 * time.Hour
	f := scenario.NewFeed(t, true)
	healthy := f.AddSource("returns")
	f.SendBackdated(scenario.Between(scenario.RoundTheClock("P", 3*scenario.Day), 3*scenario.Day, died))
	f.Produce(f.RecordsOf(healthy, scenario.RoundTheClock("R", 3*scenario.Day))...)
	f.Start()
	counts := f.Serve("counts", append(slices.Clone(f.ServeFlags), "--roles=counts")...)
	requireOnBoth := func(gauge int64, want ...replica.Warning) (got []replica.Warning) {
		t.Helper()
		for _, r := range []*replica.Replica{f.Replica, counts} {
			got = f.AwaitWarnings(r, want...)
			f.AwaitSilenceGauge(r, map[string]int64{f.SourceName: gauge, healthy: 0})
		}
		return got
	}
	want := f.SilenceWarning(f.SourceName, died)
	warning := requireOnBoth(1, want)[0]

	require.NoError(t, f.Replica.Kill())
	require.NoError(t, f.Replica.WipeDisk())
	f.Start()
	var first replica.Counts
	often := harness.Wait{Interval: harness.ShortestInterval} // the responses on the way are checked too
	often.Until(t, "a response from an empty disk is not stale", func() (string, bool) {
		var err error
		first, err = f.Replica.Counts(t.Context(), "")
		return fmt.Sprintf("%+v, %v", first, err), err == nil && !first.AsOf.Stale
	})
	require.Contains(t, harness.WarningTypes(first.Warnings), scenario.SourceSilent, "the first such response")
	requireOnBoth(1, want)

	f.AcknowledgeAsPrinted(&warning)
	requireOnBoth(0)
}

func TestASilenceIsTheSameOnAllReplicasAndAfterACrash(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		const died = 5 * time.Hour
		events := scenario.RoundTheClock("P", scenario.Week)
		f.SendBackdated(scenario.Between(events, scenario.Week, 2*scenario.Day))
		all := []*replica.Replica{f.Serve("a", f.ServeFlags...), f.Serve("b", f.ServeFlags...), f.Serve("api", append(slices.Clone(f.ServeFlags), "--roles=api")...)}
		requireOnAll := func(age time.Duration) {
			t.Helper()
			harness.AwaitReady(t, all...)
			for _, r := range all {
				f.AwaitWarnings(r, f.SilenceWarning(f.SourceName, age))
			}
		}
		requireOnAll(2 * scenario.Day)

		// The record grows while its owner is killed.
		for i, r := range all[:2] {
			from := 2*scenario.Day - time.Duration(i)*scenario.Day
			f.SendBackdated(scenario.Between(events, from-time.Second, max(from-scenario.Day, died)))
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
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		events := scenario.RoundTheClock("P", 3*scenario.Week)
		f.SendBackdated(scenario.Between(events, 3*scenario.Week, 30*time.Hour))
		f.Start()
		f.AcknowledgeAsPrinted(&f.Expect(f.SilenceWarning(f.SourceName, 30*time.Hour))[0])
		f.Expect()

		// A day ago, the connector replayed only the first hour of its backlog.
		late := f.RecordsOf(f.ProducerTopic, scenario.Between(events, 30*time.Hour-time.Second, 29*time.Hour))
		for i := range late {
			late[i].Timestamp = f.Now.Add(-25 * time.Hour)
		}
		f.Produce(late...)
		f.Stop()
		f.Start()
		f.Expect()
		f.AwaitSilenceGauge(f.Replica, map[string]int64{f.SourceName: 0})

		// Then it worked as usual for 18 hours, and died again.
		f.SendBackdated(scenario.Between(events, scenario.Day, 6*time.Hour))
		f.Expect(f.SilenceWarning(f.SourceName, 6*time.Hour))
	})
}

// The replica reads three weeks within seconds. Until it is done, the newest event that it knows is days old.
func TestAHealthyBacklogNeverLooksSilent(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		var backlog []scenario.FeedEvent
		for i := range 15 {
			backlog = append(backlog, scenario.RoundTheClock(fmt.Sprint("P", i), 3*scenario.Week)...)
		}
		f.SendBackdated(backlog)
		seen := harness.Watch(t, f.Replica)
		f.Start()
		f.Expect()
		f.AwaitSilenceGauge(f.Replica, map[string]int64{f.SourceName: 0})

		responses := seen.Stop()
		require.True(t, slices.ContainsFunc(responses, func(c replica.Counts) bool { return c.AsOf.EventTime != "" && c.AsOf.EventTime < f.Ago(time.Hour) }),
			"none of %d responses is from within the backlog", len(responses))
		for _, c := range responses {
			require.NotContains(t, harness.WarningTypes(c.Warnings), scenario.SourceSilent, "%+v", c)
		}
	})
}

func TestAListedHolidayIsNoSilence(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		_, midnight := f.NoonZone()
		closed := (midnight + scenario.Day + 5*time.Minute).Truncate(5 * time.Minute) // the last parcel before yesterday
		f.SendBackdated(scenario.Between(scenario.RoundTheClock("P", 3*scenario.Week), 3*scenario.Week, closed))
		f.Start()
		f.Expect(f.SilenceWarning(f.SourceName, closed))

		f.SetDaysOff(0, "--where=region=abroad") // the feed has other regions too
		f.Expect(f.SilenceWarning(f.SourceName, closed))
		f.SetDaysOff(0)
		f.Expect()

		f.SetDaysOff(1) // it should have begun again this morning
		f.Expect(f.SilenceWarning(f.SourceName, closed))
	})
}

// Each source has its own habits, and is judged by them.
func TestOnlyAnUnusualSilenceWarns(t *testing.T) {
	t.Parallel()
	const past = 15 * scenario.Day
	// each returns an event a minute in the periods that recur at an interval, of which the last one ended some time ago.
	each := func(interval, length, ended time.Duration) (all []scenario.FeedEvent) {
		for until := ended; until+length < past; until += interval {
			for ago := until; ago < until+length; ago += time.Minute {
				all = append(all, scenario.FeedEvent{ID: fmt.Sprint(int(ago.Minutes())), Status: "DELIVERED", Ago: ago, Members: ""})
			}
		}
		return all
	}
	f := scenario.NewFeed(t, false)
	var want []replica.Warning
	for _, source := range []struct {
		name    string
		scans   []scenario.FeedEvent
		batched bool // those of a day are sent together, at the time of the last one
		warns   bool
	}{
		{name: "closed-at-night", scans: each(scenario.Day, 16*time.Hour, 7*time.Hour)},
		{name: "not-opened", scans: each(scenario.Day, 16*time.Hour, 8*time.Hour+130*time.Minute), warns: true},
		{name: "closed-at-weekends", scans: each(scenario.Week, 5*scenario.Day, 46*time.Hour)},
		{name: "batch-due-soon", scans: each(scenario.Day, scenario.Day, 23*time.Hour), batched: true},
		{name: "batch-late", scans: each(scenario.Day, scenario.Day, 29*time.Hour), batched: true, warns: true},
		{name: "five-a-day", scans: each(scenario.Day/5, time.Minute, 70*time.Hour)},
		{name: "new", scans: scenario.Between(each(scenario.Day, scenario.Day, 5*time.Hour), 40*time.Hour, 0)},
		{name: "day-and-night", scans: each(scenario.Day, scenario.Day, 130*time.Minute), warns: true},
	} {
		topic, newest := f.AddSource(source.name), source.scans[0].Ago
		for i := range source.scans {
			source.scans[i].ID += source.name
		}
		records := f.RecordsOf(topic, source.scans)
		for i := 0; source.batched && i < len(records); i++ {
			sentLast := f.Now.Add(-newest)
			records[i].Timestamp = sentLast.Add(-sentLast.Sub(records[i].Timestamp).Truncate(scenario.Day))
		}
		if f.Produce(records...); source.warns {
			want = append(want, f.SilenceWarning(topic, newest))
		}
	}
	f.Start()

	f.Expect(want...)
}

// pings returns a record for each hour of some time, which the profile onlyStatuses ignores.
func pings(since time.Duration) []scenario.FeedEvent {
	return scenario.Orders("ping", int(since.Hours()), since-time.Minute, 0, `,"type":"ping"`)
}

const (
	onlyStatuses = "event: {only: {type: [status]}}"
	statusType   = `,"type":"status"`
)

// A carrier that rests sends only pings. It has too little past to be judged by that.
func TestIgnoredRecordsOnDaysOffDoNotWarn(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		f.SendBackdated(scenario.Orders("P", 100, 30*time.Hour, 30*time.Hour, statusType), pings(30*time.Hour))
		f.StartWith(onlyStatuses)
		ignored := replica.Warning{Type: scenario.EventsIgnored, Source: f.SourceName}
		f.Expect(ignored)

		f.SetDaysOff(0)
		f.Expect()

		f.MustRun([]string{"rules", "unset", "working-days"})
		f.AcknowledgeAsPrinted(&f.Expect(ignored)[0])
		f.Expect()
		f.SendBackdated(scenario.Orders("later", 5, time.Minute, 0, `,"type":"ping"`))
		f.Expect()
		require.EqualValues(t, 100, f.Settled().Live)
	})
}

// The producer has renamed the type of its events, which is noticed long before a day has passed.
func TestIgnoredRecordsAreNoSignOfLife(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		const renamed = 4 * time.Hour
		events := scenario.RoundTheClock("P", scenario.Week)
		for i := range events {
			if events[i].Members = statusType; events[i].Ago < renamed {
				events[i].Members = `,"type":"status.v2"`
			}
		}
		f.SendBackdated(events)
		f.StartWith(onlyStatuses)
		warnings := f.Expect(replica.Warning{Type: scenario.EventsIgnored, Source: f.SourceName}, f.SilenceWarning(f.SourceName, renamed))

		f.StartWith("event: {only: {type: [status, status.v2]}}", scenario.AcceptNewMeaning)
		f.RereadAsPrinted(&warnings[0])

		f.Expect()
		f.RequireView(scenario.View{Query: "stuck=true", Path: "[live,stuck_total]"}, "[25,0]")
	})
}
