package warnings

import (
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/base/plural"
	"deliverystat/internal/domain/feed"
	"deliverystat/internal/domain/ledger"
)

// Watched reports whether a topic is compared with its past. The input is not if there are sources, because
// its own producers may have moved to them.
func Watched(c *codecs.Counts, t *codecs.TopicLedger) bool {
	return isFeed(c, t) && feed.Known(&t.Feed)
}

func isFeed(c *codecs.Counts, t *codecs.TopicLedger) bool {
	return slices.Contains(c.Sources, t.Source) || t.Source == "" && len(c.Sources) == 0
}

// silences returns the warnings about topics that have no recent events.
func silences(f *Facts) (all []codecs.Warning) {
	ignored := func(source string) {
		all = append(all, Described(codecs.Warning{Type: EventsIgnored, Source: source, Share: 1}, nil))
	}
	for i := range f.Counts.Topics {
		t := &f.Counts.Topics[i]
		// A topic whose events are only waiting to be read is not silent.
		if !isFeed(f.Counts, t) || !feed.Silent(&t.Feed, f.Now, f.Calendars) || f.ReadUntil != nil && !feed.Silent(&t.Feed, f.ReadUntil(t.Source), f.Calendars) {
			continue
		}
		newest := time.UnixMilli(t.Feed.Newest).UTC()
		all = append(all, Described(codecs.Warning{Type: SourceSilent, Source: t.Source, EventTime: newest}, map[string]string{"age": age(f.Now.Sub(newest))}))
		if ledger.Ignores(t) {
			ignored(t.Source)
		}
	}
	// Without a known past, the measure is a fixed working time.
	for _, r := range f.Counts.Refusals {
		t := topicOf(f.Counts, r.Source)
		excuses := func(c codecs.ValueCalendar) bool {
			return c.Calendar.Add(time.UnixMilli(t.LastEvent).UnixNano(), ledger.MaxIgnoring) >= time.UnixMilli(t.LastIgnored).UnixNano()
		}
		if r.Reason == codecs.AllIgnored && !Watched(f.Counts, t) && !slices.ContainsFunc(f.Calendars, excuses) {
			ignored(r.Source)
		}
	}
	return all
}

func topicOf(c *codecs.Counts, source string) *codecs.TopicLedger {
	for i := range c.Topics {
		if c.Topics[i].Source == source {
			return &c.Topics[i]
		}
	}
	return &codecs.TopicLedger{}
}

// age gets coarser as it grows, because each change of a text changes the entity tags.
func age(d time.Duration) string {
	if d < 2*time.Hour {
		return plural.Count(int(d.Minutes()), "minute")
	}
	return plural.Count(int(d.Hours()), "hour")
}
