package proposal

import (
	"cmp"
	"slices"
)

// rank sorts the statuses, with the terminal statuses last. A live status comes after the statuses that precede it in
// most deliveries which have both. Unlike a position within a delivery, that also holds if the sample cuts deliveries.
func rank(all []*status, precedes map[[2]*status]int, brief bool) {
	presort(all, brief)
	live := all
	if i := slices.IndexFunc(all, func(one *status) bool { return one.terminal }); i >= 0 {
		live = all[:i]
	}
	for ; len(live) > 1; live = live[1:] {
		objections := map[*status]int{} // to putting a status next; in a loop, each status has some
		for _, one := range live {
			for _, other := range live {
				if max(one.reached, other.reached) >= 3 {
					objections[one] += max(0, precedes[[2]*status{other, one}]-precedes[[2]*status{one, other}])
				}
			}
		}
		next := slices.MinFunc(live, func(a, b *status) int { return objections[a] - objections[b] })
		copy(live[1:], live[:slices.Index(live, next)])
		live[0] = next
	}
}

// presort orders the statuses that no delivery relates to each other, by their mean position within deliveries. If the
// sample shows too little of some live status, the stages that the names suggest come before the positions.
func presort(all []*status, brief bool) {
	position := func(one *status) float64 {
		if one.cut == one.reached { // nothing shows what precedes this rare status, and it is hardly the first
			return 1
		}
		return one.positions / float64(one.reached)
	}
	begins := func(one *status) bool { return one.arrived == 0 && one.passed > 0 && one.cut < one.reached }
	// Several statuses seem to be the first if the sample lacks the steps between them.
	beginnings := len(slices.DeleteFunc(slices.Clone(all), func(one *status) bool { return !begins(one) }))
	observed := beginnings <= 1 && !slices.ContainsFunc(all, func(one *status) bool {
		neverBesideAnother := one.arrived == 0 && one.passed == 0
		return !one.terminal && (one.reached < 3 || neverBesideAnother)
	})
	key := func(one *status) int {
		switch {
		case one.terminal:
			return 1000 + one.stage.rank
		case brief:
			return one.stage.rank
		case observed, begins(one) && beginnings == 1:
			return 0
		}
		return one.stage.rank
	}
	slices.SortStableFunc(all, func(a, b *status) int {
		return cmp.Or(key(a)-key(b), cmp.Compare(position(a), position(b)))
	})
}
