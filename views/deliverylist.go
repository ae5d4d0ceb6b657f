package views

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs"
)

// listTimeout bounds how long a list waits for the table to show what the index
// has. That takes as long as the write of one batch.
const listTimeout = time.Second

// List returns the deliveries that q asks for. All rows and the total are as
// of one position, which names every partition. Ready is false where it is for
// Get, if the index takes too long to make, and if ctx ends.
func (d *Deliveries) List(ctx context.Context, q *codecs.LiveQuery) (page codecs.LivePage, ready bool) {
	d.awaitIndex(ctx)
	if q.Closed {
		return d.closedPage(ctx, q)
	}
	found := d.search(ctx, q)
	if ctx.Err() != nil || q.Search != "" && found == nil {
		return codecs.LivePage{}, false
	}
	// So that many at once leave time for others, they take turns.
	if !take(ctx, d.lists) {
		return codecs.LivePage{}, false
	}
	defer func() { <-d.lists }()
	// The rows are read after the index has gone on, so that no batch waits for the disk. If
	// their table has gone on too, the list is made once more while nothing moves.
	page, ready, err := d.list(ctx, q, found, false)
	if errors.Is(err, errMoved) {
		page, ready, err = d.list(ctx, q, found, true)
	}
	if ready && err == nil { // the index is a moment ahead of the table, and Get must not go back
		shown, cancel := context.WithTimeout(ctx, listTimeout)
		defer cancel()
		err = d.Wait(shown, page.At.Position)
	}
	if err != nil && ctx.Err() == nil {
		d.cfg.Logger.Error("failed to list deliveries", "err", err)
	}
	return page, ready && err == nil
}

// closedPage is List for closed deliveries. It scans, and so takes turns with searches.
func (d *Deliveries) closedPage(ctx context.Context, q *codecs.LiveQuery) (page codecs.LivePage, ready bool) {
	if !take(ctx, d.searches) {
		return codecs.LivePage{}, false
	}
	defer func() { <-d.searches }()
	err := errMoved
	for attempt := 0; attempt <= closedAttempts && errors.Is(err, errMoved); attempt++ {
		page, ready, err = d.listClosed(ctx, q, attempt == closedAttempts)
	}
	if err != nil && ctx.Err() == nil {
		d.cfg.Logger.Error("failed to list closed deliveries", "err", err)
	}
	return page, ready
}

// take waits for a turn, which the caller gives back. It returns false if ctx ends before.
func take(ctx context.Context, turns chan struct{}) bool {
	select {
	case turns <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// errMoved means that a table does not stand where the index stood.
var errMoved = errors.New("the state store is at a different offset")

// search looks for what q searches for in the texts of each partition, which takes longest.
// They are there to be read while the index moves. Searches take turns of their own, one by
// one, so that other lists need not wait for them.
func (d *Deliveries) search(ctx context.Context, q *codecs.LiveQuery) []*textMatches {
	if q.Search == "" || !take(ctx, d.searches) {
		return nil
	}
	defer func() { <-d.searches }()
	partitions, release, indexed := d.live.hold(d.table.Partitions())
	if !indexed {
		return nil
	}
	blocks := make([][]textBlock, len(partitions))
	for i, p := range partitions {
		blocks[i] = p.rows.texts.snapshot()
	}
	release()
	pattern, found := newPattern(q.Search), make([]*textMatches, len(partitions))
	for i := range found {
		found[i] = searchTexts(blocks[i], pattern, func() bool { return ctx.Err() != nil })
	}
	return found
}

// list is List at the present position of the index. With still it keeps the index as it is
// until it has read the rows; else it may return errMoved.
func (d *Deliveries) list(ctx context.Context, q *codecs.LiveQuery, found []*textMatches, still bool) (page codecs.LivePage, ready bool, err error) {
	held, ready := d.hold()
	if !ready {
		return codecs.LivePage{}, false, nil
	}
	defer held.release()
	listed := list(q, held.partitions, found)
	var closed []listedRow
	if q.WithClosed {
		if closed, err = d.closedOfOrder(ctx, q, held); err != nil {
			return codecs.LivePage{}, false, err
		}
	}
	if !still {
		held.release()
	}
	all := slices.Concat(listed.rows, closed)
	byPartition := map[int32][]int{} // indices of all
	for i, r := range all {
		byPartition[r.partition] = append(byPartition[r.partition], i)
	}
	deliveries := make([]codecs.Delivery, len(all))
	for partition, rows := range byPartition {
		if err := d.fill(ctx, held.stands[partition], all, rows, deliveries, still); err != nil {
			return codecs.LivePage{}, false, err
		}
	}
	page = listed.empty(held.at)
	page.Closed = deliveries[copy(page.Deliveries, deliveries):]
	return page, true, nil
}

// heldIndex is all partitions of the index, which stay at one position until release is called.
type heldIndex struct {
	partitions []*livePartition
	stands     []stand
	at         codecs.Reflected
	release    func() // may be called again
}

// hold holds the index, or returns false if it cannot answer.
func (d *Deliveries) hold() (*heldIndex, bool) {
	if !d.table.Recovered() {
		return nil, false
	}
	partitions, release, ready := d.live.hold(d.table.Partitions())
	held := &heldIndex{partitions: partitions, release: release}
	progress := make([]*codecs.Progress, len(partitions))
	for i, p := range partitions {
		decoded, _ := d.decode(p.number, p.progress) // the sink has logged an unreadable one
		progress[i] = d.forward(p.number, decoded)
		ready = ready && progress[i] != nil
		held.stands = append(held.stands, stand{p.number, p.progress, progress[i]})
	}
	if ready {
		held.at, ready = reflected(progress)
	}
	if !ready {
		release()
	}
	return held, ready
}

// stand is where a partition of the index stood.
type stand struct {
	partition int32
	raw       []byte // the row that says so
	progress  *codecs.Progress
}

// fill reads the deliveries of one partition where its index stood. The index is told a batch
// before the table shows it, and told no more while it is still: so the table comes to stand
// there.
func (d *Deliveries) fill(ctx context.Context, at stand, listed []listedRow, rows []int, out []codecs.Delivery, still bool) error {
	read := func(get func(string) ([]byte, error)) error {
		raw, err := get(codecs.ProgressKey)
		if err == nil && !bytes.Equal(raw, at.raw) {
			err = errMoved
		}
		if err != nil {
			return err
		}
		for _, i := range rows {
			id := string(listed[i].id)
			value, err := get(id)
			if err != nil {
				return err
			}
			row, err := d.cfg.Settings.Lifecycle.ReadRow(value)
			if err != nil {
				return fmt.Errorf("decoding a row: %w", err)
			}
			out[i], _ = d.cfg.Settings.Delivery(id, row, at.progress) // not evicted: the index says so
		}
		return nil
	}
	err := d.table.View(at.partition, read)
	if still && errors.Is(err, errMoved) {
		ctx, cancel := context.WithTimeout(ctx, listTimeout)
		defer cancel()
		await(ctx, time.Millisecond, func() bool {
			err = d.table.View(at.partition, read)
			return !errors.Is(err, errMoved)
		})
	}
	if err != nil {
		return fmt.Errorf("reading partition %d of the state store at the offset of its index: %w", at.partition, err)
	}
	return nil
}
