package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"hash"
	"log/slog"
	"time"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"
	"github.com/lovoo/goka/storage"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
)

// This file is all that touches goka.Processor, which joins the group and assigns partitions. Its
// consume loop and its writes are at-least-once (see docs/reference/goka.md). So ConsumeClaim is replaced, and its
// builders return a storage that is already recovered and a producer that fails.

// InputTopic declares an input of a group; [Config.Callbacks] has its callback.
func InputTopic(topic string) goka.Edge { return InputTopicOf(topic, new(codec.Bytes)) }

// InputTopicOf is [InputTopic] for a topic with a public format. The codec is for readers of the
// graph: the callback still gets the bytes of each record.
func InputTopicOf(topic string, c goka.Codec) goka.Edge {
	return goka.Input(goka.Stream(topic), c, func(ctx goka.Context, _ any) {
		ctx.Fail(errors.New("unexpected record in Goka's callback"))
	})
}

// OutputTopic declares a topic that the epochs of a group write records to.
func OutputTopic(topic string) goka.Edge { return goka.Output(goka.Stream(topic), new(codec.Bytes)) }

// TableTopic declares that a group has a table. Its name is that of the group with "-table".
func TableTopic() goka.Edge { return goka.Persist(new(codec.Bytes)) }

// newProcessor returns the group member of an attempt.
func newProcessor(a *Attempt) (*goka.Processor, error) {
	return goka.NewProcessor(a.cfg.Client.Brokers, a.cfg.Graph,
		goka.WithClientID(a.cfg.Client.ClientID),
		goka.WithLogger(slog.NewLogLogger(a.cfg.Logger.Handler(), slog.LevelDebug)),
		goka.WithProducerBuilder(func([]string, string, func() hash.Hash32) (goka.Producer, error) {
			return noProducer{}, nil
		}),
		goka.WithStorageBuilder(a.recoverStore),
		goka.WithTopicManagerBuilder(func([]string) (goka.TopicManager, error) {
			return &topicManager{Cluster: a.cluster, stores: a.stores, ctx: a.ctx}, nil
		}),
		goka.WithConsumerGroupBuilder(func(brokers []string, name, _ string) (sarama.ConsumerGroup, error) {
			member := a.cfg.member()
			member.Consumer.Group.Member.UserData = a.memberData()
			kafka.CloseAtShutdown(a.ctx, member)
			client, err := kafka.Connect(brokers, member, a.cfg.Graph.InputStreams().Topics()[0])
			if err != nil {
				return nil, err
			}
			g, err := sarama.NewConsumerGroupFromClient(name, client)
			if err != nil {
				return nil, errors.Join(err, client.Close())
			}
			return newGroup(a, g, client), nil
		}),
		goka.WithConsumerSaramaBuilder(func(brokers []string, _ string) (sarama.Consumer, error) {
			return sarama.NewConsumer(brokers, a.cfg.Client.Sarama())
		}),
	)
}

// group rejoins at once after a rebalance: goka would pause for 5 s whenever
// Consume returns.
type group struct {
	sarama.ConsumerGroup
	client sarama.Client
	a      *Attempt
	errors chan error
}

func newGroup(a *Attempt, g sarama.ConsumerGroup, client sarama.Client) *group {
	w := &group{ConsumerGroup: g, client: client, a: a, errors: make(chan error)}
	a.background.Go(w.watchErrors)
	return w
}

// watchErrors passes sarama's asynchronous errors on, and ends the attempt on
// the one that must never be retried.
func (g *group) watchErrors() {
	defer close(g.errors)
	for err := range g.ConsumerGroup.Errors() {
		g.check(err)
		select {
		case g.errors <- err:
		case <-g.a.ctx.Done():
		}
	}
}

// check fails permanently on errors that a retry cannot fix: another process with the same instance
// ID, and a session timeout that the broker does not allow.
func (g *group) check(err error) {
	switch {
	case errors.Is(err, sarama.ErrFencedInstancedId):
		_ = g.a.fail(fmt.Errorf("%w: %q", ErrFencedInstance, g.a.cfg.Instance))
	case errors.Is(err, sarama.ErrInvalidSessionTimeout):
		_ = g.a.fail(Permanent(fmt.Errorf("session timeout %v: %w", g.a.cfg.SessionTimeout, err)))
	}
}

// Close implements sarama.ConsumerGroup.
func (g *group) Close() error { return errors.Join(g.ConsumerGroup.Close(), g.client.Close()) }

// Errors implements sarama.ConsumerGroup.
func (g *group) Errors() <-chan error { return g.errors }

// Consume implements sarama.ConsumerGroup. It returns when the attempt is over.
func (g *group) Consume(ctx context.Context, topics []string, h sarama.ConsumerGroupHandler) error {
	const minRejoinInterval = 100 * time.Millisecond
	var pendingSince time.Time // of the group's offsets, or the time of the last warning; zero if they are stable
	for {
		start := time.Now()
		err := g.ConsumerGroup.Consume(ctx, topics, &handler{ConsumerGroupHandler: h, a: g.a, consumer: g.client})
		switch {
		case ctx.Err() != nil || g.a.failure() != nil:
			return err
		case errors.Is(err, sarama.ErrUnstableOffsetCommit):
			// A dead member's open transaction holds an offset of this group, or a hanging one does.
			if pendingSince.IsZero() {
				pendingSince = start
			}
			if time.Since(pendingSince) > warnAfter*g.a.cfg.FenceAfter {
				pendingSince = time.Now()
				g.a.cfg.Logger.Warn("waiting for an open transaction on the group's offsets before joining")
			}
			g.a.mayHang.Store(true)
			g.a.fence(nil, g.a.ofDeadMembers) // no session exists yet, so its fence loop cannot do this
		case err != nil:
			g.check(err)
			return err
		default:
			pendingSince = time.Time{}
		}
		if backoff.Pause(ctx, minRejoinInterval-time.Since(start)) != nil {
			return nil //nolint:nilerr // cancellation is not an error
		}
	}
}

// handler wraps goka's handler for one session, which is one generation of the
// group.
type handler struct {
	sarama.ConsumerGroupHandler
	a        *Attempt
	consumer sarama.Client
	s        *session
}

// Setup implements sarama.ConsumerGroupHandler: sarama has joined the group and
// fetched the offsets. Goka's Setup opens the storage of each partition, which starts
// the recovery.
func (h *handler) Setup(cs sarama.ConsumerGroupSession) error {
	h.a.cluster.ForgetTopics()
	h.s = newSession(h.a, cs, h.consumer)
	return h.s.begin(func() error { return h.ConsumerGroupHandler.Setup(cs) })
}

// ConsumeClaim implements sarama.ConsumerGroupHandler, instead of Goka's.
func (h *handler) ConsumeClaim(cs sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	if !h.s.running {
		return nil // the session ended before the states were recovered
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.s.consumeClaim(claim)
	}()
	select {
	case <-done:
		return nil
	case <-cs.Context().Done():
	}
	// A callback that hangs must not keep the rest of the group waiting, nor the
	// next attempt. It is abandoned, and none of its writes are committed.
	select {
	case <-done:
	case <-time.After(h.a.cfg.RebalanceTimeout / 4):
		_ = h.a.fail(at("stalled", fmt.Errorf("a callback of %s/%d has not returned %v after the end of its session",
			claim.Topic(), claim.Partition(), h.a.cfg.RebalanceTimeout/4)))
	}
	return nil
}

// Cleanup implements sarama.ConsumerGroupHandler. No callback runs after goka's.
func (h *handler) Cleanup(cs sarama.ConsumerGroupSession) error {
	h.s.stopLoop()
	err := h.ConsumerGroupHandler.Cleanup(cs)
	if err != nil {
		err = h.a.fail(at("callback", err))
	}
	return errors.Join(err, h.s.end())
}

// recoverStore opens the stores of an assigned partition, and recovers them.
func (a *Attempt) recoverStore(_ string, partition int32) (storage.Storage, error) {
	s := a.session.Load() // Goka calls this within Setup
	p := s.byID[partition]
	if err := s.recoverTables(p); err != nil {
		return nil, err
	}
	return recovered{p.table.Committed()}, nil // Goka itself checks whether the session has ended
}

// recovered is a state store as Goka sees it: read-only, and without need of
// recovery. It stays open when goka closes it.
type recovered struct{ tablestore.Committed }

var _ storage.Storage = recovered{}

// errNotForCallbacks keeps callbacks from writing rows around their State.
var errNotForCallbacks = errors.New("the goka table is not for callbacks: rows are written by State and Epoch")

func (recovered) Open() error          { return nil }
func (recovered) Close() error         { return nil }
func (recovered) MarkRecovered() error { return nil }

func (r recovered) Has(key string) (bool, error) {
	v, err := r.Get(key)
	return v != nil, err
}

func (recovered) Set(string, []byte) error { return errNotForCallbacks }
func (recovered) Delete(string) error      { return errNotForCallbacks }
func (recovered) SetOffset(int64) error    { return errNotForCallbacks }

// GetOffset implements storage.Storage.
func (r recovered) GetOffset(none int64) (int64, error) {
	if o := r.Offset(); o >= 0 {
		return o, nil
	}
	return none, nil
}

func (recovered) Iterator() (storage.Iterator, error) { return nil, errNotForCallbacks }

func (recovered) IteratorWithRange(_, _ []byte) (storage.Iterator, error) {
	return nil, errNotForCallbacks
}

// topicManager implements goka.TopicManager, but only checks topics and never creates one.
type topicManager struct {
	*kafka.Cluster
	stores *tablestore.Stores
	ctx    context.Context //nolint:containedctx // goka's interface has none
}

// Close implements goka.TopicManager. The client has another owner.
func (*topicManager) Close() error { return nil }

// EnsureTopicExists implements goka.TopicManager.
func (t *topicManager) EnsureTopicExists(topic string, n, _ int, _ map[string]string) error {
	parts, err := t.Cluster.Partitions(topic)
	if err != nil {
		return fmt.Errorf("topic %s: %w", topic, err)
	}
	if len(parts) != n {
		return at("topic", fmt.Errorf("topic %s has %d partitions, want %d", topic, len(parts), n))
	}
	return nil
}

// EnsureStreamExists implements goka.TopicManager.
func (t *topicManager) EnsureStreamExists(topic string, n int) error {
	return t.EnsureTopicExists(topic, n, 0, nil)
}

// EnsureTableExists implements goka.TopicManager.
func (t *topicManager) EnsureTableExists(topic string, n int) error {
	if err := t.EnsureTopicExists(topic, n, 0, nil); err != nil {
		return err
	}
	policy, err := tablestore.TopicSetting(t.Cluster, topic, "cleanup.policy")
	if err != nil {
		return err
	}
	if policy != "" && policy != "compact" {
		return at("topic", fmt.Errorf("table topic %s has cleanup.policy=%s, want compact", topic, policy))
	}
	return nil
}

// GetOffset implements goka.TopicManager. It reports the offset of the state store as the newest, so that
// Goka considers the store recovered.
func (t *topicManager) GetOffset(topic string, partition int32, at int64) (int64, error) {
	oldest, err := t.Offset(t.ctx, topic, partition, sarama.OffsetOldest)
	if err != nil || at != sarama.OffsetNewest {
		return oldest, err
	}
	return max(oldest, t.stores.Get(topic, partition).Offset()+1), nil
}

// noProducer replaces Goka's producer, because only transactions may write.
type noProducer struct{}

func (noProducer) Emit(topic, key string, value []byte) *goka.Promise {
	return noProducer{}.EmitWithHeaders(topic, key, value, nil)
}

func (noProducer) EmitWithHeaders(string, string, []byte, goka.Headers) *goka.Promise {
	p, finish := goka.NewPromiseWithFinisher()
	finish(nil, errNotForCallbacks)
	return p
}

func (noProducer) Close() error { return nil }
