package tablestore

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// check returns a function that validates a store. A power loss of the brokers or an unclean leader election
// may have truncated rows that it has. If it is older than half the tombstone retention, it may have missed
// tombstones, and evicted rows would return. A store that is being restored since emptySince (zero for
// others) has missed no earlier tombstone, however old its rows are.
func check(ctx context.Context, c *kafka.Cluster, topic string, partition int32, emptySince time.Time) func(storeMetadata) error {
	return func(m storeMetadata) error {
		end, err := c.Offset(ctx, topic, partition, sarama.OffsetNewest)
		if err != nil {
			return err
		}
		if m.Offset >= end {
			why := fmt.Sprintf("its offset %d is beyond the end offset %d of the changelog", m.Offset, end)
			return lostRecordError{&unusableError{why}}
		}
		l := &kafka.Log{Client: c, Topic: topic, Partition: partition}
		replaced, err := l.Replaced(ctx, m.Offset, m.Sum)
		if err != nil {
			return err
		}
		if replaced {
			why := fmt.Sprintf("the changelog has a different record at its offset %d: the brokers lost records", m.Offset)
			return lostRecordError{&unusableError{why}}
		}
		if err := checkCommitted(ctx, l, m); err != nil {
			return err
		}
		retention, reported, err := tombstoneRetention(c, topic)
		if err != nil || retention == forever {
			return err
		}
		// The wall clock may be set back, and the monotonic one does not count a machine's sleep.
		if max(time.Since(emptySince.Round(0)).Abs(), time.Since(emptySince)) < retention/2 {
			return nil
		}
		if old, err := isOld(ctx, c, l, m, end, retention/2); err != nil || !old {
			return err
		}
		// That matters only if other records follow.
		next, err := l.VisibleEnd(ctx, m.Offset+1, end)
		if err != nil {
			return err
		}
		if next > m.Offset+1 {
			why := fmt.Sprintf("its offset %d is older than half the tombstone retention of %v", m.Offset, retention)
			if !reported {
				why += ", which is assumed because the cluster does not report delete.retention.ms"
			}
			return &unusableError{why}
		}
		return nil
	}
}

// checkCommitted refuses a store whose last rows Kafka has aborted after it had acknowledged their commit. That happens
// if the brokers lose the commit's marker (KAFKA-20734), and the producer's next marker is an abort. A writer that kept
// the store would never write those rows again. No event is lost, because the restored table has the older position.
func checkCommitted(ctx context.Context, l *kafka.Log, m storeMetadata) error {
	aborted, err := l.Aborted(ctx, m.Offset)
	if err != nil || !aborted {
		return err
	}
	return &unusableError{fmt.Sprintf("the brokers have aborted the transaction of its offset %d after its commit", m.Offset)}
}

// isOld reports whether a store is older than maxAge, either by the local clock, since it read its last
// record, or by the log's timestamps. Neither suffices alone: the local clock may have been set, as after
// a boot without a network, and the log may have been idle.
func isOld(ctx context.Context, c *kafka.Cluster, l *kafka.Log, m storeMetadata, end int64, maxAge time.Duration) (bool, error) {
	if m.Read == 0 || time.Since(time.Unix(m.Read, 0)).Abs() > maxAge {
		return true, nil
	}
	last, err := l.LastWrite(ctx, end)
	if err != nil || last.IsZero() {
		return false, err
	}
	first, err := c.Offset(ctx, l.Topic, l.Partition, last.Add(-maxAge).UnixMilli())
	if err != nil {
		return false, fmt.Errorf("fetching the offset of %s/%d by timestamp: %w", l.Topic, l.Partition, err)
	}
	return first < 0 || first > m.Offset, nil
}

const (
	forever = time.Duration(math.MaxInt64)
	// assumedRetention is far below Kafka's default of a day: too short a guess only costs a
	// restore, while too long a one brings deleted rows back.
	assumedRetention = time.Hour
)

// tombstoneRetention returns delete.retention.ms of a table topic, or assumedRetention if the
// cluster does not report it. Redpanda reports -1 for tombstones that it never removes.
func tombstoneRetention(c *kafka.Cluster, topic string) (retention time.Duration, reported bool, err error) {
	value, err := TopicSetting(c, topic, "delete.retention.ms")
	if err != nil {
		return 0, false, err
	}
	switch ms, malformed := strconv.ParseInt(strings.TrimSpace(value), 10, 64); {
	case malformed != nil:
		return assumedRetention, false, nil //nolint:nilerr // topics check accepts it too
	case ms < 0 || ms > forever.Milliseconds():
		return forever, true, nil
	default:
		return time.Duration(ms) * time.Millisecond, true, nil
	}
}

// TopicSetting returns a setting of a table topic, or "" if the cluster hides it. Managed Kafka
// services omit settings, report null, or reject the request.
func TopicSetting(c *kafka.Cluster, topic, name string) (string, error) {
	admin, err := c.Admin()
	if err != nil {
		return "", err
	}
	entries, err := admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic}) //nolint:staticcheck // one resource is all that is asked for
	if err != nil && !kafka.Unsupported(err) && !kafka.Forbidden(err) {
		return "", fmt.Errorf("describing the configuration of topic %s: %w", topic, err)
	}
	for _, e := range entries {
		if e.Name == name {
			return e.Value, nil
		}
	}
	return "", nil
}
