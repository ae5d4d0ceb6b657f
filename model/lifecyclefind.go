package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Find resolves a name that a person typed: a canonical name or alias in any spelling ("picked
// up"), or a label in any language ("배달 중"). It returns false if the name is unknown or ambiguous.
func (l *Lifecycle) Find(name string) (Status, bool) {
	name = strings.TrimSpace(name)
	if s, ok := l.Lookup(name); ok {
		return s, true
	}
	if s, ok := l.Parse(name); ok {
		return s, true
	}
	spelled := Spelling(name)
	if s, ok := l.bySpelling[spelled]; ok {
		return s, true
	}
	found, matches := Unknown, 0
	for i, s := range l.statuses {
		labels := slices.AppendSeq([]string{s.Name}, maps.Values(s.Labels))
		if spelled != "" && slices.ContainsFunc(labels, func(label string) bool { return Spelling(label) == spelled }) {
			found, matches = Status(i), matches+1
		}
	}
	return found, matches == 1
}

// FindTerminal is [Lifecycle.Find] for a terminal status that an event can have. Its error lists them.
func (l *Lifecycle) FindTerminal(name string) (Status, error) {
	if status, ok := l.Find(name); ok && l.Terminal(status) && status != l.Abandoned() {
		return status, nil
	}
	var names []string
	for status := range l.Abandoned() {
		if l.Terminal(status) {
			names = append(names, l.Name(status))
		}
	}
	return 0, fmt.Errorf("want one of the terminal statuses %s, got %.64q", strings.Join(names, ", "), name)
}
