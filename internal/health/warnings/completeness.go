package warnings

import (
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/health/feed"
)

// Completeness says which events the counts presumably lack, because their producers have not sent them.
type Completeness struct {
	// Until is the time up to which the awaited topics are complete. It is the present if none is behind.
	Until time.Time
	// Awaited is the topic that has set Until, or nil. Status is its status.
	Awaited *codecs.TopicLedger
	Status  feed.Status
	// Gaps are the times for which a topic has sent no events, and is not awaited. Those of one topic are in the order of time.
	Gaps []Gap
}

// Gap is a time for which the events of a topic are missing.
type Gap struct {
	Source   string // "" for the input
	From, To time.Time
}

// CompletenessOf judges the topics at f.Now, whose zone is that of the opening hours. It leaves out the unread sources,
// whose newest events are still to be counted.
func CompletenessOf(f *Facts, unread ...string) Completeness {
	c := Completeness{Until: f.Now}
	var proved time.Time
	if f.Comparison != nil {
		proved = f.Comparison.ProvedAt
	}
	for i := range f.Counts.Topics {
		t := &f.Counts.Topics[i]
		if !IsFeed(f.Counts, t) || slices.Contains(unread, t.Source) {
			continue
		}
		status := feed.Judge(&t.Feed, f.Now, f.Calendar)
		if status.Awaited && status.Until.Before(c.Until) && !f.acknowledged(new(silenceOf(t))) {
			c.Until, c.Awaited, c.Status = status.Until, t, status
		}
		for _, gap := range gapsOf(f, t, proved) {
			c.Gaps = append(c.Gaps, Gap{t.Source, gap.From, gap.To})
		}
		switch {
		case !status.Missing:
		case status.Awaited || status.Limited: // a busy source may have had an event for any delivery since
			c.Gaps = append(c.Gaps, Gap{t.Source, status.Until, f.Now.Add(time.Minute)})
		default:
			// A delivery with a later event may belong to another source. The minute allows for the clock of the producer.
			c.Gaps = append(c.Gaps, Gap{t.Source, status.Until, status.Until.Add(time.Minute)})
		}
	}
	return c
}

// AwaitsReread returns the newest unacknowledged incident of a changed profile, or false if there is none.
func AwaitsReread(f *Facts) (newest codecs.Incident, found bool) {
	for _, in := range f.Counts.Incidents {
		if in.Cause == CauseProfileChanged && in.At >= newest.At && !f.acknowledged(&in) {
			newest, found = in, true
		}
	}
	return newest, found
}

// AffectRows reports whether one of the warnings may concern the row of any delivery.
func AffectRows(all []codecs.Warning) bool {
	return slices.ContainsFunc(all, func(w codecs.Warning) bool { return Describing(&w).Reach == AnyRow })
}
