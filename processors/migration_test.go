package processors_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
	"deliverystat/processors"
)

// unmigrate gives the partition an earlier semantics version, in which it has no endings.
func (f *firstStage) unmigrate(version int) {
	row := f.checkpointRow()
	require.NoError(f.t, countingtest.Unmigrate(row, version))
	f.table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, row)
	clear(f.side)
	if f.cfg.Rollout == nil { // as in serve
		f.cfg.Rollout, _ = processors.NewRollout(nil)
	}
}

func TestAPartitionIsMigratedByItsFirstCommit(t *testing.T) {
	for version := 1; version <= 3; version++ {
		f := run(t, rememberingSettings(), wire("A", "DELIVERED", 1), wire("C", "DELIVERED", 48), wire("B", "CREATED", 50))
		rows, counts := f.deliveries(), f.recount()
		f.unmigrate(version)

		f.crash()
		f.step(0)

		// The other settings follow in a rollout.
		require.Equal(t, countingtest.WithoutOutcomeSettings(rememberingSettings().Values()), f.checkpointRow().Settings, "version %d", version)
		require.Empty(t, cmp.Diff(rows, f.deliveries()))
		require.Equal(t, counts, told(f.tallies()))
		require.Equal(t, []model.Cause{"profile_changed"}, f.causes(), "the earlier version has dropped the promises")

		f.produce(wire("B", "ASSIGNED", 60), wire("A", "CREATED", 0).arriving(60), wire("C", "CREATED", 47).arriving(60), wire("D", "CREATED", 2).arriving(60))
		f.drain()

		require.Equal(t, map[string]string{"B": "ASSIGNED", "D": "CREATED"}, f.statuses())
		require.Equal(t, []model.Reason{model.TooLate}, f.reasons(), "A was evicted without an ending, and must not become live")
	}
}

func TestAMigrationThatIsKilledBeforeItsCommitBeginsAgain(t *testing.T) {
	f := run(t, rememberingSettings(), wire("A", "DELIVERED", 48), wire("B", "CREATED", 50))
	f.unmigrate(3)
	stored := maps.Clone(f.table)
	f.produce(wire("B", "ASSIGNED", 60))

	f.crash()
	require.True(t, f.endEpoch())
	require.Equal(t, stored, f.table)
	f.crash()
	f.drain()
	migrated := f.checkpointRow()
	f.crash()
	f.drain()

	require.Equal(t, map[string]string{"B": "ASSIGNED"}, f.statuses())
	require.Equal(t, map[string]int64{"live ASSIGNED": 1}, told(f.tallies())[""])
	require.Equal(t, []model.Cause{"profile_changed"}, f.causes())
	require.Equal(t, migrated.SettingsLog, f.checkpointRow().SettingsLog)
	require.Equal(t, migrated.Incidents, f.checkpointRow().Incidents, "a later incident would undo the acknowledgment")
}

func TestAMigrationWritesPendingTombstones(t *testing.T) {
	f := newFirstStage(t, rememberingSettings(), wire("A", "DELIVERED", 1), wire("B", "DELIVERED", 2), wire("C", "DELIVERED", 3))
	f.cfg.DeletesPerEpoch = 1
	f.assign()
	f.drain()
	f.produce(wire("D", "CREATED", 50))
	f.step(1)
	require.True(t, f.checkpointRow().Deferred)
	require.Contains(t, f.table, "C")
	f.unmigrate(3)

	f.crash()
	f.produce(wire("A", "CREATED", 0).arriving(50), wire("C", "CREATED", 0).arriving(50))
	f.drain()

	require.False(t, counting.NeedsMigration(f.checkpointRow().Settings))
	require.False(t, f.checkpointRow().Deferred)
	require.ElementsMatch(t, []string{model.CheckpointRowKey, "D"}, slices.Collect(maps.Keys(f.table)))
	require.Equal(t, map[string]int64{"live CREATED": 1}, told(f.tallies())[""])
}

func TestAMigrationNeedsTheSettingsOfTheTable(t *testing.T) {
	f := run(t, withLateness(5*time.Second), wire("A", "CREATED", 1))
	f.unmigrate(2)

	f.cfg.Settings, f.cfg.AcceptNewMeaning = withLateness(time.Minute), true

	require.ErrorContains(t, f.tryAssign(), `allowed-lateness is "5s" in the table but "1m0s" in the configuration`)
}

func TestTheCountsContinueWhileThePartitionsAreMigrated(t *testing.T) {
	f := newFleet(t, 2, withoutOutcomeSettings(t, withLateness(5*time.Second)))
	for r := range 2 {
		require.True(t, f.restart(r, withoutOutcomeSettings(t, withLateness(time.Minute)), false))
	}
	f.requireSettings("2 1m0s")
	for _, p := range f.partitions {
		p.unmigrate(3)
	}

	require.True(t, f.restart(0, withLateness(time.Minute), false))

	require.Len(t, counting.Unmigrated(f.rows()), 1)
	require.False(t, model.Switching(f.published()))
	require.True(t, f.counts.snapshot().Complete)
	require.True(t, f.replicas[0].rollout.Settled(f.published(), f.owned(0)))

	require.True(t, f.restart(1, withLateness(time.Minute), false))
	require.Empty(t, counting.Unmigrated(f.rows()))
	f.requireSettings("3 1m0s")
	require.Equal(t, withLateness(time.Minute).Values(), f.rows()[1].Settings)
}

// A processor that knows no endings can have written the checkpoint row of a table that had them.
func TestATableThatComesBackWithoutItsEndingsReportsTheLoss(t *testing.T) {
	f := afterAnEviction(t)
	endings := maps.Clone(f.side)
	f.unmigrate(3)
	maps.Copy(f.side, endings)

	for range 2 {
		f.crash()
		f.drain()
		require.ElementsMatch(t, []model.Cause{"profile_changed", model.CauseEndingsMissing}, f.causes())
	}
}

// Rows of a later version could mean anything, so no flag may make this release count them.
func TestATableOfAnUnknownSemanticsVersionIsNeverOpened(t *testing.T) {
	f := run(t, eternalSettings(), wire("a", "CREATED", 1))
	row := f.checkpointRow()
	row.Settings[len(row.Settings)-1] = model.Setting{Name: "rules", Value: "5"}
	row.SettingsLog = model.NewSettingsLog([]model.NumberedSettings{{Number: 1, Values: row.Settings, Profile: f.cfg.Decoder.Definition()}})
	f.table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, row)
	want := []counting.SettingDifference{{Name: "rules", Stored: "5", Configured: "4"}}

	for _, accept := range []bool{false, true} {
		var differ *counting.SettingsError
		f.cfg.AcceptNewMeaning = accept
		require.ErrorAs(t, f.tryAssign(), &differ, "accept: %v", accept)
		require.Equal(t, want, differ.Differences)

		_, err := f.cfg.Settings.ChangeOf([]*model.CheckpointRow{nil, row})
		require.ErrorAs(t, err, &differ, "accept: %v", accept)
		require.Equal(t, want, differ.Differences)
	}
}
