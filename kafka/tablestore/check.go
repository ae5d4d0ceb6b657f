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

// storeCheck validates a store against its changelog.
type storeCheck struct {
	cluster *kafka.Cluster
	log     *kafka.Log
	// emptySince is when the restore of an empty store began; zero for other stores. Such a store has missed no earlier
	// tombstone, however old its rows are.
	emptySince time.Time

	undecided bool // the last row of the store was accepted, although its transaction has no marker yet
}

// usable returns an unusableError if the content of a store must be discarded.
func (s *storeCheck) usable(ctx context.Context, m storeMetadata) error {
	end, err := s.cluster.Offset(ctx, s.log.Topic, s.log.Partition, sarama.OffsetNewest)
	if err != nil {
		return err
	}
	if err := s.checkLastRow(ctx, m, end); err != nil {
		return err
	}
	return s.checkAge(ctx, m, end)
}

// checkLastRow refuses a store whose last row the changelog lacks. A power loss of the brokers or an unclean leader
// election may have truncated it. Kafka can also abort a row after it has acknowledged the commit, if the brokers lose
// the marker: see package hanging. A writer that kept the store would never write that row again. No event is lost by
// the abort, because the restored table has the older position.
func (s *storeCheck) checkLastRow(ctx context.Context, m storeMetadata, end int64) error {
	if m.Offset >= end {
		why := fmt.Sprintf("its offset %d is beyond the end offset %d of the changelog", m.Offset, end)
		return lostRecordError{&unusableError{why}}
	}
	state, err := s.log.Verify(ctx, m.Offset, m.Sum)
	if err != nil {
		return err
	}
	switch state {
	case kafka.RecordReplaced:
		why := fmt.Sprintf("the changelog has a different record at its offset %d: the brokers lost records", m.Offset)
		return lostRecordError{&unusableError{why}}
	case kafka.RecordAborted:
		return &unusableError{fmt.Sprintf("the brokers have aborted the transaction of its offset %d after its commit", m.Offset)}
	default:
		s.undecided = state == kafka.RecordUndecided
		return nil
	}
}

// checkAge refuses a store that is older than half the tombstone retention. It may have missed tombstones, so evicted
// rows would return.
func (s *storeCheck) checkAge(ctx context.Context, m storeMetadata, end int64) error {
	retention, reported, err := tombstoneRetention(s.cluster, s.log.Topic)
	if err != nil || retention == forever {
		return err
	}
	// The wall clock may be set back, and the monotonic one does not count a machine's sleep.
	if max(time.Since(s.emptySince.Round(0)).Abs(), time.Since(s.emptySince)) < retention/2 {
		return nil
	}
	if old, err := isOld(ctx, s.cluster, s.log, m, end, retention/2); err != nil || !old {
		return err
	}
	// That matters only if other records follow.
	next, err := s.log.VisibleEnd(ctx, m.Offset+1, end)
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
