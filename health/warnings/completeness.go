package warnings

import (
	"slices"
	"time"

	"deliverystat/health/feed"
	"deliverystat/health/handover"
	"deliverystat/model"
)

// Completeness says which events the counts presumably lack, because their producers have not sent them.
type Completeness struct {
	// Until is the time at which a delivery can be judged if it may depend on any topic.
	Until time.Time
	// YoungUntil is Until for only the young sources, on which every delivery may depend.
	YoungUntil time.Time
	// Sources has each topic by itself.
	Sources []SourceCompleteness
	// Gaps are the times for which a topic has sent no events. Those of one topic are in the order of time.
	Gaps []Doubt
}

// SourceCompleteness says how far one topic has sent its events.
type SourceCompleteness struct {
	Source string // empty for the input
	Until  time.Time
	Outage bool // Until is behind, and the baseline confirms that many events are missing
}

// judgedTopic is a topic with its status, and with the results of [feed.Lag].
type judgedTopic struct {
	*model.TopicLedger
	status feed.Status
	lag    time.Duration
	busy   bool
}

// CompletenessOf judges the topics at f.Now, whose zone is that of the opening hours. It leaves out the unread sources,
// whose newest events are still to be counted.
//
// A topic whose events are always old must not delay the deliveries of a faster topic. So for Until, it may be behind by
// the difference between their ages. The age of the freshest busy topic is always waited for.
func CompletenessOf(f *Facts, unread ...string) Completeness {
	var c Completeness
	var watched []judgedTopic
	for i := range f.Counts.Topics {
		t := judgedTopic{TopicLedger: &f.Counts.Topics[i]}
		if !IsFeed(f.Counts, t.TopicLedger) || slices.Contains(unread, t.Source) {
			continue
		}
		t.status = feed.Judge(&t.Feed, f.Now, f.Calendar)
		c.Gaps = append(c.Gaps, doubtsOfGaps(f, t.TopicLedger)...)
		if t.status.Missing {
			c.Gaps = append(c.Gaps, doubtOfStop(f, t.TopicLedger, t.status))
		}
		if f.acknowledged(new(silenceOf(t.TopicLedger))) {
			c.Sources = append(c.Sources, SourceCompleteness{Source: t.Source, Until: f.Now})
			continue
		}
		t.lag, t.busy = feed.Lag(&t.Feed)
		watched = append(watched, t)
	}
	lag := leastLag(watched)
	c.Until, c.YoungUntil = f.Now.Add(-lag), f.Now
	for _, t := range watched {
		c.Sources = append(c.Sources, t.completeness(f))
		until := t.until(f.Now, lag)
		c.Until = earlier(c.Until, until)
		if handover.IsYoung(&t.Handovers) && t.status.Awaited {
			c.YoungUntil = earlier(c.YoungUntil, until)
		}
	}
	return c
}

// until returns the time up to which t is complete, apart from the part of its usual age that exceeds lag.
func (t *judgedTopic) until(now time.Time, lag time.Duration) time.Time {
	if !t.status.Awaited {
		return now.Add(-lag)
	}
	sent := max(t.Feed.Newest-t.Feed.Unproved, t.status.Until.Add(-lag).UnixMilli())
	return earlier(time.UnixMilli(sent), now.Add(-lag))
}

// ordinaryWait limits the wait for one of several sources while its pause is ordinary. With a topic for each carrier, many
// topics have minutes between their events. In return, the first minutes of such a topic's outage are judged without its events.
const ordinaryWait = 2 * time.Minute

// completeness judges t for the deliveries that depend on it.
func (t *judgedTopic) completeness(f *Facts) SourceCompleteness {
	if t.status.Ordinary && len(f.Counts.Sources) > 1 && !handover.IsYoung(&t.Handovers) {
		behind := min(f.Now.Sub(t.until(f.Now, t.lag)), t.lag+ordinaryWait)
		return SourceCompleteness{Source: t.Source, Until: f.Now.Add(-behind)}
	}
	if t.busy || t.status.Awaited {
		return SourceCompleteness{t.Source, t.until(f.Now, t.lag), isOutage(t.status)}
	}
	if until, found := feed.BatchesUntil(&t.Feed, f.Now, f.Calendar); found {
		return SourceCompleteness{t.Source, until, t.status.State == feed.Silent}
	}
	return SourceCompleteness{Source: t.Source, Until: f.Now}
}

// UntilOf returns the time up to which one topic is complete, or the zero time if it was not judged.
func (c *Completeness) UntilOf(source string) time.Time {
	for _, s := range c.Sources {
		if s.Source == source {
			return s.Until
		}
	}
	return time.Time{}
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// DependenciesOf returns on which topics the deliveries depend.
func DependenciesOf(c *model.Counts) *handover.Dependencies {
	return handover.NewDependencies(c.Topics, func(t *model.TopicLedger) bool { return !IsFeed(c, t) })
}

// isOutage reports whether the baseline of an awaited topic confirms that many events are missing.
func isOutage(s feed.Status) bool {
	return s.Awaited && s.Missing && !s.MayBeHarmless()
}

// leastLag returns the lag of the freshest busy topic, or 0 if none is busy.
func leastLag(topics []judgedTopic) time.Duration {
	var lags []time.Duration
	for _, t := range topics {
		if t.busy || t.status.Awaited {
			lags = append(lags, t.lag)
		}
	}
	if len(lags) == 0 {
		return 0
	}
	return slices.Min(lags)
}

func doubtsOfGaps(f *Facts, t *model.TopicLedger) (all []Doubt) {
	for _, gap := range gapsOf(f, t) {
		d := Doubt{Type: SourceGap, Source: t.Source, From: gap.From, To: gap.To, incident: incidentOfGap(t, &gap)}
		d.Acknowledged = f.acknowledged(&d.incident)
		_, warns := gapWarns(f, &gap)
		hasWarning := warns && !d.Acknowledged
		if hasWarning || !gap.Repeats {
			all = append(all, d)
		}
	}
	return all
}

// doubtOfStop returns the doubt about a topic that has stopped. A busy topic may have had an event for any delivery
// since, so its doubt has no end.
func doubtOfStop(f *Facts, t *model.TopicLedger, status feed.Status) Doubt {
	d := Doubt{Type: SourceSilent, Source: t.Source, From: status.Until, incident: silenceOf(t)}
	d.Acknowledged = f.acknowledged(&d.incident)
	if !status.Awaited && !status.Limited {
		// A delivery with a later event may belong to another source, unless it is known to depend on this one; see
		// [Doubt.ForDependent]. The minute allows for the clock of the producer.
		d.To = status.Until.Add(time.Minute)
	}
	return d
}

// AwaitsReread returns the newest unacknowledged incident of a changed profile, or false if there is none.
func AwaitsReread(f *Facts) (newest model.Incident, found bool) {
	for _, in := range f.Counts.Incidents {
		if in.Cause == CauseProfileChanged && in.At >= newest.At && !f.acknowledged(&in) {
			newest, found = in, true
		}
	}
	return newest, found
}
