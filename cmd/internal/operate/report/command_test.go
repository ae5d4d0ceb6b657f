package report_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// with adds members to an event.
func with(e clitest.Record, members string) clitest.Record {
	e.Value = strings.TrimSuffix(e.Value, "}") + "," + members + "}"
	return e
}

func promise(ago time.Duration) string {
	return fmt.Sprintf(`"promised_by":%q`, time.Now().Add(-ago).UTC().Format(time.RFC3339))
}

func profileFlag(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "acme.yaml")
	clitest.WriteFile(t, path, "name: acme\nextends: built-in\ndimension_labels: {service: {en: Carrier}}\nattributes: {courier: rider}\n")
	return "--profile=" + path
}

// served has six deliveries that closed an hour ago, and one that is live again after a failed attempt.
func served(t *testing.T) *clitest.Served {
	t.Helper()
	const hour = time.Hour
	created := func(id, members string) clitest.Record { return with(clitest.Event(id, "CREATED", 5*hour), members) }
	vans := func(courier string) string {
		return fmt.Sprintf(`"service":"vans","rider":%q,`, courier)
	}
	broker := kafkatest.StartBroker(t, kfake.SeedTopics(1, "orders"))
	s := clitest.ServeAt(t, broker, "2", "--sources=orders", profileFlag(t))
	clitest.SendTo(t, s.Address, "orders",
		created("punctual", vans("=Kim()")+promise(0)), clitest.Event("punctual", "DELIVERED", hour),
		created("rebooked", vans("007")+promise(3*hour)), with(clitest.Event("rebooked", "PICKED_UP", 4*hour), promise(0)),
		clitest.Event("rebooked", "DELIVERED", hour),
		created("twice", vans("007")+promise(3*hour)), clitest.Event("twice", "FAILED", 4*hour),
		clitest.Event("twice", "DELIVERING", 2*hour), clitest.Event("twice", "DELIVERED", hour),
		created("again", vans("007")+promise(0)), clitest.Event("again", "FAILED", 2*hour), clitest.Event("again", "DELIVERING", hour),
		created("unpromised", `"service":"car\u202erier"`), clitest.Event("unpromised", "DELIVERED", hour),
		created("sent back", `"service":"car\u202erier"`), clitest.Event("sent back", "RETURNING", 3*hour), clitest.Event("sent back", "DELIVERED", hour),
		clitest.Event("cancelled", "CANCELLED", hour))
	s.Await(t, `"live":1,"closed":{"DELIVERED":5,"CANCELLED":1`)
	return s
}

func run(t *testing.T, s *clitest.Served, flags ...string) clitest.Outcome {
	t.Helper()
	return clitest.Invoke(t, append([]string{"report", s.Broker, "--since=1d"}, flags...)...)
}

func TestTheReportAsATableAsJSONAndAsCSV(t *testing.T) {
	t.Parallel()
	s := served(t)

	text := run(t, s, "--by=service")
	require.Zero(t, text.Code, text.Stderr)
	require.Regexp(t, `^From .* \(UTC\), 6 deliveries closed\. 33\.3% arrived on time\.\nThe counts are current\.`, text.Stdout)
	require.Contains(t, text.Stdout, `
SERVICE        DELIVERIES  ARRIVED  ON TIME  BY LATEST PROMISE  PROMISED  FIRST ATTEMPT  DELIVERED  CANCELLED
vans                    3        3    33.3%              66.7%    100.0%          66.7%          3          0
car\u202erier           2        1        -                  -      0.0%         100.0%          2          0
(none)                  1        0        -                  -         -              -          0          1
(all)                   6        4    33.3%              66.7%     75.0%          75.0%          5          1

Failed attempts: FAILED. Delayed events can still change these figures.
`)

	object := gjson.Parse(run(t, s, "--by=attr.courier", "--where=service=vans", "-o", "json").Stdout)
	require.JSONEq(t, `{"attr.courier":"007","deliveries":2,"closed":{"DELIVERED":2,"CANCELLED":0,"RETURNED":0,"FAILED":0,"ABANDONED":0},
		"arrived":2,"on_time":0,"late":2,"on_time_by_latest":1,"attempted":2,"first_attempt":1}`, object.Get("groups.0").Raw)
	require.Equal(t, `[3,2,["FAILED"],false]`, object.Get("[total.deliveries,groups.#,failed_attempts,as_of.stale]").Raw)
	require.Equal(t, 24*time.Hour, object.Get("to").Time().Sub(object.Get("from").Time()))

	csv := run(t, s, "--by=attr.courier", "--output=csv")
	require.Equal(t, "\ufeff"+`attr.courier,deliveries,arrived,on_time,late,on_time_by_latest,attempted,first_attempt,DELIVERED,CANCELLED,RETURNED,FAILED,ABANDONED
,3,1,0,0,0,1,1,2,1,0,0,0
"=""007""",2,2,0,2,1,2,1,2,0,0,0,0
'=Kim(),1,1,1,0,1,1,1,1,0,0,0,0
`, csv.Stdout)
	require.Contains(t, csv.Stderr, "6 deliveries closed")
	require.Contains(t, csv.Stderr, "\nwarning before_data: the period begins before the deployment's first summary")
}

func TestTheFlagsSelectDeliveries(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := served(t)
	for _, c := range []struct{ flags, path, want string }{
		{"--by=carrier", "groups.0.[service,deliveries]", `["vans",3]`},
		{"--where=Carrier=vans --where=attr.courier=007", "total.deliveries", "2"},
		{"--where=service=", "total.[deliveries,closed.CANCELLED]", "[1,1]"},
		{"--where=service=Vans", "notes", `["the case of a value matters, and --by=service without --where lists the values"]`},
		{"--until=2h", "total.deliveries", "0"},
		{"--until=9999-12-30", "notes", `["the period has not ended"]`},
		{"--failed=picked_up,RETURNING", "[failed_attempts,total.attempted,total.first_attempt]", `[["PICKED_UP","RETURNING"],5,3]`},
	} {
		got := run(t, s, append(strings.Fields(c.flags), profileFlag(t), "-o", "json")...)

		require.Equal(t, c.want, gjson.Get(got.Stdout, c.path).Raw, "%s: %s", c.flags, got.Stderr)
	}
	for flag, want := range map[string]string{
		"--by=attr.rider":      "attr.rider is unknown: the profile and the summaries have the attributes courier",
		"--where=attr.rider=x": "attr.rider is unknown",
		"--failed=NOT_THERE":   `--failed: "NOT_THERE" is no status`,
	} {
		got := run(t, s, flag)

		require.Equal(t, 2, got.Code, flag)
		require.Contains(t, got.Stderr, want)
	}
}

func TestDaysBeginInTheTimeZone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := served(t)
	for i, closed := range []string{"2026-10-31T14:59:59Z", "2026-10-31T15:00:00Z", "2026-11-02T15:00:00Z", "2026-11-03T14:00:00Z", "2026-11-30T15:00:00Z"} {
		summary := fmt.Sprintf(`{"delivery_id":"old-%d","outcome":"CANCELLED","opened_at":%q,"closed_at":%[2]q}`, i, closed)
		clitest.SendTo(t, s.Address, "delivery-summaries", clitest.Record{Key: fmt.Sprint("old-", i), Value: summary})
	}
	clitest.SendTo(t, s.Address, "delivery-summaries", clitest.Record{Key: "foreign", Value: "{"})
	require.Zero(t, s.Stop().Code)

	got := gjson.Parse(clitest.Invoke(t, "report", s.Broker, "--month=2026-11", "--time-zone=Asia/Seoul", "--by=day", "-o", "json").Stdout)

	require.Equal(t, `["2026-10-31T15:00:00Z","2026-11-30T15:00:00Z"]`, got.Get("[from,to]").Raw)
	require.Equal(t, `[["2026-11-01",1],["2026-11-03",2]]`, got.Get("groups.#.[day,deliveries]").Raw)
	require.Contains(t, got.Get(`warnings.#(type=="before_data").detail`).Str, "the oldest closing is at 2026-10-31T14:59:59Z")
	require.Equal(t, `["left out, because they are not summaries: 1 record"]`, got.Get("notes").Raw)
}

func TestAPeriodAfterTheFirstSummaryHasNoWarningButShowsTheLag(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := served(t)
	since := "--since=" + time.Now().Format(time.RFC3339Nano)
	require.Zero(t, s.Stop().Code)
	require.Equal(t, "[]", gjson.Get(clitest.Invoke(t, "report", s.Broker, since, "-o", "json").Stdout, "warnings").Raw)

	clitest.Send(t, s.Address, clitest.OldEvent("unread", "DELIVERED", 10*time.Minute))

	doubts := run(t, s, "--output=csv").Stderr
	require.Contains(t, doubts, "\nThe counts are stale: a record from 10 min ago is not counted yet.")
	require.Contains(t, doubts, "\n    run: deliverystat status "+s.Broker+"\n")
}

func TestWrongFlagsAreRefusedBeforeKafkaIsAsked(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"--month=December":                       "want a month such as 2026-12",
		"--month=9999-01":                        "9999-01 has not begun",
		"--month=2026-12 --since=7d":             "want either this flag, or --since and --until",
		"--until=2026-12-01":                     "needs --since",
		"--since=yesterday":                      "want a day such as 2026-12-01",
		"--since=9999-01-01":                     "want a time in the past",
		"--since=2026-12-02 --until=2026-12-01":  "want a time after --since",
		"--by=courier":                           `"courier" is no dimension: want store_id, region, service, or an attribute such as attr.courier`,
		"--by=order_id":                          `"order_id" is no dimension`,
		"--by=attr.Courier":                      `"attr.Courier" is no attribute`,
		"--where=":                               "want DIMENSION=VALUE",
		"--where=day=2026-12-01":                 `"day" is no dimension`,
		"--where=region=jeju --where=region=ulm": "region is given twice",
	} {
		got := clitest.Invoke(t, append([]string{"report", "--kafka-brokers=" + clitest.FreeAddress(t)}, strings.Fields(flags)...)...)

		require.Equal(t, 2, got.Code, flags)
		require.Contains(t, got.Stderr, want)
	}
}

func TestADeploymentThatHasNeverRunHasNoReport(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Equal(t, 2, clitest.Invoke(t, "report", broker).Code, "the topics are missing")
	require.Zero(t, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1", "--partitions=1").Code)

	got := clitest.Invoke(t, "report", broker)

	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stderr, "nothing has been counted yet")
}

// summaryAt is the summary of a delivery that has closed at a time, and was written then.
func summaryAt(id string, at time.Time) clitest.Record {
	value := fmt.Sprintf(`{"delivery_id":%q,"outcome":"DELIVERED","opened_at":%q,"closed_at":%[2]q}`, id, at.Format(time.RFC3339))
	return clitest.Record{Key: id, Value: value, Ago: time.Since(at)}
}

// withSummaries returns a stopped deployment of one partition, which has only these summaries.
func withSummaries(t *testing.T, summaries ...clitest.Record) *clitest.Served {
	t.Helper()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("live", "CREATED", time.Minute))
	s.Await(t, `"live":1,`)
	require.Zero(t, s.Stop().Code)
	clitest.SendTo(t, s.Address, "delivery-summaries", summaries...)
	return s
}

func TestTheRefusalNamesTheFirstDayThatKafkaHasInFull(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	noon := time.Now().UTC().Truncate(clitest.Day).Add(12 * time.Hour)
	since := func(daysAgo int) string { return "--since=" + noon.AddDate(0, 0, -daysAgo).Format(time.DateOnly) }
	s := withSummaries(t, summaryAt("deleted", noon.AddDate(0, 0, -20)), summaryAt("oldest", noon.AddDate(0, 0, -10)), summaryAt("newest", noon.AddDate(0, 0, -5)))
	s.Administer(t, func(admin sarama.ClusterAdmin) error {
		return admin.DeleteRecords("delivery-summaries", map[int32]int64{0: 1})
	})

	refused := clitest.Invoke(t, "report", s.Broker, since(10))
	advised := clitest.Invoke(t, "report", s.Broker, since(9), "-o", "json")

	require.Equal(t, 2, refused.Code, refused.Stdout)
	require.Contains(t, refused.Stderr, "the earliest possible date is "+since(9)+";")
	require.Equal(t, "[1,[]]", gjson.Get(advised.Stdout, "[total.deliveries,warnings]").Raw, advised.Stderr)
}

func TestTheRefusalNamesNoDayInTheFuture(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := withSummaries(t, summaryAt("deleted", time.Now().AddDate(0, 0, -20)))
	s.Administer(t, func(admin sarama.ClusterAdmin) error {
		return admin.DeleteRecords("delivery-summaries", map[int32]int64{0: 1})
	})

	refused := clitest.Invoke(t, "report", s.Broker, "--since=30d")

	require.Equal(t, 2, refused.Code, refused.Stdout)
	require.Contains(t, refused.Stderr, "has none from before today; query the archive")
	require.NotContains(t, refused.Stderr, "--since")
}

func TestALaterSummaryCancelsAClosingOfThePeriod(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	closed := time.Now().UTC().Add(-10 * clitest.Day)
	reopened := summaryAt("again", closed)
	reopened.Value, reopened.Ago = `{"delivery_id":"again","outcome":"REOPENED"}`, clitest.Day
	s := withSummaries(t, summaryAt("again", closed), summaryAt("once", closed), reopened)

	got := clitest.Invoke(t, "report", s.Broker, "--since=11d", "--until=9d", "-o", "json")

	require.Equal(t, "1", gjson.Get(got.Stdout, "total.deliveries").Raw, got.Stderr)
}

func TestEachDayOfAMonthHasARowAndBecomesADate(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	var summaries []clitest.Record
	for day := 1; day <= 31; day++ {
		summaries = append(summaries, summaryAt(fmt.Sprint(day), time.Date(2026, time.July, day, 12, 0, 0, 0, time.UTC)))
		summaries[day-1].Ago = 0 // within the retention
	}
	flags := []string{"report", withSummaries(t, summaries...).Broker, "--month=2026-07", "--by=day"}

	text := clitest.InvokeInTerminal(t, nil, flags...)
	csv := clitest.Invoke(t, append(flags, "--output=csv")...)

	require.Len(t, regexp.MustCompile(`(?m)^2026-07-\d\d +1 `).FindAllString(text.Stdout, -1), 31, text.Stdout)
	require.Contains(t, csv.Stdout, "\n2026-07-31,1,1,0,0,0,1,1,1,0,0,0,0\n")
}

func TestAPartitionWithThousandsOfSummariesCountsEachOnceAndInOrder(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	closed := time.Now().UTC().Add(-10 * clitest.Day)
	var summaries []clitest.Record
	for i := range 4000 {
		summary := summaryAt(fmt.Sprint("D-", i), closed)
		summaries = append(summaries, summary)
		if i%4 == 0 {
			summary.Value = fmt.Sprintf(`{"delivery_id":"D-%d","outcome":"REOPENED"}`, i)
			summaries = append(summaries, summary)
		}
	}
	s := withSummaries(t, summaries...)

	got := clitest.Invoke(t, "report", s.Broker, "--since=11d", "--until=9d", "-o", "json")

	require.Equal(t, "3000", gjson.Get(got.Stdout, "total.deliveries").Raw, got.Stderr)
}
