package ledger

import (
	"slices"

	"deliverystat/codecs"
)

// maxHours limits the entries of a Meter. An epoch has more only if its timestamps are arbitrary.
const maxHours = 1000

// Meter counts the records of topics by hour. The zero value is ready to use.
type Meter struct {
	hours []codecs.Activity
	last  int // the index that was used last
}

// Event counts a record that is not ignored. zoneless says that its event time has no zone of its
// own, and reason is "" unless it was rejected.
func (m *Meter) Event(source string, at int64, d *codecs.Decoded, zoneless bool, reason codecs.Reason) {
	a := m.hour(source, at/hour)
	if a.Events == 0 || at < a.First {
		a.First = at
	}
	a.Events, a.Last = a.Events+1, max(a.Last, at)
	if reason != "" {
		a.Rejected, a.LastRejected = addReason(a.Rejected, reason, 1), max(a.LastRejected, at)
	}
	if zoneless && d.Outcome == codecs.IsEvent {
		a.Zoneless++
		a.Shift = vote(a.Shift, ShiftOf(Millis(d.Event.OccurredAt), at))
	}
}

// Rejected counts the rejection of an event that its source has already counted. replayed means
// that the source had rejected it before.
func (m *Meter) Rejected(source string, at int64, reason codecs.Reason, replayed bool) {
	a := m.hour(source, at/hour)
	if replayed {
		a.Replayed++
	}
	a.Rejected, a.LastRejected = addReason(a.Rejected, reason, 1), max(a.LastRejected, at)
}

// Ignored counts an ignored record.
func (m *Meter) Ignored(source string, at int64) {
	a := m.hour(source, at/hour)
	a.Ignored, a.LastIgnored = a.Ignored+1, max(a.LastIgnored, at)
}

// Add adds what another Meter has counted.
func (m *Meter) Add(other *codecs.Activity) { addActivity(m.hour(other.Source, other.Start), other) }

// Take returns the activity since the last call, and resets m. It is the only increment in a tally:
// absolute numbers would put a week of hours into every commit.
func (m *Meter) Take() []codecs.Activity {
	all := m.hours
	*m = Meter{}
	return all
}

func (m *Meter) hour(source string, start int64) *codecs.Activity {
	if m.last < len(m.hours) && m.hours[m.last].Start == start && m.hours[m.last].Source == source {
		return &m.hours[m.last]
	}
	for i := range slices.Backward(m.hours) {
		if a := &m.hours[i]; a.Source == source && (a.Start == start || len(m.hours) >= maxHours) {
			m.last = i
			return a
		}
	}
	m.hours = append(m.hours[max(0, len(m.hours)-maxHours-maxTopics):], codecs.Activity{Source: source, Start: start})
	m.last = len(m.hours) - 1
	return &m.hours[m.last]
}

func addActivity(a, other *codecs.Activity) {
	if other.Events > 0 && (a.Events == 0 || other.First < a.First) {
		a.First = other.First
	}
	a.Events, a.Last = a.Events+other.Events, max(a.Last, other.Last)
	for _, c := range other.Rejected {
		a.Rejected = addReason(a.Rejected, c.Reason, c.Events)
	}
	a.LastRejected, a.Replayed = max(a.LastRejected, other.LastRejected), a.Replayed+other.Replayed
	a.Ignored, a.LastIgnored = a.Ignored+other.Ignored, max(a.LastIgnored, other.LastIgnored)
	a.Zoneless, a.Shift = a.Zoneless+other.Zoneless, vote(a.Shift, other.Shift)
	a.Unshifted = max(a.Unshifted, other.Unshifted)
}

func addReason(counts []codecs.ReasonCount, reason codecs.Reason, n int64) []codecs.ReasonCount {
	for i := range counts {
		if counts[i].Reason == reason {
			counts[i].Events += n
			return counts
		}
	}
	return append(counts, codecs.ReasonCount{Reason: reason, Events: n})
}

func rejected(a *codecs.Activity) (n int64) {
	for _, c := range a.Rejected {
		n += c.Events
	}
	return n
}
