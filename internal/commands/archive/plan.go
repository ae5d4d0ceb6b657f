package archive

import (
	"fmt"
	"time"
)

// firstDay returns the day of the oldest record, and false if there is none.
func firstDay(begin []beginning) (first Day, any bool) {
	for _, b := range begin {
		if d := DayOf(b.first); !b.first.IsZero() && (!any || d < first) {
			first, any = d, true
		}
	}
	return first, any
}

// firstWhole returns the first day of which the log surely has every record: what is
// older may have been deleted. age is how long brokers keep a record, 0 if that is not known.
func firstWhole(begin []beginning, age time.Duration, now time.Time) Day {
	whole := Day(0)
	for _, b := range begin {
		switch {
		case b.oldest == 0: // nothing was deleted
		case b.first.IsZero(): // a quiet partition: all that it had is too old to be kept
			whole = max(whole, DayOf(now.Add(-age))+1)
		default: // what was before it may have been told on the same day
			whole = max(whole, DayOf(b.first)+1)
		}
	}
	return whole
}

// ranges names days in order: "2026-12-01, 2026-12-04 to 2026-12-09".
func ranges(days []Day) string {
	text := ""
	for i := 0; i < len(days); {
		j := i
		for j+1 < len(days) && days[j+1] == days[j]+1 {
			j++
		}
		if text != "" {
			text += ", "
		}
		text += days[i].String()
		if j > i {
			text += " to " + days[j].String()
		}
		i = j + 1
	}
	return text
}

// faults compares the objects of two days in a row, and names each partition of
// which the second does not begin where the first ends.
func faults(first, second *Extent) []string {
	var found []string
	if first == nil || !first.sameLog(second) {
		return nil
	}
	for p := range min(len(first.Spans), len(second.Spans)) {
		if till, from := first.Spans[p].Till, second.Spans[p].From; till != from {
			found = append(found, fmt.Sprintf("partition %d ends at offset %d and continues at %d", p, till, from))
		}
	}
	return found
}

// reaches reports whether a log still has any record of an object.
func reaches(begin []beginning, e *Extent) bool {
	for p := range min(len(begin), len(e.Spans)) {
		if begin[p].oldest < e.Spans[p].Till {
			return true
		}
	}
	return false
}
