package warnings

import (
	"slices"
	"time"

	"deliverystat/health/feed"
	"deliverystat/model"
)

// Completeness says which events the counts presumably lack, because their producers have not sent them.
type Completeness struct {
	// Until is the time up to which the awaited topics are complete. It is Lag ago if none is behind.
	Until time.Time
	// Awaited is the topic that has set Until, or nil. A topic with an outage takes precedence, because a lull raises
	// no alert. Status is the status of that topic.
	Awaited *model.TopicLedger
	Status  feed.Status
	// Lag is how far the freshest busy topic is always behind. Until is at least that far in the past.
	Lag time.Duration
	// Gaps are the times for which a topic has sent no events. Those of one topic are in the order of time.
	Gaps []Doubt
}

// judgedTopic is a topic with its status.
type judgedTopic struct {
	*model.TopicLedger
	status feed.Status
}

// CompletenessOf judges the topics at f.Now, whose zone is that of the opening hours. It leaves out the unread sources,
// whose newest events are still to be counted.
//
// A topic whose events are always old must not delay the notifications of a faster topic. So it may be behind by the
// difference between their ages. The age of the freshest busy topic is always waited for.
func CompletenessOf(f *Facts, unread ...string) Completeness {
	var c Completeness
	var watched []judgedTopic
	for i := range f.Counts.Topics {
		t := &f.Counts.Topics[i]
		if !IsFeed(f.Counts, t) || slices.Contains(unread, t.Source) {
			continue
		}
		status := feed.Judge(&t.Feed, f.Now, f.Calendar)
		c.Gaps = append(c.Gaps, doubtsOfGaps(f, t)...)
		if status.Missing {
			c.Gaps = append(c.Gaps, doubtOfStop(f, t, status))
		}
		if !f.acknowledged(new(silenceOf(t))) {
			watched = append(watched, judgedTopic{t, status})
		}
	}
	c.Lag = leastLag(watched)
	c.Until = f.Now.Add(-c.Lag)
	for _, t := range watched {
		until := time.UnixMilli(max(t.Feed.Newest-t.Feed.Unproved, t.status.Until.Add(-c.Lag).UnixMilli()))
		if t.status.Awaited && until.Before(c.Until) {
			c.Until = until
			c.Awaited = t.TopicLedger
			c.Status = t.status
		}
	}
	outage := slices.IndexFunc(watched, func(t judgedTopic) bool { return isOutage(t.status) })
	if c.Awaited != nil && !isOutage(c.Status) && outage >= 0 {
		c.Awaited, c.Status = watched[outage].TopicLedger, watched[outage].status
	}
	return c
}

// isOutage reports whether the baseline of an awaited topic confirms that many events are missing.
func isOutage(s feed.Status) bool {
	return s.Awaited && s.Missing && !s.MayBeHarmless()
}

// leastLag returns the lag of the freshest busy topic, or 0 if none is busy.
func leastLag(topics []judgedTopic) time.Duration {
	var lags []time.Duration
	for _, t := range topics {
		if lag, busy := feed.Lag(&t.Feed); busy || t.status.Awaited {
			lags = append(lags, lag)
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
		// A delivery with a later event may belong to another source. The minute allows for the clock of the producer.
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
