package views

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"deliverystat/counting/closings"
	"deliverystat/model"
	"deliverystat/views/internal/index"
)

// A query gets delivery IDs from the index and reads their rows from the state store, both at one
// position. The index receives each batch just before the store publishes it.

// publishTimeout bounds the wait for the store to reach the index, which takes one write of a batch.
const publishTimeout = time.Second

var errMoved = errors.New("the state store is at a different offset")

// List returns the deliveries that match q. All rows and the total are as of one position, which
// names every partition. Ready is false when it is for Get, if the index takes too long to build,
// and if ctx ends.
func (d *Deliveries) List(ctx context.Context, q *model.LiveQuery) (page model.LivePage, ready bool) {
	return withIndex(ctx, d, func() (model.LivePage, bool) { return d.list(ctx, q) })
}

func (d *Deliveries) list(ctx context.Context, q *model.LiveQuery) (page model.LivePage, ready bool) {
	if q.Closed {
		return d.closedPage(ctx, q)
	}
	found := d.search(ctx, q)
	if ctx.Err() != nil || q.Search != "" && found == nil || d.lists.Acquire(ctx, 1) != nil {
		return model.LivePage{}, false
	}
	defer d.lists.Release(1)
	// The first attempt unlocks the index before it reads rows, so that no batch waits for the disk.
	// The second keeps the lock, because retries alone might never finish under load.
	page, ready, err := d.listLive(ctx, q, found, false)
	if errors.Is(err, errMoved) {
		page, ready, err = d.listLive(ctx, q, found, true)
	}
	if ready && err == nil {
		err = d.awaitPublished(ctx, page.At.Position)
	}
	if err != nil && ctx.Err() == nil {
		d.cfg.Logger.Error("failed to list deliveries", "err", err)
	}
	return page, ready && err == nil
}

// awaitPublished waits for the store to reach a position of the index, so that a later Get is not
// behind it.
func (d *Deliveries) awaitPublished(ctx context.Context, p model.Position) error {
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	return d.awaitPosition(ctx, p)
}

// search returns nil if q has no search or the index is unavailable. Searches have their own
// semaphore, so that other lists do not wait for them.
func (d *Deliveries) search(ctx context.Context, q *model.LiveQuery) index.Matches {
	if q.Search == "" || d.searches.Acquire(ctx, 1) != nil {
		return nil
	}
	defer d.searches.Release(1)
	if locked := d.index.Lock(d.table.Partitions()); locked != nil {
		return locked.Search(ctx, q)
	}
	return nil
}

// lockedIndex is the locked index with its decoded position.
type lockedIndex struct {
	*index.Locked
	decoded []*model.CheckpointRow // Checkpoints
	at      model.Reflected
}

// lockIndex returns nil if the view is not ready.
func (d *Deliveries) lockIndex() *lockedIndex {
	if !d.table.Recovered() {
		return nil
	}
	l := &lockedIndex{Locked: d.index.Lock(d.table.Partitions())}
	if l.Locked == nil {
		return nil
	}
	l.decoded = make([]*model.CheckpointRow, len(l.Checkpoints))
	for i, raw := range l.Checkpoints {
		checkpoint, _ := d.decode(int32(i), raw) // the sink has logged an unreadable one
		l.decoded[i] = d.monotonic(int32(i), checkpoint)
	}
	var ok bool
	if l.at, ok = joinCheckpoints(l.decoded); !ok || slices.Contains(l.decoded, nil) {
		l.Unlock()
		return nil
	}
	return l
}

// listLive is one attempt of List. It may return errMoved, unless keepLocked holds the index until
// the rows are read.
func (d *Deliveries) listLive(ctx context.Context, q *model.LiveQuery, found index.Matches, keepLocked bool) (page model.LivePage, ready bool, err error) {
	locked := d.lockIndex()
	if locked == nil {
		return model.LivePage{}, false, nil
	}
	defer locked.Unlock()
	live := locked.List(d.withDefaultSince(q, locked), found)
	var closed index.Page
	if q.WithClosed { // one order is in few blocks, so the index can stay locked
		scan := locked.ScanClosed(&model.LiveQuery{Where: q.Where, OrderID: q.OrderID, Order: model.ByClosing, Limit: q.Limit})
		closed, err = scan.Run(ctx)
		if scan.Release(); err != nil {
			return model.LivePage{}, false, err
		}
	}
	if !keepLocked {
		locked.Unlock()
	}
	deliveries, err := d.readEntries(ctx, locked, slices.Concat(live.Entries, closed.Entries), keepLocked)
	if err != nil {
		return model.LivePage{}, false, err
	}
	page = live.LivePage(locked.at)
	page.Closed = deliveries[copy(page.Deliveries, deliveries):]
	return page, true, nil
}

// readEntries returns the deliveries of entries as of the position of the index. It may return errMoved, unless the index
// is still locked.
func (d *Deliveries) readEntries(ctx context.Context, locked *lockedIndex, entries []index.Entry, stillLocked bool) ([]model.Delivery, error) {
	byPartition := map[int32][]int{} // indices of entries
	for i, e := range entries {
		byPartition[e.Partition] = append(byPartition[e.Partition], i)
	}
	deliveries := make([]model.Delivery, len(entries))
	for partition, indices := range byPartition {
		err := d.viewAt(ctx, partition, locked.Checkpoints[partition], stillLocked, func(get func(string) ([]byte, error)) error {
			for _, i := range indices {
				id := string(entries[i].ID)
				value, err := get(id)
				if err != nil {
					return err
				}
				row, err := d.readRow(value)
				if err != nil {
					return fmt.Errorf("decoding a row: %w", err)
				}
				deliveries[i], _ = d.delivery(id, row, locked.decoded[partition]) // the index lists no evicted row
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("reading partition %d of the state store at the offset of its index: %w", partition, err)
		}
	}
	return deliveries, nil
}

// viewAt calls read with the store at a checkpoint row of the index, or returns errMoved. While the
// index is locked it receives no batch, so the store is about to reach that row, and viewAt waits.
func (d *Deliveries) viewAt(ctx context.Context, partition int32, checkpoint []byte, locked bool, read func(get func(string) ([]byte, error)) error) error {
	checked := func(get func(string) ([]byte, error)) error {
		if raw, err := get(model.CheckpointRowKey); err != nil || !bytes.Equal(raw, checkpoint) {
			return cmp.Or(err, errMoved)
		}
		return read(get)
	}
	err := d.table.View(partition, checked)
	if locked && errors.Is(err, errMoved) {
		ctx, cancel := context.WithTimeout(ctx, publishTimeout)
		defer cancel()
		pollUntil(ctx, time.Millisecond, func() bool {
			err = d.table.View(partition, checked)
			return !errors.Is(err, errMoved)
		})
	}
	return err
}

// unlockedAttempts is how often a list of closed deliveries is tried before it keeps the index locked.
const unlockedAttempts = 3

// closedPage is List for closed deliveries. It scans, so it shares the semaphore of searches.
func (d *Deliveries) closedPage(ctx context.Context, q *model.LiveQuery) (page model.LivePage, ready bool) {
	var found index.Matches
	if q.WithLive && q.Search != "" {
		if found = d.search(ctx, q); found == nil {
			return model.LivePage{}, false
		}
	}
	if ctx.Err() != nil || d.searches.Acquire(ctx, 1) != nil {
		return model.LivePage{}, false
	}
	defer d.searches.Release(1)
	err := errMoved
	for attempt := 0; attempt <= unlockedAttempts && errors.Is(err, errMoved); attempt++ {
		page, ready, err = d.listClosed(ctx, q, found, attempt == unlockedAttempts)
	}
	if err != nil && ctx.Err() == nil {
		d.cfg.Logger.Error("failed to list closed deliveries", "err", err)
	}
	return page, ready
}

// listClosed is one attempt of closedPage. The scan is too slow to keep the index locked, so the
// store advances meanwhile. The page is still exact unless one of its rows has changed, in which
// case listClosed returns errMoved.
func (d *Deliveries) listClosed(ctx context.Context, q *model.LiveQuery, found index.Matches, keepLocked bool) (page model.LivePage, ready bool, err error) {
	locked := d.lockIndex()
	if locked == nil {
		return model.LivePage{}, false, nil
	}
	defer locked.Unlock()
	q = d.withDefaultSince(q, locked)
	scan := locked.ScanClosed(q)
	defer scan.Release()
	var live index.Page
	if q.WithLive {
		live = locked.List(q, found)
		scan.Merge(&live)
	}
	if !keepLocked {
		locked.Unlock()
	}
	liveDeliveries, err := d.readEntries(ctx, locked, live.Entries, keepLocked) // before the store advances
	if err != nil {
		return model.LivePage{}, false, err
	}
	listed, err := scan.Run(ctx)
	if err == nil {
		err = d.awaitPublished(ctx, locked.at.Position)
	}
	if err != nil {
		return model.LivePage{}, false, err
	}
	page = listed.LivePage(locked.at)
	for i, e := range listed.Entries {
		if !e.Closed() { // the merge has kept their order
			page.Deliveries[i], liveDeliveries = liveDeliveries[0], liveDeliveries[1:]
			continue
		}
		row, _, err := d.read(e.Partition, string(e.ID))
		if err != nil {
			return model.LivePage{}, false, err
		}
		// Checked after the read, because the index receives a change before the store publishes it.
		if row == nil || !keepLocked && scan.Changed(&e) {
			return model.LivePage{}, false, errMoved
		}
		page.Deliveries[i], _ = d.delivery(string(e.ID), row, locked.decoded[e.Partition])
	}
	return page, true, nil
}

// Groups aggregates the live deliveries that match q, all at one position. Ready is false when it
// is for List.
func (d *Deliveries) Groups(ctx context.Context, q *model.GroupQuery) (groups model.LiveGroups, ready bool) {
	return withIndex(ctx, d, func() (model.LiveGroups, bool) {
		if d.aggregations.Acquire(ctx, 1) != nil {
			return model.LiveGroups{}, false
		}
		defer d.aggregations.Release(1)
		groups, ready := d.groups(q)
		return groups, ready && d.awaitPublished(ctx, groups.At.Position) == nil
	})
}

// groups is Groups without waiting for the index or for other requests.
func (d *Deliveries) groups(q *model.GroupQuery) (model.LiveGroups, bool) {
	locked := d.lockIndex()
	if locked == nil {
		return model.LiveGroups{}, false
	}
	own := *q
	var layout *closings.Layout
	var window *model.ClosedWindow
	if q.Promises {
		var since int64
		layout, since = d.closedWindow(locked.decoded, locked.at.EventTime)
		window = &model.ClosedWindow{Length: layout.Window, Step: layout.Step, Since: since}
		own.ClosedSince = max(q.ClosedSince, window.Since)
	}
	groups, err := locked.Groups(&own, layout)
	if err != nil {
		d.cfg.Logger.Error("failed to count closed deliveries", "err", err)
	}
	groups.At, groups.Window = locked.at, window
	return groups, err == nil
}

// HasPromises reports whether a delivery has had a promise since the index was built.
func (d *Deliveries) HasPromises() bool {
	locked := d.index.Lock(d.table.Partitions())
	if locked == nil {
		return false
	}
	defer locked.Unlock()
	return locked.HasPromises()
}

// AttributeNames returns the names of the attributes that live deliveries have, or none while the index is being built.
func (d *Deliveries) AttributeNames() []string {
	locked := d.index.Lock(d.table.Partitions())
	if locked == nil {
		return nil
	}
	defer locked.Unlock()
	return locked.AttributeNames()
}

// ClosedAttributeNames is AttributeNames for the closed deliveries that are still in the table.
func (d *Deliveries) ClosedAttributeNames() []string {
	locked := d.index.Lock(d.table.Partitions())
	if locked == nil {
		return nil
	}
	defer locked.Unlock()
	return locked.ClosedAttributeNames()
}

// Attention calls yield for each live delivery that is stuck, at risk or overdue at its clock. It reads no row. The index
// is locked meanwhile, so clock and yield must be quick; yield must not modify id. Ready is false when it is for List.
func (d *Deliveries) Attention(ctx context.Context, limits *model.Limits, clock model.Clocks, yield func(id []byte, status model.Status, stuck bool, promise model.Punctuality)) (ready bool) {
	locked := d.lockIndex()
	if locked == nil {
		return false
	}
	locked.Attention(limits, clock, yield)
	locked.Unlock()
	return d.awaitPublished(ctx, locked.at.Position) == nil
}
