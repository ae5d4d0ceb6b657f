package audit

import (
	"fmt"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// retraction is what a replacement in the input has retracted of its delivery: the events at some times, before its own place.
type retraction struct {
	times []int64
	input place
	// source is its place in a former input, from which it was passed on. The topic is "" otherwise.
	source place
}

// replacementIn returns the replacement in a record of the input, or nil unless it has a valid one.
func replacementIn(r *kafka.Record, codec replacement.Codec) *replacement.Record {
	if !replacement.Is(r.Value) || replacement.IsRepair(r.Value) {
		return nil
	}
	record, _ := codec.Decode(r.Value) // the replay reports an invalid one
	return record
}

// addRetraction records a replacement that the table has processed.
func (x *effects) addRetraction(r *kafka.Record, record *replacement.Record) {
	added := retraction{times: record.Retract, input: placeOf(r, ""), source: place{topic: string(table.Header(r, records.HeaderSourceTopic))}}
	_, _ = fmt.Sscan(string(table.Header(r, records.HeaderSourceOffset)), &added.source.offset) // 0 retracts nothing
	x.mu.Lock()
	defer x.mu.Unlock()
	id := strings.Clone(record.DeliveryID)
	x.retractions[id] = append(x.retractions[id], added)
}

// retracted reports whether a later replacement in the same log has retracted e. All must be recorded by then.
func (x *effects) retracted(e *model.Event, at place) bool {
	return slices.ContainsFunc(x.retractions[e.DeliveryID], func(r retraction) bool {
		follows := func(its place) bool { return its.topic == at.topic && its.offset > at.offset }
		return (follows(r.input) || follows(r.source)) && slices.Contains(r.times, e.OccurredAt)
	})
}

// addReplacement adds the steps of a replacement of the delivery, which had that row before it.
func (x *Explanation) addReplacement(step Step, r *input.Record, verdict counting.Verdict, row *model.Row) {
	describe := func(row *model.Row) string {
		if known := x.settings.Recall(row, x.ending); known != nil {
			return x.event(&known.Latest)
		}
		return "not counted"
	}
	was := describe(row)
	x.ending = x.replay.Ending(x.ID)
	record, err := replacement.NewCodec(x.settings.Lifecycle).Decode(r.Value)
	if err != nil || verdict.Reason != "" {
		step.What, step.Why = Rejected, verdict.Detail
		x.Steps = append(x.Steps, step)
		return
	}
	is := describe(x.replay.Row(x.ID))
	if len(record.Retract) == 0 && record.RetractAttributes != "" && was == is {
		step.What, step.Why = Repaired, "reread has read the attributes again, and retracts "+attr.Describe(record.RetractAttributes)
		x.Steps = append(x.Steps, step)
		return
	}
	var retracted, added []string
	for _, at := range record.Retract {
		retracted = append(retracted, counting.FormatTime(at))
	}
	for i := range record.Add {
		added = append(added, x.event(new(counting.KeyOf(&record.Add[i]))))
	}
	step.What, step.Why = Replaced, fmt.Sprintf("reread retracts the events at [%s] and adds [%s]; it was %s, and is now %s",
		strings.Join(retracted, ", "), strings.Join(added, ", "), was, is)
	x.Steps = append(x.Steps, step)
}

// addRepair adds the step of a repair of the delivery's attributes.
func (x *Explanation) addRepair(step Step, r *input.Record, verdict counting.Verdict) {
	repair, err := replacement.DecodeRepair(r.Value)
	if err != nil || verdict.Reason != "" {
		step.What, step.Why = Rejected, verdict.Detail
		x.Steps = append(x.Steps, step)
		return
	}
	step.What, step.Why = Repaired, fmt.Sprintf("reconcile by %s has found %s in the export as of %s; a later event wins",
		repair.By, attr.Describe(repair.Values), counting.FormatTime(repair.AsOf.UnixNano()))
	if x.replay.Row(x.ID) == nil {
		step.What, step.Why = Ignored, "a repair of attributes does not apply to an unknown or evicted delivery"
	}
	x.Steps = append(x.Steps, step)
}
