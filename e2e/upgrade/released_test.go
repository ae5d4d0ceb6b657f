//go:build e2e

package upgrade_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// This release opens the broker data and state stores that earlier releases left. Every response is unchanged,
// and after more events it is what that release would have served. That includes closed: each captured closing
// that a release still counted lies within the window. A table that needs the migration has its own checks.
func TestWhatReleasesHaveStoredOpens(t *testing.T) {
	t.Parallel()
	releases, err := os.ReadDir(released)
	require.NoError(t, err)
	require.DirExists(t, filepath.Join(released, latestRelease))
	for _, release := range releases {
		t.Run(release.Name(), func(t *testing.T) {
			t.Parallel()
			opens(t, filepath.Join(released, release.Name()))
		})
	}
}

func opens(t *testing.T, release string) {
	compressed, err := os.ReadFile(filepath.Join(release, "answers.json.gz"))
	require.NoError(t, err)
	text, err := gzip.NewReader(bytes.NewReader(compressed))
	require.NoError(t, err)
	var all []*installation
	require.NoError(t, json.NewDecoder(text).Decode(&all))
	dir := t.TempDir()
	unpack(t, filepath.Join(release, "data.zip"), dir)
	cluster, err := broker.Reopen(t.Context(), dir, frozen...)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, cluster.Close())
		if t.Failed() {
			harness.KeepLog(t, "broker", cluster.LogFile(1))
		}
	})
	for _, in := range all {
		d := in.deployment(t, cluster, dir)
		if slices.Contains(unmigrated, filepath.Base(release)) {
			in.migrates(d, filepath.Base(release))
			continue
		}
		in.requireHistory(d)
		upgraded := d.NewReplica(in.replica(), append(slices.Clone(in.Serve), "--audit-interval=1s")...) // drift is exported after an audit
		markers := markStores(t, upgraded)
		require.NoError(t, upgraded.Start())
		harness.AwaitReady(t, upgraded)
		awaitWindow(t, upgraded)

		// A record that is read again would be rejected again.
		in.requireResponses(t, in.Stored, in.ask(d, upgraded))
		in.requireNotifications(d, in.Notified)
		in.requireReplacementsApply(d, upgraded)
		in.requireResponses(t, withoutOverdueReturns(in.Then), in.goOn(d, upgraded))
		in.requireNotifications(d, in.Notified, in.NotifiedNext)

		harness.RequireZeroMetrics(t, upgraded, "deliverystat_input_lost_total", "deliverystat_count_drift")
		if len(in.Sources) > 0 {
			harness.RequireZeroMetrics(t, upgraded, "deliverystat_source_lost_total")
		}
		for _, marker := range markers {
			require.FileExists(t, marker, "the state store was discarded")
		}
		log := harness.FullLog(t, upgraded)
		require.NotContains(t, log, `"level":"ERROR"`)
		harness.RequireNoMessage(t, log, "start offset differs from the checkpoint row")
	}
}

// withoutOverdueReturns corrects the one answer whose meaning has changed. Up to release 0.11.0, the six deliveries that
// [leaveEndings] sends back after their arrival were overdue. They keep their promises.
func withoutOverdueReturns(want responses) responses {
	const list, counts = "deliveries?overdue=true", "counts?by=region&promises=true"
	if !bytes.Contains(want.HTTP[list], []byte(`"returned-0"`)) {
		return want
	}
	want.HTTP = maps.Clone(want.HTTP)
	want.HTTP[list] = []byte(`{"deliveries":[],"total":0}`)
	want.HTTP[counts] = regexp.MustCompile(`"overdue": ?6\b`).ReplaceAll(want.HTTP[counts], []byte(`"overdue":0`))
	return want
}

// requireHistory asks a replica that records no history: five weeks after the capture, the
// first new record expires the captured ones.
func (in *installation) requireHistory(d *harness.Deployment) {
	if len(in.History) == 0 {
		return
	}
	elsewhere := in.deployment(d.T, d.Cluster, d.T.TempDir()) // the captured state stores stay untouched
	reader := elsewhere.Serve(in.replica(), append(slices.Clone(in.Serve), "--roles=api")...)
	harness.AwaitReady(d.T, reader) // the history may be read before the desk, which has the comparison
	for path, want := range in.History {
		requireHolds(d.T, path, decoded(d.T, want), decoded(d.T, harness.AwaitResponse(d.T, reader, path)))
	}
	require.NoError(d.T, reader.Kill())
}

// markStores puts a file into each state store of a stopped replica, and returns their paths. A
// store that is discarded loses its whole directory.
func markStores(t *testing.T, r *replica.Replica) (markers []string) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(r.StateDir(), "processors")); err == nil {
		return nil // an earlier format, whose tables are restored from Kafka
	}
	stores, err := filepath.Glob(filepath.Join(r.StateDir(), "tables", "*"))
	require.NoError(t, err)
	require.NotEmpty(t, stores)
	for _, store := range stores {
		marker := filepath.Join(store, "marker")
		require.NoError(t, os.WriteFile(marker, nil, 0o600))
		markers = append(markers, marker)
	}
	return markers
}

func (in *installation) requireResponses(t *testing.T, want, got responses) {
	t.Helper()
	for _, acknowledged := range in.Acknowledged {
		require.NotContains(t, harness.WarningTypesIn(t, got.HTTP["counts"]), acknowledged)
	}
	// A source can be silent only if it has a past of some days. Those three have one, and their events end at the capture.
	if !slices.Contains([]string{"fleet-", "depot-", "locker-"}, in.Prefix) {
		require.NotContains(t, harness.WarningTypesIn(t, got.HTTP["counts"]), scenario.SourceSilent)
	}
	for path, response := range want.HTTP {
		requireHolds(t, path, decoded(t, response), decoded(t, got.HTTP[path]))
	}
	for id, lines := range got.Explain { // the upgrade gives the table its failed attempts, which is one step
		if i := slices.Index(lines, "new settings"); i >= 0 && len(lines) > len(want.Explain[id]) {
			got.Explain[id] = slices.Delete(lines, i, i+1)
		}
	}
	require.Equal(t, want.Explain, got.Explain)
	require.Equal(t, rejections(t, want), rejections(t, got))
}

// rejections returns what was rejected, where it came from and why, in a fixed order.
func rejections(t *testing.T, a responses) (rejected []string) {
	t.Helper()
	for _, letter := range a.DeadLetters {
		var l struct {
			Reason, Key, Value string
			Source             struct {
				Topic     string
				Partition int32
			}
		}
		require.NoError(t, json.Unmarshal(letter, &l))
		rejected = append(rejected, fmt.Sprintf("%s/%d %s: %s %s", l.Source.Topic, l.Source.Partition, l.Key, l.Reason, l.Value))
	}
	slices.Sort(rejected)
	return rejected
}

func decoded(t *testing.T, text json.RawMessage) (value any) {
	t.Helper()
	require.NoError(t, json.Unmarshal(text, &value))
	return value
}

// requireHolds requires that got has all that want has.
func requireHolds(t *testing.T, at string, want, got any) {
	t.Helper()
	require.Empty(t, differences(at, want, got))
}

// differences lists what got lacks of want; a later release may say more.
// How fresh a response is, and where, is not a matter of what was stored.
func differences(at string, want, got any) (all []string) {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		if !ok {
			break
		}
		for name, value := range want {
			gotValue, exists := object[name]
			switch {
			case name == "statuses" && want["type"] == "unknown_statuses": // sampled in the background, so absent at first
			case name == "staleness_seconds", name == "lag_records", name == "position":
			case !exists:
				all = append(all, at+"."+name+" is missing")
			case (name == "why_not" || name == "detail") && gotValue != "": // messages, whose wording is not stable
			default:
				all = append(all, differences(at+"."+name, value, gotValue)...)
			}
		}
		return all
	case []any:
		list, ok := got.([]any)
		// A captured feed never sends again, so the wall clock makes it silent sooner or later.
		if !slices.ContainsFunc(want, isSilence) {
			list = slices.DeleteFunc(list, isSilence)
		}
		if !ok || len(list) != len(want) {
			break
		}
		for i := range want {
			all = append(all, differences(fmt.Sprintf("%s[%d]", at, i), want[i], list[i])...)
		}
		return all
	default:
		if want == got {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s was %v and is %v", at, want, got)}
}

// isSilence reports whether a decoded JSON value is the warning source_silent.
func isSilence(value any) bool {
	warning, ok := value.(map[string]any)
	return ok && warning["type"] == scenario.SourceSilent
}
