package model

import (
	"regexp"
	"slices"
	"strings"
)

// This file has the marks from which the [Arrival] of a delivery follows. Like the [OutcomeMarks], they are no part of
// [Lifecycle.Version], and a table stores them as settings of their own.

var (
	// unsuccessfulName matches the names of outcomes that no customer wants.
	unsuccessfulName = regexp.MustCompile(`FAIL|CANCEL|RETURN|ERROR|EXPIRE|LOST|VOID|REJECT|REFUS|DECLIN|ABORT|DAMAGE|DESTROY|DISPOS|DISCARD|DELETE|` +
		`EXCEPTION|MISS|STOLEN|REFUND|TIME(D_)?OUT|INCOMPLETE|UNDELIVER|UNSUCCESS|UNCLAIM|UNCOLLECT|UNFULFIL|(^|_)(NOT?|RTO|RTS)(_|$)`)

	// returnName is narrow, because a status such as RETURNED_TO_DEPOT precedes a second attempt, which can be overdue.
	returnName = regexp.MustCompile(`^RETURN(ING|ED)$|TO_SENDER|(^|_)(RTO|RTS)(_|$)`)
)

// IsReturnName reports whether a status with this name is a return by default.
func IsReturnName(name string) bool { return returnName.MatchString(name) }

// MarkReturns marks the statuses whose names say that they are returns, unless they are marked as successful.
func MarkReturns(statuses []StatusInfo) {
	for i := range statuses {
		s := &statuses[i]
		s.Return = !s.Successful && (s.Return || IsReturnName(s.Name))
	}
}

// WithDefaultSuccess returns statuses if a terminal one is marked as successful. Otherwise it marks the
// terminal ones by their names, except the returns and those in unsuccessful.
func WithDefaultSuccess(statuses []StatusInfo, unsuccessful []string) []StatusInfo {
	if slices.ContainsFunc(statuses, func(s StatusInfo) bool { return s.Successful && s.Terminal }) {
		return statuses
	}
	statuses = slices.Clone(statuses)
	for i := range statuses {
		if s := &statuses[i]; s.Terminal {
			s.Successful = !s.Return && !unsuccessfulName.MatchString(s.Name) && !slices.Contains(unsuccessful, s.Name)
		}
	}
	return statuses
}

// Successful reports whether a delivery in s has reached its customer, or waits to be collected. s may be live.
func (l *Lifecycle) Successful(s Status) bool { return l.statuses[s].Successful }

// SuccessfulOutcome reports whether s is successful and terminal.
func (l *Lifecycle) SuccessfulOutcome(s Status) bool { return l.Successful(s) && l.Terminal(s) }

// Return reports whether a delivery in s is on its way back to the sender, or is back there.
func (l *Lifecycle) Return(s Status) bool { return l.statuses[s].Return }

// ArrivalMarks are the successful statuses and the returns of a lifecycle, as a table stores them.
type ArrivalMarks struct {
	Successful string // such as "IN_LOCKER,DELIVERED"
	Returns    string // such as "RETURNING,RETURNED"
}

// ArrivalMarks returns the marks of l, in the order of the statuses.
func (l *Lifecycle) ArrivalMarks() ArrivalMarks {
	var successful, returns []string
	for _, s := range l.statuses {
		if s.Successful {
			successful = append(successful, s.Name)
		}
		if s.Return {
			returns = append(returns, s.Name)
		}
	}
	return ArrivalMarks{strings.Join(successful, ","), strings.Join(returns, ",")}
}

// WithArrivalMarks returns l with the marks that a table has stored. It ignores the names that l lacks.
func (l *Lifecycle) WithArrivalMarks(marks ArrivalMarks) *Lifecycle {
	if marks == l.ArrivalMarks() {
		return l
	}
	statuses, successful, returns := l.Defined(), strings.Split(marks.Successful, ","), strings.Split(marks.Returns, ",")
	for i := range statuses {
		s := &statuses[i]
		s.Successful, s.Return = slices.Contains(successful, s.Name), slices.Contains(returns, s.Name)
	}
	return LifecycleOf(statuses).WithSynonyms(l.synonyms)
}
