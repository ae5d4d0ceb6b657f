//go:build e2e

package service_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// hangingShop is a deployment with a source, whose next events close and evict deliveries.
type hangingShop struct {
	*scenario.Backdated

	broker *losingBroker
	source string
}

// The deliveries of a [hangingShop].
const (
	earlyDeliveries  = 60
	closedDeliveries = 40
	openDeliveries   = 7
)

func newHangingShop(t *testing.T, b *losingBroker) *hangingShop {
	t.Helper()
	s := &hangingShop{Backdated: scenario.NewBackdatedOn(t, b), broker: b}
	s.source = s.CreateSource("orders", 1)
	return s
}

func (s *hangingShop) sendSecondDay() {
	s.T.Helper()
	s.Write(s.source, slices.Concat(
		wholeTrips("D", closedDeliveries, 2*scenario.Day, time.Hour),
		scenario.Trips("open", openDeliveries, 2*scenario.Day, time.Hour, "CREATED"))...)
}

// place is where markers are lost.
type place struct {
	name    string
	group   string   // that writes there
	trigger string   // see markerLoss
	topics  []string // likewise
}

const (
	deliveryGroup = "latest-delivery"
	sourceGroup   = "normalize-"
)

var places = []place{
	{"the table", deliveryGroup, "delivery-endings", []string{"latest-delivery-table"}},
	{"the endings", deliveryGroup, "delivery-endings", []string{"delivery-endings"}},
	{"the summaries", deliveryGroup, "delivery-summaries", []string{"delivery-summaries"}},
	{"the offsets", deliveryGroup, "delivery-summaries", []string{offsetsTopic}},
	{"all topics", deliveryGroup, "delivery-endings", nil},
	{"the input", sourceGroup, "delivery-events", []string{"delivery-events"}},
	{"the offsets of the source", sourceGroup, "delivery-events", []string{offsetsTopic}},
	{"the input and the offsets of the source", sourceGroup, "delivery-events", nil},
}

func placeNamed(name string) place {
	return places[slices.IndexFunc(places, func(p place) bool { return p.name == name })]
}

// lossIn returns the loss of the markers of replica "one".
func (s *hangingShop) lossIn(p place) *markerLoss {
	loss := &markerLoss{trigger: s.Topic(p.trigger), transactionalID: s.Topic(p.group) + "/one"}
	if p.group == sourceGroup {
		loss.transactionalID = s.Topic(p.group+s.source) + "/one"
	}
	for _, topic := range p.topics {
		if topic != offsetsTopic {
			topic = s.Topic(topic)
		}
		loss.topics = append(loss.topics, topic)
	}
	return loss
}

// The ways in which the deployment continues after a loss.
const (
	keepsRunning = "the replica keeps running"
	restarts     = "the replica restarts"
	losesItsDisk = "the replica restarts without its disk"
	departs      = "the replica departs"
)

// resume starts a replica again, once the first has ended.
func (s *hangingShop) resume(how string) {
	s.T.Helper()
	switch how {
	case losesItsDisk:
		require.NoError(s.T, s.Replica.WipeDisk())
	case departs:
		s.Replica = s.NewReplica("two")
	}
	s.Start()
}

// loseCommit loses the markers of a commit. With forget, the coordinator no longer knows the outcome either.
func (s *hangingShop) loseCommit(p place, how string, forget bool) {
	s.T.Helper()
	loss := s.lossIn(p)
	end := s.broker.lose(s.Deployment, loss)
	s.sendSecondDay()
	loss.await(s.T)
	if how == keepsRunning {
		s.awaitRepair("commit") // whose markers are lost too, so that no ordinary commit has ended the transaction
		end()
		return
	}
	s.Stop()
	end()
	if forget {
		require.NoError(s.T, s.Client.Fence(s.T.Context(), loss.transactionalID))
	}
	s.resume(how)
}

// loseAbort interrupts a transaction just before its commit, and loses the markers of the abort.
func (s *hangingShop) loseAbort(p place, how string) {
	s.T.Helper()
	loss, first, interrupted := s.lossIn(p), s.Replica, make(chan error, 1)
	loss.abort = func() {
		if how == keepsRunning {
			interrupted <- s.Client.Fence(s.T.Context(), loss.transactionalID)
		} else {
			interrupted <- first.Kill()
		}
	}
	s.broker.lose(s.Deployment, loss)
	s.sendSecondDay()
	harness.Eventually(s.T, "a commit is interrupted", func() (string, bool) { return "none is", len(interrupted) > 0 })
	require.NoError(s.T, <-interrupted)
	if how != keepsRunning {
		s.resume(how)
	}
	loss.await(s.T)
}

// awaitRepair waits until the replica has logged that it has ended a hanging transaction with an outcome.
func (s *hangingShop) awaitRepair(outcome string) {
	s.T.Helper()
	repaired := regexp.MustCompile(`(ended|wrote markers for) a hanging transaction.*outcome\W+` + outcome)
	harness.Eventually(s.T, "the replica logs the outcome "+outcome, func() (string, bool) {
		return "it does not", repaired.MatchString(harness.FullLog(s.T, s.Replica))
	})
}

// requireWhole requires exact counts without a warning, and each summary and copy once. A replica without a disk must agree.
func (s *hangingShop) requireWhole() {
	s.T.Helper()
	s.RequireModel(openDeliveries)
	for _, topic := range []string{"latest-delivery-table", "delivery-endings", "delivery-summaries", "status-tallies"} {
		s.AwaitDecided(s.Topic(topic))
	}
	harness.Eventually(s.T, "the offsets are stable", func() (string, bool) {
		_, ofInput := s.Client.StableOffsets(s.T.Context(), s.Topic(deliveryGroup), s.Events(), scenario.Partitions)
		_, ofSource := s.Client.StableOffsets(s.T.Context(), s.Topic(sourceGroup+s.source), s.source, 1)
		return fmt.Sprint(ofInput, ofSource), ofInput == nil && ofSource == nil
	})
	s.AwaitEnding("D-0")
	summaries := summariesOf(s.Backdated)
	require.Len(s.T, summaries, earlyDeliveries+closedDeliveries)
	for id, all := range summaries {
		require.Len(s.T, all, 1, "summaries of %s", id)
	}
	input, err := s.Client.ReadAll(s.T.Context(), s.Events())
	require.NoError(s.T, err)
	copies := 0
	for _, r := range slices.Concat(input...) {
		if harness.Header(r, "deliverystat.source.offset") != "" {
			copies++
		}
	}
	require.Equal(s.T, 3*closedDeliveries+openDeliveries, copies, "copies of the source's events")

	s.Stop()
	require.NoError(s.T, s.Replica.WipeDisk())
	s.Start()
	s.RequireModel(openDeliveries) // lost endings would be a warning now
}

func TestAReplicaEndsAHangingTransaction(t *testing.T) {
	t.Parallel()
	b := loseMarkersOf(t, harness.StartBroker(t))
	run := func(name string, test func(*hangingShop)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newHangingShop(t, b)
			passFirstDay(s.Backdated, 3*scenario.Day)
			test(s)
			s.requireWhole()
		})
	}
	for _, p := range places {
		// The log names only the outcome in a topic that the replica can read.
		logged := !strings.Contains(p.name, "summaries") && !slices.Equal(p.topics, []string{offsetsTopic})
		awaitRepair := func(s *hangingShop, outcome string) {
			if logged {
				s.awaitRepair(outcome)
			}
		}
		for _, how := range []string{keepsRunning, restarts, losesItsDisk, departs} {
			run("a commit in "+p.name+"/"+how, func(s *hangingShop) {
				s.loseCommit(p, how, false)
				awaitRepair(s, "commit")
			})
			run("an abort in "+p.name+"/"+how, func(s *hangingShop) {
				s.loseAbort(p, how)
				awaitRepair(s, "abort")
			})
			if how == keepsRunning {
				continue
			}
			run("a commit that the coordinator forgets in "+p.name+"/"+how, func(s *hangingShop) {
				s.loseCommit(p, how, true)
				if storeShowsIt := p.group == deliveryGroup && how == restarts; p.topics != nil || storeShowsIt {
					awaitRepair(s, "commit")
				} else {
					awaitRepair(s, "abort")
				}
			})
		}
	}
}

func TestEndingAHangingTransactionNeedsNoFurtherACL(t *testing.T) {
	t.Parallel()
	secured := harness.StartSecured(t, time.Hour)
	b := loseMarkersOf(t, secured.Cluster)
	for i, c := range []struct{ place, how string }{
		{"all topics", keepsRunning},
		{"all topics", restarts},
		{"the summaries", losesItsDisk},
		{"the summaries", departs},
		{"the offsets", departs},
		{"the input", departs},
	} {
		t.Run(c.place+"/"+c.how, func(t *testing.T) {
			s, user := newHangingShop(t, b), fmt.Sprint("replica", i)
			s.ServeFlags = append(s.ServeFlags, secured.CreateUser(user)...)
			require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(s.Deployment, user, "--sources="+s.source)...))
			passFirstDay(s.Backdated, 3*scenario.Day)

			s.loseCommit(placeNamed(c.place), c.how, true)

			s.requireWhole()
		})
	}
	decisions, err := secured.Decisions()
	require.NoError(t, err)
	requests, denied := map[string]bool{}, map[broker.Decision]bool{}
	for _, d := range decisions {
		if !strings.HasPrefix(d.User, "replica") {
			continue
		}
		requests[d.Request] = true
		switch {
		case d.Allowed:
		case d.Request == "ListTransactions", d.Request == "Metadata": // the broker answers with what the user may see
		case d.Request == "DescribeTransactions" && d.Name == offsetsTopic: // likewise, of a transaction's topics
		case d.Request == "DescribeConfigs" && strings.HasSuffix(d.Name, "-orders"): // the settings of a source are optional
		default:
			denied[d] = true
		}
	}
	require.Empty(t, denied)
	require.True(t, requests["DescribeProducers"] && requests["DescribeTransactions"], requests)
}
