//go:build e2e

package processors_test

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/counting"
	"deliverystat/internal/timeparse"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/archive"
	monthly "deliverystat/operations/report"
)

const (
	summariesTopic = "delivery-summaries"
	reportQuery    = `SELECT concat_ws(' ', delivery_id, outcome, epoch_us(opened_at), epoch_us(closed_at),
  coalesce(epoch_us(first_promised_by), 0), coalesce(epoch_us(promised_by), 0), 'region=' || coalesce(region, ''), 'service=' || coalesce(service, ''),
  coalesce(epoch_us(arrived_at), 0))
FROM deliveries('2026-11-01', '2027-12-31', books := '2027-12-31');`
	// figuresQuery joins the manual's queries of the on-time rate, the latest promise and the first attempts.
	figuresQuery = `SELECT concat_ws(' ', 'value=' || service, deliveries, outcomes, coalesce(delivered, 0),
  coalesce(on_time_percent * promised / 100, 0)::INT, coalesce((100 - on_time_percent) * promised / 100, 0)::INT,
  coalesce(on_time_by_latest_percent * promised / 100, 0)::INT, coalesce(attempted, 0), coalesce(first_attempt_percent * attempted / 100, 0)::INT)
FROM (SELECT service, count(*) AS deliveries, histogram(outcome) AS outcomes FROM selected GROUP BY ALL)
LEFT JOIN %s USING (service) LEFT JOIN %s USING (service) LEFT JOIN %s USING (service);`
)

// simulatedSummaries returns the summaries of many scenarios, and the closed deliveries of the reference model.
func simulatedSummaries(t *testing.T) (summaries []*kgo.Record, want []string) {
	t.Helper()
	reached := paths{}
	for seed := range uint64(60) {
		sc, _ := newGenerator(seed).reportScenario().covered()
		r, prefix := playReport(t, sc, reached), fmt.Sprint(seed, "/")
		for _, f := range r.stages {
			for _, s := range f.to(f.cfg.Topics.Summaries) {
				value := bytes.Replace(s.Value, []byte(`"delivery_id":"`), []byte(`"delivery_id":"`+prefix), 1)
				summaries = append(summaries, &kgo.Record{Topic: summariesTopic, Key: []byte(prefix + s.Key), Value: value})
			}
			for id := range f.summaries() {
				for _, l := range r.expectedReport(id) {
					want = append(want, fmt.Sprintf("%s%s %s %d %d %d %d region=%s service=%s %d", prefix, id, l.Outcome,
						l.OpenedAt/1e3, l.ClosedAt/1e3, l.FirstPromisedBy/1e3, l.PromisedBy/1e3, l.Region, l.Service, l.ArrivedAt/1e3))
				}
			}
		}
	}
	require.Positive(t, reached["reused ID"])
	require.Positive(t, reached["REOPENED"])
	return summaries, want
}

// The property of the report applies the manual's rule in Go. Here, DuckDB applies the manual's SQL to the archive.
func TestTheSQLOfTheManualGivesTheClosedDeliveriesOfTheUnboundedModel(t *testing.T) {
	summaries, want := simulatedSummaries(t)
	log, folder := archiveOf(t, summaries)

	got := queryArchive(t, folder, "UTC", reportQuery)

	require.Equal(t, slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got)))
	t.Run("the command report", func(t *testing.T) { requireFiguresOfTheSQL(t, log, folder) })
	t.Run("the command report, on summaries without arrived_at", func(t *testing.T) {
		arrival := regexp.MustCompile(`"arrived_at":"[^"]*",`)
		var older []*kgo.Record
		for _, s := range summaries {
			older = append(older, &kgo.Record{Topic: s.Topic, Key: s.Key, Value: arrival.ReplaceAll(s.Value, nil)})
		}
		log, folder := archiveOf(t, older)
		requireFiguresOfTheSQL(t, log, folder)
	})
}

// requireFiguresOfTheSQL compares each figure of package report with the queries of the manual, and with the counts behind their rates.
func requireFiguresOfTheSQL(t *testing.T, log *archive.Log, folder string) {
	t.Helper()
	queries, err := os.ReadFile("../docs/reference/archive/queries.sql")
	require.NoError(t, err)
	fromManual := func(title string) string {
		_, query, found := strings.Cut(string(queries), ".print ### "+title+"\n")
		require.True(t, found, title)
		query, _, _ = strings.Cut(query, ";\n")
		return "(" + strings.ReplaceAll(query, "november", "selected") + ")"
	}
	// A rate with one decimal does not give its count back, so the queries lose their rounding.
	unrounded := "CREATE MACRO exact(rate, digits) AS rate;\n"
	figures := strings.ReplaceAll(fmt.Sprintf(figuresQuery, fromManual("on-time"), fromManual("latest-promise"), fromManual("first-attempts")), "round(100", "exact(100")

	first := epochStart.Truncate(24 * time.Hour)
	for _, c := range []struct {
		zone, column string
		by           monthly.Field
		from, days   int
	}{
		{"UTC", "service", "service", -1, 400},
		{"Asia/Seoul", "closed_at::DATE::VARCHAR", monthly.Day, 0, 4},
		{"America/Los_Angeles", "attributes['courier']", "attr.courier", -1, 3},
	} {
		zone, since, until := timeparse.Zone(c.zone), first.AddDate(0, 0, c.from), first.AddDate(0, 0, c.from+c.days)
		selected := fmt.Sprintf("CREATE VIEW selected AS SELECT * REPLACE (coalesce(%s, '') AS service) FROM deliveries('%s', '%s', books := '2027-12-31');\n",
			c.column, since.Format(time.DateOnly), until.AddDate(0, 0, -1).Format(time.DateOnly))
		settings := counting.DefaultSettings()
		query := &monthly.Query{
			Period: monthly.Period{From: model.StartOfDay(since, zone), To: model.StartOfDay(until, zone)},
			By:     c.by, Failed: monthly.FailedAttempts(settings.Lifecycle), Settings: settings,
		}

		result, err := monthly.Read(t.Context(), log, query, time.Now())

		require.NoError(t, err)
		var got []string
		for _, g := range result.Groups {
			var outcomes []string
			for _, name := range slices.Sorted(maps.Keys(g.Closed)) {
				if g.Closed[name] > 0 {
					outcomes = append(outcomes, fmt.Sprintf("%s=%d", name, g.Closed[name]))
				}
			}
			got = append(got, fmt.Sprintf("value=%s %d {%s} %d %d %d %d %d %d",
				g.Value, g.Deliveries, strings.Join(outcomes, ", "), g.Arrived, g.OnTime, g.Late, g.OnTimeByLatest, g.Attempted, g.FirstAttempt))
		}
		t.Logf("by %s: %+v", c.by, result.Total)
		require.Greater(t, len(got), 1, c.by)
		require.Positive(t, min(result.Total.OnTime, result.Total.Late, result.Total.Attempted-result.Total.FirstAttempt), c.by)
		require.ElementsMatch(t, queryArchive(t, folder, c.zone, unrounded+selected+figures), got, c.by)
	}
}

// archiveOf publishes summaries over some days, and returns their topic and the folder in which they are archived.
func archiveOf(t *testing.T, summaries []*kgo.Record) (log *archive.Log, folder string) {
	t.Helper()
	const period = 20 * 24 * time.Hour
	cluster := kafkatest.Start(t, kfake.SeedTopics(3, summariesTopic))
	for i, record := range summaries {
		record.Timestamp = epochStart.Add(period / time.Duration(len(summaries)) * time.Duration(i))
	}
	require.NoError(t, kafkatest.Connect(t, cluster).ProduceSync(t.Context(), summaries...).FirstErr())

	config := sarama.NewConfig()
	config.Version = sarama.V3_6_0_0
	config.Consumer.IsolationLevel, config.Consumer.MaxWaitTime = sarama.ReadCommitted, 10*time.Millisecond
	client, err := sarama.NewClient(cluster.ListenAddrs(), config)
	require.NoError(t, err)
	admin, err := sarama.NewClusterAdminFromClient(client)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, admin.Close()) })
	folder = t.TempDir()
	a := &archive.Archive{
		Log: &archive.Log{Client: client, Topic: summariesTopic, Patience: time.Minute},
		Now: epochStart.Add(period + 48*time.Hour), Say: func(string, ...any) {},
	}
	require.NoError(t, a.Log.Open(admin))
	a.Store, err = archive.Open(t.Context(), archive.Target{Folder: filepath.Join(folder, "archive")}, archive.S3{})
	require.NoError(t, err)
	require.NoError(t, a.Run(t.Context()))
	return a.Log, folder
}

// queryArchive returns the rows of a query that uses the manual's definitions.
func queryArchive(t *testing.T, folder, zone, query string) []string {
	t.Helper()
	definitions, err := os.ReadFile("../docs/reference/archive/definitions.sql")
	require.NoError(t, err)
	program, err := exec.CommandContext(t.Context(), "../e2e/external/duckdb/install").Output()
	require.NoError(t, err, "installing DuckDB")
	duckdb := exec.CommandContext(t.Context(), strings.TrimSpace(string(program)), "-list", "-noheader", "-bail", "-init", "/dev/null")
	duckdb.Dir, duckdb.Stdin = folder, strings.NewReader(strings.Replace(string(definitions), "'UTC'", "'"+zone+"'", 1)+query)
	out, err := duckdb.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}
