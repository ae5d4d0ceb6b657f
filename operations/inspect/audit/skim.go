package audit

import (
	"cmp"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
)

// skimmer feeds an explanation without replaying the other deliveries before its first record. A replay costs
// several times as much as decoding, and holds all rows and endings of the partition.
//
// Other deliveries affect the explained one only through stream time. Three of the earlier records determine its
// clock and its record times, so those three are replayed. The eviction watermark and the reach stay too low, and
// [skimmer.exact] says whether that can matter. The settings must not change.
type skimmer struct {
	x     *Explanation
	rules *counting.Settings

	first, lastRecorded, lastOccurred skimmed
	replaying                         bool
	// failed means that a record's effect on stream time depends on a row that may be missing.
	failed bool
}

// skimmed is a record that was passed over.
type skimmed struct {
	record    *input.Record // nil if there is none
	offset    int64
	misplaced bool
	at        int64 // the time for which it is kept
}

// keepLater replaces s by other if the time at is later.
func (s *skimmed) keepLater(other skimmed, at int64) {
	if s.record == nil || at > s.at {
		*s = other
		s.at = at
	}
}

// record is [Explanation.Record]. d is r as the explanation's decoder reads it.
func (s *skimmer) record(offset int64, r *input.Record, d *input.Decoded, misplaced bool) {
	replaces := replacement.Is(r.Value) && !replacement.IsRepair(r.Value)
	dependsOnRow := replaces || d.Outcome == input.IsEvent && s.rules.DependsOnRow(&d.Event)
	s.failed = s.failed || dependsOnRow
	if s.x.isOwn(r, d) {
		s.beginReplay()
	}
	if s.replaying {
		s.x.Record(offset, r, misplaced)
		return
	}
	this := skimmed{record: r, offset: offset, misplaced: misplaced}
	if s.first.record == nil && r.Timestamp != model.None {
		s.first = this
	}
	s.lastRecorded.keepLater(this, r.Timestamp)
	if s.x.settings.ValidateEvent(d, r.Timestamp, misplaced).Result == counting.Applied {
		s.lastOccurred.keepLater(this, d.Event.OccurredAt)
	}
}

func (s *skimmer) beginReplay() {
	if s.replaying {
		return
	}
	s.replaying = true
	kept := []skimmed{s.first, s.lastRecorded, s.lastOccurred}
	slices.SortFunc(kept, func(a, b skimmed) int { return cmp.Compare(a.offset, b.offset) })
	for _, k := range kept {
		if k.record != nil {
			s.x.Record(k.offset, k.record, k.misplaced)
		}
	}
}

// exact reports whether the explanation so far equals that of a whole replay. The watermark appears in the text of
// an eviction. The reach makes an event late, but is never after the clock minus --remember-endings.
func (s *skimmer) exact() bool {
	maxReach := counting.AddDuration(s.x.replay.StreamTime().Time, -s.rules.RememberEndings)
	return !s.failed && !slices.ContainsFunc(s.x.Steps, func(step Step) bool {
		mayBeLate := step.Event != nil && step.Event.OccurredAt <= maxReach
		return mayBeLate || step.What == Evicted || step.What == Forgotten
	})
}
