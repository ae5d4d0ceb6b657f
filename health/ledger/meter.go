package ledger

import (
	"cmp"
	"slices"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// maxHours limits the entries of a Meter, and so the size of a tally. An epoch has more only if it holds months of a
// sparse topic, or if its timestamps are arbitrary.
const maxHours = 3000

// Meter counts the records of topics by hour. The zero value is ready to use.
type Meter struct {
	hours []model.Activity
	last  int // the index that was used last
}

// Event is what is known about a record that is not ignored, or about one of its events.
type Event struct {
	*input.Decoded
	Reason    model.Reason      // "" unless it was rejected
	Zoneless  bool              // its event time has no zone of its own
	Times     changeevent.Times // if it is a change
	Replayed  bool              // it is the replay of a dead letter
	Scheduled bool              // it has a start time, or may have had one
}

// Event counts an event.
func (m *Meter) Event(source string, at int64, e Event) {
	a, n := m.hour(source, at/hour), int64(1+e.More)
	if a.Events == 0 || at < a.First {
		a.First = at
	}
	a.Events, a.Last = a.Events+n, max(a.Last, at)
	if e.Reason != "" {
		a.Rejected, a.LastRejected = addReason(a.Rejected, e.Reason, n), max(a.LastRejected, at)
	}
	if shift, checked := ShiftOfEvent(e, at); checked {
		a.Zoneless++
		a.Shift = vote(a.Shift, shift)
	}
	a.Traffic.Scheduled = a.Traffic.Scheduled || e.Scheduled
	isCorrection := e.Event.Correction != nil && !e.Event.Correction.FromStream()
	if e.Replayed || isCorrection {
		a.Traffic.Published += n // an operator's work must not hide a dead feed
		return
	}
	feed.Count(&a.Traffic, at, e.Decoded, e.Reason == "")
	start, late := feed.LateHour(&e.Event, at)
	if late && e.Reason == "" {
		m.hour(source, start).Traffic.Late++
	}
}

// Changed counts what an event has done to the table.
func (m *Meter) Changed(source string, at int64, e *model.Event, change feed.Change) {
	if start, recent := feed.GainHour(e, at); recent {
		feed.CountChange(m.hour(source, start), change)
	}
}

// Rejected counts the rejection of an event that its source has already counted. replayed means
// that the source had rejected it before.
func (m *Meter) Rejected(source string, at int64, reason model.Reason, replayed bool) {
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
func (m *Meter) Add(other *model.Activity) {
	a, traffic := m.hour(other.Source, other.Start), feed.Of(other)
	addActivity(a, other)
	feed.Add(&a.Traffic, &traffic)
}

// Take returns the activity since the last call, and resets m. It is the only increment in a tally:
// absolute numbers would put a week of hours into every commit.
func (m *Meter) Take() []model.Activity {
	all := m.hours
	for i := range all {
		feed.Shorten(&all[i])
	}
	*m = Meter{}
	return all
}

func (m *Meter) hour(source string, start int64) *model.Activity {
	if m.last < len(m.hours) && m.hours[m.last].Start == start && m.hours[m.last].Source == source {
		return &m.hours[m.last]
	}
	for i := range slices.Backward(m.hours) {
		if a := &m.hours[i]; a.Start == start && a.Source == source {
			m.last = i
			return a
		}
	}
	if len(m.hours) >= maxHours {
		m.mergeOldest()
	}
	m.hours = append(m.hours, model.Activity{Source: source, Start: start})
	m.last = len(m.hours) - 1
	return &m.hours[m.last]
}

// mergeOldest merges the oldest third of the entries into one for each topic, because the newest decide on warnings.
func (m *Meter) mergeOldest() {
	slices.SortFunc(m.hours, func(a, b model.Activity) int { return cmp.Compare(a.Start, b.Start) })
	var merged []model.Activity
	for _, old := range m.hours[:maxHours/3] {
		if i := slices.IndexFunc(merged, func(a model.Activity) bool { return a.Source == old.Source }); i >= 0 {
			addActivity(&merged[i], &old)
			feed.Add(&merged[i].Traffic, &old.Traffic)
		} else if len(merged) < maxTopics {
			merged = append(merged, old)
		}
	}
	m.hours = slices.Replace(m.hours, 0, maxHours/3, merged...)
}

func addActivity(a, other *model.Activity) {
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

func addReason(counts []model.ReasonCount, reason model.Reason, n int64) []model.ReasonCount {
	for i := range counts {
		if counts[i].Reason == reason {
			counts[i].Events += n
			return counts
		}
	}
	return append(counts, model.ReasonCount{Reason: reason, Events: n})
}

func rejected(a *model.Activity) (n int64) {
	for _, c := range a.Rejected {
		n += c.Events
	}
	return n
}
