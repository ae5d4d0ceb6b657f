package freshness

import (
	"time"

	"deliverystat/codecs"
)

// settleRetry is how long a look-up that failed is not repeated.
const settleRetry = 10 * time.Second

// partitionOffset is an offset of one partition.
type partitionOffset struct {
	partition int32
	offset    int64
}

// rangeQuery asks whether [from, end) of a partition holds a committed record.
type rangeQuery struct {
	partition int32
	from, end int64
}

// gapFinder decides which ranges of the log are worth a query: those between the
// end and a position that has not moved since the probe before. A moving
// position needs none, for it will pass the ends of older probes by itself. It
// is used by one goroutine.
type gapFinder struct {
	positions map[partitionOffset]struct{}  // where the positions were at the last probe
	unread    map[partitionOffset]struct{}  // a committed record is known to follow
	retryAt   map[partitionOffset]time.Time // of look-ups that failed
}

// queries returns what to look up now, and remembers the positions.
func (s *gapFinder) queries(e *endHistory, positions []codecs.Position, now time.Time) []rangeQuery {
	var out []rangeQuery
	stood := map[partitionOffset]struct{}{}
	unread := map[partitionOffset]struct{}{}
	retryAt := map[partitionOffset]time.Time{}
	asked := map[partitionOffset]struct{}{}
	for _, p := range positions {
		if p.TopicID != e.topicID {
			continue
		}
		for i, next := range p.Next[:min(len(p.Next), len(e.gaps))] {
			if next < 0 {
				continue
			}
			stood[partitionOffset{int32(i), next}] = struct{}{}
			from := partitionOffset{int32(i), e.skipGaps(i, next)}
			// What is known of this spot stays known while a position needs it.
			if _, ok := s.unread[from]; ok {
				unread[from] = struct{}{}
			}
			if at, ok := s.retryAt[from]; ok {
				retryAt[from] = at
			}
			end := e.newest().Stable[i]
			_, still := s.positions[partitionOffset{int32(i), next}]
			_, known := unread[from]
			_, twice := asked[from]
			if !still || known || twice || from.offset >= end || now.Before(retryAt[from]) {
				continue
			}
			asked[from] = struct{}{}
			out = append(out, rangeQuery{int32(i), from.offset, end})
		}
	}
	s.positions, s.unread, s.retryAt = stood, unread, retryAt
	return out
}

// answered notes that the committed records of q end at visible.
func (s *gapFinder) answered(q rangeQuery, visible int64) {
	if visible > q.from {
		s.unread[partitionOffset{q.partition, q.from}] = struct{}{}
	}
}

// failed notes that q has no answer.
func (s *gapFinder) failed(q rangeQuery, now time.Time) {
	s.retryAt[partitionOffset{q.partition, q.from}] = now.Add(settleRetry)
}
