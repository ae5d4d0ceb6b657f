package processors

import (
	"iter"
	"maps"
	"math"
	"slices"

	"deliverystat/codecs"
)

// Replay applies the records of one input partition in memory, exactly as the first stage
// does, and writes nothing. Audits and explanations use it. It is not safe for concurrent
// use.
type Replay struct {
	p       *partition
	endings map[string][]byte // about 110 bytes each
	swept   int               // the number of endings after expired ones were last deleted
}

// NewReplay returns a replay before the first record.
func NewReplay(s *Settings) *Replay {
	p := newPartition(s, 0, nil)
	p.rows = rowCache{} // rows must stay in memory, because there is no table
	r := &Replay{p: p, endings: map[string][]byte{}}
	p.endings, p.ctx.joined = "endings", "endings"
	p.ended.readCommitted = func(key string) ([]byte, error) { return r.endings[key], nil }
	return r
}

// Apply processes the next record, which was decoded to d. misplaced means that its key
// belongs to another partition.
func (r *Replay) Apply(rec *codecs.Record, d *codecs.Decoded, misplaced bool) Verdict {
	v, _ := r.p.process(rec, d, misplaced) // fails only when it reads a row from a table
	_, _ = r.p.endEpoch(math.MaxInt, math.MaxInt)
	for _, c := range r.p.committing.endings.all {
		r.endings[c.Key] = c.Value
	}
	r.p.committed()
	if len(r.endings) > 2*r.swept {
		maps.DeleteFunc(r.endings, func(_ string, value []byte) bool {
			valid, _ := r.p.ended.history.readEnding(value, 0, r.p.settings.reach(r.p.stream)) // it has written them itself
			return !valid
		})
		r.swept = len(r.endings)
	}
	return *v
}

// Ending returns the ending of a delivery as a row, or nil if it has none.
func (r *Replay) Ending(id string) *codecs.Row {
	row, _ := r.p.ending(id) // fails only when it reads from a table
	return row
}

// StreamTime returns the stream time after the last record.
func (r *Replay) StreamTime() StreamTime {
	at := r.p.stream
	at.Reach = r.p.settings.reach(at)
	return at
}

// Row returns the row of a delivery, or nil if it is unknown or evicted.
func (r *Replay) Row(id string) *codecs.Row {
	e := r.p.index.entries.get(id)
	if e == nil {
		return nil
	}
	return r.decoded(e)
}

func (r *Replay) decoded(e *entry) *codecs.Row {
	return new(codecs.RowBuffer).Unpack(slices.Clone(e.row)) // the next event overwrites e.row
}

// Rows returns all rows that are not evicted, in no particular order.
func (r *Replay) Rows() iter.Seq2[string, *codecs.Row] {
	return func(yield func(string, *codecs.Row) bool) {
		for e := range r.p.index.entries.all() {
			if !yield(e.key, r.decoded(e)) {
				return
			}
		}
	}
}

// Counts returns the counts of all scopes that are not empty, and always that of all
// deliveries.
func (r *Replay) Counts() []codecs.ScopeCounts { return withoutBuckets(r.Tally()) }

// Tally is Counts with all scopes of a full tally, the reserved ones included.
func (r *Replay) Tally() []codecs.ScopeCounts { return r.p.tally.flush(true) }
