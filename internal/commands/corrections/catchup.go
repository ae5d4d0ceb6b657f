package corrections

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/processors/audit"
	"deliverystat/processors/kafka"
)

const (
	pollInterval = 100 * time.Millisecond
	// stallTimeout exceeds the default session timeout, after which a dead replica's partitions move.
	stallTimeout = time.Minute
)

// CatchUp advances until the table reflects everything that the sources and the input hold now.
func (t *Table) CatchUp(ctx context.Context, visit Visitor) error {
	sources, err := t.sources(ctx)
	if err != nil {
		return err
	}
	for _, source := range sources {
		switch err := t.awaitSource(ctx, source); {
		case errors.Is(err, sarama.ErrTopicAuthorizationFailed), errors.Is(err, sarama.ErrGroupAuthorizationFailed):
			return exit.With(exit.Usage, fmt.Errorf("%w; deliverystat topics acls --roles=corrections --sources=%s prints the ACLs", err, source))
		case errors.As(err, new(*kafka.TopicError)):
			if note := "source " + source + " does not exist"; !slices.Contains(t.Notes, note) {
				t.Notes = append(t.Notes, note)
			}
		case err != nil:
			return err
		}
	}
	ends, err := t.ends(ctx, t.Topics.Events)
	if err != nil {
		return err
	}
	if err := t.awaitRows(ctx, ends, visit); err != nil {
		return err
	}
	return t.checkKeys()
}

// AwaitCounted advances until the table and the published counts reflect a position.
func (t *Table) AwaitCounted(ctx context.Context, at codecs.Position, visit Visitor) error {
	if err := t.awaitRows(ctx, at.Next, visit); err != nil {
		return err
	}
	return t.await(ctx, t.Topics.CountsGroup, at.Next, func() ([]int64, error) {
		counted, err := t.audit().CountedPartitions(ctx)
		offsets := make([]int64, len(at.Next))
		for _, c := range counted {
			if c.TopicID == t.topicID && int(c.Partition) < len(offsets) {
				offsets[c.Partition] = c.Position
			}
		}
		return offsets, err
	})
}

func (t *Table) awaitRows(ctx context.Context, target []int64, visit Visitor) error {
	return t.await(ctx, t.Topics.DeliveryGroup, target, func() ([]int64, error) {
		err := t.Advance(ctx, visit)
		return t.Position().Next, err
	})
}

// sources returns the configured sources, and those that the processors report.
func (t *Table) sources(ctx context.Context) ([]string, error) {
	counted, err := t.audit().CountedPartitions(ctx)
	names := slices.Clone(t.Sources)
	for _, c := range counted {
		names = slices.AppendSeq(names, strings.FieldsFuncSeq(c.Sources, func(r rune) bool { return r == ',' }))
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

func (d *Deployment) audit() *audit.Source {
	return &audit.Source{Client: d.Client, Topics: d.Topics, Profiles: d.Profiles}
}

func (t *Table) awaitSource(ctx context.Context, topic string) error {
	ends, err := t.ends(ctx, topic)
	if err != nil {
		return err
	}
	partitions := make([]int32, len(ends))
	for p := range partitions {
		partitions[p] = int32(p)
	}
	return t.await(ctx, t.Topics.NormalizeGroup(topic), ends, func() ([]int64, error) { return t.audit().CommittedOffsets(topic, partitions) })
}

// ends returns the offset after the last committed record of each partition, -1 if there is none.
func (t *Table) ends(ctx context.Context, topic string) ([]int64, error) {
	identity, err := kafka.DescribeTopic(t.Client, topic)
	if err != nil {
		return nil, err
	}
	ends := make([]int64, identity.Partitions)
	for p := range ends {
		// The commit marker of republished events may follow that of their source's offset.
		log := kafka.Log{Client: t.Client, Topic: topic, Partition: int32(p), AwaitOpen: true}
		start, end, err := log.VisibleBounds(ctx, 0)
		if err != nil {
			return nil, err
		}
		if ends[p] = end; end <= start {
			ends[p] = -1
		}
	}
	return ends, nil
}

// await polls the offsets of a consumer group until they reach the target, as long as they advance.
func (t *Table) await(ctx context.Context, group string, target []int64, poll func() ([]int64, error)) error {
	for lag, since := int64(-1), time.Now(); ; {
		offsets, err := poll()
		if err != nil {
			return err
		}
		var remaining int64
		for p, end := range target {
			remaining += max(0, end-offsets[p])
		}
		switch {
		case remaining == 0:
			return nil
		case remaining != lag:
			lag, since = remaining, time.Now()
		case time.Since(since) > stallTimeout:
			return exit.With(exit.Unreachable, fmt.Errorf(
				"consumer group %s has been %d records behind for %v: check that deliverystat serve is running and ready", group, lag, stallTimeout))
		}
		t.Progress.Show("waiting for consumer group %s: %d records behind", group, remaining)
		if err := kafka.Pause(ctx, pollInterval); err != nil {
			return fmt.Errorf("waiting for consumer group %s, which is %d records behind: %w", group, lag, err)
		}
	}
}
