// Package index finds, counts and orders deliveries without a scan of the table latest-delivery.
// It keeps live deliveries in memory and closed ones in a temporary file. It never reads the table:
// a query returns delivery IDs, and the caller reads their rows. Keeping the rows here would double
// the memory.
//
// [Index.Build] indexes the existing rows of a partition, and [Index.Apply] keeps it current.
// [Index.Lock] holds all partitions at one position for the queries of [Locked].
package index

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/internal/fold"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

// Index indexes all partitions of the table. It is safe for concurrent use.
type Index struct {
	settings *counting.Settings
	dir      string
	logger   *slog.Logger

	lastSettings atomic.Pointer[tableSettings]

	mu         sync.Mutex
	partitions map[int32]*partitionIndex
}

type partitionIndex struct {
	number int32

	mu         sync.RWMutex
	checkpoint []byte              // the last checkpoint row; nil if there is none
	at         counting.StreamTime // of checkpoint
	settings   *counting.Settings  // as [Index.SettingsAt]
	rows       *liveRows           // nil before Build
	newer      map[string]struct{} // the IDs applied during a build; nil at other times
}

// New returns an empty index, whose temporary files go to dir, by default os.TempDir.
func New(settings *counting.Settings, dir string, logger *slog.Logger) *Index {
	return &Index{settings: settings, dir: dir, logger: logger, partitions: map[int32]*partitionIndex{}}
}

func (x *Index) partition(number int32) *partitionIndex {
	x.mu.Lock()
	defer x.mu.Unlock()
	p := x.partitions[number]
	if p == nil {
		p = &partitionIndex{number: number, settings: x.settings, at: counting.NewStreamTime()}
		x.partitions[number] = p
	}
	return p
}

// indexed requires p.mu.
func (p *partitionIndex) indexed() bool { return p.rows != nil && p.newer == nil }

// State reports whether a partition is indexed, and whether it is being built.
func (x *Index) State(partition int32) (indexed, building bool) {
	p := x.partition(partition)
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.indexed(), p.newer != nil
}

// Reset discards the index of a partition, and aborts its build.
func (x *Index) Reset(partition int32) {
	p := x.partition(partition)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeFile()
	p.at, p.checkpoint, p.rows, p.newer = counting.NewStreamTime(), nil, nil, nil
}

// closeFile requires p.mu.
func (p *partitionIndex) closeFile() {
	if p.rows != nil {
		p.rows.closed.close()
	}
}

// Close releases the temporary files.
func (x *Index) Close() {
	x.mu.Lock()
	partitions := slices.Collect(maps.Values(x.partitions))
	x.mu.Unlock()
	for _, p := range partitions {
		p.mu.Lock()
		p.closeFile()
		p.mu.Unlock()
	}
}

// Apply applies one batch of a partition atomically. raw is the batch's checkpoint row and checkpoint
// its decoded form; either may be nil. Before Build, a batch costs almost nothing. Apply reports whether the
// partition must be built again, because its table has other successful statuses or returns from now on.
func (x *Index) Apply(partition int32, rows []tablestore.Change, raw []byte, checkpoint *model.CheckpointRow) (discarded bool) {
	p := x.partition(partition)
	p.mu.Lock()
	defer p.mu.Unlock()
	if raw != nil {
		p.checkpoint = raw
	}
	if checkpoint != nil {
		p.at, discarded = counting.StreamTimeOf(checkpoint), p.adoptArrivalRules(x.SettingsAt(checkpoint))
	}
	if p.rows == nil {
		return discarded
	}
	p.rows.link() // a build may be in progress
	var buffer stored.RowBuffer
	for _, change := range rows {
		if change.Key == model.CheckpointRowKey {
			continue
		}
		if p.newer != nil {
			p.newer[change.Key] = struct{}{}
		}
		var row *model.Row
		if change.Value != nil {
			var err error
			if row, err = p.settings.ReadRow(&buffer, change.Value); err != nil {
				x.LogUnreadable(partition, err)
			}
		}
		p.put(change.Key, row)
	}
	p.rows.expire(p.at.Time)
	return false
}

// put indexes a row, or removes the delivery if row is nil. It requires p.mu.
func (p *partitionIndex) put(id string, row *model.Row) {
	p.rows.closed.remove(id)
	if row == nil {
		p.rows.remove(id)
		return
	}
	state := p.rows.settings.RowState(row, p.at)
	if !state.Closed {
		p.rows.set(id, row, state)
		return
	}
	p.rows.remove(id)
	p.rows.addClosed(p.rows.closed, id, row, state)
}

// LogUnreadable logs a row that cannot be decoded.
func (x *Index) LogUnreadable(partition int32, err error) {
	x.logger.Error("failed to decode row of the delivery table; omitting it from the index", "partition", partition, "err", err)
}

// Builder indexes the existing rows of one partition. It is not safe for concurrent use.
type Builder struct {
	Expected int // the estimated number of rows

	index     *Index
	partition *partitionIndex
	rows      *liveRows
	closed    closedBatch
	added     int
	buffer    stored.RowBuffer
}

// Build starts to index a partition, or returns nil if it is indexed or being built. Call it between
// two batches, add every row that the table has at that moment, and call End. Batches that are
// applied meanwhile take precedence.
func (x *Index) Build(partition int32) *Builder {
	p := x.partition(partition)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rows != nil {
		return nil
	}
	p.rows, p.newer = newLiveRows(p.settings), map[string]struct{}{}
	p.rows.closed.dir, p.rows.closed.logger = x.dir, x.logger
	return &Builder{index: x, partition: p, rows: p.rows, closed: closedBatch{rows: p.rows.closed}}
}

// After sampleRows rows, a build reserves room for the whole table, in their proportion of live and
// closed rows. Growing step by step would leave four times the index as garbage.
const sampleRows = 1000

// Add indexes the row of a delivery. It returns false if the partition was reset since Build.
func (b *Builder) Add(id string, value []byte) bool {
	p := b.partition
	row, err := b.rows.settings.ReadRow(&b.buffer, value)
	if err != nil {
		b.index.LogUnreadable(p.number, err)
		return true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rows != b.rows {
		return false
	}
	if b.added++; b.added == sampleRows {
		b.closed.flush(p.newer) // reserve counts the indexed rows
		b.rows.reserve(b.Expected)
	}
	if _, newer := p.newer[id]; newer {
		return true
	}
	if state := p.settings.RowState(row, p.at); state.Closed {
		b.rows.addClosed(&b.closed, id, row, state)
	} else {
		b.rows.load(id, row, state)
	}
	if b.closed.full() {
		b.closed.flush(p.newer)
	}
	return true
}

// End makes the partition available to queries, or discards it if not all rows were added.
func (b *Builder) End(complete bool) {
	p := b.partition
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rows != b.rows {
		return
	}
	b.closed.flush(p.newer)
	if p.newer = nil; !complete {
		p.closeFile()
		p.rows = nil
		return
	}
	b.rows.trim()
	b.rows.link()
}

func (t *liveRows) reserve(rows int) {
	live := rows * t.byID.Len() / max(1, t.byID.Len()+len(t.closed.ids))
	t.resize(live, rows-live)
}

func (t *liveRows) resize(live, closed int) {
	t.rows = append(make([]liveRow, 0, max(live+1, len(t.rows))), t.rows...)
	ids := make(map[uint32]closedRef, closed)
	maps.Copy(ids, t.closed.ids)
	t.closed.ids = ids
	t.reservedLive, t.reservedClosed = live, closed
}

// trim frees what reserve has overestimated: a state store also has old versions of its rows.
func (t *liveRows) trim() {
	if live, closed := len(t.rows), len(t.closed.ids); t.reservedLive > live+live/2+sampleRows || t.reservedClosed > 2*closed+sampleRows {
		t.resize(live, closed)
	}
}

// Locked is the index at one position: Apply blocks until Unlock. It is not safe for concurrent use.
type Locked struct {
	Checkpoints [][]byte // the last checkpoint row of each partition, or nil; valid after Unlock too

	settings   *counting.Settings
	partitions []*partitionIndex // nil after Unlock
}

// Lock read-locks the first n partitions. It returns nil unless there are some and all are indexed.
func (x *Index) Lock(n int32) *Locked {
	if n <= 0 {
		return nil
	}
	l := &Locked{make([][]byte, n), x.settings, make([]*partitionIndex, 0, n)}
	for number := range n { // the lock order
		p := x.partition(number)
		p.mu.RLock()
		l.partitions, l.Checkpoints[number] = append(l.partitions, p), p.checkpoint
		if !p.indexed() {
			l.Unlock()
			return nil
		}
	}
	return l
}

// Unlock releases the partitions. Further calls do nothing.
func (l *Locked) Unlock() {
	for _, p := range l.partitions {
		p.mu.RUnlock()
	}
	l.partitions = nil
}

// Stuck counts, by status rank, the live deliveries that exceed their threshold at now, in Unix nanoseconds.
func (l *Locked) Stuck(now int64, thresholds *model.Limits) []int64 {
	return l.List(&model.LiveQuery{Stuck: thresholds, Now: now}, nil).counts
}

// Matches is the result of a search, by partition. It stays valid while the index changes.
type Matches []*textMatches

// Search finds the live deliveries whose ID or order ID contains the text of q. That is slow, so it unlocks l
// first and reads a snapshot. The result is incomplete if ctx ends. [Locked.List] adds the matches by attribute.
func (l *Locked) Search(ctx context.Context, q *model.LiveQuery) Matches {
	blocks := make([][]textBlock, len(l.partitions))
	for i, p := range l.partitions {
		blocks[i] = p.rows.texts.snapshot()
	}
	l.Unlock()
	pattern, found := fold.NewPattern(q.Search, q.SearchWhole), make(Matches, len(blocks))
	for i := range found {
		found[i] = searchTexts(blocks[i], pattern, func() bool { return ctx.Err() != nil })
	}
	return found
}
