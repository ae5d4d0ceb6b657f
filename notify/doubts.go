package notify

import (
	"slices"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/health/feed"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// This file asks three questions about a doubt and a condition of a delivery:
//
//   - concerns: can the doubt have made the condition false? A new condition is then unsafe, unless the doubt is
//     acknowledged. A stop or a gap concerns only the deliveries that depend on its source. The acknowledgment of a stop
//     ends only the wait, so the stop counts for as long as it holds the condition.
//   - isHeldBy: does a doubt that concerns an unsafe condition keep that condition from being raised again as safe?
//     An unacknowledged doubt always does, so the table has the answer after the acknowledgment.
//   - hasEvidence: may the condition be raised again? That needs the evidence in the table, for each doubt.
//
//	Doubt               | concerns                   | isHeldBy, if acknowledged   | hasEvidence
//	--------------------+----------------------------+-----------------------------+-------------------------------
//	Has an end (To),    | Deliveries without an      | Until an export from To on  | An event from To on, or an
//	such as a gap       | event or export since To   | agrees with the delivery    | export that agrees
//	--------------------+----------------------------+-----------------------------+-------------------------------
//	Has no end, such as | All deliveries             | Only a condition that had   | The end of the doubt, or the
//	a removed source    |                            | this doubt, or no event     | acknowledgment and an export
//	                    |                            | since From; until an export | from DueAt and From on that
//	                    |                            | agrees                      | agrees
//	--------------------+----------------------------+-----------------------------+-------------------------------
//	A missing field     | Deliveries with an event   | As above: a dimension has   | As above, or the delivery gets
//	                    | since From, if the kind of | no end, and a time has one  | the missing dimension or start
//	                    | condition needs the field  |                             |
//	--------------------+----------------------------+-----------------------------+-------------------------------
//	Unknown statuses    | Deliveries in UNKNOWN      | Cannot be acknowledged      | A known status, also if the
//	                    |                            |                             | warning has ended
//	--------------------+----------------------------+-----------------------------+-------------------------------
//	The comparison      | The listed deliveries that | Cannot be acknowledged      | Another status, a correction,
//	lists deliveries    | have not changed since     |                             | or a list without the delivery
//	--------------------+----------------------------+-----------------------------+-------------------------------
//	Rejected records    | Those with another status, | Cannot be acknowledged      | The status, a later event, or
//	name deliveries     | and no event since         |                             | an export that agrees
//
// No evidence counts during a pause, while a source is unread, or for a row that nothing has confirmed within
// maxUnconfirmed.

// doubtEnded is the reason of a cleared record whose condition is raised again as safe.
const doubtEnded = "doubt_ended"

const (
	// maxUnconfirmed is shorter than the time after which a gap leaves the baseline of its topic. A doubt that has
	// only been forgotten is no evidence.
	maxUnconfirmed = 14 * 24 * time.Hour
	// reviewPerRow spaces the rounds that read the rows of all notifications in doubt, to a thousand rows a second.
	reviewPerRow = time.Millisecond
)

// knownAt returns the latest time at which the row of a delivery is known to have been right.
func knownAt(d *model.Delivery) time.Time {
	known := time.Unix(0, d.LastEventAt)
	if d.Correction != nil && d.Correction.Kind == model.CorrectionReconcile {
		return later(known, d.Correction.AsOf)
	}
	return known
}

// changedAt returns when a delivery last changed its status, or was corrected from an export. An event that repeats the
// status does not count, because a tracker goes on after a lost closing.
func changedAt(d *model.Delivery) time.Time {
	changed := time.Unix(0, d.Since)
	for _, c := range d.Corrections.All() {
		if c.Kind == model.CorrectionReconcile {
			changed = later(changed, c.AsOf)
		}
	}
	return changed
}

// doubtsOf returns the doubts that concern a condition of a delivery.
func (s *State) doubtsOf(k kind, d *judged, f *Facts) (all []warnings.Doubt) {
	for _, doubt := range f.Doubts {
		switch {
		case !doubt.ConcernsOnlyDependents(), d.OnAll:
		case slices.Contains(d.Sources, doubt.Source):
			doubt = doubt.ForDependent()
		case !f.Dependencies.IsYoung(doubt.Source):
			continue
		}
		if s.concerns(&doubt, k, d, f) {
			all = append(all, doubt)
		}
	}
	return all
}

// doubtsAbout returns why a new condition of a delivery is not safe.
func (s *State) doubtsAbout(k kind, c *condition, d *judged, f *Facts) (reasons []model.Warning) {
	all := slices.DeleteFunc(s.doubtsOf(k, d, f), func(doubt warnings.Doubt) bool {
		isLastingStop := doubt.IsStop() && c.isHeldBy(&doubt, d.Delivery, f.Comparison.AgreedAt(d.ID))
		return doubt.Acknowledged && !isLastingStop
	})
	for _, doubt := range warnings.Newest(all) {
		reasons = append(reasons, doubt.Warning())
	}
	for _, p := range s.checkpoint.Pauses {
		detail := "notifications are not safe, because this wait has run out: " + Pause{p.Cause, p.Topic}.String()
		reasons = append(reasons, model.Warning{Type: string(p.Cause), Source: p.Topic, Detail: detail})
	}
	return reasons
}

// concerns reports whether the cause of a doubt can have made a condition of a delivery false at its clock.
func (s *State) concerns(doubt *warnings.Doubt, k kind, d *judged, f *Facts) bool {
	if doubt.Listed > 0 {
		return f.Comparison.Contradicts(comparison.LiveDelivery{ID: d.ID, Status: s.lifecycle.Name(d.Status)}, changedAt(d.Delivery))
	}
	if len(doubt.Rejected) > 0 {
		return s.contradiction(doubt.Rejected, d.Delivery, f) != nil
	}
	hasLaterEvent := !doubt.To.IsZero() && !knownAt(d.Delivery).Before(doubt.To)
	wasCompared := doubt.RefutedBy(f.Comparison.AgreedAt(d.ID))
	if hasLaterEvent || wasCompared || !doubt.From.Before(d.clock) {
		return false
	}
	switch doubt.Reach() {
	case warnings.UnknownRows:
		return s.isUnknown(d.Delivery)
	case warnings.RowsWithoutField:
		return !knownAt(d.Delivery).Before(doubt.From) && s.dependsOnField(doubt, k, d.Delivery)
	default:
		return true
	}
}

// contradiction returns the latest of some rejected records that contradicts a delivery, or nil.
func (s *State) contradiction(rejected []model.RejectedStatus, d *model.Delivery, f *Facts) (latest *model.RejectedStatus) {
	hash, known := model.HashID(d.ID), later(knownAt(d), f.Comparison.AgreedAt(d.ID)).UnixNano()
	for _, r := range rejected {
		if r.Delivery == hash && r.Contradicts(s.lifecycle.Name(d.Status), known) && (latest == nil || r.At > latest.At) {
			latest = &r
		}
	}
	return latest
}

// noteRejected stores in c the rejected record that contradicts its delivery, if there is one. The list of those
// records is bounded, and a record that it has dropped is no evidence.
func (s *State) noteRejected(c *condition, d *model.Delivery, f *Facts) {
	for i := range f.Doubts {
		if r := s.contradiction(f.Doubts[i].Rejected, d, f); r != nil {
			c.RejectedStatus, c.RejectedAt = r.Status, r.At
		}
	}
}

// isStillContradicted reports whether the record of [State.noteRejected] still contradicts the delivery.
func (s *State) isStillContradicted(c *condition, d *model.Delivery, f *Facts) bool {
	noted := model.RejectedStatus{Delivery: model.HashID(d.ID), Status: c.RejectedStatus, At: c.RejectedAt}
	return f.Rejected > 0 && s.contradiction([]model.RejectedStatus{noted}, d, f) != nil
}

func (s *State) isUnknown(d *model.Delivery) bool { return s.lifecycle.Name(d.Status) == "UNKNOWN" }

// dependsOnField reports whether the missing field of a doubt could have prevented a condition.
func (s *State) dependsOnField(doubt *warnings.Doubt, k kind, d *model.Delivery) bool {
	dimension, isDimension := model.ParseDimension(doubt.Field)
	switch {
	case isDimension:
		return k != overdue && d.Dimensions[dimension] == "" && hasRuleFor(s.rules.limits, dimension)
	case doubt.Field == "starts_at": // an unreadable value may have postponed a known start
		return k == stuck && (d.StartsAt == 0 || doubt.Reason == string(feed.Unreadable))
	default:
		return k != stuck
	}
}

func hasRuleFor(l *model.Limits, dimension model.Dimension) bool {
	if l == nil {
		return false
	}
	isThreshold := func(v model.ValueLimit) bool { return v.Dimension == dimension }
	isCalendar := func(v model.ValueCalendar) bool { return v.Where != nil && v.Where.Dimension == dimension }
	return slices.ContainsFunc(l.Where, isThreshold) || slices.ContainsFunc(l.Calendars, isCalendar) ||
		hasRuleFor(l.Silence, dimension) || hasRuleFor(l.AtRisk, dimension)
}

func (c *condition) noteDoubts(doubts []model.Warning) {
	c.InDoubt = len(doubts) > 0
	for i := range doubts {
		c.DoubtTypes = append(c.DoubtTypes, doubts[i].Type)
	}
}

// awaitsEvidence reports whether c may still be raised again. Its successor is safe, so that happens at most once.
// c may be nil.
func (c *condition) awaitsEvidence() bool { return c != nil && c.InDoubt && !c.Backdated }

// successor returns the safe condition that replaces an open one whose doubt has ended, or nil.
//
// The evidence can be ahead of the rows: a backlog may still be arriving, or the corrections of a comparison may be
// unread. So the clock must first pass the time at which the evidence appeared.
func (s *State) successor(k kind, c *condition, d *judged, f *Facts) *condition {
	if !c.awaitsEvidence() {
		return nil
	}
	if !s.hasEvidence(k, c, d, f) {
		c.evidenceAt = time.Time{}
		return nil
	}
	if c.evidenceAt.IsZero() {
		c.evidenceAt = s.now
	}
	if d.clock.Before(c.evidenceAt) {
		return nil
	}
	next := s.raise(k, d, f)
	if next != nil {
		next.Backdated = false // it was news when it was first raised, and nobody has been paged for it
	}
	return next
}

// hasEvidence reports whether more than an acknowledgment has ended each doubt about an open condition.
func (s *State) hasEvidence(k kind, c *condition, d *judged, f *Facts) bool {
	row, agreedAt := d.Delivery, f.Comparison.AgreedAt(d.ID)
	mayLackEvents := len(f.UnreadSources) > 0 || len(s.checkpoint.Pauses) > 0
	isLongUnconfirmed := s.now.Sub(later(knownAt(row), agreedAt)) > maxUnconfirmed
	// That warning also ends when other deliveries lower its share.
	stillUnknown := s.isUnknown(row) && c.wasDoubtedFor(warnings.UnknownStatuses)
	if mayLackEvents || isLongUnconfirmed || stillUnknown || s.isStillContradicted(c, row, f) {
		return false
	}
	return !slices.ContainsFunc(s.doubtsOf(k, d, f), func(doubt warnings.Doubt) bool { return c.isHeldBy(&doubt, row, agreedAt) })
}

// isHeldBy reports whether a doubt that concerns c keeps c from being raised again.
func (c *condition) isHeldBy(doubt *warnings.Doubt, d *model.Delivery, agreedAt time.Time) bool {
	switch {
	case !doubt.Acknowledged:
		return true
	case !doubt.To.IsZero():
		return agreedAt.Before(doubt.To)
	default:
		// A cause without an end, such as a retired source, must not hold the conditions of all later doubts.
		isAffected := doubt.IsStop() || c.wasDoubtedFor(doubt.Type) || !knownAt(d).After(doubt.From)
		return isAffected && agreedAt.Before(later(c.DueAt, doubt.From))
	}
}

// wasDoubtedFor reports whether c may have been raised in a doubt of this type. A stored condition may lack the types.
func (c *condition) wasDoubtedFor(doubtType string) bool {
	return len(c.DoubtTypes) == 0 || slices.Contains(c.DoubtTypes, doubtType)
}
