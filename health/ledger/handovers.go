package ledger

import (
	"cmp"
	"slices"

	"deliverystat/health/handover"
	"deliverystat/model"
)

// addHandovers adds the handovers of a tally, whose topics must be known to m.
func (m *Monitor) addHandovers(activity []model.Activity) {
	var ordered []*model.Activity
	for i := range activity {
		if len(activity[i].Handovers) > 0 {
			ordered = append(ordered, &activity[i])
		}
	}
	slices.SortStableFunc(ordered, func(a, b *model.Activity) int { return cmp.Compare(a.Start, b.Start) })
	for _, a := range ordered {
		sender := &m.topic(a.Source).Handovers
		wasYoung := handover.IsYoung(sender)
		handover.Age(sender, a.Start)
		m.cameOfAge = m.cameOfAge || wasYoung && !handover.IsYoung(sender)
		for _, h := range a.Handovers {
			if h.From != 0 {
				receiver := cmp.Or(m.handoversTo(h.To), sender)
				receiver.Counts = handover.Add(receiver.Counts, h)
			}
		}
	}
}

// handoversTo returns the counts of the source with a mark, or nil. Kept there, they age only while that source sends.
func (m *Monitor) handoversTo(mark model.SourceMark) *model.Handovers {
	for i := range m.topics {
		if t := &m.topics[i]; mark != 0 && model.MarkOf([]byte(t.Source)) == mark {
			return &t.Handovers
		}
	}
	return nil
}
