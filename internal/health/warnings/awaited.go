package warnings

import (
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/health/feed"
)

// maxUnknownWait is how long a topic without a known past is awaited. It covers the restart of a connector, and is all that the
// last order of the night is delayed by.
const maxUnknownWait = 20 * time.Minute

// CompleteUntil returns the time up to which the events in f are presumably complete: f.Now, or the newest event time of a topic
// that should have sent more since, which it also returns. The zone of f.Now is that of the opening hours.
func CompleteUntil(f *Facts) (until time.Time, awaited *codecs.TopicLedger) {
	until = f.Now
	for i := range f.Counts.Topics {
		t := &f.Counts.Topics[i]
		if newest := time.UnixMilli(t.Feed.Newest - t.Feed.Unproved); newest.Before(until) && isFeed(f.Counts, t) && isAwaited(f, t, newest) {
			until, awaited = newest, t
		}
	}
	return until, awaited
}

func isAwaited(f *Facts, t *codecs.TopicLedger, newest time.Time) bool {
	switch {
	case !feed.Known(&t.Feed):
		return f.Now.Sub(newest) < maxUnknownWait
	case feed.Silent(&t.Feed, f.Now, f.Calendar):
		return f.Acknowledged == nil || !f.Acknowledged(new(silenceOf(t)))
	}
	return feed.Busy(&t.Feed, f.Now, f.Calendar)
}

// silenceOf returns the incident that an operator acknowledges if a topic is silent.
func silenceOf(t *codecs.TopicLedger) codecs.Incident {
	return codecs.Incident{Cause: SourceSilent, Source: t.Source, At: t.Feed.Current}
}
