package proposal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// joinID looks for a second field that tells apart deliveries with the same ID. For example, two carriers both use the
// tracking number 123, so the sample has CREATED twice for 123: once with carrier A, and once with carrier B. With
// enough such evidence, joinID sets r.idPart and groups the rows by both fields.
func (r *roles) joinID(s *Sample) {
	if r.delivery.given {
		return
	}
	firsts := map[string]int{}
	for _, rows := range r.groups {
		firsts[s.rows[rows[0]].text(r.status.field)]++
	}
	first, score := sortedValues(&field{values: firsts}), 0
	for _, f := range s.fields {
		if len(first) == 0 || !r.mayBeIDPart(f) {
			continue
		}
		// split counts the additional starts: initial statuses of one ID that differ in both f and the time. together
		// counts the other events whose value of f matches a start, and apart counts the rest. Most events must match a
		// start. That excludes a field that differs in each event, and a kind of record that only repeats the initial
		// status.
		split, together, apart, continued := 0, 0, 0, map[string]bool{}
		for _, rows := range r.groups {
			starts, times := map[string]bool{}, map[string]bool{} // a duplicate has the same time
			for _, i := range rows {
				switch part := s.rows[i].text(f); {
				case s.rows[i].text(r.status.field) == first[0]:
					starts[part], times[s.rows[i].text(cmp.Or(r.time.field, f))] = true, true
				case starts[part]:
					together, continued[part] = together+1, true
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
		separatesDeliveries := split >= 3 && together > 2*apart && len(continued) > 1
		if separatesDeliveries && split > score && len(r.suspectKinds(s, f)) == 0 { // pings repeat the first status too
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

// mayBeIDPart reports whether f could be the second part of the delivery ID: f has few values, is in as many rows as
// the ID, and is neither the status nor the event time. Outside the event, only the topic, a part of the key, or a
// field that is named like a carrier qualifies.
func (r *roles) mayBeIDPart(f *field) bool {
	if len(f.values) > fewValues || f.n < r.delivery.n || f.inList {
		return false
	}
	if f.isOneOf(r.status.field, r.status.fallback, r.time.field) {
		return false
	}
	isTopicOrKey := f.path == "$topic" || strings.HasPrefix(f.path, "$key.")
	return !f.outer || isTopicOrKey || best(vocabulary().service, f.name) != 0
}

// fallBack looks for a coarse status that all records have, and a fine status that only some records have. An example
// is the status of an order and the status of its shipment. fallBack merges the two into one field, which has the
// fine status in the records that have one.
func (r *roles) fallBack(s *Sample) {
	for _, other := range s.fields {
		if other == r.delivery.field || other == r.status.field || other.previous || !mayBeStatus(other) {
			continue
		}
		fine, coarse := r.status.field, other
		if fine.n > coarse.n {
			fine, coarse = coarse, fine
		}
		// The chosen status becomes the fallback only if it has no status for a success, and the finer field has one.
		keepsChosen := coarse == r.status.field && (hasSuccess(coarse) || !hasSuccess(fine))
		if keepsChosen || len(coarse.also) > 0 || isStray(min(fine.n, coarse.n-fine.n), coarse.n) {
			continue
		}
		// In most records without the fine status, the coarse status must have changed. Otherwise those records are
		// only pings, and their coarse status would undo the step that the fine status last reported.
		news, total := s.news(r, coarse, func(one *row) bool { return one.text(fine) == "" && one.text(coarse) != "" })
		if 2*len(news) <= total || slices.ContainsFunc(s.rows, func(one row) bool { return one.text(fine) != "" && one.text(coarse) == "" }) {
			continue
		}
		fine.fallback = coarse
		s.merge(fine, coarse)
		r.status = choice{field: fine}
		return
	}
}

// mayBeStatus reports whether f has few values, and either its name or most of its values suggest a delivery's status.
func mayBeStatus(f *field) bool {
	hints := vocabulary().status
	if len(f.values) > fewValues || best(hints, f.parent+f.name) < 0 {
		return false
	}
	return f.score(hints) >= 1 || 2*stages(f) >= f.n
}

func hasSuccess(f *field) bool {
	return slices.ContainsFunc(f.order, func(text string) bool { return stageOf(text).succeeds() })
}

// hiddenEnd returns a question if a record has a terminal coarse status and a live fine status (see [roles.fallBack]),
// such as a cancelled order whose shipment is in transit. The fine status counts, so the delivery would stay live. If
// there is no such record, hiddenEnd returns "".
func (r *roles) hiddenEnd(s *Sample) string {
	for i := 0; r.status.fallback != nil && i < len(s.rows); i++ {
		fine, coarse := s.rows[i].text(r.status.field), s.rows[i].text(r.status.fallback)
		if stageOf(coarse).terminal && !stageOf(fine).terminal {
			return fmt.Sprintf("A record has both %.60q and %.60q, and the latter counts. Does the former end the delivery? Then set status: {join: [%s, %s]}, "+
				"add an alias for each pair, such as %.121q, and add any new end to the lifecycle with terminal: true.",
				coarse, fine, scalar(r.status.fallback.path), scalar(r.status.path), coarse+":"+fine)
		}
	}
	return ""
}

// joinStatus looks for a second field that changes the meaning of the status, because the field says that a delivery
// has failed or is on its way back. For example, DELIVERED with result: failed means FAILED, and DELIVERED with
// is_return: true means RETURNED.
//
// The field's name and values suggest such a meaning. The sample proves a return if deliveries go back to an earlier
// status when the field changes (see [roles.restarts]). Without that proof, the join is written with a question.
func (r *roles) joinStatus(s *Sample) {
	r.sent = r.status.field
	n, statuses := vocabulary(), s.statusesOf(r)
	givenParts := s.givenFields(keyStatus)
	for _, f := range s.fields {
		isGiven := s.given.hasParts(keyStatus) && slices.Contains(givenParts, f)
		otherPartsAreGiven := s.given.hasParts(keyStatus) && !isGiven
		if otherPartsAreGiven || f.previous || r.isRevised(s, f) {
			continue
		}
		hasRole := f.isOneOf(r.status.field, r.status.fallback, r.idPart, r.time.field, r.delivery.field)
		if len(f.values) > 5 || hasRole || s.determines(r.status.field, f) {
			continue
		}
		changed, _ := r.changes(s, f, nil)
		// If the user has chosen the field with the steps, the coarse status may be the only one with the outcome.
		namedLikeOutcome := f.score(n.outcome) > 0 || r.status.given && hasSuccess(f) && !hasSuccess(r.status.field)
		restarts := r.restarts(s, f)
		proven, joined := restarts >= 2 && 2*restarts >= changed, map[string]string{}
		for _, part := range f.order {
			back := n.back.MatchString(words(part)) || n.back.MatchString(f.name) && !isFailure(part)
			for _, one := range statuses {
				switch delivered := one.terminal && (one.stage.succeeds() || !one.stage.terminal); {
				case delivered && back:
					joined[one.sent+":"+part] = "RETURNED"
				case delivered && namedLikeOutcome && isFailure(part):
					joined[one.sent+":"+part] = "FAILED"
				case !one.terminal && back:
					joined[one.sent+":"+part] = "RETURNING"
				}
			}
		}
		evidence := fmt.Sprintf("%s (%s) changes in %d deliveries, of which %d then repeat a status.", f.path, examples(f), changed, restarts)
		inferred := !r.status.given && (changed > 0 || namedLikeOutcome)
		hasFailures := namedLikeOutcome && slices.ContainsFunc(f.order, isFailure)
		switch {
		case len(joined) > 0 && (isGiven || inferred):
			r.statusPart, r.joined, r.partDoubt = f, joined, evidence
			if !proven {
				r.partDoubt = "? " + evidence + " Does it change the outcome as the aliases say? If not, remove it from status."
			}
			r.sent = s.derive(func(one *row) string {
				return cmp.Or(joined[one.text(r.status.field)+":"+one.text(f)], one.text(r.status.field))
			})
			return
		case len(joined) > 0 || proven || hasFailures:
			r.partDoubt = fmt.Sprintf("? %s Does it change the outcome? Then set status: {join: [%s, %s]}, and add aliases.", evidence, scalar(r.status.path), scalar(f.path))
		}
	}
}

// restarts counts the deliveries that go back to an earlier status in the event in which f first changes. A delivery
// counts only if f does not change again.
func (r *roles) restarts(s *Sample, f *field) (n int) {
	for _, rows := range r.groups {
		status := func(i int) string { return s.rows[i].text(r.status.field) }
		turn := slices.IndexFunc(rows, func(i int) bool { return s.rows[i].text(f) != s.rows[rows[0]].text(f) })
		if turn <= 0 || status(rows[turn]) == status(rows[turn-1]) {
			continue
		}
		goesBack := slices.ContainsFunc(rows[:turn], func(i int) bool { return status(i) == status(rows[turn]) })
		changesAgain := func(i int) bool { return s.rows[i].text(f) != s.rows[rows[turn]].text(f) }
		if goesBack && !slices.ContainsFunc(rows[turn:], changesAgain) {
			n++
		}
	}
	return n
}

func isFailure(outcome string) bool { return vocabulary().failure.MatchString(words(outcome)) }
