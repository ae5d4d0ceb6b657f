package views

import (
	"maps"
	"slices"
	"sync"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// liveIndex finds live deliveries without a scan of the table. It changes by whole batches.
//
// Until a partition is indexed, a batch costs it next to nothing. Whoever indexes one calls
// begin at a moment between two batches, then add with each row of the table of that moment,
// and finish: what the batches bring meanwhile is newer.
type liveIndex struct {
	settings *processors.Settings

	mu         sync.RWMutex
	partitions map[int32]*livePartition
}

// livePartition is the index's share of one partition.
type livePartition struct {
	number int32

	mu       sync.RWMutex
	at       processors.StreamTime // as of the last batch
	progress []byte                // the row that at is of; nil if there is none
	rows     *liveRows             // nil before begin
	newer    map[string]struct{}   // the IDs that came with batches since begin; nil after finish
}

func newLiveIndex(settings *processors.Settings) *liveIndex {
	return &liveIndex{settings: settings, partitions: map[int32]*livePartition{}}
}

// partition returns the share of a partition.
func (x *liveIndex) partition(number int32) *livePartition {
	x.mu.RLock()
	p := x.partitions[number]
	x.mu.RUnlock()
	if p != nil {
		return p
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if p = x.partitions[number]; p == nil {
		p = &livePartition{number: number, at: processors.NewStreamTime()}
		x.partitions[number] = p
	}
	return p
}

// hold returns the first n partitions, which stay as they are until release is called. It
// returns false if they are not all indexed.
func (x *liveIndex) hold(n int32) (partitions []*livePartition, release func(), indexed bool) {
	release = func() {
		for _, p := range partitions {
			p.mu.RUnlock()
		}
	}
	for number := range n { // always in this order
		p := x.partition(number)
		p.mu.RLock()
		partitions = append(partitions, p)
		if !p.indexed() {
			release()
			return nil, func() {}, false
		}
	}
	return partitions, sync.OnceFunc(release), n > 0
}

// indexed reports whether p knows all live deliveries. The caller holds the lock.
func (p *livePartition) indexed() bool { return p.rows != nil && p.newer == nil }

// state reports whether p is indexed, or somebody is between begin and finish.
func (p *livePartition) state() (indexed, scanning bool) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.indexed(), p.newer != nil
}

// reset forgets the partition.
func (p *livePartition) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeFile()
	p.at, p.progress, p.rows, p.newer = processors.NewStreamTime(), nil, nil, nil
}

// closeFile releases the file of the closed deliveries. The caller holds the lock.
func (p *livePartition) closeFile() {
	if p.rows != nil {
		p.rows.closed.close()
	}
}

// closeFiles releases the files of all partitions.
func (x *liveIndex) closeFiles() {
	x.mu.RLock()
	partitions := slices.Collect(maps.Values(x.partitions))
	x.mu.RUnlock()
	for _, p := range partitions {
		p.mu.Lock()
		p.closeFile()
		p.mu.Unlock()
	}
}

// begin makes an empty index, unless there is one or somebody else makes it; then it returns
// nil.
func (p *livePartition) begin(cfg *DeliveriesConfig) *liveRows {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rows != nil {
		return nil
	}
	p.rows, p.newer = newLiveRows(cfg.Settings), map[string]struct{}{}
	p.rows.closed.dir, p.rows.closed.logger = cfg.Dir, cfg.Logger
	return p.rows
}

// reserve makes room for n rows in what begin has returned, in the proportion of live and closed
// ones that it has so far.
func (p *livePartition) reserve(in *liveRows, n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	live := n * in.byID.Len() / max(1, in.byID.Len()+len(in.closed.ids))
	in.resize(live, n-live)
}

// resize allocates room for so many live and closed rows.
func (t *liveRows) resize(live, closed int) {
	t.rows = append(make([]liveRow, 0, max(live+1, len(t.rows))), t.rows...)
	ids := make(map[uint32]closedRef, closed)
	maps.Copy(ids, t.closed.ids)
	t.closed.ids = ids
	t.reservedLive, t.reservedClosed = live, closed
}

// trim gives back what reserve has overestimated: a state store also has old versions of its rows.
func (t *liveRows) trim() {
	if live, closed := len(t.rows), len(t.closed.ids); t.reservedLive > live+live/2+sampleRows || t.reservedClosed > 2*closed+sampleRows {
		t.resize(live, closed)
	}
}

// add takes a row of the table of the moment of begin. It returns false if the partition was
// reset since.
func (p *livePartition) add(to *liveRows, id string, row *codecs.Row) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rows != to {
		return false
	}
	if _, newer := p.newer[id]; newer {
		return true
	}
	if state := to.settings.RowState(row, p.at); state.Closed {
		to.addClosed(id, row, state)
	} else {
		to.load(id, row, state)
	}
	return true
}

// finish ends what begin has begun: the index is complete, or it is given up.
func (p *livePartition) finish(rows *liveRows, complete bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rows != rows {
		return
	}
	if p.newer = nil; !complete {
		p.closeFile()
		p.rows = nil
		return
	}
	rows.trim()
	rows.link()
}

// put takes the state of a delivery; row is nil if it is gone. The caller holds the lock.
func (p *livePartition) put(id string, row *codecs.Row) {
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
	p.rows.addClosed(id, row, state)
}

// stuck returns by rank how many rows have been in their status for longer than their limit,
// at the time now. It returns false if the first n partitions are not all indexed.
func (x *liveIndex) stuck(n int32, now int64, limits *codecs.Limits) ([]int64, bool) {
	partitions, release, indexed := x.hold(n)
	defer release()
	if !indexed {
		return nil, false
	}
	counts := make([]int64, x.settings.Lifecycle.Len())
	for _, p := range partitions {
		newLiveFilter(&codecs.LiveQuery{Stuck: limits, Now: now}, p, nil).count(counts)
	}
	return counts, true
}
