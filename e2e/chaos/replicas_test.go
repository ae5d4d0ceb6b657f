//go:build chaos

package chaos_test

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/proxy"
	"deliverystat/e2e/replica"
)

func killReplica(r *rig, s chaos.Step) {
	for _, one := range []*replica.Replica{r.replicas[s.Target], r.counts} {
		r.kill(one)
		require.NoError(r.T, one.Start())
	}
}

func (r *rig) kill(one *replica.Replica) {
	r.T.Helper()
	require.NoError(r.T, one.Kill())
	r.kills++
}

func killAndWipe(r *rig, s chaos.Step) {
	r.wipe(r.replicas[s.Target], r.counts)
	require.NoError(r.T, r.replicas[s.Target].Start())
	require.NoError(r.T, r.counts.Start())
}

func (r *rig) wipe(replicas ...*replica.Replica) {
	r.T.Helper()
	for _, one := range replicas {
		r.kill(one)
		require.NoError(r.T, one.WipeDisk())
	}
}

// frames are the points of a transaction at which a replica can be killed: each
// request before the broker has it, and the outcome before the replica has it.
var frames = []proxy.Frame{
	{API: proxy.AddOffsets},
	{API: proxy.AddPartitions},
	{API: proxy.Produce},
	{API: proxy.TxnOffsetCommit},
	{API: proxy.EndTxn},
	{API: proxy.EndTxn, Answer: true},
}

func killAtFrame(r *rig, s chaos.Step) {
	target, at := r.replicas[s.Target], frames[s.Variant%len(frames)]
	r.killAt(target, func(f proxy.Frame) bool { return f.API == at.API && f.Answer == at.Answer })
	require.NoError(r.T, target.Start())
}

// killCounter kills the owner of count-per-status between its records and their commit, and lets another
// replica take over. Until then no count advances. The transaction is an epoch, or a round of notifications.
func killCounter(r *rig, s chaos.Step) {
	group := prefix + "count-per-status"
	transactionalID := []string{group, prefix + "delivery-notifications"}[s.Variant%2]
	var owner *replica.Replica
	harness.Eventually(r.T, "the counts have an owner", func() (string, bool) {
		for _, one := range r.replicas {
			if n, err := one.Owned(r.T.Context(), group); err == nil && n == 1 {
				owner = one
				return one.Name, true
			}
		}
		return "nobody", false
	})
	r.killAt(owner, func(f proxy.Frame) bool {
		return f.API == proxy.EndTxn && !f.Answer && bytes.Contains(f.Body, []byte(transactionalID))
	})
	r.awaitOwned(group, 1, r.without(owner)...)
	require.NoError(r.T, owner.Start())
}

// killAt kills a replica when it sends, or is about to receive, the frame that at describes.
func (r *rig) killAt(target *replica.Replica, at func(proxy.Frame) bool) {
	r.T.Helper()
	hit := make(chan struct{})
	var once sync.Once
	r.judgeAll(func(f proxy.Frame) proxy.Verdict {
		if f.ClientID != "deliverystat-"+target.Name || !at(f) {
			return proxy.Pass
		}
		once.Do(func() {
			_ = target.Process().Signal(9) // its end is awaited below
			close(hit)
		})
		return proxy.Cut
	})
	harness.Eventually(r.T, "replica "+target.Name+" comes to the point of its death", func() (string, bool) {
		select {
		case <-hit:
			return "", true
		default:
			return "", false
		}
	})
	<-target.Process().Done()
	r.kills++
	r.judgeAll(nil)
}

func wipeTwo(r *rig, s chaos.Step) {
	target, other := r.replicas[s.Target], r.replicas[(s.Target+1)%3]
	r.wipe(target, other)
	require.NoError(r.T, target.Start())
	r.cutFor(s.Lasts / 2)
	require.NoError(r.T, other.Start()) // during it
	r.cutFor(s.Lasts / 2)
}

// recoverSlowly slows the brokers and closes connections several times during a recovery, which must resume
// where it stopped each time.
func recoverSlowly(r *rig, s chaos.Step) {
	target, other := r.replicas[s.Target], r.replicas[(s.Target+1)%3]
	r.wipe(target, other)
	r.judgeAll(func(f proxy.Frame) proxy.Verdict {
		if f.API == proxy.Fetch && len(f.Body) > 100<<10 {
			<-time.After(2 * time.Second) // the fault itself
		}
		return proxy.Pass
	})
	require.NoError(r.T, target.Start())
	require.NoError(r.T, other.Start())
	began, cuts := time.Now(), 0
	for recovered := false; !recovered; cuts++ {
		require.Less(r.T, time.Since(began), harness.LongPatience, "both have recovered")
		r.calm(5 * time.Second)
		one, _ := target.Ready(r.T.Context())
		two, _ := other.Ready(r.T.Context())
		recovered = one && two
		r.cut()
	}
	r.T.Logf("recovered after %d cuts", cuts-1)
	r.judgeAll(nil)
}

func stayAway(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	r.kill(target)
	r.awaitTakeover(target)
	require.NoError(r.T, target.Start())
}

func freeze(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	require.NoError(r.T, target.Pause())
	require.NoError(r.T, r.counts.Pause())
	r.awaitTakeover(target)
	require.NoError(r.T, r.counts.Resume())
	require.NoError(r.T, target.Resume())
}

// transactionTimeout is longer than the brokers wait for the end of one.
const transactionTimeout = 12 * time.Second

func freezeLonger(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	require.NoError(r.T, target.Pause())
	r.calm(transactionTimeout)
	r.awaitTakeover(target)
	require.NoError(r.T, target.Resume())
}

func scale(r *rig, s chaos.Step) {
	last := r.replicas[s.Target]
	for _, one := range r.without(last) {
		r.stop(one)
	}
	r.awaitOwned(prefix+"latest-delivery", partitions, last)
	for _, one := range r.without(last) {
		require.NoError(r.T, one.Start())
	}
}

func (r *rig) stop(one *replica.Replica) {
	r.T.Helper()
	code, err := one.Stop()
	require.NoError(r.T, err)
	require.Zero(r.T, code, "replica %s", one.Name)
}

// visit brings a rebalance into the recovery of a replica, and later takes the
// visitors out of the group without waiting for the end of their sessions. The visitors
// keep no standbys, so they restore their partitions as members of the group.
func visit(r *rig, s chaos.Step) {
	target, group := r.replicas[s.Target], prefix+"latest-delivery"
	has := func(one *replica.Replica, what string, count func(context.Context, string) (int, error)) {
		often := harness.Wait{Interval: 50 * time.Millisecond} // a recovery may be short
		often.Until(r.T, "replica "+one.Name+" has partitions "+what, func() (string, bool) {
			n, err := count(r.T.Context(), group)
			return fmt.Sprint(n, err), n > 0
		})
	}
	r.wipe(target)
	r.slowAll(30 * time.Millisecond)
	require.NoError(r.T, target.Start())
	var visitors []*replica.Replica
	for _, name := range []string{"guest", "visitor"} {
		visitor := r.prepare(replica.Options{Dir: r.T.TempDir(), Name: name, Flags: []string{"--roles=processors"}})
		require.NoError(r.T, visitor.Start())
		has(visitor, "to recover", visitor.Recovering)
		visitors = append(visitors, visitor)
	}
	r.slowAll(0)
	for _, visitor := range visitors {
		has(visitor, "that it has recovered", visitor.Owned)
	}
	for _, visitor := range visitors {
		r.kill(visitor)
		r.MustRun([]string{"leave"}, "--instance-id="+visitor.Name)
	}
	r.awaitOwned(group, partitions, r.replicas...)
}

// twin runs a second process under the name of a replica. One of the two has to
// end by itself, with an alarm; whichever is left, the replica goes on alone.
func twin(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	// As on another machine, the twin does not see the lock of the name, so Kafka has to fence one of the two.
	twin := r.prepare(replica.Options{Dir: r.T.TempDir(), Name: target.Name, Env: []string{"TMPDIR=" + r.T.TempDir()}})
	require.NoError(r.T, twin.Start())
	select {
	case <-target.Process().Done():
		require.Equal(r.T, 1, target.Process().ExitCode())
		require.NoError(r.T, twin.Kill())
		require.NoError(r.T, target.Start())
	case <-twin.Process().Done():
		require.Equal(r.T, 1, twin.Process().ExitCode())
		r.twinned = target
	case <-time.After(harness.LongPatience):
		r.T.Fatal("both of two twins go on")
	}
}

func restartAll(r *rig, _ chaos.Step) {
	for _, one := range r.serving() {
		r.stop(one)
		require.NoError(r.T, one.Start())
		r.awaitReady(one)
	}
}

// without returns the other replicas.
func (r *rig) without(one *replica.Replica) []*replica.Replica {
	var others []*replica.Replica
	for _, other := range r.replicas {
		if other != one {
			others = append(others, other)
		}
	}
	return others
}

// awaitTakeover waits until the others own all partitions.
func (r *rig) awaitTakeover(dead *replica.Replica) {
	r.T.Helper()
	r.awaitOwned(prefix+"latest-delivery", partitions, r.without(dead)...)
}

// awaitOwned waits until owners together own n partitions of a group.
func (r *rig) awaitOwned(group string, n int, owners ...*replica.Replica) {
	r.T.Helper()
	harness.Eventually(r.T, fmt.Sprintf("%d partitions of %s are owned", n, group), func() (string, bool) {
		owned := 0
		for _, one := range owners {
			its, err := one.Owned(r.T.Context(), group)
			if err != nil {
				return err.Error(), false
			}
			owned += its
		}
		return strconv.Itoa(owned), owned == n
	})
}
