package processors_test

import (
	"bytes"
	"maps"
	"time"

	"github.com/lovoo/goka"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/tablestore"
	"deliverystat/processors"
)

// fakeTopic is one partition of a topic.
type fakeTopic struct {
	name, id string
	start    int64 // offset of records[0]
	records  []fakeRecord
}

type fakeRecord struct {
	key       string
	value     []byte
	headers   goka.Headers
	more      []*kafka.Header // in order, before headers
	timestamp time.Time
}

// decodable is r as the decoder takes it.
func (r fakeRecord) decodable() *input.Record {
	return &input.Record{
		Key: r.key, Value: r.value, Timestamp: r.timestamp.UnixNano(),
		Headers: func() []input.Header {
			headers := make([]input.Header, 0, len(r.headers))
			for name, v := range r.headers {
				headers = append(headers, input.Header{Key: name, Value: v})
			}
			return headers
		},
	}
}

func (t *fakeTopic) end() int64 { return t.start + int64(len(t.records)) }

// trim drops the records before offset.
func (t *fakeTopic) trim(offset int64) {
	t.records = t.records[offset-t.start:]
	t.start = offset
}

// failer is what both testing.TB and rapid.T can do.
type failer interface {
	require.TestingT
	Helper()
}

// fakeRuntime stands for exactlyonce.Runtime with one partition: what is
// committed lives here, and survives crashes of the state.
type fakeRuntime struct {
	current kafka.Record // reused, so that benchmarks count only the allocations of a state

	t          failer
	newState   func() (exactlyonce.State, error)
	partition  int32
	partitions int32
	input      *fakeTopic
	corrupt    bool                          // overwrite a record after its callback
	adjust     func(*exactlyonce.Assignment) // before each recovery; may be nil

	// Committed.
	table     map[string][]byte
	side      map[string][]byte // the side table
	sideStart int64             // its log start offset
	emitted   []emittedRecord
	committed int64
	ours      bool                // it was committed with an epoch
	goal      int64               // of the last assignment
	replaced  bool                // the log has something else before it
	log       []tablestore.Change // the changelog

	// Of the assignment.
	state  exactlyonce.State
	next   int64
	lost   int64
	frozen *fakeEpoch
	former exactlyonce.State // for the next one
}

// fakeEpoch is an epoch between its end and its commit.
type fakeEpoch struct {
	epoch exactlyonce.Epoch
	next  int64
}

func newFakeRuntime(t failer, input *fakeTopic, newState func() (exactlyonce.State, error)) *fakeRuntime {
	return &fakeRuntime{
		t: t, newState: newState, partitions: 1, input: input, committed: -1,
		table: map[string][]byte{}, side: map[string][]byte{},
	}
}

// assign begins an assignment: a new state is recovered from what is committed.
func (r *fakeRuntime) assign() { require.NoError(r.t, r.tryAssign()) }

func (r *fakeRuntime) tryAssign() error {
	in := &exactlyonce.Input{
		Topic: r.input.name, TopicID: r.input.id, Committed: r.committed, Ours: r.ours,
		LogStart: r.input.start, LogEnd: r.input.end(),
	}
	if r.ours && r.committed < r.goal {
		in.Goal = r.goal
	}
	in.StartAt(in.Committed)
	if in.Replaced = r.replaced; in.Replaced {
		in.StartAt(in.LogStart)
	}
	var err error
	r.state, err = r.newState()
	require.NoError(r.t, err)
	// The state reads the table while it is written: it must see commits.
	a := newAssignment(r.partition, r.partitions, []*exactlyonce.Input{in}, r.table)
	withSideTable(a, r.side).SideLogStart = r.sideStart
	if r.adjust != nil {
		r.adjust(a)
	}
	a.Former, r.former = r.former, nil
	if err := r.state.Recover(a); err != nil {
		return err
	}
	r.next, r.lost, r.frozen, r.goal = in.Start, in.Lost, nil, in.Goal
	return nil
}

// reset is what an operator does, or the loss of the committed offset: -1.
func (r *fakeRuntime) reset(offset int64) { r.committed, r.ours = offset, false }

// consume runs the callback for up to n records.
func (r *fakeRuntime) consume(n int) {
	for ; n > 0 && r.next < r.input.end(); n-- {
		rec := r.input.records[r.next-r.input.start]
		in := &r.current
		*in = kafka.Record{
			Topic: r.input.name, Partition: r.partition, Offset: r.next,
			Timestamp: rec.timestamp, Key: []byte(rec.key), Value: bytes.Clone(rec.value),
		}
		in.Headers = append(in.Headers, rec.more...)
		for name, v := range rec.headers {
			in.Headers = append(in.Headers, &kafka.Header{Key: []byte(name), Value: v})
		}
		if state, ok := r.state.(exactlyonce.Prefetcher); ok {
			state.Prefetch([]kafka.Record{*in})
		}
		require.NoError(r.t, processors.Consume(r.state, in))
		if r.corrupt {
			copy(in.Key, bytes.Repeat([]byte("#"), len(in.Key)))
			copy(in.Value, bytes.Repeat([]byte("#"), len(in.Value)))
		}
		r.next++
	}
}

// endEpoch ends the running epoch; it reports whether there was anything to write.
func (r *fakeRuntime) endEpoch() bool {
	require.Nil(r.t, r.frozen, "one epoch commits at a time")
	r.frozen = &fakeEpoch{r.state.Cut(), r.next}
	return r.frozen.epoch != nil
}

// commit makes the frozen epoch durable.
func (r *fakeRuntime) commit() {
	r.makeDurable()
	r.state.Committed()
}

// makeDurable does what the broker does in a commit.
func (r *fakeRuntime) makeDurable() {
	var w exactlyonce.Writer
	if r.frozen.epoch != nil {
		require.NoError(r.t, r.frozen.epoch.Write(&w))
	}
	r.log = append(r.log, w.Rows...)
	applyChanges(r.table, w.Rows)
	applyChanges(r.side, w.SideRows)
	r.emitted = append(r.emitted, emittedBy(&w)...)
	r.committed, r.ours = r.frozen.next, true
	r.frozen = nil
}

func applyChanges(table map[string][]byte, changes []tablestore.Change) {
	for _, c := range changes {
		if c.Value == nil {
			delete(table, c.Key)
		} else {
			table[c.Key] = c.Value
		}
	}
}

// step consumes n records and commits.
func (r *fakeRuntime) step(n int) {
	r.consume(n)
	r.endEpoch()
	r.commit()
}

// drain consumes everything in one epoch and commits until nothing is pending.
func (r *fakeRuntime) drain() {
	r.consume(len(r.input.records))
	for more := true; more; {
		more = r.endEpoch()
		r.commit()
	}
}

// rebalance commits everything, and gets the partition back.
func (r *fakeRuntime) rebalance() {
	if r.frozen != nil {
		r.commit()
	}
	r.step(0)
	processors.AwaitRecount(r.state)
	r.former, r.table, r.side = r.state, maps.Clone(r.table), maps.Clone(r.side) // nothing may be read by the former assignment
	r.assign()
}

// crash loses the state and everything that was not committed.
func (r *fakeRuntime) crash() {
	r.state, r.frozen = nil, nil
	r.table, r.side = maps.Clone(r.table), maps.Clone(r.side) // a zombie would read another copy
	r.assign()
}

// crashAfterCommit loses the state when the broker has committed and we do not
// know it.
func (r *fakeRuntime) crashAfterCommit() {
	r.makeDurable()
	r.crash()
}

// to returns the records emitted to topic.
func (r *fakeRuntime) to(topic string) []emittedRecord {
	var records []emittedRecord
	for _, rec := range r.emitted {
		if rec.Topic == topic {
			records = append(records, rec)
		}
	}
	return records
}
