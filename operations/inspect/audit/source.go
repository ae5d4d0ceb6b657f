package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/republish"
)

// Source reads the tables and the input of a deployment. It reads committed records only,
// joins no group, and writes nothing, so the service may run at the same time.
type Source struct {
	Client   sarama.Client
	Topics   model.Topics
	Profiles table.Profiles

	// Sources are the profiles of the topics that are republished to the input, by topic.
	Sources      map[string]*input.Profile
	SourceFormat string            // one of input.Formats; default that of the input
	Schemas      republish.Schemas // opens records of sources; may be nil
}

func unusable(format string, args ...any) error {
	return &table.UnusableError{Err: fmt.Errorf(format, args...)}
}

// parallel is how many partitions are read at the same time. A replay of each may be in memory.
const parallel = 8

func (s *Source) log(topic string, partition int32) *kafka.Log {
	return &kafka.Log{Client: s.Client, Topic: topic, Partition: partition}
}

// Published returns the counts in the table count-per-status. It waits until the table has all
// counts of all partitions.
func (s *Source) Published(ctx context.Context) (*PublishedCounts, error) {
	counts := NewCountsTable()
	err := table.Load(ctx, s.log(s.Topics.CountsTable, 0), counts.Apply, func() bool { return counts.Complete() == nil })
	if stayedBehind(err) {
		return nil, fmt.Errorf("waiting for the counts: %w", cmp.Or(counts.Complete(), err))
	}
	if err != nil {
		return nil, err
	}
	return counts.Counts()
}

// stayedBehind reports whether a table was read to its end, and did not catch up before the timeout. That is a finding
// about the table. A timeout during the first reading says nothing about the table, so it stays a timeout.
func stayedBehind(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) && errors.As(err, new(kafka.WaitError))
}

// errMissed means that a table partition cannot be read at a position any more.
var errMissed = errors.New("the table has advanced and was compacted")

// attemptContext returns the context for an attempt, counted from 0, to read the tables at one position. A change of
// the settings can cause a few attempts. Further ones are no progress, or no timeout would end them.
func attemptContext(ctx context.Context, attempt int) context.Context {
	const usualAttempts = 3
	if attempt < usualAttempts {
		return ctx
	}
	return kafka.WithRepeatedFetches(ctx)
}

// Recounted are counts that an audit has made from rows or events.
type Recounted struct {
	Parts    []Counts             // by partition of the input
	Settings []*counting.Settings // of each partition

	tables []*table.Snapshot // if rows were counted
}

// Total returns the sum over all partitions.
func (r *Recounted) Total() Counts {
	total := Counts{}
	for _, part := range r.Parts {
		total.AddAll(part)
	}
	return total
}

// Rows counts the rows of the table latest-delivery at a position of each partition. Its error
// wraps errMissed if a position is not in the log any more.
func (s *Source) Rows(ctx context.Context, targets []int64) (*Recounted, error) {
	return s.recount(ctx, model.Position{Next: targets}, false)
}

// recount is [Source.Rows]. Unless keepRows is set, it holds the rows of only one partition at a time.
func (s *Source) recount(ctx context.Context, at model.Position, keepRows bool) (*Recounted, error) {
	targets, counted := at.Next, at.Counted().Next
	partitions, err := s.Client.Partitions(s.Topics.DeliveryTable)
	if err != nil {
		return nil, fmt.Errorf("listing the partitions of %s: %w", s.Topics.DeliveryTable, err)
	}
	if len(partitions) != len(targets) {
		return nil, fmt.Errorf("%s has %d partitions, but the counts cover %d", s.Topics.DeliveryTable, len(partitions), len(targets))
	}
	r := &Recounted{}
	for p, target := range targets {
		t, err := s.loadRows(ctx, int32(p), target, target-counted[p])
		if err != nil {
			return nil, err
		}
		if err := s.addPartition(r, t); err != nil {
			return nil, err
		}
		if !keepRows {
			*t = table.Snapshot{Target: target, Checkpoint: t.Checkpoint, Standing: t.Standing}
		}
	}
	return r, nil
}

// loadRows returns a partition of the table at a position.
func (s *Source) loadRows(ctx context.Context, p int32, target, excess int64) (*table.Snapshot, error) {
	t := table.NewSnapshot(target)
	t.Excess = excess
	switch err := t.Load(ctx, s.log(s.Topics.DeliveryTable, p)); {
	case stayedBehind(err):
		at := int64(-1)
		if checkpoint := t.Checkpoint; checkpoint != nil {
			at = checkpoint.Position
		}
		return nil, fmt.Errorf("waiting for the rows: partition %d of the table is at position %d, the counts are at %d",
			p, at, target)
	case err != nil:
		return nil, err
	case t.Missed():
		return nil, fmt.Errorf("partition %d: %w", p, errMissed)
	}
	return t, nil
}

// addPartition counts the next partition of the table.
func (s *Source) addPartition(r *Recounted, t *table.Snapshot) error {
	settings, err := s.settings(t.Checkpoint)
	if err != nil {
		return err
	}
	p := len(r.tables)
	r.tables = append(r.tables, t)
	r.Settings = append(r.Settings, settings)
	if settings.Hash() != r.Settings[0].Hash() {
		if numberOf(t.Checkpoint) != numberOf(r.tables[0].Checkpoint) {
			return errMissed // the settings are changing
		}
		return fmt.Errorf("partition %d was written with different settings than partition 0", p)
	}
	counts, err := recountTally(t, settings)
	if err != nil {
		return fmt.Errorf("partition %d: %w", p, err)
	}
	r.Parts = append(r.Parts, counts)
	return nil
}

// settings returns the settings with which a partition of the table was written. They also say
// which topic the input is.
func (s *Source) settings(checkpoint *model.CheckpointRow) (*counting.Settings, error) {
	settings, err := s.Profiles.ParseSettings(checkpoint.Settings)
	if errors.Is(err, table.ErrProfile) && len(s.Profiles) > 0 {
		return nil, fmt.Errorf("%w (configured lifecycle: %s)", err, counting.LifecycleChanges(s.Profiles[0].Lifecycle(), checkpoint))
	}
	if err != nil {
		return nil, err
	}
	s.Topics.Events = cmp.Or(settings.EventsTopic, s.Topics.Events)
	return settings, nil
}

// numberOf returns the number of the settings in a checkpoint row; 0 if it has none.
func numberOf(checkpoint *model.CheckpointRow) int64 {
	entries, _ := checkpoint.NumberedSettings() // a replay reports the error
	if len(entries) == 0 {
		return 0
	}
	return entries[len(entries)-1].Number
}

// closedSince returns the total with only the deliveries that have closed at or after since, as
// a response counts them. With 0 it counts all that are not evicted.
func (r *Recounted) closedSince(since int64) Counts {
	if since == 0 {
		return r.Total()
	}
	total := Counts{}
	for p, part := range r.Parts {
		var buckets closings.Index
		for scope := range part {
			buckets.Set(int32(p), scope, part.row(scope).Counts)
		}
		s := r.Settings[p]
		layout := closings.NewLayout(s.Lifecycle, s.Lateness, s.TerminalSkew)
		for scope := range part {
			if !closings.Reserved(scope) {
				total.AddRow(scope, buckets.Narrow(layout, part.row(scope), since).Counts)
			}
		}
	}
	return total
}

func (c Counts) row(scope string) model.ScopeCounts {
	row := model.ScopeCounts{Scope: scope}
	for status, n := range c[scope] {
		row.Counts = append(row.Counts, model.StatusCount{Status: status, Live: n.Live, Closed: n.Closed})
	}
	return row
}
