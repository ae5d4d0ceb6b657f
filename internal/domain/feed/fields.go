package feed

import (
	"cmp"
	"iter"
	"slices"

	"deliverystat/codecs"
)

// An incident of a field covers whole hours, from At to Clock. It is found again in the past at each change, so it does
// not depend on the order in which the partitions of a backlog are read. It keeps its At, and so its acknowledgment, while it grows.

// The causes of those incidents.
const (
	Absent     codecs.Cause = "absent"     // Count new deliveries lack a field that most used to have
	Unreadable codecs.Cause = "unreadable" // the values of Count events were dropped; To is 1 if that was a large share
)

// Threshold reports whether so many of the events are too many, as for rejected ones.
type Threshold func(faulty, events int64) bool

const (
	// A field is absent if at most one of absentOf new deliveries gets it. That takes minDeliveries if all used to get it,
	// and up to moreDeliveries more if only half did, because fewer can lack it by chance.
	absentOf, minDeliveries, moreDeliveries = 10, 20, 100

	// An acknowledgment of a few unreadable values ends when one of severeOf events has one.
	severeOf = 10
)

func (r *Recorder) judgeFields(source string, reached Threshold) (all []codecs.Incident) {
	for field := range numFields {
		all = append(all, r.unreadable(field, reached)...)
		for run := range runsWithout(r.feed.Past, field) {
			// The other incident names the cause.
			if in, ok := r.absent(field, run); ok && 2*sum(run).Unreadable[field] < in.Count {
				all = append(all, in)
			}
		}
	}
	for i := range all {
		all[i].Source = source
	}
	return all
}

// incident returns the incident of some hours, which continues a known one if they overlap.
func (r *Recorder) incident(cause codecs.Cause, field int, hours []codecs.Arrivals) (in codecs.Incident, known bool) {
	in = codecs.Incident{Cause: cause, Field: fieldName(field), At: nanos(hours[0].Hour * hour), Clock: nanos((hours[len(hours)-1].Hour + 1) * hour)}
	for _, other := range r.feed.Fields {
		if other.Cause == cause && other.Field == in.Field && other.At < in.Clock && in.At < other.Clock {
			other.Clock = in.Clock
			return other, true
		}
	}
	return in, false
}

// unreadable returns the incidents of the hours in which too many values were unreadable. Those within a day of each
// other are one.
func (r *Recorder) unreadable(field int, reached Threshold) (all []codecs.Incident) {
	past := r.feed.Past
	for i := len(past) - 1; i >= 0; i-- {
		from, severe := i+1, false
		for j := i; j >= min(i, from); j-- {
			if first, events := r.exceeds(field, j, reached); first >= 0 {
				from, severe = min(from, first), severe || severeOf*past[j].Unreadable[field] >= events
			}
		}
		if from > i {
			continue
		}
		in, _ := r.incident(Unreadable, field, past[from:i+1])
		if in.Count = sum(past[from : i+1]).Unreadable[field]; severe {
			in.To = 1
		}
		if field >= promisedBy {
			in.Problem = cmp.Or(r.problems[field-promisedBy], in.Problem)
		}
		all, i = append(all, in), from
	}
	return all
}

// exceeds returns -1, unless the unreadable values of an hour of the past, or of the day that ends with it, have reached the
// threshold. Then it returns the first hour of that day which had any, and the events of the hour.
func (r *Recorder) exceeds(field, i int, reached Threshold) (first int, events int64) {
	past := r.feed.Past
	if past[i].Unreadable[field] == 0 {
		return -1, 0
	}
	var faulty, eventsOfDay int64
	for j := i; j >= 0 && past[j].Hour > past[i].Hour-24; j-- {
		if faulty, eventsOfDay = faulty+past[j].Unreadable[field], eventsOfDay+past[j].Events; past[j].Unreadable[field] > 0 {
			first = j
		}
	}
	// The first minutes of an hour have too few events for a share.
	if events = past[i].Events; i == len(past)-1 && i > 0 && past[i-1].Hour == past[i].Hour-1 {
		events = max(events, past[i-1].Events)
	}
	// Good events that follow do not end an incident.
	if _, known := r.incident(Unreadable, field, past[i:i+1]); known || reached(past[i].Unreadable[field], events) || reached(faulty, eventsOfDay) {
		return first, events
	}
	return -1, 0
}

// runsWithout yields the longest runs of hours in which fewer than a third of the new deliveries got a field. A few that
// got it do not interrupt a run, because a quiet hour may have no others.
func runsWithout(hours []codecs.Arrivals, field int) iter.Seq[[]codecs.Arrivals] {
	const tolerance = 10 // five deliveries with the field
	return func(yield func([]codecs.Arrivals) bool) {
		for from := 0; from < len(hours); {
			var score, best int64
			to := from
			for i := from; i < len(hours) && (i == from || score > max(0, best-tolerance)); i++ {
				if score += hours[i].Deliveries - 3*hours[i].Gained[field]; score > best {
					best, to = score, i+1
				}
			}
			if to > from && !yield(hours[from:to]) {
				return
			}
			from = max(to, from+1)
		}
	}
}

// absent returns the incident of a run, if most new deliveries used to get the field. A known one continues when the
// absence has become usual.
func (r *Recorder) absent(field int, run []codecs.Arrivals) (codecs.Incident, bool) {
	past, from, to := r.feed.Past, run[0].Hour, run[len(run)-1].Hour+1
	now := sum(run)
	in, known := r.incident(Absent, field, run)
	if in.Count = now.Deliveries - now.Gained[field]; now.Deliveries < minDeliveries || known {
		return in, now.Deliveries >= minDeliveries
	}
	share := func(a codecs.Arrivals) float64 { return float64(a.Gained[field]) / float64(max(1, a.Deliveries)) }
	// The mix of deliveries depends on the time of day, and a field that comes with a later event is absent each morning.
	compared := func(period int64) codecs.Arrivals {
		return sum(between(past, from-period/hour, min(from, to-period/hour)))
	}
	first := past[0].Hour * hour
	before, _ := periods(from*hour, first, first, func(from, to int64) bool { return len(between(past, from/hour, to/hour)) > 0 })
	used := min(1, share(sum(between(past, 0, from))), usual(before, func(period int64) float64 { return share(compared(period)) }))
	// One upload without the field lowers the share of an hour, but not the number of deliveries that get it.
	usualGains := usual(before, func(period int64) int64 { return compared(period).Gained[field] })
	return in, used >= 0.5 && float64(now.Deliveries) >= minDeliveries+2*(1-used)*moreDeliveries &&
		len(run) > 1 && absentOf*now.Gained[field] <= now.Deliveries && 4*now.Gained[field] <= usualGains
}

// repair ends the incidents that begin in an hour and concern one of the fields, and changes the past as if the fields
// had been read all along.
func (r *Recorder) repair(from, fields int64) {
	for _, in := range slices.Clone(r.feed.Fields) {
		field, to := fieldNumber(in.Field), millis(in.Clock)/hour
		if field < 0 || fields>>field&1 == 0 || millis(in.At)/hour != from {
			continue
		}
		// Deliveries count by their event times, which are before the timestamps of the unreadable values.
		for run := range runsWithout(r.feed.Past, field) {
			if _, ok := r.absent(field, run); ok && run[0].Hour < to && run[len(run)-1].Hour >= from-24 {
				for i := range run {
					run[i].Gained[field] = run[i].Deliveries
				}
			}
		}
		hours := between(r.feed.Past, from, to)
		for i := range hours {
			hours[i].Unreadable[field] = 0
		}
		r.changed, r.rewrite = true, true
	}
}

// Review finds out whether a corrected profile has repaired an incident of a field.
type Review struct {
	Incident                 codecs.Incident
	events, with, unreadable int64 // during the incident
}

// Add is called for each valid event of the topic, whose record has the timestamp at.
func (r *Review) Add(d *codecs.Decoded, at int64) {
	if r.Incident.Cause == Absent {
		at = min(at, millis(d.Event.OccurredAt))
	}
	if field := fieldNumber(r.Incident.Field); field >= 0 && r.Incident.At <= nanos(at) && nanos(at) < r.Incident.Clock {
		var a codecs.Arrivals
		Count(&a, at, d, true)
		r.events, r.with, r.unreadable = r.events+1, r.with+int64(Gained(nil, &d.Event)>>field&1), r.unreadable+a.Unreadable[field]
	}
}

// Repair returns the activity that ends the incident, or false unless the events now have the field. A third will do,
// because only half may have had it before.
func (r *Review) Repair(reached Threshold) (codecs.Activity, bool) {
	in := &r.Incident
	if r.with == 0 || 3*r.with < in.Count || reached(r.unreadable, r.events) {
		return codecs.Activity{}, false
	}
	return codecs.Activity{Source: in.Source, Start: millis(in.At) / hour, Arrivals: codecs.Arrivals{Repaired: 1 << fieldNumber(in.Field)}}, true
}
