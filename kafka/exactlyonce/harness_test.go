package exactlyonce

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/stretchr/testify/require"
	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// The test application counts the records of each key. That is not idempotent,
// so an epoch that is lost or repeated shows in a row. At the end of each epoch
// it writes a boundary row with the next offset, last, and emits its total. It
// repeats each count in the side table, and fails permanently if that ever differs from the table.

const (
	boundary   = "\x00progress"
	partitions = 4
)

type names struct{ Input, Group, Totals, Side string }

func (n names) table() string { return n.Group + "-table" }

type ledger struct {
	n         names
	partition int32
	counts    map[string]int
	dirty     map[string]bool
	next      int64
	total     int
	started   bool
	committed int            // epochs
	starts    chan<- Input   // may be nil
	side      Table          // nil without one
	cut       map[string]int // the rows of the last epoch
	err       error          // of Committed
}

func (l *ledger) Recover(a *Assignment) error {
	in := a.Inputs[0]
	_, rows, failed := a.Rows()
	reflects := int64(-1)
	for k, v := range rows {
		n, err := strconv.Atoi(string(v))
		if err != nil {
			return err
		}
		if k == boundary {
			reflects = int64(n)
			continue
		}
		l.counts[k] = n
		l.total += n
	}
	if former, ok := a.Former.(*ledger); ok { // so that every test notices one that is outdated
		l.counts, l.total = former.counts, former.total
	}
	l.side = a.Side
	if err := errors.Join(failed(), l.scanSide()); err != nil {
		return err
	}
	if reflects < 0 { // the table is empty, whatever is committed
		in.StartAt(in.LogStart)
	}
	l.next = in.Start
	if l.starts != nil {
		l.starts <- *in
	}
	return failed()
}

// scanSide compares the side table with the counts.
func (l *ledger) scanSide() error {
	if l.side == nil {
		return nil
	}
	const page = 10
	got := map[string]int{}
	for after, more := "", true; more; {
		rows, err := l.side.Scan(after, page)
		if err != nil {
			return err
		}
		for _, row := range rows {
			after = row.Key
			got[row.Key], _ = strconv.Atoi(string(row.Value))
		}
		more = len(rows) == page
	}
	delete(got, "mark") // see markStores
	want := maps.Clone(l.counts)
	delete(want, "mark")
	if !maps.Equal(want, got) {
		return Permanent(fmt.Errorf("the side table of partition %d has %v, the table %v", l.partition, got, want))
	}
	return nil
}

func (l *ledger) observe(r *kafka.Record) error {
	if l.err != nil {
		return l.err
	}
	l.counts[string(r.Key)]++
	l.total++
	l.dirty[string(r.Key)] = true
	l.next = r.Offset + 1
	return nil
}

func (l *ledger) Cut() Epoch {
	l.cut = nil
	if len(l.dirty) == 0 && l.started {
		return nil
	}
	l.started = true
	e := &ledgerEpoch{totals: l.n.Totals, partition: l.partition, next: l.next, total: l.total, rows: map[string]int{}}
	for k := range l.dirty {
		e.rows[k] = l.counts[k]
	}
	clear(l.dirty)
	l.cut, e.side = e.rows, l.side != nil
	return e
}

func (l *ledger) Committed() {
	l.committed++
	if l.side == nil {
		return
	}
	for key, n := range l.cut {
		if got, err := l.side.Get(key); err != nil {
			l.err = err
		} else if string(got) != strconv.Itoa(n) {
			l.err = Permanent(fmt.Errorf("side row %s is %q after the commit of %d", key, got, n))
		}
	}
}

func (l *ledger) Skip(_ string, next int64) { l.next, l.started = next, false }

type ledgerEpoch struct {
	totals    string
	partition int32
	next      int64
	total     int
	rows      map[string]int
	side      bool
}

func (e *ledgerEpoch) Write(w *Writer) error {
	for k, n := range e.rows {
		w.Row(k, []byte(strconv.Itoa(n)))
		if e.side {
			w.SideRow(k, []byte(strconv.Itoa(n)))
		}
	}
	w.Row(boundary, []byte(strconv.FormatInt(e.next, 10)))
	w.Record(e.totals, strconv.Itoa(int(e.partition)), []byte(strconv.Itoa(e.total)), nil)
	return nil
}

func (n names) graph() *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(n.Group), InputTopic(n.Input), OutputTopic(n.Totals), TableTopic())
}

// replica is what one process, or goroutine, of the application needs.
type replica struct {
	Brokers    []string
	Names      names
	Instance   string
	Dir        string
	Standby    bool
	CrashPoint string // where to die
	CrashAt    int    // which time
	Freeze     bool   // there, until it is woken, instead
}

func (r replica) config(log *slog.Logger) Config {
	return Config{
		Client: kafka.ClientConfig{Brokers: r.Brokers}, Graph: r.Names.graph(), Callbacks: map[string]Callback{r.Names.Input: CallbackOf((*ledger).observe)},
		SideTable: r.Names.Side, Instance: r.Instance, StateDir: r.Dir, Standby: r.Standby, Logger: log,
		SessionTimeout: 6 * time.Second, CommitInterval: 10 * time.Millisecond, MaxEpochEvents: 500, FlushInterval: 50 * time.Millisecond,
		requestBytes: 1, // so that a kill meets transactions of which a part is written
		NewState: func(p int32) State {
			return &ledger{n: r.Names, partition: p, counts: map[string]int{}, dirty: map[string]bool{}}
		},
	}
}

// asProcess runs the application in this process until it is killed.
func (r replica) asProcess() error {
	cfg := r.config(slog.New(slog.NewTextHandler(os.Stderr, nil)))
	times := 0
	var mu sync.Mutex
	cfg.crash = func(point string) {
		mu.Lock()
		defer mu.Unlock()
		if point != r.CrashPoint {
			return
		}
		if times++; times != r.CrashAt {
			return
		}
		if !r.Freeze {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			return
		}
		// Other threads stop a little later, so each goroutine that gets here blocks itself.
		woken := make(chan os.Signal, 1)
		signal.Notify(woken, syscall.SIGCONT)
		cfg.Logger.Info(freezing)
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
		<-woken
	}
	if r.Freeze {
		cfg.CommitTimeout = 5 * time.Minute // it must not give up by itself
	}
	rt, err := New(cfg)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() { // the parent closes the pipe to end us, and so does its death
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	return rt.Run(ctx)
}

// freezing is the last line that a replica prints before it freezes.
const freezing = "standing still"

const childVar = "EXACTLYONCE_TEST_REPLICA"

func TestMain(m *testing.M) {
	if spec := os.Getenv(childVar); spec != "" {
		var r replica
		err := json.Unmarshal([]byte(spec), &r)
		if err == nil {
			err = r.asProcess()
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// process is the application as a process of its own, so that it can be killed.
type process struct {
	cmd    *exec.Cmd
	stdin  io.Closer
	log    *lines
	exited chan struct{}
}

func (r replica) start(t *testing.T) *process {
	t.Helper()
	spec, err := json.Marshal(r)
	require.NoError(t, err)
	p := &process{cmd: exec.Command(os.Args[0]), log: &lines{}, exited: make(chan struct{})}
	p.cmd.Env = append(os.Environ(), childVar+"="+string(spec))
	p.cmd.Stderr = p.log
	p.stdin, err = p.cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, p.cmd.Start())
	go func() {
		_ = p.cmd.Wait()
		close(p.exited)
	}()
	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			t.Logf("log of %s:\n%s", r.Instance, p.log)
		}
	})
	return p
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have exited
	<-p.exited
}

// stop ends the process in good order.
func (p *process) stop(t *testing.T) {
	t.Helper()
	require.NoError(t, p.stdin.Close())
	select {
	case <-p.exited:
	case <-time.After(20 * time.Second):
		t.Fatal("the replica did not stop")
	}
	require.Equal(t, 0, p.cmd.ProcessState.ExitCode(), p.log.String())
}

// waitKilled waits until the process has killed itself at its crash point.
func (p *process) waitKilled(t *testing.T) {
	t.Helper()
	select {
	case <-p.exited:
	case <-time.After(60 * time.Second):
		t.Fatal("the crash point was not reached")
	}
	require.Equal(t, syscall.SIGKILL, p.cmd.ProcessState.Sys().(syscall.WaitStatus).Signal(), p.log.String())
}

// world is the broker, the topics of one test, and what was produced.
type world struct {
	brokers []string
	client  *kgo.Client
	names
	keys     int // over which produce spreads its records
	produced map[string]int
	perPart  [partitions]int
}

func fakeBroker(t *testing.T, options ...kfake.Opt) []string {
	t.Helper()
	c := kafkatest.Start(t, append(options, kfake.DefaultNumPartitions(1))...)
	return c.ListenAddrs()
}

func newWorld(t *testing.T, brokers []string) *world {
	t.Helper()
	id := strings.ReplaceAll(t.Name(), "/", "-") + "-" + strconv.FormatInt(time.Now().UnixNano()%1e6, 10)
	w := &world{brokers: brokers, names: names{Input: id + "-in", Group: id, Totals: id + "-totals", Side: id + "-side"}, keys: 97, produced: map[string]int{}}
	var err error
	// By default, the client would remember for five seconds that a new topic is unknown.
	w.client, err = kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(50*time.Millisecond))
	require.NoError(t, err)
	t.Cleanup(w.client.Close)
	w.create(t, w.Input, partitions, nil)
	w.create(t, w.Totals, 1, nil)
	w.create(t, w.table(), partitions, map[string]*string{"cleanup.policy": new("compact")})
	w.create(t, w.Side, partitions, map[string]*string{"cleanup.policy": new("compact")})
	return w
}

func (w *world) create(t *testing.T, topic string, n int32, config map[string]*string) {
	t.Helper()
	admin := kadm.NewClient(w.client)
	_, err := admin.CreateTopic(t.Context(), n, 1, config, topic)
	require.NoError(t, err)
	// The controller responds before the brokers know the topic, and clients give up soon.
	wait(t, 60*time.Second, func() bool {
		topics, err := admin.ListTopics(t.Context(), topic)
		return err == nil && topics.Error() == nil && len(topics[topic].Partitions) == int(n)
	}, func() string { return "no broker knows " + topic })
}

func (w *world) replica(t *testing.T, instance string) replica {
	t.Helper()
	return replica{Brokers: w.brokers, Names: w.names, Instance: instance, Dir: filepath.Join(t.TempDir(), "state")}
}

// produce writes n records over keys "k0"… to the partitions of their keys.
func (w *world) produce(t *testing.T, n int) {
	t.Helper()
	records := make([]*kgo.Record, n)
	for i := range records {
		key := "k" + strconv.Itoa(i%w.keys)
		p := kafka.Murmur2.Partition([]byte(key), partitions)
		records[i] = &kgo.Record{Topic: w.Input, Partition: p, Key: []byte(key), Value: []byte("v")}
		w.produced[key]++
		w.perPart[p]++
	}
	require.NoError(t, w.client.ProduceSync(t.Context(), records...).FirstErr())
}

// waitConsumed waits until the group has committed the end of the input.
func (w *world) waitConsumed(t *testing.T) {
	t.Helper()
	admin := kadm.NewClient(w.client)
	ends, err := admin.ListCommittedOffsets(t.Context(), w.Input)
	require.NoError(t, err)
	var last kadm.OffsetResponses
	wait(t, 60*time.Second, func() bool {
		if last, err = admin.FetchOffsets(t.Context(), w.Group); err != nil {
			return false
		}
		for p := range int32(partitions) {
			end, _ := ends.Lookup(w.Input, p)
			at, ok := last.Lookup(w.Input, p)
			if !ok || at.At < end.Offset {
				return false
			}
		}
		return true
	}, func() string { return fmt.Sprint("committed: ", last, err) })
}

// waitVisible waits until no transaction holds back the given partitions of a topic; with
// none given, any of them. One that a dead process left open hides what follows until
// the coordinator times it out.
func (w *world) waitVisible(t *testing.T, topic string, parts ...int32) {
	t.Helper()
	admin := kadm.NewClient(w.client)
	var hidden []int32
	wait(t, 60*time.Second, func() bool {
		ends, err := admin.ListEndOffsets(t.Context(), topic)
		require.NoError(t, err)
		visible, err := admin.ListCommittedOffsets(t.Context(), topic)
		require.NoError(t, err)
		hidden = nil
		ends.Each(func(end kadm.ListedOffset) {
			asked := len(parts) == 0 || slices.Contains(parts, end.Partition)
			if v, ok := visible.Lookup(topic, end.Partition); asked && (!ok || v.Offset < end.Offset) {
				hidden = append(hidden, end.Partition)
			}
		})
		return len(hidden) == 0
	}, func() string { return fmt.Sprintf("transactions are open in %s%v", topic, hidden) })
}

// wait polls until ok.
func wait(t *testing.T, limit time.Duration, ok func() bool, state func() string) {
	t.Helper()
	for end := time.Now().Add(limit); !ok(); {
		if time.Now().After(end) {
			t.Fatalf("waited %v; %s", limit, state())
		}
		_ = backoff.Pause(t.Context(), 10*time.Millisecond)
	}
}

// read returns the committed records of a topic per partition, once every
// transaction in it is decided.
func (w *world) read(t *testing.T, topic string) map[int32][]*kgo.Record {
	t.Helper()
	w.waitVisible(t, topic)
	return w.visible(t, topic)
}

// visible returns the records that can be read now.
func (w *world) visible(t *testing.T, topic string) map[int32][]*kgo.Record {
	t.Helper()
	ends, err := kadm.NewClient(w.client).ListCommittedOffsets(t.Context(), topic)
	require.NoError(t, err)
	client, err := kgo.NewClient(kgo.SeedBrokers(w.brokers...), kgo.ConsumeTopics(topic), kgo.KeepControlRecords(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	require.NoError(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	all, reached := map[int32][]*kgo.Record{}, map[int32]int64{}
	missing := func() (n int) {
		ends.Each(func(o kadm.ListedOffset) {
			if o.Offset > 0 && reached[o.Partition] < o.Offset {
				n++
			}
		})
		return n
	}
	for missing() > 0 {
		fetches := client.PollFetches(ctx)
		require.NoError(t, errors.Join(fetches.Err(), ctx.Err()))
		fetches.EachRecord(func(r *kgo.Record) {
			reached[r.Partition] = r.Offset + 1
			if !r.Attrs.IsControl() {
				all[r.Partition] = append(all[r.Partition], r)
			}
		})
	}
	return all
}

// requireExact compares tables, totals and local stores with what was produced.
func (w *world) requireExact(t *testing.T, dirs ...string) {
	t.Helper()
	table := w.read(t, w.table())
	counts := map[string]int{}
	for p, records := range table {
		next := 0
		for _, r := range records {
			n, err := strconv.Atoi(string(r.Value))
			require.NoError(t, err)
			if string(r.Key) == boundary {
				require.GreaterOrEqual(t, n, next, "the boundary of partition %d goes back", p)
				next = n
				continue
			}
			require.Greater(t, n, counts[string(r.Key)], "row %s of partition %d goes back", r.Key, p)
			counts[string(r.Key)] = n
		}
		require.Equal(t, boundary, string(records[len(records)-1].Key), "the boundary row is the last of partition %d", p)
	}
	require.Equal(t, w.produced, counts)
	totals := map[string]string{}
	for _, r := range w.read(t, w.Totals)[0] {
		totals[string(r.Key)] = string(r.Value)
	}
	for p, n := range w.perPart {
		require.Equal(t, strconv.Itoa(n), totals[strconv.Itoa(p)], "total of partition %d", p)
	}
	for _, dir := range dirs {
		for p := range int32(partitions) {
			requirePrefix(t, filepath.Join(dir, fmt.Sprintf("%s.%d", w.table(), p)), table[p])
		}
	}
	w.requireSide(t, dirs...)
}

// requireSide is requireExact for the side table.
func (w *world) requireSide(t *testing.T, dirs ...string) {
	t.Helper()
	if w.Side == "" {
		return
	}
	counts := map[string]int{}
	for p, records := range w.read(t, w.Side) {
		for _, r := range records {
			n, err := strconv.Atoi(string(r.Value))
			require.NoError(t, err)
			require.Greater(t, n, counts[string(r.Key)], "side row %s of partition %d goes back", r.Key, p)
			counts[string(r.Key)] = n
		}
		for _, dir := range dirs {
			requirePrefix(t, filepath.Join(dir, fmt.Sprintf("%s.%d", w.Side, p)), records)
		}
	}
	require.Equal(t, w.produced, counts, "side table")
}

// stored is a store that was left on disk.
type stored struct {
	Offset int64 // in the changelog
	rows   map[string]string
}

// readStored reads a store, or returns nil if there is none.
func readStored(t *testing.T, dir string) *stored {
	t.Helper()
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	disk, err := leveldb.OpenFile(dir, &opt.Options{ErrorIfMissing: true, Strict: opt.StrictAll})
	if errors.Is(err, os.ErrNotExist) {
		return nil // it was killed before it had one
	}
	require.NoError(t, err)
	defer func() { require.NoError(t, disk.Close()) }()
	s := &stored{Offset: -1, rows: map[string]string{}}
	all := disk.NewIterator(nil, nil)
	defer all.Release()
	for all.Next() {
		if key := string(all.Key()); key == "m" {
			require.NoError(t, json.Unmarshal(all.Value(), s))
		} else {
			s.rows[strings.TrimPrefix(key, "d")] = string(all.Value())
		}
	}
	require.NoError(t, all.Error())
	return s
}

// requirePrefix demands that a store left on disk equals the fold of the
// committed changelog up to the offset stored in it.
func requirePrefix(t *testing.T, dir string, changelog []*kgo.Record) {
	t.Helper()
	st := readStored(t, dir)
	if st == nil {
		return
	}
	want := map[string]string{}
	for _, r := range changelog {
		if r.Offset <= st.Offset {
			want[string(r.Key)] = string(r.Value)
		}
	}
	require.Equal(t, want, st.rows, "%s up to offset %d", dir, st.Offset)
}

// requireStores demands that every store below dir is a prefix of its
// changelog.
func (w *world) requireStores(t *testing.T, dir string) {
	t.Helper()
	w.requireStoresOf(t, w.table(), dir)
	w.requireStoresOf(t, w.Side, dir)
}

func (w *world) requireStoresOf(t *testing.T, topic, dir string) {
	t.Helper()
	place := func(p int32) string { return filepath.Join(dir, fmt.Sprintf("%s.%d", topic, p)) }
	admin := kadm.NewClient(w.client)
	for p := range int32(partitions) {
		st := readStored(t, place(p))
		if st == nil {
			continue
		}
		at := st.Offset
		wait(t, 60*time.Second, func() bool { // a commit is acknowledged before its marker is written
			ends, err := admin.ListCommittedOffsets(t.Context(), topic)
			require.NoError(t, err)
			end, _ := ends.Lookup(topic, p)
			return end.Offset > at
		}, func() string { return fmt.Sprintf("%s has offset %d, which is not committed", place(p), at) })
	}
	table := w.visible(t, topic)
	for p := range int32(partitions) {
		requirePrefix(t, place(p), table[p])
	}
}

// markKey is the database key of a row that no changelog has, so a restored store lacks it.
const markKey = "d" + "mark"

// markStores adds the mark to the stores below dir, and returns their partitions.
func (w *world) markStores(t *testing.T, dir string) (marked []int32) {
	t.Helper()
	w.eachStore(t, dir, func(p int32, disk *leveldb.DB) {
		require.NoError(t, disk.Put([]byte(markKey), []byte("0"), nil))
		marked = append(marked, p)
	})
	return marked
}

// unmarkStores removes the marks, and returns the partitions whose stores had one.
func (w *world) unmarkStores(t *testing.T, dir string) (marked []int32) {
	t.Helper()
	w.eachStore(t, dir, func(p int32, disk *leveldb.DB) {
		has, err := disk.Has([]byte(markKey), nil)
		require.NoError(t, err)
		if has {
			require.NoError(t, disk.Delete([]byte(markKey), nil))
			marked = append(marked, p)
		}
	})
	return marked
}

// eachStore opens the databases that a stopped replica has left below dir.
func (w *world) eachStore(t *testing.T, dir string, visit func(partition int32, disk *leveldb.DB)) {
	t.Helper()
	for p := range int32(partitions) {
		disk, err := leveldb.OpenFile(filepath.Join(dir, fmt.Sprintf("%s.%d", w.table(), p)), &opt.Options{ErrorIfMissing: true})
		if errors.Is(err, os.ErrNotExist) {
			continue // the replica was killed before it created this one
		}
		require.NoError(t, err)
		visit(p, disk)
		require.NoError(t, disk.Close())
	}
}

// inBackground runs something beside the test, until stop or the end of the test.
func inBackground(t *testing.T, run func(context.Context) error) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- run(ctx) }()
	var once sync.Once
	stop = func() {
		once.Do(func() {
			cancel()
			require.NoError(t, <-done)
		})
	}
	t.Cleanup(stop)
	return stop
}
