package proposal

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// A carrier keys its scans by its own tracking number, and has the shop's order number in a further field. With the key of each
// topic as the ID, every delivery would be counted twice. This file finds such a field.

// topicIDs is the rows of one topic, with the field that identifies its deliveries.
type topicIDs struct {
	name   string
	rows   []*row
	id     *field
	values map[string]bool // of id
}

// link is a field of one topic that holds the IDs of another topic.
type link struct {
	*field
	from, to *topicIDs
	exact    bool // the field is in nearly every record, and corresponds one to one to the topic's own ID
}

// linkTopics returns the ID that all topics share, if the values of id connect no deliveries between some topics. Otherwise it
// returns id. [Sample.checkIDs] finds the topics that stay apart.
func (s *Sample) linkTopics(id *field) *field {
	topics := s.idsByTopic(id)
	var exact []link
	for _, to := range topics {
		var links []link
		for _, from := range topics {
			if l, found := s.findLink(from, to); found && l.exact {
				links = append(links, l)
			}
		}
		// Of two topics that name each other, the one with more deliveries also has those that never reach the other.
		if len(links) > len(exact) || len(links) > 0 && len(links) == len(exact) && len(to.values) > len(exact[0].to.values) {
			exact = links
		}
	}
	if len(exact) == 0 {
		return id
	}
	chosen := map[string]*field{}
	for _, topic := range topics {
		chosen[topic.name] = s.inValue(topic)
	}
	for _, l := range exact {
		chosen[l.from.name] = l.field
	}
	return s.unite(chosen)
}

// idsByTopic returns each topic that has an ID: id, or else the field with the best name, or else the key.
func (s *Sample) idsByTopic(id *field) []*topicIDs {
	return s.withIDs(s.inEachTopic(func() *field {
		if slices.Contains(s.fields, id) {
			return id
		}
		named := s.pick(s.named(vocabulary().delivery, nil, func(f *field) bool { return !isVagueID(f) }), 0).field
		return cmp.Or(named, s.pick(s.named(vocabulary().delivery, nil, func(f *field) bool { return f.outer }), 0).field)
	}))
}

// withIDs returns the topics for which ids has a field.
func (s *Sample) withIDs(ids map[string]*field) (all []*topicIDs) {
	for _, name := range slices.Sorted(maps.Keys(ids)) {
		topic := &topicIDs{name: name, id: ids[name]}
		for i := range s.rows {
			if s.rows[i].topic == name {
				topic.rows = append(topic.rows, &s.rows[i])
			}
		}
		topic.values = topic.valuesOf(topic.id)
		all = append(all, topic)
	}
	return all
}

func (t *topicIDs) valuesOf(f *field) map[string]bool {
	values := map[string]bool{}
	for _, one := range t.rows {
		values[one.text(f)] = true
	}
	delete(values, "")
	return values
}

// shared returns how many of the values are IDs of the topic.
func (t *topicIDs) shared(values map[string]bool) (n int) {
	for text := range values {
		if t.values[text] {
			n++
		}
	}
	return n
}

// differs reports whether a row of the topic has f, and another value there than its ID.
func (t *topicIDs) differs(f *field) bool {
	return slices.ContainsFunc(t.rows, func(one *row) bool { return one.text(f) != "" && one.text(f) != one.text(t.id) })
}

// findLink returns the best field of one topic that holds the IDs of another, unless their own IDs have a value in common.
func (s *Sample) findLink(from, to *topicIDs) (best link, found bool) {
	if to.shared(from.values) > 0 {
		return link{}, false
	}
	bestScore := math.Inf(-1)
	for _, f := range s.fields {
		if !mayLink(f) {
			continue
		}
		values := from.valuesOf(f)
		// A sample by another ID has only its share of the deliveries in both topics. Serial numbers can overlap by chance.
		shared, expected := to.shared(values), cmp.Or(s.origin.share, 1)*float64(min(len(values), len(to.values)))
		holdsIDs := 2*float64(shared) > expected || shared >= minPairs && holdsCodes(f)
		if !holdsIDs || to.differs(f) {
			continue
		}
		l := link{field: f, from: from, to: to, exact: from.correspondsTo(f)}
		score := f.score(vocabulary().delivery) + depth(f)
		if !found || l.exact && !best.exact || l.exact == best.exact && score > bestScore {
			best, bestScore, found = l, score, true
		}
	}
	return best, found
}

func mayLink(f *field) bool {
	return len(f.values) > 1 && !f.inList && f.score(vocabulary().delivery) >= 0 && !mayMatchByChance(f)
}

// correspondsTo reports whether nearly all rows of the topic have f, one to one with their ID.
func (t *topicIDs) correspondsTo(f *field) bool {
	pairs, lacking := pairing{}, 0
	for _, one := range t.rows {
		if one.text(f) == "" {
			lacking++
		} else if one.text(t.id) != "" {
			pairs[[2]string{one.text(t.id), one.text(f)}] = true
		}
	}
	return isFew(lacking, len(t.rows)) && 200*pairs.surplus() <= len(pairs)
}

// inValue returns a field of the record's value that has the ID of the topic, or else the ID itself. Every topic has a key,
// so a profile that names the key would give a record of a further topic a wrong ID.
func (s *Sample) inValue(t *topicIDs) *field {
	copies := slices.DeleteFunc(slices.Clone(s.fields), func(f *field) bool {
		return !t.id.outer || f.outer || f.inList || slices.ContainsFunc(t.rows, func(one *row) bool { return one.text(f) != one.text(t.id) })
	})
	return append(copies, t.id)[0]
}
