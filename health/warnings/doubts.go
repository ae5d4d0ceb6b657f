package warnings

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// FewRejected is the greatest number of rejected records of a topic that an acknowledgment settles. An operator can
// look at that many, and being wrong causes no more false pages than that.
const FewRejected = 10

// Doubt is a reason why the rows of some deliveries may be wrong, so that their notifications are not safe.
type Doubt struct {
	// Type, Source, Reason and Field are those of the warning. A gap or a stop is a doubt also without a warning.
	Type, Source, Reason, Field string

	// From is when the cause began, or zero if that is unknown.
	From time.Time
	// To is when the cause ended. A delivery with an event since then is not concerned. Zero means that a later event
	// proves nothing.
	To time.Time
	// Acknowledged means that new notifications are safe again, unless the doubt is a stop. The doubt is still listed,
	// because only evidence may raise the earlier notifications again.
	Acknowledged bool
	// Listed is the number of deliveries, if the doubt concerns only those that the recorded comparison lists.
	Listed int
	// Rejected, unless it is empty, limits the doubt to the deliveries that these records contradict.
	Rejected []model.RejectedStatus

	incident model.Incident // by which it is acknowledged; zero for a condition
	few      bool           // see FewRejected
	caution  string         // see RepairCaution
}

// Doubts returns the doubts that no evidence has ended. c is the result of [CompletenessOf].
func Doubts(f *Facts, c *Completeness) []Doubt {
	all := slices.Concat(c.Gaps, doubtsOfRetired(f), doubtsOfComparison(f), doubtsOfRejected(f))
	add := func(w *model.Warning, in *model.Incident) {
		if d, holds := doubtOf(f, w, in); holds {
			all = append(all, d)
		}
	}
	for in, w := range ofState(f) {
		isAdded := w.Type == SourceSilent || w.Type == SourceGap || isAboutDifferences(w.Type, w.Reason)
		if !isAdded && !f.repeatsMisplaced(&w) {
			add(&w, &in)
		}
	}
	for _, in := range ofRecords(f) {
		add(new(warningOf(&in)), &in)
	}
	for _, w := range ofConditions(f) {
		add(&w, &model.Incident{})
	}
	return all
}

// doubtsOfRetired stands in for the gaps of the topics that are no longer watched. Retiring a dead source has the
// effect of an acknowledgment, and is no evidence that its deliveries are still live.
func doubtsOfRetired(f *Facts) (all []Doubt) {
	for i := range f.Counts.Topics {
		t := &f.Counts.Topics[i]
		if t.Source != "" && !IsFeed(f.Counts, t) {
			to := time.UnixMilli(t.Feed.Last).Add(time.Minute)
			all = append(all, Doubt{Type: SourceGap, Source: t.Source, To: to, Acknowledged: true})
		}
	}
	return all
}

// doubtsOfRejected returns the doubt about the deliveries that rejected records contradict, which needs no warning. An
// acknowledgment does not cover them, because their status is probably wrong.
func doubtsOfRejected(f *Facts) []Doubt {
	rejected := slices.DeleteFunc(slices.Clone(f.Counts.RejectedStatuses), func(r model.RejectedStatus) bool {
		return f.CleanAt().After(time.Unix(0, r.At))
	})
	if len(rejected) == 0 || f.Counts.RejectedEvents() == 0 { // a partition may not learn that its record was counted elsewhere
		return nil
	}
	return []Doubt{{Type: EventsRefused, Rejected: rejected}}
}

// doubtOf applies the reach of a cause to one of its incidents.
func doubtOf(f *Facts, w *model.Warning, in *model.Incident) (d Doubt, holds bool) {
	d = Doubt{Type: w.Type, Source: w.Source, Reason: w.Reason, Field: w.Field, incident: *in}
	d.Acknowledged = in.Cause != "" && !f.active(in)
	cause := Describing(w)
	switch cause.Reach {
	case NoRow:
		return d, false
	case RowsBefore:
		d.To = endOf(f, &cause, in)
	case RowsWithoutField:
		if !canFalsifyConditions(in) {
			return d, false
		}
		d.From = time.Unix(0, in.At)
		if _, isDimension := model.ParseDimension(in.Field); !isDimension { // a row shows that it lacks a dimension
			d.To = time.Unix(0, feed.EndOf(in))
		}
	case AnyRow, UnknownRows:
	}
	rejected := rejectedRecords(f, &cause, in.Source)
	d.few = 0 < rejected && rejected <= FewRejected
	settled := d.few && d.Acknowledged
	compared := !d.To.IsZero() && !f.confirmedAt(&cause).Before(d.To)
	return d, !settled && !compared
}

// canFalsifyConditions reports whether a missing field can cause a false notification. A delivery without a promise is
// never overdue, and a closed delivery has no conditions.
func canFalsifyConditions(in *model.Incident) bool {
	lacksPromise := in.Field == "promised_by" && in.Cause == feed.Absent
	return !lacksPromise && in.Field != "closed_at"
}

// endOf returns a time just after the last event that an incident has affected, or zero if there is no such time yet.
func endOf(f *Facts, cause *Cause, in *model.Incident) time.Time {
	t := topicOf(f.Counts, in.Source)
	last := time.Unix(0, in.At).UnixMilli()
	switch {
	case cause.Repair == RereadRejected: // At is when the processors noticed, which can be days later
		last = cmp.Or(lastRejected(t), last)
	case cause.Repair == RereadShift && t.ShiftEnded:
		last = t.Shift.Last + max(0, t.Shift.Minutes)*time.Minute.Milliseconds()
	case cause.Repair == RereadShift, in.At == 0:
		return time.Time{}
	}
	return time.UnixMilli(last + 1)
}

// lastRejected returns the timestamp of the last rejected record in the hours and days that have reached the threshold.
func lastRejected(t *model.TopicLedger) (at int64) {
	for _, windows := range [...][]model.Window{t.Hours, t.Days} {
		for i := range windows {
			if windows[i].Alarm.Rejected > 0 {
				at = max(at, windows[i].LastRejected)
			}
		}
	}
	return at
}

// rejectedRecords returns how many records of a topic one acknowledgment covers, or 0 if the cause is no rejection.
func rejectedRecords(f *Facts, cause *Cause, source string) (n int64) {
	for _, r := range f.Counts.Rejections {
		if cause.Repair == RereadRejected && r.Source == source {
			n += r.Count
		}
	}
	for i := range f.Counts.Incidents {
		in := &f.Counts.Incidents[i]
		if cause.Type == EventsMisplaced && CauseOf(in).Type == EventsMisplaced {
			n += in.Count
		}
	}
	return n
}

// CleanAt returns the time of the newest export without differences, or the zero time.
func (f *Facts) CleanAt() time.Time { return cmp.Or(f.Comparison, &comparison.Record{}).CleanAt }

// confirmedAt is CleanAt for the exports that would have shown the damage of a cause.
func (f *Facts) confirmedAt(cause *Cause) time.Time {
	if f.Comparison != nil && misreadsEvents(cause.Type) {
		return f.Comparison.ProvedAt
	}
	return f.CleanAt()
}

// misreadsEvents reports whether a type of warning can leave wrong times in a row that has the right status.
func misreadsEvents(warningType string) bool {
	return warningType == ProfileChanged || warningType == EventTimeShifted || warningType == FieldMissing
}

// RefutedBy reports whether an export of this time ends the doubt about a delivery with which the export agrees.
func (d *Doubt) RefutedBy(agreedAt time.Time) bool {
	return !d.To.IsZero() && agreedAt.After(d.To) && !misreadsEvents(d.Type)
}

// Reach returns which rows the doubt concerns.
func (d *Doubt) Reach() Reach {
	return Describing(&model.Warning{Type: d.Type, Reason: d.Reason}).Reach
}

// IsStop reports whether the doubt is about a topic that has stopped, and has not resumed yet.
func (d *Doubt) IsStop() bool { return d.Type == SourceSilent }

// ConcernsOnlyDependents reports whether the doubt spares the deliveries that do not depend on its source.
func (d *Doubt) ConcernsOnlyDependents() bool { return d.IsStop() || d.Type == SourceGap }

// ForDependent returns the doubt about a delivery that is known to depend on its source. A later event of that delivery
// is from another source, and so proves nothing while the stop lasts.
func (d *Doubt) ForDependent() Doubt {
	its := *d
	if d.IsStop() {
		its.To = time.Time{}
	}
	return its
}
