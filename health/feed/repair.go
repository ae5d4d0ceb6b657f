package feed

import (
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// Review finds out whether a corrected profile has repaired an incident of a field.
type Review struct {
	Incident       model.Incident
	Lifecycle      *model.Lifecycle // of the events
	before, during fieldCounts
}

// fieldCounts counts events, the events that have the field, and the events whose value is unreadable.
type fieldCounts struct{ events, with, unreadable int64 }

func (r *fieldCounts) share() float64 { return float64(r.with) / float64(max(1, r.events)) }

// Add is called for each valid event of the topic, whose record has the timestamp at.
func (r *Review) Add(d *input.Decoded, at int64) {
	if r.Incident.Cause == Absent {
		at = min(at, millis(d.Event.OccurredAt))
	}
	field, sum := fieldNumber(r.Incident.Field), &r.during
	if nanos(at) < r.Incident.At {
		sum = &r.before
	}
	if field >= 0 && nanos(at) < EndOf(&r.Incident) {
		var a model.Traffic
		Count(&a, at, d, true)
		sum.events++
		sum.unreadable += *unreadableIn(&a, field)
		if r.has(d, field) {
			sum.with++
		}
	}
}

// has reports whether an event has a field. A closing needs no closed_at, so a closing counts as having that field
// unless its value was dropped.
func (r *Review) has(d *input.Decoded, field int) bool {
	if field == closedAt {
		return r.Lifecycle.Terminal(d.Event.Status) && d.Repairs&input.ClosingRepairs == 0
	}
	return Gained(nil, &d.Event)>>field&1 != 0
}

// Repair returns the activity that ends the incident. It returns false if the events still lack the field.
func (r *Review) Repair(reached Threshold) (model.Activity, bool) {
	in, before, during := &r.Incident, r.before.share(), r.during.share()
	// A field is watched even if only half of the deliveries usually get it. So a correct profile may find the field
	// for no more than half of the incident's count, and a third is accepted to allow for chance.
	hasField := 3*r.during.with >= max(1, in.Count)
	isReadable := 2*r.during.unreadable < in.Count && !reached(r.during.unreadable, r.during.events)
	repaired := hasField && isReadable
	if in.Cause == Absent && r.before.events >= minDeliveries {
		// After a field was renamed, a profile with only the new name would lose the field of the earlier events.
		keepsEarlierField := absentOf*before > during
		repaired = repaired && 2*during >= before && keepsEarlierField
	}
	if !repaired {
		return model.Activity{}, false
	}
	return model.Activity{
		Source: in.Source, Start: millis(in.At) / hour,
		Traffic: model.Traffic{Repaired: 1 << fieldNumber(in.Field)},
	}, true
}

// repair ends the incidents that begin in the hour from and concern one of the fields. It changes the baseline as if
// those fields had been read all along.
func (r *Recorder) repair(from, fields int64) {
	repaired := func(in model.Incident) bool {
		field := fieldNumber(in.Field)
		return field >= 0 && fields>>field&1 != 0 && millis(in.At)/hour == from
	}
	for _, in := range r.feed.Fields {
		if !repaired(in) {
			continue
		}
		field, to := fieldNumber(in.Field), millis(EndOf(&in))/hour
		if field != closedAt {
			r.fillAbsences(field, from, to)
		}
		hours := between(r.feed.Past, from, to)
		for i := range hours {
			*unreadableIn(&hours[i], field) = 0
		}
		r.changed, r.rewrite = true, true
	}
	r.feed.Fields = slices.DeleteFunc(r.feed.Fields, repaired)
}

// fillAbsences gives a field to the new deliveries that lacked it during an incident, from one hour to another.
func (r *Recorder) fillAbsences(field int, from, to int64) {
	// Deliveries count by their event times, which are before the timestamps of the unreadable values.
	for run := range r.absences(field) {
		if first, last := run[0].Hour, run[len(run)-1].Hour; first < to && last >= from-24 {
			hours := between(r.feed.Past, first, last+1) // run may be a copy
			for i := range hours {
				hours[i].Gained[field] = run[i].Deliveries
			}
		}
	}
}

// Slots collects when a topic had valid events. reread reports those times, because a time whose events were at first
// ignored or skipped would otherwise remain a gap. The zero value is ready to use.
type Slots struct{ hours []model.Traffic }

// Add notes an event whose record has a timestamp.
func (s *Slots) Add(at int64) {
	i, found := findHour(s.hours, at/hour)
	if found {
		s.hours[i].Slots |= slotBit(at)
	} else {
		s.hours = addHour(s.hours, &model.Traffic{Hour: at / hour, Slots: slotBit(at)})
	}
}

// Activities returns the report for a topic. It counts as no event.
func (s *Slots) Activities(source string) (all []model.Activity) {
	for i := range s.hours {
		all = append(all, model.Activity{Source: source, Start: s.hours[i].Hour, Traffic: model.Traffic{Slots: s.hours[i].Slots}})
	}
	return all
}
