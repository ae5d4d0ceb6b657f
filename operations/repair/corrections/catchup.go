package corrections

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"deliverystat/kafka"
	"deliverystat/kafka/sourceprogress"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/table"
)

// CatchUp advances until the table reflects everything that the sources and the input hold now.
func (t *Table) CatchUp(ctx context.Context, visit Visitor) error {
	counted, err := table.CountedPartitions(ctx, t.Client, &t.Topics)
	if err != nil {
		return err
	}
	for _, source := range table.SourceNames(t.Sources, counted) {
		switch err := t.AwaitSource(ctx, source); {
		case kafka.Forbidden(err):
			return exit.With(exit.Usage, fmt.Errorf("%w; deliverystat topics acls --roles=corrections --sources=%s prints the ACLs", err, source))
		case errors.As(err, new(*kafka.TopicError)):
			if note := "source " + source + " does not exist"; !slices.Contains(t.Notes, note) {
				t.Notes = append(t.Notes, note)
			}
		case err != nil:
			return err
		}
	}
	// The commit marker of republished events may follow that of their source's offset.
	if err := t.awaitInput(ctx, visit); err != nil {
		return err
	}
	if slices.ContainsFunc(t.checkpoints, func(c *model.CheckpointRow) bool { return c != nil && c.Forwarded > 0 }) {
		if err := t.awaitInput(ctx, visit); err != nil { // for the copies of the events that were forwarded meanwhile
			return err
		}
	}
	return t.checkKeys()
}

// awaitInput advances until the table has consumed the records that the input holds now.
func (t *Table) awaitInput(ctx context.Context, visit Visitor) error {
	_, input, err := t.StableRanges(ctx, t.Topics.Events)
	if err != nil {
		return err
	}
	return t.awaitRows(ctx, input, visit)
}

// AwaitCounted advances until the table and the published counts reflect a position.
func (t *Table) AwaitCounted(ctx context.Context, at model.Position, visit Visitor) error {
	target := make([]sourceprogress.Range, len(at.Next))
	for p, next := range at.Next {
		target[p].End = next
	}
	if err := t.awaitRows(ctx, target, visit); err != nil {
		return err
	}
	return t.awaitCounts(ctx, t.Topics.CountsGroup, target)
}

func (t *Table) awaitRows(ctx context.Context, target []sourceprogress.Range, visit Visitor) error {
	return t.await(ctx, t.Topics.DeliveryGroup, target, func() ([]int64, error) {
		err := t.Advance(ctx, visit)
		next := t.Position().Next
		for p, c := range t.checkpoints {
			if c != nil && c.TopicID == t.topicID {
				next[p] = c.Counted()
			}
		}
		return next, err
	})
}

// StableRanges returns the offsets that a topic holds now, once its open transactions have ended.
func (t *Table) StableRanges(ctx context.Context, topic string) (kafka.TopicIdentity, []sourceprogress.Range, error) {
	reader := sourceprogress.Reader{Client: t.Client, Topic: topic, StaleAfter: t.StaleAfter}
	identity, ranges, err := reader.StableRanges(ctx, func(open sourceprogress.Transaction) {
		t.Progress.Show("waiting because %s", open)
	})
	if errors.As(err, new(*sourceprogress.BlockedError)) {
		err = exit.With(exit.Unreachable, err)
	}
	return identity, ranges, err
}

// AwaitSource waits until everything that a source holds now is republished to the input.
func (t *Table) AwaitSource(ctx context.Context, topic string) error {
	source := sourceprogress.Reader{Client: t.Client, Topic: topic, Group: t.Topics.NormalizeGroup(topic)}
	identity, ranges, err := t.StableRanges(ctx, topic)
	if err != nil {
		return err
	}
	return t.await(ctx, source.Group, ranges, func() ([]int64, error) {
		offsets, err := source.Committed(identity)
		if err != nil {
			return nil, fmt.Errorf("fetching the offsets of %s: %w", source.Group, err)
		}
		return offsets, nil
	})
}

// await polls the offsets of a consumer group until they reach the target, as long as they advance.
func (t *Table) await(ctx context.Context, group string, target []sourceprogress.Range, poll func() ([]int64, error)) error {
	wait := sourceprogress.Wait{Timeout: sourceprogress.StallTimeout, WhileAdvancing: true}
	lag, err := wait.Until(ctx, func() (int64, error) {
		offsets, err := poll()
		if err != nil {
			return 0, err
		}
		lag := sourceprogress.Lag(target, offsets)
		if lag > 0 {
			t.Progress.Show("waiting for consumer group %s: %d records behind", group, lag)
		}
		return lag, nil
	})
	if lag == 0 {
		return err
	}
	if err != nil {
		return fmt.Errorf("waiting for consumer group %s, which is %d records behind: %w", group, lag, err)
	}
	return exit.With(exit.Unreachable, fmt.Errorf(
		"consumer group %s has been %d records behind for %v: check that deliverystat serve is running and ready", group, lag, wait.Timeout))
}

// AwaitProcessed waits until the published counts reflect a range of each partition of the input. Unlike
// [Table.AwaitCounted], it reads no rows.
func (t *Table) AwaitProcessed(ctx context.Context, target []sourceprogress.Range) error {
	return t.awaitCounts(ctx, t.Topics.DeliveryGroup, target)
}

// awaitCounts waits until the published counts reach a target, and blames group if they do not.
func (t *Table) awaitCounts(ctx context.Context, group string, target []sourceprogress.Range) error {
	return t.await(ctx, group, target, func() ([]int64, error) {
		counted, err := table.CountedPartitions(ctx, t.Client, &t.Topics)
		return table.CountedOffsets(counted, t.topicID, len(target)), err
	})
}
