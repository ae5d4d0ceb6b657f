package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
)

// A response without a batch says nothing about the requested offset. Brokers send one
// when a read from tiered storage takes too long, and when a quota is used up. So a reader passes
// an offset only with a batch header that covers it or follows it. The one exception is
// compactedLocally.

const (
	// defaultPatience is many times the 11 seconds over which brokers measure a quota by default.
	defaultPatience = 5 * time.Minute
	// Kafka 3.6 and 3.7 cancel a remote read when the wait of the fetch ends, so the wait grows.
	minRefetchWait = 250 * time.Millisecond
	maxRefetchWait = 4 * time.Second
)

// EmptyFetchError means that a broker kept responding without a batch below the end of the log.
// Nothing at or after Offset was read or passed.
type EmptyFetchError struct {
	Topic     string
	Partition int32
	Offset    int64
	Waited    time.Duration
	// Throttled is true if the last response was emptied by a quota of this client.
	Throttled bool
}

func (e *EmptyFetchError) Error() string {
	cause := "tiered storage is probably slow or over its quota: check the broker's remote.fetch.max.wait.ms " +
		"and remote.log.manager.fetch.max.bytes.per.second; if the topic is compacted instead, grant DescribeConfigs on it"
	if e.Throttled {
		cause = "this client is over its quota: check its consumer_byte_rate and request_percentage"
	}
	return fmt.Sprintf("reading %s/%d at offset %d: the broker returned no records for %v, although the log continues; %s",
		e.Topic, e.Partition, e.Offset, e.Waited.Round(100*time.Millisecond), cause)
}

// errThrottled is a fetch response that a client quota has left without partitions.
var errThrottled = errors.New("the fetch was throttled")

// fetchResult is a response that accounts for the offsets from that of the request up to next.
type fetchResult struct {
	*sarama.FetchResponseBlock
	next int64         // the offset of the request only if that is the end of the log
	wait time.Duration // of the request that succeeded
}

// read fetches until the response has a batch, or shows that there is nothing to read at pos.
// If Patience elapses or ctx ends before that, the error is an *EmptyFetchError or wraps one.
func (l *Log) read(ctx context.Context, pos int64, limit int32, wait time.Duration, isolation sarama.IsolationLevel) (fetchResult, error) {
	began, patience := time.Now(), cmp.Or(l.Patience, defaultPatience)
	emptyUpTo := int64(-1) // the end of the log in the previous response, if that was empty
	for repeated := false; ; repeated = true {
		sent := time.Now()
		block, err := l.fetchFromLeader(ctx, pos, limit, wait, isolation)
		throttled := errors.Is(err, errThrottled)
		if err != nil && !throttled {
			return fetchResult{}, err
		}
		if !throttled {
			next, end := batchesEnd(block, pos), readableEnd(block, isolation)
			if next > pos || pos >= end {
				return fetchResult{block, next, wait}, nil
			}
			if emptyUpTo > pos && l.compactedLocally() {
				return fetchResult{block, min(emptyUpTo, end), wait}, nil
			}
			emptyUpTo = end
		}
		err = ctx.Err()
		if repeated {
			err = backoff.Pause(ctx, wait-time.Since(sent)) // a broker may respond at once
		}
		empty := &EmptyFetchError{Topic: l.Topic, Partition: l.Partition, Offset: pos, Waited: time.Since(began), Throttled: throttled}
		if err != nil {
			return fetchResult{}, fmt.Errorf("%w: %w", err, empty)
		}
		if repeated && empty.Waited >= patience {
			return fetchResult{}, empty
		}
		wait = l.longerWait(ctx, wait)
	}
}

// longerWait returns the wait of the fetch after an empty one. A request cannot be cancelled, so
// it has to end before the connection times out, and should not outlast ctx by much.
func (l *Log) longerWait(ctx context.Context, wait time.Duration) time.Duration {
	wait = min(4*wait, maxRefetchWait, l.Client.Config().Net.ReadTimeout/2)
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline))
	}
	return max(wait, minRefetchWait)
}

// readableEnd returns the offset up to which a fetch may return batches.
func readableEnd(block *sarama.FetchResponseBlock, isolation sarama.IsolationLevel) int64 {
	if isolation == sarama.ReadCommitted && block.LastStableOffset >= 0 {
		return block.LastStableOffset
	}
	return block.HighWaterMarkOffset
}

// batchesEnd returns the offset up to which the batch headers of a fetch at pos account for the log.
func batchesEnd(block *sarama.FetchResponseBlock, pos int64) int64 {
	if len(block.RecordsSet) == 0 {
		return max(pos, emptiedBatchesEnd(block))
	}
	for _, set := range block.RecordsSet {
		switch b := set.RecordBatch; {
		case b == nil:
		case b.PartialTrailingRecord: // truncated by the size limit, after emptied batches
			return max(pos, b.FirstOffset)
		default:
			pos = max(pos, b.LastOffset()+1)
		}
	}
	return pos
}

// emptiedBatchesEnd returns the offset after the last batch of a response without records, or -1
// if it has no batch. Compaction keeps the header of a producer's last batch when it removes the
// records. Sarama drops such batches, keeps their end in an unexported field, and cannot return
// the raw response; kmsg would need a second authenticated connection. If a later
// Sarama renames the field, reads fail and nothing is skipped.
func emptiedBatchesEnd(block *sarama.FetchResponseBlock) int64 {
	field := reflect.ValueOf(block).Elem().FieldByName("recordsNextOffset")
	if field.Kind() != reflect.Pointer || !field.Elem().CanInt() {
		return -1
	}
	return field.Elem().Int()
}

// compactedLocally reports whether the broker says that the topic is compacted and has no remote
// tier. On older brokers (KAFKA-17076), compaction can remove the last batches of a log with their
// headers, so no batch will ever prove that they are gone. But a read of a local log returns the
// next batch if there is one, so there an empty response is the proof.
func (l *Log) compactedLocally() bool {
	admin, err := sarama.NewClusterAdminFromClient(l.Client) // not closed: that would close the client
	if err != nil {
		return false
	}
	entries, err := admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: l.Topic}) //nolint:staticcheck // only one resource is needed
	if err != nil {
		return false
	}
	compacted, local := false, false // a service that hides its tiering may still have one
	for _, e := range entries {
		switch e.Name {
		case "cleanup.policy":
			compacted = strings.Contains(e.Value, "compact")
		case "remote.storage.enable", "confluent.tier.enable", "redpanda.remote.read":
			if e.Value == "true" {
				return false
			}
			local = true
		}
	}
	return compacted && local
}
