package feed

import (
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/counting/closings"
	"deliverystat/model"
)

// PastKey returns the key of the row of count-per-status that also holds the baselines. Its counts change only with the
// settings.
func PastKey() string { return codecs.TotalKey(closings.Marker) }

// Attach gives the topics of a checkpoint row their stored baselines and handovers. A topic without a feed gets none: its
// checkpoint row has not recorded what arrived since the baseline was stored, so the baseline has a hole.
func Attach(p *model.CountsCheckpointRow, pasts []model.TopicLedger) {
	for i := range p.Topics {
		for j := range pasts {
			if t := &p.Topics[i]; t.Source == pasts[j].Source && t.Feed.Last != 0 {
				t.Feed.Past, t.Handovers = pasts[j].Feed.Past, pasts[j].Handovers
			}
		}
	}
}

// Recorder keeps the baseline of one topic in count-per-status.
type Recorder struct {
	feed     model.Feed      // feed.Past includes the hours of recent
	recent   []model.Traffic // what has arrived since the baseline was last written
	accepted int64           // the record timestamp of the last accepted event
	others   func(hour int64) int64
	problems [numChecked - promisedBy]string // the latest of each time
	changed  bool                            // since the fields were judged
	scratch  []model.Traffic                 // see baselineOf

	checked     time.Time // by ConfirmSilence
	checkedLast int64     // feed.Last at that time

	// Each checkpoint row repeats the recent hours until the baseline is written again. repeatedHours is the sum
	// of the hours that were repeated so, which [Recorder.PastDue] compares with the size of the baseline.
	repeatedHours int
	rewrite       bool // the stored baseline is wrong, and must be written with the next checkpoint row
}

// NewRecorder returns a recorder that continues from a feed and its baseline. others returns the sum of
// [Recorder.Deliveries] over all topics.
func NewRecorder(f model.Feed, others func(hour int64) int64) *Recorder {
	r := &Recorder{feed: f, recent: f.Recent, accepted: f.Last, others: others, changed: true}
	r.feed.Recent = nil
	for i := range f.Recent {
		r.feed.Past = addHour(r.feed.Past, &f.Recent[i])
	}
	return r
}

// maxProblem bounds what other producers of the input can make a checkpoint row hold.
const maxProblem = 300

// Add adds the result of [Of].
func (r *Recorder) Add(a *model.Traffic) {
	f := &r.feed
	r.rewrite = r.rewrite || f.Last == 0 && a.Last != 0 // see Attach
	f.Last = max(f.Last, a.Last)
	if a.Newest != 0 {
		f.Unproved = max(0, min(f.Unproved, f.Newest-a.Newest))
		f.Newest, r.accepted = max(f.Newest, a.Newest), max(r.accepted, a.Last)
	} else if a.Last-r.accepted > slot {
		// Rejected events have no event time. They show that the feed is alive, but not that a backlog has ended.
		f.Newest, f.Unproved = max(f.Newest, a.Last), f.Unproved+max(0, a.Last-f.Newest)
	}
	hasEvents := a.Events+a.Deliveries+a.Late > 0 || a.Slots != 0
	hasFields := a.Gained != [numFields]int64{} || a.Waiting != [numFields]int64{}
	if hasEvents || hasFields {
		f.Past, r.recent, r.changed = addHour(f.Past, a), addHour(r.recent, a), true
	}
	for i := range r.problems {
		problem := *problemIn(a, promisedBy+i)
		if problem != "" && len(problem) <= maxProblem {
			r.problems[i] = problem
		}
	}
	if a.Repaired != 0 {
		r.repair(a.Hour, a.Repaired)
	}
}

// NoteClock limits the times of the feed to the wall clock. Those times never go back otherwise, so one event from
// a fast clock would hide an outage for as long as that clock is ahead.
func (r *Recorder) NoteClock(now time.Time) {
	f, limit := &r.feed, now.UnixMilli()+clockTolerance
	if f.Last > limit {
		f.Last, f.Newest, f.Current = now.UnixMilli(), min(f.Newest, now.UnixMilli()), min(f.Current, now.UnixMilli())
		r.accepted = min(r.accepted, f.Last)
	}
}

// clockTolerance is how far the clocks of producers and replicas usually differ at most.
const clockTolerance = 5 * second

// NoteLive records the live deliveries in the newest hour, unless the feed has stopped since.
func (r *Recorder) NoteLive(live int64, now time.Time) {
	f := &r.feed
	i, found := findHour(f.Past, f.Last/hour)
	if found && now.UnixMilli()-f.Last < minSilence && live > f.Past[i].Live {
		f.Past[i].Live = live
		r.recent = addHour(r.recent, &model.Traffic{Hour: f.Last / hour, Live: live})
	}
}

// ConfirmSilence sets SilentAt if the feed is silent and has not advanced for a minute, and reports whether it did.
// Without SilentAt, a reader of the counts cannot tell a silent feed from processors that have stopped or are behind.
func (r *Recorder) ConfirmSilence(now time.Time) bool {
	f := &r.feed
	if now.Sub(r.checked) < time.Minute {
		return false
	}
	advanced := f.Last != r.checkedLast
	r.checked, r.checkedLast = now, f.Last
	alreadyConfirmed := f.SilentAt > f.Last
	if advanced || alreadyConfirmed {
		return false
	}
	if !MayHaveStopped(f, now) || Judge(f, now.UTC(), nil).State != Silent {
		return false
	}
	f.SilentAt = now.UnixMilli()
	return true
}

// addHour adds the counts of a to its hour, and drops the oldest hours beyond the limit. Empty hours are not stored,
// so a silence of any length keeps the baseline from before the silence.
func addHour(hours []model.Traffic, a *model.Traffic) []model.Traffic {
	i, found := findHour(hours, a.Hour)
	if !found {
		hours = slices.Insert(hours, i, model.Traffic{Hour: a.Hour})
	}
	addCounts(&hours[i], a)
	return hours[max(0, len(hours)-baselineHours-1):]
}

// maxRecent limits the hours of a topic in a checkpoint row.
const maxRecent = 48

// PastDue reports whether the baseline should be written with the next checkpoint row. That is usually when the
// checkpoint rows have repeated more hours than the whole baseline has.
func (r *Recorder) PastDue() bool {
	return r.rewrite || r.repeatedHours+len(r.recent)-1 > len(r.feed.Past) || len(r.recent) > maxRecent
}

// TakePast returns at most the newest limit hours, which are valid until r changes. The caller must write them
// together with the next checkpoint row.
func (r *Recorder) TakePast(limit int) []model.Traffic {
	r.feed.Past = r.feed.Past[max(0, len(r.feed.Past)-limit):]
	r.recent, r.repeatedHours, r.rewrite = nil, 0, false
	return r.feed.Past
}

// Deliveries returns the new deliveries of an hour.
func (r *Recorder) Deliveries(h int64) int64 { return sum(between(r.feed.Past, h, h+1)).Deliveries }

// Scheduled reports whether deliveries of the topic have had start times.
func (r *Recorder) Scheduled() bool {
	return slices.ContainsFunc(r.feed.Past, func(a model.Traffic) bool { return a.Gained[startsAt] > 0 })
}

// Checkpoint returns the feed for a checkpoint row. Incidents that ended before expired have no effect any more.
func (r *Recorder) Checkpoint(source string, reached Threshold, expired int64) model.Feed {
	f := &r.feed
	r.repeatedHours += max(0, len(r.recent)-1)
	if r.changed {
		f.Fields, r.changed = r.judgeFields(source, reached), false
	}
	if f.Last-f.Newest < minSilence || f.Last-silentSince(f) < minSilence {
		f.Current = f.Last
	}
	if f.SilentAt < f.Last {
		f.SilentAt = 0
	}
	oldest := max(expired, f.Last-MaxIncidentAge)
	f.Fields = slices.DeleteFunc(f.Fields, func(in model.Incident) bool { return millis(EndOf(&in)) < oldest })
	return model.Feed{
		Last: f.Last, Newest: f.Newest, Current: f.Current, Unproved: f.Unproved, SilentAt: f.SilentAt,
		Steps: f.Steps, Leads: f.Leads,
		Recent: append([]model.Traffic(nil), r.recent...), Fields: append([]model.Incident(nil), f.Fields...),
	}
}
