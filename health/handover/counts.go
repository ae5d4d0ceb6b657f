package handover

import (
	"slices"

	"deliverystat/model"
)

const (
	// youngHours is for how long a source must have been counted before its absence from a status means anything.
	// A number of events would not do, because a tiny source would then hold all deliveries for months.
	youngHours = 2 * 24
	// longestPause limits by how much one event ages the counts. So an outage does not erase them.
	longestPause = 24
	// The counts are halved when they stand for maxHours.
	maxHours = 28 * 24

	// maxCounts bounds what other producers of the input can make a tally and the stored baselines hold.
	maxCounts = 256
)

// Add adds a handover to a list. A full list drops its smallest count.
func Add(all []model.Handover, h model.Handover) []model.Handover {
	smallest := 0
	for i := range all {
		known := &all[i]
		if known.From == h.From && known.Status == h.Status && known.To == h.To {
			known.Count += h.Count
			return all
		}
		if abs(known.Count) < abs(all[smallest].Count) {
			smallest = i
		}
	}
	if len(all) >= maxCounts {
		all = slices.Delete(all, smallest, smallest+1)
	}
	return append(all, h)
}

func abs(n int64) int64 { return max(n, -n) }

// Age notes that the source of h has sent an event of an hour.
func Age(h *model.Handovers, hour int64) {
	if hour <= h.Newest {
		return
	}
	if h.Newest != 0 {
		h.Hours += min(hour-h.Newest, longestPause)
	}
	h.Newest = hour
	if h.Hours < maxHours {
		return
	}
	h.Hours /= 2
	for i := range h.Counts {
		h.Counts[i].Count /= 2
	}
	h.Counts = slices.DeleteFunc(h.Counts, func(c model.Handover) bool { return c.Count == 0 })
}

// IsYoung reports whether any delivery may depend on the source of h, because too little is known of that source.
func IsYoung(h *model.Handovers) bool { return h.Hours < youngHours }
