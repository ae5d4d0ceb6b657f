package monitor

import (
	"slices"
	"time"

	"deliverystat/counting"
	"deliverystat/health/warnings"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// maxIncidents bounds what one partition of the input keeps. The oldest is dropped first.
const maxIncidents = 128

// incidents are the known reasons why the counts of a partition may be wrong.
type incidents []model.Incident

func (all incidents) find(cause model.Cause, source string, partition int32) *model.Incident {
	for i := range all {
		if in := &all[i]; in.Cause == cause && in.Source == source && in.Partition == partition {
			return in
		}
	}
	return nil
}

// covers reports whether a record of the input is within the offsets of an incident with the given cause.
func (all incidents) covers(cause model.Cause, r *kafka.Record) bool {
	in := all.find(cause, "", r.Partition)
	return in != nil && in.From <= r.Offset && r.Offset < in.To
}

// Merge returns the incidents with a further occurrence.
func Merge(all []model.Incident, in model.Incident) []model.Incident {
	(*incidents)(&all).add(in)
	return all
}

// add records occurrences.
func (all *incidents) add(occurred ...model.Incident) {
	for _, in := range occurred {
		if in.Cause == model.CauseTopicReplaced { // what was skipped is lost with the former log, and no reset repairs it
			all.dropReset(in.Source, in.Partition)
		}
		switch known, merge := all.find(in.Cause, in.Source, in.Partition), warnings.CauseOf(&in).Merge; {
		case known == nil:
			*all = append((*all)[max(0, len(*all)+1-maxIncidents):], in)
		case merge == warnings.KeepLatest:
			*known = in
		case merge == warnings.MergeCounts:
			known.Count, known.At = known.Count+in.Count, in.At
		default:
			known.From, known.To = min(known.From, in.From), max(known.To, in.To)
			known.Count = min(known.Count+in.Count, known.To-known.From)
			known.At = max(known.At, in.At)
		}
	}
}

// addLoss records that Kafka has lost records of the table. Each replica notices the same loss, and may be assigned the
// partition days later. A second record would then undo the acknowledgment.
func (all *incidents) addLoss(a *exactlyonce.Assignment) {
	if a.Loss == nil {
		return
	}
	known := all.find(warnings.CauseRolledBack, "", a.Partition)
	if known == nil || known.At < a.Loss.ReadAt.UnixNano() {
		all.add(model.Incident{Cause: warnings.CauseRolledBack, Partition: a.Partition, At: a.Loss.NoticedAt.UnixNano()})
	}
}

func (all *incidents) dropReset(source string, partition int32) {
	*all = slices.DeleteFunc(*all, func(in model.Incident) bool {
		return in.Cause == model.CauseOffsetReset && in.Source == source && in.Partition == partition
	})
}

// reread records that the offsets [from, to) of the input were consumed, which repairs a reset
// that had skipped them.
func (all incidents) reread(partition int32, from, to int64) {
	if in := all.find(model.CauseOffsetReset, "", partition); in != nil && from <= in.From && in.From < to {
		in.From = min(to, in.To)
		in.Count = min(in.Count, in.To-in.From)
	}
}

// repair applies what reread has done about an incident. It is idempotent. Occurrences that were added
// meanwhile stay.
func (all *incidents) repair(r *model.Repair) {
	in := all.find(r.Cause, r.Source, r.Partition)
	if in == nil || in.From < r.From || in.From >= r.To || r.Left < 0 {
		return
	}
	in.From, in.Count = max(in.From, min(r.FirstLeft, in.To)), min(in.Count, r.Left+max(0, in.To-r.To))
	if in.From == in.To {
		repaired := *in
		*all = slices.DeleteFunc(*all, func(other model.Incident) bool { return other == repaired })
	}
}

// checkpoint applies a source checkpoint. One that resumes consumption always arrives in the
// partition of the input that holds the incidents of its source partition.
func (all *incidents) checkpoint(c *model.SourceCheckpoint) {
	switch in := all.find(model.CauseOffsetReset, c.Source, c.Partition); {
	case in == nil:
	case c.Resumed:
		in.Rewound = c.Next <= in.From && len(c.Incidents) == 0
	case in.Rewound && c.Next >= in.To:
		all.dropReset(c.Source, c.Partition)
	}
	all.add(c.Incidents...)
}

// expire drops the incidents that were repaired, or whose events are all before the time that is given for them.
func (all *incidents) expire(before func(*model.Incident) int64, rememberEndings time.Duration) {
	*all = slices.DeleteFunc(*all, func(in model.Incident) bool {
		switch warnings.CauseOf(&in).Expiry {
		case warnings.WithEvents:
			return in.Cause == model.CauseOffsetReset && in.Count == 0 || in.At < before(&in)
		case warnings.WithEndings:
			return counting.AddDuration(in.At, rememberEndings) < before(&in)
		default:
			return false
		}
	})
}

// clone returns a copy for an epoch, nil if there is no incident.
func (all incidents) clone() []model.Incident { return append([]model.Incident(nil), all...) }

// Missed returns the incidents of a partition that was consumed up to the offset read, and now begins at
// the start offset of its input.
func Missed(a *exactlyonce.Assignment, source string, read int64, now time.Time) []model.Incident {
	in := a.Inputs[0]
	var found []model.Incident
	add := func(cause model.Cause, from, to int64) {
		if from < to {
			found = append(found, model.Incident{
				Cause: cause, Source: source, Partition: a.Partition, From: from, To: to, Count: to - from, At: now.UnixNano(),
			})
		}
	}
	add(model.CauseRetention, read, in.LogStart)
	if from := max(read, in.LogStart); from < in.Start {
		add(model.CauseOffsetReset, a.FirstRecord(in.Topic, from), in.Start)
	}
	return found
}

// Replaced returns the incident of a log that is not the one that was consumed. Kafka keeps no
// trace of whether the former one had unread records.
func Replaced(source string, partition int32, now time.Time) model.Incident {
	return model.Incident{Cause: model.CauseTopicReplaced, Source: source, Partition: partition, At: now.UnixNano()}
}
