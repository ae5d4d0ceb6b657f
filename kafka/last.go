package kafka

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"
)

// AllRecords makes Last return every record of a topic.
const AllRecords = math.MaxInt64

// LastOfTopics returns the newest committed records of topics, by partition: about last in total, and at least one from each
// partition that has any. The partitions have equal shares, so that a check also sees the quiet partitions. The larger
// partitions make up for those that have fewer records. Aborted records do not count, but take time to read.
func LastOfTopics(ctx context.Context, client sarama.Client, last int64, topics ...string) ([][]*Record, error) {
	var tails []*tail
	for _, topic := range topics {
		partitions, err := client.Partitions(topic)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", topic, err)
		}
		for _, p := range partitions {
			tails = append(tails, &tail{log: Log{Client: client, Topic: topic, Partition: p}})
		}
	}
	err := forEach(tails, func(t *tail) (err error) {
		t.start, t.end, err = t.log.VisibleBounds(ctx, 0)
		return err
	})
	if err != nil {
		return nil, err
	}
	// Transactions and compaction leave offsets without a record, so a partition can turn out smaller than its share.
	for share := int64(0); share < largestShare(tails, last); {
		share = largestShare(tails, last)
		if err := forEach(tails, func(t *tail) error { return t.extend(ctx, share) }); err != nil {
			return nil, err
		}
	}
	found := make([][]*Record, len(tails))
	for i, t := range tails {
		found[i] = t.records
	}
	return found, nil
}

// tail is the newest committed records of a partition.
type tail struct {
	log        Log
	start, end int64 // the offsets [start, end) have not been read yet
	records    []*Record
}

// extend reads older records until the tail has size records, or the whole partition. size must grow with each call.
func (t *tail) extend(ctx context.Context, size int64) error {
	missing := size - int64(len(t.records))
	older, err := LastRecords(ctx, &t.log, t.start, t.end, missing)
	if err != nil {
		return err
	}
	if int64(len(older)) < missing {
		t.end = t.start
	} else {
		t.end = older[0].Offset
	}
	t.records = slices.Concat(older, t.records)
	return nil
}

// forEach visits all tails concurrently.
func forEach(tails []*tail, visit func(*tail) error) error {
	var group errgroup.Group
	for _, t := range tails {
		group.Go(func() error {
			if err := visit(t); err != nil {
				return fmt.Errorf("reading %s: %w", t.log.Topic, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// largestShare returns how many records each tail may contribute to a total: at least 1, or [AllRecords] if all fit.
// It assumes that each unread offset has a record.
func largestShare(tails []*tail, total int64) int64 {
	sizes := make([]int64, len(tails))
	for i, t := range tails {
		sizes[i] = int64(len(t.records)) + t.end - t.start
	}
	slices.Sort(sizes)
	for i, size := range sizes {
		if share := total / int64(len(sizes)-i); share < size {
			return max(1, share)
		}
		total -= size
	}
	return AllRecords
}
