//go:build e2e

package service_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
	"deliverystat/model"
)

func wholeTrips(prefix string, n int, from, until time.Duration) []scenario.BackdatedEvent {
	return scenario.Trips(prefix, n, from, until, "CREATED", "PICKED_UP", "DELIVERED")
}

// passFirstDay writes deliveries up to some time ago, starts the replica, and waits for an eviction. They go
// to the input, because the events of a source get current record timestamps there.
func passFirstDay(a *scenario.Backdated, until time.Duration) {
	a.T.Helper()
	a.Write(a.Events(), wholeTrips("early", 60, scenario.FirstDayBegan, until+scenario.DeliveryTakes)...)
	a.Start()
	a.RequireModel(0)
	a.AwaitEnding("early-0")
}

// summaryOfTrip is what these tests read of a summary.
type summaryOfTrip struct {
	Outcome  string    `json:"outcome"`
	Region   string    `json:"region"`
	OpenedAt time.Time `json:"opened_at"`
	ClosedAt time.Time `json:"closed_at"`
}

func summariesOf(a *scenario.Backdated) map[string][]summaryOfTrip {
	a.T.Helper()
	log, err := a.Client.ReadAll(a.T.Context(), a.Topic("delivery-summaries"))
	require.NoError(a.T, err)
	all := map[string][]summaryOfTrip{}
	for _, r := range slices.Concat(log...) {
		var s summaryOfTrip
		require.NoError(a.T, json.Unmarshal(r.Value, &s))
		all[string(r.Key)] = append(all[string(r.Key)], s)
	}
	return all
}

func TestASourceOfFirstEventsIsAddedAfterTheirDeliveriesEnded(t *testing.T) {
	t.Parallel()
	a := scenario.NewBackdated(t)
	couriers := a.CreateSource("couriers", 1)
	passFirstDay(a, 3*scenario.Day)
	a.Write(couriers, scenario.Trips("D", 200, 2*scenario.Day, time.Hour, "DELIVERED")...)
	a.RequireModel(0)
	a.AwaitEnding("D-0")

	a.Stop()
	a.Write(a.CreateSource("orders", 3), slices.Concat(scenario.Trips("D", 200, 2*scenario.Day, time.Hour, "CREATED"), scenario.Trips("open", 70, 2*scenario.Day, 0, "CREATED"))...)
	a.Start()

	a.RequireModel(70)
	summaries := summariesOf(a)["D-0"]
	closedAt := summaries[0].ClosedAt
	require.Equal(t, []summaryOfTrip{
		{"DELIVERED", "", closedAt, closedAt}, {"DELIVERED", "seoul", closedAt.Add(-scenario.DeliveryTakes), closedAt},
	}, summaries, "the older event completes the summary")
}

// After the outage, one partition of the source is read to its end before the next begins.
func TestTheServiceIsDownForSixtyHours(t *testing.T) {
	t.Parallel()
	for _, keys := range []string{"delivery IDs", "random"} {
		t.Run("keys are "+keys, func(t *testing.T) {
			t.Parallel()
			a := scenario.NewBackdated(t)
			orders := a.CreateSource("orders", 6)
			passFirstDay(a, 60*time.Hour)

			a.Stop()
			backlog := a.Records(orders, slices.Concat(wholeTrips("D", 3000, 60*time.Hour, time.Hour), scenario.Trips("open", 1200, 60*time.Hour, time.Hour, "CREATED"))...)
			for i := range backlog {
				if keys == "random" {
					backlog[i].Key = fmt.Append(nil, i)
					backlog[i].Partition = kafka.JavaPartition(backlog[i].Key, 6)
				}
			}
			a.Produce(backlog...)
			a.Start()

			a.RequireModel(1200)
		})
	}
}

func TestAConnectorIsDownForSixtyHours(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name      string
		meanwhile func(a *scenario.Backdated, other string)
		live      int64
	}{
		{"nothing happens", func(*scenario.Backdated, string) {}, 300},
		{"a second source has events", func(a *scenario.Backdated, other string) {
			a.Write(other, slices.Concat(wholeTrips("other", 100, 60*time.Hour, time.Hour), scenario.Trips("other-open", 20, time.Hour, 0, "CREATED"))...)
			a.RequireCounts(120)
		}, 320},
		{"ten stuck deliveries are closed", func(a *scenario.Backdated, _ string) {
			for _, h := range scenario.Trips("stuck", 10, 0, 0, "CANCELLED") {
				a.MustRun([]string{"close"}, h.ID, "--status=CANCELLED", "--reason=stuck", "--by=desk")
				h.Ago = 60 * time.Hour // a closing has about the stream time, so it is outside the window in the end
				a.Records(a.Events(), h)
			}
		}, 290},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			a := scenario.NewBackdated(t)
			orders, other := a.CreateSource("orders", 6), a.CreateSource("other", 1)
			passFirstDay(a, 62*time.Hour)
			a.Write(orders, scenario.Trips("stuck", 100, 62*time.Hour, 60*time.Hour, "CREATED")...)
			a.RequireModel(100)

			tt.meanwhile(a, other)
			a.WriteNow(orders, slices.Concat(wholeTrips("D", 1500, 60*time.Hour, time.Hour), scenario.Trips("open", 200, 60*time.Hour, 0, "CREATED"))...)

			a.RequireModel(tt.live)
		})
	}
}

func TestASettlementDoesNotCloseADeliveryAgain(t *testing.T) {
	t.Parallel()
	a := scenario.NewBackdated(t)
	passFirstDay(a, 7*scenario.Day)
	a.Write(a.Events(), slices.Concat(wholeTrips("settled", 650, 6*scenario.Day, 5*scenario.Day), wholeTrips("today", 725, 20*time.Hour, time.Hour))...)
	a.RequireModel(0)
	a.AwaitEnding("settled-649")

	a.Write(a.Events(), slices.Concat(scenario.Trips("settled", 650, time.Hour, scenario.DeliveryTakes, "DELIVERED"), scenario.Trips("today", 725, scenario.DeliveryTakes, scenario.DeliveryTakes, "DELIVERED"))...)

	require.EqualValues(t, 725, a.RequireModel(0).Closed["DELIVERED"])
	openedAt := harness.BaseTime.Add(-6 * scenario.Day).UTC()
	want := summaryOfTrip{"DELIVERED", "seoul", openedAt, openedAt.Add(scenario.DeliveryTakes)}
	require.Equal(t, []summaryOfTrip{want, want}, summariesOf(a)["settled-0"], "the settlement causes a summary with the same closing")
}

func TestIDsAreUsedAgainAfterAFinalStatus(t *testing.T) {
	t.Parallel()
	for _, age := range []string{"on the first day", "after the first day"} {
		t.Run(age, func(t *testing.T) {
			t.Parallel()
			a, text := scenario.NewBackdated(t), []byte("name: p\nfinal: [DELIVERED]\n")
			profile, err := input.ParseProfile(text)
			require.NoError(t, err)
			path := filepath.Join(a.Dir, "profile.yaml")
			require.NoError(t, os.WriteFile(path, text, 0o600))
			a.Model.Rules.Lifecycle, a.ServeFlags = profile.Lifecycle(), append(a.ServeFlags, "--profile="+path)
			write := a.WriteNow
			if age == "on the first day" {
				a.Start()
			} else {
				passFirstDay(a, 6*scenario.Day)
				write = a.Write
			}

			write(a.Events(), slices.Concat(
				wholeTrips("reused", 100, 5*scenario.Day, 4*scenario.Day), scenario.Trips("reused", 100, 2*time.Hour, time.Hour, "CREATED", "PICKED_UP"),
				wholeTrips("scanned", 100, 5*scenario.Day, 4*scenario.Day), scenario.Trips("scanned", 100, 2*time.Hour, time.Hour, "PICKED_UP"))...)

			a.RequireModel(100)
		})
	}
}

func TestASourceIsAddedWithTwoWeeksOfHistory(t *testing.T) {
	t.Parallel()
	a := scenario.NewBackdated(t)
	passFirstDay(a, 0)
	// A changed row stays for 12 hours of stream time, so the history must not advance that further.
	a.Write(a.Events(), wholeTrips("today", 20, 2*time.Hour, time.Hour)...)
	a.RequireModel(0)

	a.Stop()
	parcels := a.CreateSource("parcels", 6)
	history := a.Records(parcels, slices.Concat(wholeTrips("P", 1400, 14*scenario.Day, time.Hour),
		scenario.Trips("open", 60, 6*scenario.Day, time.Hour, "CREATED", "PICKED_UP"), scenario.Trips("lost", 40, 14*scenario.Day, 8*scenario.Day, "CREATED"))...)
	for i := range history {
		history[i].Partition = int32(i % 6) // so that the events of a delivery are read in any order
	}
	a.Produce(history...)
	a.Start()

	a.RequireModel(60)
	want := map[string]summaryOfTrip{}
	for id, d := range a.Model.Deliveries() {
		if s, closed := a.Model.LastSummary(id); closed {
			want[id] = summaryOfTrip{s.Outcome, d.Dimensions[model.Region], time.Unix(0, d.Timeline[0].First).UTC(), time.Unix(0, s.ClosedAt).UTC()}
		}
	}
	require.Len(t, want, 60+20+1400+40)
	got := map[string]summaryOfTrip{}
	for id, all := range summariesOf(a) {
		if last := all[len(all)-1]; last.Outcome != model.ReopenedName {
			got[id] = last
		}
	}
	require.Equal(t, want, got)
}

// Each day evicts the deliveries of the day before, more than one transaction deletes. Their first events
// arrive only at the end, when a missing ending would make a delivery live.
func TestEndingsSurviveKillsAndAnEmptyDisk(t *testing.T) {
	t.Parallel()
	const each = 12_000
	a := scenario.NewBackdated(t)
	passFirstDay(a, 7*scenario.Day)
	var delayed []scenario.BackdatedEvent
	for day := range 3 {
		from := time.Duration(6-2*day) * scenario.Day
		a.Write(a.Events(), scenario.Trips(fmt.Sprint("D", day), each, from, from-time.Hour, "DELIVERED")...)
		delayed = append(delayed, scenario.Trips(fmt.Sprint("D", day), each, from, from-time.Hour, "CREATED")...)
		a.CountsAtEnd(a.Replica)
		a.Write(a.Events(), scenario.Trips(fmt.Sprint("open", day), 10, from-30*time.Hour, from-30*time.Hour, "CREATED")...)
		if day > 0 { // else the kill precedes the evictions, or coincides with them
			a.CountsAtEnd(a.Replica)
		}
		require.NoError(t, a.Replica.Kill())
		a.Start()
	}
	a.Write(a.Events(), delayed[:len(delayed)/2]...)
	a.RequireModel(30)

	require.NoError(t, a.Replica.Kill())
	require.NoError(t, a.Replica.WipeDisk())
	a.Write(a.Events(), delayed...)
	a.Start()

	a.RequireModel(30)
	for id, all := range summariesOf(a) {
		want := 1
		if strings.HasPrefix(id, "D") { // its late first event has completed the summary, and the duplicate has not
			want = 2
		}
		require.Len(t, all, want, "summaries of %s", id)
		require.NotEmpty(t, all[want-1].Region, id)
	}
	a.MustRun([]string{"verify"})
	a.MustRun([]string{"verify"}, "--from=events")
}

func recreateEndings(d *harness.Deployment) {
	d.T.Helper()
	harness.Eventually(d.T, "the endings topic is created", func() (string, bool) {
		result := d.Run([]string{"topics", "create"}, "--replication-factor=1", "--allow-unsafe")
		return result.Stdout + result.Stderr, result.ExitCode == 0
	})
}

func TestADeletedEndingsTopicRaisesAWarning(t *testing.T) {
	t.Parallel()
	a := scenario.NewBackdated(t)
	a.Write(a.Events(), scenario.Trips("D", 50, 4*scenario.Day, 3*scenario.Day, "DELIVERED")...)
	a.Write(a.Events(), wholeTrips("today", 10, 2*time.Hour, time.Hour)...)
	a.Start()
	a.RequireModel(0)
	a.AwaitEnding("D-49")

	a.Stop()
	require.NoError(t, a.Client.DeleteTopic(t.Context(), a.Topic(scenario.EndingsTopic)))
	recreateEndings(a.Deployment)
	a.Start()
	a.Write(a.Events(), scenario.Trips("D", 50, 4*scenario.Day, 3*scenario.Day, "CREATED")...)

	warnings := a.RequireCounts(0).Warnings
	require.True(t, slices.ContainsFunc(warnings, func(w replica.Warning) bool { return w.Reason == string(model.CauseEndingsMissing) }), "%+v", warnings)
	require.Equal(t, map[string]int64{"late": 50}, a.DeadLetters(), "without their endings, the events must not start deliveries")
}
