package reread

import (
	"cmp"
	"math"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// This file restores the summaries that lack an event which has come after the eviction. The ending of such a delivery
// looks right, so the run follows stream time through the input, and notes for each event what was evicted by then.

// arrival is the state of its partition at which an event was counted. The zero value means that it was not.
type arrival struct {
	streamTime, evictsBefore int64
	unheld                   bool // as in counting.InputEvent
}

// arrivesNow is the arrival of an event that the processors have rejected or skipped.
var arrivesNow = arrival{streamTime: model.None, evictsBefore: math.MaxInt64} //nolint:gochecknoglobals // a constant

// inputClock follows one partition of the input.
type inputClock struct {
	at        counting.StreamTime
	oldEvents int // an upper bound of the held rows
}

// arrivalOf advances the clock of a partition by an event that the processors have counted from r.
func (c *collection) arrivalOf(r *kafka.Record, e *model.Event) arrival {
	clock, row := &c.clocks[r.Partition], c.rows[r.Partition]
	clock.at.Time = max(clock.at.Time, e.OccurredAt)
	clock.at.Record(records.Timestamp(r))
	if c.settings.IsOld(e, clock.at.Time) {
		clock.oldEvents++
	}
	evictsBefore := c.settings.EvictsBefore(clock.at)
	for _, pause := range row.Pauses {
		if pause.From <= r.Offset && (r.Offset < pause.To || !pause.Ended) {
			evictsBefore = min(evictsBefore, pause.EvictedBefore)
		}
	}
	return arrival{clock.at.Time, evictsBefore, clock.oldEvents > counting.MaxHeldRows}
}

// isInPlace reports whether the processors have counted the event of r itself, and not that of a copy. d is r as its copy
// would be read.
func (c *collection) isInPlace(r *kafka.Record, d *input.Decoded) bool {
	then, _ := c.phaseOf(r)
	if string(r.Key) != d.Event.DeliveryID {
		d = new(input.Decoded)
		then.Decoder.Decode(table.Record(r), d)
	}
	return d.Outcome == input.IsEvent && !records.Misplaced(then.Settings, r, d, int32(len(c.rows)))
}

// arrivals returns the events of d in the order in which the table has got them, or gets them now.
func (d *delivery) arrivals() []counting.InputEvent {
	var events []*tracedEvent
	for _, readings := range [...][]tracedEvent{d.old, d.fresh} {
		for i := range readings {
			if e := &readings[i]; e.entry.arrival != (arrival{}) || e.entry.isReplacementInInput() {
				events = append(events, e)
			}
		}
	}
	slices.SortStableFunc(events, func(a, b *tracedEvent) int {
		return cmp.Or(cmp.Compare(bit(a.entry.arrival == arrivesNow), bit(b.entry.arrival == arrivesNow)), cmp.Compare(a.entry.index, b.entry.index))
	})
	all := make([]counting.InputEvent, len(events))
	for i, e := range events {
		a := e.entry.arrival
		all[i] = counting.InputEvent{
			Event: &e.Event, StreamTime: a.streamTime, EvictsBefore: a.evictsBefore, Unheld: a.unheld,
			Replaced: a == arrival{}, Summarized: a == arrival{} && e.entry.summarizes,
		}
	}
	return all
}

func (e *entry) isReplacementInInput() bool { return e.kind == oldEntry && replacement.Is(e.value) }

// restoreSummary asks for a new summary of an evicted delivery if the last one lacks an event. The replacement must have
// all events that the topics retain.
func (c *collection) restoreSummary(x *decision, d *delivery, arrivals []counting.InputEvent, ending *model.Row, at counting.StreamTime) {
	lacksEvent := c.settings.SummaryLacksEvent(arrivals)
	// If the earlier events have expired, only the warning still shows that a copy has missed them.
	if !lacksEvent && !c.mayHaveLateCopy(d) {
		return
	}
	hasOpening := slices.ContainsFunc(arrivals, func(a counting.InputEvent) bool { return a.Event.OccurredAt <= ending.OpenedAt() })
	switch {
	case !hasOpening || !x.hasAllEvents(c.settings, ending, at):
		x.staleSummary = true
	case lacksEvent:
		x.Summarize = true
	}
}

// mayHaveLateCopy reports whether d has an event within the offsets of the warning summaries_incomplete.
func (c *collection) mayHaveLateCopy(d *delivery) bool {
	incidents := c.rows[d.partition].Incidents
	i := slices.IndexFunc(incidents, func(in model.Incident) bool { return in.Cause == model.CauseLateCopy })
	return i >= 0 && slices.ContainsFunc(d.fresh, func(e tracedEvent) bool {
		return e.origin.partition == d.partition && incidents[i].From <= e.origin.offset && e.origin.offset < incidents[i].To
	})
}
