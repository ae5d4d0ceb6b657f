package store

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/internal/base/backoff"
	"deliverystat/internal/kafkaio/follow"
	"deliverystat/processors/kafka"
)

// Config configures a Store.
type Config struct {
	Topic

	Lifecycle *codecs.Lifecycle
	Defaults  map[codecs.Status]time.Duration // the limits where none is set
	// MayWrite returns why the topic may not be written, as far as the cluster tells, nil if it
	// may. It may be nil.
	MayWrite func(sarama.Client) error
	Logger   *slog.Logger
}

// Store is what one replica knows of the desk. It is safe for concurrent use.
type Store struct {
	cfg  Config
	turn chan struct{} // holds one while a change is under way: another one would end it

	mu    sync.Mutex
	known *desk.InForce // what held when somebody asked last; nil if nobody has
	state *desk.State
	topic string // the identity of the topic that state is of
	off   string // why nothing can be changed; "" if it can

	settled bool   // the topic was read to its end once, or found to be missing or forbidden
	fault   string // why the topic is not followed; "" while it is
}

// New makes a store that has read nothing yet.
func New(cfg Config) *Store {
	unread := "topic " + cfg.Name + " has not been read to its end yet"
	return &Store{cfg: cfg, turn: make(chan struct{}, 1), state: &desk.State{}, off: unread, fault: unread}
}

// InForce returns what holds now.
func (s *Store) InForce() *desk.InForce {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known == nil || !s.known.Holds(s.state, now) {
		s.known = s.state.InForce(s.cfg.Lifecycle, s.cfg.Defaults, now)
	}
	return s.known
}

// Limits returns the limits that hold now.
func (s *Store) Limits() *codecs.Limits { return s.InForce().Limits }

// Taken returns who has taken which delivery now, by delivery ID.
func (s *Store) Taken() map[string]codecs.Taken { return s.InForce().Taken }

// Off returns why nothing can be changed now, "" if it can.
func (s *Store) Off() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.off
}

// Read reports whether it is settled which limits to begin with: the topic was read to its end
// once, or it did not exist, or was forbidden. That stays true. fault is why the topic is not
// followed now, "" if it is.
func (s *Store) Read() (settled bool, fault string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.settled, s.fault
}

// Change changes what is set, and returns when that is in force here: see [Topic.Change].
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
	return nil
}

const (
	// Backoff while the topic is missing or not authorized.
	minBackoff = time.Second
	maxBackoff = time.Minute

	retryDelay          = 500 * time.Millisecond // after other errors
	fetchWait           = 500 * time.Millisecond
	permissionsInterval = 10 * time.Second // between two checks whether the topic is writable
)

// Run consumes the topic until ctx ends. It logs the first error of each outage, and retries.
func (s *Store) Run(ctx context.Context) error {
	var (
		worked, logged bool
		checked        time.Time
	)
	retry := backoff.Exponential{Min: minBackoff, Max: maxBackoff}
	topic := follow.Topic{
		Client: s.cfg.impatient(ctx), Name: s.cfg.Name, MaxWait: fetchWait, Resume: s.resume, Apply: s.apply,
		CaughtUp: func(client sarama.Client) {
			if now := time.Now(); now.Sub(checked) >= permissionsInterval {
				checked = now
				s.atEnd(s.forbidden(client))
			}
			worked, logged = true, false
			retry.Reset()
		},
		Failed: func(err error) time.Duration {
			checked = time.Time{}
			obstacle := s.obstacle(err)
			s.mu.Lock()
			s.off, s.fault = obstacle, cmp.Or(obstacle, "failed to consume topic "+s.cfg.Name+": "+err.Error())
			s.settled = s.settled || obstacle != ""
			s.mu.Unlock()
			if !logged && (worked || obstacle == "") { // the service reports what is missing at startup
				s.cfg.Logger.Warn("failed to consume desk topic; retrying", "topic", s.cfg.Name, "err", err)
				logged = true
			}
			if obstacle == "" {
				return retryDelay
			}
			return retry.Next()
		},
	}
	topic.Run(ctx)
	return nil
}

// obstacle tells why nothing can be changed while err lasts. A broker that is away is no such
// reason: whoever tries hears of it.
func (s *Store) obstacle(err error) string {
	var missing *kafka.TopicError
	switch {
	case errors.As(err, &missing):
		return missing.Problem + ": run deliverystat topics create"
	case errors.Is(err, sarama.ErrTopicAuthorizationFailed):
		return "not authorized to read topic " + s.cfg.Name + ": " + granted
	default:
		return ""
	}
}

// granted ends each message about a missing permission.
const granted = "deliverystat topics acls prints the required ACLs"

// resume returns the offset to continue at, and discards the state of another topic.
func (s *Store) resume(topic string) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.topic != topic {
		s.state, s.topic = &desk.State{}, topic
		s.known = nil
	}
	return s.state.Next
}

// forbidden returns why the topic may only be read, "" if that is not known.
func (s *Store) forbidden(client sarama.Client) string {
	if err := s.cfg.checkKeeps(client); err != nil {
		return err.Error()
	}
	if s.cfg.MayWrite == nil {
		return ""
	}
	if err := s.cfg.MayWrite(client); err != nil {
		return err.Error() + ": " + granted
	}
	return ""
}

// atEnd notes that all is known that there is, and why nothing can be changed.
func (s *Store) atEnd(off string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settled, s.off, s.fault = true, off, ""
}

// apply takes what was read, and returns where to read on. A change of our own may be known
// already.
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
