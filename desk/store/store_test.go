package store_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"

	"deliverystat/desk"
	"deliverystat/desk/store"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
)

const timeout = 30 * time.Second

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m,
		// One for the whole process, of sarama's metrics.
		goleak.IgnoreTopFunction("github.com/rcrowley/go-metrics.(*meterArbiter).tick"),
	)
}

// cluster is a broker in memory with the desk's topic, or without.
type cluster struct {
	*kfake.Cluster
	client *kgo.Client
}

func newCluster(t *testing.T, topics ...string) *cluster {
	t.Helper()
	fake := kafkatest.Start(t)
	client := kafkatest.Connect(t, fake)
	c := &cluster{fake, client}
	for _, topic := range topics {
		c.create(t, topic)
	}
	return c
}

func (c *cluster) create(t *testing.T, topic string) {
	t.Helper()
	_, err := kadm.NewClient(c.client).CreateTopic(t.Context(), 1, 1, map[string]*string{"cleanup.policy": new("compact")}, topic)
	require.NoError(t, err)
}

// replica is a store that follows the topic.
func (c *cluster) replica(t *testing.T) *store.Store {
	t.Helper()
	s := store.New(store.Config{
		Topic:     store.Topic{Client: kafka.ClientConfig{Brokers: c.ListenAddrs(), ClientID: "test"}, Name: "desk", Writer: "desk/writer"},
		Lifecycle: model.BuiltinLifecycle(), Logger: slog.New(slog.DiscardHandler),
		MayWrite: func(sarama.Client) error { return nil },
	})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-done)
	})
	return s
}

func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	require.Eventually(t, is, timeout, 10*time.Millisecond, what)
}

func awaitRead(t *testing.T, replicas ...*store.Store) {
	t.Helper()
	for _, s := range replicas {
		eventually(t, "the topic was read", func() bool {
			_, failure := s.Read()
			return failure == ""
		})
	}
}

// setting returns a change that sets the threshold of CREATED for a region.
func setting(region string, seconds int64) desk.Decide {
	return func(now *desk.State) ([]desk.Record, error) {
		return now.SetThresholds(desk.StuckAfter, []desk.Limit{{Status: "CREATED", Where: map[string]string{"region": region}, After: &seconds}}, "kim", time.Now())
	}
}

func claiming(by string) desk.Decide {
	return func(now *desk.State) ([]desk.Record, error) {
		return now.Take(&desk.ClaimRequest{ID: "D", By: by}, time.Now(), func(string) desk.Standing {
			return desk.Standing{Status: "CREATED", Since: time.Unix(1, 0), Live: true, At: model.Position{TopicID: "t", Next: []int64{1}}}
		})
	}
}

func TestAChangeReachesEveryReplica(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "desk")
	one, two := c.replica(t), c.replica(t)
	awaitRead(t, one, two)

	require.NoError(t, one.Change(t.Context(), setting("jeju", 2400)))

	require.EqualValues(t, 1, one.InForce().State.Limits.Version, "in force where it was set when that is confirmed")
	eventually(t, "and on the other", func() bool { return two.InForce().State.Limits.Version == 1 })
	require.Equal(t, one.Limits(), two.Limits())
	known := two.InForce()
	require.Same(t, known, two.InForce(), "nothing is made anew while nothing changes")
	later := c.replica(t)
	awaitRead(t, later)
	require.Equal(t, one.Limits(), later.Limits())
}

// No concurrent change is overwritten, whichever replica makes them.
func TestNoConcurrentChangeIsLost(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	c := newCluster(t, "desk")
	replicas := []*store.Store{c.replica(t), c.replica(t), c.replica(t)}
	awaitRead(t, replicas...)
	const each = 4
	var wg sync.WaitGroup
	errs := make(chan error, each*len(replicas))
	for i, s := range replicas {
		wg.Go(func() {
			for n := range each {
				errs <- s.Change(t.Context(), setting(fmt.Sprint(i, n), 60))
			}
		})
	}
	wg.Wait()
	close(errs)
	for err := range errs {
		require.NoError(t, err)
	}
	for _, s := range replicas {
		eventually(t, "all changes are there", func() bool { return s.InForce().State.Limits.Version == int64(each*len(replicas)) })
		require.Len(t, s.InForce().State.Limits.Limits, each*len(replicas))
	}
}

func TestOneOfTwoConcurrentClaimsWins(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "desk")
	one, two := c.replica(t), c.replica(t)
	awaitRead(t, one, two)
	errs := make(chan error, 2)
	go func() { errs <- one.Change(t.Context(), claiming("kim")) }()
	go func() { errs <- two.Change(t.Context(), claiming("park")) }()

	first, second := <-errs, <-errs
	if first != nil {
		first, second = second, first
	}
	require.NoError(t, first)
	var claimed *desk.ClaimedError
	require.ErrorAs(t, second, &claimed)
	eventually(t, "both know who has it", func() bool {
		return len(one.InForce().Claims) == 1 && len(two.InForce().Claims) == 1 && one.InForce().Claims["D"] == two.InForce().Claims["D"]
	})
	require.Equal(t, claimed.Claim.By, one.InForce().Claims["D"].By)
}

const (
	claimWithNote = `{"by":"kim","note":"refund promised","until":null,"at":"2026-12-24T11:20:00Z",
		"status":"PICKED_UP","since":"2026-12-24T10:30:00Z","position":"1:17","topic_id":"t1"}`
	claimWithoutNote = `{"by":"kim","until":null,"at":"2026-12-24T11:20:00Z",
		"status":"PICKED_UP","since":"2026-12-24T10:30:00Z","position":"1:17","topic_id":"t1"}`
)

func TestANoteInsideAStoredClaimGetsItsOwnRecord(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "desk")
	s := c.replica(t)
	awaitRead(t, s)
	writeClaim := func(value []byte) {
		require.NoError(t, s.Change(t.Context(), func(*desk.State) ([]desk.Record, error) {
			return []desk.Record{{Key: "taken/D", Value: value}}, nil
		}))
	}

	writeClaim([]byte(claimWithNote))
	c.replica(t) // migrates what it finds at its start
	eventually(t, "the note is migrated", func() bool { return len(s.InForce().State.MigrateNotes()) == 0 })
	writeClaim(nil)

	notes := s.InForce().State.Handling("D").Notes
	require.Len(t, notes, 1)
	require.Equal(t, "refund promised", notes[0].Text)
}

// A replica migrates only at its start, and one transaction takes 2,000 notes.
func TestTheMigrationGoesOnUntilAllNotesHaveARecord(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	c := newCluster(t, "desk")
	claims := make([]*kgo.Record, 2_001)
	for i := range claims {
		claims[i] = &kgo.Record{Topic: "desk", Key: fmt.Append(nil, "taken/D-", i), Value: []byte(claimWithNote)}
	}
	require.NoError(t, c.client.ProduceSync(t.Context(), claims...).FirstErr())

	s := c.replica(t)

	awaitRead(t, s)
	require.Len(t, s.InForce().State.Claims, len(claims))
	eventually(t, "all notes are migrated", func() bool { return len(s.InForce().State.MigrateNotes()) == 0 })
}

// An open transaction hides all later records, and no person may make a change for a long time.
func TestAReplicaEndsTheOpenChangeOfAStoppedOne(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	c := newCluster(t, "desk")
	stopped := kafkatest.Connect(t, c, kgo.TransactionalID("desk/writer"), kgo.TransactionTimeout(10*timeout))
	require.NoError(t, stopped.BeginTransaction())
	claim := func(id string) *kgo.Record {
		return &kgo.Record{Topic: "desk", Key: []byte("taken/" + id), Value: []byte(claimWithoutNote)}
	}
	require.NoError(t, stopped.ProduceSync(t.Context(), claim("uncommitted")).FirstErr())
	require.NoError(t, c.client.ProduceSync(t.Context(), claim("later")).FirstErr())

	s := c.replica(t)

	eventually(t, "the later record is visible", func() bool { return len(s.InForce().State.Claims) > 0 })
	require.Equal(t, []string{"later"}, slices.Collect(maps.Keys(s.InForce().State.Claims)))
}

// The topic may come later, and another one of that name too. Nobody has to restart anything.
func TestTheTopicMayBeCreatedLater(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	c := newCluster(t)
	s := c.replica(t)
	eventually(t, "it is missing", func() bool {
		settled, _ := s.Read()
		return settled
	})
	require.Equal(t, "topic desk does not exist: run deliverystat topics create", s.Off())
	require.Equal(t, map[model.Status]time.Duration{}, s.Limits().Status)

	c.create(t, "desk")
	awaitRead(t, s)
	require.Empty(t, s.Off())
	require.NoError(t, s.Change(t.Context(), setting("jeju", 60)))
}

// The response to a commit may get lost. The next attempt determines whether it took effect.
func TestALostCommitResponseIsResolved(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, committed := range map[string]bool{"committed": true, "not committed": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, "desk")
			s := c.replica(t)
			awaitRead(t, s)
			other := kafkatest.Connect(t, c)
			var err error
			// The producer must get an error after which it does not retry the commit.
			var commits atomic.Int32
			c.ControlKey(int16(kmsg.EndTxn), func(r kmsg.Request) (kmsg.Response, error, bool) {
				if commits.Add(1) > 1 {
					return nil, nil, false // that of other, and later ones
				}
				response := r.ResponseKind().(*kmsg.EndTxnResponse)
				response.ErrorCode = int16(sarama.ErrProducerFenced)
				if committed {
					commit := *r.(*kmsg.EndTxnRequest)
					c.SleepControl(func() { _, err = commit.RequestWith(t.Context(), other) })
				}
				return response, nil, true
			})
			decided := 0
			require.NoError(t, s.Change(t.Context(), func(now *desk.State) ([]desk.Record, error) {
				decided++
				return setting("jeju", 60)(now)
			}))
			require.NoError(t, err)
			require.Equal(t, map[bool]int{true: 1, false: 2}[committed], decided, "it is decided anew only if it was not saved")
			require.EqualValues(t, 1, s.InForce().State.Limits.Version)
			require.Len(t, s.InForce().State.Limits.Changes, 1)
		})
	}
}

// While Kafka is unavailable, a change fails in time as not saved, and the state is unchanged.
func TestNothingIsShownAsSavedWhileKafkaIsUnavailable(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	c := newCluster(t, "desk")
	s := c.replica(t)
	awaitRead(t, s)
	require.NoError(t, s.Change(t.Context(), setting("jeju", 60)))
	c.Close()

	ctx, cancel := context.WithTimeout(t.Context(), time.Second) // sooner than store.Patience
	defer cancel()
	err := s.Change(ctx, setting("busan", 60))

	var unconfirmed *desk.UnconfirmedError
	require.ErrorAs(t, err, &unconfirmed)
	require.False(t, unconfirmed.Maybe)
	require.Len(t, s.InForce().State.Limits.Limits, 1)
	require.NotEmpty(t, s.Limits().Where)
}

// Brokers do not report the ACLs of transactional IDs in advance, so a change must fail at once
// and name the remedy.
func TestAMissingPermissionIsNamedAtOnce(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "desk")
	s := c.replica(t)
	awaitRead(t, s)
	c.ControlKey(int16(kmsg.FindCoordinator), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		response := r.ResponseKind().(*kmsg.FindCoordinatorResponse)
		response.ErrorCode = int16(sarama.ErrTransactionalIDAuthorizationFailed)
		return response, nil, true
	})
	err := s.Change(t.Context(), setting("jeju", 60))
	require.ErrorContains(t, err, "opening producer desk/writer: ")
	require.ErrorContains(t, err, "Transactional ID authorization failed; deliverystat topics acls prints the required ACLs")
	require.NotErrorIs(t, err, context.DeadlineExceeded)
}

func TestARejectedChangeWritesNothing(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "desk")
	s := c.replica(t)
	awaitRead(t, s)
	rejection := &desk.Refusal{Field: "after", Reason: "no"}
	require.Equal(t, rejection, s.Change(t.Context(), func(*desk.State) ([]desk.Record, error) { return nil, rejection }))
	require.NoError(t, s.Change(t.Context(), func(*desk.State) ([]desk.Record, error) { return nil, nil }))
	require.Zero(t, s.InForce().State.Limits.Version)
}

func TestATopicWithTheDeletePolicyRejectsChanges(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"delete", "compact,delete"} {
		c := newCluster(t)
		_, err := kadm.NewClient(c.client).CreateTopic(t.Context(), 1, 1, map[string]*string{"cleanup.policy": &policy}, "desk")
		require.NoError(t, err)
		s := c.replica(t)
		awaitRead(t, s)

		finding := "topic desk has cleanup.policy=" + policy + ", want compact"
		require.Contains(t, s.Off(), finding)
		require.ErrorContains(t, s.Change(t.Context(), setting("jeju", 60)), finding)
		require.Zero(t, s.InForce().State.Limits.Version)
	}
}
