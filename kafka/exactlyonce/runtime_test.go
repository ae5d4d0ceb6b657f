package exactlyonce

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"deliverystat/kafka"
	"deliverystat/kafka/offsetmetadata"
	"deliverystat/kafka/tablestore"
)

// behaviour is what the runtime promises, shown on the broker that it is given:
// the fake one with the tag slow, Apache Kafka with the tag e2e.
var behaviour = []struct {
	name string
	test func(t *testing.T, brokers []string)
}{
	{"counts exactly", countsExactly},
	{"killed at each point of an epoch", killedAtEachPoint},
	{"another replica takes over", anotherTakesOver},
	{"a zombie is fenced and rejoins", zombieIsFenced},
	{"a zombie that has written nothing yet is fenced", idleZombieIsFenced},
	{"a second replica joins and leaves", replicaJoins},
	{"a state outlives a rebalance unless its table changes", statesOutliveRebalances},
	{"an expelled replica holds up nobody", expelledIsNotWaitedFor},
	{"one of two replicas with the same name ends", twinsEnd},
	{"an assignment commits the offsets of idle partitions", idlePartitionsAreCommitted},
	{"a replica whose disk fails leaves its partitions to others", brokenDiskStepsAside},
	{"a panic in a callback commits nothing of it", panicCommitsNothing},
	{"an open transaction that nobody may end is named", openTransactionIsNamed},
	{"rows that are aborted during a recovery leave the store", abortedRowsLeaveTheStore},
	{"a former member that holds the table is fenced", formerMemberIsFenced},
	{"a writer of the input that hangs is fenced", hangingWriterIsFenced},
	{"records that retention removed are counted as lost", trimmedInputIsCounted},
	{"an idle partition moves behind transaction markers", markersAreSkipped},
	{"the offset of an operator is recognized", operatorsOffsetIsRecognized},
	{"an offset of another log is not used", anotherLogIsDetected},
	{"the stores of a killed standby are prefixes", standbyIsAPrefix},
	{"a former member that holds only the side table is fenced", sideTableIsFenced},
	{"an assignment has the log start of the side table", sideLogStartIsReported},
	{"a standby takes over", standbyTakesOver},
	{"a standby that is too old starts empty", oldStandbyStartsEmpty},
	{"an added standby restores before it joins", standbyRestoresFirst},
	{"a standby with a new disk gives up its partitions", newDiskGivesUpPartitions},
	{"a standby that restarts with its disk joins at once", restartJoinsAtOnce},
	{"a restoring standby takes over from a dead member", restoringStandbyTakesOver},
}

// The other behaviours take minutes, and run in TestOnFakeBroker with the tag slow.
func TestCountsExactly(t *testing.T) { countsExactly(t, fakeBroker(t)) }

func countsExactly(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	r := w.replica(t, "a")
	w.produce(t, 5000)
	p := r.start(t)
	w.produce(t, 5000)
	w.waitConsumed(t)
	p.stop(t)
	w.requireExact(t, r.Dir)
}

// Whatever point of an epoch a replica is killed at, the next one gives the
// same tables as if nothing had happened: on the same disk, on an empty one.
func killedAtEachPoint(t *testing.T, brokers []string) {
	for _, point := range []string{"begun", "mid-produce", "produced", "before-commit", "after-commit", "stored"} {
		for _, disk := range []string{"same", "empty"} {
			t.Run(point+"/"+disk, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, brokers)
				r := w.replica(t, "a")
				dying := r
				dying.CrashPoint, dying.CrashAt = point, 3
				p := dying.start(t)
				for range 6 { // several epochs
					w.produce(t, 1000)
				}
				p.waitKilled(t)
				w.requireStores(t, r.Dir)
				marked := w.markStores(t, r.Dir)
				require.NotEmpty(t, marked)
				if disk == "empty" {
					require.NoError(t, os.RemoveAll(r.Dir))
					marked = nil
				}
				p = r.start(t)
				w.produce(t, 1000)
				w.waitConsumed(t)
				p.stop(t)
				require.Equal(t, marked, w.unmarkStores(t, r.Dir), "partitions whose stores survived the kill")
				w.requireExact(t, r.Dir)
			})
		}
	}
}

// A replica that does not come back loses its partitions, and its open
// transaction, to another.
func anotherTakesOver(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	a, b := w.replica(t, "a"), w.replica(t, "b")
	a.CrashPoint, a.CrashAt = "produced", 3
	p := a.start(t)
	for range 6 {
		w.produce(t, 1000)
	}
	p.waitKilled(t)
	p = b.start(t)
	w.produce(t, 1000)
	w.waitConsumed(t)
	p.stop(t)
	w.requireExact(t, a.Dir, b.Dir)
}

// A process that was paused while another took over wakes up with an epoch that it must not commit.
func zombieIsFenced(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	a, b := w.replica(t, "a"), w.replica(t, "b")
	pa := a.start(t)
	w.produce(t, 2000)
	w.waitConsumed(t)
	w.produce(t, 500)
	require.NoError(t, pa.cmd.Process.Signal(syscall.SIGSTOP))
	w.produce(t, 2000)
	pb := b.start(t)
	w.waitConsumed(t)
	require.NoError(t, pa.cmd.Process.Signal(syscall.SIGCONT))
	w.produce(t, 2000)
	w.waitConsumed(t)
	w.waitMembers(t, "a", "b") // it has rejoined by itself
	w.produce(t, 2000)
	w.waitConsumed(t)
	pa.stop(t)
	pb.stop(t)
	w.requireExact(t, a.Dir, b.Dir)
}

// A process is paused before its epoch has written anything, so it has no transaction to abort and its
// producer is not fenced. When it wakes up, only the offsets in its transaction reveal that its
// partitions have moved, even if they were idle and it writes only the rows of the assignment.
func idleZombieIsFenced(t *testing.T, brokers []string) {
	for name, epoch := range map[string]int{"with an assignment": 1, "with events": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, brokers)
			a, b := w.replica(t, "a"), w.replica(t, "b")
			a.CrashPoint, a.CrashAt, a.Freeze = "begun", epoch, true
			pa := a.start(t)
			for range 2 * (epoch - 1) {
				w.produce(t, 1000)
			}
			pa.log.wait(t, freezing)
			// As the end of its session would do it. Expel would fence its producer as well.
			_, err := kadm.NewClient(w.client).LeaveGroup(t.Context(), kadm.LeaveGroup(w.Group).InstanceIDs("a"))
			require.NoError(t, err)
			pb := b.start(t)
			w.produce(t, 1000)
			w.waitConsumed(t)
			require.NoError(t, pa.cmd.Process.Signal(syscall.SIGCONT))
			w.waitMembers(t, "a", "b") // it has rejoined by itself
			pa.stop(t)
			pb.stop(t)
			w.requireExact(t, a.Dir, b.Dir)
			require.Contains(t, pa.log.String(), "reason=fenced")
		})
	}
}

func replicaJoins(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	a, b := w.replica(t, "a"), w.replica(t, "b")
	pa := a.start(t)
	w.produce(t, 2000)
	pb := b.start(t)
	w.waitMembers(t, "a", "b")
	w.produce(t, 2000)
	w.waitConsumed(t)
	pb.kill()
	w.produce(t, 2000)
	w.waitConsumed(t)
	pa.stop(t)
	w.requireExact(t, a.Dir, b.Dir)
}

// A dead member that is expelled leaves its partitions, and what its open
// transaction held back, to the others at once: all else would last for hours.
func expelledIsNotWaitedFor(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	a, b := w.replica(t, "a"), w.replica(t, "b")
	patient := func(c *Config) {
		c.SessionTimeout, c.CommitTimeout, c.FenceAfter = 5*time.Minute, 5*time.Minute, time.Hour
	}
	stop := a.inProcess(t, patient)
	w.produce(t, 1000)
	w.waitConsumed(t)
	stop()
	left := w.open(t, w.Group+"/a") // as if it had died in the midst of an epoch
	left.add(t, w.table(), 2)
	left.pend(t, w.Group, w.Input, 1)
	w.produce(t, 1000)
	stop = b.inProcess(t, patient)
	client := w.cluster(t)

	member, err := Expel(t.Context(), client, w.Group, "a")

	require.NoError(t, err)
	require.True(t, member)
	w.waitConsumed(t)
	member, err = Expel(t.Context(), client, w.Group, "a")
	require.NoError(t, err)
	require.False(t, member)
	stop()
	w.requireExact(t, a.Dir, b.Dir)
}

// Two processes with one name must not fence each other in turn for ever: one
// of them ends, and says why.
func twinsEnd(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	older := w.replica(t, "a")
	pa := older.start(t)
	w.produce(t, 1000)
	w.waitConsumed(t)
	younger := w.replica(t, "a")
	younger.Dir = filepath.Join(t.TempDir(), "younger")
	pb := younger.start(t)
	var ended, stays *process
	wait(t, 60*time.Second, func() bool {
		w.produce(t, 100)
		select {
		case <-pa.exited:
			ended, stays = pa, pb
		case <-pb.exited:
			ended, stays = pb, pa
		default:
		}
		return ended != nil
	}, func() string { return "both live on" })
	require.Equal(t, 1, ended.cmd.ProcessState.ExitCode())
	require.Contains(t, ended.log.String(), ErrFencedInstance.Error())
	w.produce(t, 1000)
	w.waitConsumed(t)
	stays.stop(t)
	w.requireExact(t, older.Dir, younger.Dir)
}

// A partition without input also writes at assignment, with its offset in the same transaction:
// otherwise its owner could not be fenced.
func idlePartitionsAreCommitted(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	r := w.replica(t, "a")
	p := r.start(t)
	wait(t, 30*time.Second, func() bool {
		offsets, err := kadm.NewClient(w.client).FetchOffsets(t.Context(), w.Group)
		if err != nil {
			return false
		}
		for p := range int32(partitions) {
			if o, ok := offsets.Lookup(w.Input, p); !ok || o.At != 0 {
				return false
			}
		}
		return true
	}, func() string { return "not every partition has offset 0 committed" })
	p.stop(t)
	require.Len(t, w.read(t, w.Totals)[0], partitions)
	for p, rows := range w.read(t, w.table()) {
		require.Equal(t, boundary, string(rows[0].Key), p)
	}
	w.requireExact(t, r.Dir)
}

// A replica whose disk is unwritable must not hold partitions that another could serve. It rejoins
// when the disk recovers.
func brokenDiskStepsAside(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	a, b := w.replica(t, "a"), w.replica(t, "b")
	pa := a.start(t)
	w.produce(t, 1000)
	w.waitConsumed(t)
	require.NoError(t, os.WriteFile(b.Dir, nil, 0o600)) // where a directory should be
	rt, stop := b.run(t, nil)
	wait(t, 30*time.Second, func() bool { return rt.Fault() != nil }, func() string { return "it has no fault" })
	w.produce(t, 1000)
	w.waitConsumed(t)
	require.Empty(t, rt.Status())

	require.NoError(t, os.Remove(b.Dir))
	wait(t, 30*time.Second, func() bool { return len(rt.Status()) > 0 }, func() string { return "it does not come back" })
	w.produce(t, 1000)
	w.waitConsumed(t)
	stop()
	pa.stop(t)
	w.requireExact(t, a.Dir, b.Dir)
}

// inProcess runs the application in this process.
func (r replica) inProcess(t *testing.T, tune func(*Config)) (stop func()) {
	t.Helper()
	_, stop = r.run(t, tune)
	return stop
}

// run is inProcess that also returns the runtime.
func (r replica) run(t *testing.T, tune func(*Config)) (rt *Runtime, stop func()) {
	t.Helper()
	cfg := r.config(slog.New(slog.NewTextHandler(t.Output(), nil)))
	if tune != nil {
		tune(&cfg)
	}
	rt, err := New(cfg)
	require.NoError(t, err)
	return rt, inBackground(t, rt.Run)
}

// A callback that panics half way ends the attempt; the record is processed
// again from the committed state.
func panicCommitsNothing(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	r := w.replica(t, "a")
	var mu sync.Mutex
	panics := 0
	stop := r.inProcess(t, func(c *Config) {
		c.Callbacks = map[string]Callback{w.Input: CallbackOf(func(l *ledger, r *kafka.Record) error {
			err := l.observe(r)
			mu.Lock()
			defer mu.Unlock()
			if r.Offset == 300 && panics < 2 {
				panics++
				panic("half a callback")
			}
			return err
		})}
	})
	w.produce(t, 4000)
	w.waitConsumed(t)
	stop()
	require.Equal(t, 2, panics)
	w.requireExact(t, r.Dir)
}

// A transaction in the way that is not ours to abort is waited for: first of the offsets, then of the table. The
// log says so, and where the transaction is.
func openTransactionIsNamed(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	w.produce(t, 400)
	table, offsets := w.open(t, "stranger-of-"+w.table()), w.open(t, "stranger-of-"+w.Group)
	table.add(t, w.table(), 2)
	offsets.pend(t, w.Group, w.Input, 2)
	r := w.replica(t, "a")
	var log lines
	stop := r.inProcess(t, func(c *Config) {
		c.FenceAfter = 20 * time.Millisecond
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})
	log.wait(t, `"waiting for an open transaction on the group's offsets before joining" group=`+w.Group)
	offsets.abort(t)
	log.wait(t, fmt.Sprintf(`"recovery is waiting for an open transaction" group=%s instance_id=a topic=%s partition=2 producer_id=%d start_offset=0`,
		w.Group, w.table(), table.producer))
	table.abort(t)
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// The store has a row whose commit was acknowledged. The brokers have lost the marker, and an operator aborts the transaction.
func abortedRowsLeaveTheStore(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	w.produce(t, 400)
	hanging := w.open(t, "stranger-of-"+w.table())
	hanging.add(t, w.table(), 2)
	r := w.replica(t, "a")
	cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: brokers}, w.table())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	stores := tablestore.NewStores(r.Dir, time.Hour, slog.New(slog.DiscardHandler))
	store := stores.Get(w.table(), 2)
	store.Acquire(t)
	_, _, err = store.Open(t.Context(), t, cluster, w.table())
	require.NoError(t, err)
	require.NoError(t, store.Put(t, []tablestore.Change{{Key: "k", Value: []byte("1")}}, 0))
	require.NoError(t, stores.Close())
	var log lines
	stop := r.inProcess(t, func(c *Config) {
		c.FenceAfter = 20 * time.Millisecond
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})
	// A recovery that is only slow causes such warnings too, but not for three seconds.
	wait(t, time.Minute, func() bool { return strings.Count(log.String(), "recovery is waiting") >= 30 }, log.String)

	hanging.abort(t)

	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// A former member died before its transaction had offsets, so only a recovery meets it.
func formerMemberIsFenced(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	w.produce(t, 400)
	w.open(t, w.Group+"/dead").add(t, w.table(), 2)
	r := w.replica(t, "a")
	var log lines
	stop := r.inProcess(t, func(c *Config) {
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})
	log.wait(t, "transactional_id="+w.Group+"/dead")
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// A dead member of the group that writes our input left a transaction open: what
// was written behind it must not wait for the transaction's timeout. Those of
// others are none of our business.
func hangingWriterIsFenced(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	r := w.replica(t, "a")
	writers := "writers-of-" + w.Input
	dead, other := w.open(t, writers+"/dead"), w.open(t, "others-of-"+w.Input+"/alive")
	dead.add(t, w.Input, 2)
	other.add(t, w.Input, 1)
	var log lines
	stop := r.inProcess(t, func(c *Config) {
		c.FenceAfter = 200 * time.Millisecond
		c.InputWriters = []string{writers}
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})
	w.produce(t, 400)
	log.wait(t, "transactional_id="+writers+"/dead")
	w.waitVisible(t, w.Input, 2)
	require.NotContains(t, log.String(), "alive")
	other.abort(t)
	w.waitVisible(t, w.Input, 1)
	w.produce(t, 400) // behind the markers
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// Records that are gone before they were read do not vanish in silence.
func trimmedInputIsCounted(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	r := w.replica(t, "a")
	p := r.start(t)
	w.produce(t, 400)
	w.waitConsumed(t)
	p.stop(t)
	p0 := int64(w.perPart[0])
	w.produce(t, 400)
	var trim kadm.Offsets
	trim.Add(kadm.Offset{Topic: w.Input, Partition: 0, At: p0 + 7})
	_, err := kadm.NewClient(w.client).DeleteRecords(t.Context(), trim)
	require.NoError(t, err)

	lost := map[int64]int{}
	for _, in := range w.inputs(t, r) {
		lost[in.Lost]++
		if in.Lost > 0 {
			require.Equal(t, p0, in.Committed)
			require.Equal(t, p0+7, in.Start)
		}
	}
	require.Equal(t, map[int64]int{0: partitions - 1, 7: 1}, lost)
}

// An input that is written by transactions ends in a marker, and perhaps in records of an
// aborted one. To an operator the group has read all of it, and nothing was lost once
// retention has removed what nobody could read.
func markersAreSkipped(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	r := w.replica(t, "a")
	for i, commit := range []bool{true, false} {
		writer := w.open(t, fmt.Sprintf("writer-%d-of-%s", i, w.Input))
		writer.add(t, w.Input, 2)
		writer.end(t, commit)
	}
	w.produced["k"]++
	w.perPart[2]++
	w.inputs(t, r) // waits until the group has committed the end

	admin := kadm.NewClient(w.client)
	ends, err := admin.ListEndOffsets(t.Context(), w.Input)
	require.NoError(t, err)
	end, _ := ends.Lookup(w.Input, 2)
	require.Equal(t, int64(4), end.Offset)
	committed, err := admin.FetchOffsets(t.Context(), w.Group)
	require.NoError(t, err)
	at, _ := committed.Lookup(w.Input, 2)
	m, ours := offsetmetadata.Parse(at.Metadata)
	require.True(t, ours)
	require.Equal(t, offsetmetadata.LastRecord{Sum: kafka.Sum("k", []byte("1")), Before: 3}, m.Last, "the record that was read last")
	for _, in := range w.inputs(t, r) {
		require.False(t, in.Replaced)
		require.Equal(t, in.Committed, in.Start)
	}
	_, err = admin.DeleteRecords(t.Context(), ends.Offsets())
	require.NoError(t, err)
	for _, in := range w.inputs(t, r) {
		require.Zero(t, in.Lost)
	}
	w.requireExact(t, r.Dir)
}

// inputs runs a replica until it has consumed all, and returns where it began.
func (w *world) inputs(t *testing.T, r replica) (inputs [partitions]Input) {
	t.Helper()
	starts := make(chan Input, 100)
	stop := r.inProcess(t, func(c *Config) {
		c.StallAfter = stallAfter // idle partitions are checked several times within it
		c.NewState = func(p int32) State {
			return &ledger{n: w.names, partition: p, counts: map[string]int{}, dirty: map[string]bool{}, starts: starts}
		}
	})
	for i := range inputs {
		inputs[i] = <-starts
	}
	w.waitConsumed(t)
	stop()
	return inputs
}

// An offset committed with an epoch is only as reliable as the table, which brokers can truncate. An
// operator's reset is honored.
func operatorsOffsetIsRecognized(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	r := w.replica(t, "a")
	w.produce(t, 400)
	for _, in := range w.inputs(t, r) {
		require.False(t, in.Ours, "nobody has committed yet")
	}
	for _, in := range w.inputs(t, r) {
		require.True(t, in.Ours)
	}
	r.expel(t) // offsets are reset while nobody uses them
	var reset kadm.Offsets
	for p, n := range w.perPart {
		reset.Add(kadm.Offset{Topic: w.Input, Partition: int32(p), At: int64(n)})
	}
	require.NoError(t, kadm.NewClient(w.client).CommitAllOffsets(t.Context(), w.Group, reset))
	for _, in := range w.inputs(t, r) {
		require.False(t, in.Ours)
	}
	w.requireExact(t, r.Dir)
}

// A recreated or truncated topic may be long enough for the old offset again by the time it is checked.
func anotherLogIsDetected(t *testing.T, brokers []string) {
	admin := func(w *world) *kadm.Client { return kadm.NewClient(w.client) }
	for name, change := range map[string]func(*offsetmetadata.Metadata){
		"of the same":      func(*offsetmetadata.Metadata) {},
		"of another topic": func(m *offsetmetadata.Metadata) { m.TopicID = "0123" },
		"of another end":   func(m *offsetmetadata.Metadata) { m.Last.Sum++ },
		"of any end":       func(m *offsetmetadata.Metadata) { m.Last.Sum = 0 },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, brokers)
			r := w.replica(t, "a")
			w.produce(t, 400)
			w.inputs(t, r)
			r.expel(t)
			committed, err := admin(w).FetchOffsets(t.Context(), w.Group)
			require.NoError(t, err)
			var other kadm.Offsets
			committed.Each(func(o kadm.OffsetResponse) {
				m, ours := offsetmetadata.Parse(o.Metadata)
				require.True(t, ours)
				require.NotZero(t, m.Last.Sum)
				change(&m)
				o.Metadata = m.String()
				other.Add(o.Offset)
			})
			require.NoError(t, admin(w).CommitAllOffsets(t.Context(), w.Group, other))

			for _, in := range w.inputs(t, r) {
				require.Positive(t, in.Committed)
				require.Equal(t, strings.HasPrefix(name, "of another"), in.Replaced)
				if in.Replaced {
					require.Zero(t, in.Start)
				} else {
					require.Equal(t, in.Committed, in.Start)
				}
			}
		})
	}
}

func (w *world) waitMembers(t *testing.T, want ...string) {
	t.Helper()
	var last string
	wait(t, 60*time.Second, func() bool {
		groups, err := kadm.NewClient(w.client).DescribeGroups(t.Context(), w.Group)
		if err != nil {
			last = err.Error()
			return false
		}
		g := groups[w.Group]
		last = g.State
		have := map[string]bool{}
		for _, m := range g.Members {
			if m.InstanceID != nil {
				have[*m.InstanceID] = true
			}
		}
		last += fmt.Sprint(have)
		for _, i := range want {
			if !have[i] {
				return false
			}
		}
		return g.State == "Stable"
	}, func() string { return "group: " + last })
}
