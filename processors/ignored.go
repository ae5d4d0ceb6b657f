package processors

import (
	"time"

	"deliverystat/codecs"
)

// A filter that matches nothing leaves the counts empty or frozen, without any dead letter. One
// partition does not show that, because a producer may partition by table or type. So a topic is
// reported only if none of its partitions has had an event.
const (
	// ignoredPeriods is how long a topic may have only ignored records. Other tables keep changing
	// through a night without deliveries.
	ignoredPeriods = int64(24 * time.Hour / recentPeriod)
	// silentPeriods is after how long a silent topic is no longer reported while others have
	// records, as after it was removed from the sources.
	silentPeriods = int64(time.Hour / recentPeriod)
	// leastIgnored is how many records must have been ignored: fewer may be strays.
	leastIgnored = 3
)

// activity is what a filtered source reports of a partition. It changes about once in a period.
type activity struct{ seen, event, ignored int64 }

func activityOf(r *codecs.Recent) activity {
	a := activity{seen: max(r.Seen, r.Period), event: r.Period}
	if a.event < a.seen {
		a.ignored = min(r.Ignored, leastIgnored)
	}
	return a
}

// ignoredTopics returns a refusal for each topic that has had only ignored records for
// ignoredPeriods, or since it was first read.
func ignoredTopics(recent []codecs.Recent) (found []codecs.Refusal) {
	newest := int64(0)
	topics := map[string]activity{}
	for i := range recent {
		r, sum := &recent[i], topics[recent[i].Source]
		topics[r.Source] = activity{max(sum.seen, r.Seen), max(sum.event, r.Period), sum.ignored + r.Ignored}
		newest = max(newest, r.Seen, r.Period)
	}
	for source, a := range topics {
		if a.ignored >= leastIgnored && a.event < a.seen-ignoredPeriods && a.seen > newest-silentPeriods {
			found = append(found, codecs.Refusal{Source: source, Reason: codecs.AllIgnored, Share: 1})
		}
	}
	return found
}
