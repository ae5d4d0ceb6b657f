package proposal

import (
	"slices"
	"strings"
)

// joinID looks for a field that distinguishes deliveries with the same ID. The evidence is an ID that has the
// initial status several times, once with each value of the field.
func (r *roles) joinID(s *Sample) {
	firsts := map[string]int{}
	for _, rows := range r.groups {
		firsts[s.rows[rows[0]].text(r.status.field)]++
	}
	first := sortedValues(&field{values: firsts})
	score := 0
	for _, f := range s.fields {
		if len(first) == 0 || len(f.values) > fewValues || f.n < r.delivery.n || f == r.status.field || f == r.time.field || f.inList ||
			f.outer && best(vocabulary().service, f.name) == 0 && f.path != "$topic" && !strings.HasPrefix(f.path, "$key.") {
			continue
		}
		// The later events must have the same values, which excludes a field that differs in each event.
		split, together, apart := 0, 0, 0
		for _, rows := range r.groups {
			starts, times := map[string]bool{}, map[string]bool{} // a duplicate has the same time
			for _, i := range rows {
				switch part := s.rows[i].text(f); {
				case s.rows[i].text(r.status.field) == first[0]:
					starts[part] = true
					if r.time.field == nil {
						times[part] = true
					} else {
						times[s.rows[i].text(r.time.field)] = true
					}
				case starts[part]:
					together++
				default:
					apart++
				}
			}
			split += max(0, min(len(starts), len(times))-1)
		}
		// A single repeated ID is enough evidence only for a carrier field.
		if best(vocabulary().service, f.name) > 0 {
			split *= 3
		}
		if split >= 3 && together > 2*apart && split > score {
			r.idPart, score = f, split
		}
	}
	if r.idPart == nil {
		return
	}
	r.group(s, s.derive(func(one *row) string {
		if one.text(r.delivery.field) == "" {
			return ""
		}
		return one.text(r.idPart) + ":" + one.text(r.delivery.field)
	}))
	r.sortByTime(s)
}

// joinStatus looks for a field that distinguishes success from failure, if one status covers both.
func (r *roles) joinStatus(s *Sample) {
	r.sent = r.status.field
	stages := vocabulary().stages
	for _, f := range s.fields {
		if best(vocabulary().outcome, f.name) == 0 || len(f.values) > 5 || f == r.status.field {
			continue
		}
		with := map[string]bool{} // the statuses that have f
		for i := range s.rows {
			if s.rows[i].text(f) != "" {
				with[s.rows[i].text(r.status.field)] = true
			}
		}
		ends := map[string]bool{}
		for sent := range with {
			stage, known := stageOf(stages, sent)
			ends[sent] = stage.name == "DELIVERED" || !known && len(with) == 1 && sent != ""
		}
		joined := func(one *row) string {
			if sent := one.text(r.status.field); !ends[sent] || one.text(f) == "" {
				return sent
			}
			return one.text(r.status.field) + ":" + one.text(f)
		}
		if slices.ContainsFunc(s.rows, func(one row) bool { return ends[one.text(r.status.field)] && isFailure(one.text(f)) }) {
			r.statusPart, r.sent = f, s.derive(joined)
			return
		}
	}
}

func isFailure(outcome string) bool { return vocabulary().failure.MatchString(words(outcome)) }

// outcome returns the built-in status of a joined one, or "" if sent has one part.
func (r *roles) outcome(sent string) string {
	switch {
	case r.statusPart == nil || r.status.values[sent] > 0:
		return ""
	case isFailure(sent[strings.LastIndexByte(sent, ':')+1:]):
		return "FAILED"
	default:
		return "DELIVERED"
	}
}
