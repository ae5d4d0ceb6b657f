package proposal

import (
	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/model"
)

// isStray reports whether n records among all are single cases, such as a test message.
func isStray(n, all int) bool { return n <= 3 && 10*n <= all }

// isFew reports whether n records among all are too few to shape the profile. A filter or a fallback for such
// misfits would later hide that a producer has renamed a field, so they stay rejected.
func isFew(n, all int) bool { return isStray(n, all) || 50*n <= all }

func (s *Sample) rowsWhere(matches func(*row) bool) (n int) {
	for i := range s.rows {
		if matches(&s.rows[i]) {
			n++
		}
	}
	return n
}

// dropMisfits drops the rows without a status, and those without an ID, if they are few. It reports whether it has
// dropped any.
func (s *Sample) dropMisfits(r *roles) (dropped bool) {
	for _, f := range []*field{r.status.field, r.delivery.field} {
		lacks := func(one *row) bool { return one.text(f) == "" && !one.sparse }
		if n := s.rowsWhere(lacks); n > 0 && isFew(n, len(s.rows)) {
			s.drop(lacks)
			dropped = true
		}
	}
	return dropped
}

// needsRecordTime reports whether the events without the event time are more than misfits. They also are if they
// make up most events of a status, which would otherwise never be counted.
func (r *roles) needsRecordTime(s *Sample) bool {
	undated := map[string]int{}
	for i := range s.rows {
		if status := s.rows[i].text(r.status.field); status != "" && s.rows[i].text(r.time.field) == "" {
			undated[status]++
		}
	}
	for status, n := range undated {
		if n > 1 && 2*n > r.status.values[status] {
			return true
		}
	}
	return !isFew(r.status.n-r.time.n, r.status.n)
}

// withoutNativeMisfits returns the sample without the records that the built-in profile rejects or whose statuses it
// does not know. It returns nil if there are none, or if either kind has more than a twentieth of the records.
func (s *Sample) withoutNativeMisfits() *Sample {
	p, _ := input.BuiltinProfile(input.BuiltinProfileName) // it is part of the program
	misfits := map[*samples.Record]bool{}
	var rejected, unknown int
	tolerable := func() bool {
		return 20*unknown <= len(s.examined) && (20*rejected <= len(s.examined) || isStray(rejected, len(s.examined)))
	}
	s.decode(p, func(record *samples.Record, out *input.Decoded) bool {
		switch {
		case out.Outcome == input.IsRejected:
			misfits[record] = true
			if out.Reason != model.Unreadable { // no profile reads what is not JSON
				rejected++
			}
		case out.Outcome == input.IsEvent && out.Event.Status == model.Unknown && out.Event.RawStatus != "":
			misfits[record] = true
			unknown++
		}
		return tolerable()
	})
	isChangeStream := s.rowsWhere(func(one *row) bool { return one.op != changeevent.Invalid }) > 0
	if rejected+unknown == 0 || !tolerable() || isChangeStream {
		return nil
	}
	fitting := &Sample{given: s.given, origin: s.origin}
	for i := range s.examined {
		if !misfits[&s.examined[i]] {
			fitting.Add(&s.examined[i])
		}
	}
	return fitting
}
