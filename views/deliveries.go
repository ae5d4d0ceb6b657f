package views

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/health/warnings"
	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views/internal/index"
)

// DeliveriesConfig configures a Deliveries.
type DeliveriesConfig struct {
	Settings *counting.Settings
	// Hasher is the partitioner of the input; default murmur2. A key that a converter has wrapped may be
	// in another partition, where Get finds it more slowly.
	Hasher kafka.Hasher
	Logger *slog.Logger
	// Dir holds the temporary files of the index of closed deliveries; default os.TempDir.
	Dir string
}

// Deliveries is the view of the table latest-delivery: the row of each delivery, evaluated at the stream
// time of its partition, and an index for lists. A partition that is being restored again is unavailable
// until it has reached its previous position.
type Deliveries struct {
	cfg          DeliveriesConfig
	table        Table
	index        *index.Index
	lists        *semaphore.Weighted // one list of live deliveries per core, which leaves time for other requests
	searches     *semaphore.Weighted // one search or list of closed deliveries
	aggregations *semaphore.Weighted // one call of Groups
	reset        chan struct{}       // signals that a partition must be indexed again
	waiting      atomic.Int32        // lists that wait for the index
	// caughtUp reports whether the deliveries have caught up with the input; nil means always.
	caughtUp func() bool
	// backlog reports whether a source is known to have a large lag; nil means never.
	backlog     func() bool
	freshness   *Freshness // nil outside a replica
	lastRead    sync.Map   // partition → decodedCheckpoint, the last one read
	beforeReset sync.Map   // partition → *stateBeforeReset
	missing     sync.Map   // partition → int64, the rows that its last scan lacked

	mu        sync.Mutex
	announced map[int32]*model.CheckpointRow // checkpoint rows of the last batches, which the store may not have published yet
	next      chan struct{}                  // closed at the next batch
}

type decodedCheckpoint struct {
	raw        []byte
	checkpoint *model.CheckpointRow // nil if the view cannot interpret its rows
	differs    bool                 // it has other settings than the view
}

// NewDeliveries returns the view of a table, and registers it as the table's sink.
func NewDeliveries(cfg DeliveriesConfig, table Table) *Deliveries {
	cfg.Hasher = cmp.Or(cfg.Hasher, kafka.Murmur2)
	d := &Deliveries{
		cfg:          cfg,
		table:        table,
		index:        index.New(cfg.Settings, cfg.Dir, cfg.Logger),
		lists:        semaphore.NewWeighted(int64(runtime.GOMAXPROCS(0))),
		searches:     semaphore.NewWeighted(1),
		aggregations: semaphore.NewWeighted(1),
		reset:        make(chan struct{}, 1),
		announced:    map[int32]*model.CheckpointRow{},
		next:         make(chan struct{}),
	}
	table.SendTo(deliveriesSink{d})
	return d
}

// Run follows the table and maintains the index until ctx ends.
func (d *Deliveries) Run(ctx context.Context) error {
	defer d.index.Close()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return d.table.Run(ctx) })
	group.Go(func() error {
		d.keepIndexed(ctx)
		return nil
	})
	group.Go(func() error {
		d.recountIncomplete(ctx)
		return nil
	})
	return group.Wait()
}

// Remaining returns how many offsets each known partition must read to recover.
func (d *Deliveries) Remaining() []int64 { return remaining(d.table) }

// Partitions returns the number of partitions of the table and the input; 0 if not known yet.
func (d *Deliveries) Partitions() int32 { return d.table.Partitions() }

// Get returns a delivery; found is false if it is neither live nor closed within the window. If it is
// found, at has the position of its partition and -1 for the others; otherwise that of every partition,
// since all were searched. Ready is false before the first recovery, if a row cannot be read, if a
// searched partition is unprocessed or of another input topic ID than the others, and if the
// table has the counting rules of a later release.
func (d *Deliveries) Get(id string) (delivery model.Delivery, at model.Reflected, found, ready bool) {
	n := d.table.Partitions()
	if n <= 0 || !d.table.Recovered() {
		return model.Delivery{}, model.Reflected{}, false, false
	}
	if !model.ValidID(id) {
		id = "" // reads only the checkpoint rows
	}
	checkpoints := make([]*model.CheckpointRow, n)
	first, removed := d.cfg.Hasher.Partition([]byte(id), n), false
	for i := range n {
		partition := (first + i) % n
		row, p, err := d.read(partition, id)
		if err != nil && id != "" { // the position is polled, which would flood the log
			d.cfg.Logger.Error("failed to read the delivery table", "partition", partition, "err", err)
		}
		if err != nil || p == nil {
			return model.Delivery{}, model.Reflected{}, false, false
		}
		checkpoints[partition] = p
		if row == nil {
			continue
		}
		if delivery, found = d.delivery(id, row, p); found {
			clear(checkpoints)
			checkpoints[partition] = p
			at, ready = joinCheckpoints(checkpoints)
			return delivery, at, true, ready
		}
		removed = removed || !d.cfg.Settings.RowState(row, counting.StreamTimeOf(p)).Evicted
	}
	at, ready = joinCheckpoints(checkpoints)
	return model.Delivery{Removed: removed}, at, false, ready
}

// delivery is [counting.Settings.Delivery], judged as the table judges it.
func (d *Deliveries) delivery(id string, row *model.Row, checkpoint *model.CheckpointRow) (model.Delivery, bool) {
	return d.index.SettingsAt(checkpoint).Delivery(id, row, checkpoint)
}

// Row returns the row of a delivery, with its partition and that partition's checkpoint row.
func (d *Deliveries) Row(id string) (row *model.Row, partition int32, checkpoint *model.CheckpointRow, err error) {
	if _, at, found, _ := d.Get(id); found {
		partition = int32(slices.IndexFunc(at.Next, func(next int64) bool { return next >= 0 }))
		row, checkpoint, err = d.read(partition, id)
	}
	if err == nil && (row == nil || checkpoint == nil) {
		err = fmt.Errorf("delivery %q is not in the table", id)
	}
	return row, partition, checkpoint, err
}

// Position returns the position of every partition, or false if Get would not be ready for an unknown ID.
func (d *Deliveries) Position() (model.Position, bool) {
	_, at, _, ready := d.Get("")
	return at.Position, ready
}

// Incidents returns the incidents in the last checkpoint rows read, which the counts may not have yet, and
// one for each partition that lacks rows only on this replica.
func (d *Deliveries) Incidents() (all []model.Incident) {
	for partition := range d.table.Partitions() {
		var recorded []model.Incident
		if last := d.lastCheckpoint(partition); last != nil {
			recorded = last.Incidents
		}
		all = append(all, recorded...)
		if n, ok := d.missing.Load(partition); ok && !slices.ContainsFunc(recorded, func(r model.Incident) bool { return r.Cause == model.CauseRowsMissing }) {
			all = append(all, model.Incident{Cause: model.CauseRowsMissing, Partition: partition, Count: n.(int64)})
		}
	}
	return all
}

// lastCheckpoint returns the last checkpoint row that was read of a partition, or nil.
func (d *Deliveries) lastCheckpoint(partition int32) *model.CheckpointRow {
	if last, ok := d.lastRead.Load(partition); ok {
		return last.(decodedCheckpoint).checkpoint
	}
	return nil
}

// joinCheckpoints returns the position of the partitions that have a checkpoint row. It returns false
// while the input is being recreated: no position describes rows of both topics.
func joinCheckpoints(checkpoints []*model.CheckpointRow) (at model.Reflected, ok bool) {
	at = model.Reflected{Position: model.Position{Next: make([]int64, len(checkpoints))}, EventTime: model.None}
	for i, p := range checkpoints {
		if p == nil {
			at.Next[i] = -1
			continue
		}
		if at.TopicID != "" && at.TopicID != p.TopicID {
			return model.Reflected{}, false
		}
		at.TopicID, at.Next[i], at.EventTime = p.TopicID, p.Position, max(at.EventTime, p.StreamTime)
		at.SetExcess(i, p.Excess)
		at.SetForwarded(i, p.Forwarded)
	}
	return at, true
}

// Wait blocks until Get reflects p, or returns the context's error.
func (d *Deliveries) Wait(ctx context.Context, p model.Position) error {
	if err := d.awaitPosition(ctx, p); err != nil {
		return err
	}
	return d.freshness.awaitCounted(ctx, p, func() model.Position {
		at := d.positionIn(p)
		if at.Forwarded != nil { // the copies may be in any partition
			at, _ = d.Position() // empty if it is not ready
		}
		return at
	})
}

// awaitPosition blocks until the position of the state stores reaches p.
func (d *Deliveries) awaitPosition(ctx context.Context, p model.Position) error {
	for {
		d.mu.Lock()
		next, announcedAll := d.next, true
		for partition, offset := range p.Next {
			announced, ok := d.announced[int32(partition)]
			announcedAll = announcedAll && (offset < 0 || ok && announced.Position >= offset)
		}
		d.mu.Unlock()
		if d.reaches(p) {
			return nil
		}
		if announcedAll {
			// The store publishes a batch right after the sink has received it.
			if !pollUntil(ctx, time.Millisecond, func() bool { return d.reaches(p) }) {
				return ctx.Err()
			}
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-next:
		}
	}
}

// reaches reports whether the position of the state stores reaches p now.
func (d *Deliveries) reaches(p model.Position) bool {
	at := d.positionIn(p)
	// In a truncated partition, only the excess tells a position of the index from an earlier one.
	return d.table.Recovered() && at.Reaches(p) && (p.Excess == nil || at.Counted().Reaches(p.Counted()))
}

// positionIn returns the position of the state stores in the partitions that p names, and -1 where it is unknown.
func (d *Deliveries) positionIn(p model.Position) model.Position {
	if !d.table.Recovered() {
		return model.Position{}
	}
	checkpoints := make([]*model.CheckpointRow, d.table.Partitions())
	for partition, offset := range p.Next[:min(len(p.Next), len(checkpoints))] {
		if offset >= 0 {
			_, checkpoints[partition], _ = d.read(int32(partition), "") // nil after an error
		}
	}
	at, _ := joinCheckpoints(checkpoints) // empty while the input is being recreated
	return at.Position
}

// read returns the row of id, nil if there is none or id is "", and the checkpoint row of the same batch.
func (d *Deliveries) read(partition int32, id string) (row *model.Row, checkpoint *model.CheckpointRow, err error) {
	var value, raw []byte
	err = d.table.View(partition, func(get func(string) ([]byte, error)) error {
		if raw, err = get(model.CheckpointRowKey); err != nil || id == "" {
			return err
		}
		value, err = get(id)
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("reading the state store: %w", err)
	}
	checkpoint, err = d.decode(partition, raw)
	checkpoint = d.monotonic(partition, checkpoint)
	if err != nil || value == nil || checkpoint == nil {
		return nil, checkpoint, err
	}
	if row, err = d.readRow(value); err != nil {
		return nil, nil, fmt.Errorf("decoding a row: %w", err)
	}
	return row, checkpoint, nil
}

func (d *Deliveries) readRow(value []byte) (*model.Row, error) {
	return d.cfg.Settings.ReadRow(&stored.RowBuffer{}, bytes.Clone(value))
}

// SettingsDiffer reports whether a partition has other settings than the view, as during a rollout. The view
// then shows its rows as they would be under its own, except that it judges promises as the table does.
func (d *Deliveries) SettingsDiffer() bool {
	for _, last := range d.lastRead.Range {
		if last.(decodedCheckpoint).differs {
			return true
		}
	}
	return false
}

// stateBeforeReset is what readers had seen when the state store of a partition was cleared.
type stateBeforeReset struct {
	checkpoint *model.CheckpointRow
	incidents  []model.Incident // of all partitions
}

// monotonic returns checkpoint, or nil if it is behind the partition's position before a reset. If Kafka has gone
// back in time, the partition would not reach that position for as long as the lost period. A killed processor may have
// the evidence of that for only some partitions, so the incident of any partition counts.
func (d *Deliveries) monotonic(partition int32, checkpoint *model.CheckpointRow) *model.CheckpointRow {
	v, wasReset := d.beforeReset.Load(partition)
	if !wasReset || checkpoint == nil {
		return checkpoint
	}
	before := v.(*stateBeforeReset)
	if before.checkpoint.TopicID != checkpoint.TopicID || before.checkpoint.Position <= checkpoint.Position {
		return checkpoint
	}
	incidents := d.Incidents()
	if !warnings.RolledBackSince(before.incidents, incidents) {
		return nil
	}
	d.beforeReset.CompareAndSwap(partition, v, &stateBeforeReset{checkpoint, incidents})
	return checkpoint
}

// decode decodes a checkpoint row, usually from the cache. The result is nil if there is none, or if
// it has the counting rules of a later release.
func (d *Deliveries) decode(partition int32, raw []byte) (*model.CheckpointRow, error) {
	if raw == nil {
		return nil, nil
	}
	var last decodedCheckpoint
	if cached, ok := d.lastRead.Load(partition); ok {
		if last = cached.(decodedCheckpoint); bytes.Equal(last.raw, raw) {
			return last.checkpoint, nil
		}
	}
	checkpoint, err := stored.ReadCheckpointRow(raw)
	if err != nil {
		return nil, fmt.Errorf("decoding the checkpoint row: %w", err)
	}
	differs := last.differs
	if last.checkpoint == nil || !slices.Equal(last.checkpoint.Settings, checkpoint.Settings) {
		err := d.cfg.Settings.CheckSettings(checkpoint.Settings)
		switch differs = err != nil; {
		case counting.IsOfLaterRules(checkpoint.Settings):
			if last.raw == nil || last.checkpoint != nil {
				d.cfg.Logger.Error("processors have the counting rules of a later release; deliveries are unavailable", "partition", partition, "err", err)
			}
			checkpoint = nil
		case last.checkpoint != nil && last.checkpoint.TopicID == checkpoint.TopicID && last.checkpoint.Position > checkpoint.Position:
			return checkpoint, nil // the store is a batch behind the index
		}
	}
	d.lastRead.Store(partition, decodedCheckpoint{raw, checkpoint, differs})
	return checkpoint, nil
}

// Stuck counts, by status rank, the live deliveries that exceed their threshold (limits) at the time now.
// Ready is false before the first recovery and before Index. Being stuck describes the present, so it uses
// the wall clock; nothing stored or counted depends on it.
func (d *Deliveries) Stuck(now time.Time, limits *model.Limits) (stuck []int64, ready bool) {
	if !d.table.Recovered() {
		return nil, false
	}
	locked := d.index.Lock(d.table.Partitions())
	if locked == nil {
		return nil, false
	}
	defer locked.Unlock()
	return locked.Stuck(now.UnixNano(), limits), true
}

type deliveriesSink struct{ d *Deliveries }

// Reset implements tablestore.Sink. The rows are read later, when the index is built.
func (s deliveriesSink) Reset(partition int32) (all bool) {
	d := s.d
	d.index.Reset(partition)
	d.mu.Lock()
	defer d.mu.Unlock()
	if last := d.announced[partition]; last != nil {
		d.beforeReset.Store(partition, &stateBeforeReset{last, d.Incidents()})
		delete(d.announced, partition)
	}
	signal(d.reset)
	return false
}

// signal sends on a buffered channel, unless a signal is already pending.
func signal(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// Applied implements tablestore.Sink.
func (s deliveriesSink) Applied(partition int32, rows []tablestore.Change) {
	d := s.d
	var checkpoint *model.CheckpointRow
	var raw []byte
	if last := rows[len(rows)-1]; last.Key == model.CheckpointRowKey {
		var err error
		raw = last.Value
		if checkpoint, err = d.decode(partition, raw); err != nil {
			d.index.LogUnreadable(partition, err)
		}
	}
	if discarded := d.index.Apply(partition, rows, raw, checkpoint); discarded {
		signal(d.reset)
	}
	if checkpoint = d.monotonic(partition, checkpoint); checkpoint == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.announced[partition] = checkpoint
	close(d.next)
	d.next = make(chan struct{})
}
