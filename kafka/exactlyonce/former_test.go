package exactlyonce

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka"
)

// heir is a ledger that counts whether it was given a former state.
type heir struct {
	State
	inherited, rebuilt *atomic.Int32
}

func (h heir) Recover(a *Assignment) error {
	if a.Former != nil {
		h.inherited.Add(1)
	} else {
		h.rebuilt.Add(1)
	}
	return h.State.Recover(a)
}

func statesOutliveRebalances(t *testing.T, brokers []string) {
	const same, table, side = "as it was", "written by another", "side table written by another"
	for _, name := range []string{same, table, side} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, brokers)
			var inherited, rebuilt atomic.Int32
			w.replica(t, "a").inProcess(t, func(c *Config) {
				newLedger := c.NewState
				c.NewState = func(p int32) State { return heir{newLedger(p), &inherited, &rebuilt} }
			})
			w.waitConsumed(t)
			want := [2]int32{partitions / 2, partitions}
			if name != same { // as by the owner of a generation that this one has missed
				for p := range int32(partitions) {
					row := &kgo.Record{Topic: w.table(), Partition: p, Key: []byte(boundary), Value: []byte("0")}
					if name == side {
						row.Topic, row.Value = w.Side, nil
					}
					require.NoError(t, w.client.ProduceSync(t.Context(), row).FirstErr())
				}
				want = [2]int32{0, partitions + partitions/2}
			}

			w.replica(t, "b").inProcess(t, nil)

			got := func() [2]int32 { return [2]int32{inherited.Load(), rebuilt.Load()} }
			wait(t, time.Minute, func() bool { return got()[0]+got()[1] >= want[0]+want[1] }, func() string { return fmt.Sprint(got()) })
			require.Equal(t, want, got(), "states inherited and rebuilt")
		})
	}
}

// The service restarts its runtimes so that they recover under other settings.
func TestARestartRecoversEachPartitionFromItsTable(t *testing.T) {
	t.Parallel()
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	var inherited, rebuilt atomic.Int32
	rt, stop := r.run(t, func(c *Config) {
		newLedger := c.NewState
		c.NewState = func(p int32) State { return heir{newLedger(p), &inherited, &rebuilt} }
		c.Callbacks = map[string]Callback{w.Input: CallbackOf(func(h heir, r *kafka.Record) error { return h.State.(*ledger).observe(r) })}
	})
	w.produce(t, 1000)
	w.waitConsumed(t)
	w.produce(t, 1000)

	rt.Restart()

	wait(t, time.Minute, func() bool { return rebuilt.Load() >= 2*partitions }, func() string { return fmt.Sprint(rebuilt.Load(), " recoveries") })
	w.produce(t, 1000)
	w.waitConsumed(t)
	stop()
	require.Equal(t, [2]int32{0, 2 * partitions}, [2]int32{inherited.Load(), rebuilt.Load()}, "states inherited and rebuilt")
	w.requireExact(t, r.Dir)
}

// A state that was reused may have changed since, and that of a partition that has moved only costs memory.
func TestAFormerStateIsReusedOnceAndOnlyIfRetained(t *testing.T) {
	stays, goes := newOwnedPartition(0, 10, emptyStore(t)), newOwnedPartition(1, 10, emptyStore(t))
	stays.state, goes.state = &ledger{}, &ledger{}
	var f formerStates
	f.keep([]*ownedPartition{stays, goes})

	f.dropOthers([]int32{stays.id})

	require.Nil(t, f.pop(goes))
	require.Same(t, stays.state, f.pop(stays))
	require.Nil(t, f.pop(stays))
}

// tablesProbe reports the tables that its partition is recovered with.
type tablesProbe struct {
	State
	tables chan<- []Table
}

func (p tablesProbe) Recover(a *Assignment) error {
	p.tables <- a.AllTables
	return p.State.Recover(a)
}

// States read all tables once per slice. With a slice for each partition, the recovery would be quadratic.
func TestThePartitionsOfAnAssignmentShareTheSliceOfAllTables(t *testing.T) {
	t.Parallel()
	tables := make(chan []Table, 100*partitions)
	w := newWorld(t, fakeBroker(t))
	rt, _ := w.replica(t, "a").run(t, func(c *Config) {
		newLedger := c.NewState
		c.NewState = func(p int32) State { return tablesProbe{newLedger(p), tables} }
		c.Callbacks = map[string]Callback{w.Input: CallbackOf(func(tablesProbe, *kafka.Record) error { return nil })}
	})
	assignment := func() *Table {
		wait(t, time.Minute, func() bool { return len(tables) >= partitions }, func() string { return fmt.Sprint(len(tables), " recoveries") })
		first := <-tables
		require.Len(t, first, partitions)
		for range partitions - 1 {
			require.Same(t, &first[0], &(<-tables)[0])
		}
		return &first[0]
	}

	before := assignment()
	rt.Restart()

	require.NotSame(t, before, assignment())
}
