package trial

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// maxIgnoredListed bounds the findings, because a filter with only can ignore any number of statuses.
const maxIgnoredListed = 20

// IgnoredStatuses finds the deliveries whose latest record a profile ignores because of its status. Such a delivery
// counts in an earlier status, or not at all.
type IgnoredStatuses struct {
	decoder    *input.Decoder
	unfiltered *input.Decoder // nil if the profile ignores no status
	filters    string

	latest  map[string]latestEvent // by delivery ID
	partial bool                   // the sample has more than maxCompared deliveries
}

type latestEvent struct {
	at, sequence int64
	ignored      string // the status as it was sent; "" if the event counts
}

// NewIgnoredStatuses returns a check of the records that decoder reads.
func NewIgnoredStatuses(decoder *input.Decoder) *IgnoredStatuses {
	s := &IgnoredStatuses{decoder: decoder, latest: map[string]latestEvent{}}
	s.unfiltered, s.filters = decoder.WithoutStatusFilters()
	return s
}

// Add notes the events of a record.
func (s *IgnoredStatuses) Add(r *input.Record) {
	if s.unfiltered == nil {
		return
	}
	var out input.Decoded
	counted := map[uint64]bool{}
	s.decoder.DecodeAll(r, &out, func(input.Element) {
		if out.Outcome == input.IsEvent {
			counted[out.Event.Hash] = true
		}
	})
	s.unfiltered.DecodeAll(r, &out, func(input.Element) {
		if out.Outcome == input.IsEvent {
			s.note(&out.Event, counted[out.Event.Hash])
		}
	})
}

func (s *IgnoredStatuses) note(e *model.Event, counted bool) {
	former, known := s.latest[e.DeliveryID]
	if !known && len(s.latest) == maxCompared {
		s.partial = true
		return
	}
	if cmp.Or(cmp.Compare(e.OccurredAt, former.at), cmp.Compare(e.Sequence, former.sequence)) < 0 {
		return
	}
	latest := latestEvent{at: e.OccurredAt, sequence: e.Sequence}
	if !counted {
		latest.ignored = strings.Clone(cmp.Or(e.RawStatus, s.decoder.Lifecycle().Name(e.Status)))
	}
	s.latest[strings.Clone(e.DeliveryID)] = latest
}

// Findings returns a sentence for each ignored status in which deliveries rest, the most frequent first.
func (s *IgnoredStatuses) Findings() (findings []string) {
	resting := map[string]int{}
	for _, e := range s.latest {
		if e.ignored != "" {
			resting[e.ignored]++
		}
	}
	statuses := slices.SortedFunc(maps.Keys(resting), func(a, b string) int {
		return cmp.Or(resting[b]-resting[a], cmp.Compare(a, b))
	})
	all := humanize.Count(len(s.latest), "delivery")
	if s.partial {
		all = "the first " + all
	}
	for _, status := range statuses[:min(len(statuses), maxIgnoredListed)] {
		findings = append(findings, fmt.Sprintf("the latest record of %d of %s has the status %q, which is ignored by %s. "+
			"If that status is a step of a delivery, change the filter, and list the status in the lifecycle",
			resting[status], all, status, s.filters))
	}
	return findings
}
