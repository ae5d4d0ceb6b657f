package warnings

import (
	"slices"
	"time"

	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// Watched reports whether a topic is compared with its past.
func Watched(c *model.Counts, t *model.TopicLedger) bool {
	return IsFeed(c, t) && feed.Known(&t.Feed)
}

// IsFeed reports whether a topic is expected to have events. The input is not if there are sources, because its own producers
// may have moved to them.
func IsFeed(c *model.Counts, t *model.TopicLedger) bool {
	return slices.Contains(c.Sources, t.Source) || t.Source == "" && len(c.Sources) == 0
}

// GeneralCalendar returns the working days of all deliveries, or nil. A holiday of one region must not hide that the feed of
// all others has stopped.
func GeneralCalendar(l *model.Limits) *model.Calendar {
	return l.CalendarOf(&[model.NumDimensions]string{})
}

// stoppedFeeds is the judgment of the topics at one time.
type stoppedFeeds struct {
	found       []found
	stopped     []*model.TopicLedger // interrupted or silent
	interrupted []*model.TopicLedger
	unread      []*model.TopicLedger // they seem to have stopped, but have not been read far enough to tell

	// gapsWithoutWarning were only interruptions, or have too few waiting deliveries. That number can rise again,
	// because it is estimated, and because a late source adds deliveries with old events.
	gapsWithoutWarning []model.Incident
	// unreadGaps cannot be judged until their topics have been read further.
	unreadGaps []model.Incident
}

// found is a warning, and the incident that an operator acknowledges.
type found struct {
	incident model.Incident
	warning  model.Warning
}

// judgeFeeds finds the topics that have no recent events, or have had a gap.
func judgeFeeds(f *Facts) *stoppedFeeds {
	s := &stoppedFeeds{}
	for i := range f.Counts.Topics {
		t := &f.Counts.Topics[i]
		if IsFeed(f.Counts, t) {
			s.addState(f, t)
			s.addGaps(f, t)
		}
	}
	// Without a known past, the measure of ignored records is a fixed working time.
	for _, r := range f.Counts.Rejections {
		if r.Reason != model.AllIgnored {
			continue
		}
		t := topicOf(f.Counts, r.Source)
		due := f.Calendar.Add(time.UnixMilli(t.LastEvent).UnixNano(), ledger.MaxIgnoring)
		if (f.Calendar == nil || due < time.UnixMilli(t.LastIgnored).UnixNano()) && !Watched(f.Counts, t) {
			s.addIgnored(t)
		}
	}
	return s
}

func (s *stoppedFeeds) addState(f *Facts, t *model.TopicLedger) {
	if !feed.MayHaveStopped(&t.Feed, f.Now) {
		return
	}
	state := feed.Judge(&t.Feed, f.Now, f.Calendar).State
	if state == feed.Normal {
		return
	}
	// A topic whose events are only waiting to be read has not stopped.
	proved := feed.Judge(&t.Feed, f.readUntil(t), f.Calendar).State
	if proved < state {
		s.unread = append(s.unread, t)
	}
	switch min(state, proved) {
	case feed.Normal:
		return
	case feed.Interrupted:
		s.interrupted = append(s.interrupted, t)
	case feed.Silent:
		newest := time.UnixMilli(t.Feed.Newest).UTC()
		w := model.Warning{Type: SourceSilent, Source: t.Source, EventTime: newest}
		s.found = append(s.found, found{silenceOf(t), Described(w, map[string]string{"age": age(f.Now.Sub(newest))})})
		if ledger.Ignores(t) {
			s.addIgnored(t)
		}
	}
	s.stopped = append(s.stopped, t)
}

// addIgnored uses the incident of the silence, so that one acknowledgment is enough.
func (s *stoppedFeeds) addIgnored(t *model.TopicLedger) {
	s.found = append(s.found, found{silenceOf(t), Described(model.Warning{Type: EventsIgnored, Source: t.Source, Share: 1}, nil)})
}

func (s *stoppedFeeds) addGaps(f *Facts, t *model.TopicLedger) {
	for _, gap := range gapsOf(f, t) {
		if gap.Began >= t.Feed.Current { // the silence has not ended
			continue
		}
		incident := incidentOfGap(t, &gap)
		waiting, warns := gapWarns(f, &gap)
		if f.readUntil(t).Before(gap.To) { // the partition that is ahead in a backlog has pauses that the others will fill
			s.unreadGaps = append(s.unreadGaps, incident)
			if warns && !slices.Contains(s.unread, t) {
				s.unread = append(s.unread, t)
			}
			continue
		}
		if !warns {
			s.gapsWithoutWarning = append(s.gapsWithoutWarning, incident)
			continue
		}
		w := model.Warning{Type: SourceGap, Source: t.Source, Count: waiting, EventTime: gap.From.UTC()}
		s.found = append(s.found, found{
			incident,
			Described(w, map[string]string{"from": gap.From.UTC().Format(time.RFC3339), "to": gap.To.UTC().Format(time.RFC3339)}),
		})
	}
}

// gapsOf returns the gaps of a topic, without those that a comparison or the opening hours explain. The first silence
// under new opening hours remains, because a warning must not end merely because its fault has happened again.
func gapsOf(f *Facts, t *model.TopicLedger) []feed.Gap {
	return slices.DeleteFunc(slices.Clone(f.Cache.gaps(f, t)), func(gap feed.Gap) bool {
		return gap.To.Before(f.CleanAt()) || gap.Repeats && !gap.Silent
	})
}

// gapWarns returns how many deliveries have had no event since a gap began, and whether that is a warning.
func gapWarns(f *Facts, gap *feed.Gap) (waiting int64, warns bool) {
	waiting, clearShare := gap.Waiting(f.Counts.LastEvents)
	return waiting, gap.Silent && clearShare
}

// incidentOfGap returns the incident that the silence had, because an expected silence leaves no gap.
func incidentOfGap(t *model.TopicLedger, gap *feed.Gap) model.Incident {
	return model.Incident{Cause: SourceSilent, Source: t.Source, At: gap.Began}
}

// silenceOf returns the incident that an operator acknowledges if a topic is interrupted or silent.
func silenceOf(t *model.TopicLedger) model.Incident {
	return model.Incident{Cause: SourceSilent, Source: t.Source, At: t.Feed.Current}
}

// presentStops returns the incidents of the topics that are interrupted, and those of the gaps that the present stops may
// leave. If a topic resumes within the hour of its last record, only the slot of that record is stored.
func (s *stoppedFeeds) presentStops(f *Facts) (all []model.Incident) {
	for _, t := range s.stopped {
		in := silenceOf(t)
		if slices.Contains(s.interrupted, t) {
			all = append(all, in)
		}
		if f.Now.Truncate(time.Hour).UnixMilli() <= in.At {
			in.At = feed.MiddleOfSlot(in.At)
			all = append(all, in)
		}
	}
	return all
}

// Interrupted returns the topics that are interrupted but not silent, unless that is acknowledged. That is no warning yet.
func Interrupted(f *Facts) (all []model.Interruption) {
	for _, t := range f.Cache.feeds(f).interrupted {
		if !f.acknowledged(new(silenceOf(t))) {
			all = append(all, model.Interruption{Source: t.Source, EventTime: time.UnixMilli(t.Feed.Newest - t.Feed.Unproved).UTC()})
		}
	}
	return all
}

// OfUnread returns a warning for each topic that would be silent, had it been read up to the present. It is for readers
// that do not report their staleness.
func OfUnread(f *Facts) (all []model.Warning) {
	for _, t := range f.Cache.feeds(f).unread {
		listed := slices.ContainsFunc(all, func(w model.Warning) bool { return w.Source == t.Source })
		if !listed && feed.Judge(&t.Feed, f.Now, f.Calendar).State == feed.Silent {
			w := model.Warning{Type: SourceUnavailable, Source: t.Source, Reason: "unread"}
			all = append(all, Described(w, map[string]string{"age": age(f.Now.Sub(time.UnixMilli(t.Feed.Newest)))}))
		}
	}
	return all
}

func topicOf(c *model.Counts, source string) *model.TopicLedger {
	for i := range c.Topics {
		if c.Topics[i].Source == source {
			return &c.Topics[i]
		}
	}
	return &model.TopicLedger{Source: source}
}

// age gets coarser as it grows, because each change of a text changes the entity tags.
func age(d time.Duration) string {
	switch hours := int(d.Hours()); {
	case hours < 2:
		return humanize.Count(int(d.Minutes()), "minute")
	case hours < 72:
		return humanize.Count(hours, "hour")
	default:
		return humanize.Count(hours/24, "day")
	}
}
