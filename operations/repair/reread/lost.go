package reread

import (
	"context"
	"maps"
	"slices"

	"deliverystat/kafka"
)

// The table knows nothing of a record that the earlier profile has ignored. If retention or compaction has removed such
// a record, the only trace is a gap: an offset for which the topic has no record, and the input has no event.

// maxProbes limits the requests for one partition. Compaction begins with the oldest records, so the first gaps are
// enough to reveal compaction.
const maxProbes = 64

// findIncomplete reports the topics that have lost records which the new profile might count.
func (r *run) findIncomplete(ctx context.Context) error {
	if !r.scope.changed() {
		return nil
	}
	for _, topic := range slices.Sorted(maps.Keys(r.changes)) {
		lost, err := r.hasLost(ctx, topic)
		if err != nil {
			return err
		}
		if lost {
			r.report.Incomplete = append(r.report.Incomplete, topic)
		}
	}
	return nil
}

// hasLost reports whether a record at one of the suspect offsets of a topic was removed. A suspect offset that the log
// still has holds a transaction marker or an aborted record, which is no loss.
func (r *run) hasLost(ctx context.Context, topic string) (bool, error) {
	const anyRecord = 1 // a checksum that makes Replaced report whatever is at an offset
	for partition, offsets := range r.suspectOffsets(topic) {
		log := kafka.Log{Client: r.table.Client, Topic: topic, Partition: partition}
		for _, offset := range offsets {
			occupied, err := log.Replaced(ctx, offset, anyRecord)
			if err != nil || !occupied {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// suspectOffsets returns some offsets of each partition that may have had a record which only the new profile would
// count.
func (r *run) suspectOffsets(topic string) map[int32][]int64 {
	if topic == r.accounts.input && len(r.Decoders) > 0 {
		return nil
	}
	gaps := map[int32][]int64{}
	var regained, stillIgnored bool
	for at, log := range r.scope.logs {
		if at.topic == topic {
			gaps[at.partition] = log.gaps()
			regained = regained || log.anyWithout(log.firstRelevant(), hasEvent, wasTaken)
			stillIgnored = stillIgnored || log.anyWithout(0, isIgnored, wasTaken)
		}
	}
	// Lost records matter only if the new profile accepts more than the earlier profile did. A retained record that was
	// ignored and now has an event (regained) proves that. If recent records were ignored, but none of them is
	// retained, the question stays open (untested).
	untested := r.lastIgnored[topic] > r.survey.recentFrom && !stillIgnored
	if !regained && !untested {
		return nil
	}
	return gaps
}

// gaps returns the first and the last offset of each gap, oldest first. Gaps that are too old to concern a live
// delivery are left out.
func (l *readLog) gaps() (offsets []int64) {
	next := l.firstRelevant()
	addUpTo := func(end int64) {
		if next < end {
			offsets = append(offsets, next, end-1)
		}
	}
	for _, block := range slices.Sorted(maps.Keys(l.marks)) {
		for offset := max(next, 64*block); offset < min(l.end, 64*(block+1)); offset++ {
			if l.has(offset, isRetained, wasTaken) {
				addUpTo(offset)
				next = offset + 1
			}
		}
		if len(offsets) >= maxProbes {
			return slices.Compact(offsets[:maxProbes])
		}
	}
	addUpTo(l.end)
	return slices.Compact(offsets)
}
