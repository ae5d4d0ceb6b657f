//go:build e2e

package e2e_test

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

	"deliverystat/e2e/replica"
)

const (
	fieldMissing = "field_missing"
	fieldsInCI   = "TestARenamedFieldWarnsUntilItIsReread/region/source and TestTimesWithoutAZoneWarn/input"
	withoutZone  = "2006-01-02T15:04:05"
)

// renameField writes three days in which each event has a region and a promise. In the last eight to nine hours,
// 72 parcels were created, and are live and overdue. One of their fields has the prefix new_.
func (f *feed) renameField(field string) (renamed string) {
	members := fmt.Sprintf(`,"region":"north","promised_by":%q`, f.ago(time.Minute))
	renamed = strings.Replace(members, `"`+field, `"new_`+field, 1)
	since := 8*time.Hour + f.now.Sub(f.now.Truncate(time.Hour)) // the count covers whole hours
	usual := orders("usual", 3*24*9, 3*oneDay+since, since+time.Minute, members)
	for _, s := range usual {
		usual = append(usual, scan{s.id, "DELIVERED", s.ago - time.Minute, members})
	}
	f.sent(usual, orders("renamed", 72, since, 0, renamed))
	return renamed
}

func TestARenamedFieldWarnsUntilItIsReread(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		field, inCI   string
		view          view
		before, after string
	}{
		{"region", "source", byRegion, `[["",72]]`, `[["north",72]]`},
		{"promised_by", "", view{"promises=true", "[live,promises.overdue]"}, "[72,0]", "[72,72]"},
	} {
		t.Run(tt.field, func(t *testing.T) {
			t.Parallel()
			onSourceAndInput(t, tt.inCI, fieldsInCI, func(t *testing.T, f *feed) {
				t.Helper()
				f.renameField(tt.field)
				f.start()
				warning := f.expect(replica.Warning{Type: fieldMissing, Source: f.name, Reason: "absent", Field: tt.field, Count: 72})[0]
				f.requireView(tt.view, tt.before)

				f.startWith(fmt.Sprintf("event: {%s: [%[1]s, new_%[1]s]}", tt.field), acceptingChange)
				require.Contains(t, typesOf(f.settled().Warnings), fieldMissing, "the restart corrects no delivery")
				f.rereadAsPrinted(&warning)

				f.expect()
				f.requireView(tt.view, tt.after)
			})
		})
	}
}

func TestAMissingFieldWarnsEverywhereUntilItIsAcknowledged(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", fieldsInCI, func(t *testing.T, f *feed) {
		t.Helper()
		renamed := f.renameField("region")
		f.start()
		counts := f.serve("counts", append(slices.Clone(f.serving), "--roles=counts")...)
		want := replica.Warning{Type: fieldMissing, Source: f.name, Reason: "absent", Field: "region", Count: 72}
		warning := f.expect(want)[0]
		require.NoError(t, f.replica.Kill())
		require.NoError(t, f.replica.WipeDisk())
		f.start()
		f.expect(want)
		f.awaitWarnings(counts, want)

		f.acknowledgeAsPrinted(&warning)
		f.expect()
		f.sent(orders("further", 40, 0, 0, renamed))

		f.expect()
		f.awaitWarnings(counts)
		f.requireView(byRegion, `[["",112]]`)
	})
}

// The 72 stay in the wrong region when the producer sends the field again.
func TestAMissingFieldStillWarnsAfterTheProducerIsRepaired(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", fieldsInCI, func(t *testing.T, f *feed) {
		t.Helper()
		f.now = f.now.Add(-3 * time.Hour)
		f.renameField("region")
		f.now = f.now.Add(3 * time.Hour)
		f.sent(orders("repaired", 90, 3*time.Hour, 0, fmt.Sprintf(`,"region":"north","promised_by":%q`, f.ago(0))))
		f.start()

		warning := f.expect(replica.Warning{Type: fieldMissing, Source: f.name, Reason: "absent", Field: "region"})[0]

		require.InDelta(t, 72, warning.Count, 9, "an hour may have both kinds")
	})
}

// The profile has no zone, and a producer writes local times. That is noticed without any past.
func TestTimesWithoutAZoneWarn(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "input", fieldsInCI, func(t *testing.T, f *feed) {
		t.Helper()
		yesterday, tomorrow := f.now.Add(-oneDay).Format(withoutZone), f.now.Add(oneDay).Format(withoutZone)
		f.sent(
			orders("zoned", 4, time.Hour, 0, fmt.Sprintf(`,"promised_by":"%sZ"`, yesterday)),
			orders("local", 12, time.Hour, 0, fmt.Sprintf(`,"promised_by":%q`, yesterday)),
			orders("scheduled", 6, 5*time.Hour, 5*time.Hour, fmt.Sprintf(`,"starts_at":%q`, tomorrow)),
		)
		f.start()
		overdueAndStuck := view{"promises=true&stuck=true", "[live,promises.overdue,stuck_total,as_of.rejected_events]"}

		warnings := f.expect(
			replica.Warning{Type: fieldMissing, Source: f.name, Reason: "unreadable", Field: "promised_by", Count: 12},
			replica.Warning{Type: fieldMissing, Source: f.name, Reason: "unreadable", Field: "starts_at", Count: 6},
		)
		f.requireView(overdueAndStuck, "[22,4,6,0]")
		for _, w := range warnings {
			require.Contains(t, w.Detail, "zone")
		}

		f.startWith("event: {zone: UTC}", acceptingChange)
		f.rereadAsPrinted(&warnings[0])
		f.expect()
		f.requireView(overdueAndStuck, "[22,16,0,0]")
	})
}

func TestUnreadablePromisesWarnFromTheThresholdOfRejectedEvents(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", fieldsInCI, func(t *testing.T, f *feed) {
		t.Helper()
		local := fmt.Sprintf(`,"promised_by":%q`, f.now.Add(-oneDay).Format(withoutZone))
		f.sent(orders("zoned", 20, 0, 0, fmt.Sprintf(`,"promised_by":%q`, f.ago(-oneDay))), orders("first", 2, 0, 0, local))
		f.start()
		f.expect() // fewer than three

		f.sent(orders("local", 198, 0, 0, local))
		warning := f.expect(replica.Warning{Type: fieldMissing, Source: f.name, Reason: "unreadable", Field: "promised_by", Count: 200})[0]
		promises := view{"promises=true", "[live,promises.with_promise,promises.overdue]"}
		f.requireView(promises, "[220,20,0]")

		f.startWith("event: {zone: UTC}", acceptingChange)
		f.rereadAsPrinted(&warning)
		f.expect()
		f.requireView(promises, "[220,220,200]")
	})
}

// Among 1,000 live parcels, the producer ends 12 a day with a new status: far less than 5%.
func TestAFewDeliveriesWithANewStatusWarn(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", "TestTenDeliveriesWithOneUnknownStatusForAnHourWarn", func(t *testing.T, f *feed) {
		t.Helper()
		const status = "LEFT_WITH_NEIGHBOR"
		left := orders("left", 36, 3*oneDay, 0, "")
		for i := range left {
			left[i].status = status
		}
		fresh := scan{"fresh", status, time.Minute, ""}
		f.sent(orders("P", 1000, 3*oneDay, 0, ""), left[:9], []scan{fresh})
		f.start()
		counts := f.serve("counts", append(slices.Clone(f.serving), "--roles=counts")...)
		f.expect() // the tenth has not had it for an hour

		want := replica.Warning{Type: "unknown_statuses", Statuses: []string{status}}
		f.replay(left[9:10])
		f.expect(want)
		f.replay(left[10:])
		f.awaitWarnings(counts, want)
		f.requireView(view{"", "[live,counts.UNKNOWN]"}, "[1037,37]")

		require.NoError(t, f.replica.Kill())
		require.NoError(t, f.replica.WipeDisk())
		f.start()
		f.expect(want)

		f.startWith("aliases: {"+status+": DELIVERED}", acceptingChange)
		f.mustRun(f.prescribed())
		f.expect()
		f.requireView(view{"", "[live,counts.UNKNOWN]"}, "[1000,0]")
	})
}

func TestARejectedListCountsAsItsEvents(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", "TestARejectedListCountsAsItsEventsAndIsSettledAsAWhole", func(t *testing.T, f *feed) {
		t.Helper()
		ids := make([]string, 10_001)
		for i := range ids {
			ids[i] = fmt.Sprint("L", i)
		}
		list, err := json.Marshal(ids)
		require.NoError(t, err)
		records := f.recordsOf(f.written, append(orders("P", 500, 0, 0, ""), scan{"L0", "CREATED", 0, ""}))
		records[500].Value = bytes.Replace(records[500].Value, []byte(`"L0"`), list, 1)
		f.produce(records...)
		f.startWith(idFromParcel)

		f.requireView(view{"", `[live,as_of.rejected_events,warnings.#.type,warnings.#.count]`}, `[500,10001,["events_refused"],[10001]]`)
		require.EqualValues(t, 1, sum(f.deadLetters()))

		// Any record with the ticket of the dead letter settles all its events.
		listed := f.run([]string{"dead-letters", "list"}, "--output=json")
		edited := strings.Replace(listed.Stdout, strings.ReplaceAll(string(list), `"`, `\"`), `\"L0\"`, 1)
		require.NotEqual(t, listed.Stdout, edited)
		file := filepath.Join(f.dir, "edited.jsonl")
		require.NoError(t, os.WriteFile(file, []byte(edited), 0o600))
		f.mustRun([]string{"dead-letters", "replay"}, "--from="+file)
		f.expect()
		f.requireView(view{"", "[live,as_of.rejected_events]"}, "[501,0]")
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
			onSourceAndInput(t, "", "TestRejectedEventsOfAFeedWithStartTimesStayWhileAnOrderCouldBeLive", func(t *testing.T, f *feed) {
				t.Helper()
				traffic := roundTheClock("P", 11*oneDay)
				f.sent(between(traffic, 11*oneDay, 10*oneDay))
				members := ""
				if tt.starts != "" {
					members = fmt.Sprintf(`,"starts_at":%q`, f.ago(-5*oneDay))
				}
				scheduled := f.recordsOf(f.written, orders("scheduled", 7, 10*oneDay, 10*oneDay, members))
				for i := range scheduled {
					scheduled[i].Value = bytes.Replace(scheduled[i].Value, []byte(`"status"`), []byte(`"phase"`), 1)
				}
				f.produce(scheduled...)
				f.startWith(fmt.Sprintf(mapping, "status", tt.starts))
				require.EqualValues(t, 7, f.settled().AsOf.RejectedEvents)

				f.sent(between(traffic, 10*oneDay-time.Second, 0))
				if tt.rejected == 0 {
					f.expect()
					f.requireView(view{"", "[live,as_of.rejected_events]"}, "[25,0]")
					return
				}
				warning := f.expect(replica.Warning{Type: "events_refused", Source: f.name, Reason: "missing_field", Count: 7})[0]
				f.requireView(view{"", "[live,as_of.rejected_events]"}, "[25,7]")

				f.startWith(fmt.Sprintf(mapping, "[status, phase]", tt.starts), acceptingChange)
				f.rereadAsPrinted(&warning)
				f.expect()
				f.requireView(view{"", "[live,as_of.rejected_events]"}, "[32,0]")
			})
		})
	}
}

// An event that is 70 hours ahead is accepted, and expires nine recent closings and six live deliveries.
func TestAnAcceptedFutureEventWarns(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", "TestAnEventThatALongMaxFutureAdmitsMovesStreamTimeWithAWarning", func(t *testing.T, f *feed) {
		t.Helper()
		closed := orders("closed", 9, 10*time.Hour, 10*time.Hour, "")
		for i := range closed {
			closed[i].status = "DELIVERED"
		}
		f.sent(orders("silent", 6, 5*oneDay, 5*oneDay, ""), closed)
		f.replay([]scan{{"soon", "CREATED", -50 * time.Minute, ""}})
		f.start("--max-future=72h", "--allowed-lateness=74h")
		f.expect() // less than an hour ahead
		f.requireView(liveAndClosed, "[7,9]")

		f.replay([]scan{{"ahead", "CREATED", -70 * time.Hour, ""}})

		warning := f.expect(replica.Warning{Type: "stream_time_ahead", Reason: "future_event"})[0]
		require.Contains(t, warning.Detail, "ahead")
	})
}
