package exactlyonce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"

	"deliverystat/kafka"
	"deliverystat/kafka/hanging"
	"deliverystat/kafka/tablestore"
)

// Observer receives notifications for metrics. Its methods must not block.
type Observer interface {
	// Rebalanced is called at each new session of the group.
	Rebalanced(group string)
	// AttemptEnded is called when an error has ended an attempt; reason is one of [Reasons].
	AttemptEnded(group, reason string)
	// Transaction is called after each transaction; result is "committed" or "failed".
	Transaction(group, result string, took time.Duration)
}

// Config describes one exactly-once processor in one process.
type Config struct {
	Client kafka.ClientConfig
	// Graph declares the inputs, the outputs and the table of the consumer group, by
	// [InputTopic], [OutputTopic] and [TableTopic]. Without a table its epochs write records only.
	Graph *goka.GroupGraph
	// SideTable, if not empty, is a second compacted topic with the partitions of the table, for rows that are too
	// many for memory. It is written in the same transaction, and restored to a state store of its own before
	// State.Recover, but never scanned as a whole. It needs a table.
	SideTable string
	// ReadableOutputs are the topics, apart from the tables, that the epochs write and this process may read. They help
	// to tell the outcome of a hanging transaction.
	ReadableOutputs []string
	// FencedOutput, if not empty, is a small output whose consumers have this group among their InputWriters. It is written
	// last, because they see a transaction as open, and count towards FenceAfter, from its first record there.
	FencedOutput string
	// SharedOutput describes the one of ReadableOutputs to which other applications write too, if there is one.
	SharedOutput hanging.Shared
	// Callbacks process the records of each input topic.
	Callbacks map[string]Callback
	// Instance names this process, and must be unique and stable across restarts. It is the group instance ID,
	// so a restart needs no rebalance, and part of the transactional ID.
	Instance string
	// Stores holds the state stores. By default the runtime has its own, below StateDir.
	Stores   *tablestore.Stores
	StateDir string
	// Standby also updates the state stores of other members' partitions, so that a failover restores only the
	// newest records. It doubles what one of two replicas reads and stores. A table that has readers in
	// Stores is left to their Follower. Goka's hot standby would make every assignment wait for all standbys.
	// While another member is processing, the process restores all followed tables of Stores before it joins.
	Standby bool
	// AwaitReaders, if not nil, waits until the readers of the restored tables are ready, such as an index. It returns false
	// if the context ends first. A process that has restored its tables before it joins also waits for those readers.
	AwaitReaders func(context.Context) bool

	SessionTimeout   time.Duration // default 30s
	RebalanceTimeout time.Duration // default 20s
	CommitInterval   time.Duration // between the starts of two commits; half of it while they are fast, or under load with InputWriters; default 50ms
	CommitTimeout    time.Duration // after it a commit's outcome is unknown, and the next may take twice as long; default 10s
	// SmallCommitInterval, if not 0, is the time between commits of fewer than 32 events, once ten such commits have
	// followed each other more closely. A lone event and a high rate of events do not wait for it. See also [Config.ShareSmallCommits].
	SmallCommitInterval time.Duration
	// WaitedUpstream, if not nil, reports whether the writer of a record has applied SmallCommitInterval already. An epoch
	// with such a record does not wait again.
	WaitedUpstream func(r *kafka.Record) bool
	// FenceAfter is the age at which an open transaction of InputWriters is aborted. Open transactions
	// are listed twice within it. It is also the time between two checks for hanging transactions; default 2s.
	FenceAfter time.Duration
	// StallAfter is how long a readable record may stay unread before the attempt ends; default 30s, three commit timeouts.
	StallAfter time.Duration
	// InputWriters are the groups, with runtimes like this one, that write the inputs. Their open
	// transactions are aborted after FenceAfter, because each hides all later records.
	InputWriters []string
	// MaxEpochEvents is per partition: an epoch ends early at this size, and the partition blocks at twice
	// this size; default 25,000. A large event counts as several, and one that a [Coalescer] reports as none.
	// Without a table, the partitions that lag by this size share four times as much, if that is more.
	MaxEpochEvents int
	// UpstreamBehind, if not nil, reports whether a writer of the input has a backlog, as
	// [Runtime.Behind] does. Epochs then grow as if that backlog was their own.
	UpstreamBehind func() bool
	// Refused, if not nil, is called when a topic has refused the records of a transaction for a lasting reason. The
	// attempt ends afterwards, so the next one can avoid those records.
	Refused func(topic, reason string)
	// FlushInterval applies if Stores is nil; default [tablestore.FlushInterval].
	FlushInterval time.Duration

	Observer Observer // may be nil
	Logger   *slog.Logger
	Now      func() time.Time // this machine's clock, which may be wrong; default time.Now

	// NewState creates the state of a partition for one assignment.
	NewState func(partition int32) State
	// Missing, if not nil, returns nil if r can be consumed now. Otherwise r needs something outside Kafka,
	// such as a schema, and the returned function waits for that or for the end of ctx. Only its partition
	// pauses meanwhile. A callback must not wait itself, because every commit would wait too.
	Missing func(r *kafka.Record) (wait func(ctx context.Context))
	// PartitionsAdded, if not nil, returns the error to report while an input has more partitions
	// than the table was built for. A group without a table consumes added partitions.
	PartitionsAdded func(was, is int) error

	group    string // of Graph
	table    string // topic; it is named even without a table
	hasTable bool
	pacer    *pacer // shared by the attempts, which copy the rest

	sharedAllowance *allowance // nil gives each session its own

	// crash is called at named points of an epoch, where tests kill the process.
	crash func(point string)
	// requestBytes bounds one round of produce requests. In a backlog, each round waits for the scheduler
	// behind the callbacks, so the number of rounds decides how long a transaction is open.
	requestBytes int
	// stalls is the number of consecutive stalled attempts before this one.
	stalls int
}

const defaultCommitTimeout = 10 * time.Second

func (c *Config) complete() error {
	var errs []error
	require := func(ok bool, name string) {
		if !ok {
			errs = append(errs, fmt.Errorf("exactlyonce: Config.%s is required", name))
		}
	}
	require(len(c.Client.Brokers) > 0, "Client.Brokers")
	require(c.Graph != nil, "Graph")
	require(c.Instance != "", "Instance")
	require(c.StateDir != "" || c.Stores != nil, "StateDir")
	require(c.Logger != nil, "Logger")
	require(c.NewState != nil, "NewState")
	if c.Graph != nil {
		c.group, c.table, c.hasTable = string(c.Graph.Group()), string(goka.GroupTable(c.Graph.Group())), c.Graph.GroupTable() != nil
		require(c.SideTable == "" || c.hasTable, "Graph with a table")
		for _, topic := range c.Graph.InputStreams().Topics() {
			require(c.Callbacks[topic] != nil, "Callbacks of "+topic)
		}
	}
	c.Client.Hasher = cmp.Or(c.Client.Hasher, kafka.Murmur2)
	c.Client.ClientID = cmp.Or(c.Client.ClientID, c.Instance)
	c.SessionTimeout = cmp.Or(c.SessionTimeout, 30*time.Second)
	c.RebalanceTimeout = cmp.Or(c.RebalanceTimeout, 20*time.Second)
	c.CommitInterval = cmp.Or(c.CommitInterval, 50*time.Millisecond)
	c.CommitTimeout = cmp.Or(c.CommitTimeout, defaultCommitTimeout)
	c.FenceAfter = cmp.Or(c.FenceAfter, 2*time.Second)
	c.StallAfter = cmp.Or(c.StallAfter, 30*time.Second)
	c.MaxEpochEvents = cmp.Or(c.MaxEpochEvents, 25_000)
	c.FlushInterval = cmp.Or(c.FlushInterval, tablestore.FlushInterval)
	c.requestBytes = cmp.Or(c.requestBytes, 4<<20)
	c.Observer = cmp.Or[Observer](c.Observer, unobserved{})
	c.pacer = &pacer{}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.crash == nil {
		c.crash = func(string) {}
	}
	return errors.Join(errs...)
}

// tables returns the topics that have state stores: the table and the side table, if there are any.
func (c *Config) tables() (topics []string) {
	if c.hasTable {
		topics = append(topics, c.table)
	}
	if c.SideTable != "" {
		topics = append(topics, c.SideTable)
	}
	return topics
}

type unobserved struct{}

func (unobserved) Rebalanced(string)                         {}
func (unobserved) AttemptEnded(string, string)               {}
func (unobserved) Transaction(string, string, time.Duration) {}

func (c *Config) transactionalID() string { return transactionalID(c.group, c.Instance) }

// transactionalID is unambiguous: an instance ID has no slash.
func transactionalID(group, instance string) string { return group + "/" + instance }

// idlePoll is the time between the heartbeats of a member, and between its fetches while there are no records.
const idlePoll = 500 * time.Millisecond

// member configures the consumer group.
func (c *Config) member() *sarama.Config {
	s := c.Client.Sarama()
	// The JoinGroup response waits until all members have rejoined, up to the rebalance timeout.
	s.Net.ReadTimeout = c.RebalanceTimeout + 10*time.Second
	// A short budget, so that ErrUnstableOffsetCommit reaches Consume soon.
	s.Metadata.Retry.Max = 4
	s.Metadata.Retry.BackoffFunc = nil
	s.Metadata.Retry.Backoff = 250 * time.Millisecond
	// A rebalance waits for the next heartbeat of every member, and for its pending fetch.
	poll := min(c.SessionTimeout/5, idlePoll)
	s.Consumer.MaxWaitTime, s.Consumer.Group.Heartbeat.Interval = fetchWait(poll, c.stalls), poll
	if !c.hasTable {
		// A source has the batches of other producers, of up to 1 MB. The broker truncates the one that exceeds a
		// fetch, and sends it again. The total bounds the memory; Sarama lists the partitions in random order.
		s.Consumer.Fetch.Default, s.Consumer.Fetch.MaxBytes = 1<<20, 8<<20
	}
	s.Consumer.Offsets.Initial = sarama.OffsetOldest
	s.Consumer.Offsets.AutoCommit.Enable = false // offsets travel in the transaction only
	s.Consumer.Group.ResetInvalidOffsets = false // resolved, and counted, at assignment
	s.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{goka.CopartitioningStrategy}
	s.Consumer.Group.Rebalance.Timeout = c.RebalanceTimeout
	s.Consumer.Group.Session.Timeout = c.SessionTimeout
	s.Consumer.Group.InstanceId = c.Instance
	return s
}

// MaxRecordBytes bounds key + value + headers of a row or record, leaving room for the batch below the default
// max.message.bytes (1,048,588). A State that wrote more would fail at the same offset forever.
const MaxRecordBytes = 1_000_000
