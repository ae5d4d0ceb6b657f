package processors_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors"
)

// fleet is a group of replicas with one partition each, at first, and the second stage that reads their tallies.
type fleet struct {
	t          failer
	partitions []*firstStage
	owners     []int // by partition
	replicas   []fleetReplica
	tables     []exactlyonce.Table // as they were when a replica began to recover
	counts     *secondStage
	fed        []int // records of each partition that counts has seen
}

type fleetReplica struct {
	settings *counting.Settings
	accept   bool
	rollout  *processors.Rollout
}

// newFleet begins a table with the settings s, or with one of them for each partition. Its replicas have the first.
func newFleet(t failer, n int, s ...*counting.Settings) *fleet {
	f := &fleet{t: t, counts: newSecondStage(t, int32(n)), fed: make([]int, n), replicas: make([]fleetReplica, n)}
	for p := range n {
		f.owners = append(f.owners, p)
	}
	for p := range n {
		stage := newFirstStage(t, s[p%len(s)])
		stage.partition, stage.partitions = int32(p), int32(n)
		stage.adjust = func(a *exactlyonce.Assignment) {
			if len(f.owned(f.owners[p])) == n {
				a.AllTables = f.tables
			}
		}
		stage.assign()
		stage.drain()
		f.partitions = append(f.partitions, stage)
	}
	f.counts.assign()
	for r := range n {
		require.True(t, f.restart(r, s[0], false))
	}
	return f
}

func (f *fleet) rows() (rows []*model.CheckpointRow) {
	for _, p := range f.partitions {
		rows = append(rows, p.checkpointRow())
	}
	return rows
}

// restart starts a replica with other settings, unless serve would refuse them.
func (f *fleet) restart(r int, s *counting.Settings, accept bool) (started bool) {
	change, err := s.ChangeOf(f.rows())
	require.NoError(f.t, err)
	if change != nil && !change.Addition && !accept {
		return false
	}
	rollout, err := processors.NewRollout(f.rows())
	require.NoError(f.t, err)
	f.replicas[r] = fleetReplica{s, accept, rollout}
	f.recover(r)
	return true
}

// recover recovers the partitions of a replica, and commits their first epoch.
func (f *fleet) recover(r int) {
	f.tables = nil
	for _, p := range f.partitions {
		f.tables = append(f.tables, newAssignment(0, 0, nil, maps.Clone(p.table)).Table)
	}
	for _, p := range f.owned(r) {
		stage, replica := f.partitions[p], f.replicas[r]
		stage.configure(replica.settings)
		stage.cfg.AcceptNewMeaning, stage.cfg.Rollout = replica.accept, replica.rollout
		stage.crash()
		stage.step(0)
	}
}

func (f *fleet) owned(r int) (partitions []int32) {
	for p, owner := range f.owners {
		if owner == r {
			partitions = append(partitions, int32(p))
		}
	}
	return partitions
}

func (f *fleet) move(p, to int) {
	f.owners[p] = to
	f.recover(to)
}

// published lets count-per-status read all tallies, and returns its state of the partitions.
func (f *fleet) published() []model.PartitionCounts {
	for p, stage := range f.partitions {
		tallies := stage.to(stage.cfg.Topics.Tallies)
		for _, r := range tallies[f.fed[p]:] {
			f.counts.feedRaw(r.Key, r.Value)
		}
		f.fed[p] = len(tallies)
	}
	f.counts.drain()
	row, err := stored.ReadCountsCheckpointRow(f.counts.table[model.CheckpointRowKey])
	require.NoError(f.t, err)
	return row.Partitions
}

// plan does what a replica does with a state of the counts table.
func (f *fleet) plan(r int, all []model.PartitionCounts) (restarted bool) {
	restart, err := f.replicas[r].rollout.Plan(all, f.owned(r), func() (*model.CheckpointRow, error) { return f.rows()[0], nil })
	require.NoError(f.t, err)
	if restart {
		_, err = f.replicas[r].rollout.Plan(all, nil, nil) // while it restarts
		require.NoError(f.t, err)
		f.recover(r)
	}
	return restart
}

func (f *fleet) settle() {
	for round := 0; ; round++ {
		require.Less(f.t, round, 5, "the replicas keep restarting")
		again := false
		for r := range f.replicas {
			again = f.plan(r, f.published()) || again
		}
		if !again {
			require.True(f.t, f.replicas[0].rollout.Settled(f.published(), f.owned(0)) || f.partitions[0].checkpointRow().Deferred)
			return
		}
	}
}

// settings returns the number and the allowed lateness of each partition.
func (f *fleet) settings() (all []string) {
	for _, p := range f.partitions {
		last := p.lastSettings()
		s, _, err := counting.SettingsOf(&last)
		require.NoError(f.t, err)
		all = append(all, fmt.Sprint(last.Number, " ", s.Lateness))
	}
	return all
}

func (f *fleet) requireSettings(want string) {
	f.t.Helper()
	f.settle()
	require.Equal(f.t, slices.Repeat([]string{want}, len(f.partitions)), f.settings())
}

func withLateness(d time.Duration) *counting.Settings {
	s := shortSettings()
	s.Lateness = d
	return s
}

func TestSettingsChangeOnceAllOwnersHaveThem(t *testing.T) {
	f := newFleet(t, 3, withLateness(5*time.Second))
	longer := withLateness(time.Minute)

	for _, r := range []int{0, 2} {
		require.True(t, f.restart(r, longer, false))
		f.requireSettings("1 5s")
	}
	require.True(t, f.restart(1, longer, false))

	require.False(t, f.replicas[1].rollout.Settled(f.published(), f.owned(1)))
	require.True(t, f.plan(0, f.published()))
	require.Equal(t, []string{"2 1m0s", "1 5s", "1 5s"}, f.settings())
	require.True(t, model.Switching(f.published()))
	require.False(t, f.replicas[0].rollout.Settled(f.published(), f.owned(0)))
	require.False(t, f.counts.snapshot().Complete, "the sum is correct under neither")
	f.requireSettings("2 1m0s")
	require.False(t, model.Switching(f.published()))
	require.True(t, f.counts.snapshot().Complete)
}

func TestAnAbandonedRolloutChangesNothing(t *testing.T) {
	f := newFleet(t, 3, withLateness(5*time.Second))
	require.True(t, f.restart(0, withLateness(time.Minute), false))
	f.settle()

	require.True(t, f.restart(0, withLateness(5*time.Second), false))

	f.requireSettings("1 5s")
}

func TestAReplicaWithTheEarlierSettingsUndoesNothing(t *testing.T) {
	for _, accept := range []bool{false, true} {
		earlier, later := withLateness(time.Minute), withLateness(5*time.Second)
		f := newFleet(t, 3, earlier)
		require.True(t, f.restart(2, earlier, accept))
		f.move(2, 1) // replica 2 keeps running without a partition
		require.True(t, f.restart(0, later, true))
		require.True(t, f.restart(1, later, true))
		f.requireSettings("2 5s")

		require.False(t, f.restart(1, earlier, false), "a longer period, but it undoes a change")
		for p := range 3 {
			f.move(p, 2)
			f.requireSettings("2 5s")
		}
	}
}

func TestARollbackWithTheFlagGetsTheNextNumber(t *testing.T) {
	f := newFleet(t, 2, withLateness(5*time.Second))
	for i, lateness := range []time.Duration{time.Minute, 5 * time.Second} {
		require.True(t, f.restart(0, withLateness(lateness), true))
		require.True(t, f.restart(1, withLateness(lateness), true))
		f.requireSettings(fmt.Sprint(i+2, " ", lateness))
	}
}

func TestASoleProcessorChangesTheSettingsBeforeItReadsARecord(t *testing.T) {
	f := newFleet(t, 2, withLateness(5*time.Second))
	f.move(1, 0)

	require.True(t, f.restart(0, withLateness(time.Minute), false))

	require.Equal(t, []string{"2 1m0s", "2 1m0s"}, f.settings())
}

func TestASoleProcessorReadsEachCheckpointRowTwiceInARecovery(t *testing.T) {
	const partitions = 256
	stage := newFirstStage(t, counting.DefaultSettings())
	stage.partitions = partitions
	stage.assign()
	stage.drain()
	rollout, err := processors.NewRollout([]*model.CheckpointRow{stage.checkpointRow()})
	require.NoError(t, err)
	stage.cfg.Rollout = rollout
	newState, table := processors.DeliveryStates(stage.cfg), &countedTable{rows: stage.table}

	for recoveries := 1; recoveries <= 2; recoveries++ {
		all := slices.Repeat([]exactlyonce.Table{table}, partitions)
		for p := range int32(partitions) {
			state, err := newState()
			require.NoError(t, err)
			in := &exactlyonce.Input{Topic: stage.cfg.Topics.Events, TopicID: "events-1", Committed: -1}
			a := &exactlyonce.Assignment{Partition: p, Partitions: partitions, Inputs: []*exactlyonce.Input{in}, Table: table, AllTables: all}
			require.NoError(t, state.Recover(withSideTable(a, map[string][]byte{})))
		}
		require.Equal(t, recoveries*2*partitions, table.reads)
	}
}

func TestReplicasThatBeganATableWithDifferentSettingsFollowPartition0(t *testing.T) {
	f := newFleet(t, 2, withLateness(5*time.Second), withLateness(time.Minute))

	f.settle()

	require.Equal(t, []string{"1 5s", "2 5s"}, f.settings())
}

// All replicas were stopped for it, and start at the same time.
func TestAnotherPartitionerAppliesBeforeARecordIsRead(t *testing.T) {
	f := newFleet(t, 2, withLateness(5*time.Second))
	other := withLateness(5 * time.Second)
	other.KeyPartitioner = "crc32"

	require.True(t, f.restart(1, other, true))

	require.Equal(t, other.Values(), f.rows()[1].Settings)
}

func TestAChangeToTheTableOfAnOlderReleaseIsNotUndone(t *testing.T) {
	f := newFleet(t, 1, withLateness(time.Minute))
	row := f.rows()[0]
	row.SettingsLog = ""
	f.partitions[0].table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, row)
	require.True(t, f.restart(0, withLateness(5*time.Second), true))

	require.False(t, f.restart(0, withLateness(time.Minute), false))

	f.requireSettings("2 5s")
}

func TestAnOwnerWithOtherSettingsUsesTheProfileOfTheTable(t *testing.T) {
	f := newFleet(t, 2, shortSettings())
	require.True(t, f.restart(0, withLockers(t, shortSettings()), false))
	first := f.partitions[0]

	id := "a"
	for kafka.Hasher(shortSettings().KeyPartitioner).Misplaced([]byte(id), 0, 2) {
		id += "a"
	}
	first.produce(wire(id, "IN_LOCKER", 1))
	first.drain()
	require.Equal(t, map[string]int64{"live UNKNOWN": 1}, told(first.tallies())[""])

	require.True(t, f.restart(1, withLockers(t, shortSettings()), false))
	f.settle()
	require.Equal(t, map[string]int64{"live IN_LOCKER": 1}, told(first.tallies())[""])
}

// Rows that are evicted but not yet deleted would come back under a longer period.
func TestSettingsChangeAfterTheDeferredTombstones(t *testing.T) {
	f := newFleet(t, 1, withLateness(5*time.Second))
	p := f.partitions[0]
	p.cfg.DeletesPerEpoch = 1
	p.crash()
	for i := range 4 {
		p.produce(wire(fmt.Sprint("d", i), "DELIVERED", 1))
	}
	p.drain()
	p.produce(wire("later", "CREATED", 10))
	p.step(1)

	require.True(t, f.restart(0, withLateness(time.Minute), false))
	f.requireSettings("1 5s")
	p.drain()

	f.requireSettings("2 1m0s")
	require.Equal(t, map[string]int64{"live CREATED": 1}, told(p.tallies())[""])
}

// Replicas restart with any settings, take over partitions, and act on counts of any age.
func TestPropertySettingsHaveOneOrder(t *testing.T) {
	files := []*counting.Settings{withLateness(5 * time.Second), withLateness(6 * time.Second), withLateness(7 * time.Second)}
	testtier.Check(t, func(t *rapid.T) {
		f := newFleet(t, 3, files[1])
		anyOf3, seen := rapid.IntRange(0, 2), [][]model.PartitionCounts{f.published()}
		meaning := map[int64]string{}
		check := func(*rapid.T) {
			seen = append(seen, f.published())
			for _, row := range f.rows() {
				entries, err := row.NumberedSettings()
				require.NoError(t, err)
				for i, e := range entries {
					require.True(t, i == 0 || entries[i-1].Number < e.Number)
					if meaning[e.Number] == "" {
						meaning[e.Number] = fmt.Sprint(e.Values)
					}
					require.Equal(t, meaning[e.Number], fmt.Sprint(e.Values), "settings %d", e.Number)
				}
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"restart": func(t *rapid.T) {
				f.restart(anyOf3.Draw(t, "replica"), files[anyOf3.Draw(t, "file")], rapid.Bool().Draw(t, "accept"))
			},
			"roll": func(t *rapid.T) {
				file := files[anyOf3.Draw(t, "file")]
				for r := range 3 {
					f.restart(r, file, true)
				}
			},
			"move": func(t *rapid.T) { f.move(anyOf3.Draw(t, "partition"), anyOf3.Draw(t, "to")) },
			"plan": func(t *rapid.T) { f.plan(anyOf3.Draw(t, "replica"), seen[len(seen)-1]) },
			"late": func(t *rapid.T) { f.plan(anyOf3.Draw(t, "replica"), rapid.SampledFrom(seen).Draw(t, "counts")) },
			"":     check,
		})

		for r := range 3 {
			f.restart(r, files[0], true)
		}
		f.settle()
		check(t)
		f.requireSettings(fmt.Sprint(f.partitions[0].lastSettings().Number, " 5s"))
	})
}
