//go:build e2e

package service_test

import (
	"bytes"
	"encoding/json"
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

const (
	fieldMissing = "field_missing"
	withoutZone  = "2006-01-02T15:04:05"
)

// renameField writes three days in which each event has a region and a promise. In the last eight to nine hours,
// 72 parcels were created, and are live and overdue. One of their fields has the prefix new_.
func renameField(f *scenario.Feed, field string) (renamed string) {
	members := fmt.Sprintf(`,"region":"north","promised_by":%q`, f.Ago(time.Minute))
	renamed = strings.Replace(members, `"`+field, `"new_`+field, 1)
	since := 8*time.Hour + f.Now.Sub(f.Now.Truncate(time.Hour)) // the count covers whole hours
	usual := scenario.Orders("usual", 3*24*9, 3*scenario.Day+since, since+time.Minute, members)
	for _, s := range usual {
		usual = append(usual, scenario.FeedEvent{ID: s.ID, Status: "DELIVERED", Ago: s.Ago - time.Minute, Members: members})
	}
	f.SendBackdated(usual, scenario.Orders("renamed", 72, since, 0, renamed))
	return renamed
}

func TestARenamedFieldWarnsUntilItIsReread(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		field         string
		view          scenario.View
		before, after string
	}{
		{"region", byRegion, `[["",72]]`, `[["north",72]]`},
		{"promised_by", scenario.View{Query: "promises=true", Path: "[live,promises.overdue]"}, "[72,0]", "[72,72]"},
	} {
		t.Run(tt.field, func(t *testing.T) {
			t.Parallel()
			scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
				t.Helper()
				renameField(f, tt.field)
				f.Start()
				warning := f.Expect(replica.Warning{Type: fieldMissing, Source: f.SourceName, Reason: "absent", Field: tt.field, Count: 72})[0]
				f.RequireView(tt.view, tt.before)

				f.StartWith(fmt.Sprintf("event: {%s: [%[1]s, new_%[1]s]}", tt.field), scenario.AcceptNewMeaning)
				require.Contains(t, harness.WarningTypes(f.Settled().Warnings), fieldMissing, "the restart corrects no delivery")
				f.RereadAsPrinted(&warning)

				f.Expect()
				f.RequireView(tt.view, tt.after)
			})
		})
	}
}

func TestAMissingFieldWarnsEverywhereUntilItIsAcknowledged(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		renamed := renameField(f, "region")
		f.Start()
		counts := f.Serve("counts", append(slices.Clone(f.ServeFlags), "--roles=counts")...)
		want := replica.Warning{Type: fieldMissing, Source: f.SourceName, Reason: "absent", Field: "region", Count: 72}
		warning := f.Expect(want)[0]
		require.NoError(t, f.Replica.Kill())
		require.NoError(t, f.Replica.WipeDisk())
		f.Start()
		f.Expect(want)
		f.AwaitWarnings(counts, want)

		f.AcknowledgeAsPrinted(&warning)
		f.Expect()
		f.SendBackdated(scenario.Orders("further", 40, 0, 0, renamed))

		f.Expect()
		f.AwaitWarnings(counts)
		f.RequireView(byRegion, `[["",112]]`)
	})
}

// The 72 stay in the wrong region when the producer sends the field again.
func TestAMissingFieldStillWarnsAfterTheProducerIsRepaired(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		f.Now = f.Now.Add(-3 * time.Hour)
		renameField(f, "region")
		f.Now = f.Now.Add(3 * time.Hour)
		f.SendBackdated(scenario.Orders("repaired", 90, 3*time.Hour, 0, fmt.Sprintf(`,"region":"north","promised_by":%q`, f.Ago(0))))
		f.Start()

		warning := f.Expect(replica.Warning{Type: fieldMissing, Source: f.SourceName, Reason: "absent", Field: "region"})[0]

		require.InDelta(t, 72, warning.Count, 9, "an hour may have both kinds")
	})
}

// The profile has no zone, and a producer writes local times. That is noticed without any past.
func TestTimesWithoutAZoneWarn(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		yesterday, tomorrow := f.Now.Add(-scenario.Day).Format(withoutZone), f.Now.Add(scenario.Day).Format(withoutZone)
		f.SendBackdated(
			scenario.Orders("zoned", 4, time.Hour, 0, fmt.Sprintf(`,"promised_by":"%sZ"`, yesterday)),
			scenario.Orders("local", 12, time.Hour, 0, fmt.Sprintf(`,"promised_by":%q`, yesterday)),
			scenario.Orders("scheduled", 6, 5*time.Hour, 5*time.Hour, fmt.Sprintf(`,"starts_at":%q`, tomorrow)),
		)
		f.Start()
		overdueAndStuck := scenario.View{Query: "promises=true&stuck=true", Path: "[live,promises.overdue,stuck_total,as_of.rejected_events]"}

		warnings := f.Expect(
			replica.Warning{Type: fieldMissing, Source: f.SourceName, Reason: "unreadable", Field: "promised_by", Count: 12},
			replica.Warning{Type: fieldMissing, Source: f.SourceName, Reason: "unreadable", Field: "starts_at", Count: 6},
		)
		f.RequireView(overdueAndStuck, "[22,4,6,0]")
		for _, w := range warnings {
			require.Contains(t, w.Detail, "zone")
		}

		f.StartWith("event: {zone: UTC}", scenario.AcceptNewMeaning)
		f.RereadAsPrinted(&warnings[0])
		f.Expect()
		f.RequireView(overdueAndStuck, "[22,16,0,0]")
	})
}

func TestUnreadablePromisesWarnFromTheThresholdOfRejectedEvents(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		local := fmt.Sprintf(`,"promised_by":%q`, f.Now.Add(-scenario.Day).Format(withoutZone))
		f.SendBackdated(scenario.Orders("zoned", 20, 0, 0, fmt.Sprintf(`,"promised_by":%q`, f.Ago(-scenario.Day))), scenario.Orders("first", 2, 0, 0, local))
		f.Start()
		f.Expect() // fewer than three

		f.SendBackdated(scenario.Orders("local", 198, 0, 0, local))
		warning := f.Expect(replica.Warning{Type: fieldMissing, Source: f.SourceName, Reason: "unreadable", Field: "promised_by", Count: 200})[0]
		promises := scenario.View{Query: "promises=true", Path: "[live,promises.with_promise,promises.overdue]"}
		f.RequireView(promises, "[220,20,0]")

		f.StartWith("event: {zone: UTC}", scenario.AcceptNewMeaning)
		f.RereadAsPrinted(&warning)
		f.Expect()
		f.RequireView(promises, "[220,220,200]")
	})
}

// Among 1,000 live parcels, the producer ends 12 a day with a new status: far less than 5%.
func TestAFewDeliveriesWithANewStatusWarn(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		const status = "LEFT_WITH_NEIGHBOR"
		left := scenario.Orders("left", 36, 3*scenario.Day, 0, "")
		for i := range left {
			left[i].Status = status
		}
		fresh := scenario.FeedEvent{ID: "fresh", Status: status, Ago: time.Minute, Members: ""}
		f.SendBackdated(scenario.Orders("P", 1000, 3*scenario.Day, 0, ""), left[:9], []scenario.FeedEvent{fresh})
		f.Start()
		counts := f.Serve("counts", append(slices.Clone(f.ServeFlags), "--roles=counts")...)
		f.Expect() // the tenth has not had it for an hour

		want := replica.Warning{Type: "unknown_statuses", Statuses: []string{status}}
		f.Replay(left[9:10])
		f.Expect(want)
		f.Replay(left[10:])
		f.AwaitWarnings(counts, want)
		f.RequireView(scenario.View{Query: "", Path: "[live,counts.UNKNOWN]"}, "[1037,37]")

		require.NoError(t, f.Replica.Kill())
		require.NoError(t, f.Replica.WipeDisk())
		f.Start()
		f.Expect(want)

		f.StartWith("aliases: {"+status+": DELIVERED}", scenario.AcceptNewMeaning)
		f.MustRun(f.PrescribedReread())
		f.Expect()
		f.RequireView(scenario.View{Query: "", Path: "[live,counts.UNKNOWN]"}, "[1000,0]")
	})
}

func TestARejectedListCountsAsItsEvents(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		ids := make([]string, 10_001)
		for i := range ids {
			ids[i] = fmt.Sprint("L", i)
		}
		list, err := json.Marshal(ids)
		require.NoError(t, err)
		records := f.RecordsOf(f.ProducerTopic, append(scenario.Orders("P", 500, 0, 0, ""), scenario.FeedEvent{ID: "L0", Status: "CREATED", Ago: 0, Members: ""}))
		records[500].Value = bytes.Replace(records[500].Value, []byte(`"L0"`), list, 1)
		f.Produce(records...)
		f.StartWith(scenario.IDFromParcel)

		f.RequireView(scenario.View{Query: "", Path: `[live,as_of.rejected_events,warnings.#.type,warnings.#.count]`}, `[500,10001,["events_refused"],[10001]]`)
		require.EqualValues(t, 1, harness.Sum(f.DeadLetters()))

		// Any record with the ticket of the dead letter settles all its events.
		listed := f.Run([]string{"dead-letters", "list"}, "--output=json")
		edited := strings.Replace(listed.Stdout, strings.ReplaceAll(string(list), `"`, `\"`), `\"L0\"`, 1)
		require.NotEqual(t, listed.Stdout, edited)
		file := filepath.Join(f.Dir, "edited.jsonl")
		require.NoError(t, os.WriteFile(file, []byte(edited), 0o600))
		f.MustRun([]string{"dead-letters", "replay"}, "--from="+file)
		f.Expect()
		f.RequireView(scenario.View{Query: "", Path: "[live,as_of.rejected_events]"}, "[501,0]")
	})
}

// Seven orders were rejected ten days ago, and start in five days. Other rejected events expire after eight days.
func TestRejectedEventsStayOutstandingWhileAScheduledOrderCouldBeLive(t *testing.T) {
	t.Parallel()
	const mapping = "event: {delivery_id: delivery_id, occurred_at: occurred_at, status: %s%s}"
	for _, tt := range []struct {
		name, starts string
		rejected     int64
	}{{"with start times", ", starts_at: starts_at", 7}, {"without start times", "", 0}} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
				t.Helper()
				traffic := scenario.RoundTheClock("P", 11*scenario.Day)
				f.SendBackdated(scenario.Between(traffic, 11*scenario.Day, 10*scenario.Day))
				members := ""
				if tt.starts != "" {
					members = fmt.Sprintf(`,"starts_at":%q`, f.Ago(-5*scenario.Day))
				}
				scheduled := f.RecordsOf(f.ProducerTopic, scenario.Orders("scheduled", 7, 10*scenario.Day, 10*scenario.Day, members))
				for i := range scheduled {
					scheduled[i].Value = bytes.Replace(scheduled[i].Value, []byte(`"status"`), []byte(`"phase"`), 1)
				}
				f.Produce(scheduled...)
				f.StartWith(fmt.Sprintf(mapping, "status", tt.starts))
				require.EqualValues(t, 7, f.Settled().AsOf.RejectedEvents)

				f.SendBackdated(scenario.Between(traffic, 10*scenario.Day-time.Second, 0))
				if tt.rejected == 0 {
					f.Expect()
					f.RequireView(scenario.View{Query: "", Path: "[live,as_of.rejected_events]"}, "[25,0]")
					return
				}
				warning := f.Expect(replica.Warning{Type: "events_refused", Source: f.SourceName, Reason: "missing_field", Count: 7})[0]
				f.RequireView(scenario.View{Query: "", Path: "[live,as_of.rejected_events]"}, "[25,7]")

				f.StartWith(fmt.Sprintf(mapping, "[status, phase]", tt.starts), scenario.AcceptNewMeaning)
				f.RereadAsPrinted(&warning)
				f.Expect()
				f.RequireView(scenario.View{Query: "", Path: "[live,as_of.rejected_events]"}, "[32,0]")
			})
		})
	}
}

// An event that is 70 hours ahead is accepted, and expires nine recent closings and six live deliveries.
func TestAnAcceptedFutureEventWarns(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		closed := scenario.Orders("closed", 9, 10*time.Hour, 10*time.Hour, "")
		for i := range closed {
			closed[i].Status = "DELIVERED"
		}
		f.SendBackdated(scenario.Orders("silent", 6, 5*scenario.Day, 5*scenario.Day, ""), closed)
		f.Replay([]scenario.FeedEvent{{ID: "soon", Status: "CREATED", Ago: -50 * time.Minute, Members: ""}})
		f.Start("--max-future=72h", "--allowed-lateness=74h")
		f.Expect() // less than an hour ahead
		f.RequireView(liveAndClosed, "[7,9]")

		f.Replay([]scenario.FeedEvent{{ID: "ahead", Status: "CREATED", Ago: -70 * time.Hour, Members: ""}})

		warning := f.Expect(replica.Warning{Type: "stream_time_ahead", Reason: "future_event"})[0]
		require.Contains(t, warning.Detail, "ahead")
	})
}
