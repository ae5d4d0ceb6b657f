package proposal

import (
	"slices"
	"strconv"
)

// doubtTies offers an integer as the sequence if it rises within each delivery, and orders events with one time against
// the ranks of their statuses. Without it, such a delivery has the wrong status, and its stays are swapped.
func (w *writer) doubtTies() {
	s, r := w.sample, w.roles
	if r.sequence.field != nil || r.time.field == nil || r.kind == deliveryTable {
		return
	}
	ranks := map[string]int{}
	for rank, one := range w.all {
		ranks[one.sent] = rank
	}
	for _, f := range s.fields {
		hasOtherRole := f.isOneOf(r.delivery.field, r.status.field, r.time.field) || f.previous
		isInList := f.inList || s.isInElement(f)
		isOftenAbsent := s.share(f) < 0.9
		if hasOtherRole || isInList || isOftenAbsent {
			continue
		}
		if numbers := s.integersIn(f); numbers != nil && !holdsTimes(f) {
			if n := r.tiesAgainstRanks(s, numbers, ranks); n > 0 {
				w.ask("In %d deliveries, %s orders events with the same time against the order of their statuses. "+
					"Does it number the events of a delivery? If so, add sequence: %s", n, w.path(f.path), w.paths(f.paths()...))
			}
		}
	}
}

// integersIn returns the values of f by row, or nil if one is no integer.
func (s *Sample) integersIn(f *field) map[int]int64 {
	numbers := map[int]int64{}
	for i := range s.rows {
		text := s.rows[i].text(f)
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 {
			numbers[i] = n
		} else if text != "" {
			return nil
		}
	}
	return numbers
}

// tiesAgainstRanks returns in how many deliveries the numbers of the rows contradict the ranks of two events with one time.
// It returns 0 unless the numbers rise with the event time.
func (r *roles) tiesAgainstRanks(s *Sample, numbers map[int]int64, ranks map[string]int) (deliveries int) {
	steps, notRising := 0, 0
	for _, rows := range r.groups {
		rows = slices.DeleteFunc(slices.Clone(rows), func(i int) bool { _, has := numbers[i]; return !has })
		contradicts := false
		for n := 1; n < len(rows); n++ {
			a, b := rows[n-1], rows[n]
			byNumber, byRank := numbers[b]-numbers[a], ranks[s.rows[b].text(r.sent)]-ranks[s.rows[a].text(r.sent)]
			switch {
			case byRank == 0:
			case r.eventTimes[a].Equal(r.eventTimes[b]):
				isAgainstRanks := byNumber < 0 && byRank > 0 || byNumber > 0 && byRank < 0
				contradicts = contradicts || isAgainstRanks
			default:
				if steps++; byNumber <= 0 {
					notRising++
				}
			}
		}
		if contradicts {
			deliveries++
		}
	}
	if steps < minEvidence || 20*notRising > steps {
		return 0
	}
	return deliveries
}
