//go:build e2e

package databases_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// TestTheFirstDayEndsWithTheCountsOfTheDatabase runs the commands of docs/start/first-day.md as they are printed.
func TestTheFirstDayEndsWithTheCountsOfTheDatabase(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		dialect  string
		start    func(context.Context, string) (*database.Server, error)
		topicAge time.Duration // nothing is evicted within a day
	}{
		"PostgreSQL":                 {"postgres", database.PostgreSQL, 20 * time.Hour},
		"PostgreSQL after evictions": {"postgres", database.PostgreSQL, 72 * time.Hour},
		"MySQL after evictions":      {"mysql", database.MySQL, 72 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newOutbox(t, c.dialect, c.start)
			source := o.Topic("my-events")
			o.fillShop(t, source, c.topicAge)
			// The variables of o.shell override the brokers and the prefix.
			o.WriteFile("deliverystat.yaml", strings.ReplaceAll(scenario.FirstDayExamples(t, "settings", "single-broker"), "my-events", source))
			run := func(script string) replica.Result {
				result := o.shell(t, scenario.FirstDayExamples(t, "environment")+strings.ReplaceAll(script, "my-events", source), "LC_ALL=C") // as under cron
				require.Zero(t, result.ExitCode, "%s\n%.3000s%s", script, result.Stdout, result.Stderr)
				return result
			}

			run(scenario.FirstDayExamples(t, "token", "propose", "check", "topics"))
			for p := int32(0); c.topicAge > 24*time.Hour && p < harness.Partitions; p++ { // tombstones date the input back
				_, err := o.Client.Produce(t.Context(), kafka.Record{Topic: o.Events(), Partition: p, Key: []byte("start"), Timestamp: time.Now().Add(-c.topicAge)})
				require.NoError(t, err)
			}
			r := o.Serve("one", "--sources="+source, "--profile="+filepath.Join(o.Dir, "acme.yaml"), "--dimensions=region", "--stuck-after=3h")
			harness.AwaitReady(t, r)
			run("deliverystat import history.csv")
			report := run(scenario.FirstDayExamples(t, "export-"+c.dialect, "apply")).Stdout

			summary, _, _ := strings.Cut(report, "\nDELIVERY ")
			t.Log(summary)
			for _, cause := range []string{"never_seen", "missed_event", "marked_removed", "not_exported", "event_time", "event_attributes"} {
				require.Contains(t, summary, " "+cause+": ")
			}
			o.requireSelected(t, r)
			requireScheduled(t, r)
			metrics, err := r.Metrics(t.Context())
			require.NoError(t, err)
			require.Equal(t, c.topicAge > 24*time.Hour, metrics[`deliverystat_transitions_total{from="DELIVERED",to="none"}`] > 1000, "evictions")
			require.Contains(t, run(scenario.FirstDayExamples(t, "compare")).Stderr, " 0 different\n")
			run("deliverystat reread my-events --since=96h")
			o.requireSelected(t, r)
			run("deliverystat verify --from=events")
		})
	}
}

// The command adds the open deliveries to a deployment whose topic has none of them.
func TestTheShortReconcileOfFirstDay(t *testing.T) {
	t.Parallel()
	o := newOutbox(t, "postgres", database.PostgreSQL)
	o.sql(t, "INSERT INTO deliveries SELECT 'OLD-' || n, 'PICKED_UP', now() - n * interval '1 hour' FROM generate_series(1, 50) n;")
	o.CreateTopics()
	r := o.Serve("one")
	harness.AwaitReady(t, r)
	command, err := guide.Examples("../../docs/start/first-day.md", "reconcile")
	require.NoError(t, err)

	result := o.shell(t, command[0])

	require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
	o.requireCounted(t, r)
}

// fillShop writes 12 days of deliveries to the table, with times in Seoul and without a zone. The topic has the events of
// its age, less 1%, and history.csv those of two more days, without regions.
func (o *outbox) fillShop(t *testing.T, topic string, topicAge time.Duration) {
	t.Helper()
	const deliveries, day = 9000, 24 * time.Hour
	random, now, seoul := rand.New(rand.NewPCG(1, 2)), time.Now().Truncate(time.Second), time.FixedZone("KST", 9*3600)
	local := func(at time.Time) string { return at.In(seoul).Format(time.DateTime) }
	var rows []string
	var records []kafka.Record
	history := "delivery_id,status,occurred_at\n"
	for i := range deliveries {
		id, region := fmt.Sprint("D-", i), []string{"마포", "강남", "busan"}[random.IntN(3)]
		emit := func(status string, at time.Time) {
			switch age := now.Sub(at); {
			case age > topicAge+2*day:
			case age > topicAge:
				history += id + "," + status + "," + local(at) + "\n"
			case random.IntN(100) > 0:
				value := fmt.Sprintf(`{"delivery":{"id":%q,"status":%q,"region":%q},"occurred_at":%q}`, id, status, region, local(at))
				records = append(records, kafka.Record{Topic: topic, Key: fmt.Append(nil, "O-", i), Value: []byte(value), Timestamp: at})
			}
		}
		status, updated, closed := "", now, "NULL"
		at := now.Add(-time.Minute - time.Duration(random.IntN(12*86400))*time.Second)
		for _, next := range []string{"CREATED", "ASSIGNED", "PICKED_UP", []string{"DELIVERED", "DELIVERED", "DELIVERED", "CANCELLED"}[i%4]} {
			if now.Sub(at) < time.Minute || status != "" && i%25 == 0 { // a reservation
				break
			}
			status, updated = next, at
			emit(status, at)
			at = at.Add(time.Duration(5+random.IntN(40)) * time.Minute)
		}
		if status == "DELIVERED" || status == "CANCELLED" {
			closed = "'" + local(updated) + "'"
			if rated := now.Add(-time.Duration(2+random.IntN(600)) * time.Minute); i%7 == 0 && rated.After(updated) {
				if updated = rated; i%5 == 0 { // a settlement, which has an event
					emit(status, rated)
				}
			}
		}
		deleted := "NULL"
		if i%30 == 1 || i%250 == 0 {
			deleted = "'" + local(updated) + "'"
		}
		if i%150 != 2 { // else deleted for good
			rows = append(rows, fmt.Sprintf("('%s', '%s', '%s', '%s', %s, %s, NULL, NULL)", id, status, region, local(updated), closed, deleted))
		}
	}
	for i := range 13 { // older than the topic: 8 orders for tomorrow, and 5 overdue parcels
		promised, starts := local(now.Add(day+time.Hour)), "'"+local(now.Add(day))+"'"
		if i >= 8 {
			promised, starts = local(now.Add(-day)), "NULL"
		}
		rows = append(rows, fmt.Sprintf("('S-%d', 'CREATED', 'scheduled', '%s', NULL, NULL, '%s', %s)", i, local(now.Add(-6*day)), promised, starts))
	}
	timestamp, names := "timestamp", ""
	if o.dialect == "mysql" {
		timestamp, names = "datetime", "SET NAMES utf8mb4;"
	}
	o.sql(t, fmt.Sprintf("%s DROP TABLE deliveries; CREATE TABLE deliveries (delivery_id varchar(99) PRIMARY KEY, status varchar(99), region varchar(99), "+
		"updated_at %[2]s, closed_at %[2]s, deleted_at %[2]s, promised_by %[2]s, starts_at %[2]s); INSERT INTO deliveries VALUES %s;"+
		"ALTER TABLE deliveries ADD courier varchar(99);", names, timestamp, strings.Join(rows, ",\n")))
	require.NoError(t, os.WriteFile(filepath.Join(o.Dir, "history.csv"), []byte(history), 0o600))
	slices.SortFunc(records, func(a, b kafka.Record) int { return a.Timestamp.Compare(b.Timestamp) })
	require.NoError(t, o.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: 3}))
	_, err := o.Client.Produce(t.Context(), records...)
	require.NoError(t, err)
}

// requireScheduled checks the deliveries whose promise and start only the export has.
func requireScheduled(t *testing.T, r *replica.Replica) {
	t.Helper()
	harness.Eventually(t, "of 13 scheduled deliveries, only the 5 overdue ones are stuck", func() (string, bool) {
		response, err := r.Get(t.Context(), "/v1/counts?region=scheduled&promises=true&stuck=true")
		got := gjson.GetBytes(response.Body, "[live,promises.overdue,stuck_total]").Raw
		return fmt.Sprint(err, string(response.Body)), got == "[13,5,5]"
	})
}

// requireSelected compares the live deliveries, and the closings since midnight in Seoul and in New York, by region.
func (o *outbox) requireSelected(t *testing.T, r *replica.Replica) {
	t.Helper()
	seoul, names := time.FixedZone("KST", 9*3600), map[string]string{"mysql": "SET NAMES utf8mb4;"}[o.dialect]
	for _, offset := range []time.Duration{9 * time.Hour, -5 * time.Hour} {
		midnight := time.Now().Add(offset - 30*time.Minute).Truncate(24 * time.Hour).Add(-offset)
		if time.Since(midnight) > 23*time.Hour {
			continue // before the window
		}
		want := strings.Split(o.sql(t, names+"SELECT concat(region, ' ', status, ' ', count(*)) FROM deliveries WHERE deleted_at IS NULL AND "+
			"(closed_at IS NULL OR closed_at >= '"+midnight.In(seoul).Format(time.DateTime)+"') GROUP BY region, status;"), "\n")
		slices.Sort(want)
		harness.Eventually(t, fmt.Sprint("the counts are ", want), func() (string, bool) {
			response, err := r.Get(t.Context(), "/v1/counts?by=region&closed_since="+url.QueryEscape(midnight.UTC().Format(time.RFC3339)))
			var counts struct {
				Groups []struct {
					Region         string
					Counts, Closed map[string]int64
				}
			}
			if err != nil || json.Unmarshal(response.Body, &counts) != nil {
				return fmt.Sprint(err, string(response.Body)), false
			}
			var got []string
			for _, g := range counts.Groups {
				for _, byStatus := range []map[string]int64{g.Counts, g.Closed} {
					for status, n := range harness.NonZero(byStatus) {
						got = append(got, fmt.Sprint(g.Region, " ", status, " ", n))
					}
				}
			}
			slices.Sort(got)
			return fmt.Sprint(got), slices.Equal(want, got)
		})
		t.Logf("since %s: %v", midnight.UTC().Format(time.RFC3339), want)
	}
}
