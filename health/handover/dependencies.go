package handover

import (
	"slices"

	"deliverystat/model"
)

const (
	// minShare is the share of the next events from which a source is awaited. A stray scan must not teach a handover.
	minShare = 0.01
	// A status with fewer samples also has the handovers of all statuses from its source.
	minSamples = 100
)

// Dependencies says on which sources the deliveries depend. A nil value knows no source.
type Dependencies struct {
	sources  map[model.SourceMark][]string
	young    []string
	unproved map[model.SourceMark]bool // the mark is that of a young or a retired source
	byStatus map[origin]*successors
	bySource map[model.SourceMark]*successors
}

// origin is a status, and the source that has set it.
type origin struct {
	mark   model.SourceMark
	status uint32
}

// successors has the senders of the next events. It compares their rates, because their counts stand for different times.
type successors struct {
	perHour map[model.SourceMark]float64
	total   float64
	samples int64
}

// Dependency is what one delivery depends on, apart from the young sources.
type Dependency struct {
	// Sources has the source of its status, and those that usually send its next event. It includes retired sources.
	Sources []string
	// OnAll means that Sources may be incomplete, so that the delivery depends on all sources.
	OnAll bool
}

// NewDependencies returns what the counts of some topics show. isRetired reports whether a topic is no longer read.
func NewDependencies(topics []model.TopicLedger, isRetired func(*model.TopicLedger) bool) *Dependencies {
	d := &Dependencies{
		sources: map[model.SourceMark][]string{}, unproved: map[model.SourceMark]bool{},
		byStatus: map[origin]*successors{}, bySource: map[model.SourceMark]*successors{},
	}
	for i := range topics {
		t := &topics[i]
		mark, isYoung := model.MarkOf([]byte(t.Source)), IsYoung(&t.Handovers)
		d.sources[mark] = append(d.sources[mark], t.Source)
		d.unproved[mark] = d.unproved[mark] || isYoung || isRetired(t)
		if isYoung {
			d.young = append(d.young, t.Source)
		}
		for _, h := range t.Handovers.Counts {
			d.add(h, t.Handovers.Hours+1)
		}
	}
	return d
}

func (d *Dependencies) add(h model.Handover, hours int64) {
	// A source has taken back more than it had counted. So its events have followed a status that the other one had set.
	if h.Count < 0 {
		h.From, h.To, h.Count = h.To, h.From, -h.Count
	}
	addTo(d.byStatus, origin{h.From, h.Status}, h, hours)
	addTo(d.bySource, h.From, h, hours)
}

func addTo[K comparable](all map[K]*successors, key K, h model.Handover, hours int64) {
	s := all[key]
	if s == nil {
		s = &successors{perHour: map[model.SourceMark]float64{}}
		all[key] = s
	}
	rate := float64(h.Count) / float64(hours)
	s.perHour[h.To] += rate
	s.total += rate
	s.samples += h.Count
}

// appendUsual appends the senders of at least minShare. s may be nil.
func (s *successors) appendUsual(marks []model.SourceMark) []model.SourceMark {
	if s == nil {
		return marks
	}
	for mark, rate := range s.perHour {
		if rate > 0 && rate >= minShare*s.total {
			marks = append(marks, mark)
		}
	}
	return marks
}

// Of returns the dependency of a delivery with a mark, and with the checksum of a status.
func (d *Dependencies) Of(mark model.SourceMark, status uint32) Dependency {
	if d == nil {
		return Dependency{OnAll: true}
	}
	if mark == 0 || d.unproved[mark] || d.sources[mark] == nil {
		return Dependency{Sources: d.sources[mark], OnAll: true}
	}
	next := d.byStatus[origin{mark, status}]
	marks := next.appendUsual([]model.SourceMark{mark})
	if next == nil || next.samples < minSamples {
		marks = d.bySource[mark].appendUsual(marks)
	}
	var sources []string
	for _, m := range marks {
		sources = append(sources, d.sources[m]...)
	}
	slices.Sort(sources)
	return Dependency{Sources: slices.Compact(sources), OnAll: slices.Contains(marks, 0)}
}

// IsYoung reports whether every delivery depends on a source.
func (d *Dependencies) IsYoung(source string) bool {
	return d != nil && slices.Contains(d.young, source)
}

// Predecessors returns the marks of the other sources from which the source with a mark has taken over deliveries.
func (d *Dependencies) Predecessors(mark model.SourceMark) (all []model.SourceMark) {
	if d == nil || mark == 0 {
		return nil
	}
	for from, next := range d.bySource {
		if from != mark && next.perHour[mark] > 0 {
			all = append(all, from)
		}
	}
	return all
}
