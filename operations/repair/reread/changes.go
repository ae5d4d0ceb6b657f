package reread

import (
	"math"

	"deliverystat/counting/replacement"
	"deliverystat/health/warnings"
	"deliverystat/kafka"
	"deliverystat/model"
)

// changes says which topics were read with an earlier profile. The keys are a topic and a partition of the input. The
// value is the input offset before which the topic's events stem from an earlier profile. A change of the table's
// settings counts as a change of the input's profile.
type changes map[string]map[int32]int64

// changesIn returns the profile changes that the checkpoint rows have recorded, and the changes that the profile of a
// dry run would cause.
func (r *run) changesIn(rows []*model.CheckpointRow) changes {
	all := changes{}
	add := func(source string, partition int32, before int64) {
		topic := r.accounts.topic(source)
		if all[topic] == nil {
			all[topic] = map[int32]int64{}
		}
		all[topic][partition] = before
	}
	for _, in := range profileChanges(rows) {
		add(in.Source, in.Partition, in.To)
	}
	for p, row := range rows {
		for _, source := range r.profileHashes.Changed(replacement.RecordedIn(row)) {
			add(source, int32(p), math.MaxInt64)
		}
		if r.trial {
			add("", int32(p), math.MaxInt64)
		}
	}
	return all
}

// profileChanges returns the incidents that only reading all records again can repair.
func profileChanges(rows []*model.CheckpointRow) (all []model.Incident) {
	for _, row := range rows {
		for i := 0; row != nil && i < len(row.Incidents); i++ {
			if warnings.CauseOf(&row.Incidents[i]).Repair == warnings.RereadAll {
				all = append(all, row.Incidents[i])
			}
		}
	}
	return all
}

func (all changes) any() bool { return len(all) > 0 }

// concern reports whether the profile of a topic has changed. "" is an unknown topic, which any change may concern.
func (all changes) concern(topic string) bool { return all[topic] != nil || topic == "" && all.any() }

// affect reports whether the event in the input record r was read from topic with an earlier profile.
func (all changes) affect(topic string, r *kafka.Record) bool {
	return r.Offset < all[topic][r.Partition]
}
