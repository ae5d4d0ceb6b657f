package codecs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Tables identify their lifecycle and mapping by hashes. Release 0.3.0 stored an outline beside each
// hash, so that a changed profile can be reported as a difference. There is none for built-in profiles,
// and a long one is abridged.

const (
	maxOutline = 512 // bytes
	// abridged precedes the checksum that stands for the aliases of a status. No alias has a
	// control character.
	abridged  = "\x01"
	noOutline = "the table has only its hash, because an older release wrote it or the profile is very large; " +
		"compare the output of deliverystat profile check for both profiles"
)

// builtinProfile returns the first built-in profile that matches, or nil.
func builtinProfile(matches func(*Profile) bool) *Profile {
	for _, name := range BuiltinProfiles() {
		if p, _ := BuiltinProfile(name); matches(p) {
			return p
		}
	}
	return nil
}

// builtinWithLifecycle leaves out the profiles that 0.4.0 lacks: tables record the name, and a user's profile may have that lifecycle too.
func builtinWithLifecycle(version string) *Profile {
	return builtinProfile(func(p *Profile) bool { return p.lifecycle.version == version && !strings.HasSuffix(p.name, "-v2") })
}

func builtinWithMapping(version string, semantics Rules) *Profile {
	return builtinProfile(func(p *Profile) bool {
		return p.mapping != nil && p.mapping.forSemantics(semantics).version() == version
	})
}

// Outline returns the description of l that ChangesSince needs besides its version. It may be "".
func (l *Lifecycle) Outline() string {
	if builtinWithLifecycle(l.version) != nil {
		return ""
	}
	for _, abridge := range []bool{false, true} {
		var lines []string
		for _, s := range l.defined() {
			if s.Terminal {
				s.Name += "!"
			}
			if s.Final {
				s.Name += "!"
			}
			if abridge && len(s.Aliases) > 0 {
				s.Aliases = []string{aliasSum(s.Aliases)}
			}
			lines = append(lines, strings.Join(append([]string{s.Name}, slices.Sorted(slices.Values(s.Aliases))...), "\t"))
		}
		if outline := strings.Join(lines, "\n"); len(outline) <= maxOutline {
			return outline
		}
	}
	return ""
}

func aliasSum(aliases []string) string {
	return abridged + strconv.FormatUint(uint64(checksum(strings.Join(slices.Sorted(slices.Values(aliases)), "\t"))), 36)
}

func parseOutline(outline string) (statuses []StatusInfo) {
	for line := range strings.SplitSeq(outline, "\n") {
		fields := strings.Split(line, "\t")
		name, terminal := strings.CutSuffix(fields[0], "!")
		name, final := strings.CutSuffix(name, "!")
		statuses = append(statuses, StatusInfo{Name: name, Terminal: terminal, Final: final, Aliases: fields[1:]})
	}
	return statuses
}

// ChangesSince describes how l differs from the lifecycle with the given version and outline.
// Without an outline, it recognizes built-in lifecycles, and l without a few statuses or aliases.
func (l *Lifecycle) ChangesSince(version, outline string) string {
	if outline != "" {
		return statusChanges(parseOutline(outline), l.defined())
	}
	if p := builtinWithLifecycle(version); p != nil {
		return statusChanges(p.lifecycle.defined(), l.defined())
	}
	for removals, tries := 1, 20_000; removals <= 4; removals++ {
		if former := findSubset(l.defined(), version, 0, removals, &tries); former != nil {
			return statusChanges(former, l.defined())
		}
	}
	return noOutline
}

// ChangesFrom describes how l differs from former.
func (l *Lifecycle) ChangesFrom(former *Lifecycle) string {
	return statusChanges(former.defined(), l.defined())
}

// findSubset removes statuses or aliases, from the status at index from on, until the rest has the
// given version. It returns nil if that fails within the given tries.
func findSubset(statuses []StatusInfo, version string, from, removals int, tries *int) []StatusInfo {
	if removals == 0 {
		*tries--
		all := slices.Concat([]StatusInfo{{Name: UnknownName}}, statuses, []StatusInfo{{Name: AbandonedName, Terminal: true}})
		if (&Lifecycle{statuses: all}).hash() == version {
			return statuses
		}
		return nil
	}
	for i := from; i < len(statuses); i++ {
		for alias := -1; alias < len(statuses[i].Aliases) && *tries > 0; alias++ {
			fewer := slices.Clone(statuses)
			if alias < 0 {
				fewer = slices.Delete(fewer, i, i+1)
			} else {
				fewer[i].Aliases = slices.Delete(slices.Clone(fewer[i].Aliases), alias, alias+1)
			}
			if found := findSubset(fewer, version, i, removals-1, tries); found != nil {
				return found
			}
		}
	}
	return nil
}

func statusChanges(was, is []StatusInfo) string {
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
		if aliases := was[i].Aliases; len(aliases) != 1 || !strings.HasPrefix(aliases[0], abridged) {
			changes = append(changes, listChanges("alias of "+s.Name+" ", aliases, s.Aliases)...)
		} else if aliases[0] != aliasSum(s.Aliases) {
			add("aliases of %s changed", s.Name)
		}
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

// Outline returns the description of d's mapping that ChangesSince needs besides its hash, or "".
func (d *Decoder) Outline() string {
	if d.mapping == nil || builtinWithMapping(d.Mapping(), d.semantics) != nil {
		return ""
	}
	if outline := strings.Join(d.mapping.lines(), "\n"); len(outline) <= 2*maxOutline { // it has no abridged form
		return outline
	}
	return ""
}

// ChangesSince describes how the mapping of d differs from the one with the given hash and outline.
func (d *Decoder) ChangesSince(mapping, outline string) string {
	var was []string
	if outline != "" {
		was = strings.Split(outline, "\n")
	} else if p := builtinWithMapping(mapping, d.semantics); p != nil {
		was = p.mapping.forSemantics(d.semantics).lines()
	} else if mapping != "" {
		return noOutline
	}
	if changes := listChanges("", was, d.mapping.lines()); len(changes) > 0 {
		return strings.Join(changes, ", ")
	}
	return "the order of its filters changed"
}
