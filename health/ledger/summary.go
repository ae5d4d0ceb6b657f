package ledger

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"deliverystat/health/feed"
	"deliverystat/model"
)

// Summarize fills the topic and rejection fields of c from a checkpoint row of count-per-status.
func Summarize(p *model.CountsCheckpointRow, c *model.Counts) {
	c.Sources, c.DifferSince, c.Dimensions = Sources(p.Partitions), p.DifferSince, CommonDimensions(p.Partitions)
	c.Rejections, c.Topics, c.Unknown = ignoredTopics(p.Topics), p.Topics, unknownNames(p.Partitions)
	c.LastEvents, c.Disjoint = lastEvents(p.Partitions), sourcesAreDisjoint(p.Partitions)
	c.Overruled = overruledNames(p.Partitions)
	for i := range p.Partitions {
		c.RejectedStatuses = append(c.RejectedStatuses, p.Partitions[i].RejectedStatuses...)
	}
	for outstanding := Outstanding(p.Partitions); len(outstanding) > 0; {
		first, n := outstanding[0], 0
		total := model.Rejected{Source: first.Source, Reason: first.Reason}
		for ; n < len(outstanding) && outstanding[n].Source == first.Source && outstanding[n].Reason == first.Reason; n++ {
			total.Count += outstanding[n].Count
		}
		if r := rejectionWarning(p.Topics, outstanding[:n]); r.Count > 0 {
			c.Rejections = append(c.Rejections, r)
		}
		c.Rejected, outstanding = append(c.Rejected, total), outstanding[n:]
	}
	c.Rejections = withoutMinorReasons(c.Rejections)
	slices.SortStableFunc(c.Rejections, func(a, b model.Rejection) int { return cmp.Compare(a.Source, b.Source) })
	for i := range p.Topics {
		t := &p.Topics[i]
		if t.EventTime != 0 {
			if c.EventTimes == nil {
				c.EventTimes = map[string]int64{}
			}
			c.EventTimes[t.Source] = t.EventTime
		}
		if t.Shift.Events > 0 {
			c.Shifts = append(c.Shifts, model.Incident{Cause: cmp.Or(t.Shift.Cause, model.CauseZone), Source: t.Source, To: t.Shift.Minutes, At: nanos(t.Shift.First)})
		}
		if len(t.Consumed) > 0 {
			c.Removed = append(c.Removed, model.SourceOffsets{Source: t.Source, TopicID: t.TopicID, Partitions: t.Consumed})
		}
	}
}

// EventsRead returns the counter of the events that producers have sent to all topics. Offsets cannot replace the
// counter, because they also count transaction markers, ignored records and corrections.
func EventsRead(c *model.Counts) (n int64) {
	for i := range c.Topics {
		n += c.Topics[i].EventsRead
	}
	return n
}

func lastEvents(partitions []model.PartitionCounts) (all []model.LastEvents) {
	for i := range partitions {
		if partitions[i].LastEvents.Sampled {
			all = append(all, partitions[i].LastEvents)
		}
	}
	return all
}

// unknownNames returns the sums of all partitions, the most frequent first.
func unknownNames(partitions []model.PartitionCounts) (all []model.UnknownStatus) {
	places := map[string]int{}
	for i := range partitions {
		for _, n := range partitions[i].Unknown {
			if at, known := places[n.Name]; known {
				all[at].Live, all[at].Lasting = all[at].Live+n.Live, all[at].Lasting+n.Lasting
			} else {
				places[n.Name], all = len(all), append(all, n)
			}
		}
	}
	slices.SortFunc(all, CompareNames)
	return all
}

// overruledNames returns the sums of all partitions, the most frequent first.
func overruledNames(partitions []model.PartitionCounts) (all []model.OverruledStatus) {
	places := map[string]int{}
	for i := range partitions {
		for _, s := range partitions[i].Overruled {
			if at, known := places[s.Name]; known {
				all[at].Events, all[at].At = all[at].Events+s.Events, max(all[at].At, s.At)
			} else {
				places[s.Name], all = len(all), append(all, s)
			}
		}
	}
	slices.SortFunc(all, func(a, b model.OverruledStatus) int {
		return cmp.Or(cmp.Compare(b.Events, a.Events), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// CompareNames orders unknown names, the most frequent first.
func CompareNames(a, b model.UnknownStatus) int {
	return cmp.Or(cmp.Compare(b.Live, a.Live), cmp.Compare(a.Name, b.Name))
}

func nanos(at int64) int64 { return at * int64(time.Millisecond) }

// rejectionWarning returns the warning about the balances of one topic and reason. It covers the
// days with an alarm, so its Count is 0 if there is none.
func rejectionWarning(topics []model.TopicLedger, days []model.Balance) model.Rejection {
	r := model.Rejection{Source: days[0].Source, Reason: days[0].Reason}
	t := slices.IndexFunc(topics, func(t model.TopicLedger) bool { return t.Source == r.Source })
	for i := 0; t >= 0 && i < len(days); i++ {
		if alarm := lastAlarm(&topics[t], &days[i]); alarm.Rejected > 0 {
			if r.Count == 0 {
				// A dead letter has the time of its rejection, and a record's timestamp may be ahead of that.
				r.Since = nanos(days[i].Day*day - hour)
			}
			r.Count += days[i].Count
			r.Raised, r.Share = topics[t].Raised, min(1, float64(alarm.Rejected)/float64(max(1, alarm.Events)))
		}
	}
	return r
}

// withoutMinorReasons omits reasons with fewer than feed.MinEvents events, if their topic has another.
func withoutMinorReasons(all []model.Rejection) []model.Rejection {
	return slices.DeleteFunc(slices.Clone(all), func(r model.Rejection) bool {
		return r.Reason != model.AllIgnored && r.Count < feed.MinEvents &&
			slices.ContainsFunc(all, func(other model.Rejection) bool {
				return other.Source == r.Source && other.Count >= feed.MinEvents
			})
	})
}

// A filter that matches nothing leaves the counts empty or frozen, without any dead letter. One
// partition does not show that, because a producer may partition by table or type.
const (
	// MaxIgnoring is how long a topic without a known past may have only ignored records. Other tables keep changing
	// through a night without deliveries.
	MaxIgnoring = 24 * time.Hour
	// maxSilence is how long a silent topic is still reported while others have records, for
	// example after its removal from the sources.
	maxSilence = hour
)

// Ignores reports whether ignored records have followed the last event of a topic.
func Ignores(t *model.TopicLedger) bool {
	return t.Ignored >= feed.MinEvents && t.LastIgnored > t.LastEvent
}

// ignoredTopics returns a warning for each topic that has had only ignored records for MaxIgnoring,
// or since it was first read.
func ignoredTopics(topics []model.TopicLedger) (found []model.Rejection) {
	newest := int64(0)
	for i := range topics {
		newest = max(newest, topics[i].LastEvent, topics[i].LastIgnored)
	}
	for i := range topics {
		if t := &topics[i]; Ignores(t) && t.LastIgnored-t.LastEvent > MaxIgnoring.Milliseconds() && t.LastIgnored > newest-maxSilence {
			found = append(found, model.Rejection{Source: t.Source, Reason: model.AllIgnored, Share: 1})
		}
	}
	return found
}

// CommonDimensions returns the dimensions by which all partitions count. A stored tally may name none.
func CommonDimensions(partitions []model.PartitionCounts) (common []string) {
	for i := range partitions {
		if list := partitions[i].Settings.Dimensions; i == 0 && list != "" {
			common = strings.Split(list, ",")
		} else if list != partitions[0].Settings.Dimensions { // only during a rollout
			common = slices.DeleteFunc(common, func(name string) bool {
				return !slices.Contains(strings.Split(list, ","), name)
			})
		}
	}
	return common
}
