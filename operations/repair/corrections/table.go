package corrections

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/internal/memory"
	"deliverystat/internal/terminal"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/table"
)

// parallel is how many partitions are read at the same time.
const parallel = 4

// Deployment identifies a deployment.
type Deployment struct {
	Client   sarama.Client
	Config   kafka.ClientConfig // for the producer
	Topics   model.Topics
	Profiles table.Profiles     // with one of which the table was written
	Sources  []string           // in addition to those that the table names
	Progress *terminal.Progress // may be nil
	Memory   *memory.Budget     // may be nil

	StaleAfter time.Duration // as in sourceprogress.Reader
	AnyProfile bool          // if none of Profiles is the table's, the one that it has recorded is used
}

// Visitor receives the rows of a table in log order, from one goroutine at a time. row is nil for
// a tombstone, written or pending. An evicted row stands in for the ending that it leaves.
// Both arguments are valid only during the call.
type Visitor func(id string, partition int32, row *model.Row)

// Table follows the table latest-delivery without keeping its rows, and publishes to its input.
type Table struct {
	Deployment
	// Settings are those that the table was written with.
	Settings *counting.Settings
	// New is true if the service has never run.
	New bool
	// Notes describe what could not be checked.
	Notes []string

	recorded    []model.Setting // as the checkpoint row of those settings has them
	input       inputTopic
	topicID     string                 // of the input
	checkpoints []*model.CheckpointRow // the last one of each partition; nil if there is none
	rows        []*table.RowsReader
	endings     []*table.EndingsReader
	endingsRead bool

	mu      sync.Mutex
	visited int
	strays  map[stray]bool
}

// stray is a row that is not in the partition of its key.
type stray struct {
	id        string
	partition int32
}

// Open reads the settings of the table. initial are used if the service has never run; if they
// are nil, that is an error.
func Open(ctx context.Context, d Deployment, initial *counting.Settings) (*Table, error) {
	if err := table.CheckPartitions(ctx, d.Client, &d.Topics); err != nil {
		return nil, err
	}
	identity, err := kafka.DescribeTopic(d.Client, d.Topics.DeliveryTable)
	if err != nil {
		return nil, err
	}
	t := &Table{Deployment: d, Settings: initial, New: true, strays: map[stray]bool{}}
	if t.checkpoints, err = table.CheckpointRows(ctx, d.Client, d.Topics.DeliveryTable, int32(identity.Partitions)); err != nil {
		return nil, err
	}
	for p, c := range t.checkpoints {
		t.rows = append(t.rows, table.NewRowsReader(d.Client, d.Topics.DeliveryTable, int32(p)))
		t.endings = append(t.endings, table.NewEndingsReader(d.Client, d.Topics.Endings, int32(p)))
		if c == nil {
			continue
		}
		settings, err := d.Profiles.ParseSettings(c.Settings)
		if entries, _ := c.NumberedSettings(); err != nil && d.AnyProfile && len(entries) > 0 {
			settings, _, err = counting.SettingsOf(&entries[len(entries)-1])
		}
		if err != nil {
			return nil, exit.With(exit.Usage, err)
		}
		if t.New {
			t.Settings, t.recorded, t.New = settings, c.Settings, false
		}
	}
	if t.Settings == nil {
		return nil, exit.With(exit.Usage, fmt.Errorf("%s is empty: start deliverystat serve, and wait until it is ready", d.Topics.DeliveryTable))
	}
	t.Topics.Events = cmp.Or(t.Settings.EventsTopic, t.Topics.Events)
	if identity, err = kafka.DescribeTopic(d.Client, t.Topics.Events); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	t.topicID = identity.ID
	t.input = inputTopic{config: d.Config, topic: t.Topics.Events, partitions: int32(identity.Partitions), lifecycle: t.Settings.Lifecycle}
	t.input.config.Hasher = cmp.Or(kafka.Hasher(t.Settings.KeyPartitioner), d.Config.Hasher)
	t.input.plainKeys = t.Settings.PlainKeys
	decoder, err := t.InputDecoder()
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	var sampled bool
	if t.input.keys, sampled, err = detectKeyFormat(ctx, d.Client, t.Topics.Events, decoder); !sampled && len(d.Sources) == 0 {
		t.Notes = append(t.Notes, t.Topics.Events+" has no events, so keys are plain delivery IDs; producers that write to it directly must use the same")
	}
	return t, err
}

// InputDecoder returns the decoder with which the processors read the input, or will once they run.
func (t *Table) InputDecoder() (*input.Decoder, error) {
	if d := counting.RecordedDecoder(cmp.Or(t.checkpoints...)); d != nil {
		return d, nil
	}
	if len(t.Sources) > 0 || len(t.Profiles) == 0 {
		return input.NewDecoder(input.FormatAuto, t.Settings.Lifecycle)
	}
	return t.Profiles[0].NewDecoder(input.FormatAuto) // the configured one
}

// TryProfile makes the table be read with another decoder and its lifecycle, for a dry run.
func (t *Table) TryProfile(d *input.Decoder) {
	settings := *t.Settings
	settings.Lifecycle = d.Lifecycle()
	settings.SetDecoder(d)
	t.Settings = &settings
}

// Advance reads each partition up to its last checkpoint row, so that the visitor has seen the
// table at [Table.Position].
func (t *Table) Advance(ctx context.Context, visit Visitor) error {
	return t.eachPartition(ctx, func(ctx context.Context, p int32) error {
		var buffer stored.RowBuffer
		checkpoint, err := t.rows[p].Advance(ctx, func(r *kafka.Record) error { return t.visit(r, &buffer, visit) })
		if checkpoint != nil {
			t.checkpoints[p] = checkpoint
		}
		return err
	})
}

// eachPartition calls read for several partitions at a time.
func (t *Table) eachPartition(ctx context.Context, read func(ctx context.Context, p int32) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for p := range int32(len(t.rows)) {
		group.Go(func() error { return read(ctx, p) })
	}
	return group.Wait()
}

// visit passes a record of the table to the visitor, unless the row is in another partition than its key.
func (t *Table) visit(r *kafka.Record, buffer *stored.RowBuffer, visit Visitor) error {
	row, err := t.readRow(r, buffer)
	if err != nil {
		return err
	}
	id := string(r.Key)
	home := t.input.partitionOf(id) == r.Partition
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.visited++; t.visited%4096 == 0 { // visitors keep a part of what they see
		if err := t.Memory.Reserve(0); err != nil {
			return err
		}
	}
	switch {
	case home:
		visit(id, r.Partition, row)
	case row == nil:
		delete(t.strays, stray{id, r.Partition})
	default:
		t.strays[stray{id, r.Partition}] = true
	}
	return nil
}

// readRow decodes a record of the table. It returns nil for a tombstone, and for a row of which the processor
// has kept nothing, although the tombstone is not written yet. The latest checkpoint row that was read decides that.
func (t *Table) readRow(r *kafka.Record, buffer *stored.RowBuffer) (*model.Row, error) {
	if r.Value == nil {
		return nil, nil
	}
	row, err := t.Settings.ReadRow(buffer, r.Value)
	if err != nil {
		return nil, err
	}
	checkpoint := t.checkpoints[r.Partition]
	if checkpoint == nil || !slices.Equal(checkpoint.Settings, t.recorded) { // other settings evict at other times
		return row, nil
	}
	known, err := table.Known(t.Settings, checkpoint, string(r.Key), row)
	if !known {
		return nil, err
	}
	return row, nil
}

// checkKeys returns an error if corrections would not reach the rows of some deliveries.
func (t *Table) checkKeys() error {
	if len(t.strays) == 0 {
		return nil
	}
	first := slices.MinFunc(slices.Collect(maps.Keys(t.strays)), func(a, b stray) int { return cmp.Compare(a.id, b.id) })
	return exit.With(exit.Usage, fmt.Errorf(
		"%d deliveries were produced with another key encoding than the newest records of %s, so they may be counted twice: "+
			"%q is in partition %d, but the key %s hashes to partition %d; "+
			"rebuild with this topic in --sources, under a new --topic-prefix (docs/how-to/rebuild.md)",
		len(t.strays), t.Topics.Events, first.id, first.partition, t.input.keys.key(first.id), t.input.partitionOf(first.id)))
}

// Position returns the input offsets that the visited rows reflect.
func (t *Table) Position() model.Position {
	at := model.Position{TopicID: t.topicID, Next: make([]int64, len(t.checkpoints))}
	for p, c := range t.checkpoints {
		if c != nil && c.TopicID == t.topicID {
			at.Next[p] = c.Position
		}
	}
	return at
}

// StreamTimes returns the stream time of each partition.
func (t *Table) StreamTimes() StreamTimes {
	times := make(StreamTimes, len(t.checkpoints))
	for p, c := range t.checkpoints {
		if times[p] = counting.NewStreamTime(); c != nil {
			times[p] = counting.StreamTimeOf(c)
		}
	}
	return times
}

// PartitionOf returns the partition of the input and of the table that holds a delivery.
func (t *Table) PartitionOf(id string) int32 { return t.input.partitionOf(id) }

// StreamTimes has the stream time of each partition.
type StreamTimes []counting.StreamTime

// Newest returns the newest event time and the newest eviction watermark of all partitions.
func (all StreamTimes) Newest() (eventTime, watermark int64) {
	eventTime, watermark = model.None, model.None
	for _, at := range all {
		eventTime, watermark = max(eventTime, at.Time), max(watermark, at.Watermark)
	}
	return eventTime, watermark
}

// Reach returns the newest reach of all partitions: an event after it is not late in any of them.
func (all StreamTimes) Reach() int64 {
	reach := int64(model.None)
	for _, at := range all {
		reach = max(reach, at.Reach)
	}
	return reach
}

// CheckWritable returns an error if corrections cannot be published.
func (t *Table) CheckWritable() error { return checkAccess(t.Client, t.Topics.Events) }

// Publish sends records to the input in order, and returns the position that reflects them.
// progress, if not nil, is called with the number of acknowledged records.
func (t *Table) Publish(ctx context.Context, records iter.Seq[*Record], progress func(sent int)) (model.Position, error) {
	if err := t.CheckWritable(); err != nil {
		return model.Position{}, err
	}
	return t.input.publish(ctx, records, progress)
}
