package processors

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

// Whoever reads a topic remembers what became of its last events, so that every
// replica can say that most of them are refused. "Last" goes by the times of the
// records and not by our clock: on a topic that has fallen silent the last events
// are still those that were refused, whenever a replica is started, and a backlog
// is judged by the part of it that is read.
const (
	// recentPeriod is after how long an event counts half.
	recentPeriod = 5 * time.Minute
	// recentPeriods is how many periods a partition may be behind the others and
	// still be heard.
	recentPeriods = 3
	// leastRefused is how many events must have been refused: fewer may be strays.
	leastRefused = 3
	// mostReports and mostReportBytes bound what others can make us keep.
	mostReports     = 100
	mostReportBytes = 1000
)

// HeaderSourceReport is on the records without a value that the processor of a source
// writes to the input while most events of a partition are refused. Its value is that
// of codecs.AppendRecent.
const HeaderSourceReport = "deliverystat.source.report"

// recentEvents is what became of the last events of a partition, and of those of
// sources, as far as the input contains reports about them.
type recentEvents struct {
	own     codecs.Recent
	sources []codecs.Recent
}

// restore takes in what a progress row says.
func (r *recentEvents) restore(recent []codecs.Recent) {
	for _, other := range recent {
		if other.Source == "" {
			r.own = other
		} else {
			r.sources = append(r.sources, other)
		}
	}
}

// read counts a record that was judged. lastRecord is the greatest record time so far.
func (r *recentEvents) read(rec *kafka.Record, v Verdict, lastRecord int64) {
	if v.Result == Ignored {
		if rec.Value == nil && len(rec.Headers) > 0 {
			r.readReport(rec.Headers)
		} else if rec.Value != nil {
			r.own.Ignored++
			r.own.Seen = max(r.own.Seen, lastRecord/int64(recentPeriod))
		}
		return
	}
	own := &r.own
	if period := lastRecord / int64(recentPeriod); period > own.Period {
		age(own, period)
		r.sources = slices.DeleteFunc(r.sources, func(s codecs.Recent) bool {
			return s.Period <= period-recentPeriods && s.Seen <= period-ignoredPeriods
		})
	}
	own.Ignored = 0
	own.Events++
	if v.Reason != "" {
		own.Refused = countReason(own.Refused, v.Reason, 1)
	}
}

// age makes period the newest one of r.
func age(r *codecs.Recent, period int64) {
	halvings := min(period-r.Period, 62)
	r.Period = period
	r.Events >>= halvings
	for i := range r.Refused {
		r.Refused[i].Events >>= halvings
	}
	r.Refused = slices.DeleteFunc(r.Refused, func(c codecs.ReasonCount) bool { return c.Events == 0 })
}

func countReason(counts []codecs.ReasonCount, reason codecs.Reason, n int64) []codecs.ReasonCount {
	for i := range counts {
		if counts[i].Reason == reason {
			counts[i].Events += n
			return counts
		}
	}
	return append(counts, codecs.ReasonCount{Reason: reason, Events: n})
}

// readReport reads what a record of the input without a value says of a source, if it
// says anything.
func (r *recentEvents) readReport(headers []*kafka.Header) {
	for _, h := range headers {
		if string(h.Key) != HeaderSourceReport || len(h.Value) > mostReportBytes {
			continue
		}
		reports, err := codecs.ReadRecent(h.Value)
		if err != nil {
			continue // of somebody else
		}
		for _, report := range reports {
			r.sources = slices.DeleteFunc(r.sources, func(old codecs.Recent) bool {
				same := old.Source == report.Source && old.Partition == report.Partition
				if same && report.Period == 0 { // its processor was restarted, and has read no event since
					report.Period = old.Period
				}
				return same
			})
			if report.Source != "" && (len(report.Refused) > 0 || report.Seen > 0) && len(r.sources) < mostReports {
				r.sources = append(r.sources, report)
			}
		}
	}
}

// all returns a copy of what there is to say.
func (r *recentEvents) all() []codecs.Recent {
	var all []codecs.Recent
	if r.own.Events > 0 || r.own.Ignored > 0 {
		all = append(all, r.own.Clone())
	}
	for _, source := range r.sources {
		all = append(all, source.Clone())
	}
	return all
}

// Refusals returns the topics of which more than half of the last events were refused
// for one reason, from what is known of each partition: the input first, and then the
// sources by name. A topic whose records are all ignored is among them.
func Refusals(recent []codecs.Recent) []codecs.Refusal {
	newest := int64(0)
	for i := range recent {
		newest = max(newest, recent[i].Period)
	}
	bySource := map[string]*codecs.Recent{}
	for i := range recent {
		r := &recent[i]
		if r.Period <= newest-recentPeriods {
			continue // a partition that has been idle while others were not
		}
		sum := bySource[r.Source]
		if sum == nil {
			sum = &codecs.Recent{}
			bySource[r.Source] = sum
		}
		sum.Events += r.Events
		for _, c := range r.Refused {
			sum.Refused = countReason(sum.Refused, c.Reason, c.Events)
		}
	}
	refusals := ignoredTopics(recent)
	for source, sum := range bySource {
		for _, c := range sum.Refused {
			if c.Events >= leastRefused && 2*c.Events > sum.Events {
				refusals = append(refusals, codecs.Refusal{Source: source, Reason: c.Reason, Share: float64(c.Events) / float64(sum.Events)})
			}
		}
	}
	slices.SortStableFunc(refusals, func(a, b codecs.Refusal) int { return cmp.Compare(a.Source, b.Source) })
	return refusals
}

// sourceReports decides when the processor of a source reports about one of its partitions.
type sourceReports struct {
	recent   recentEvents
	reported int64    // period of the last report
	refused  bool     // the last report said that most events are refused
	filters  bool     // the profile ignores some records, so every partition has to say what it reads
	activity activity // of the last report
}

// next returns the report that is due, or nil if there is none. It reports once in each
// period while most events are refused, and once when that is over: in a healthy
// install the input gets no such records, unless the source is filtered.
func (s *sourceReports) next(source string, partition int32) []codecs.Recent {
	own := s.recent.own
	refused := slices.ContainsFunc(Refusals([]codecs.Recent{own}), func(r codecs.Refusal) bool { return r.Reason != codecs.AllIgnored })
	var now activity
	if s.filters {
		now = activityOf(&own)
	}
	if refused == s.refused && (!refused || own.Period == s.reported) && now == s.activity {
		return nil
	}
	s.refused, s.reported, s.activity = refused, own.Period, now
	report := codecs.Recent{Source: source, Partition: partition, Period: own.Period, Events: own.Events, Ignored: now.ignored, Seen: now.seen}
	if refused {
		report.Refused = slices.Clone(own.Refused)
	}
	return []codecs.Recent{report}
}

// committedRecent has the reports of the partitions of this process, for replicas that
// read no tables. The zero value is ready to use.
type committedRecent struct {
	mu          sync.Mutex
	byPartition map[int32][]codecs.Recent
}

func (c *committedRecent) set(partition int32, recent []codecs.Recent) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byPartition == nil {
		c.byPartition = map[int32][]codecs.Recent{}
	}
	c.byPartition[partition] = recent
}

// Refusals is what [Refusals] finds in those partitions of the input that this process
// owns.
func (m *Metrics) Refusals(owned []int32) []codecs.Refusal {
	m.recent.mu.Lock()
	defer m.recent.mu.Unlock()
	var all []codecs.Recent
	for _, partition := range owned {
		all = append(all, m.recent.byPartition[partition]...)
	}
	// Whether a topic is ignored depends on all of its partitions.
	return slices.DeleteFunc(Refusals(all), func(r codecs.Refusal) bool { return r.Reason == codecs.AllIgnored })
}
