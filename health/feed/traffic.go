package feed

import (
	"cmp"
	"iter"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// Fields is a set of optional fields: a bit for each, in the order of [model.Traffic].
type Fields uint8

const (
	promisedBy = int(model.NumDimensions) + iota
	startsAt
	numFields

	// closedAt can only be unreadable. A row does not show whether it had one, so it is not among the gains.
	closedAt   = numFields
	numChecked = closedAt + 1

	// newDelivery is in the result of [Gained] if the table did not know the delivery.
	newDelivery Fields = 1 << numFields
)

func fieldName(field int) string {
	if field < promisedBy {
		return model.Dimension(field).String()
	}
	return [...]string{"promised_by", "starts_at", "closed_at"}[field-promisedBy]
}

// fieldNumber returns the number of a field, or -1.
func fieldNumber(name string) int {
	for field := range numChecked {
		if fieldName(field) == name {
			return field
		}
	}
	return -1
}

// Gained returns the fields that an event adds to the row of its delivery. row is nil for a new delivery.
// Fields are counted once per delivery and not per event, because a producer may send a field with the first event,
// with a later event or with all events.
func Gained(row *model.Row, e *model.Event) (gained Fields) {
	for a := range e.Dimensions {
		if e.Dimensions[a] != "" && (row == nil || row.Dimensions[a].Value == "") {
			gained |= 1 << a
		}
	}
	var known model.ScheduleTimes
	if row == nil {
		gained |= newDelivery
	} else if e.PromisedBy|e.StartsAt != 0 {
		known = row.Schedule.Times()
	}
	if e.PromisedBy != 0 && known.PromisedBy == 0 {
		gained |= 1 << promisedBy
	}
	if e.StartsAt != 0 && known.StartsAt == 0 {
		gained |= 1 << startsAt
	}
	return gained
}

// Counting returns the fields of an event that affect a count, and whose absence is therefore a warning.
func Counting(e *model.Event, dimensions []model.Dimension) Fields {
	watched := Fields(1<<promisedBy | 1<<startsAt)
	for _, a := range dimensions {
		watched |= 1 << a
	}
	return Gained(nil, e) & watched
}

// Names yields the names of the fields in f.
func (f Fields) Names() iter.Seq[string] {
	return func(yield func(string) bool) {
		for field := range numFields {
			if f>>field&1 == 0 {
				continue
			}
			if !yield(fieldName(field)) {
				return
			}
		}
	}
}

// GainHour returns the hour in which the gains of an event count, or false if that hour is too long ago. It is the
// hour of the event time, because the record of a republished event no longer has the timestamp of its source.
func GainHour(e *model.Event, at int64) (int64, bool) {
	occurred := min(at, millis(e.OccurredAt))
	return occurred / hour, at-occurred < baselineHours*hour
}

// CountGains counts the result of [Gained].
func CountGains(a *model.Traffic, gained Fields) {
	a.Deliveries += int64(gained >> numFields)
	for field := range numFields {
		a.Gained[field] += int64(gained >> field & 1)
	}
}

// maxAge limits the age that one event adds to the mean. Otherwise a few changes of very old database rows would
// make it look usual that events are hours old.
const maxAge = day

// Count counts an event of the system of record, whose record has the timestamp at.
func Count(a *model.Traffic, at int64, d *input.Decoded, accepted bool) {
	a.Events, a.Last = a.Events+1, max(a.Last, at)
	a.Slots |= slotBit(at)
	if !accepted {
		return
	}
	occurred := min(at, millis(d.Event.OccurredAt))
	a.Age, a.Newest = a.Age+min(at-occurred, maxAge)/second, max(a.Newest, occurred)
	if d.Repairs != 0 {
		countUnreadable(a, d)
	}
}

// LateHour returns the hour in which an accepted event counts as late, or false if it is recent or too old.
func LateHour(e *model.Event, at int64) (int64, bool) {
	start, recent := GainHour(e, at)
	return start, recent && at-millis(e.OccurredAt) >= slot
}

func slotBit(at int64) int64 { return 1 << (uint64(at) % uint64(hour) / uint64(slot)) }

// Add adds other to a.
func Add(a, other *model.Traffic) {
	addCounts(a, other)
	a.Published += other.Published
	a.Scheduled, a.Repaired = a.Scheduled || other.Scheduled, a.Repaired|other.Repaired
	for field := promisedBy; field < numChecked; field++ {
		*problemIn(a, field) = cmp.Or(*problemIn(other, field), *problemIn(a, field))
	}
}

func addCounts(a, other *model.Traffic) {
	a.Events, a.Slots = a.Events+other.Events, a.Slots|other.Slots
	a.Age, a.Deliveries = a.Age+other.Age, a.Deliveries+other.Deliveries
	a.Last, a.Newest = max(a.Last, other.Last), max(a.Newest, other.Newest)
	a.Late, a.Live = a.Late+other.Late, max(a.Live, other.Live)
	for field := range numFields {
		a.Gained[field] += other.Gained[field]
		a.Waiting[field] += other.Waiting[field]
		a.Unreadable[field] += other.Unreadable[field]
	}
	a.UnreadableClosings += other.UnreadableClosings
}

// Shorten removes from the traffic of an activity what [Of] can restore. That matters at low traffic, where each
// event has an activity of its own.
func Shorten(a *model.Activity) {
	traffic := &a.Traffic
	if traffic.Published == 0 && traffic.Last == a.Last && traffic.Events == a.Events {
		if traffic.Newest != 0 {
			traffic.Newest -= a.Last + 1
		}
		traffic.Last, traffic.Events = 0, 0
		if a.Events > 0 {
			traffic.Slots &^= slotBit(a.First) | slotBit(a.Last)
		}
	}
}

// Of returns the traffic of an activity. A stored report may have none, and its events must not look like silence.
func Of(a *model.Activity) model.Traffic {
	traffic := a.Traffic
	traffic.Hour = a.Start
	if traffic.Last == 0 && traffic.Published == 0 {
		traffic.Events, traffic.Last = a.Events, a.Last
		if a.Events > 0 { // reread reports Last without events
			traffic.Slots |= slotBit(a.First) | slotBit(a.Last)
		}
		if traffic.Newest < 0 {
			traffic.Newest += a.Last + 1
		}
	}
	return traffic
}

func findHour(hours []model.Traffic, h int64) (int, bool) {
	return slices.BinarySearchFunc(hours, h, func(a model.Traffic, h int64) int { return cmp.Compare(a.Hour, h) })
}

// between returns those of the ordered hours that are in [from, to).
func between(hours []model.Traffic, from, to int64) []model.Traffic {
	i, _ := findHour(hours, from)
	n, _ := findHour(hours[i:], to)
	return hours[i : i+n]
}

func sum(hours []model.Traffic) (total model.Traffic) {
	for i := range hours {
		addCounts(&total, &hours[i])
	}
	return total
}
