package exactlyonce

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"deliverystat/internal/backoff"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// endings counts the ends of attempts by reason.
type endings struct {
	unobserved

	mu    sync.Mutex
	count map[string]int
}

func (e *endings) AttemptEnded(_, reason string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.count == nil {
		e.count = map[string]int{}
	}
	e.count[reason]++
}

func (e *endings) stalls() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.count["stalled"]
}

func (e *endings) all() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := 0
	for _, c := range e.count {
		n += c
	}
	return n
}

// stallAfter is longer than a busy machine pauses a test.
const stallAfter = 2 * time.Second

// recreateTable deletes the table and recreates it, empty.
func (w *world) recreateTable(t *testing.T) {
	t.Helper()
	_, err := kadm.NewClient(w.client).DeleteTopics(t.Context(), w.table())
	require.NoError(t, err)
	w.create(t, w.table(), partitions, map[string]*string{"cleanup.policy": new("compact")})
}

// A callback that hangs half way holds its partition, and every commit. The
// attempt ends, another does the record again, and what the first one does when
// it wakes up counts for nothing.
func TestAHangingCallbackEndsTheAttempt(t *testing.T) {
	testtier.Slow(t)
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	var ended endings
	var hung atomic.Bool
	wake, woken := make(chan struct{}), make(chan struct{})
	stop := r.inProcess(t, func(c *Config) {
		c.Observer, c.StallAfter, c.RebalanceTimeout = &ended, stallAfter, 2*time.Second
		c.Callbacks = map[string]Callback{w.Input: CallbackOf(func(l *ledger, r *kafka.Record) error {
			if r.Offset == 300 && hung.CompareAndSwap(false, true) {
				defer close(woken)
				<-wake
			}
			return l.observe(r)
		})}
	})
	w.produce(t, 4000)
	w.waitConsumed(t)
	require.Equal(t, 1, ended.stalls())
	require.Equal(t, 1, ended.all())
	close(wake)
	<-woken
	w.produce(t, 1000)
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// recoveryWait is how long recoveries let a broker wait, and nobody else does.
const recoveryWait = 10 * time.Millisecond

// silence makes the broker keep the records of a topic from the consumer that
// lets it wait so long, as if that had gone silent, until over.
func silence(t *testing.T, cluster *kfake.Cluster, topic string, waits time.Duration, over func() bool) (silent *atomic.Bool, kept *atomic.Int64) {
	t.Helper()
	silent, kept = &atomic.Bool{}, &atomic.Int64{}
	cluster.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		fetch := request.(*kmsg.FetchRequest)
		if !silent.Load() || int64(fetch.MaxWaitMillis) != waits.Milliseconds() || len(fetch.Topics) == 0 || fetch.Topics[0].Topic != topic || over() {
			return nil, nil, false
		}
		// Keeps the consumer from spinning. SleepControl has a data race when one connection sleeps repeatedly.
		_ = backoff.Pause(t.Context(), time.Millisecond)
		kept.Add(1)
		response := fetch.ResponseKind().(*kmsg.FetchResponse)
		for _, topic := range fetch.Topics {
			topicResponse := kmsg.NewFetchResponseTopic()
			topicResponse.Topic = topic.Topic
			for _, partition := range topic.Partitions {
				nothing := kmsg.NewFetchResponseTopicPartition()
				nothing.Partition, nothing.RecordBatches = partition.Partition, []byte{}
				topicResponse.Partitions = append(topicResponse.Partitions, nothing)
			}
			response.Topics = append(response.Topics, topicResponse)
		}
		return response, nil, true
	})
	return silent, kept
}

// A stuck Sarama consumer differs from an idle partition in that other clients can read the records.
func TestASilentConsumerEndsTheAttempt(t *testing.T) {
	testtier.Slow(t)
	cluster := kafkatest.Start(t, kfake.DefaultNumPartitions(1))
	w := newWorld(t, cluster.ListenAddrs())
	r := w.replica(t, "a")
	var ended endings
	silent, kept := silence(t, cluster, w.Input, idlePoll, func() bool { return ended.stalls() > 0 })
	stop := r.inProcess(t, func(c *Config) {
		c.Observer, c.StallAfter = &ended, stallAfter
	})
	w.produce(t, 1000)
	w.waitConsumed(t)
	require.Zero(t, ended.all())
	silent.Store(true)
	wait(t, 60*time.Second, func() bool { return kept.Load() > 1 }, func() string { return "nobody reads" })
	w.produce(t, 1000)
	w.waitConsumed(t)
	require.Equal(t, 1, ended.stalls())
	require.Equal(t, 1, ended.all())
	stop()
	w.requireExact(t, r.Dir)
}

// withoutDisk returns a replica that has a whole table to recover.
func withoutDisk(t *testing.T) (*kfake.Cluster, *world, replica) {
	t.Helper()
	cluster := kafkatest.Start(t, kfake.DefaultNumPartitions(1))
	w := newWorld(t, cluster.ListenAddrs())
	r := w.replica(t, "a")
	stop := r.inProcess(t, nil)
	w.produce(t, 1000)
	w.waitConsumed(t)
	stop()
	require.NoError(t, os.RemoveAll(r.Dir))
	return cluster, w, r
}

// A stuck fetch during a recovery is detected too.
func TestASilentRecoveryEndsTheAttempt(t *testing.T) {
	testtier.Slow(t)
	cluster, w, r := withoutDisk(t)
	var ended endings
	silent, kept := silence(t, cluster, w.table(), recoveryWait, func() bool { return ended.stalls() > 0 })
	silent.Store(true)
	stop := r.inProcess(t, func(c *Config) {
		c.Observer, c.StallAfter = &ended, stallAfter
	})
	w.produce(t, 1000)
	w.waitConsumed(t)
	require.Positive(t, kept.Load())
	require.Equal(t, 1, ended.stalls())
	require.Equal(t, 1, ended.all())
	stop()
	w.requireExact(t, r.Dir)
}

// A partition whose store cannot be opened ends the attempt at once, however long the
// recovery of the others takes.
func TestAFailedRecoveryDoesNotWaitForOthers(t *testing.T) {
	cluster, w, r := withoutDisk(t)
	require.NoError(t, os.MkdirAll(r.Dir, 0o700))
	broken := filepath.Join(r.Dir, w.table()+".0")
	require.NoError(t, os.WriteFile(broken, nil, 0o600)) // where a directory should be
	var ended endings
	silent, _ := silence(t, cluster, w.table(), recoveryWait, func() bool { return ended.all() > 0 })
	silent.Store(true)

	stop := r.inProcess(t, func(c *Config) {
		c.Observer, c.StallAfter = &ended, time.Hour
	})
	wait(t, 30*time.Second, func() bool { return ended.all() > 0 }, func() string { return "the attempt has not ended" })

	require.NoError(t, os.Remove(broken))
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// These are not stalls: an input without records, one that ends in transaction markers, and an input or
// table that is hidden behind another producer's open transaction.
func TestIdlePartitionIsNotReportedAsStalled(t *testing.T) {
	testtier.Slow(t)
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	var ended endings
	var seen atomic.Int64
	watch := func(c *Config) {
		c.Observer, c.StallAfter = &ended, stallAfter
		c.crash = func(point string) {
			if point == "watched" {
				seen.Add(1)
			}
		}
	}
	stop := r.inProcess(t, watch)
	watched := func() { // for longer than a stall may last
		from := seen.Load()
		wait(t, 60*time.Second, func() bool { return seen.Load() > from+checksPerTimeout+3 }, func() string { return "nobody watches" })
	}
	watched()
	w.produce(t, 400)
	w.waitConsumed(t)
	aborted := w.open(t, "aborted-in-"+w.Input)
	aborted.add(t, w.Input, 1)
	aborted.abort(t)
	watched()
	open := w.open(t, "open-in-"+w.Input)
	open.add(t, w.Input, 2)
	w.produce(t, 400)
	watched()
	require.Zero(t, ended.all())
	open.abort(t)
	w.produce(t, 400) // behind the marker
	w.waitConsumed(t)
	stop()
	require.NoError(t, os.RemoveAll(r.Dir))
	open = w.open(t, "open-in-"+w.table())
	open.add(t, w.table(), 2)
	stop = r.inProcess(t, watch)
	watched()
	open.abort(t)
	w.produce(t, 400)
	w.waitConsumed(t)
	require.Zero(t, ended.all())
	stop()
	w.requireExact(t, r.Dir)
}

// No watchdog runs while all replicas are stopped, and retention may remove the markers meanwhile.
func TestAStoppedProcessorHasPassedTheTrailingMarkers(t *testing.T) {
	t.Run("an idle broker", func(t *testing.T) { stopBeforeAMarker(t, 0) })
	t.Run("a busy broker", func(t *testing.T) {
		testtier.Slow(t)
		stopBeforeAMarker(t, 1100*time.Millisecond) // outlasts the connections of the consumer group
	})
}

func stopBeforeAMarker(t *testing.T, lookupDelay time.Duration) {
	cluster := kafkatest.Start(t, kfake.DefaultNumPartitions(1))
	w := newWorld(t, cluster.ListenAddrs())
	r := w.replica(t, "a")
	stop := r.inProcess(t, func(c *Config) { c.StallAfter = time.Hour })
	w.produce(t, 400)
	w.waitConsumed(t)
	aborted := w.open(t, "aborted-in-"+w.Input)
	aborted.add(t, w.Input, 1)
	aborted.abort(t)
	delay := sync.OnceFunc(func() { _ = backoff.Pause(t.Context(), lookupDelay) })
	cluster.ControlKey(int16(kmsg.ListOffsets), func(kmsg.Request) (kmsg.Response, error, bool) {
		delay()
		return nil, nil, false
	})

	stop()

	admin := kadm.NewClient(w.client)
	ends, err := admin.ListEndOffsets(t.Context(), w.Input)
	require.NoError(t, err)
	committed, err := admin.FetchOffsets(t.Context(), w.Group)
	require.NoError(t, err)
	require.Equal(t, ends[w.Input][1].Offset, committed[w.Input][1].At)
	w.requireExact(t, r.Dir)
}

// When partitions are added to the input, its producers immediately map keys differently. Nothing more
// is consumed until an operator has repaired that.
func TestAnInputWithAddedPartitionsIsNotConsumed(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	var log lines
	stop := r.inProcess(t, func(c *Config) {
		c.StallAfter = stallAfter
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})
	w.produce(t, 1000)
	w.waitConsumed(t)

	_, err := kadm.NewClient(w.client).UpdatePartitions(t.Context(), partitions+2, w.Input)
	require.NoError(t, err)

	log.wait(t, "has 6 partitions and had 4: keys now map to different partitions")
	more := &kgo.Record{Topic: w.Input, Partition: 1, Key: []byte("elsewhere"), Value: []byte("v")}
	require.NoError(t, w.client.ProduceSync(t.Context(), more).FirstErr())
	stop()
	w.requireExact(t, r.Dir)
}

// A recreated table would hold only the rows that change from then on. So it is rebuilt from the input: at
// the next epoch, or when the watchdog detects it.
func TestARecreatedTableIsRebuilt(t *testing.T) {
	testtier.Slow(t)
	for name, stallTimeout := range map[string]time.Duration{"at an epoch": time.Hour, "while idle": stallAfter} {
		t.Run(name, func(t *testing.T) {
			// Brokers before Kafka 4.5 take what a producer goes on with in a new log.
			cluster := kafkatest.Start(t, kfake.DefaultNumPartitions(1), kfake.MaxVersions(kversion.V4_0_0()))
			w := newWorld(t, cluster.ListenAddrs())
			w.Side = "" // it would outlive the table
			r := w.replica(t, "a")
			var log lines
			stop := r.inProcess(t, func(c *Config) {
				c.StallAfter = stallTimeout
				c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
			})
			w.produce(t, 1000)
			w.waitConsumed(t)

			w.recreateTable(t)

			if stallTimeout < time.Hour {
				log.wait(t, "topic "+w.table()+" was recreated")
			}
			w.keys = 20
			w.produce(t, 40)
			w.waitConsumed(t)
			stop()
			w.requireExact(t, r.Dir)
		})
	}
}

// With a missing output topic, commits time out, which explains nothing. So each attempt checks for the
// topic first, until it is recreated.
func TestAMissingOutputTopicIsReported(t *testing.T) {
	testtier.Slow(t)
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	var log lines
	w.produce(t, 1000)
	_, err := kadm.NewClient(w.client).DeleteTopics(t.Context(), w.Totals)
	require.NoError(t, err)

	stop := r.inProcess(t, func(c *Config) {
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})

	log.wait(t, `err="setting up the processor: topic `+w.Totals+` does not exist" reason=topic`)
	w.create(t, w.Totals, 1, nil)
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// A record that cannot be read yet holds its partition, for however long, and neither the
// commits of the others nor the attempt. Then it is consumed, once and in its order.
func TestARecordThatCannotBeReadYetHoldsItsPartitionOnly(t *testing.T) {
	testtier.Slow(t)
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	var ended endings
	there := make(chan struct{})
	var held, watched atomic.Int32
	stop := r.inProcess(t, func(c *Config) {
		c.Observer, c.StallAfter = &ended, stallAfter
		c.crash = func(point string) {
			if point == "watched" {
				watched.Add(1)
			}
		}
		c.Missing = func(r *kafka.Record) func(context.Context) {
			if r.Partition != 1 || r.Offset < 20 {
				return nil
			}
			select {
			case <-there:
				return nil
			default:
			}
			return func(ctx context.Context) {
				held.Add(1)
				select {
				case <-there:
				case <-ctx.Done():
				}
			}
		}
	})
	w.produce(t, 2000)
	consumed := func(p int32) int64 {
		offsets, _ := kadm.NewClient(w.client).FetchOffsets(t.Context(), w.Group) // none before the group is there
		o, _ := offsets.Lookup(w.Input, p)
		return o.At
	}
	ends, err := kadm.NewClient(w.client).ListEndOffsets(t.Context(), w.Input)
	require.NoError(t, err)
	for p := range int32(partitions) {
		want := int64(20)
		if p != 1 {
			end, _ := ends.Lookup(w.Input, p)
			want = end.Offset
		}
		wait(t, time.Minute, func() bool { return consumed(p) == want }, func() string { return fmt.Sprint(p, consumed(p), want) })
	}
	before := watched.Load()
	wait(t, time.Minute, func() bool { return ended.all() > 0 || watched.Load() > before+2*checksPerTimeout }, func() string { return "nobody watches" })
	require.Equal(t, int32(1), held.Load())
	require.Zero(t, ended.all())
	close(there)
	w.waitConsumed(t)
	stop()
	require.Zero(t, ended.all())
	w.requireExact(t, r.Dir)
}
