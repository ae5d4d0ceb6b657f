package feed

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"deliverystat/model"
)

// An incident of a field covers whole hours, from At to EndOf. Incidents are derived from the baseline again at each
// change, so they do not depend on the order in which the partitions of a backlog are read. A growing incident keeps
// its At, and therefore its acknowledgment.

// The causes of those incidents.
const (
	Absent     model.Cause = "absent"     // Count new deliveries lack a field that most used to have
	Unreadable model.Cause = "unreadable" // the values of Count events were dropped
)

// Threshold reports whether so many of the events are too many, as for rejected ones.
type Threshold func(faulty, events int64) bool

const (
	// A field is absent if at most one in absentOf new deliveries gets it. If all deliveries used to get the field,
	// minDeliveries are enough to tell. If only half did, moreDeliveries more are needed to rule out chance.
	absentOf, minDeliveries, moreDeliveries = 10, 20, 100

	// An incident of unreadable values is severe if one in severeOf events has such a value, and at least minSevere
	// events do. An acknowledgment of the incident ends when it becomes severe.
	severeOf, minSevere = 10, 20

	// A fault has ended once relapseAfter unreadable values were due at its rate, and none came. If the fault
	// returns, that is a new incident, which the earlier acknowledgment does not cover.
	relapseAfter = 10
)

const (
	// MinEvents is the minimum number of events for any warning: fewer may be isolated mistakes.
	MinEvents = 3
	// MaxIncidentAge bounds the incidents of fields and the rejected events, which every commit writes.
	MaxIncidentAge = 90 * day
)

func (r *Recorder) judgeFields(source string, reached Threshold) (all []model.Incident) {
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
		same := func(in model.Incident) bool {
			return in.Cause == known.Cause && in.Field == known.Field && in.At == known.At
		}
		if millis(known.At) < r.feed.Past[0].Hour*hour && !slices.ContainsFunc(all, same) {
			all = append(all, known)
		}
	}
	return all
}

// incident returns the incident of some hours, which continues a known one if they overlap.
func (r *Recorder) incident(cause model.Cause, field int, hours []model.Traffic) (in model.Incident, known bool) {
	in = model.Incident{
		Cause: cause, Field: fieldName(field),
		At: nanos(hours[0].Hour * hour), StreamTime: nanos((hours[len(hours)-1].Hour + 1) * hour),
	}
	for _, other := range r.feed.Fields {
		overlaps := other.At < EndOf(&in) && in.At < EndOf(&other)
		if other.Cause != cause || other.Field != in.Field || !overlaps {
			continue
		}
		other.StreamTime = in.StreamTime
		if other.At < in.At && millis(other.At) >= r.feed.Past[0].Hour*hour {
			other.At = in.At // these hours have turned out to be another occurrence
			setSevere(&other, false)
		}
		return other, true
	}
	return in, false
}

// unreadable returns the incidents of the hours in which too many values were unreadable. Those within a day of each
// other are one, unless the fault had ended.
func (r *Recorder) unreadable(field int, reached Threshold) (all []model.Incident) {
	allHours := r.feed.Past
	for i := len(allHours) - 1; i >= 0; i-- {
		from, severe := i+1, false
		for j := i; j >= min(i, from); j-- {
			if first, large := r.exceeds(field, j, reached); first >= 0 {
				from, severe = min(from, first), severe || large
			}
		}
		if from > i {
			continue
		}
		in, _ := r.incident(Unreadable, field, allHours[from:i+1])
		in.Count = sumUnreadable(allHours[from:i+1], field)
		if severe {
			setSevere(&in, true)
		}
		if field >= promisedBy {
			in.Problem = cmp.Or(r.problems[field-promisedBy], in.Problem)
		}
		all, i = append(all, in), from
	}
	return all
}

// exceeds checks the unreadable values of hour i of the baseline, and of the 24 hours that end with hour i. If either
// have reached the threshold, exceeds returns the index of the first hour of the fault within those 24, and whether
// the share is severe. Otherwise first is -1.
func (r *Recorder) exceeds(field, i int, reached Threshold) (first int, severe bool) {
	allHours := r.feed.Past
	ofHour := *unreadableIn(&allHours[i], field)
	if ofHour == 0 {
		return -1, false
	}
	// affected counts the events of the hours with unreadable values, and clean the events before the first such hour.
	var faulty, eventsOfDay, affected, clean int64
	for j := i; j >= 0 && allHours[j].Hour > allHours[i].Hour-24; j-- {
		n, events := *unreadableIn(&allHours[j], field), allHours[j].Events
		eventsOfDay += events
		if n == 0 {
			clean += events
		} else if faulty < MinEvents || clean*faulty < relapseAfter*affected {
			first, faulty, affected, clean = j, faulty+n, affected+events, 0
		}
	}
	// The first minutes of an hour have too few events for a share.
	events := allHours[i].Events
	if i == len(allHours)-1 && i > 0 && allHours[i-1].Hour == allHours[i].Hour-1 {
		events = max(events, allHours[i-1].Events)
	}
	// Good events that follow do not end an incident.
	_, known := r.incident(Unreadable, field, allHours[i:i+1])
	if known || reached(ofHour, events) || reached(faulty, eventsOfDay) {
		large := func(faulty, events int64) bool { return faulty >= minSevere && severeOf*faulty >= events }
		return first, large(ofHour, events) || large(faulty, eventsOfDay)
	}
	return -1, false
}

// runsWithout yields the longest runs of hours in which fewer than a third of the new deliveries got a field. A few
// deliveries with the field do not interrupt a run, because a quiet hour may have no other deliveries.
func runsWithout(hours []model.Traffic, field int) iter.Seq[[]model.Traffic] {
	const tolerance = 10 // five deliveries with the field
	return func(yield func([]model.Traffic) bool) {
		for from := 0; from < len(hours); {
			var score, best int64
			to := from
			for i := from; i < len(hours) && (i == from || score > max(0, best-tolerance)); i++ {
				score += hours[i].Deliveries - 3*hours[i].Gained[field]
				if score > best {
					best, to = score, i+1
				}
			}
			if to > from {
				if !yield(hours[from:to]) {
					return
				}
			}
			from = max(to, from+1)
		}
	}
}

// baselineOf returns the baseline, with Deliveries changed to the number of deliveries that should have got a field.
func (r *Recorder) baselineOf(field int) []model.Traffic {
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
func (r *Recorder) absences(field int) iter.Seq2[[]model.Traffic, model.Incident] {
	allHours := r.baselineOf(field)
	return func(yield func([]model.Traffic, model.Incident) bool) {
		for run := range runsWithout(allHours, field) {
			in, isAbsent := r.absent(field, allHours, run)
			if !isAbsent {
				continue
			}
			later := between(allHours, millis(EndOf(&in))/hour, math.MaxInt64)
			if gainedLater(field, later, in.Count) {
				continue
			}
			if !yield(run, in) {
				return
			}
		}
	}
}

// gainedLater reports whether nearly all of the deliveries that lacked a field have got it in later hours, as when
// the step that sets it had only paused.
func gainedLater(field int, later []model.Traffic, lacking int64) bool {
	var surplus int64
	for i := range later {
		surplus += later[i].Gained[field] - later[i].Deliveries
		if absentOf*(lacking-surplus) <= lacking {
			return true
		}
	}
	return false
}

// absent returns the incident of a run of hours without a field, if most new deliveries used to get the field.
// A known incident continues even when the absence has become usual.
func (r *Recorder) absent(field int, allHours, run []model.Traffic) (model.Incident, bool) {
	from, to, now := run[0].Hour, run[len(run)-1].Hour+1, sum(run)
	in, known := r.incident(Absent, field, run)
	in.Count = now.Deliveries - now.Gained[field]
	if now.Deliveries < minDeliveries || known {
		return in, now.Deliveries >= minDeliveries
	}
	share := func(a model.Traffic) float64 { return float64(a.Gained[field]) / float64(max(1, a.Deliveries)) }
	// The mix of deliveries depends on the time of day, and a field that comes with a later event is absent each
	// morning.
	compared := func(period int64) model.Traffic {
		return sum(between(allHours, from-period/hour, min(from, to-period/hour)))
	}
	hasHours := func(from, to int64) bool { return len(between(allHours, from/hour, to/hour)) > 0 }
	before, step := periods(from*hour, allHours[0].Hour*hour, hasHours)
	in.From = step // see comparedPeriod
	usualShare := usual(before, func(period int64) float64 { return share(compared(period)) })
	used := min(1, share(sum(between(allHours, 0, from))), usualShare)
	enoughDeliveries := float64(now.Deliveries) >= minDeliveries+2*(1-used)*moreDeliveries
	// One upload without the field lowers the share of an hour, but not the number of deliveries that get the field.
	usualGains := usual(before, func(period int64) int64 { return compared(period).Gained[field] })
	fewGains := absentOf*now.Gained[field] <= now.Deliveries && 4*now.Gained[field] <= usualGains
	lasting := len(run) > 1 && enoughDeliveries
	return in, used >= 0.5 && lasting && fewGains
}

// Counted reports whether the field of an incident affects any count. A dimension does only if deliveries are counted by it.
func Counted(in *model.Incident, dimensions []string) bool {
	_, isDimension := model.ParseDimension(in.Field)
	return !isDimension || slices.Contains(dimensions, in.Field)
}

// OnDaysOff reports whether an absence is confined to days off, but was compared with working days. Those may have
// another mix of deliveries. The calendar may be nil.
func OnDaysOff(in *model.Incident, calendar *model.Calendar) bool {
	at := in.At + nanos(2*hour) // the last hour of a working day may lack the field too
	if in.Cause != Absent || !isDayOff(calendar, at) {
		return false
	}
	comparedWithWorkingDay := !isDayOff(calendar, at-nanos(comparedPeriod(in)))
	return comparedWithWorkingDay && calendar.Add(at, 0) >= EndOf(in)
}

func isDayOff(c *model.Calendar, at int64) bool { return c.Add(at, 0) != at }
