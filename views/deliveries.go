package views

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/codecs"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
	"deliverystat/views/internal/index"
	"deliverystat/views/internal/poll"
)

// DeliveriesConfig configures a Deliveries.
type DeliveriesConfig struct {
	Settings *processors.Settings
	// Hasher places the keys of the input. A key that a converter has wrapped
	// may lie elsewhere: it is found all the same, only later.
	Hasher kafka.Hasher
	Logger *slog.Logger
	// Dir is where the index of closed deliveries has its temporary files; default os.TempDir.
	Dir string
}

// Deliveries is the view of the table latest-delivery: the row of each
// delivery, judged by the clock of its partition, and an index of the live
// ones. While a partition is filled again there are no answers of it before it has
// come as far as it was.
type Deliveries struct {
	cfg          DeliveriesConfig
	table        Table
	index        *index.Index
	lists        semaphore     // holds one for each list under way
	searches     semaphore     // holds one while there is a search, or a list of closed deliveries
	aggregations semaphore     // holds one during Groups
	reset        chan struct{} // has one when a partition has to be indexed again
	waiting      atomic.Int32  // lists that wait for the index
	// caughtUp reports whether deliveries are about as current as the input; nil: they always are.
	caughtUp func() bool
	// backlog reports whether many records are known to wait in a source; nil: they never do.
	backlog  func() bool
	progress sync.Map // partition → decodedProgress, the last one read
	before   sync.Map // partition → *codecs.Progress, the last one before its copy started empty
	missing  sync.Map // partition → int64, the rows that its last scan lacked

	mu        sync.Mutex
	announced map[int32]*codecs.Progress // of the last batch, maybe not visible yet
	next      chan struct{}              // closed at the next batch
}

type decodedProgress struct {
	raw      []byte
	progress *codecs.Progress // nil if it is of other settings
}

// NewDeliveries makes the view over a table.
func NewDeliveries(cfg DeliveriesConfig, table Table) *Deliveries {
	if cfg.Hasher == "" {
		cfg.Hasher = kafka.Murmur2
	}
	d := &Deliveries{
		cfg:          cfg,
		index:        index.New(cfg.Settings, cfg.Dir, cfg.Logger),
		lists:        make(semaphore, runtime.GOMAXPROCS(0)),
		searches:     make(semaphore, 1),
		aggregations: make(semaphore, 1),
		reset:        make(chan struct{}, 1),
		announced:    map[int32]*codecs.Progress{},
		next:         make(chan struct{}),
	}
	d.table = table
	table.SendTo(deliveriesSink{d})
	return d
}

// Run follows the table until ctx ends, and makes the lists as soon as they are worth it.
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

// Remaining returns for each partition of the table how many offsets are left to
// read before it has recovered; nothing before the partitions are known.
func (d *Deliveries) Remaining() []int64 { return remaining(d.table) }

// Partitions returns the number of partitions of the table, which is that of
// the input; 0 if not known yet.
func (d *Deliveries) Partitions() int32 { return d.table.Partitions() }

// Get returns the delivery, or found false if it is neither live nor closed
// within the window. At is what the answer reflects: of a delivery that was
// found, the position of its partition, the others being -1; else that of every
// partition, since all were searched. Ready is false before the first recovery,
// as long as a partition to be searched has never been processed, or not since
// the input was created again as another one has, where a row can not be read, and
// where the processors have other settings, by which rows stand otherwise.
func (d *Deliveries) Get(id string) (delivery codecs.Delivery, at codecs.Reflected, found, ready bool) {
	n := d.table.Partitions()
	if n <= 0 || !d.table.Recovered() {
		return codecs.Delivery{}, codecs.Reflected{}, false, false
	}
	if !codecs.ValidID(id) {
		at, ready = d.reflected()
		return codecs.Delivery{}, at, false, ready
	}
	progress := make([]*codecs.Progress, n)
	first := d.cfg.Hasher.Partition([]byte(id), n)
	for i := range n {
		partition := (first + i) % n
		row, p, err := d.read(partition, id)
		if err != nil {
			d.cfg.Logger.Error("failed to read the delivery table", "partition", partition, "err", err)
		}
		if err != nil || p == nil {
			return codecs.Delivery{}, codecs.Reflected{}, false, false
		}
		progress[partition] = p
		if row == nil {
			continue
		}
		if delivery, found = d.cfg.Settings.Delivery(id, row, p); found {
			clear(progress)
			progress[partition] = p
			at, ready = reflected(progress)
			return delivery, at, true, ready
		}
	}
	at, ready = reflected(progress)
	return codecs.Delivery{}, at, false, ready
}

// Position returns the position of every partition now, or false where Get that
// finds nothing is not ready.
func (d *Deliveries) Position() (codecs.Position, bool) {
	at, ready := d.reflected()
	return at.Position, ready
}

// Incidents returns those of the checkpoint rows that were read last, which the counts may not
// have yet, and rows that only this replica lacks.
func (d *Deliveries) Incidents() (all []codecs.Incident) {
	for partition := range d.table.Partitions() {
		var recorded []codecs.Incident
		if last, ok := d.progress.Load(partition); ok && last.(decodedProgress).progress != nil {
			recorded = last.(decodedProgress).progress.Incidents
		}
		all = append(all, recorded...)
		if in, ok := d.missingRows(partition); ok && !slices.ContainsFunc(recorded, func(r codecs.Incident) bool { return r.Cause == in.Cause }) {
			all = append(all, in)
		}
	}
	return all
}

// reflected is Position with the newest event time.
func (d *Deliveries) reflected() (codecs.Reflected, bool) {
	n := d.table.Partitions()
	if n <= 0 || !d.table.Recovered() {
		return codecs.Reflected{}, false
	}
	progress := make([]*codecs.Progress, n)
	for partition := range n {
		_, p, err := d.read(partition, "")
		if err != nil || p == nil {
			return codecs.Reflected{}, false
		}
		progress[partition] = p
	}
	return reflected(progress)
}

// reflected joins progress; partitions without one are not named. It returns false
// while the input is being created again: no position describes rows of both topics.
func reflected(progress []*codecs.Progress) (at codecs.Reflected, ok bool) {
	at = codecs.Reflected{Position: codecs.Position{Next: make([]int64, len(progress))}, EventTime: codecs.None}
	for i, p := range progress {
		if p == nil {
			at.Next[i] = -1
			continue
		}
		if at.TopicID != "" && at.TopicID != p.TopicID {
			return codecs.Reflected{}, false
		}
		at.TopicID, at.Next[i], at.EventTime = p.TopicID, p.Position, max(at.EventTime, p.Clock)
	}
	return at, true
}

// Wait returns nil once Get reflects p, at once if it does already, else the
// context's error.
func (d *Deliveries) Wait(ctx context.Context, p codecs.Position) error {
	for {
		d.mu.Lock()
		next, coming := d.next, true
		for partition, offset := range p.Next {
			announced, ok := d.announced[int32(partition)]
			coming = coming && (offset < 0 || ok && announced.Position >= offset)
		}
		d.mu.Unlock()
		if d.reaches(p) {
			return nil
		}
		if coming {
			// The table shows a batch right after it has announced it.
			if !poll.Until(ctx, time.Millisecond, func() bool { return d.reaches(p) }) {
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

// reaches reports whether reads reflect p now.
func (d *Deliveries) reaches(p codecs.Position) bool {
	if !d.table.Recovered() {
		return false
	}
	n := d.table.Partitions()
	for partition, offset := range p.Next {
		if offset < 0 {
			continue
		}
		if int32(partition) >= n {
			return false
		}
		_, at, err := d.read(int32(partition), "")
		if err != nil || at == nil || at.Position < offset || p.TopicID != "" && p.TopicID != at.TopicID {
			return false
		}
	}
	return true
}

// read returns the row of id in partition, nil if there is none or id is "",
// and the progress row of the same batch.
func (d *Deliveries) read(partition int32, id string) (row *codecs.Row, progress *codecs.Progress, err error) {
	var value, raw []byte
	err = d.table.View(partition, func(get func(string) ([]byte, error)) error {
		if raw, err = get(codecs.ProgressKey); err != nil || id == "" {
			return err
		}
		value, err = get(id)
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("reading the state store: %w", err)
	}
	progress, err = d.decode(partition, raw)
	progress = d.forward(partition, progress)
	if err != nil || value == nil {
		return nil, progress, err
	}
	if row, err = d.cfg.Settings.Lifecycle.ReadRow(value); err != nil {
		return nil, nil, fmt.Errorf("decoding a row: %w", err)
	}
	return row, progress, nil
}

// forward returns progress, or nil where it would go back behind what was shown.
func (d *Deliveries) forward(partition int32, progress *codecs.Progress) *codecs.Progress {
	if v, ok := d.before.Load(partition); ok && progress != nil {
		if before := v.(*codecs.Progress); before.TopicID == progress.TopicID && before.Position > progress.Position {
			return nil
		}
	}
	return progress
}

// decode reads a progress row, mostly from the cache; nil if there is none, or one of
// other settings.
func (d *Deliveries) decode(partition int32, raw []byte) (*codecs.Progress, error) {
	if raw == nil {
		return nil, nil
	}
	var last decodedProgress
	if cached, ok := d.progress.Load(partition); ok {
		if last = cached.(decodedProgress); bytes.Equal(last.raw, raw) {
			return last.progress, nil
		}
	}
	progress, err := codecs.ReadProgress(raw)
	if err != nil {
		return nil, fmt.Errorf("decoding the checkpoint row: %w", err)
	}
	if last.progress == nil || !slices.Equal(last.progress.Settings, progress.Settings) {
		if err := d.cfg.Settings.CheckSettings(progress.Settings); err != nil {
			if last.raw == nil || last.progress != nil {
				d.cfg.Logger.Error("processors have different settings; deliveries are unavailable", "partition", partition, "err", err)
			}
			progress = nil
		}
	}
	d.progress.Store(partition, decodedProgress{raw, progress})
	return progress, nil
}

// Stuck returns for each status, by rank, how many live deliveries have been in it for
// longer than their limit at the time now. Ready is false before the first recovery and before
// Index. It is the one answer that depends on the wall clock.
func (d *Deliveries) Stuck(now time.Time, limits *codecs.Limits) (stuck []int64, ready bool) {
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

// deliveriesSink takes what the table shows.
type deliveriesSink struct{ d *Deliveries }

// Reset implements tablestore.Sink. The rows are read when the lists are made.
func (s deliveriesSink) Reset(partition int32) (all bool) {
	d := s.d
	d.index.Reset(partition)
	d.mu.Lock()
	defer d.mu.Unlock()
	if last := d.announced[partition]; last != nil {
		d.before.Store(partition, last)
		delete(d.announced, partition)
	}
	select {
	case d.reset <- struct{}{}:
	default:
	}
	return false
}

// Applied implements tablestore.Sink.
func (s deliveriesSink) Applied(partition int32, rows []tablestore.Change) {
	d := s.d
	var progress *codecs.Progress
	var raw []byte
	if last := rows[len(rows)-1]; last.Key == codecs.ProgressKey {
		var err error
		raw = last.Value
		if progress, err = d.decode(partition, raw); err != nil {
			d.index.LogUnreadable(partition, err)
		}
	}
	d.index.Apply(partition, rows, raw, progress)
	if progress = d.forward(partition, progress); progress == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.announced[partition] = progress
	close(d.next)
	d.next = make(chan struct{})
}
