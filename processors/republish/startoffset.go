package republish

import (
	"deliverystat/kafka/exactlyonce"
	"deliverystat/processors/monitor"
)

// sourceStart compares the start of a source partition with what was consumed before. A source has no
// table, so it always begins at the runtime's proposal.
type sourceStart struct {
	consumed    int64 // the offset up to which it was consumed
	lost        int64 // offsets that retention has deleted unread
	rewoundFrom int64 // see exactlyonce.Input.Goal
	replaced    bool  // the log is not the one that was consumed
	continues   bool  // it begins exactly where it had stopped, or for the first time
}

// needsSourceCheckpoints reports whether the committed offset may differ from how far a source was
// consumed: it was reset or has expired, or a rewind was overtaken by retention.
func needsSourceCheckpoints(in exactlyonce.Input) bool { return !in.Ours || in.Committed < in.LogStart }

// chooseSourceStart needs the source checkpoints only if needsSourceCheckpoints is true.
func chooseSourceStart(stored monitor.SourceCheckpoints, partition int32, in exactlyonce.Input) sourceStart {
	s := sourceStart{consumed: in.Committed, replaced: in.Replaced || in.Committed > in.LogEnd, lost: in.Lost, rewoundFrom: in.Goal}
	first := false // nothing of the partition was consumed before
	switch last, formerTopic := stored.LastRead(&in, partition); {
	case !needsSourceCheckpoints(in):
	case in.Ours: // the deleted records may have been counted before the rewind
		s.consumed = max(s.consumed, min(last, in.LogStart))
	case last < 0:
		s.consumed, s.replaced, first = in.LogStart, formerTopic, true
	default:
		s.consumed, s.replaced, first = last, formerTopic, last == 0
	}
	if s.replaced {
		s.rewoundFrom = 0
		return s
	}
	if in.Start < s.consumed {
		s.rewoundFrom = s.consumed
	}
	s.lost = max(s.lost, in.LogStart-s.consumed)
	s.continues = in.Start == s.consumed && (in.Ours && in.Start == in.Committed || first && in.Committed < 0)
	return s
}
