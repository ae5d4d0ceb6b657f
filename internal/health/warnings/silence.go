package warnings

import (
	"slices"
	"sync/atomic"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/health/feed"
	"deliverystat/internal/health/ledger"
	"deliverystat/internal/plural"
)

// Watched reports whether a topic is compared with its past. The input is not if there are sources, because
// its own producers may have moved to them.
func Watched(c *codecs.Counts, t *codecs.TopicLedger) bool {
	return isFeed(c, t) && feed.Known(&t.Feed)
}

func isFeed(c *codecs.Counts, t *codecs.TopicLedger) bool {
	return slices.Contains(c.Sources, t.Source) || t.Source == "" && len(c.Sources) == 0
}

// GeneralCalendar returns the working days of all deliveries, or nil. A holiday of one region must not hide that the feed of
// all others has stopped.
func GeneralCalendar(l *codecs.Limits) *codecs.Calendar {
	return l.CalendarOf(&[codecs.NumAttributes]string{})
}

// Cache keeps the judgment of the silences for a second, because it takes longer than the rest of a response. The zero
// value is ready to use.
type Cache struct{ last atomic.Pointer[judgment] }

type judgment struct {
	of       judged
	warnings []codecs.Warning
}

// judged identifies the facts, which are immutable.
type judged struct {
	topics   *codecs.TopicLedger
	calendar *codecs.Calendar
	second   int64
}

// silences returns the warnings about topics that have no recent events. c may be nil.
func (c *Cache) silences(f *Facts) []codecs.Warning {
	if c == nil || len(f.Counts.Topics) == 0 {
		all, _ := silences(f)
		return all
	}
	of := judged{&f.Counts.Topics[0], f.Calendar, f.Now.Unix()}
	if last := c.last.Load(); last != nil && last.of == of {
		return last.warnings
	}
	all, behind := silences(f)
	if !behind { // or else the first response that is not stale could lack a warning
		c.last.Store(&judgment{of, all})
	}
	return all
}

// silences also reports whether a topic seems silent, but has not been read far enough to tell.
func silences(f *Facts) (all []codecs.Warning, behind bool) {
	ignored := func(source string) {
		all = append(all, Described(codecs.Warning{Type: EventsIgnored, Source: source, Share: 1}, nil))
	}
	for i := range f.Counts.Topics {
		t := &f.Counts.Topics[i]
		if !isFeed(f.Counts, t) || !feed.Silent(&t.Feed, f.Now, f.Calendar) {
			continue
		}
		// A topic whose events are only waiting to be read is not silent.
		if f.ReadUntil != nil && !feed.Silent(&t.Feed, f.ReadUntil(t.Source), f.Calendar) {
			behind = true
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
		if r.Reason != codecs.AllIgnored {
			continue
		}
		t := topicOf(f.Counts, r.Source)
		due := f.Calendar.Add(time.UnixMilli(t.LastEvent).UnixNano(), ledger.MaxIgnoring)
		if (f.Calendar == nil || due < time.UnixMilli(t.LastIgnored).UnixNano()) && !Watched(f.Counts, t) {
			ignored(r.Source)
		}
	}
	return all, behind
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
	switch hours := int(d.Hours()); {
	case hours < 2:
		return plural.Count(int(d.Minutes()), "minute")
	case hours < 72:
		return plural.Count(hours, "hour")
	default:
		return plural.Count(hours/24, "day")
	}
}
