package exactlyonce

import (
	"context"
	"iter"
	"time"

	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
)

// State is what an application keeps in memory for one partition of its table
// while it owns it. A State is made new for each assignment and dropped
// whenever anything about the last epoch is in doubt.
//
// The runtime never calls two methods of one State at the same time, and none
// while a callback of its partition runs.
type State interface {
	// Recover rebuilds the state from the recovered table, before the first
	// callback. An error ends the attempt.
	Recover(*Assignment) error

	// Cut ends the partition's running epoch and begins the next. The callbacks
	// wait meanwhile, so it leaves to Epoch.Write all work on what they do not
	// change. A nil Epoch means that nothing is to be written; consumed
	// offsets are committed all the same.
	Cut() Epoch

	// Committed is called when the epoch of the last Cut is durable. It is not
	// called for an epoch whose outcome is in doubt.
	Committed()

	// Skip moves the position of an input to offset next without a record: only
	// transaction markers and records of aborted transactions stand before it. It is
	// called within an epoch, as a callback is.
	Skip(topic string, next int64)
}

// Prefetcher is a State that gains from knowing which records come next. Prefetch gets
// records before their callbacks, in order, and as part of the first: it must not change
// anything.
type Prefetcher interface {
	Prefetch(records []kafka.Record)
}

// Coalescer is a State that writes a row once for all its records in an epoch. Coalesced
// returns how many records since the last call only replaced what the running epoch had
// already. They do not fill it.
type Coalescer interface {
	Coalesced() int
}

// Budgeted is a State whose epochs also write what no record of theirs has caused. SetBudget tells
// it about how many bytes an epoch of its partition may write from now on; 0 is no limit.
type Budgeted interface {
	SetBudget(bytes int)
}

// Epoch is one partition's share of a transaction.
type Epoch interface {
	// Write hands over the epoch's rows and records. It runs beside the
	// callbacks of the next epoch, which must not change what it reads. An
	// error ends the attempt.
	Write(*Writer) error
}

// Input is one input topic of an assigned partition.
type Input struct {
	Topic     string
	TopicID   string // Kafka's UUID in hex: another one means that the topic was re-created
	Committed int64  // the group's committed offset, or -1
	// Ours is true if Committed was committed with an epoch, and so with the table. If
	// not, an operator has reset the offset, and reading has to begin there.
	Ours bool
	// Replaced is true if the log has something else before Committed than what was read
	// there: the topic was deleted and created again, or the brokers have lost the end of
	// the log and wrote on. It can be seen only if Ours.
	Replaced bool
	LogStart int64
	LogEnd   int64
	// Start is the offset at which reading begins: Committed if the log still
	// has it and is not Replaced, else LogStart. Recover may change it.
	Start int64
	// Lost is the number of offsets that were trimmed before they were read.
	Lost int64
	// Goal is an offset that Recover may set. It is committed with every offset below it, so that later
	// assignments get it too. 0 means none.
	Goal int64

	last lastRecord
}

// lastRecord is what was read last before an offset.
type lastRecord struct {
	sum    uint64 // 0 if it is not known
	before int64  // how many offsets without a record stand between it and the offset
}

// Assignment is what State.Recover learns about its partition.
type Assignment struct {
	Partition  int32
	Partitions int32 // of the inputs, and of the table if there is one
	Inputs     []*Input
	Table      Table
	// Former is the state of the assignment before, if the partition has stayed here through a
	// rebalance: all that it did is committed, and nothing was written since. Recover may take from
	// it what it would else derive from the rows, and must not keep it. Else it is nil.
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
// marker nor an aborted record. It returns from if the brokers do not answer.
func (a *Assignment) FirstRecord(topic string, from int64) int64 {
	if a.session == nil {
		return from
	}
	next, _ := a.session.a.cluster.Readable(a.Context(), a.Partition, kafka.ReadPosition{Topic: topic, Offset: from})
	return next
}

// Table is the committed content of a table partition.
type Table interface {
	Get(key string) ([]byte, error)
	// Rows returns the n rows as they are now; failed returns, afterwards, the error of
	// reading them.
	Rows() (n int, rows iter.Seq2[string, []byte], failed func() error)
}

// Rows returns the n rows as they are committed now, in any order, to be read once and
// beside everything else: within State.Committed, those of the epoch that was just
// committed. failed returns the error of reading them, afterwards. Keys are the
// caller's to keep, a value is valid until the next one comes.
func (a *Assignment) Rows() (n int, rows iter.Seq2[string, []byte], failed func() error) {
	return a.Table.Rows()
}

// Get returns the committed value of key, or nil. It may be used for the whole
// assignment, by callbacks too. Rows of an epoch that is not yet committed are
// not visible: the State still has those.
func (a *Assignment) Get(key string) ([]byte, error) { return a.Table.Get(key) }

// Writer collects what an epoch writes. Rows keep their order within the table
// partition, so a row that must come last is written last.
type Writer struct {
	Rows    []tablestore.Change
	Records []Emitted
}

// Emitted is a record that an epoch writes beside its rows.
type Emitted struct {
	Topic, Key string
	Value      []byte
	Lazy       LazyValue // in the place of Value, if not nil
	Headers    []kafka.Header
	NotBefore  time.Time // see Writer.RecordNotBefore
}

// LazyValue is the value of a record that is encoded only when it is sent, into memory that is
// used again. Those of a transaction are encoded one at a time, beside the callbacks of the next
// epoch and before State.Committed, and some of them twice.
type LazyValue interface {
	AppendTo(b []byte) []byte
}

// Row sets the value of key in the table; nil deletes it. The value must not be
// changed afterwards. Key and value together have at most MaxRecordBytes.
func (w *Writer) Row(key string, value []byte) {
	w.Rows = append(w.Rows, tablestore.Change{Key: key, Value: value})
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

// RecordNotBefore is Record with a timestamp of at least t. Records are stamped
// with the time at which they are written, by the clock of the brokers. Something
// that was judged by a later time has to be given that one, or it would be judged
// differently the next time. What is too far ahead for the brokers is stamped with
// as much as they accept.
func (w *Writer) RecordNotBefore(t time.Time, topic, key string, value []byte, headers []kafka.Header) {
	w.Records = append(w.Records, Emitted{Topic: topic, Key: key, Value: value, Headers: headers, NotBefore: t})
}
