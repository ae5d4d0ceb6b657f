package store

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/desk"
	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/syncproducer"
	"deliverystat/model"
)

// Config configures a Store.
type Config struct {
	Topic

	Lifecycle *model.Lifecycle
	Defaults  map[model.Status]time.Duration // the thresholds that apply where none is set
	// MayWrite returns an error if the cluster reports that an ACL for writing is missing. It is nil for a replica
	// that only reads.
	MayWrite func(sarama.Client) error
	Logger   *slog.Logger
}

// Store is one replica's view of the desk state. It is safe for concurrent use.
type Store struct {
	cfg  Config
	turn chan struct{} // a semaphore: two concurrent changes would fence each other

	mu       sync.Mutex
	inForce  *desk.InForce // the cached result of InForce; may be nil
	state    *desk.State
	topic    string // the ID of the topic that state was read from
	readOnly string // why the desk is read-only; "" if it is writable
	written  int64  // the end of this replica's last change

	settled bool   // the topic was read to its end once, or found to be missing or forbidden
	failure string // why the topic is not being consumed; "" while it is
}

// New returns a store that has read nothing yet.
func New(cfg Config) *Store {
	unread := "topic " + cfg.Name + " has not been read to its end yet"
	return &Store{cfg: cfg, turn: make(chan struct{}, 1), state: &desk.State{}, readOnly: unread, failure: unread}
}

// InForce returns the thresholds and claims that are in effect now.
func (s *Store) InForce() *desk.InForce {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inForce == nil || !s.inForce.Holds(s.state, now) {
		s.inForce = s.state.InForce(s.cfg.Lifecycle, s.cfg.Defaults, now)
	}
	return s.inForce
}

// Limits returns the thresholds that are in effect now.
func (s *Store) Limits() *model.Limits { return s.InForce().Limits }

// Off returns why the desk is read-only, "" if it is writable.
func (s *Store) Off() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.readOnly
}

// Read reports whether the initial thresholds are known: the topic was read to its end once, or
// was missing or not authorized. settled never reverts. failure is why the topic is not being
// consumed, "" if it is.
func (s *Store) Read() (settled bool, failure string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.settled, s.failure
}

// Change commits a change, and returns when it is in effect on this replica; see [Topic.Change].
func (s *Store) Change(ctx context.Context, decide desk.Decide) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return &desk.UnconfirmedError{Cause: errors.New("earlier changes are still waiting for Kafka")}
	}
	s.mu.Lock()
	base, topic := s.state, s.topic
	s.mu.Unlock()
	after, err := s.cfg.Change(ctx, base, decide)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.topic == topic && after.Next > s.state.Next {
		s.state = after
	}
	s.written = max(s.written, after.Next)
	return nil
}

const (
	// Backoff while the topic is missing or not authorized.
	minBackoff = time.Second
	maxBackoff = time.Minute

	retryDelay    = 500 * time.Millisecond // after other errors
	checkInterval = 10 * time.Second       // on average, between two checks whether the topic is writable, and a change hangs
)

// Run consumes the topic until ctx ends. It logs the first error of each outage, and retries.
func (s *Store) Run(ctx context.Context) error {
	var (
		worked, logged bool
		nextCheck      time.Time
		migration      sync.WaitGroup
	)
	beginMigration := sync.OnceFunc(func() { migration.Go(func() { s.migrateNotes(ctx) }) })
	hanging := hangingWatch{Store: s, blockedAt: notBlocked}
	retry := backoff.Exponential{Min: minBackoff, Max: maxBackoff}
	topic := kafka.Follower{
		Client: syncproducer.FailFast(ctx, s.cfg.Client), Name: s.cfg.Name, Resume: s.resume, Apply: s.apply,
		CaughtUp: func(client sarama.Client) {
			if now := time.Now(); now.After(nextCheck) {
				// At random, because two replicas that end a hanging change together could abort it.
				nextCheck = now.Add(checkInterval/2 + rand.N(checkInterval))
				s.atEnd(s.checkWritable(client))
				if s.cfg.MayWrite != nil {
					hanging.check(ctx, client)
					if s.Off() == "" {
						beginMigration()
					}
				}
			}
			worked, logged = true, false
			retry.Reset()
		},
		Failed: func(err error) time.Duration {
			nextCheck = time.Time{}
			reason := s.readOnlyReason(err)
			s.mu.Lock()
			s.readOnly, s.failure = reason, cmp.Or(reason, "failed to consume topic "+s.cfg.Name+": "+err.Error())
			s.settled = s.settled || reason != ""
			s.mu.Unlock()
			if !logged && (worked || reason == "") { // the service reports what is missing at startup
				s.cfg.Logger.Warn("failed to consume desk topic; retrying", "topic", s.cfg.Name, "err", err)
				logged = true
			}
			if reason == "" {
				return retryDelay
			}
			return retry.Next()
		},
	}
	topic.Run(ctx)
	migration.Wait()
	return nil
}

// readOnlyReason returns why err makes the desk read-only, or "". An unavailable broker does not:
// each change then reports its own error.
func (s *Store) readOnlyReason(err error) string {
	switch missing, isMissing := errors.AsType[*kafka.TopicError](err); {
	case isMissing:
		return missing.Problem + ": run deliverystat topics create"
	case errors.Is(err, sarama.ErrTopicAuthorizationFailed):
		return "not authorized to read topic " + s.cfg.Name + ": " + aclHint
	default:
		return ""
	}
}

// aclHint ends each message about a missing permission.
const aclHint = "deliverystat topics acls prints the required ACLs"

// resume returns the offset to continue at, and discards the state of another topic.
func (s *Store) resume(topic string) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.topic != topic {
		s.state, s.topic, s.written = &desk.State{}, topic, 0
		s.inForce = nil
	}
	return s.state.Next
}

// checkWritable returns why the topic must not be written, "" if no reason is known.
func (s *Store) checkWritable(client sarama.Client) string {
	if err := s.cfg.checkCleanupPolicy(client); err != nil {
		return err.Error()
	}
	if s.cfg.MayWrite == nil {
		return ""
	}
	if err := s.cfg.MayWrite(client); err != nil {
		return err.Error() + ": " + aclHint
	}
	return ""
}

// atEnd records that the topic was read to its end, and why the desk is read-only, if it is.
func (s *Store) atEnd(readOnly string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settled, s.readOnly, s.failure = true, readOnly, ""
}

// apply applies fetched records, and returns the offset to continue at. That is beyond next if
// this replica has already applied a later change of its own.
func (s *Store) apply(fetched []*kafka.Record, next int64) int64 {
	records := make([]desk.Record, len(fetched))
	for i, r := range fetched {
		records[i] = recordOf(r)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	state, err := s.state.Apply(records, next)
	if err != nil {
		s.cfg.Logger.Warn("skipping invalid records in desk topic", "topic", s.cfg.Name, "err", err)
	}
	s.state = state
	return state.Next
}
