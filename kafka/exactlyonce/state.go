package exactlyonce

import (
	"context"
	"iter"
	"time"

	"deliverystat/kafka"
	"deliverystat/kafka/offsetmetadata"
	"deliverystat/kafka/tablestore"
)

// State is an application's in-memory state of one table partition. It is created for each assignment,
// and discarded whenever the outcome of an epoch is unknown.
//
// The runtime never calls its methods concurrently with each other or with a callback of its partition.
type State interface {
	// Recover rebuilds the state from the restored table, before the first callback. An error ends the attempt.
	Recover(*Assignment) error

	// Cut ends the epoch and begins the next. Callbacks wait meanwhile, so work on data that they do not
	// change belongs in Epoch.Write. With a nil Epoch, only the consumed offsets are committed.
	Cut() Epoch

	// Committed is called when the epoch of the last Cut is durable, and never if its outcome is unknown.
	Committed()

	// Skip advances an input to offset next, past transaction markers and aborted records. Like a
	// callback, it is called within an epoch.
	Skip(topic string, next int64)
}

// Prefetcher is a State that benefits from knowing the next records. Prefetch receives them in order,
// before their callbacks, and must not change the state.
type Prefetcher interface {
	Prefetch(records []kafka.Record)
}

// Coalescer is a State that writes a row once per epoch. Coalesced returns how many records since the
// last call only updated a row that the epoch had already changed. They do not count towards its size.
type Coalescer interface {
	Coalesced() int
}

// Budgeted is a State whose epochs also write data that none of their records caused. SetBudget sets
// the approximate number of bytes per epoch of its partition; 0 is no limit.
type Budgeted interface {
	SetBudget(bytes int)
}

// Epoch is one partition's share of a transaction.
type Epoch interface {
	// Write adds the epoch's rows and records to the Writer. It runs concurrently with the callbacks of the
	// next epoch, which must not change what it reads. An error ends the attempt.
	Write(*Writer) error
}

// Input is one input topic of an assigned partition.
type Input struct {
	Topic     string
	TopicID   string // Kafka's UUID in hex, which changes when the topic is recreated
	Committed int64  // the group's committed offset, or -1
	// Ours means committed by the processor: Committed was written in one transaction with the table.
	// Otherwise an operator has reset the offset, and consumption must start there.
	Ours bool
	// Replaced is true if the record before Committed is not the one that was consumed: the topic was
	// recreated, or truncated and written again. It can be detected only if Ours is true.
	Replaced bool
	LogStart int64
	LogEnd   int64
	// Start is the start offset: Committed if it is in range and not Replaced, else LogStart. Recover may change it.
	Start int64
	// Lost is the number of offsets that retention deleted before they were consumed.
	Lost int64
	// Goal is the offset that the input was rewound from; 0 for none. Recover may set it. It is committed
	// with every offset below it, so that later assignments receive it too.
	Goal int64

	last offsetmetadata.LastRecord
}

// Assignment describes a partition to State.Recover.
type Assignment struct {
	Partition  int32
	Partitions int32 // of the inputs, and of the table if there is one
	Inputs     []*Input
	Table      Table
	// AllTables has every partition of the table if all are assigned to this member, so that each transaction
	// covers them all; else nil. It is valid during Recover. Partitions that are assigned together share the slice.
	AllTables []Table
	// Side is the same partition of [Config.SideTable]; nil without one.
	Side Table
	// SideLogStart is the log start offset of that partition at the assignment. Compaction does not move it.
	SideLogStart int64
	// Loss is set if this process has read records of the table that Kafka has lost since. Later assignments repeat it.
	Loss *tablestore.Loss
	// Former is the previous state, if the partition was retained through a rebalance, all its epochs are
	// committed and its tables are unchanged; else nil. Recover may reuse its data, but must not keep it.
	Former State

	session *session // nil in tests without Kafka
}

// Context ends with the assignment.
func (a *Assignment) Context() context.Context {
	if a.session == nil {
		return context.Background()
	}
	return a.session.Context()
}

// FirstRecord returns the first offset of an input, at or after from, that is neither a transaction
// marker nor an aborted record. It returns from if the brokers do not respond.
func (a *Assignment) FirstRecord(topic string, from int64) int64 {
	if a.session == nil {
		return from
	}
	next, _ := a.session.a.cluster.Readable(a.Context(), a.Partition, kafka.ReadPosition{Topic: topic, Offset: from})
	return next
}

// Table is the committed content of a partition of the table, or of [Config.SideTable]. As [Assignment.Get], its
// methods may be called throughout the assignment; within State.Committed, they see that epoch.
type Table interface {
	// Get returns the value of key, or nil.
	Get(key string) ([]byte, error)
	// Scan returns the first n rows whose keys are greater than after, in key order and without
	// tombstones. It returns fewer only at the end of the table. The rows may be kept, but not changed.
	Scan(after string, n int) ([]tablestore.Change, error)
	// Rows is [Assignment.Rows].
	Rows() (n int, rows iter.Seq2[string, []byte], failed func() error)
}

// Rows returns a snapshot of about n committed rows, in any order; within State.Committed, it includes that
// epoch. It can be iterated once, concurrently with processing. Keys may be kept; a value is valid until
// the next one. Afterwards, failed returns any read error.
func (a *Assignment) Rows() (n int, rows iter.Seq2[string, []byte], failed func() error) {
	return a.Table.Rows()
}

// Get returns the committed value of key, or nil. It may be called throughout the assignment, also by
// callbacks. Uncommitted rows are only in the State.
func (a *Assignment) Get(key string) ([]byte, error) { return a.Table.Get(key) }

// Writer collects what an epoch writes. Rows keep their order within the table partition.
type Writer struct {
	Rows     []tablestore.Change
	SideRows []tablestore.Change // of Config.SideTable
	Records  []Emitted
}

// Emitted is an output record of an epoch.
type Emitted struct {
	Topic, Key string
	Value      []byte
	Lazy       LazyValue // replaces Value, if not nil
	Headers    []kafka.Header
	NotBefore  time.Time // see Writer.RecordNotBefore

	// IsCopy says that Key only chooses the partition. The record has CopiedKey, and NotBefore is its timestamp even if
	// that is in the past. See Writer.Copy.
	IsCopy    bool
	CopiedKey []byte
}

// LazyValue is a record value that is encoded only when it is sent, into reused memory. Values are encoded
// one at a time, possibly twice, concurrently with the next epoch's callbacks and before State.Committed.
type LazyValue interface {
	AppendTo(b []byte) []byte
}

// Row sets the value of key in the table; nil writes a tombstone. The value must not be changed
// afterwards. Key and value together have at most MaxRecordBytes.
func (w *Writer) Row(key string, value []byte) {
	w.Rows = append(w.Rows, tablestore.Change{Key: key, Value: value})
}

// SideRow is Row for [Config.SideTable].
func (w *Writer) SideRow(key string, value []byte) {
	w.SideRows = append(w.SideRows, tablestore.Change{Key: key, Value: value})
}

// Record emits a record whose partition follows from its key. Key, value and
// headers together have at most MaxRecordBytes, and are not changed before State.Committed.
func (w *Writer) Record(topic, key string, value []byte, headers []kafka.Header) {
	w.Records = append(w.Records, Emitted{Topic: topic, Key: key, Value: value, Headers: headers})
}

// LazyRecord is Record for a value that takes less memory until it is encoded.
func (w *Writer) LazyRecord(topic, key string, value LazyValue) {
	w.Records = append(w.Records, Emitted{Topic: topic, Key: key, Lazy: value})
}

// RecordNotBefore is Record with a timestamp of at least t, capped at what the brokers accept. Other records
// carry the current broker time. A record that was validated against a later time needs that one, or its
// next consumer would decide differently.
func (w *Writer) RecordNotBefore(t time.Time, topic, key string, value []byte, headers []kafka.Header) {
	w.Records = append(w.Records, Emitted{Topic: topic, Key: key, Value: value, Headers: headers, NotBefore: t})
}

// Copy emits a record with the timestamp t and any key, of which nil is a null key. Its partition follows from placedBy.
// If the brokers refuse t, or set their own time, the record has the broker time.
func (w *Writer) Copy(t time.Time, topic, placedBy string, key, value []byte, headers []kafka.Header) {
	w.Records = append(w.Records, Emitted{Topic: topic, Key: placedBy, Value: value, Headers: headers, NotBefore: t, IsCopy: true, CopiedKey: key})
}
