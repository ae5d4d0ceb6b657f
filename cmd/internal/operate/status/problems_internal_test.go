package status

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
	"deliverystat/health/comparison"
	"deliverystat/health/healthtest"
	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
)

// offlineInspection returns an inspection with the default settings, for the checks that need no broker.
func offlineInspection(t *testing.T) *inspection {
	t.Helper()
	var grammar struct {
		Status      Command  `cmd:""`
		Reconcile   struct{} `cmd:""`
		DeadLetters struct {
			List struct{} `cmd:""`
		} `cmd:""`
	}
	parsed, err := config.Parse(&grammar, config.Invocation{Args: []string{"status"}, Env: []string{"DELIVERYSTAT_KAFKA_BROKERS=a:1"}})
	require.NoError(t, err)
	return &inspection{settings: &grammar.Status, topics: grammar.Status.Topics(), parsed: parsed, report: newReport()}
}

func TestAShrinkingBacklogIsAProblemOnlyIfTheCountsAreStale(t *testing.T) {
	stale := []problem{{
		Type: "behind", Command: "deliverystat status",
		Detail: "topic orders has 40 unprocessed records, so the counts are stale: let the processors catch up",
	}}
	stalled := []problem{{
		Type: "behind", Command: "curl http://127.0.0.1:8081/readyz",
		Detail: "topic orders has 40 unprocessed records, and the processors do not advance: check that the replicas are running and ready; " +
			"the partitions of a stopped replica move after --session-timeout",
	}}
	for _, test := range []struct {
		name           string
		firstLag       int64
		oldestUnread   time.Duration // the age of that record
		nothingCounted bool
		want           []problem
	}{
		{name: "shrinks, and is recent", firstLag: 100, oldestUnread: time.Second, want: []problem{}},
		{name: "shrinks, and is as old as --stale-after", firstLag: 100, oldestUnread: 30 * time.Second, want: []problem{}},
		{name: "shrinks, and is older", firstLag: 100, oldestUnread: 31 * time.Second, want: stale},
		{name: "shrinks before anything is counted", firstLag: 100, nothingCounted: true, want: stale},
		{name: "does not shrink", firstLag: 40, oldestUnread: time.Second, want: stalled},
	} {
		t.Run(test.name, func(t *testing.T) {
			in := offlineInspection(t)
			facts := &warnings.Facts{Counts: &model.Counts{}, Now: time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)}
			if !test.nothingCounted {
				facts.ReadUntil = func(source string) time.Time {
					require.Equal(t, "orders", source)
					return facts.Now.Add(-test.oldestUnread)
				}
			}

			in.checkBacklog(&watch{source: "orders", firstLag: test.firstLag, lag: 40}, "orders", facts)

			require.Equal(t, test.want, in.report.Problems)
		})
	}
}

func TestEachAwaitedSourceIsNamedAndAUsualWaitIsANote(t *testing.T) {
	in, now := offlineInspection(t), time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	in.report.Notifications.Enabled = true

	in.addAwaited([]warnings.SourceCompleteness{
		{Source: "hourly", Until: now.Add(-50 * time.Minute)}, {Source: "dead", Until: now.Add(-3 * time.Hour), Outage: true},
	}, now)

	require.Equal(t, "on, waiting for hourly and dead", describeNotifications(in.report.Notifications, now))
	require.Empty(t, in.report.Problems)
	require.Len(t, in.report.Notes, 1)
	require.Regexp(t, "wait for topic hourly .* 50 min ago", in.report.Notes[0].Text)
}

func TestOnlyASourceThatIsBehindIsReportedAsNotificationsPaused(t *testing.T) {
	sourceBehind := notify.Pause{Cause: notify.SourceBehind, Topic: "orders"}
	paused := []problem{{Type: "notifications_paused", Detail: sourceBehind.String(), Command: "deliverystat reconcile export.csv --as-of=now"}}
	for _, test := range []struct {
		name   string
		pauses []notify.Pause
		want   []problem
	}{
		{"no pause", nil, []problem{}},
		{"source behind", []notify.Pause{sourceBehind}, paused},
		{"backlog", []notify.Pause{{Cause: notify.Backlog, Topic: "orders"}}, []problem{}},
		{"source behind and profile changed", []notify.Pause{sourceBehind, {Cause: notify.ProfileChanged}}, paused},
	} {
		t.Run(test.name, func(t *testing.T) {
			in := offlineInspection(t)

			in.addPauses(test.pauses)

			require.Equal(t, test.want, in.report.Problems)
			causes := []string{}
			for _, pause := range test.pauses {
				causes = append(causes, string(pause.Cause))
			}
			require.Equal(t, causes, in.report.Notifications.Pauses)
		})
	}
}

func TestAWriterWithoutProgressForFiveMinutesIsAProblem(t *testing.T) {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	in := offlineInspection(t)
	in.report.Notifications.Enabled = true

	in.checkWriter(time.Time{}, now)
	in.checkWriter(now.Add(-5*time.Minute), now)
	require.Empty(t, in.report.Problems)
	require.Len(t, in.report.Notes, 1)

	in.checkWriter(now.Add(-6*time.Minute), now)
	require.Len(t, in.report.Problems, 1)
	require.Equal(t, "notifications_stalled", in.report.Problems[0].Type)
	require.Contains(t, in.report.Problems[0].Detail, "last made progress 6 min ago")
	require.Equal(t, "stalled", describeNotifications(in.report.Notifications, now))
}

func TestADoubtAboutMostDeliveriesIsAProblem(t *testing.T) {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for earlier, problems := range map[int]int{30: 0, 70: 1} {
		d := healthtest.New(t, "orders")
		d.Reject("orders", now.Add(-3*time.Hour), model.Unreadable, 3)
		d.Send("orders", now.Add(-time.Minute), 0, 5)
		d.AddLive(now.Add(-5*time.Hour), earlier)
		d.AddLive(now.Add(-time.Minute), 100-earlier)
		in := offlineInspection(t)
		in.report.Notifications.Enabled = true

		in.addDoubts(&warnings.Facts{Counts: d.Commit(now), Now: now})

		require.Len(t, in.report.Problems, problems, "%d%% precede the rejected records", earlier)
		require.Len(t, in.report.Notes, 1-problems)
		require.Equal(t, "on, not all safe because of events_refused", describeNotifications(in.report.Notifications, now))
	}
}

func TestAShortStopOfASourceIsNamed(t *testing.T) {
	stop := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	now := stop.Add(3 * time.Hour)
	d := healthtest.New(t, "orders")
	d.Steady("orders", stop.AddDate(0, 0, -3), stop.Add(-time.Minute))
	d.Steady("orders", stop.Add(15*time.Minute), now)
	d.AddLive(stop.Add(-10*time.Minute), 10)
	d.AddLive(now, 90)
	facts := &warnings.Facts{Counts: d.Commit(now), Now: now}
	in := offlineInspection(t)
	in.report.Notifications.Enabled = true

	in.addDoubts(facts)

	require.Empty(t, warnings.Of(facts))
	require.Empty(t, in.report.Problems)
	require.Equal(t, "on, not all safe because of source_gap", describeNotifications(in.report.Notifications, now))
	require.Len(t, in.report.Notes, 1)
	require.Contains(t, in.report.Notes[0].Text, "source orders")
}

func TestDifferencesOfAttributesAreShownButAreNoProblem(t *testing.T) {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	record := &comparison.Record{}
	record.ComparedAt, record.Attributes = now.Add(-3*time.Minute), &comparison.Attributes{Differences: 251, Repaired: 4}
	in := offlineInspection(t)

	in.checkComparison(&warnings.Facts{Comparison: record, Now: now})

	require.Equal(t, "compared 3 min ago: no differences; attributes differ in 251 live deliveries; attributes repaired in 4",
		describeComparison(in.report.Comparison, now))
	require.Empty(t, in.report.Problems)
}

func TestAComparisonClaimsNoMoreThanItProved(t *testing.T) {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	result := comparison.Result{ComparedAt: now.Add(-3 * time.Minute), Repaired: 2, LeftOut: 39, NotProved: []string{"stuck", "overdue"}}
	in := offlineInspection(t)

	in.checkComparison(&warnings.Facts{Comparison: &comparison.Record{Result: result}, Now: now})

	require.Equal(t, "compared 3 min ago: no differences; 2 repaired; 39 left out as forgotten, ended by hand, protected or final; not proved: stuck, overdue",
		describeComparison(in.report.Comparison, now))
	require.Equal(t, "deliverystat reconcile export.csv --as-of=now --repair", in.commandFor(&model.Warning{Type: "differs_from_database"}))
}
