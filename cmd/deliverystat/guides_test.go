package main

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/e2e/guide"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// Each test follows one page of docs/how-to or docs/troubleshooting; see [reader].

// loseEvents opens the deployment without the last event of two deliveries, and without any of a third.
func (a *acme) loseEvents() {
	a.t.Helper()
	a.edit = func(number int, event string) string {
		if number == 990 || (number == 417 || number == 652) && strings.Contains(event, "DELIVERED") {
			return ""
		}
		return event
	}
	a.open()
}

// renameStatusField sends 40 pickups whose field state has another name.
func (a *acme) renameStatusField() {
	a.t.Helper()
	a.edit = func(_ int, event string) string { return strings.Replace(event, `"state"`, `"phase"`, 1) }
	for number := 921; number <= 960; number++ {
		a.change("my-events", number, "PICKED_UP", time.Minute)
	}
	a.flush()
	a.current("8080", "")
}

// stopFeed opens the deployment with a busy source whose producer stopped three hours ago.
func (a *acme) stopFeed() {
	a.t.Helper()
	a.now = a.now.Add(-3 * time.Hour)
	for n := range 3 * 24 * 30 { // an event every two minutes
		a.change("my-events", 2000+n, "DELIVERED", time.Duration(n)*2*time.Minute)
	}
	a.open()
}

func TestGuideCompareWithTheDatabase(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/compare-with-the-database.md")
	a.loseEvents()
	a.follow("export-postgres", "compare", "repair", "job")
	clitest.Eventually(t, "responses have the verdict", func() (string, bool) {
		asOf := a.current("8080", "").Get("as_of")
		return asOf.Raw, asOf.Get("comparison.differences").Raw == "0"
	})
	a.requireCountsOfTheTable()
	a.finish("explain") // TestGuideCountsDiffer
}

func TestGuideFixAMapping(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/fix-a-mapping.md")
	a.write("acme.yaml", strings.Replace(acmeProfile, "destination", "depot", 1))
	a.open()
	a.follow("wrong-region", "profile", "dry-run", "restart", "reread", "check")
	a.requireCountsOfTheTable()
	a.finish()
}

// The page's steps also count the events that a renamed field has got rejected.
func TestGuideFixAMappingOfARenamedField(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/fix-a-mapping.md")
	a.open()
	a.renameStatusField()
	a.write("acme.yaml", strings.Replace(acmeProfile, "status: state", "status: [phase, state]", 1))
	a.do(acmeServe)
	require.Contains(t, a.do("deliverystat reread my-events"), "settled 40 rejected events")
	a.follow("check")
	a.requireCountsOfTheTable()
}

func TestGuideAddAStatus(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/add-a-status.md")
	a.open()
	for number := 821; number <= 850; number++ {
		a.change("my-events", number, "IN_LOCKER", 2*time.Minute)
		if number > 840 {
			a.change("my-events", number, "COLLECTED", time.Minute)
		}
	}
	a.flush()
	a.current("8080", "")
	a.follow("unknown", "profile", "preview", "restart", "reread", "check")
	a.requireCountsOfTheTable()
	a.finish()
}

func TestGuideAddASource(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/add-a-source.md")
	a.write("acme.yaml", acmeProfile+"lifecycle: [{name: CREATED}, {name: PICKED_UP}, {name: IN_LOCKER}, {name: DELIVERED, terminal: true}]\n")
	a.open()
	kafkatest.MakeTopic(t, a.broker, "partner-events", 1, nil)
	partner := strings.NewReplacer(`"parcel"`, `"tracking_no"`, `"state":"PICKED_UP"`, `"scan":"ON_BOARD"`,
		`"state":"IN_LOCKER"`, `"scan":"IN_BOX"`, `"state":"DELIVERED"`, `"scan":"HANDED_OVER"`)
	a.edit = func(_ int, event string) string { return partner.Replace(event) }
	for number := 1; number <= 20; number++ { // old scans of deliveries that have ended, and stay so
		row := a.table[number]
		a.change("partner-events", number, "PICKED_UP", 72*time.Hour+10*time.Minute)
		a.table[number] = row
	}
	for number := 1001; number <= 1050; number++ {
		a.change("partner-events", number, "PICKED_UP", 30*time.Minute)
		if number > 1020 {
			a.change("partner-events", number, "IN_LOCKER", 10*time.Minute)
		}
		if number > 1030 {
			a.change("partner-events", number, "DELIVERED", 5*time.Minute)
		}
	}
	a.flush()
	a.follow("profile", "try", "restart", "check")
	a.requireCountsOfTheTable()
	a.finish("retire-close", "retire-restart", "retire-check") // TestGuideRetireASource follows those
}

func TestGuideManagersQuestions(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/managers-questions.md")
	a.open()
	a.follow("now", "slow", "recent")
	a.finish("yesterday", "last-week", "month", "attempts", "load")
}

func TestGuideManagersQuestionsAboutThePastOnTheFirstDay(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/managers-questions.md")
	a.write("acme.yaml", acmeProfile+"attributes: {courier: rider}\n")
	a.write("table.csv", a.history())
	a.do("deliverystat topics create --partitions=2")
	a.do(acmeServe)

	a.follow("load")
	a.current("8080", "")

	a.follow("month", "attempts")
	yesterday := strings.Replace(a.example("yesterday"), "2026-12-16T14:00:00+09:00", a.now.Add(-25*time.Hour).Format(time.RFC3339), 1)
	require.Regexp(t, `AT START.*\nCREATED +7 `, a.do(yesterday))
	require.Regexp(t, `AT START +ENTERED.*\nCREATED +0 +7 `, a.do(a.example("last-week")))
}

func TestGuideAlertOnDeliveries(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/alert-on-deliveries.md")
	a.write("acme.yaml", strings.Replace(acmeProfile, "}", ", promised_by: due}", 1))
	a.open()
	a.follow("gauges")
	a.finish("rules", "waiting", "promtool") // docs/alerts_test.go
}

func TestGuideNotifyYourServices(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/notify-your-services.md")
	a.write("acme.yaml", strings.Replace(acmeProfile, "}", ", promised_by: due}", 1))
	a.open()
	a.do("export DELIVERYSTAT_NOTIFY_DELAY=0s") // spares the test a minute
	a.follow("enable", "check")
	requests := a.receivePosts("8090")
	step := guide.Session(a.example("webhook"))[0]
	webhook := startWebhook(t, a.shell(buildWebhook(t, step.Command)))
	webhook.awaitLines(24) // the stuck and the overdue deliveries, which are backdated

	a.now = time.Now().UTC().Truncate(time.Second)
	a.change("my-events", 1001, "CREATED", 30*time.Minute-5*time.Second) // stuck in five seconds
	a.flush()
	webhook.awaitLines(25)
	a.change("my-events", 1001, "PICKED_UP", 0)
	a.flush()
	webhook.await(step.Output)

	require.Len(t, requests, 2)
	raised, cleared := <-requests, <-requests
	require.True(t, guide.Shows(strings.ReplaceAll(a.example("record"), "\n ", ""), raised+"\n"), raised)
	require.Equal(t, gjson.Get(raised, "id").String(), gjson.Get(cleared, "id").String())
	require.Equal(t, "cleared", gjson.Get(cleared, "state").String())
	a.follow("check")
	a.finish("camel-run") // e2e/integrations/webhookcamel_test.go
}

func TestGuideSizeADeployment(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/size-a-deployment.md")
	a.open()
	a.follow("calculate", "check")
	a.finish("values", "roles") // docs/sizing_test.go, and e2e/service/scaling_test.go
}

// The e2e tests upgrade from released binaries. Here, the new release is the same program.
func TestGuideUpgrade(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/upgrade.md")
	a.open()
	a.follow("topics", "restart", "check")
	a.requireCountsOfTheTable()
	a.finish("upgrade") // docs/guides_test.go compares it with deploy/README.md
}

// The rebuild keeps a correction, a closing, a removal, a threshold and a calendar, without any export being applied to it.
func TestGuideRebuild(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/rebuild.md")
	a.edit = func(number int, event string) string {
		if number == 990 { // as if it were older than the topic
			return ""
		}
		return event
	}
	a.open()
	a.do("psql > export.csv && deliverystat reconcile export.csv --as-of=now --apply")
	a.do("deliverystat close D-991 --status=CANCELLED --reason=test && deliverystat remove D-992 --reason=test")
	// The closing is dated at the newest event, some minutes ago. After midnight, the present would be another day.
	var closedAt gjson.Result
	clitest.Eventually(t, "D-991 is closed", func() (string, bool) {
		_, body := a.get("8080", "/v1/deliveries/D-991")
		closedAt = gjson.Get(body, "closed_at")
		return body, closedAt.Type == gjson.String
	})
	a.table[991] = &acmeRow{"CANCELLED", closedAt.Time()}
	delete(a.table, 992)
	a.flush()
	a.do("psql > export.csv")
	a.do("deliverystat rules set stuck-after PICKED_UP=4h && deliverystat rules set working-days Mon-Fri --zone=Asia/Seoul --holidays=2027-02-08")
	_, rules := a.get("8080", "/v1/rules")
	require.Contains(t, rules, "2027-02-08")

	a.follow("fill", "compare")
	a.follow("reconcile", "switch")
	a.stop("rebuild")
	a.follow("leave")

	a.requireCountsOfTheTable()
	_, rebuilt := a.get("8080", "/v1/rules")
	require.JSONEq(t, rules, rebuilt)
	a.do("export DELIVERYSTAT_SOURCES=my-events") // as the page says for afterwards
	a.do(acmeServe)
	a.requireCountsOfTheTable()
	a.finish("rebuild") // TestTheGuideHolds
}

func TestGuideSetUpTheDesk(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/set-up-the-desk.md")
	a.open()
	a.follow("threshold", "list", "claim", "override", "close", "check")
	a.table[802] = &acmeRow{"CANCELLED", a.now}
	a.requireCountsOfTheTable()
	a.finish()
}

func TestGuideCountsDiffer(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/compare-with-the-database.md")
	a.loseEvents()
	a.follow("explain")
	a.finish("export-postgres", "compare", "repair", "job") // TestGuideCompareWithTheDatabase
}

func TestGuideBeginWithStatus(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "troubleshooting/begin-with-status.md")
	a.now = a.now.Add(-6 * time.Hour) // when the producer stopped
	a.do("export DELIVERYSTAT_STUCK_AFTER=1h")
	a.open()
	a.follow("diagnose")
	require.EqualValues(t, 200, a.current("8080", "stuck=true").Get("stuck_total").Int())
	a.renameStatusField()
	a.follow("dead-letters", "acknowledge")
	a.finish("well", "missing-topics", "other-settings") // TestStatusLeadsFromAnEmptyBrokerToCounts and TestGuideServeExits
}

func TestGuideAFeedHasStopped(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "troubleshooting/a-feed-has-stopped.md")
	a.stopFeed()
	a.follow("diagnose", "acknowledge")
	a.finish()
}

func TestGuideRetireASource(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "how-to/add-a-source.md")
	a.open()
	kafkatest.MakeTopic(t, a.broker, "partner-events", 1, nil)
	for number := 1001; number <= 1003; number++ {
		a.change("partner-events", number, "PICKED_UP", 30*time.Minute)
	}
	a.flush()
	a.do("export DELIVERYSTAT_SOURCES=my-events,partner-events")
	a.do(acmeServe)
	a.do(`printf 'D-1001\nD-1002\nD-1003\n' > ids.txt`)
	a.follow("retire-close", "retire-restart", "retire-check")
	a.finish("profile", "try", "restart", "check") // TestGuideAddASource follows those
}

// Notifications are first off for lack of their topics, and then held back by a silent source.
func TestRunbookNotificationsBehind(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "../deploy/runbooks/DeliverystatNotificationsBehind.md")
	a.stopFeed()
	a.do(acmeServe + " --notify --notify-delay=1s")
	a.do("export SOURCE=my-events")
	requireDiagnosis := func(want string) {
		clitest.Eventually(t, "the check says "+want, func() (string, bool) {
			check := a.do(strings.ReplaceAll(a.example("diagnose"), "$REPLICA", "127.0.0.1"))
			return check, strings.Contains(check, want)
		})
	}

	requireDiagnosis("topics create")
	a.follow("topics")
	requireDiagnosis("wait for topic my-events")
	a.follow("acknowledge")
	requireDiagnosis(`"ok": true`)
	clitest.Eventually(t, "all live deliveries are raised", func() (string, bool) {
		_, metrics := a.get("8081", "/metrics")
		return metrics, strings.Contains(metrics, "\n"+`deliverystat_notifications_open{kind="stuck"} 200`+"\n")
	})
	a.finish()
}

// The replica gives each request of a runbook a successful response.
func TestRunbookRequestsSucceed(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "../deploy/runbooks/README.md")
	a.do("export DELIVERYSTAT_DIMENSIONS=region,service,store_id REGION=seoul")
	a.open()
	requests := 0
	for _, book := range deployed(t, "runbooks/*.md") {
		for line := range strings.Lines(book) {
			if strings.Contains(line, "http://$REPLICA") {
				requests++
				a.do(strings.ReplaceAll(line, "$REPLICA", "127.0.0.1"))
			}
		}
	}
	require.Positive(t, requests)
}

func TestGuideServeExits(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAcme(t, "troubleshooting/begin-with-status.md")
	a.follow("missing-topics")
	a.open()
	a.stop("one")
	a.follow("other-settings")
	a.finish("well", "diagnose", "dead-letters", "acknowledge") // see TestGuideBeginWithStatus
}
