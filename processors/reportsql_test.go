//go:build e2e

package processors_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka/kafkatest"
	"deliverystat/operations/archive"
)

const (
	summariesTopic = "delivery-summaries"
	reportQuery    = `SELECT concat_ws(' ', delivery_id, outcome, epoch_us(opened_at), epoch_us(closed_at),
  coalesce(epoch_us(first_promised_by), 0), coalesce(epoch_us(promised_by), 0), 'region=' || coalesce(region, ''), 'service=' || coalesce(service, ''),
  coalesce(epoch_us(arrived_at), 0))
FROM deliveries('2026-11-01', '2027-12-31', books := '2027-12-31');`
)

// The property of the report applies the manual's rule in Go. Here, DuckDB applies the manual's SQL to the archive.
func TestTheSQLOfTheManualGivesTheClosedDeliveriesOfTheUnboundedModel(t *testing.T) {
	var summaries []*kgo.Record
	var want []string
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
					arrivedAt := l.ArrivedAt
					if arrivedAt == 0 && l.Outcome == "DELIVERED" && l.FirstPromisedBy == 0 { // only a missing delay marks the end of a return
						arrivedAt = l.ClosedAt
					}
					want = append(want, fmt.Sprintf("%s%s %s %d %d %d %d region=%s service=%s %d", prefix, id, l.Outcome,
						l.OpenedAt/1e3, l.ClosedAt/1e3, l.FirstPromisedBy/1e3, l.PromisedBy/1e3, l.Region, l.Service, arrivedAt/1e3))
				}
			}
		}
	}
	require.Positive(t, reached["reused ID"])
	require.Positive(t, reached["REOPENED"])

	got := queryArchive(t, archiveOf(t, summaries), reportQuery)

	require.Equal(t, slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got)))
}

// archiveOf publishes summaries over some days, and returns the folder in which they are archived.
func archiveOf(t *testing.T, summaries []*kgo.Record) (folder string) {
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
	defer func() { require.NoError(t, admin.Close()) }()
	folder = t.TempDir()
	a := &archive.Archive{
		Log: &archive.Log{Client: client, Topic: summariesTopic, Patience: time.Minute},
		Now: epochStart.Add(period + 48*time.Hour), Say: func(string, ...any) {},
	}
	require.NoError(t, a.Log.Open(admin))
	a.Store, err = archive.Open(t.Context(), archive.Target{Folder: filepath.Join(folder, "archive")}, archive.S3{})
	require.NoError(t, err)
	require.NoError(t, a.Run(t.Context()))
	return folder
}

// queryArchive returns the rows of a query that uses the manual's definitions.
func queryArchive(t *testing.T, folder, query string) []string {
	t.Helper()
	definitions, err := os.ReadFile("../docs/reference/archive/definitions.sql")
	require.NoError(t, err)
	program, err := exec.CommandContext(t.Context(), "../e2e/external/duckdb/install").Output()
	require.NoError(t, err, "installing DuckDB")
	duckdb := exec.CommandContext(t.Context(), strings.TrimSpace(string(program)), "-list", "-noheader", "-bail", "-init", "/dev/null")
	duckdb.Dir, duckdb.Stdin = folder, strings.NewReader(string(definitions)+query)
	out, err := duckdb.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}
