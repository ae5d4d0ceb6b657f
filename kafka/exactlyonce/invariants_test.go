package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
)

func (w *world) cluster(t *testing.T) *kafka.Cluster {
	t.Helper()
	c, err := kafka.NewCluster(kafka.ClientConfig{Brokers: w.brokers, ClientID: "test"}, w.table())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c
}

// Topics that differ from the graph are reported to Goka, and none is created.
func TestMismatchedTopicsAreRejected(t *testing.T) {
	testtier.Slow(t)
	w := newWorld(t, fakeBroker(t))
	m := &topicManager{Cluster: w.cluster(t), ctx: t.Context()}
	require.NoError(t, m.EnsureTableExists(w.table(), partitions))
	require.EqualError(t, m.EnsureTableExists(w.table(), 7), fmt.Sprintf("topic %s has %d partitions, want 7", w.table(), partitions))
	require.EqualError(t, m.EnsureTableExists(w.Input, partitions), fmt.Sprintf("table topic %s has cleanup.policy=delete, want compact", w.Input))
	require.Error(t, m.EnsureStreamExists(w.Input+"-absent", 1))
	topics, err := kadm.NewClient(w.client).ListTopics(t.Context())
	require.NoError(t, err)
	require.False(t, topics.Has(w.Input+"-absent"))
}

// A partition whose epoch is overfull waits until the epoch ends, but never beyond its session, or Goka
// could not stop it.
func TestFullEpochsBlockTheirPartition(t *testing.T) {
	for name, release := range map[string]func(*ownedPartition){
		"until the epoch ends":         func(op *ownedPartition) { op.endEpoch() },
		"until the end of the session": func(op *ownedPartition) { op.end() },
	} {
		t.Run(name, func(t *testing.T) {
			op := newOwnedPartition(0, 1, nil)
			op.state = &ledger{started: true}
			op.inputs = []Input{{Topic: "in"}}
			for range 2 {
				op.lockForEvent()
				op.consumed("in", 0)
				op.mu.Unlock()
			}
			entered := make(chan struct{})
			go func() {
				op.lockForEvent()
				op.mu.Unlock()
				close(entered)
			}()
			select {
			case <-entered:
				t.Fatal("the third event of an epoch of one did not wait")
			case <-time.After(20 * time.Millisecond): // long enough for a wrong one to enter
			}
			release(op)
			<-entered
		})
	}
}

// Thousands of records of a megabyte would fill the memory, and take longer than a
// transaction may.
func TestFewLargeRecordsFillAnEpoch(t *testing.T) {
	op := newOwnedPartition(0, 25_000, nil)
	op.record.Value = make([]byte, MaxRecordBytes)
	var full []int
	records := 0
	for !overfull(op.size, op.limit) {
		records++
		if op.consumed("in", int64(records)) {
			full = append(full, records)
		}
	}
	require.Equal(t, []int{13}, full, "it is reported once")
	require.Equal(t, 26, records)
}

type coalescing struct{ State }

func (coalescing) Coalesced() int { return 7 }

type waitingClaim struct {
	sarama.ConsumerGroupClaim
	messages chan *sarama.ConsumerMessage
}

func (c waitingClaim) Messages() <-chan *sarama.ConsumerMessage { return c.messages }
func (waitingClaim) HighWaterMarkOffset() int64                 { return 0 }

func TestCoalescedRecordsDoNotFillAnEpoch(t *testing.T) {
	claim := waitingClaim{messages: make(chan *sarama.ConsumerMessage, 10)}
	for range 10 {
		claim.messages <- &sarama.ConsumerMessage{}
	}
	s, op := &session{a: &Attempt{cfg: &Config{}}}, newOwnedPartition(0, 100, nil)
	op.state = coalescing{}

	s.consume(op, func(State, *kafka.Record) error { return nil }, <-claim.messages, claim, admitAll)

	require.Equal(t, 10, op.events)
	require.Equal(t, 3, op.size)
}

// A batch from a claim ends at maxBatchRecords, at the size of the epoch, or before a record that cannot
// be consumed yet.
func TestLimitsOfAConsumedBatch(t *testing.T) {
	for name, tt := range map[string]struct {
		waiting, limit int
		missing        int64 // offset of a record that cannot be consumed yet
		want           int
		left           bool
	}{
		"all that waits":           {10, 1000, -1, 10, false},
		"a batch":                  {100, 1000, -1, maxBatchRecords, false},
		"the epoch is full before": {100, 5, -1, 10, false},
		"a record is missing":      {10, 1000, 7, 7, true},
	} {
		t.Run(name, func(t *testing.T) {
			messages := make(chan *sarama.ConsumerMessage, tt.waiting)
			for i := range tt.waiting {
				messages <- &sarama.ConsumerMessage{Offset: int64(i)}
			}
			s := &session{a: &Attempt{cfg: &Config{Missing: func(r *kafka.Record) func(context.Context) {
				if r.Offset == tt.missing {
					return func(context.Context) {}
				}
				return nil
			}}}}
			op := newOwnedPartition(0, tt.limit, nil)

			left := s.fillBatch(op, <-messages, messages, admitAll)

			require.Len(t, op.batch, tt.want)
			for i := range op.batch {
				require.EqualValues(t, i, op.batch[i].Offset)
			}
			require.Equal(t, tt.left, left != nil)
			if tt.left {
				require.Equal(t, tt.missing, left.Offset)
			}
		})
	}
}

// A transaction carries an offset for every partition that it writes for, also
// where nothing was consumed.
func TestEveryPartitionOfATransactionHasItsOffset(t *testing.T) {
	idle, busy := newOwnedPartition(0, 10, nil), newOwnedPartition(1, 10, nil)
	for _, op := range []*ownedPartition{idle, busy} {
		op.inputs = []Input{{Topic: "in", Start: 40}}
		op.state = &ledger{started: true, dirty: map[string]bool{"k": true}, counts: map[string]int{}}
	}
	busy.lockForEvent()
	full := busy.consumed("in", 41)
	busy.mu.Unlock()
	require.False(t, full)
	var tx transaction
	for _, op := range []*ownedPartition{idle, busy} {
		p, ok := op.endEpoch()
		require.True(t, ok)
		tx.epochs = append(tx.epochs, p)
	}
	require.NoError(t, tx.write())
	got := map[int32]int64{}
	for _, o := range tx.offsets()["in"] {
		got[o.Partition] = o.Offset
	}
	require.Equal(t, map[int32]int64{0: 40, 1: 42}, got)
	_, ok := idle.endEpoch()
	require.False(t, ok, "nothing more is to be written")
}

// A record that exceeds max.message.bytes is a bug in the State: it is rejected before it reaches Kafka.
func TestOversizedRecordsAreRejected(t *testing.T) {
	l := &partitionWriter{records: []*Emitted{{Topic: "out", Key: "k", Value: make([]byte, MaxRecordBytes)}}}
	_, err := l.nextBatch(&brokerClock{local: time.Now})
	var tooLarge *recordTooLargeError
	require.ErrorAs(t, err, &tooLarge)
	require.Equal(t, "state", reason(err))
}

func TestReasonsAreAClosedSet(t *testing.T) {
	for want, err := range map[string]error{
		"fenced":          fmt.Errorf("committing: %w", sarama.ErrProducerFenced),
		"unknown_outcome": fmt.Errorf("%w: no response", errUnknownOutcome),
		"recovery":        at("recovery", errors.New("x")),
		"callback":        at("callback", errors.New("x")),
		"group":           at("group", errors.New("x")),
		"state":           at("state", errors.New("x")),
		"stalled":         at("stalled", errors.New("x")),
		"topic":           at("topic", errors.New("x")),
		"broker":          &net.OpError{Op: "dial", Err: io.EOF},
		"disk":            fmt.Errorf("local store: %w", &fs.PathError{Op: "write", Err: syscall.ENOSPC}),
		"other":           errors.New("x"),
	} {
		require.Equal(t, want, reason(err))
		require.Contains(t, Reasons(), want)
	}
	require.Len(t, Reasons(), 11)
}

func TestPermanentErrorsKeepTheirCause(t *testing.T) {
	cause := errors.New("settings differ")
	err := fmt.Errorf("recovering: %w", Permanent(cause))
	require.ErrorIs(t, err, cause)
	require.True(t, isPermanent(err))
	require.True(t, isPermanent(fmt.Errorf("x: %w", ErrFencedInstance)))
	require.False(t, isPermanent(cause))
}

func TestConfigNamesEverythingThatIsMissing(t *testing.T) {
	_, err := New(Config{Logger: slog.New(slog.DiscardHandler)})
	for _, name := range []string{"Client.Brokers", "Graph", "Instance", "StateDir", "NewState"} {
		require.ErrorContains(t, err, "Config."+name+" is required")
	}
	require.NotContains(t, err.Error(), "Config.Logger")
}

// The transactional ID of another deployment whose group name has this group's as a prefix is not mistaken
// for one of this group.
func TestTransactionalIDsAreUnambiguous(t *testing.T) {
	ours := &Config{group: "latest-delivery", Instance: "a"}
	theirs := &Config{group: "latest-delivery-green", Instance: "a"}
	_, mine := strings.CutPrefix(theirs.transactionalID(), ours.group+"/")
	require.False(t, mine)
	require.Equal(t, "latest-delivery/a", ours.transactionalID())
}

// A slow commit must not be followed by one of an epoch that grew meanwhile: it would take
// longer still, until none succeeds.
func TestEpochsShrinkWhileCommitsAreSlow(t *testing.T) {
	op := newOwnedPartition(0, 1000, nil)
	s := &session{a: &Attempt{cfg: &Config{hasTable: true, MaxEpochEvents: 1000, StallAfter: time.Minute, pacer: &pacer{}}}, byID: []*ownedPartition{op}}
	op.size, op.lag = 400, 10_000
	require.True(t, s.grows(0))

	s.applyLimits(slowCommit + 1)
	require.Equal(t, 250, op.limit)
	require.False(t, s.grows(0))

	s.applyLimits(slowCommit)
	require.Equal(t, 1000, op.limit)
	require.True(t, s.grows(0))
}

// Only the transaction can time out, so a slow disk is no reason for smaller epochs.
func TestOnlyASlowTransactionShrinksTheNextEpoch(t *testing.T) {
	for transactionTime, want := range map[time.Duration]int{time.Second: 1000, 3 * time.Second: 250} {
		synctest.Test(t, func(t *testing.T) {
			op := newOwnedPartition(0, 1000, nil)
			op.state, op.offsetsDue = &idleState{}, true
			cfg := &Config{hasTable: true, MaxEpochEvents: 1000, CommitInterval: 50 * time.Millisecond, pacer: &pacer{}}
			s := &session{a: &Attempt{cfg: cfg}, byID: []*ownedPartition{op}}

			commits := 0
			s.commitLoop(func(transaction) error {
				<-time.After(4 * time.Second) // with the writes to the state store, in the fake time of synctest
				cfg.pacer.committed(time.Now(), load{}, transactionTime)
				if commits++; commits > 1 {
					return context.Canceled // ends the loop
				}
				return nil
			})

			require.Equal(t, want, op.limit, "after a transaction of %v", transactionTime)
		})
	}
}

// An epoch grows only while the lag is at least a quarter of its limit, and not forever.
func TestEpochGrowsWhileFarBehind(t *testing.T) {
	const interval = 50 * time.Millisecond
	for name, tt := range map[string]struct {
		events  int
		waiting int64
		age     time.Duration
		want    bool
	}{
		"far behind":                       {1, 100, interval, true},
		"a quarter of one does not wait":   {1, 24, interval, false},
		"nothing is consumed of the lag":   {0, 1000, interval, false},
		"as old as an epoch gets":          {1, 1000, maxCatchUpAge, false},
		"just younger":                     {1, 1000, maxCatchUpAge - 1, true},
		"the epochs of all are large":      {maxCatchUpEvents - 5, 1000, interval, false},
		"the epochs of all are just small": {maxCatchUpEvents - 6, 1000, interval, true},
	} {
		t.Run(name, func(t *testing.T) {
			near, far := newOwnedPartition(0, 100, nil), newOwnedPartition(2, 100, nil)
			near.size, near.lag = 5, 3
			far.size, far.lag = tt.events, tt.waiting
			fast := &pacer{last: timedLoad{load{size: 10_000}, time.Millisecond}}
			cfg := &Config{hasTable: true, CommitInterval: interval, StallAfter: time.Minute, FenceAfter: 2 * time.Second, pacer: fast}
			s := &session{a: &Attempt{cfg: cfg}, byID: []*ownedPartition{near, nil, far}}

			got := s.grows(tt.age)

			require.Equal(t, tt.want, got)
			far.missing.Store(true)
			require.False(t, s.grows(tt.age), "the next record cannot be read yet")
			far.missing.Store(false)
			s.a.cfg.StallAfter = 2 * tt.age
			require.False(t, s.grows(tt.age), "it would pass for a stall")
		})
	}
}

// Other replicas abort a transaction after FenceAfter, so an epoch uses its last three seconds only while its commit
// would take three quarters of that.
func TestALongEpochEndsBeforeItsCommitCouldBeAborted(t *testing.T) {
	one, two := newOwnedPartition(0, 25_000, nil), newOwnedPartition(1, 25_000, nil)
	one.size, one.lag = 10_000, 1_000_000
	cfg := &Config{hasTable: true, StallAfter: time.Minute, FenceAfter: 2 * time.Second, pacer: &pacer{}}
	s := &session{a: &Attempt{cfg: cfg}, byID: []*ownedPartition{one, two}}
	require.True(t, s.grows(2*time.Second-1))
	require.False(t, s.grows(2*time.Second), "no commit has shown the speed")

	cfg.pacer.committed(time.Now(), load{size: 8_000}, 750*time.Millisecond)
	two.size = 5_999
	require.True(t, s.grows(4*time.Second))
	two.size = 6_000
	require.False(t, s.grows(4*time.Second), "16,000 rows take 1.5 seconds")
	require.True(t, s.grows(time.Second))
}

// An event that comes alone does not wait for the end of an interval.
func TestALoneEventIsCommittedAtOnce(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	stop := r.inProcess(t, func(c *Config) {
		c.CommitInterval = time.Hour
	})

	w.produce(t, 1)

	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// A process that is to stop does not wait for the members that it joins, one of
// which is away.
func TestStoppingDoesNotWaitForARebalance(t *testing.T) {
	testtier.Slow(t)
	w := newWorld(t, fakeBroker(t))
	patient := func(c *Config) {
		c.SessionTimeout, c.RebalanceTimeout = 5*time.Minute, 5*time.Minute
	}
	stop := w.replica(t, "a").inProcess(t, patient)
	w.produce(t, 1000)
	w.waitConsumed(t)
	stop()
	state := func() string {
		groups, err := kadm.NewClient(w.client).DescribeGroups(t.Context(), w.Group)
		require.NoError(t, err)
		return groups[w.Group].State
	}
	stop = w.replica(t, "b").inProcess(t, patient)
	wait(t, 30*time.Second, func() bool { return state() == "PreparingRebalance" }, state)

	stop()

	require.Equal(t, "PreparingRebalance", state(), "it has waited")
}
