package reread

import (
	"context"
	"maps"
	"slices"

	"deliverystat/processors/kafka"
)

// The table knows nothing of a record that the earlier profile has ignored. If retention or compaction has removed such
// a record, all that remains is an offset which neither the topic nor the input has.

// maxProbes limits the requests for one partition. Compaction begins with the oldest records, so the first gaps show
// it.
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

// hasLost reports whether one of the suspect offsets of a topic was removed. The others are transaction markers or
// aborted records.
func (r *run) hasLost(ctx context.Context, topic string) (bool, error) {
	const noRecord = 1 // a checksum that makes Replaced report whatever is at an offset
	for partition, offsets := range r.suspectOffsets(topic) {
		log := kafka.Log{Client: r.table.Client, Topic: topic, Partition: partition}
		for _, offset := range offsets {
			occupied, err := log.Replaced(ctx, offset, noRecord)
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
	// The retained records show whether the filter was widened, unless all that were ignored are lost.
	untested := r.lastIgnored[topic] > r.survey.horizon && !stillIgnored
	if !regained && !untested {
		return nil
	}
	return gaps
}

// gaps returns the first and the last offset of the oldest relevant ranges of which nothing is known.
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
