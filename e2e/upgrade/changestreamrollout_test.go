//go:build e2e

package upgrade_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// Release 0.5.0 counts three kinds of change streams wrongly. Whether it did so alone, beside this release or after a
// rollback, reread must repair that. It must also read all that this release has stored, once the new keys are removed.
func TestARollingUpgradeRepairsTheOrderAndTheDeletesOfChangeStreams(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // sessions last a minute
	previous := binaryOf(t, release050)
	r := newStreamRollout(t)

	t.Log("0.5.0 counts wrongly, and reread repairs that after a mixed rollout")
	r.deploy(previous, previous)
	r.write("first", release050, misreadBy050...)
	r.requireCounts()
	r.deploy(harness.Binary, previous)
	r.write("mixed", "", misreadBy050...)
	r.deploy(harness.Binary, harness.Binary)
	commands := slices.Collect(strings.Lines(scenario.ReferenceExample(t, "upgrade-notes.md", "repair-changes")))
	require.Len(t, commands, 2)
	r.repair(commands[0]) // Kafka retains all changes, so the export must have nothing left to correct
	r.repair(strings.Replace(commands[1], "export.csv", r.WriteFile("export.csv", exportHeader+strings.Join(r.export, "")), 1))

	t.Log("this release needs no repair, and has new keys")
	r.setProfiles(true)
	r.restart()
	r.write("upgraded", thisRelease, slices.Concat(misreadBy050, withNewKeys)...)
	r.requireCounts()
	r.writeUnreadableClosings()

	t.Log("a rollback needs the new keys removed first, and then keeps the counts")
	for _, name := range withNewKeys {
		refused, err := previous.Run(t.Context(), nil, "profile", "check", filepath.Join(r.Dir, name+".yaml"))
		require.NoError(t, err)
		require.NotZero(t, refused.ExitCode, name)
	}
	r.setProfiles(false)
	r.restart()
	r.deploy(harness.Binary, previous)
	r.requireCounts()
	r.deploy(previous, previous)
	r.requireCounts()
	verified, err := previous.Run(t.Context(), nil, r.Args("verify")...)
	require.NoError(t, err)
	require.Zero(t, verified.ExitCode, verified.Stdout+verified.Stderr)

	t.Log("0.5.0 has its faults again, until the next upgrade and repair")
	r.write("last", release050, misreadBy050...)
	r.requireCounts()
	r.deploy(harness.Binary, harness.Binary)
	r.setProfiles(true)
	r.restart()
	r.repair(commands[0])
}

// The streams of a streamRollout, by their names in the differential test.
var (
	misreadBy050 = []string{"late-syncs-dms", "other-lines-untimed", "tombstones"}
	withNewKeys  = []string{"flag", "deleted-ignore"}
)

// streamRollout has two replicas, and a source for each of its streams. Each call of write adds other deliveries to them.
type streamRollout struct {
	*harness.Deployment
	now      time.Time
	replicas []*replica.Replica
	streams  map[string]writtenStream
	sources  map[string]int32
	export   []string // the rows of all tables

	right, expected map[string]figures // by store; expected is nil for one that either release may have read
}

func newStreamRollout(t *testing.T) *streamRollout {
	t.Helper()
	r := &streamRollout{
		Deployment: harness.NewDeployment(t), now: time.Now().UTC().Truncate(time.Second), streams: map[string]writtenStream{},
		sources: map[string]int32{}, right: map[string]figures{}, expected: map[string]figures{},
	}
	var sources []string
	for _, w := range slices.Concat(streamsOfOrder(), streamsOfDeletes(), streamsOfMarks()) {
		if slices.Contains(slices.Concat(misreadBy050, withNewKeys), w.name) {
			r.streams[w.name], r.sources[r.Topic(w.name)] = w, 2
			require.NoError(t, r.Client.CreateTopics(t.Context(), kafka.Topic{Name: r.Topic(w.name), Partitions: 2}))
			sources = append(sources, r.Topic(w.name)+"="+filepath.Join(r.Dir, w.name+".yaml"))
		}
	}
	r.setProfiles(false)
	r.Flags = []string{"--sources=" + strings.Join(sources, ",")}
	r.CreateTopics("--partitions=2")
	for _, name := range []string{"left", "right"} {
		r.replicas = append(r.replicas, newReplaceable(r.Deployment, name, slices.Concat(countingByStore, r.Flags, []string{"--session-timeout=60s"})))
	}
	return r
}

// setProfiles writes the profiles, with or without the keys that 0.5.0 refuses.
func (r *streamRollout) setProfiles(newKeys bool) {
	r.T.Helper()
	for name, w := range r.streams {
		settings := append(slices.Clone(w.settings), "closed_at: delivered_at")
		if !newKeys && slices.Contains(withNewKeys, name) {
			key, _, _ := strings.Cut(w.settings[0], " ")
			settings = append(settings, key)
		}
		r.WriteFile(name+".yaml", scenario.TableProfile(r.T, settings...))
	}
}

func (r *streamRollout) deploy(releases ...replica.Binary) {
	r.T.Helper()
	deployEach(r.Deployment, r.replicas, releases)
}

func (r *streamRollout) restart() {
	r.T.Helper()
	for _, one := range r.replicas {
		replaceBinary(r.Deployment, one, harness.Binary)
	}
}

// write adds the changes of some streams under a new store each, and waits until they are read. reader is the release
// that reads them, or "" in a mixed rollout.
func (r *streamRollout) write(period, reader string, names ...string) {
	r.T.Helper()
	for _, name := range names {
		w := r.streams[name]
		w.name = period + "-" + name
		s := w.compared(r.T, r.now)
		r.produceTo(name, s.records)
		r.export = append(r.export, s.export...)
		r.right[s.name], r.expected[s.name] = s.want, s.want
		if d, listed := s.differenceOf(reader); listed || reader == "" {
			r.expected[s.name] = d.counts
		}
	}
	r.AwaitSources(r.sources)
}

// produceTo spreads records over both partitions of a source, so that each replica reads some.
func (r *streamRollout) produceTo(name string, records []kafka.Record) {
	r.T.Helper()
	for i := range records {
		records[i].Topic, records[i].Partition = r.Topic(name), kafka.JavaPartition(records[i].Key, 2)
	}
	r.Produce(records...)
}

// writeUnreadableClosings raises a warning whose stored fields 0.5.0 does not know, and acknowledges it.
func (r *streamRollout) writeUnreadableClosings() {
	r.T.Helper()
	l := newLoggedTable("zoneless", r.now)
	l.insert("closed", 9, "DELIVERED", 20*time.Minute, columns{"delivered_at": l.ago(time.Hour).Format(time.DateTime)})
	r.produceTo("flag", changeTool(postgresDefault).recordsOf(l.log))
	r.right[l.name], r.expected[l.name] = figures{"DELIVERED": 9}, figures{"DELIVERED": 9}
	harness.Eventually(r.T, "a warning names closed_at", func() (string, bool) {
		warnings := r.CountsAtEnd(r.replicas[0]).Warnings
		return fmt.Sprintf("%+v", warnings), slices.ContainsFunc(warnings, func(w replica.Warning) bool { return w.Field == "closed_at" && w.Count == 9 })
	})
	r.MustRun([]string{"warnings", "acknowledge", "field_missing"})
}

func (r *streamRollout) requireCounts() {
	r.T.Helper()
	r.AwaitSources(r.sources)
	for _, one := range r.replicas {
		r.CountsAtEnd(one)
		require.Equal(r.T, r.expected, figuresByStore(r.T, one), "replica %s", one.Name)
	}
}

// repair runs a command of the upgrade notes, and requires the right counts without a warning.
func (r *streamRollout) repair(command string) {
	r.T.Helper()
	r.AwaitSources(r.sources)
	r.MustRun(strings.Fields(command)[1:])
	r.MustRun([]string{"warnings", "acknowledge", "events_lost"}) // 0.5.0 has recorded the tombstones that it ignored
	r.expected = maps.Clone(r.right)
	r.requireCounts()
	for _, one := range r.replicas {
		harness.AwaitWarningTypes(r.T, one)
	}
	r.MustRun([]string{"verify", "--from=events"})
	require.Empty(r.T, r.DeadLetters())
}
