package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/tablestore"
)

// The test application always has a side table, so the crash, zombie and standby tests cover it too.

func (l *lines) logger(t *testing.T) *slog.Logger {
	t.Helper()
	return slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), l), nil))
}

func (w *world) recreateSide(t *testing.T, n int32, policy string) {
	t.Helper()
	_, err := kadm.NewClient(w.client).DeleteTopics(t.Context(), w.Side)
	require.NoError(t, err)
	w.create(t, w.Side, n, map[string]*string{"cleanup.policy": &policy})
}

// recoveredBy is a ledger that shows its assignment to a function first.
type recoveredBy struct {
	*ledger
	see func(*Assignment)
}

func (r recoveredBy) Recover(a *Assignment) error {
	r.see(a)
	return r.ledger.Recover(a)
}

func seeAssignments(c *Config, input string, see func(*Assignment)) {
	newLedger := c.NewState
	c.NewState = func(p int32) State { return recoveredBy{newLedger(p).(*ledger), see} }
	c.Callbacks = map[string]Callback{input: CallbackOf(recoveredBy.observe)}
}

func sideTableIsFenced(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	w.produce(t, 400)
	w.open(t, w.Group+"/dead").add(t, w.Side, 2)
	r := w.replica(t, "a")
	var log lines

	stop := r.inProcess(t, func(c *Config) { c.Logger = log.logger(t) })

	log.wait(t, "transactional_id="+w.Group+"/dead")
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

func sideLogStartIsReported(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	w.alter(t, w.Side, "cleanup.policy", "delete") // Kafka deletes no records of a topic that is only compacted
	for range 3 {
		require.NoError(t, w.client.ProduceSync(t.Context(), &kgo.Record{Topic: w.Side, Partition: 1, Key: []byte("k")}).FirstErr())
	}
	var before kadm.Offsets
	before.AddOffset(w.Side, 1, 2, -1)
	var refused error // until the log has the new policy, which is after the broker describes it
	wait(t, 60*time.Second, func() bool {
		deleted, err := kadm.NewClient(w.client).DeleteRecords(t.Context(), before)
		refused = errors.Join(err, deleted.Error())
		return refused == nil
	}, func() string { return refused.Error() })
	w.alter(t, w.Side, "cleanup.policy", "compact")
	var mu sync.Mutex
	var starts [partitions]int64

	stop := w.replica(t, "a").inProcess(t, func(c *Config) {
		seeAssignments(c, w.Input, func(a *Assignment) {
			mu.Lock()
			defer mu.Unlock()
			starts[a.Partition] = a.SideLogStart
		})
	})

	w.waitConsumed(t)
	stop()
	require.Equal(t, [partitions]int64{1: 2}, starts)
}

func TestAnUnsuitableSideTableIsReported(t *testing.T) {
	testtier.Slow(t)
	for _, tt := range []struct {
		partitions   int32
		policy, want string
	}{
		{partitions + 1, "compact", "has 5 partitions, want 4"},
		{partitions, "delete", "has cleanup.policy=delete, want compact"},
	} {
		t.Run(tt.policy, func(t *testing.T) {
			w := newWorld(t, fakeBroker(t))
			w.recreateSide(t, tt.partitions, tt.policy)
			w.produce(t, 400)
			r := w.replica(t, "a")
			var log lines

			stop := r.inProcess(t, func(c *Config) { c.Logger = log.logger(t) })

			log.wait(t, fmt.Sprintf(`topic %s %s" reason=topic`, w.Side, tt.want))
			require.Empty(t, w.visible(t, w.table()))
			w.recreateSide(t, partitions, "compact")
			w.waitConsumed(t)
			stop()
			w.requireExact(t, r.Dir)
		})
	}
}

// The state must learn that the side rows are gone, so the store must not keep them.
func TestARecreatedSideTableIsEmptyAtTheNextAssignment(t *testing.T) {
	testtier.Slow(t)
	for name, stallTimeout := range map[string]time.Duration{"at an epoch": time.Hour, "while idle": stallAfter} {
		t.Run(name, func(t *testing.T) {
			cluster := kafkatest.Start(t, kfake.DefaultNumPartitions(1), kfake.MaxVersions(kversion.V4_0_0()))
			w := newWorld(t, cluster.ListenAddrs())
			cfg := w.replica(t, "a").config(slog.New(slog.NewTextHandler(t.Output(), nil)))
			cfg.StallAfter = stallTimeout
			rt, err := New(cfg)
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			ended := make(chan error, 1)
			go func() { ended <- rt.Run(ctx) }()
			w.produce(t, 1000)
			w.waitConsumed(t)

			w.recreateSide(t, partitions, "compact")
			if stallTimeout == time.Hour {
				w.produce(t, 40)
			}

			require.ErrorContains(t, <-ended, "has map[], the table map[k")
		})
	}
}

func TestASilentRestoreOfTheSideTableIsReportedAndEndsTheAttempt(t *testing.T) {
	testtier.Slow(t)
	cluster, w, r := withoutDisk(t)
	var ended endings
	var log lines
	silent, _ := silence(t, cluster, w.Side, recoveryWait, func() bool { return ended.stalls() > 0 })
	silent.Store(true)
	side := w.read(t, w.Side)
	var want []PartitionStatus
	for p := range int32(partitions) {
		want = append(want, PartitionStatus{Partition: p, State: "recovering", Remaining: side[p][len(side[p])-1].Offset + 1})
	}

	rt, stop := r.run(t, func(c *Config) { c.Observer, c.StallAfter, c.Logger = &ended, stallAfter, log.logger(t) })

	wait(t, time.Minute, func() bool { return fmt.Sprint(rt.Status()) == fmt.Sprint(want) }, func() string { return fmt.Sprint(rt.Status(), want) })
	log.wait(t, w.Side+"/") // whichever partition stalls first
	w.produce(t, 1000)
	w.waitConsumed(t)
	require.Equal(t, 1, ended.all())
	stop()
	w.requireExact(t, r.Dir)
}

func TestASideStoreThatCannotBeOpenedEndsTheAttempt(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	require.NoError(t, os.MkdirAll(r.Dir, 0o700))
	broken := filepath.Join(r.Dir, w.Side+".0")
	require.NoError(t, os.WriteFile(broken, nil, 0o600)) // where a directory should be
	w.produce(t, 400)

	rt, stop := r.run(t, nil)

	wait(t, time.Minute, func() bool { return reason(rt.Fault()) == "disk" }, func() string { return fmt.Sprint(rt.Fault()) })
	require.NoError(t, os.Remove(broken))
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

func TestAFullDiskDeletesTheSideStoresOfOthers(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	rt, err := New(r.config(slog.New(slog.DiscardHandler)))
	require.NoError(t, err)
	for _, name := range []string{w.Side + ".0", w.Side + ".1", "probe/full"} { // the probe cannot be written
		require.NoError(t, os.MkdirAll(filepath.Join(r.Dir, name), 0o700))
	}
	rt.stores.SetOwned(w.Side, []int32{0})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	rt.yieldPartitions(ctx)

	require.DirExists(t, filepath.Join(r.Dir, w.Side+".0"))
	require.NoDirExists(t, filepath.Join(r.Dir, w.Side+".1"))
}

type unread struct{}

func (unread) Reset(int32) bool                   { return false }
func (unread) Applied(int32, []tablestore.Change) {}

// Views follow the table, but not the side table.
func TestAStandbyWithReadersFollowsTheSideTable(t *testing.T) {
	testtier.Slow(t)
	w := newWorld(t, fakeBroker(t))
	a, b := w.replica(t, "a"), w.replica(t, "b")
	a.inProcess(t, nil)
	w.produce(t, 1000)
	w.waitConsumed(t)
	b.Standby = true
	cfg := b.config(slog.New(slog.NewTextHandler(t.Output(), nil)))
	cfg.Stores = tablestore.NewStores(b.Dir, time.Hour, cfg.Logger)
	t.Cleanup(func() { require.NoError(t, cfg.Stores.Close()) })
	views, err := tablestore.NewFollower(tablestore.FollowerConfig{Client: cfg.Client, Stores: cfg.Stores, Table: w.table(), Boundary: boundary, Logger: cfg.Logger})
	require.NoError(t, err)
	views.SendTo(unread{})
	inBackground(t, views.Run)
	rt, err := New(cfg)
	require.NoError(t, err)

	inBackground(t, rt.Run)

	require.Len(t, rt.standbys, 1)
	w.waitWarm(t, rt)
	w.produce(t, 1000)
	w.waitConsumed(t)
	w.waitWarm(t, rt)
	for _, p := range rt.Standby() {
		require.Zero(t, p.Remaining)
	}
}

func TestSideRowsNeedASideTable(t *testing.T) {
	tx := transaction{[]partitionEpoch{{partition: newOwnedPartition(0, 10, nil), epoch: &ledgerEpoch{rows: map[string]int{"k": 1}, side: true}}}}
	require.ErrorIs(t, tx.write(), errNoSideTable)
}
