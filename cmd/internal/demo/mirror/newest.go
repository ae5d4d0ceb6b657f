package mirror

import (
	"context"
	"errors"
	"sort"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// future returns the time from which a timestamp must be wrong. It allows for a producer's clock.
func future() time.Time { return time.Now().Add(time.Hour) }

// newestBefore returns the newest timestamp in [start, end), but at least known. A replay appends records with old
// timestamps, which must not hide the newer records before them.
//
// The broker's time index also has transaction markers, which have the broker's time even in a backfill. So the index
// only says where to look, and the records there tell the time.
func (t *topicCopy) newestBefore(ctx context.Context, log *kafka.Log, start, end int64, known time.Time) (time.Time, error) {
	s := &timeSearch{topic: t, log: log, start: start, end: end, newest: known}
	inIndex := func(than int64) bool { return s.findNewer(ctx, than) }
	if !inIndex(s.newestMilli()) || inIndex(future().UnixMilli()) { // a timestamp from the future makes the index useless
		return known, s.err
	}
	s.bisect(inIndex)
	s.readAroundHit(ctx)

	// That hit may be a marker of a replay. The second search then reads the records at each of its hits.
	inRecords := func(than int64) bool {
		if s.newestMilli() <= than && inIndex(than) {
			s.readAroundHit(ctx)
		}
		return s.newestMilli() > than
	}
	if inRecords(s.newestMilli()) {
		s.bisect(inRecords)
	}
	return s.newest, s.err
}

// timeSearch looks for the newest timestamp in [start, end) of a partition. After an error, it finds nothing more.
type timeSearch struct {
	topic      *topicCopy
	log        *kafka.Log
	start, end int64

	hit    int64     // the offset that findNewer has found last
	newest time.Time // of the records that were read
	err    error
}

func (s *timeSearch) newestMilli() int64 { return max(0, s.newest.UnixMilli()) }

// bisect calls hasNewer with times that close in on the last one for which it holds.
func (s *timeSearch) bisect(hasNewer func(than int64) bool) {
	from := s.newestMilli()
	_ = sort.Search(int(future().UnixMilli()-from), func(i int) bool { return !hasNewer(from + int64(i)) })
}

// findNewer reports whether the index has a record or a marker after a time in Unix milliseconds.
func (s *timeSearch) findNewer(ctx context.Context, than int64) bool {
	first := int64(-1)
	if s.err == nil {
		first, _, s.err = s.log.OffsetAt(ctx, than+1, sarama.ReadCommitted)
	}
	if s.err != nil || first < 0 || first >= s.end {
		return false
	}
	s.hit = first
	return true
}

func (s *timeSearch) readAroundHit(ctx context.Context) {
	if s.err != nil {
		return
	}
	from, to := max(s.start, s.hit+1-firstChunkOffsets), min(s.end, s.hit+firstChunkOffsets)
	switch c, err := s.topic.read(ctx, s.log.Partition, from, to); {
	case errors.Is(err, sarama.ErrOffsetOutOfRange): // retention has just deleted those records
	case err != nil:
		s.err = err
	case c.newest.After(s.newest):
		s.newest = c.newest
	}
}
