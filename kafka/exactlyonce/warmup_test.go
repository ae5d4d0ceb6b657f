package exactlyonce

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// slowStandby is a standby whose fetches of a topic wait until release, as if the topic were large.
type slowStandby struct {
	*Runtime

	log     lines
	release func()
	stop    func()
}

type heldConn struct {
	net.Conn

	topic    []byte
	released <-chan struct{}
}

func (c heldConn) Write(request []byte) (int, error) {
	if binary.BigEndian.Uint16(request[4:]) == uint16(kmsg.Fetch) && bytes.Contains(request, c.topic) {
		<-c.released
	}
	return c.Conn.Write(request)
}

// longSession keeps a stopped member in the group for longer than a test waits.
func longSession(c *Config) { c.SessionTimeout = 5 * time.Minute }

func (r replica) runSlowly(t *testing.T, topic string, changes ...func(*Config)) *slowStandby {
	t.Helper()
	released := make(chan struct{})
	s := &slowStandby{release: sync.OnceFunc(func() { close(released) })}
	dial := func(network, address string) (net.Conn, error) {
		conn, err := net.Dial(network, address)
		return heldConn{conn, []byte(topic), released}, err
	}
	r.Standby = true
	s.Runtime, s.stop = r.run(t, func(c *Config) {
		longSession(c)
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &s.log), nil))
		c.Client.Tune = func(s *sarama.Config) { kafka.Dialer{Open: dial}.Install(s) }
		for _, change := range changes {
			change(c)
		}
	})
	t.Cleanup(s.release)
	return s
}

// requireWaits requires that the other members process everything while the standby restores.
func (s *slowStandby) requireWaits(t *testing.T, w *world, members ...string) {
	t.Helper()
	wait(t, 60*time.Second, func() bool { return strings.Contains(s.log.String(), "before joining the group") }, s.log.String)
	w.waitMembers(t, members...)
	w.produce(t, 500)
	w.waitConsumed(t)
	w.waitMembers(t, members...)
	require.Empty(t, s.Status())
}

// waitRestoresAsMember waits until the standby has partitions, although its restore cannot end.
func (s *slowStandby) waitRestoresAsMember(t *testing.T) {
	t.Helper()
	wait(t, 60*time.Second, func() bool { return len(s.Status()) > 0 }, s.log.String)
}

// finish lets the standby restore and work.
func (s *slowStandby) finish(t *testing.T, w *world, members ...string) {
	t.Helper()
	s.release()
	w.waitMembers(t, members...)
	w.produce(t, 500)
	w.waitConsumed(t)
	w.requireExact(t)
}

// worldWithRows has a table, and a running member a without a standby.
func worldWithRows(t *testing.T, brokers []string) (w *world, stopA func()) {
	t.Helper()
	w = newWorld(t, brokers)
	w.produce(t, 2000)
	_, stopA = w.replica(t, "a").run(t, nil)
	w.waitConsumed(t)
	return w, stopA
}

func standbyRestoresFirst(t *testing.T, brokers []string) {
	w, _ := worldWithRows(t, brokers)
	b := w.replica(t, "b").runSlowly(t, w.table())
	b.requireWaits(t, w, "a")
	b.finish(t, w, "a", "b")

	c := w.replica(t, "c").runSlowly(t, w.Side)
	c.requireWaits(t, w, "a", "b")
	c.finish(t, w, "a", "b", "c")
}

// slowReaders become ready when the test says so.
type slowReaders struct{ awaited, ready atomic.Bool }

func (r *slowReaders) install(c *Config) {
	c.AwaitReaders = func(context.Context) bool {
		r.awaited.Store(true)
		return r.ready.Load()
	}
}

func TestAStandbyWaitsForItsReadersUnlessItRestarts(t *testing.T) {
	w, _ := worldWithRows(t, twoFakeBrokers(t).ListenAddrs())
	var readers slowReaders
	b := w.replica(t, "b").runSlowly(t, w.table(), readers.install)
	b.requireWaits(t, w, "a")
	require.False(t, readers.awaited.Load(), "the readers need the restored table")
	b.release()
	wait(t, 60*time.Second, readers.awaited.Load, b.log.String)
	b.requireWaits(t, w, "a")
	readers.ready.Store(true)
	b.finish(t, w, "a", "b")

	var neverReady slowReaders
	c := w.stoppedMember(t, "c").runSlowly(t, w.table(), neverReady.install)
	c.finish(t, w, "a", "b", "c")
	require.False(t, neverReady.awaited.Load())
}

func TestAStandbyTakesOverWhileItWaitsForItsReaders(t *testing.T) {
	w, stopA := worldWithRows(t, twoFakeBrokers(t).ListenAddrs())
	var awaited atomic.Bool
	b := w.replica(t, "b").runSlowly(t, w.table(), func(c *Config) {
		c.AwaitReaders = func(ctx context.Context) bool {
			awaited.Store(true)
			<-ctx.Done()
			return false
		}
	})
	b.requireWaits(t, w, "a")
	b.release()
	wait(t, 60*time.Second, awaited.Load, b.log.String)

	stopA()

	b.finish(t, w, "b")
}

// stoppedMember returns a standby that has stopped, and still has its partitions.
func (w *world) stoppedMember(t *testing.T, instance string) replica {
	t.Helper()
	r := w.replica(t, instance)
	r.Standby = true
	rt, stop := r.run(t, longSession)
	w.waitWarm(t, rt)
	stop()
	w.produce(t, 500)
	return r
}

func newDiskGivesUpPartitions(t *testing.T, brokers []string) {
	w, _ := worldWithRows(t, brokers)
	w.stoppedMember(t, "b")
	b := w.replica(t, "b").runSlowly(t, w.table())
	b.requireWaits(t, w, "a")
	b.finish(t, w, "a", "b")
}

func restartJoinsAtOnce(t *testing.T, brokers []string) {
	w, _ := worldWithRows(t, brokers)
	b := w.stoppedMember(t, "b").runSlowly(t, w.table())
	b.waitRestoresAsMember(t)
	b.finish(t, w, "a", "b")
}

func emptyStandbysDoNotWait(t *testing.T, brokers []string) {
	w, b := restoringMember(t, brokers)
	c := w.replica(t, "c").runSlowly(t, w.table())
	// The join makes Kafka wait for b, whose recovery cannot be interrupted while its fetch is held.
	w.waitJoining(t, "c")
	b.release()
	c.finish(t, w, "b", "c")

	d := w.replica(t, "d").runSlowly(t, w.table())
	d.requireWaits(t, w, "b", "c")
	d.finish(t, w, "b", "c", "d")
}

// waitJoining waits until the group lists an instance, also during a rebalance.
func (w *world) waitJoining(t *testing.T, instance string) {
	t.Helper()
	var groups kadm.DescribedGroups
	wait(t, 60*time.Second, func() bool {
		groups, _ = kadm.NewClient(w.client).DescribeGroups(t.Context(), w.Group)
		return slices.ContainsFunc(groups[w.Group].Members, func(m kadm.DescribedGroupMember) bool { return *m.InstanceID == instance })
	}, func() string { return fmt.Sprint(groups) })
}

func restoringStandbyTakesOver(t *testing.T, brokers []string) {
	w, stopA := worldWithRows(t, brokers)
	b := w.replica(t, "b").runSlowly(t, w.table())
	b.requireWaits(t, w, "a")
	stopA()
	b.waitRestoresAsMember(t)
	b.finish(t, w, "b")
}

// twoFakeBrokers returns a cluster in which leaders and coordinators can move.
func twoFakeBrokers(t *testing.T) *kfake.Cluster {
	t.Helper()
	testtier.Slow(t)
	t.Parallel()
	return kafkatest.Start(t, kfake.NumBrokers(2))
}

func TestARestoringStandbyTakesOverAfterTheCoordinatorHasMoved(t *testing.T) {
	cluster := twoFakeBrokers(t)
	w, stopA := worldWithRows(t, cluster.ListenAddrs())
	b := w.replica(t, "b").runSlowly(t, w.table())
	b.requireWaits(t, w, "a")

	for former := cluster.CoordinatorFor(w.Group); cluster.CoordinatorFor(w.Group) == former; {
		cluster.RehashCoordinators()
	}
	stopA()

	b.waitRestoresAsMember(t)
}

// restoringMember returns a standby that has joined with an empty disk, because the group had no other member.
func restoringMember(t *testing.T, brokers []string) (*world, *slowStandby) {
	t.Helper()
	w, stopA := worldWithRows(t, brokers)
	stopA()
	w.replica(t, "a").expel(t)
	b := w.replica(t, "b").runSlowly(t, w.table())
	b.waitRestoresAsMember(t)
	return w, b
}

// Every broker must respond to ListTransactions, so a single hanging broker would delay the restart.
func TestAStandbyThatRestartsWithItsDiskListsNoTransactions(t *testing.T) {
	cluster := twoFakeBrokers(t)
	w, b := restoringMember(t, cluster.ListenAddrs())
	b.release()
	stopped := w.stoppedMember(t, "c")
	var listed atomic.Int64
	cluster.ControlKey(int16(kmsg.ListTransactions), func(kmsg.Request) (kmsg.Response, error, bool) {
		listed.Add(1)
		return nil, nil, false
	})

	stopped.runSlowly(t, w.table()).waitRestoresAsMember(t)

	require.Zero(t, listed.Load())
}

// The fake broker reports a producer that has committed as unused, so the test responds in its place.
// TestOnKafka has the same cases with Kafka's own responses.
func TestAStandbyWaitsForARestoringMemberOnlyOnceThatHasCommitted(t *testing.T) {
	cluster := twoFakeBrokers(t)
	w, b := restoringMember(t, cluster.ListenAddrs())
	c := w.replica(t, "c").runSlowly(t, w.table())
	w.waitJoining(t, "c")
	b.release()
	c.finish(t, w, "b", "c")

	cluster.ControlKey(int16(kmsg.ListTransactions), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		return request.ResponseKind(), nil, true // no producer is unused
	})
	w.replica(t, "d").runSlowly(t, w.table()).requireWaits(t, w, "b", "c")
}
