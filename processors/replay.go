package processors

import (
	"iter"
	"maps"
	"math"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// Replay applies the records of one input partition in memory, exactly as the first stage
// does, and writes nothing. Audits and explanations use it. It is not safe for concurrent
// use.
type Replay struct {
	p *partition
	*replayTables

	// OnSummary receives the value of each summary that a processor would publish. It may be nil.
	OnSummary func(id string, value []byte)
}

// replayTables stand in for the committed tables.
type replayTables struct {
	endings map[string][]byte
	swept   int               // the number of endings after expired ones were last deleted
	stored  map[string][]byte // the rows that have not changed since the last Switch, as a table would have them
}

// NewReplay returns a replay before the first record.
func NewReplay(s *counting.Settings) *Replay {
	r := &Replay{replayTables: &replayTables{endings: map[string][]byte{}}}
	r.begin(s)
	return r
}

// FollowBacklog makes the replay forget nothing while the table has waited for old copies. It must precede the first record.
func (r *Replay) FollowBacklog(checkpoint *model.CheckpointRow) {
	r.p.stream.Backlog = checkpoint.Backlog
}

// begin replaces the partition by an empty one.
func (r *Replay) begin(s *counting.Settings) {
	p := newPartition(s, 0, nil)
	p.rows = rowCache{} // rows must stay in memory, because there is no table
	p.endings, p.ctx.joined = "endings", "endings"
	p.ended.readCommitted = func(key string) ([]byte, error) { return r.endings[key], nil }
	r.p = p
}

// Switch changes the settings before the next record. Like a processor, it recovers from the rows.
func (r *Replay) Switch(s *counting.Settings) {
	former, stream, rows := r.p.settings, r.p.stream, map[string][]byte{}
	for id, row := range r.Rows() {
		if rows[id] = r.stored[id]; rows[id] == nil {
			rows[id] = stored.AppendRow(former.Lifecycle, nil, row)
		}
	}
	r.begin(s)
	p := r.p
	p.stream, p.readCommitted = p.settings.Inherit(former, stream), func(key string) ([]byte, error) { return rows[key], nil }
	_ = p.restoreAll(maps.All(rows), false) // here and below: it has encoded the rows itself
	for e := range p.index.entries.all() {
		_, _ = p.row(e) // which keeps it
	}
	r.stored = rows
	r.endEpoch()
}

// Apply processes the next record, which was decoded to d. misplaced means that its key
// belongs to another partition. The rows of a replay have no [model.Row.Source].
func (r *Replay) Apply(rec *input.Record, d *input.Decoded, misplaced bool) counting.Verdict {
	v, _ := r.p.process(rec, d, 0, misplaced) // fails only when it reads a row from a table
	r.endEpoch()
	return *v
}

func (r *Replay) endEpoch() {
	_, _ = r.p.endEpoch(math.MaxInt, math.MaxInt)
	for _, c := range r.p.committing.endings.all {
		r.endings[c.Key] = c.Value
	}
	if r.OnSummary != nil {
		encoder := &summaryEncoder{settings: r.p.settings}
		for _, s := range r.p.committing.summaries {
			s.encoder = encoder
			r.OnSummary(s.key, s.AppendTo(nil))
		}
	}
	for _, c := range r.p.committing.changes {
		delete(r.stored, c.entry.key)
	}
	r.p.committed()
	if len(r.endings) > 2*r.swept {
		maps.DeleteFunc(r.endings, func(_ string, value []byte) bool {
			valid, _ := r.p.endingCodec.Load(value, 0, r.p.settings.Reach(r.p.stream)) // it has written them itself
			return !valid
		})
		r.swept = len(r.endings)
	}
}

// Ending returns the ending of a delivery as a row, or nil if it has none.
func (r *Replay) Ending(id string) *model.Row {
	row, _ := r.p.ending(id) // fails only when it reads from a table
	return row
}

// StoredEndings returns the table of the endings, with the generation 0. Changes of the map apply to the replay.
func (r *Replay) StoredEndings() map[string][]byte { return r.endings }

// StreamTime returns the stream time after the last record.
func (r *Replay) StreamTime() counting.StreamTime {
	at := r.p.stream
	at.Reach = r.p.settings.Reach(at)
	return at
}

// Row returns the row of a delivery, or nil if it is unknown or evicted.
func (r *Replay) Row(id string) *model.Row {
	e := r.p.index.entries.get(id)
	if e == nil {
		return nil
	}
	return r.decoded(e)
}

func (r *Replay) decoded(e *entry) *model.Row {
	return new(stored.RowBuffer).Unpack(slices.Clone(e.row)) // the next event overwrites e.row
}

// Rows returns all rows that are not evicted, in no particular order.
func (r *Replay) Rows() iter.Seq2[string, *model.Row] {
	return func(yield func(string, *model.Row) bool) {
		for e := range r.p.index.entries.all() {
			if !yield(e.key, r.decoded(e)) {
				return
			}
		}
	}
}

// Counts returns the counts of all scopes that are not empty, and always that of all
// deliveries.
func (r *Replay) Counts() []model.ScopeCounts { return withoutBuckets(r.Tally()) }

// Tally is Counts with all scopes of a full tally, the reserved ones included.
func (r *Replay) Tally() []model.ScopeCounts { return r.p.tally.flush(true) }
