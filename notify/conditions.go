package notify

import (
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/codecs"
	"deliverystat/model"
)

type kind int

// The order is that of a delivery's records in one round, so at_risk is cleared before overdue is raised.
const (
	stuck kind = iota
	atRisk
	overdue
	numKinds
)

// Kinds returns the names of the kinds of notifications.
func Kinds() [numKinds]string { return [...]string{"stuck", "at_risk", "overdue"} }

// The states of a notification.
const (
	Raised  = "raised"
	Cleared = "cleared"
)

// The reasons of raised.
const (
	timeInStatus  = "time_in_status"
	silence       = "silence"
	promiseNear   = "promise_near"
	promisePassed = "promise_passed"
)

// condition is an open notification, as it is stored.
type condition struct {
	ID         string    `json:"id"`
	Reason     string    `json:"reason"`
	DueAt      time.Time `json:"due_at"`
	Backdated  bool      `json:"backdated"`
	InDoubt    bool      `json:"in_doubt,omitempty"` // its row may have been wrong
	DoubtTypes []string  `json:"doubt_types,omitempty"`

	// These are those of the model.RejectedStatus that contradicted the delivery, if there was one.
	RejectedStatus string `json:"rejected_status,omitempty"`
	RejectedAt     int64  `json:"rejected_at,omitempty"`

	// The facts of the delivery that it followed from. If it ends although they are unchanged, the rules have changed.
	Status     string `json:"status"`
	From       int64  `json:"from"`       // see from
	Dimensions uint64 `json:"dimensions"` // a hash

	evidenceAt time.Time // since when this writer has had evidence against all its doubts, or zero
	wasPassed  bool      // an earlier round has judged the deliveries with its sources beyond its start
}

// from returns the time of a delivery from which the due time is derived for a reason.
func from(reason string, d *model.Delivery) int64 {
	switch waiting, active := codecs.ThresholdStarts(d); reason {
	case timeInStatus:
		return waiting
	case silence:
		return active
	}
	return d.PromisedBy
}

func dimensionsOf(d *model.Delivery) uint64 {
	values := d.Dimensions
	values[model.OrderID] = "" // no rule depends on it
	return xxhash.Sum64String(strings.Join(values[:], "\x00"))
}

// due returns when and why a live delivery gets a condition under some rules, and whether it has it at its clock.
func (d *judged) due(k kind, limits *model.Limits) (at int64, reason string, holds bool) {
	switch clock := d.clock.UnixNano(); k {
	case stuck:
		waiting, active := codecs.ThresholdStarts(d.Delivery)
		at, reason = limits.StuckAt(d.Status, &d.Dimensions, waiting, active), silence
		if after := limits.Of(d.Status, &d.Dimensions); after > 0 && limits.CalendarOf(&d.Dimensions).Add(waiting, after) == at {
			reason = timeInStatus
		}
		return at, reason, at < clock
	case atRisk:
		return d.PromisedBy - int64(limits.AtRisk.Of(d.Status, &d.Dimensions)), promiseNear, limits.Punctuality(d.Delivery, clock) == model.AtRisk
	default:
		return d.PromisedBy, promisePassed, limits.Punctuality(d.Delivery, clock) == model.Overdue
	}
}

// covers reports whether c is about a delivery in this status. Being stuck in another status is another notification.
func (c *condition) covers(k kind, status string) bool { return k != stuck || c.Status == status }

// clearedBy returns the reason for which c has ended, or "" if it lasts.
func (s *State) clearedBy(k kind, c *condition, d *judged) string {
	if d.Delivery == nil {
		return "removed"
	}
	status := s.lifecycle.Name(d.Status)
	lasts := func(r rules) bool {
		_, _, holds := d.due(k, r.limits)
		return holds && c.covers(k, status)
	}
	lastedUntilNow := func(r rules) bool { return r.until.After(d.judgedUntil) && lasts(r) }
	switch changed := from(c.Reason, d.Delivery) != c.From; {
	case d.Closed && status == model.AbandonedName:
		return "abandoned"
	case d.Closed:
		return "closed"
	case lasts(s.rules):
		return ""
	case k == atRisk && s.rules.limits.Punctuality(d.Delivery, d.clock.UnixNano()) == model.Overdue:
		return "overdue"
	case k == atRisk && s.stillAtRisk(d.Delivery):
		return ""
	case slices.ContainsFunc(s.former, lastedUntilNow):
	case changed && k != stuck:
		return "promise_changed"
	case status != c.Status:
		return "status_changed"
	case changed || dimensionsOf(d.Delivery) != c.Dimensions:
		return "event"
	}
	return "rules_changed"
}

// stillAtRisk reports whether a delivery has reached its margin by the wall clock. The row is newer than the clock, so a
// revised promise can seem to be outside the margin. Clearing that notification would only raise it again.
func (s *State) stillAtRisk(d *model.Delivery) bool {
	return s.rules.limits.Punctuality(d, min(s.now.UnixNano(), d.PromisedBy)) == model.AtRisk
}

// raise returns the condition that a live delivery has at its clock, without its doubts, or nil.
func (s *State) raise(k kind, d *judged, f *Facts) *condition {
	at, reason, holds := d.due(k, s.rules.limits)
	if !holds {
		return nil
	}
	// A promise or a margin may reach back to before the event that has brought it, which is news all the same.
	began := at
	if k != stuck {
		began = max(began, promisedAt(f.Table, d.Delivery))
	}
	if k == atRisk {
		began = max(began, d.Since)
	}
	lowered := slices.ContainsFunc(s.former, func(r rules) bool {
		before, _, _ := d.due(k, r.limits)
		return before > at && began < r.until.UnixNano()
	})
	return &condition{
		// The clock would not do, because it may stand still while a notification is raised, cleared and raised again.
		ID:     d.ID + "/" + Kinds()[k] + "/" + f.Now.UTC().Format("2006-01-02T15:04:05.000Z"),
		Reason: reason, DueAt: time.Unix(0, at).UTC(),
		Backdated: lowered || !s.isNews(d, began, f) || d.Correction != nil && time.Unix(0, began).Before(d.Correction.AsOf),
		Status:    s.lifecycle.Name(d.Status), From: from(reason, d.Delivery), Dimensions: dimensionsOf(d.Delivery),
		wasPassed: began < d.judgedUntil.UnixNano(),
	}
}

// promisedAt returns the time of the event since which a delivery has had its promise, or 0 if its row has just gone.
func promisedAt(table Table, d *model.Delivery) (at int64) {
	row, _, _, err := table.Row(d.ID)
	if err != nil {
		return 0
	}
	for _, e := range slices.Backward(row.Schedule) {
		if e.PromisedBy == d.PromisedBy {
			at = e.OccurredAt
		} else if e.PromisedBy != 0 {
			break
		}
	}
	return at
}
