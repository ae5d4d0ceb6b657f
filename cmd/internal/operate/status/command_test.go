package status_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

func TestStatusLeadsFromAnEmptyBrokerToCounts(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d := newDeployment(t, kafkatest.StartBroker(t), "my-events")
	d.createSource()

	require.Zero(t, d.runAsPrinted(d.await("topics_missing").Problems[0].Command).Code)
	stop := d.serveAsPrinted(d.await("no_processor", "nothing_counted").Problems[0].Command)
	checked := d.runAsPrinted(d.await("nothing_counted").Problems[0].Command)
	require.Contains(t, checked.Stdout+checked.Stderr, "no records")

	clitest.SendTo(t, d.broker, d.source, twoLive()...)
	d.awaitLive(2)
	require.Equal(t, strings.Join(example(t, "troubleshooting/begin-with-status.md", "well")[1:], "\n")+"\n", strings.Replace(d.invoke("status").Stdout, "my-events-0", "one", 1))

	require.Zero(t, stop().Code)
	clitest.SendTo(t, d.broker, d.source, clitest.Event("D-4", "CREATED", 0))
	d.awaitLive(2, "no_processor")
	got := d.invoke("status")
	require.Contains(t, got.Stdout, "my-events: lag 1,")
	require.Contains(t, got.Stdout, "problem: no processor is running, so the counts stand still: if replicas are running, their /readyz names the cause, such as a full disk; otherwise start a replica\n    run: deliverystat serve "+d.config()+"\n")
}

func TestStatusExitsLikeTheOtherCommands(t *testing.T) {
	t.Parallel()
	require.Equal(t, 2, clitest.Invoke(t, "status").Code)
	require.Equal(t, 3, clitest.Invoke(t, "status", "--kafka-brokers="+clitest.FreeAddress(t), "--api-token-file=only-in-the-pod").Code)
}

func TestAMisconfiguredTopicLeadsToItsRepair(t *testing.T) {
	t.Parallel()
	d := newDeployment(t, kafkatest.StartBroker(t), "my-events")
	d.createSource()
	kafkatest.MakeTopic(t, d.broker, "count-per-status-table", 1, map[string]string{"cleanup.policy": "delete"})
	d.runAsPrinted(d.await("topics_missing", "topic_misconfigured").Problems[0].Command)

	got := d.runAsPrinted(d.await("topic_misconfigured", "no_processor", "nothing_counted").Problems[0].Command)

	require.Regexp(t, `kafka-configs\.sh .*count-per-status-table .*cleanup\.policy=compact`, got.Stdout)
}

func TestProcessorsThatDoNotAdvanceAreAProblem(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, stop := install(t, twoLive())
	d.awaitLive(2)
	stop()
	// Kafka keeps a stopped replica in its groups, so the processor seems to hang.
	_, stop = clitest.Background(t, "serve", d.config(), "--session-timeout=2m")
	clitest.AwaitReady(t, d.admin)
	d.await()
	stop()
	clitest.SendTo(t, d.broker, d.source, clitest.Event("D-4", "CREATED", 0))

	found := d.await("behind").Problems[0]

	require.Contains(t, found.Detail, "topic my-events has 1 unprocessed record, and the processors do not advance")
	d.serve()
	code, _ := clitest.Get(t, strings.TrimPrefix(found.Command, "curl "))
	require.Equal(t, http.StatusOK, code)
	d.awaitLive(3)
}

func TestASourceThatIsMissingOrNotConsumedIsAProblem(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, stop := install(t, twoLive())
	d.source = "my-events,partner"
	d.configure()
	missing := d.awaitLive(2, "source_unavailable").Problems[0]
	require.Contains(t, missing.Detail, "partner does not exist: check its spelling")
	require.Equal(t, "kafka-topics.sh --bootstrap-server "+d.broker+" --list", missing.Command)

	kafkatest.MakeTopic(t, d.broker, "partner", 1, nil)
	clitest.SendTo(t, d.broker, "partner", clitest.Event("P-1", "CREATED", 0))
	found := d.await("source_unavailable").Problems[0]
	require.Contains(t, found.Detail, "source partner has no consumer")
	stop()
	d.serveAsPrinted(found.Command)

	d.awaitLive(3)
}

func TestOtherSettingsAreAProblemAndAMissingOptionalTopicIsNone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, _ := install(t, twoLive())
	d.awaitLive(2)

	d.configure("history-topic: absent")
	require.Len(t, d.await().Notes, 1)

	d.configure("abandon-after: 2d")
	require.Contains(t, d.runAsPrinted(d.await("settings_differ").Problems[0].Command).Stdout, "--accept-new-meaning")
	command := gjson.Get(d.invoke("status", "--output=json", "--timeout=50s", "--stuck-after=1h").Stdout, "problems.0.command")
	require.Equal(t, "deliverystat topics check "+d.config(), command.String())
}

func TestEachKindOfWarningHasItsFirstStep(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	unlisted := []clitest.Record{clitest.Event("U-1", "LOST", 0), clitest.Event("U-2", "LOST", 0), clitest.Event("U-3", "LOST", 0)}
	broken := []clitest.Record{{Value: "{"}, {Value: "{"}, {Value: "{"}}
	d, stop := install(t, append(append(twoLive(), unlisted...), broken...))

	found := d.awaitLive(5, "events_refused", "unknown_statuses").Problems
	require.Contains(t, d.runAsPrinted(found[0].Command).Stdout, "my-events/0/6")
	require.Contains(t, d.runAsPrinted(found[1].Command).Stdout, "LOST")
	require.Regexp(t, `Rejected events  3 \w+ in my-events\nWarnings +events_refused, unknown_statuses\n`, d.invoke("status").Stdout)
	require.Zero(t, d.invoke("warnings", "acknowledge", "events_refused").Code)
	d.await("unknown_statuses")

	stop()
	d.configure("profile: " + clitest.ProfileWithEvent(t, "except: {status: [LOST]}"))
	d.serve()
	repaired := d.runAsPrinted(d.await("profile_changed", "unknown_statuses").Problems[0].Command)
	require.Contains(t, repaired.Stdout, "corrected 3 deliveries")
	d.awaitLive(2)
}

func TestAFeedThatHasStoppedLeadsToTheDatabase(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	var events []clitest.Record
	for ago := 3 * time.Hour; ago > 50*time.Minute; ago -= 10 * time.Second {
		events = append(events, clitest.OldEvent(fmt.Sprint("D-", int(ago.Minutes())%5), "CREATED", ago))
	}
	d, _ := install(t, events, "notify: true")

	found := d.awaitLive(5, "source_interrupted").Problems[0]

	require.Contains(t, d.invoke("status").Stdout, "Notifications    on, waiting for "+d.source)
	d.export(clitest.ExportRow("D-0", "DELIVERED", 20*time.Minute))
	got := d.runAsPrinted(found.Command)
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "D-0")
	_, acknowledge, _ := strings.Cut(found.Detail, "if the pause is expected, run ")
	require.Zero(t, d.runAsPrinted(acknowledge+" "+d.config()).Code)
	d.await()
}

func TestAnOverdueComparisonIsRecordedAsPrinted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, _ := install(t, twoLive())
	d.awaitLive(2)
	export := func() {
		d.export(clitest.ExportRow("D-1", "CREATED", 5*time.Minute), clitest.ExportRow("D-2", "PICKED_UP", 5*time.Minute))
	}
	export()
	first := d.invoke("reconcile", filepath.Join(d.dir, "export.csv"), "--as-of=now", "--record=1s")
	require.Zero(t, first.Code, first.Stderr)
	found := d.await("comparison_overdue").Problems[0]
	before := gjson.Get(d.invoke("status", "--output=json").Stdout, "comparison.compared_at").Time()

	export()
	require.Zero(t, d.runAsPrinted(found.Command).Code)

	require.True(t, gjson.Get(d.invoke("status", "--output=json").Stdout, "comparison.compared_at").Time().After(before))
	require.Regexp(t, `Database +compared \d+ s ago: no differences`, d.invoke("status").Stdout)
}

func TestDriftLeadsToVerify(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const tableTopic = "count-per-status-table"
	d, stop := install(t, twoLive())
	d.awaitLive(2)
	stop()
	row, err := table.CountsCheckpointRow(t.Context(), kafkatest.ClientOf(t, d.broker), tableTopic)
	require.NoError(t, err)
	row.Partitions[0].Audit.Rows = []model.StatusCount{{Status: "CREATED", Live: -7}}
	totals := []model.StatusCount{{Status: "CREATED", Live: 8}, {Status: "PICKED_UP", Live: -1}}
	clitest.SendTo(t, d.broker, tableTopic,
		clitest.Record{Key: codecs.TotalKey(""), Value: string(stored.AppendCounts(nil, totals))},
		clitest.Record{Key: model.CheckpointRowKey, Value: string(stored.AppendCountsCheckpointRow(nil, row))})

	found := d.await("no_processor", "count_drift").Problems[1]

	require.Equal(t, "the counts of CREATED, PICKED_UP differ from the rows", found.Detail)
	got := d.runAsPrinted(found.Command)
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "CREATED")
}

func TestMutedPagingIsNamedAndEndsAsPrinted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	junk := clitest.Record{Value: "test"}
	d, _ := install(t, append(twoLive(), junk, junk, junk), "notify: true")
	acknowledge := regexp.MustCompile(`are not safe, because .* run (deliverystat warnings acknowledge .*)`)
	var advice []string
	clitest.Eventually(t, "status names the remedy", func() (string, bool) {
		printed := d.invoke("status").Stdout
		advice = acknowledge.FindStringSubmatch(printed)
		return printed, advice != nil
	})
	require.Contains(t, d.invoke("warnings", "list").Stdout, advice[0])

	require.Regexp(t, "paging: .* are raised again as safe", d.runAsPrinted(advice[1]+" "+d.config()).Stdout)

	d.await()
	require.Equal(t, "[]", gjson.Get(d.invoke("status", "--output=json").Stdout, "notifications.doubts").Raw)
}

func TestAnAcknowledgmentDoesNotHideTheDeliveriesThatWereNotPaged(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, _ := install(t, twoLive(), "notify: true", "notify-delay: 1s", "stuck-after: CREATED=1h,PICKED_UP=1h,ASSIGNED=4s")
	clitest.SendTo(t, d.broker, d.source, clitest.Event("D-1", "CREATED", 0)) // or the wait for the feed would be a note
	d.awaitReport(func(r report) bool { return len(r.Notes) == 0 })           // the writer has begun
	began := time.Now()
	row := clitest.ExportRow("D-4", "ASSIGNED", 0)
	junk := slices.Repeat([]clitest.Record{{Value: "test"}}, 12)
	clitest.SendTo(t, d.broker, d.source, append([]clitest.Record{clitest.Event("D-4", "ASSIGNED", 0)}, junk...)...)
	awaitInDoubt := func(want string) {
		clitest.Eventually(t, want+" notifications are in doubt", func() (string, bool) {
			clitest.SendTo(t, d.broker, d.source, clitest.Event("D-1", "CREATED", 0)) // notifications wait for a quiet feed
			printed := d.invoke("status", "--output=json").Stdout
			return printed, gjson.Get(printed, "notifications.in_doubt").Raw == want
		})
	}
	awaitInDoubt("1")
	written := gjson.Get(d.invoke("status", "--output=json").Stdout, "notifications.last_written_at").Time()
	require.WithinRange(t, written, began, time.Now(), "a transaction marker follows the notification")
	require.Zero(t, d.invoke("warnings", "acknowledge", "events_refused").Code)

	found := d.await("notifications_unsafe").Problems[0]

	d.export(row, clitest.ExportRow("D-1", "CREATED", 5*time.Minute), clitest.ExportRow("D-2", "PICKED_UP", 5*time.Minute))
	_, record, _ := strings.Cut(found.Detail, "or run ")
	for _, command := range []string{found.Command, record} {
		got := d.runAsPrinted(command)
		require.Zero(t, got.Code, got.Stdout+got.Stderr)
	}
	awaitInDoubt("0")
	d.await()
}

func TestStatusCountsAndNamesTheUnknownStatuses(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, _ := install(t, append(twoLive(), clitest.Event("D-4", "AT_HUB", time.Minute)))

	clitest.Eventually(t, "status has the figure", func() (string, bool) {
		got := clitest.Columns(d.invoke("status").Stdout)
		return got, strings.Contains(got, "\nLive deliveries|3, of which 1 UNKNOWN (\"AT_HUB\")\n")
	})
	require.JSONEq(t, `["AT_HUB"]`, d.statusMember("unknown_statuses").Raw)
	require.JSONEq(t, `[]`, d.statusMember("warnings").Raw)
}
