package proposal

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

const nameOtherTopics = "If the other steps are in other topics, name them all, as in --topic=created,delivered."

// UnchangingAdvice is the advice for topics with [Settings.Unchanging].
const UnchangingAdvice = "No delivery changes its status. " + nameOtherTopics

const topicPath = "$topic"

// findTopics notes the topics over which the lifecycle is spread. Topics that the user has named all belong to it. A
// file may instead have the topics of several tables, of which one is named after deliveries: see [Sample.otherTables].
func (s *Sample) findTopics() {
	f := s.byPath[topicPath]
	if f == nil || len(f.values) < 2 || len(f.values) > fewValues {
		return
	}
	named := slices.DeleteFunc(slices.Clone(f.order), func(name string) bool { return !vocabulary().thing.MatchString(words(name)) })
	if len(s.origin.topics) > 0 || len(named) != 1 {
		s.topics = slices.Sorted(slices.Values(f.order))
	}
}

func (s *Sample) isLifecycleTopic(f *field) bool { return f.path == topicPath && len(s.topics) > 0 }

// inEachTopic returns the field that choose returns for each topic, unless that is nil or a topic of pings. During a
// call, the sample has only the rows of that topic, and the fields that most of those rows have.
func (s *Sample) inEachTopic(choose func() *field) map[string]*field {
	rows, fields, chosen := s.rows, s.fields, map[string]*field{}
	for _, topic := range s.topics {
		s.rows, s.fields = slices.Clone(rows), slices.Clone(fields)
		s.drop(func(one *row) bool { return one.topic != topic })
		s.fields = slices.DeleteFunc(s.fields, func(f *field) bool { return 2*f.filled() <= len(s.rows) })
		if len(s.rows) == 0 || isNoise(topic) {
			continue
		}
		if f := choose(); f != nil {
			chosen[topic] = f
		}
	}
	s.rows, s.fields = rows, fields
	s.recount()
	return chosen
}

// unite makes one field of the fields that have a role in each topic, and returns it, or nil if there are none. The
// decoder takes the first path that a record has, so a field comes late if other topics have it without that role.
func (s *Sample) unite(chosen map[string]*field) *field {
	elsewhere := map[*field]int{}
	for _, f := range chosen {
		elsewhere[f] = s.rowsWhere(func(one *row) bool { return chosen[one.topic] != f && one.text(f) != "" })
	}
	if topic := s.byPath[topicPath]; elsewhere[topic] > 0 { // every record has it
		elsewhere[topic] = len(s.rows)
	}
	fields := slices.SortedFunc(maps.Keys(elsewhere), func(a, b *field) int {
		return cmp.Or(elsewhere[a]-elsewhere[b], b.n-a.n, a.index-b.index)
	})
	if len(fields) == 0 {
		return nil
	}
	united := fields[0]
	for _, other := range fields[1:] {
		if other.path == topicPath {
			s.fallBackToTopic(united)
			continue
		}
		s.merge(united, other)
		for _, path := range other.also {
			if !slices.Contains(united.paths(), path) {
				united.also = append(united.also, path)
			}
		}
	}
	return united
}

// fallBackToTopic gives f the name of the topic in the rows that lack f. The field of the topic keeps its values,
// because a filter may need them.
func (s *Sample) fallBackToTopic(f *field) {
	if !slices.Contains(f.also, topicPath) {
		f.also = append(f.also, topicPath)
	}
	for i := range s.rows {
		if one := &s.rows[i]; one.text(f) == "" && !isNoise(one.topic) {
			one.values = append(one.values, value{field: f, text: one.topic, kind: gjson.String})
		}
	}
	s.recount()
}

// uniteStatuses chooses the status if the topics have it in different places. It returns nil if one field fits all.
func (s *Sample) uniteStatuses() *field {
	if len(s.topics) == 0 || s.tool != "" || s.given.has(keyStatus) {
		return nil
	}
	topic, varies, meanings := s.byPath[topicPath], false, map[string]bool{}
	id := s.idAcrossTopics()
	if id == nil {
		return nil
	}
	r := &roles{delivery: choice{field: id}}
	r.group(s, id)
	moving, _ := r.changes(s, topic, nil) // no delivery moves between the topics of regions
	dimensions := slices.DeleteFunc(slices.Clone(s.fields), func(f *field) bool { return !r.travelsUnchanged(s, f) })
	chosen := s.inEachTopic(func() *field {
		r.group(s, id)
		f := cmp.Or(r.statusInTopic(s, append(dimensions, topic)), topic)
		varies = varies || len(f.values) > 1
		meanings[f.order[0]] = true
		return f
	})
	fields := slices.Collect(maps.Values(chosen))
	fieldsTellSteps := !slices.Contains(fields, topic) && len(meanings) == len(chosen)
	switch {
	case varies || fieldsTellSteps:
	case moving > 0:
		return topic
	default:
		return nil
	}
	if len(slices.Compact(fields)) < 2 {
		return nil
	}
	return s.unite(chosen)
}

// idAcrossTopics returns a preliminary delivery ID with its paths in all topics, or nil.
func (s *Sample) idAcrossTopics() *field {
	if id := s.givenField(keyID); id != nil {
		return id
	}
	// Until the status is known, a name says more about an ID than its behavior.
	byName := s.named(vocabulary().delivery, nil, func(f *field) bool { return !isVagueID(f) && s.share(f) > 0.5 })
	id := cmp.Or(s.pick(byName, 0).field, s.pick(s.deliveries(s.byPath[topicPath]), math.Inf(-1)).field)
	if id == nil {
		return nil
	}
	s.uniteIDs(id)
	return s.linkTopics(id)
}

// travelsUnchanged reports whether deliveries have f in several topics, and hardly any changes it.
func (r *roles) travelsUnchanged(s *Sample, f *field) bool {
	if len(f.values) > maxStatuses {
		return false // it is no candidate anyway
	}
	travelled := 0
	for _, rows := range r.groups {
		having := slices.DeleteFunc(slices.Clone(rows), func(i int) bool { return s.rows[i].text(f) == "" })
		if slices.ContainsFunc(having, func(i int) bool { return s.rows[i].topic != s.rows[having[0]].topic }) {
			travelled++
		}
	}
	changed, _ := r.changes(s, f, nil)
	return 10*changed < travelled
}

// statusInTopic returns the status field of a sample with the rows of one topic, or nil.
func (r *roles) statusInTopic(s *Sample, excluded []*field) *field {
	const maxOutcomes = 3 // of a step that the name of the topic tells
	namesStep := isStage(s.rows[0].topic)
	all := slices.DeleteFunc(s.statuses(r), func(c candidate) bool {
		trying := roles{groups: r.groups, status: choice{field: c.field}}
		tellsOutcome := c.field.score(vocabulary().status) >= 1 && (len(c.values) <= maxOutcomes || stages(c.field) > 0)
		isNamed := mayBeStatus(c.field) && (!namesStep || tellsOutcome || hasSuccess(c.field))
		return slices.Contains(excluded, c.field) || !isNamed && !trying.behavesLikeStatus(s)
	})
	for i, c := range all { // where each delivery has one record, only its ends tell a status from the previous one
		all[i].score += float64(ends(c.field)) / float64(c.n)
	}
	return s.pick(r.withoutPreviousStatuses(s, all), math.Inf(-1)).field
}

// uniteIDs adds to id, for each topic that lacks it, the field that has the same values under another name.
func (s *Sample) uniteIDs(id *field) {
	if len(s.topics) == 0 || id.n == len(s.rows) {
		return
	}
	known := &field{values: id.values}
	chosen := s.inEachTopic(func() *field {
		var all []candidate
		for _, f := range s.fields {
			// A sample by another ID has only its share of the deliveries in both topics.
			expected := cmp.Or(s.origin.share, 1) * float64(min(len(f.values), len(known.values)))
			if id.n == 0 && 2*float64(overlap(f, known)) > expected && !mayMatchByChance(f) {
				all = append(all, candidate{f, f.score(vocabulary().delivery) + depth(f)})
			}
		}
		return s.pick(all, math.Inf(-1)).field
	})
	for _, topic := range slices.Sorted(maps.Keys(chosen)) {
		f := chosen[topic]
		// Two serial numbers overlap by chance, which the records that have both reveal.
		differs := func(one *row) bool { return one.text(id) != "" && one.text(f) != "" && one.text(id) != one.text(f) }
		if isVagueID(f) || s.rowsWhere(differs) == 0 {
			s.merge(id, f)
		}
	}
}

// mayMatchByChance reports whether f can share values with a serial ID without being that ID, as a weight or the
// number of a customer can.
func mayMatchByChance(f *field) bool {
	return !isNamedLikeID(f) && !holdsCodes(f)
}

// uniteTimes returns one field with the event time of each topic, such as assignedAt and deliveredAt, or nil. Of
// several times in a topic, the latest is that of the step, because events often repeat the times of earlier steps.
func (s *Sample) uniteTimes() *field {
	n := vocabulary()
	return s.unite(s.inEachTopic(func() *field {
		var all []candidate
		for _, f := range s.fields {
			named := f.score(n.time)
			isPastTime := named > best(n.time, "_x_date_") || named > 0 && strings.HasSuffix(f.name, "_at_")
			if !isPastTime || f.score(n.promise) > 0 || f.score(n.start) > 0 || !holdsTimes(f) {
				continue
			}
			times, _ := s.read(f, s.formatOf(f, false))
			slices.Sort(times)
			all = append(all, candidate{f, float64(times[len(times)/2])})
		}
		return s.pick(all, 0).field
	}))
}

// doubtTopics asks about each topic whose steps cannot be counted, because its records lack the chosen ID.
func (w *writer) doubtTopics() {
	for _, topic := range w.sample.topicsWithoutID {
		w.stopIf(!w.roles.delivery.given)
		w.askPath(keyID, "The records of topic %s have no %s. Which field has the delivery's ID there? "+
			"List both paths in delivery_id, or leave that topic out.", topic, w.path(w.roles.delivery.path))
	}
}

// doubtTopicNames asks about each topic whose name serves as the status, if other topics have a status field, or if one of its
// own fields may be the status.
// The counts are in doubt if that field is named like a status, and changes within deliveries.
func (w *writer) doubtTopicNames() {
	s, r := w.sample, w.roles
	if r.status.given {
		return
	}
	for _, topic := range s.topics {
		records := r.status.values[topic]
		if records == 0 {
			continue
		}
		if r.status.path != topicPath {
			w.ask("The records of topic %s have no status, so the name of the topic counts as one. Are they steps of a delivery? "+
				"If not, add %s under event. Their promises and other fields are then not read.", topic, w.exceptWith(s.byPath[topicPath], topic))
		}
		for _, c := range s.statusesOnlyIn(topic) {
			changed, _ := r.changes(s, c, nil)
			changesCounts := c.score(vocabulary().status) > 0 && !isFew(changed, records)
			if changesCounts || !isStage(topic) {
				w.stopIf(changesCounts)
				w.askPath(keyStatus, "All records of topic %s count as one status. Or is the status of that topic in %s, such as %s? "+
					"If so, list that path in status, before $topic.", topic, w.path(c.path), examples(c))
			}
		}
	}
}

// statusesOnlyIn returns the fields with few values that only the records of one topic have.
func (s *Sample) statusesOnlyIn(topic string) []*field {
	return slices.DeleteFunc(slices.Clone(s.fields), func(f *field) bool {
		hasFewValues := len(f.values) > 1 && len(f.values) <= min(fewValues, f.n/3)
		isElsewhere := func(one row) bool { return one.topic != topic && one.text(f) != "" }
		return !hasFewValues || slices.ContainsFunc(s.rows, isElsewhere) || holdsTimes(f)
	})
}

// findTopicsWithoutID returns the topics that have no record with the chosen ID, but have steps of deliveries or
// values of that ID.
func (s *Sample) findTopicsWithoutID(r *roles) []string {
	copies := slices.DeleteFunc(slices.Clone(s.fields), func(f *field) bool {
		return len(f.values) <= fewValues || f.score(vocabulary().delivery) < 0 || 2*overlap(f, r.delivery.field) <= len(f.values)
	})
	return slices.DeleteFunc(slices.Clone(s.topics), func(topic string) bool {
		hasID := func(one row) bool { return one.topic == topic && one.text(r.delivery.field) != "" }
		hasStep := func(one row) bool { return one.topic == topic && isStage(one.text(r.status.field)) }
		hasCopy := func(one row) bool { return one.topic == topic && one.firstText(copies) != "" }
		if slices.ContainsFunc(s.rows, hasID) {
			return true
		}
		namesDeliveries := !isNoise(topic) && slices.ContainsFunc(s.rows, hasCopy)
		return !namesDeliveries && !slices.ContainsFunc(s.rows, hasStep)
	})
}
