package audit_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/audit"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
	"deliverystat/processors/records"
)

// logged is a record as e2e/upgrade/capture_test.go keeps it.
type logged struct {
	Key     string
	Value   []byte
	Time    time.Time
	Headers [][2]string
}

// The tables of each release still give the counts that it served, and so do the events.
// (TestWhatReleasesHaveStoredOpens, in e2e, opens the same on a real Kafka.)
func TestTablesOfReleasesGiveTheSameCounts(t *testing.T) {
	var profiles table.Profiles
	for _, name := range input.ReleasedProfiles() {
		p, ok := input.BuiltinProfile(name)
		require.True(t, ok, name)
		profiles = append(profiles, p)
	}
	releases, err := filepath.Glob("../../../e2e/testdata/released/*")
	require.NoError(t, err)
	require.NotEmpty(t, releases)
	for _, release := range releases {
		var logs []map[string][][]logged
		read(t, filepath.Join(release, "logs.json.gz"), &logs)
		var installations []struct {
			Prefix  string
			Profile string
			Stored  struct {
				HTTP struct {
					Counts struct {
						Counts, Closed map[string]int64
						ClosedSince    time.Time `json:"closed_since"`
					}
				}
			}
		}
		read(t, filepath.Join(release, "answers.json.gz"), &installations)
		for i, in := range installations {
			t.Run(filepath.Base(release)+"/"+in.Prefix, func(t *testing.T) {
				profiles := profiles
				if in.Profile != "" {
					own, err := input.ParseProfile([]byte(in.Profile))
					require.NoError(t, err)
					profiles = table.Profiles{own}
				}
				table := audit.NewCountsTable()
				for _, r := range logs[i]["count-per-status-table"][0] {
					require.NoError(t, table.Apply(r.Key, r.Value))
				}
				require.NoError(t, table.Complete())
				published, err := table.Counts()
				require.NoError(t, err)
				for status, n := range in.Stored.HTTP.Counts.Counts {
					require.Equal(t, n, published.Totals[""][status].Live, status)
				}

				rows, replayed, closed := audit.Counts{}, audit.Counts{}, map[string]int64{}
				for p, log := range logs[i]["latest-delivery-table"] {
					for _, d := range countAgain(t, profiles, int32(p), log, logs[i]["delivery-events"], rows, replayed) {
						// A row can stay beyond the window of a response.
						if !d.closedAt.Before(in.Stored.HTTP.Counts.ClosedSince) {
							closed[d.status]++
						}
					}
				}
				if filepath.Base(release)+"/"+in.Prefix == "0b679f4/shop-" {
					// Semantics version 1 counted a status in another spelling as UNKNOWN. The changelog states this change.
					want := maps.Clone(published.Totals[""])
					want["UNKNOWN"], want["DELIVERED"], want["CANCELLED"] = audit.Count{Live: 12}, audit.Count{Closed: 13}, audit.Count{Closed: 1}
					require.Equal(t, want, rows[""])
					return
				}
				first := tableOf(t, logs[i]["latest-delivery-table"][0])
				require.Empty(t, audit.ComparePublished(published.Totals, rows, first), "the rows")
				if counting.NeedsMigration(first.Checkpoint.Settings) {
					return // its events were counted by other rules
				}
				for status, n := range in.Stored.HTTP.Counts.Closed {
					require.Equal(t, n, closed[status], status)
				}
				for _, d := range audit.Compare(replayed, published.Totals) { // a repeat of its outcome now keeps a row anew
					require.Equal(t, d.Want.Live, d.Got.Live, "the events: %v", d)
				}
			})
		}
	}
}

type closedDelivery struct {
	status   string
	closedAt time.Time
}

// countAgain adds what the rows of a partition of the table count, and what its part
// of the input does. It returns the closed deliveries.
func countAgain(t *testing.T, profiles table.Profiles, partition int32, log []logged, events [][]logged, rows, replayed audit.Counts) (closed []closedDelivery) {
	t.Helper()
	snapshot := tableOf(t, log)
	stored := snapshot.Checkpoint.Settings
	if counting.NeedsMigration(stored) {
		stored = migrated(t, profiles, stored)
	}
	settings, err := profiles.ParseSettings(stored)
	require.NoError(t, err)
	counts, err := audit.RecountRows(snapshot, settings)
	require.NoError(t, err)
	rows.AddAll(counts)

	decoder, err := profiles.NewDecoder(settings)
	require.NoError(t, err)
	replay := processors.NewReplay(settings)
	for _, r := range events[partition] {
		raw := &kafka.Record{Partition: partition, Timestamp: r.Time, Key: []byte(r.Key), Value: r.Value}
		for _, h := range r.Headers {
			raw.Headers = append(raw.Headers, &kafka.Header{Key: []byte(h[0]), Value: []byte(h[1])})
		}
		record, decoded := table.Record(raw), new(input.Decoded)
		decoder.Decode(record, decoded)
		replay.Apply(record, decoded, records.Misplaced(settings, raw, decoded, int32(len(events))))
	}
	for _, scope := range replay.Counts() {
		replayed.AddRow(scope.Scope, scope.Counts)
	}
	for _, row := range replay.Rows() {
		if st := settings.RowState(row, replay.StreamTime()); st.Closed && !st.Removed {
			closed = append(closed, closedDelivery{settings.Lifecycle.Name(st.Status), time.Unix(0, st.ClosedAt)})
		}
	}
	return closed
}

func read(t *testing.T, path string, into any) {
	t.Helper()
	compressed, err := os.ReadFile(filepath.Clean(path))
	require.NoError(t, err)
	text, err := gzip.NewReader(bytes.NewReader(compressed))
	require.NoError(t, err)
	require.NoError(t, json.NewDecoder(text).Decode(into))
}

// migrated returns the stored settings after their migration by a replica with one of the profiles.
func migrated(t *testing.T, profiles table.Profiles, stored []model.Setting) []model.Setting {
	t.Helper()
	for _, p := range profiles {
		decoder, err := p.NewDecoder(counting.ValueOf(stored, "events-format"))
		require.NoError(t, err)
		own := counting.DefaultSettings()
		own.Lifecycle = p.Lifecycle()
		own.SetDecoder(decoder)
		values := countingtest.WithoutOutcomeSettings(own.Values())
		for i, v := range values {
			if !slices.Contains([]string{"lifecycle", "mapping", "remember-endings", "rules"}, v.Name) {
				values[i].Value = counting.ValueOf(stored, v.Name)
			}
		}
		s, err := table.Profiles{p}.ParseSettings(values)
		require.NoError(t, err)
		if s.SetDecoder(decoder); s.CheckMigration(&model.CheckpointRow{Settings: stored}) == nil {
			return values
		}
	}
	require.Fail(t, "no profile migrates the table")
	return nil
}

func tableOf(t *testing.T, log []logged) *table.Snapshot {
	t.Helper()
	table := table.NewSnapshot(math.MaxInt64)
	for _, r := range log {
		require.NoError(t, table.Apply(r.Key, r.Value))
	}
	return table
}
