//go:build chaos

package chaos_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// fault is something that happens to a deployment, and heals.
type fault struct {
	name   string
	inject func(*rig, chaos.Step) // lets it happen, and heals it
	ways   int                    // how many variants it has; 0 for one
	slow   bool                   // takes about a minute, or shows little that another does not
}

// faults are all of a mixed schedule.
var faults = []fault{
	{name: "kill -9 of a replica, same disk", inject: killReplica},
	{name: "kill -9 of a replica, empty disk", inject: killAndWipe},
	{name: "kill -9 of a replica, damaged disk", inject: killAndDamage, ways: len(damages)},
	{name: "a machine loses power, and its disk some of what was written", inject: losePower, ways: 2},
	{name: "kill -9 of a replica in the midst of a transaction", inject: killAtFrame, ways: len(frames)},
	{name: "the owner of the counts dies in the midst of a transaction", inject: killCounter, ways: 2},
	{name: "kill -9 of two replicas, empty disks, connections cut while they recover", inject: wipeTwo},
	{name: "connections are cut every 5 s while two replicas recover slowly", inject: recoverSlowly, slow: true},
	{name: "a replica is added, and restores before it joins", inject: addReplica},
	{name: "a volume is replaced, and its replica restores before it joins", inject: replaceVolume, ways: 2},
	{name: "the other replicas die during a restore", inject: killOthersDuringRestore},
	{name: "kill -9 of a broker during a restore", inject: killBrokerDuringRestore, ways: 3},
	{name: "a replica stays away for longer than its session", inject: stayAway},
	{name: "a replica stands still for longer than its session", inject: freeze},
	{name: "a replica stands still for longer than its transactions may last", inject: freezeLonger},
	{name: "two of three replicas stop, and start again", inject: scale},
	{name: "a fourth replica joins while another recovers, dies, and is told to leave", inject: visit},
	{name: "a second process uses the name of a replica", inject: twin},
	{name: "the replicas are restarted one by one", inject: restartAll},
	{name: "the disk of a replica is full", inject: fillDisk},
	{name: "a replica can open no file and no connection", inject: exhaustFiles},
	{name: "a replica dies of a memory limit", inject: exhaustMemory},
	{name: "kill -9 of a broker", inject: killBroker, ways: 3},
	{name: "a broker responds 200 ms later", inject: slowBroker},
	{name: "no broker can be reached for a minute", inject: blockAll, slow: true},
	{name: "all connections are cut again and again", inject: cutAll},
	{name: "the responses to commits are lost", inject: loseOutcomes},
	{name: "a producer leaves a transaction open", inject: holdInput},
	{name: "10,000 malformed events at once", inject: poison},
	{name: "nothing is written for longer than a transaction may last", inject: writeNothing, slow: true},
	{name: "only duplicates are written for longer than a transaction may last", inject: writeDuplicates, slow: true},
}

// names returns those of the faults of a schedule.
func names(slow bool) []string {
	var all []string
	for _, f := range faults {
		if slow || !f.slow {
			all = append(all, f.name)
		}
	}
	return all
}

// minPositions is how many different positions must be served after a fault is injected, so that an
// unavailable service cannot pass.
const minPositions = 5

// inject injects a fault, heals it, and waits until every replica is ready and reflects what was written by
// then.
func (r *rig) inject(s chaos.Step) {
	r.T.Helper()
	r.T.Logf("%s", s)
	fault := faults[slices.IndexFunc(faults, func(f fault) bool { return f.name == s.Fault })]
	r.During(s.Fault, func() {
		began := time.Now()
		fault.inject(r, s)
		r.awaitReady(r.serving()...)
		r.catchUp()
		r.awaitPositions(began)
	})
	r.twinned = nil
	r.calm(s.Calm)
	r.checkSoFar()
}

// awaitPositions waits until minPositions were served since then.
func (r *rig) awaitPositions(then time.Time) {
	r.T.Helper()
	harness.Eventually(r.T, "enough is answered", func() (string, bool) {
		n := r.Positions(then)
		return strconv.Itoa(n), n >= minPositions
	})
}

// calm waits while writers and readers run. The duration is part of the schedule.
func (r *rig) calm(d time.Duration) { harness.Pause(r.T.Context(), d) }

// catchUp waits until every replica reflects what is written now.
func (r *rig) catchUp() {
	r.T.Helper()
	end, err := r.Client.Ends(r.T.Context(), prefix+"delivery-events", kafka.Committed)
	require.NoError(r.T, err)
	for _, one := range r.serving() {
		harness.Eventually(r.T, "replica "+one.Name+" catches up", func() (string, bool) {
			r.supervise(one)
			counts, err := one.Counts(r.T.Context(), "")
			if err != nil {
				return err.Error(), false
			}
			next, err := position(counts.AsOf.Position)
			require.NoError(r.T, err)
			for p := range end {
				// The last record before a marker, or before aborted ones.
				if next[p] < end[p]-2*portion {
					return fmt.Sprintf("%s of %v", counts.AsOf.Position, end), false
				}
			}
			return counts.AsOf.Position, true
		})
	}
}

func (r *rig) awaitInSync() {
	r.T.Helper()
	ctx, cancel := context.WithTimeout(r.T.Context(), harness.LongPatience)
	defer cancel()
	require.NoError(r.T, r.brokers.WaitReady(ctx))
	harness.Eventually(r.T, "all replicas of all partitions are in sync", func() (string, bool) {
		ok, state, err := r.Client.InSync(r.T.Context())
		if err != nil {
			return err.Error(), false
		}
		return state, ok
	})
}
