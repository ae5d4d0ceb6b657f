package reconcile_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

const onlyStuckUnproved = `^\["the stuck counts of 1 live deliveries [^"]*"\]$`

// midnightAgo returns the flag of a time zone whose day began between ago and an hour before that.
func midnightAgo(ago time.Duration) string {
	west := (time.Now().Add(-ago).UTC().Hour()+12)%24 - 12
	return fmt.Sprintf("--time-zone=Etc/GMT%+d", west)
}

func promised(r clitest.Record, at string) clitest.Record {
	r.Value = strings.TrimSuffix(r.Value, "}") + `,"promised_by":"` + at + `"}`
	return r
}

func member(t *testing.T, s *clitest.Served, query, path string) string {
	t.Helper()
	_, body := clitest.Get(t, "http://"+s.HTTP+query)
	return gjson.Get(body, path).String()
}

func awaitMember(t *testing.T, s *clitest.Served, query, path, want string) {
	t.Helper()
	clitest.Eventually(t, path+" is "+want, func() (string, bool) {
		got := member(t, s, query, path)
		return got, got == want
	})
}

func TestReconcileProvesAndRepairsTheStuckCounts(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, clitest.Event("early", "PICKED_UP", 5*time.Hour), clitest.Event("slightly-early", "PICKED_UP", 40*time.Minute),
		clitest.Event("late", "CREATED", 4*time.Hour), clitest.Event("late", "PICKED_UP", 5*time.Minute), clitest.Event("phone", "PICKED_UP", 5*time.Minute),
		clitest.Event("tracked", "DELIVERING", 3*time.Hour), clitest.Event("tracked", "DELIVERING", 2*time.Minute))
	rows := clitest.ExportRow("early", "PICKED_UP", 5*time.Minute) + clitest.ExportRow("slightly-early", "PICKED_UP", 10*time.Minute) +
		clitest.ExportRow("late", "PICKED_UP", 5*time.Hour) + clitest.ExportRow("phone", "PICKED_UP", 15*time.Minute) + clitest.ExportRow("tracked", "DELIVERING", 2*time.Minute)
	export := "delivery_id,status,status_changed_at\n" + rows
	stuck := func() string { return member(t, s, "/v1/deliveries?stuck=true&order=id", "deliveries.#.delivery_id") }
	s.AwaitCounts(t, map[string]int{"PICKED_UP": 4, "DELIVERING": 1})

	got := s.Reconcile(t, "delivery_id,status,updated_at\n"+rows, "--as-of=now")
	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "not proved by this export: the stuck counts of 5 live deliveries")

	got = s.Reconcile(t, export, "--as-of=now", "--output=json")
	require.Equal(t, map[string]string{
		"early": "other_since status_time", "slightly-early": "other_since status_time", "late": "other_since status_time",
	}, clitest.Causes(t, got))
	require.Len(t, gjson.Get(got.Stdout, "not_proved").Array(), 2, "phone and tracked")
	require.NotContains(t, clitest.Causes(t, s.Reconcile(t, export, "--as-of=now", "--output=json", "--stuck-after=2h")), "slightly-early")
	require.ElementsMatch(t, []any{"early", "slightly-early", "tracked"}, gjson.Parse(stuck()).Value())

	got = s.Reconcile(t, export, "--as-of=now", "--apply")
	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	clitest.Eventually(t, "the stuck deliveries are those of the export", func() (string, bool) { return stuck(), stuck() == `["late","tracked"]` })
	require.Contains(t, s.Reconcile(t, export, "--as-of=now", "--apply").Stdout, "0 corrected, 0 remaining")
	s.RequireVerified(t)
}

func TestReconcileProvesAndRepairsTheOnTimeCounts(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	before, after, closedAt := timeAgo(3*time.Hour), timeAgo(time.Hour), timeAgo(2*time.Hour)
	created := func(id, promise string) clitest.Record {
		return promised(clitest.Event(id, "CREATED", 4*time.Hour), promise)
	}
	delivered := func(id string) clitest.Record { return clitest.Event(id, "DELIVERED", 2*time.Hour) }
	clitest.Send(t, s.Address, created("too-generous", after), delivered("too-generous"), created("too-strict", before), promised(delivered("too-strict"), before),
		created("postponed", before), delivered("postponed"), delivered("without"), created("right", after), delivered("right"))
	export := "delivery_id,status,occurred_at,closed_at,promised_by\n"
	for id, promise := range map[string]string{"too-generous": before, "too-strict": after, "postponed": after, "without": before, "right": after} {
		export += strings.Join([]string{id, "DELIVERED", closedAt, closedAt, promise}, ",") + "\n"
	}

	got := s.Reconcile(t, export, "--as-of=now", "--output=json")
	const differs = "other_schedule event_schedule"
	require.Equal(t, map[string]string{"too-generous": differs, "too-strict": differs, "postponed": differs, "without": differs}, clitest.Causes(t, got))

	got = s.Reconcile(t, export, "--as-of=now", "--apply")
	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	for id, want := range map[string]string{"too-generous": "late", "too-strict": "on_time", "postponed": "late", "without": "late", "right": "on_time"} {
		awaitMember(t, s, "/v1/deliveries/"+id, "promise", want)
	}
	got = s.Reconcile(t, export, "--as-of=now")
	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "not proved by this export: the on-time and late counts of 2 deliveries (their promises were revised or corrected", "postponed and too-generous")
	got = s.Reconcile(t, strings.Replace(export, "promised_by", "other", 1), "--as-of=now")
	require.Contains(t, got.Stdout, "not proved by this export: the on-time and late counts of 5 deliveries (promised_by has no value)")
	s.RequireVerified(t)
}

func TestAClosingTimeIsADifferenceOnlyIfItChangesACount(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	export := "delivery_id,status,occurred_at,closed_at\n"
	for id, ago := range map[string]time.Duration{"phone": 50 * time.Minute, "in-time": 50 * time.Minute, "yesterday": 8 * time.Hour} {
		export += clitest.WithFields(clitest.ExportRow(id, "DELIVERED", ago), timeAgo(ago))
	}
	clitest.Send(t, s.Address, clitest.Event("phone", "DELIVERED", 10*time.Minute), clitest.Event("yesterday", "DELIVERED", 10*time.Minute),
		promised(clitest.Event("in-time", "DELIVERED", 10*time.Minute), timeAgo(30*time.Minute)))

	got := s.Reconcile(t, export, "--as-of=now", "--output=json", midnightAgo(5*time.Hour))

	require.Equal(t, map[string]string{"in-time": "other_closed_at event_time", "yesterday": "other_closed_at event_time"}, clitest.Causes(t, got))
	require.Contains(t, got.Stdout, "the closing times of 1 deliveries (they differ, but not in punctuality or in their day")
}

// The phone of a courier was offline, so the database has committed its changes long after their event times.
func TestAChangeThatWasCommittedAfterTheExportIsNoDifference(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for topic, flags := range map[string][]string{"delivery-events": nil, "orders": {"--sources=orders"}} {
		broker := kafkatest.StartBroker(t)
		kafkatest.MakeTopic(t, broker, "orders", 1, nil)
		s := clitest.ServeAt(t, broker, "1", flags...)
		ghost := clitest.Event("ghost", "CREATED", time.Hour)
		clitest.SendTo(t, broker, topic, ghost, clitest.Event("offline", "PICKED_UP", time.Hour), clitest.Event("updated", "PICKED_UP", time.Hour))
		s.AwaitCounts(t, map[string]int{"CREATED": 1, "PICKED_UP": 2})
		export := "delivery_id,status,updated_at\n" + clitest.ExportRow("offline", "PICKED_UP", time.Hour) + clitest.ExportRow("updated", "PICKED_UP", time.Minute)
		asOf := time.Now()
		later := clitest.Event("traffic", "CREATED", 0)
		later.Ago = -time.Second
		clitest.SendTo(t, broker, topic, later, ghost, clitest.OldEvent("offline", "DELIVERED", 20*time.Minute),
			clitest.OldEvent("updated", "DELIVERED", 20*time.Minute), clitest.OldEvent("new", "CREATED", 20*time.Minute))

		got := s.Reconcile(t, export, append(flags, "--as-of="+asOf.Add(-11*time.Millisecond).Format(time.RFC3339Nano), "--apply", "--output=json")...)

		require.Equal(t, map[string]string{"ghost": "live_only_here missed_event"}, clitest.Causes(t, got), "a duplicate is no change")
		s.AwaitCounts(t, map[string]int{"CREATED": 3, "DELIVERED": 2})
	}
}

func TestAScanAfterTheExportDoesNotHideALostFinalStatus(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := "--profile=" + profileFile(t, "lifecycle: [{name: CREATED}, {name: DELIVERING}, {name: DELIVERED, terminal: true, final: true}]")
	s := clitest.ServeFor(t, "1", profile)
	clitest.Send(t, s.Address, clitest.OldEvent("p", "DELIVERING", 3*time.Hour), clitest.Event("p", "DELIVERING", 0))

	got := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("p", "DELIVERED", time.Hour), profile, "--as-of=1m", "--output=json")

	require.Equal(t, map[string]string{"p": "other_status missed_event"}, clitest.Causes(t, got))
}

func TestReconcileNeedsNoDeskTopicUnlessItRecords(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	export := clitest.ExportHeader + liveRows(t, s, "D-", 1)
	s.Administer(t, func(admin sarama.ClusterAdmin) error { return admin.DeleteTopic("delivery-desk") })

	require.Zero(t, s.Reconcile(t, export).Code)
	got := s.Reconcile(t, export, "--record=15m")
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "topics create")
}

func TestABacklogThatIsReadAfterTheExportHidesNoDifference(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, broker, "orders", 1, nil)
	clitest.SendTo(t, broker, "orders", clitest.OldEvent("ghost", "CREATED", 2*time.Hour), clitest.OldEvent("same", "CREATED", 2*time.Hour))
	s := clitest.ServeAt(t, broker, "1", "--sources=orders")

	got := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("same", "CREATED", 2*time.Hour), "--sources=orders", "--as-of=1h", "--output=json")

	require.Equal(t, map[string]string{"ghost": "live_only_here missed_event"}, clitest.Causes(t, got))
}

func TestReconcileShowsWhatAWrongAliasWouldHide(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	path := profileFile(t, "aliases: {handed_over: DELIVERING}")
	s := clitest.ServeFor(t, "1", "--profile="+path)
	export := "delivery_id,status,occurred_at,closed_at\n"
	for id, status := range map[string]string{"a": "handed_over", "b": "handed_over", "c": "created"} {
		clitest.Send(t, s.Address, clitest.Event(id, status, time.Hour))
		export += clitest.WithFields(clitest.ExportRow(id, status, time.Hour), map[string]string{"handed_over": timeAgo(time.Hour)}[status])
	}

	got := s.Reconcile(t, export, "--profile="+path)

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, `check them yourself: "handed_over" as DELIVERING in 2 rows`+"\n")
	require.Contains(t, got.Stdout, "note: closed_at is set in 2 rows with the live status DELIVERING")
}

func TestEachOverrideCounts(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("live", "CREATED", time.Hour))

	require.Equal(t, 2, s.Reconcile(t, "").Code)
	require.Equal(t, 2, s.Reconcile(t, "", "--apply", "--remove-missing", "--allow-mass-close").Code)
	require.Equal(t, 1, s.Reconcile(t, "", "--override=empty", "--override=zone").Code)
	require.Equal(t, 0, s.Reconcile(t, "", "--partial").Code)
	require.Equal(t, 0, s.Reconcile(t, clitest.ExportHeader, "--apply", "--remove-missing", "--allow-mass-close").Code)
}

// The two zones are six hours apart, so at any time of day at least one of them gives another result than UTC.
func TestTheTimeZoneDecidesOnWhichDayADeliveryHasClosed(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("D-1", "DELIVERED", time.Hour))
	row := clitest.WithFields(clitest.ExportRow("D-1", "DELIVERED", 5*time.Hour), timeAgo(5*time.Hour))
	export := "delivery_id,status,occurred_at,closed_at\n" + row

	twoDays := s.Reconcile(t, export, "--as-of=now", "--output=json", midnightAgo(2*time.Hour))
	oneDay := s.Reconcile(t, export, "--as-of=now", "--output=json", midnightAgo(8*time.Hour))

	require.Equal(t, map[string]string{"D-1": "other_closed_at event_time"}, clitest.Causes(t, twoDays))
	require.Zero(t, oneDay.Code, oneDay.Stdout)
}
