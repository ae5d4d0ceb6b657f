package proposal

import "time"

// division is the evidence that a field divides the chosen ID into several deliveries, as parcels divide an order.
type division struct {
	by *field // nil if no field does

	split    int // IDs with several values of the field
	separate int // those in which two values each have a lifecycle of their own
	lockstep int // those of the separate ones in which both values take each step at the same time
}

// run is the way that one value of a field takes through the statuses, within the rows of one ID.
type run struct {
	reached     map[string]time.Time // by status
	first, last int                  // positions of the first and the last new status
	end         string               // the last new status
}

// findDivision returns the best field whose values each belong to one ID, and pass through the statuses on their own.
func (r *roles) findDivision(s *Sample) division {
	if r.delivery.given {
		return division{}
	}
	hints, found := vocabulary().delivery, map[*field]division{}
	var all []candidate
	for _, f := range s.fields {
		isAvailable := !f.isOneOf(r.delivery.field, r.status.field, r.time.field) && !f.inList && !f.previous
		if !isAvailable || f.score(hints) < 0 && !isItem(f) || 10*len(f.values) < len(r.groups) {
			continue
		}
		pairs, _ := s.pairIDs(r.delivery.field, f)
		if pairs.surplus() == 0 || !pairs.isNested() {
			continue
		}
		isMeasurement := isFractional(f) || !isNamedLikeID(f) && holdsTimes(f)
		if isMeasurement {
			continue
		}
		d := r.divide(s, f)
		areOrderLines := isItem(f) && d.lockstep == d.separate
		if d.separate == 0 || areOrderLines {
			continue
		}
		score := f.score(hints) + depth(f) + s.share(f)
		if looksLikeID(f) {
			score++
		}
		found[f], all = d, append(all, candidate{f, score})
	}
	return found[s.guess(all, 0).field]
}

// isItem reports whether f is named like the ID of an item. For a shop that is a line of an order, and for a postal
// service a parcel.
func isItem(f *field) bool { return vocabulary().item.MatchString(f.words()) }

// countsParcels reports whether the dividing field can replace the chosen ID without an answer from the user. Values
// that move in lockstep may instead be the lines of an order in one parcel.
func (r *roles) countsParcels(s *Sample) bool {
	d := r.division
	if d.by == nil || r.delivery.score(vocabulary().order) <= 0 {
		return false
	}
	_, lacking := s.pairIDs(d.by, r.delivery.field)
	return isFew(lacking, r.delivery.n) && 2*(d.separate-d.lockstep) > d.split
}

// divide compares the last two values of f within each ID. Two parcels take the same steps, and they travel at the
// same time, or the first arrives. An event ID has only one step. A new courier or attempt follows one that has not
// arrived.
func (r *roles) divide(s *Sample, f *field) division {
	d, read, usualEnd := division{by: f}, idIn(f), r.usualEnd(s)
	for _, rows := range r.groups {
		runs := r.runs(s, rows, read)
		if len(runs) < 2 {
			continue
		}
		d.split++
		a, b := runs[len(runs)-2], runs[len(runs)-1]
		shared, simultaneous := a.compare(b)
		if shared < 2 {
			continue
		}
		end := stageOf(a.end)
		arrived := end.succeeds() || !end.known() && a.end == usualEnd
		if arrived || b.first < a.last {
			d.separate++
			if simultaneous == shared {
				d.lockstep++
			}
		}
	}
	return d
}

// runs returns a run for each value that read finds in the rows, in the order of their beginnings.
func (r *roles) runs(s *Sample, rows []int, read func(*row) string) (all []*run) {
	byValue := map[string]*run{}
	for n, i := range rows {
		text, status := read(&s.rows[i]), s.rows[i].text(r.status.field)
		if text == "" || status == "" {
			continue
		}
		one := byValue[text]
		if one == nil {
			one = &run{reached: map[string]time.Time{}, first: n}
			byValue[text], all = one, append(all, one)
		}
		if _, repeated := one.reached[status]; !repeated {
			one.reached[status], one.last, one.end = r.eventTimes[i], n, status
		}
	}
	return all
}

// compare returns how many statuses both runs have reached, and how many of those at the same time.
func (a *run) compare(b *run) (shared, simultaneous int) {
	for status, at := range a.reached {
		if other, ok := b.reached[status]; ok {
			shared++
			if at.Sub(other).Abs() <= time.Second {
				simultaneous++
			}
		}
	}
	return shared, simultaneous
}

// usualEnd returns the last status of most IDs, or "" if there are none.
func (r *roles) usualEnd(s *Sample) string {
	lasts := map[string]int{"": 0}
	for _, rows := range r.groups {
		lasts[s.rows[rows[len(rows)-1]].text(r.status.field)]++
	}
	return sortedValues(&field{values: lasts})[0]
}
