package feed

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"deliverystat/codecs"
)

// An incident of a field covers whole hours, from At to Clock. It is found again in the past at each change, so it does
// not depend on the order in which the partitions of a backlog are read. It keeps its At, and so its acknowledgment, while it grows.

// The causes of those incidents.
const (
	Absent     codecs.Cause = "absent"     // Count new deliveries lack a field that most used to have; From is the step of the comparison
	Unreadable codecs.Cause = "unreadable" // the values of Count events were dropped; To is 1 if that was a large share
)

// Threshold reports whether so many of the events are too many, as for rejected ones.
type Threshold func(faulty, events int64) bool

const (
	// A field is absent if at most one of absentOf new deliveries gets it. That takes minDeliveries if all used to get it,
	// and up to moreDeliveries more if only half did, because fewer can lack it by chance.
	absentOf, minDeliveries, moreDeliveries = 10, 20, 100

	// An acknowledgment of a few unreadable values ends when one of severeOf events has one, and at least minSevere do.
	severeOf, minSevere = 10, 20

	// A fault had ended if so many unreadable values failed to come at its rate. So its return is not acknowledged.
	relapseAfter = 10
)

const (
	// MinEvents is the minimum number of events for any warning: fewer may be isolated mistakes.
	MinEvents = 3
	// MaxIncidentAge bounds the incidents of fields and the rejected events, which every commit writes.
	MaxIncidentAge = 90 * day
)

func (r *Recorder) judgeFields(source string, reached Threshold) (all []codecs.Incident) {
	if len(r.feed.Past) == 0 {
		return nil
	}
	for field := range numFields {
		all = append(all, r.unreadable(field, reached)...)
		for run, in := range r.absences(field) {
			if 2*sumUnreadable(run, field) < in.Count { // or else the other incident names the cause
				all = append(all, in)
			}
		}
	}
	all = append(all, r.unreadable(closedAt, reached)...)
	for i := range all {
		all[i].Source = source
	}
	for _, known := range r.feed.Fields { // an incident may outlast its hours
		same := func(in codecs.Incident) bool {
			return in.Cause == known.Cause && in.Field == known.Field && in.At == known.At
		}
		if millis(known.At) < r.feed.Past[0].Hour*hour && !slices.ContainsFunc(all, same) {
			all = append(all, known)
		}
	}
	return all
}

// incident returns the incident of some hours, which continues a known one if they overlap.
func (r *Recorder) incident(cause codecs.Cause, field int, hours []codecs.Arrivals) (in codecs.Incident, known bool) {
	in = codecs.Incident{Cause: cause, Field: fieldName(field), At: nanos(hours[0].Hour * hour), Clock: nanos((hours[len(hours)-1].Hour + 1) * hour)}
	for _, other := range r.feed.Fields {
		if other.Cause == cause && other.Field == in.Field && other.At < in.Clock && in.At < other.Clock {
			if other.Clock = in.Clock; other.At < in.At && millis(other.At) >= r.feed.Past[0].Hour*hour {
				other.At, other.To = in.At, 0 // these hours have turned out to be another occurrence
			}
			return other, true
		}
	}
	return in, false
}

// unreadable returns the incidents of the hours in which too many values were unreadable. Those within a day of each
// other are one, unless the fault had ended.
func (r *Recorder) unreadable(field int, reached Threshold) (all []codecs.Incident) {
	past := r.feed.Past
	for i := len(past) - 1; i >= 0; i-- {
		from, severe := i+1, false
		for j := i; j >= min(i, from); j-- {
			if first, large := r.exceeds(field, j, reached); first >= 0 {
				from, severe = min(from, first), severe || large
			}
		}
		if from > i {
			continue
		}
		in, _ := r.incident(Unreadable, field, past[from:i+1])
		in.Count = sumUnreadable(past[from:i+1], field)
		if severe {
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
// threshold. Then it returns the first hour of that day which had any, and whether their share is severe.
func (r *Recorder) exceeds(field, i int, reached Threshold) (first int, severe bool) {
	past := r.feed.Past
	ofHour := *unreadableIn(&past[i], field)
	if ofHour == 0 {
		return -1, false
	}
	var faulty, eventsOfDay, affected, clean int64 // the events of hours with unreadable values, and those before the first
	for j := i; j >= 0 && past[j].Hour > past[i].Hour-24; j-- {
		n, events := *unreadableIn(&past[j], field), past[j].Events
		if eventsOfDay += events; n == 0 {
			clean += events
		} else if faulty < MinEvents || clean*faulty < relapseAfter*affected {
			first, faulty, affected, clean = j, faulty+n, affected+events, 0
		}
	}
	// The first minutes of an hour have too few events for a share.
	events := past[i].Events
	if i == len(past)-1 && i > 0 && past[i-1].Hour == past[i].Hour-1 {
		events = max(events, past[i-1].Events)
	}
	// Good events that follow do not end an incident.
	if _, known := r.incident(Unreadable, field, past[i:i+1]); known || reached(ofHour, events) || reached(faulty, eventsOfDay) {
		large := func(faulty, events int64) bool { return faulty >= minSevere && severeOf*faulty >= events }
		return first, large(ofHour, events) || large(faulty, eventsOfDay)
	}
	return -1, false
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

// pastOf returns the past, in which Deliveries are those that should have got a field.
func (r *Recorder) pastOf(field int) []codecs.Arrivals {
	var gained, due, waiting int64
	for i := range r.feed.Past {
		a := &r.feed.Past[i]
		gained, due, waiting = gained+a.Gained[field], due+a.Deliveries-a.Waiting[field], waiting|a.Waiting[field]
	}
	ofOthers := gained > 2*due // the topic adds the field to deliveries that others create and move on
	if waiting == 0 && !ofOthers {
		return r.feed.Past
	}
	r.scratch = append(r.scratch[:0], r.feed.Past...)
	for i := range r.scratch {
		a := &r.scratch[i]
		a.Deliveries -= a.Waiting[field]
		if ofOthers {
			a.Deliveries = r.others(a.Hour)
		}
	}
	return r.scratch
}

// absences yields the runs without a field that are incidents. They are valid until the next call.
func (r *Recorder) absences(field int) iter.Seq2[[]codecs.Arrivals, codecs.Incident] {
	past := r.pastOf(field)
	return func(yield func([]codecs.Arrivals, codecs.Incident) bool) {
		for run := range runsWithout(past, field) {
			if in, ok := r.absent(field, past, run); ok && !madeUp(field, between(past, millis(in.Clock)/hour, math.MaxInt64), in.Count) && !yield(run, in) {
				return
			}
		}
	}
}

// madeUp reports whether nearly all of the deliveries that lacked a field have got it in later hours, as when
// the step that sets it had only paused.
func madeUp(field int, later []codecs.Arrivals, lacking int64) bool {
	var surplus int64
	for i := range later {
		if surplus += later[i].Gained[field] - later[i].Deliveries; absentOf*(lacking-surplus) <= lacking {
			return true
		}
	}
	return false
}

// absent returns the incident of a run, if most new deliveries used to get the field. A known one continues when the
// absence has become usual.
func (r *Recorder) absent(field int, past, run []codecs.Arrivals) (codecs.Incident, bool) {
	from, to, now := run[0].Hour, run[len(run)-1].Hour+1, sum(run)
	in, known := r.incident(Absent, field, run)
	if in.Count = now.Deliveries - now.Gained[field]; now.Deliveries < minDeliveries || known {
		return in, now.Deliveries >= minDeliveries
	}
	share := func(a codecs.Arrivals) float64 { return float64(a.Gained[field]) / float64(max(1, a.Deliveries)) }
	// The mix of deliveries depends on the time of day, and a field that comes with a later event is absent each morning.
	compared := func(period int64) codecs.Arrivals {
		return sum(between(past, from-period/hour, min(from, to-period/hour)))
	}
	before, step := periods(from*hour, past[0].Hour*hour, func(from, to int64) bool { return len(between(past, from/hour, to/hour)) > 0 })
	in.From = step
	used := min(1, share(sum(between(past, 0, from))), usual(before, func(period int64) float64 { return share(compared(period)) }))
	// One upload without the field lowers the share of an hour, but not the number of deliveries that get it.
	usualGains := usual(before, func(period int64) int64 { return compared(period).Gained[field] })
	return in, used >= 0.5 && float64(now.Deliveries) >= minDeliveries+2*(1-used)*moreDeliveries &&
		len(run) > 1 && absentOf*now.Gained[field] <= now.Deliveries && 4*now.Gained[field] <= usualGains
}

// Counted reports whether the field of an incident affects any count. An attribute does only if it is a dimension.
func Counted(in *codecs.Incident, dimensions []string) bool {
	_, isAttribute := codecs.ParseAttribute(in.Field)
	return !isAttribute || slices.Contains(dimensions, in.Field)
}

// OnDaysOff reports whether an absence is confined to days off, but was compared with working days. Those may have
// another mix of deliveries. The calendar may be nil.
func OnDaysOff(in *codecs.Incident, calendar *codecs.Calendar) bool {
	at := in.At + nanos(2*hour) // the last hour of a working day may lack the field too
	return in.Cause == Absent && isDayOff(calendar, at) && !isDayOff(calendar, at-nanos(in.From)) && calendar.Add(at, 0) >= in.Clock
}

func isDayOff(c *codecs.Calendar, at int64) bool { return c.Add(at, 0) != at }
