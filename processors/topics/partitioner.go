package topics

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/kafka"
)

// Bounds of a sample: enough keys to recognize a hash, in little time.
const (
	sampleRecords = 1000 // of each partition
	sampleTime    = 10 * time.Second
	minKeys       = 3 // fewer may be isolated mistakes
)

// Placement counts the sampled keys that are in the partition where a hash puts them.
type Placement struct {
	Keys  int
	Right map[kafka.Hasher]int
}

// Place counts, for each hash, the keys that were found in the partition it predicts.
func Place(keys map[string]int32, partitions int32) Placement {
	p := Placement{Keys: len(keys), Right: map[kafka.Hasher]int{}}
	for key, partition := range keys {
		for _, h := range kafka.Hashers() {
			if h.Partition([]byte(key), partitions) == partition {
				p.Right[h]++
			}
		}
	}
	return p
}

// Contradicts reports whether hasher misplaces most keys. better is a hash that places at least 90%
// of them correctly, or "".
func (p Placement) Contradicts(hasher kafka.Hasher) (contradicts bool, better kafka.Hasher) {
	if p.Keys < minKeys || 2*p.Right[hasher] >= p.Keys {
		return false, ""
	}
	for _, h := range kafka.Hashers() {
		if 10*p.Right[h] >= 9*p.Keys {
			return true, h
		}
	}
	return true, ""
}

// Sample describes the records at the beginning of each partition of a topic.
type Sample struct {
	Keys    map[string]int32 // the partition of each key
	Records int              // with a key
	Foreign int              // those of Records whose key is not their delivery ID
}

// TakeSample reads committed records from the beginning of each partition, for a limited time.
// foreign reports whether a record's key differs from its delivery ID; it is called concurrently, also for
// the records without a key.
func TakeSample(ctx context.Context, client sarama.Client, topic string, partitions int32, foreign func(*kafka.Record) bool) (Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, sampleTime)
	defer cancel()
	sample := Sample{Keys: map[string]int32{}}
	var mu sync.Mutex
	add := func(r *kafka.Record) {
		isForeign := foreign(r)
		if r.Key == nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		sample.Keys[string(r.Key)] = max(sample.Keys[string(r.Key)], r.Partition) // so that the order of the reads does not matter
		if sample.Records++; isForeign {
			sample.Foreign++
		}
	}
	var group errgroup.Group
	for p := range partitions {
		group.Go(func() error { return samplePartition(ctx, client, topic, p, add) })
	}
	if err := group.Wait(); err != nil {
		return Sample{}, fmt.Errorf("sampling keys of %s: %w", topic, err)
	}
	return sample, nil
}

// samplePartition passes the first records to add.
func samplePartition(ctx context.Context, client sarama.Client, topic string, partition int32, add func(*kafka.Record)) error {
	log := kafka.Log{Client: client, Topic: topic, Partition: partition}
	start, end, err := log.Bounds()
	if err != nil {
		return err
	}
	// Read only up to the last visible record: transaction markers and compacted offsets never
	// arrive.
	visible, err := log.VisibleEnd(ctx, start, min(end, start+sampleRecords))
	if errors.As(err, new(*kafka.EmptyFetchError)) {
		return nil // a quota may outlast every attempt, and the processors check each key anyway
	}
	if err != nil || visible == start {
		return err
	}
	for r, err := range kafka.Records(ctx, client, topic, partition, start, visible) {
		if ctx.Err() != nil {
			break // return the partial sample
		}
		if err != nil {
			return err
		}
		add(r)
	}
	return nil
}
