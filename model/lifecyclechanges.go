package model

import (
	"fmt"
	"slices"
	"strings"
)

// ChangesFrom describes how l differs from former.
func (l *Lifecycle) ChangesFrom(former *Lifecycle) string {
	was, is := former.Defined(), l.Defined()
	var changes, orderWas, orderIs []string
	add := func(format string, args ...any) { changes = append(changes, fmt.Sprintf(format, args...)) }
	kind := map[bool]string{false: "live", true: "terminal"}
	for _, s := range is {
		i := slices.IndexFunc(was, func(other StatusInfo) bool { return other.Name == s.Name })
		if i < 0 {
			add("%s status %s added", kind[s.Terminal], s.Name)
			continue
		}
		orderIs = append(orderIs, s.Name)
		if was[i].Terminal != s.Terminal {
			add("status %s is now %s", s.Name, kind[s.Terminal])
		}
		if was[i].Final != s.Final {
			add("status %s is %s final", s.Name, map[bool]string{false: "no longer", true: "now"}[s.Final])
		}
		changes = append(changes, listChanges("alias of "+s.Name+" ", was[i].Aliases, s.Aliases)...)
	}
	for _, s := range was {
		if slices.Contains(orderIs, s.Name) {
			orderWas = append(orderWas, s.Name)
		} else {
			add("status %s removed", s.Name)
		}
	}
	if !slices.Equal(orderWas, orderIs) {
		add("order changed from %v to %v", orderWas, orderIs)
	}
	return strings.Join(changes, ", ")
}

func listChanges(prefix string, was, is []string) (changes []string) {
	for _, item := range was {
		if !slices.Contains(is, item) {
			changes = append(changes, fmt.Sprintf("%s%q removed", prefix, item))
		}
	}
	for _, item := range is {
		if !slices.Contains(was, item) {
			changes = append(changes, fmt.Sprintf("%s%q added", prefix, item))
		}
	}
	return changes
}
