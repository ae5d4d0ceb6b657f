package model

import (
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"
)

// The names of the two statuses that every lifecycle has.
const (
	UnknownName   = "UNKNOWN"
	AbandonedName = "ABANDONED"
)

// maxStatuses is how many statuses fit a Status, UNKNOWN and ABANDONED included.
const maxStatuses = 256

// Lifecycle is the ordered set of statuses of one deployment. It is immutable.
type Lifecycle struct {
	statuses   []StatusInfo
	checksums  []uint32          // of the names; rows store these in their timelines
	byName     map[string]Status // canonical names
	bySentName map[string]Status // names and aliases that producers may send, without ABANDONED
	version    string
	hasFinal   bool
	wideCodes  bool // see needsWideCodes
	// synonyms are further names by status, which built-in profiles gained after their release.
	// Unlike aliases they are not part of the version, so existing tables still open.
	synonyms map[string][]string

	bySpelling, bySynonym Spellings

	mayContinue       bool
	longestProtection time.Duration
}

// BuiltinLifecycle returns the lifecycle used unless a profile gives another.
func BuiltinLifecycle() *Lifecycle { return LifecycleOf(BuiltinStatuses()) }

// NewLifecycle returns a lifecycle of statuses in rank order, after UNKNOWN and before the
// synthetic terminal status ABANDONED. If no outcome is marked as successful, their names decide. The names also decide
// which statuses are failed attempts and returns. The error lists all problems.
func NewLifecycle(statuses []StatusInfo) (*Lifecycle, error) {
	var problems []error
	for _, f := range CheckStatuses(statuses) {
		problems = append(problems, errors.New(f.Text))
	}
	if len(problems) > 0 {
		return nil, errors.Join(problems...)
	}
	statuses = slices.Clone(statuses)
	MarkFailedAttempts(statuses)
	MarkReturns(statuses)
	return LifecycleOf(WithDefaultSuccess(statuses, nil)), nil
}

// LifecycleOf is [NewLifecycle] for statuses that [CheckStatuses] has accepted. It adds no marks.
func LifecycleOf(statuses []StatusInfo) *Lifecycle {
	l := &Lifecycle{
		statuses:   make([]StatusInfo, 0, len(statuses)+2),
		byName:     make(map[string]Status, len(statuses)+2),
		bySentName: make(map[string]Status, len(statuses)+1),
	}
	l.add(StatusInfo{Name: UnknownName, Labels: map[string]string{"ko": "알 수 없음", "en": "Unknown"}})
	for _, s := range statuses {
		l.add(s)
	}
	l.add(StatusInfo{Name: AbandonedName, Terminal: true, Labels: map[string]string{"ko": "방치됨", "en": "Abandoned"}})
	delete(l.bySentName, AbandonedName)
	l.version, l.wideCodes = l.hash(), needsWideCodes(l.checksums)
	l.bySpelling = NewSpellings(l)
	return l
}

// WithSynonyms returns l with further names by status, which are no part of its version.
func (l *Lifecycle) WithSynonyms(synonyms map[string][]string) *Lifecycle {
	with := *l
	with.synonyms = synonyms
	with.bySynonym = with.SynonymsIn(&with)
	return &with
}

// Synonyms returns the argument of [Lifecycle.WithSynonyms]. The result must not be changed.
func (l *Lifecycle) Synonyms() map[string][]string { return l.synonyms }

// SentNames yields the names and aliases that producers may send, with their statuses.
func (l *Lifecycle) SentNames() iter.Seq2[string, Status] { return maps.All(l.bySentName) }

func (l *Lifecycle) add(info StatusInfo) {
	s := Status(len(l.statuses))
	info.Aliases = slices.Clone(info.Aliases)
	info.Labels = maps.Clone(info.Labels)
	l.statuses = append(l.statuses, info)
	l.checksums = append(l.checksums, checksum(info.Name))
	l.hasFinal = l.hasFinal || info.Final
	l.mayContinue, l.longestProtection = l.mayContinue || l.Continues(s), max(l.longestProtection, info.Protection)
	l.byName[info.Name] = s
	l.bySentName[info.Name] = s
	for _, alias := range info.Aliases {
		l.bySentName[alias] = s
	}
}

func checksum(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) }

// Checksum returns what rows store in place of the name of s.
func (l *Lifecycle) Checksum(s Status) uint32 { return l.checksums[s] }

// WithChecksum returns the status whose name or, after a rename, alias has this checksum, or else
// UNKNOWN. ABANDONED is derived, never stored.
func (l *Lifecycle) WithChecksum(sum uint32) Status { return l.withChecksumBits(sum, ^uint32(0)) }

// withChecksumBits is WithChecksum for the bits of a checksum that are in mask.
func (l *Lifecycle) withChecksumBits(sum, mask uint32) Status {
	for s, other := range l.checksums[:l.Abandoned()] {
		if other&mask == sum {
			return Status(s)
		}
	}
	for s := range l.statuses {
		for _, alias := range l.statuses[s].Aliases {
			if checksum(alias)&mask == sum {
				return Status(s)
			}
		}
	}
	return Unknown
}

func (l *Lifecycle) hash() string {
	h := xxhash.New()
	write := func(s string) {
		_, _ = h.WriteString(strconv.Itoa(len(s)) + ":" + s)
	}
	for _, s := range l.statuses {
		write(s.Name)
		write(strconv.FormatBool(s.Terminal))
		if s.Final { // only then, so that other lifecycles keep their version
			write("final")
		}
		write(strconv.Itoa(len(s.Aliases)))
		for _, alias := range slices.Sorted(slices.Values(s.Aliases)) {
			write(alias)
		}
	}
	return fmt.Sprintf("%016x", h.Sum64())
}

// StatusProblem is a reason why statuses form no lifecycle.
type StatusProblem struct {
	Status  int    // index of the invalid status; -1 for the list itself
	Alias   string // the invalid alias, if IsAlias
	IsAlias bool
	Text    string
}

// CheckStatuses returns all problems in status order, followed by those of aliases.
func CheckStatuses(statuses []StatusInfo) []StatusProblem {
	var problems []StatusProblem
	errorf := func(i int, format string, args ...any) {
		problems = append(problems, StatusProblem{Status: i, Text: fmt.Sprintf(format, args...)})
	}
	if len(statuses) == 0 {
		errorf(-1, "lifecycle has no statuses")
	}
	if len(statuses) > maxStatuses-2 {
		errorf(-1, "lifecycle has %d statuses, more than %d", len(statuses), maxStatuses-2)
	}
	names := map[string]bool{UnknownName: true, AbandonedName: true}
	byChecksum := map[uint32]string{checksum(UnknownName): UnknownName, checksum(AbandonedName): AbandonedName}
	for i, s := range statuses {
		other, exists := byChecksum[checksum(s.Name)]
		switch {
		case s.Name == UnknownName || s.Name == AbandonedName:
			errorf(i, "status %s is part of every lifecycle and cannot be defined", s.Name)
		case s.Name == ReopenedName:
			errorf(i, "status %s cannot be defined: it is reserved for the summary of a reopened delivery", s.Name)
		case !validStatusName(s.Name):
			errorf(i, "status name %q is not 1 to %d bytes of [A-Z][A-Z0-9_]*", s.Name, MaxText)
		case names[s.Name]:
			errorf(i, "status %s is defined twice", s.Name)
		case s.Final && !s.Terminal:
			errorf(i, "status %s is final but not terminal: add terminal: true", s.Name)
		case exists:
			errorf(i, "status %s has the same CRC-32 as %s, and rows identify statuses by CRC-32: rename one of them", s.Name, other)
		}
		names[s.Name] = true
		byChecksum[checksum(s.Name)] = s.Name
	}
	return append(problems, checkAliases(statuses, names)...)
}

func checkAliases(statuses []StatusInfo, names map[string]bool) []StatusProblem {
	var problems []StatusProblem
	owner := map[string]string{}
	for i, s := range statuses {
		for _, alias := range s.Aliases {
			errorf := func(format string, args ...any) {
				problems = append(problems, StatusProblem{i, alias, true, fmt.Sprintf(format, args...)})
			}
			other, exists := owner[alias]
			switch {
			case alias == "" || len(alias) > MaxText || !IsPrintable(alias):
				errorf("alias %q of %s is not 1 to %d bytes of UTF-8 without control characters", alias, s.Name, MaxText)
			case names[alias]:
				errorf("alias %s of %s is the name of a status", alias, s.Name)
			case exists:
				errorf("alias %s of %s is already an alias of %s", alias, s.Name, other)
			}
			owner[alias] = s.Name
		}
	}
	return problems
}

func validStatusName(s string) bool {
	if s == "" || len(s) > MaxText || s[0] < 'A' || s[0] > 'Z' {
		return false
	}
	return strings.Trim(s, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == ""
}

// Len returns the number of statuses, UNKNOWN and ABANDONED included.
func (l *Lifecycle) Len() int { return len(l.statuses) }

// Defined returns the statuses that a profile defines: all but UNKNOWN and ABANDONED.
func (l *Lifecycle) Defined() []StatusInfo { return slices.Clone(l.statuses[1:l.Abandoned()]) }

// Info describes s. Its aliases and labels must not be changed.
func (l *Lifecycle) Info(s Status) StatusInfo { return l.statuses[s] }

// Name returns the canonical name of s.
func (l *Lifecycle) Name(s Status) string { return l.statuses[s].Name }

// Terminal reports whether s closes a delivery.
func (l *Lifecycle) Terminal(s Status) bool { return l.statuses[s].Terminal }

// Final reports whether only another final status can replace s.
func (l *Lifecycle) Final(s Status) bool { return l.hasFinal && l.statuses[s].Final }

// First returns the status with which deliveries begin: the first that the profile lists.
func (l *Lifecycle) First() Status { return Unknown + 1 }

// HasFinal reports whether any status is final.
func (l *Lifecycle) HasFinal() bool { return l.hasFinal }

// Abandoned returns the synthetic terminal status.
func (l *Lifecycle) Abandoned() Status { return Status(len(l.statuses) - 1) }

// Lookup finds a status by its canonical name, ABANDONED included.
func (l *Lifecycle) Lookup(name string) (Status, bool) {
	s, ok := l.byName[name]
	return s, ok
}

// Parse resolves a name that a producer sent: a canonical name or an alias, never ABANDONED.
func (l *Lifecycle) Parse(name string) (Status, bool) {
	s, ok := l.bySentName[name]
	return s, ok
}

// Resolve returns the status of an event that was sent with this name.
func (l *Lifecycle) Resolve(name string) Status {
	status, known := l.Parse(name)
	if known {
		return status
	}
	spelled := Spelling(name)
	if status, known = l.bySpelling[spelled]; known {
		return status
	}
	return l.bySynonym[spelled]
}

// Version identifies the lifecycle: equal versions mean equal names, ranks,
// terminal and final marks, and aliases. Labels, [ArrivalMarks] and [OutcomeMarks] do not matter.
func (l *Lifecycle) Version() string { return l.version }

// ReopenedName is the outcome of a summary that retracts the previous one.
const ReopenedName = "REOPENED"
