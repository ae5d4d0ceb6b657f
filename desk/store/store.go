package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/desk"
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
	unread := "the topic " + cfg.Name + " was not read to its end yet"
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
		return &desk.UnconfirmedError{Cause: errors.New("other changes are waiting for Kafka too")}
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

// How often the topic is looked for while it cannot be read, and how long a broker may keep a
// read waiting for something new.
const (
	lookAgain  = time.Second // at first, then twice as long each time
	mostWait   = time.Minute
	askRights  = 10 * time.Second
	retryRead  = 500 * time.Millisecond
	idleFetch  = 500 * time.Millisecond
	fetchBytes = 1 << 20
)

// Run follows the topic until ctx ends. It logs once why it cannot, and goes on trying.
func (s *Store) Run(ctx context.Context) error {
	worked, logged, look := false, false, lookAgain
	for {
		err := s.follow(ctx, func() { worked, logged, look = true, false, lookAgain })
		if ctx.Err() != nil {
			return nil //nolint:nilerr // it was to end
		}
		obstacle := s.obstacle(err)
		s.mu.Lock()
		s.off, s.fault = obstacle, cmp.Or(obstacle, "the topic "+s.cfg.Name+" is not read: "+err.Error())
		s.settled = s.settled || obstacle != ""
		s.mu.Unlock()
		wait := retryRead
		if obstacle != "" {
			wait, look = look, min(2*look, mostWait)
		}
		if !logged && (worked || obstacle == "") { // what lacks from the start, the service has said
			s.cfg.Logger.Warn("what the operations desk sets is not followed, trying again", "topic", s.cfg.Name, "err", err)
			logged = true
		}
		if kafka.Pause(ctx, wait) != nil {
			return nil //nolint:nilerr // it was to end
		}
	}
}

// obstacle tells why nothing can be changed while err lasts. A broker that is away is no such
// reason: whoever tries hears of it.
func (s *Store) obstacle(err error) string {
	var missing *kafka.TopicError
	switch {
	case errors.As(err, &missing):
		return missing.Problem + ": deliverystat topics create makes it"
	case errors.Is(err, sarama.ErrTopicAuthorizationFailed):
		return "topic " + s.cfg.Name + " may not be read: " + granted
	default:
		return ""
	}
}

// granted ends each message about a missing permission.
const granted = "deliverystat topics acls prints the lines that allow it"

// follow reads the topic and stays at its end. It returns the error that ended that.
func (s *Store) follow(ctx context.Context, works func()) error {
	config := s.cfg.impatient(ctx).Sarama()
	kafka.CloseAfter(ctx, config)
	client, err := kafka.Connect(s.cfg.Client.Brokers, config, s.cfg.Name)
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }() // it only reads
	identity, err := kafka.DescribeTopic(client, s.cfg.Name)
	if err != nil {
		return err
	}
	oldest, err := client.GetOffset(s.cfg.Name, 0, sarama.OffsetOldest)
	if err != nil {
		return fmt.Errorf("asking for the beginning of %s: %w", s.cfg.Name, err)
	}
	pos := s.begin(identity.ID, oldest)
	log := kafka.Log{Client: client, Topic: s.cfg.Name}
	var asked time.Time
	for wait := time.Duration(0); ; {
		var records []desk.Record
		next, _, err := log.Read(ctx, pos, fetchBytes, wait, func(offset int64, _ *sarama.RecordBatch, r *sarama.Record) {
			records = append(records, recordOf(offset, r.Key, r.Value))
		})
		if errors.Is(err, sarama.ErrOffsetOutOfRange) {
			s.begin("", 0) // it was created anew
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if next == pos {
			if now := time.Now(); now.Sub(asked) >= askRights {
				asked = now
				s.atEnd(s.forbidden(client))
			}
			works()
			wait = idleFetch
			continue
		}
		pos = s.apply(records, next)
	}
}

// begin returns where to read on: at the beginning of a topic that is not the one known.
func (s *Store) begin(topic string, oldest int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.topic != topic {
		s.state, s.topic = &desk.State{}, topic
		s.known = nil
	}
	return max(oldest, s.state.Next)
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
func (s *Store) apply(records []desk.Record, next int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	state, err := s.state.Apply(records, next)
	if err != nil {
		s.cfg.Logger.Warn("records of the operations desk are not as they must be, and change nothing", "topic", s.cfg.Name, "err", err)
	}
	s.state = state
	return state.Next
}
