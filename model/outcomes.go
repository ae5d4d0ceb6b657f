package model

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file has the marks that say what may follow an outcome. They are no part of [Lifecycle.Version]. A table stores
// them as settings of their own, so it can gain them without a change of its statuses.

var (
	failedAttemptName = regexp.MustCompile(`FAIL|ATTEMPT|UNDELIVER|UNSUCCESS|(^|_)(NOT_?(DELIVERED|HOME|AT_HOME)|MISSED|ABSENT)(_|$)`)
	lastOutcomeName   = regexp.MustCompile(`CANCEL|RETURN|(^|_)(RTO|RTS)(_|$)`)
)

// IsFailedAttemptName reports whether the name of a status says that an attempt has failed.
func IsFailedAttemptName(name string) bool {
	return failedAttemptName.MatchString(name) && !lastOutcomeName.MatchString(name)
}

// MarkFailedAttempts marks the terminal statuses whose names say that an attempt has failed.
func MarkFailedAttempts(statuses []StatusInfo) {
	for i := range statuses {
		s := &statuses[i]
		s.FailedAttempt = s.Terminal && !s.Final && IsFailedAttemptName(s.Name)
	}
}

// FailedAttempt reports whether s is an outcome after which the same delivery may be tried again.
func (l *Lifecycle) FailedAttempt(s Status) bool { return l.statuses[s].FailedAttempt }

// Protection returns for how long after the report of the outcome s a live event changes nothing. It is usually 0.
func (l *Lifecycle) Protection(s Status) time.Duration { return l.statuses[s].Protection }

// LongestProtection returns the greatest protection of all statuses.
func (l *Lifecycle) LongestProtection() time.Duration { return l.longestProtection }

// Continues reports whether a delivery goes on after the outcome s, however much later its next known status comes.
func (l *Lifecycle) Continues(s Status) bool { return l.FailedAttempt(s) || l.Protection(s) > 0 }

// MayContinue reports whether [Lifecycle.Continues] holds for any status.
func (l *Lifecycle) MayContinue() bool { return l.mayContinue }

// WasFinal reports whether a table may have s as final only because a built-in profile, which now protects s, said so.
func (l *Lifecycle) WasFinal(s Status) bool { return l.statuses[s].WasFinal }

// OutcomeMarks are the failed attempts and the protections of a lifecycle, as a table stores them.
type OutcomeMarks struct {
	FailedAttempts string // such as "FAILED,NOT_HOME"
	Protections    string // such as "DELIVERED=6h0m0s"
}

// OutcomeMarks returns the marks of l, in the order of the statuses.
func (l *Lifecycle) OutcomeMarks() OutcomeMarks {
	var failed, protected []string
	for _, s := range l.statuses {
		if s.FailedAttempt {
			failed = append(failed, s.Name)
		}
		if s.Protection > 0 {
			protected = append(protected, s.Name+"="+s.Protection.String())
		}
	}
	return OutcomeMarks{strings.Join(failed, ","), strings.Join(protected, ",")}
}

// HasVersion reports whether [Lifecycle.AsStored] can give l the version that a table has stored.
func (l *Lifecycle) HasVersion(version string) bool {
	return version == l.version || version == l.FormerVersion()
}

// FormerVersion returns the version that l has if each status of [Lifecycle.WasFinal] is final.
func (l *Lifecycle) FormerVersion() string { return LifecycleOf(l.withFormerFinals()).version }

func (l *Lifecycle) withFormerFinals() []StatusInfo {
	statuses := l.Defined()
	for i := range statuses {
		statuses[i].Final = statuses[i].Final || statuses[i].WasFinal
	}
	return statuses
}

// AsStored returns l with the version and the marks that a table has stored. The result keeps what no table stores,
// such as labels. The caller must compare its version and marks, because a stored name may be unknown to l.
func (l *Lifecycle) AsStored(version string, marks OutcomeMarks) (*Lifecycle, error) {
	statuses := l.Defined()
	if version != l.version {
		statuses = l.withFormerFinals()
	} else if marks == l.OutcomeMarks() {
		return l, nil
	}
	protections := map[string]time.Duration{}
	for entry := range strings.FieldsFuncSeq(marks.Protections, func(r rune) bool { return r == ',' }) {
		name, period, _ := strings.Cut(entry, "=")
		var err error
		if protections[name], err = time.ParseDuration(period); err != nil {
			return nil, fmt.Errorf("the protection of %s: %w", name, err)
		}
	}
	failed := strings.Split(marks.FailedAttempts, ",")
	for i := range statuses {
		s := &statuses[i]
		s.FailedAttempt, s.Protection = slices.Contains(failed, s.Name), protections[s.Name]
	}
	return LifecycleOf(statuses).WithSynonyms(l.synonyms), nil
}
