package warnings

import (
	"sync"
	"sync/atomic"

	"deliverystat/health/comparison"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// Cache keeps the judgment of the topics, because that takes longer than the rest of a response. All facts that use one
// cache must have the same time zone. The zero value is ready to use, and a nil Cache keeps nothing.
type Cache struct {
	last     atomic.Pointer[judgment]
	lastGaps sync.Map // of *knownGaps, by source
}

type judgment struct {
	of    judged
	feeds *stoppedFeeds
}

// judged identifies the facts, which are immutable.
type judged struct {
	topics     *model.TopicLedger
	calendar   *model.Calendar
	comparison *comparison.Record
	second     int64
}

// feeds returns the result of [judgeFeeds], which it keeps for a second.
func (c *Cache) feeds(f *Facts) *stoppedFeeds {
	if c == nil || len(f.Counts.Topics) == 0 {
		return judgeFeeds(f)
	}
	of := judged{&f.Counts.Topics[0], f.Calendar, f.Comparison, f.Now.Unix()}
	last := c.last.Load()
	if last != nil && last.of == of {
		return last.feeds
	}
	feeds := judgeFeeds(f)
	if len(feeds.unread) == 0 { // or else the first response that is not stale could lack a warning
		c.last.Store(&judgment{of, feeds})
	}
	return feeds
}

type knownGaps struct {
	digest   int64
	calendar *model.Calendar
	gaps     []feed.Gap
}

// gaps returns the result of [feed.Gaps], which the caller must not change.
func (c *Cache) gaps(f *Facts, t *model.TopicLedger) []feed.Gap {
	if c == nil {
		return feed.Gaps(&t.Feed, f.Now.Location(), f.Calendar)
	}
	digest := feed.Digest(&t.Feed)
	stored, _ := c.lastGaps.Load(t.Source)
	known, _ := stored.(*knownGaps)
	if known == nil || known.digest != digest || known.calendar != f.Calendar {
		known = &knownGaps{digest, f.Calendar, feed.Gaps(&t.Feed, f.Now.Location(), f.Calendar)}
		c.lastGaps.Store(t.Source, known)
	}
	return known.gaps
}
