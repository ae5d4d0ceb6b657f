package ledger

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/codecs/stored"
	"deliverystat/health/feed"
	"deliverystat/model"
)

const (
	// maxTopics and maxWindows limit the memory that producers of the input can make a Monitor use.
	maxTopics  = 65
	maxWindows = 45 * 24
	// storedWindows is how many of the newest hours and days are in the checkpoint row, which every
	// commit writes. Older ones matter only while the partitions of a backlog are hours apart.
	storedWindows = 2
	// The pasts of all topics share one record. Up to 30 topics have all that is compared, unless their numbers are
	// very large.
	maxPastHours, maxPastBytes = 16_000, 900_000
)

// Monitor adds up the activity of all partitions, and decides on the warnings that need those sums.
type Monitor struct {
	threshold   threshold
	retention   time.Duration
	topics      []model.TopicLedger
	feeds       map[string]*feed.Recorder // of the topics
	differSince int64
	cameOfAge   bool // a source is no longer young, which the stored pasts do not say yet
}

// NewMonitor returns a monitor with the threshold of events_refused in percent. A shift of the event
// times or a missing field expires after retention of stream time, or never if that is 0.
func NewMonitor(percent float64, retention time.Duration) *Monitor {
	return &Monitor{threshold: threshold(percent), retention: retention, feeds: map[string]*feed.Recorder{}}
}

// Restore continues from a checkpoint row, whose topics have their pasts.
func (m *Monitor) Restore(p *model.CountsCheckpointRow) {
	m.topics, m.differSince = p.Topics, p.DifferSince
	for i := range m.topics {
		t := &m.topics[i]
		m.feeds[t.Source], t.Feed = feed.NewRecorder(t.Feed, m.deliveries), model.Feed{}
	}
}

func (m *Monitor) topic(source string) *model.TopicLedger {
	i := slices.IndexFunc(m.topics, func(t model.TopicLedger) bool { return t.Source == source })
	if i < 0 {
		if len(m.topics) >= maxTopics {
			delete(m.feeds, m.topics[0].Source)
			m.topics = m.topics[1:]
		}
		m.topics, m.feeds[source] = append(m.topics, model.TopicLedger{Source: source}), feed.NewRecorder(model.Feed{}, m.deliveries)
		i = len(m.topics) - 1
	}
	return &m.topics[i]
}

// deliveries returns the new deliveries of all topics in an hour.
func (m *Monitor) deliveries(hour int64) (n int64) {
	for _, f := range m.feeds {
		n += f.Deliveries(hour)
	}
	return n
}

// Add applies the next tally of a partition.
func (m *Monitor) Add(tally *model.Tally) {
	for i := range tally.Activity {
		a := &tally.Activity[i]
		t, traffic := m.topic(a.Source), feed.Of(a)
		m.feeds[a.Source].NoteSteps(&traffic, a.Steps)
		m.feeds[a.Source].Add(&traffic)
		t.EventsRead += traffic.Events
		if traffic.Events > 0 {
			t.Ignored = 0
		}
		t.LastEvent = max(t.LastEvent, traffic.Last)
		t.Ignored, t.LastIgnored = t.Ignored+a.Ignored, max(t.LastIgnored, a.LastIgnored)
		if a.Unshifted > 0 && a.Unshifted >= t.Shift.Last {
			endShift(t)
		}
		if a.Events == 0 && len(a.Rejected) == 0 {
			continue
		}
		at, of := window(&t.Hours, a.Start), window(&t.Days, a.Start/24*24)
		m.threshold.add(&t.Hours[at], a)
		m.threshold.add(&t.Days[of], a)
		if a.Zoneless > 0 {
			noteShift(t, t.Hours[:at+1])
		}
	}
	m.addHandovers(tally.Activity)
	// A topic may have had its events before an upgrade, or before this table was created.
	seen := func(t *model.TopicLedger) { t.LastEvent = cmp.Or(t.LastEvent, Millis(tally.StreamTime)) }
	if tally.Sources == "" && tally.StreamTime != model.None {
		seen(m.topic(""))
	}
	for i := range tally.Consumed {
		s := &tally.Consumed[i]
		t := m.topic(s.Source)
		seen(t)
		t.EventTime = max(t.EventTime, s.EventTime)
		if len(s.Partitions) > 0 {
			addOffsets(t, s)
		}
	}
}

// addOffsets keeps the greatest offsets that any partition of the input has seen of a source.
func addOffsets(t *model.TopicLedger, s *model.SourceOffsets) {
	if t.TopicID != s.TopicID {
		if t.TopicID != "" && s.EventTime < t.EventTime { // from before the topic was recreated
			return
		}
		t.TopicID, t.Consumed = s.TopicID, nil
	}
	for _, o := range s.Partitions {
		i, found := slices.BinarySearchFunc(t.Consumed, o, func(a, b model.PartitionOffset) int {
			return cmp.Compare(a.Partition, b.Partition)
		})
		if found {
			t.Consumed[i].Next = max(t.Consumed[i].Next, o.Next)
		} else {
			t.Consumed = slices.Insert(t.Consumed, i, o)
		}
	}
}

// ConfirmSilences reports whether a topic has been found silent, which the next checkpoint row then says.
func (m *Monitor) ConfirmSilences(now time.Time) (found bool) {
	for _, recorder := range m.feeds {
		found = recorder.ConfirmSilence(now) || found
	}
	return found
}

// PastsDue reports whether the pasts of the topics should be written with the next checkpoint row.
func (m *Monitor) PastsDue() bool {
	return m.cameOfAge || slices.ContainsFunc(m.topics, func(t model.TopicLedger) bool { return m.feeds[t.Source].PastDue() })
}

// AppendPasts adds the pasts to their row, which must be written together with the next checkpoint row.
func (m *Monitor) AppendPasts(row []byte) []byte {
	m.cameOfAge = false
	for hours := maxPastHours; ; hours -= hours / 4 {
		var pasts []model.TopicLedger
		for i := range m.topics {
			source := m.topics[i].Source
			if past := m.feeds[source].TakePast(hours / len(m.topics)); len(past) > 0 {
				pasts = append(pasts, model.TopicLedger{Source: source, Feed: model.Feed{Past: past}, Handovers: m.topics[i].Handovers})
			}
		}
		if all := stored.AppendPasts(row, pasts); len(all)-len(row) <= maxPastBytes {
			return all
		}
	}
}

// Checkpoint decides on the warnings, given the partitions of p, and adds the result to p.
func (m *Monitor) Checkpoint(p *model.CountsCheckpointRow, now time.Time) {
	outstanding := Outstanding(p.Partitions)
	m.adopt(outstanding)
	expired := int64(0)
	for i := 0; m.retention > 0 && i < len(p.Partitions); i++ {
		expired = max(expired, Millis(min(p.Partitions[i].StreamTime, now.UnixNano()))-m.retention.Milliseconds())
	}
	live := feed.Live(lastEvents(p.Partitions))
	for i := range m.topics {
		t, expired := &m.topics[i], expired
		m.feeds[t.Source].NoteClock(now)
		m.feeds[t.Source].NoteLive(live, now)
		if m.feeds[t.Source].Scheduled() { // an affected delivery stays live until it starts
			expired -= model.MaxStartAhead.Milliseconds()
		}
		inHour := m.threshold.check(t.Source, t.Hours, hour, outstanding)
		if inDay := m.threshold.check(t.Source, t.Days, day, outstanding); inHour || inDay {
			t.Raised = max(now.UnixNano(), t.Raised+1)
		}
		t.Hours, t.Days = trim(t.Hours), trim(t.Days)
		if t.Shift.Last < expired {
			t.Shift, t.ShiftEnded = model.Shift{}, false
		}
		stored := *t
		stored.Handovers = model.Handovers{}
		stored.Feed = m.feeds[t.Source].Checkpoint(t.Source, m.threshold.reached, expired)
		stored.Hours = oneAlarmPerDay(keep(t.Hours, func(w *model.Window) bool { return w.Alarm.Rejected > 0 }))
		stored.Days = keep(t.Days, func(w *model.Window) bool { return len(w.Rejected) > 0 })
		stored.Consumed = slices.Clone(t.Consumed)
		if len(t.Consumed) > 0 && slices.Contains(Sources(p.Partitions), t.Source) {
			stored.Consumed, stored.TopicID = nil, ""
		}
		p.Topics = append(p.Topics, stored)
	}
	if !sourcesDiffer(p.Partitions) {
		m.differSince = 0
	} else if m.differSince == 0 {
		m.differSince = now.UnixNano()
	}
	p.DifferSince = m.differSince
}

// adopt adds the outstanding events whose activity has not arrived, as during a rolling upgrade or
// after the loss of the counts table. Their hour is unknown, so they count as the last events of
// their day, and all others of that day lower their share.
func (m *Monitor) adopt(outstanding []model.Balance) {
	for _, b := range outstanding {
		t := m.topic(b.Source)
		i := window(&t.Days, b.Day*24)
		w := &t.Days[i]
		for _, known := range w.Rejected {
			if known.Reason == b.Reason {
				b.Count -= known.Events
			}
		}
		if b.Count > 0 {
			w.Rejected, w.LastRejected = addReason(w.Rejected, b.Reason, b.Count), (b.Day+1)*day-1
		}
	}
}

// oneAlarmPerDay merges the older hours of each day into its last one, which is all that a warning needs.
func oneAlarmPerDay(hours []model.Window) (merged []model.Window) {
	for i, w := range hours {
		if i+1 < len(hours)-storedWindows && hours[i+1].Start/24 == w.Start/24 {
			next := &hours[i+1]
			for _, c := range w.Rejected {
				next.Rejected, next.Alarm.Rejected = addReason(next.Rejected, c.Reason, c.Events), next.Alarm.Rejected+c.Events
			}
			next.Alarm.Events += w.Alarm.Events
		} else {
			merged = append(merged, w)
		}
	}
	return merged
}

// trim drops the oldest windows beyond maxWindows, except for those with outstanding events.
func trim(all []model.Window) []model.Window {
	if len(all) <= maxWindows {
		return all
	}
	oldest := all[len(all)-maxWindows].Start
	return slices.DeleteFunc(all, func(w model.Window) bool { return w.Start < oldest && len(w.Rejected) == 0 })
}

// keep returns copies of the newest windows, and of those that are needed.
func keep(all []model.Window, needed func(*model.Window) bool) (kept []model.Window) {
	for i := range all {
		if i >= len(all)-storedWindows || needed(&all[i]) {
			w := all[i]
			w.Rejected = append([]model.ReasonCount(nil), w.Rejected...)
			kept = append(kept, w)
		}
	}
	return kept
}
