package processors

import (
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// These pure functions decide where each stage begins to read a partition. They get the runtime's
// proposal, which is the group's committed offset if the log still has it.

// startReason says why reading begins where it does.
type startReason uint8

const (
	startResumed        startReason = iota // at the checkpoint row, or where an operator has reset the offset
	startTableEmpty                        // there is no checkpoint row
	startTopicRecreated                    // the topic has another ID
	startLogReplaced                       // the log no longer continues what was read
)

// inputStart is where latest-delivery begins.
type inputStart struct {
	reason   startReason
	offset   int64
	position int64 // as in model.CheckpointRow: it never goes back within one topic
	lost     int64 // offsets that retention has deleted unread

	// If the table was lost, count-per-status ignores tallies up to this position, because it has newer
	// counts. Those may include events that the input has lost, so a full tally follows. 0 if unknown.
	fullTallyAt int64
}

// chooseInputStart prefers the checkpoint row, which may be nil, unless an operator has reset the
// committed offset. Both are written in one transaction, but to different logs: brokers that lose
// power can lose the end of one of them.
func chooseInputStart(row *model.CheckpointRow, in exactlyonce.Input) inputStart {
	switch {
	case row == nil && in.Committed > in.LogStart:
		return inputStart{reason: startTableEmpty, offset: in.LogStart, position: in.LogStart, fullTallyAt: in.Committed}
	case row == nil:
		return inputStart{reason: startTableEmpty, offset: in.LogStart, position: in.LogStart}
	case row.TopicID != in.TopicID:
		return inputStart{reason: startTopicRecreated, offset: in.LogStart, position: in.LogStart}
	}
	if !in.Replaced && (in.Committed < 0 || in.Ours) { // below 0: the offsets of the group have expired
		in.StartAt(row.Next)
	}
	start := inputStart{reason: startLogReplaced, offset: in.Start, position: max(row.Position, in.Start), lost: in.Lost}
	if !in.Replaced && row.Next <= in.LogEnd {
		start.reason, start.lost = startResumed, max(in.Lost, in.LogStart-row.Position)
	}
	return start
}

// truncation is what latest-delivery knows of an input partition that has lost counted records. The position keeps its
// value, because tallies, responses and claims are ordered by it. So new records may have offsets below the position.
type truncation struct {
	happened  bool
	processed int64 // the records from this offset on are new; the position, if nothing was lost
}

// findTruncation returns the truncation at the start of an assignment. row may be nil.
func findTruncation(row *model.CheckpointRow, in exactlyonce.Input, reason startReason) truncation {
	if reason == startTableEmpty || reason == startTopicRecreated {
		return truncation{}
	}
	processed := row.Position
	if row.Excess > 0 {
		processed = row.Processed
	}
	// A stored row may have no excess, so that its truncation shows only in a position beyond the log.
	happened := reason == startLogReplaced || row.Excess > 0 || row.Position > in.LogEnd
	return truncation{happened, min(processed, in.LogEnd)}
}

// chooseTallyStart returns where count-per-status begins. It ignores the committed offset, because the
// parts of an unfinished tally are between that and the checkpoint row, which may be nil.
func chooseTallyStart(row *model.CountsCheckpointRow, in exactlyonce.Input) (offset int64, reason startReason) {
	switch {
	case row == nil:
		return in.LogStart, startTableEmpty
	case row.TopicID != in.TopicID:
		return in.LogStart, startTopicRecreated
	case in.Replaced || row.Next < in.LogStart || row.Next > in.LogEnd:
		return in.LogStart, startLogReplaced
	}
	return row.Next, startResumed
}
