package proposal

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"deliverystat/model"
)

// coverage returns how many values of f the given profile knows as statuses, and how many it neither knows nor ignores.
func (g *Given) coverage(f *field) (known, unknown int) {
	ignored := g.paths("except")
	for _, text := range f.order {
		if resolve(g.statuses, text) != "" || g.joins(text) {
			known++
		} else if text != "" && !slices.Contains(ignored, text) {
			unknown++
		}
	}
	return known, unknown
}

// joins reports whether the given profile has an alias for a status together with a further part, as in done:false.
func (g *Given) joins(sent string) bool {
	for alias := range g.top.members("aliases") {
		if g.hasParts(keyStatus) && strings.HasPrefix(alias.Value, sent+":") {
			return true
		}
	}
	return false
}

// findFormerStatus decides whether the user has changed the path of the status. A profile does not record its former
// paths, so the evidence is that its statuses fit another field better, or do not fit the new field at all.
func (s *Sample) findFormerStatus(r *roles) {
	g := &s.given
	if !g.isComplete() || !r.status.given {
		return
	}
	known, unknown := g.coverage(r.status.field)
	s.statusChanged = known == 0 && g.top.sets("lifecycle")
	for _, f := range s.fields {
		named := f.score(vocabulary().status)
		isQuantity := f.numbers > 0 && named <= 0
		if len(f.values) > maxStatuses || f.previous || named < 0 || isQuantity || slices.Contains(r.status.paths(), f.path) {
			continue
		}
		if fitting, other := g.coverage(f); fitting >= max(known, 1) && other < unknown {
			known, unknown = fitting, other
			s.formerStatus, s.statusChanged = f, true
		}
	}
}

// keptStatus is a status of the proposed lifecycle, with the values of the sample that count as that status.
type keptStatus struct {
	model.StatusInfo

	values []*status
	isNew  bool
}

// String returns the entry of lifecycle. An outcome whose name suggests a success is explicitly unsuccessful, because
// the names decide if no status is marked as successful.
func (one *keptStatus) String() string {
	byName := isWanted(&status{name: one.Name, stage: stageOf(one.Name)}) || isWanted(&status{name: one.Name})
	return describeStatus(&one.StatusInfo, one.Terminal && byName)
}

// givenStatuses returns the statuses of the given profile that are kept, and those that another path of the status has
// outdated. If none is kept, the lifecycle has to be derived.
func (w *writer) givenStatuses() (kept, outdated []*keptStatus) {
	s, g := w.sample, &w.sample.given
	if g.statuses == nil {
		return nil, nil
	}
	if !g.top.sets("lifecycle") {
		known, unknown := g.coverage(w.roles.status.field)
		usesBuiltin := g.proposed || slices.ContainsFunc([]string{"extends", "aliases", "final", "successful", "returns", "failed_attempts", "protect"}, g.top.sets)
		if !usesBuiltin || known < unknown || s.statusChanged {
			return nil, nil
		}
	}
	for i := g.statuses.First(); i < g.statuses.Abandoned(); i++ {
		one := &keptStatus{StatusInfo: g.statuses.Info(i)}
		one.values = slices.DeleteFunc(slices.Clone(w.all), func(v *status) bool { return resolve(g.statuses, v.sent) != one.Name })
		// A word has the same meaning in both fields, but a number need not.
		isShared := len(one.values) > 0 && strings.ContainsFunc(one.values[0].sent, unicode.IsLetter)
		if !s.statusChanged || isShared {
			kept = append(kept, one)
		} else {
			outdated = append(outdated, one)
		}
	}
	return kept, outdated
}

// keepStatuses writes the given statuses and those that are new in the sample, and returns the aliases that they need.
func (w *writer) keepStatuses(kept []*keptStatus) (aliases map[string]string) {
	g, given := &w.sample.given, len(kept)
	aliases = map[string]string{}
	kept = w.addNewStatuses(kept, aliases)
	if !g.top.sets("lifecycle") && len(kept) == given {
		w.line(builtinHeading)
		for _, one := range kept {
			w.keptValues(one, one.values)
			w.repeatOpenQuestions(one)
		}
		return aliases
	}
	w.line(lifecycleHeading)
	for _, one := range kept {
		if len(one.values) == 0 {
			w.line("  - %s # no counted event in the sample", one.String())
		} else {
			w.keptValue(one, one.values[0], "- "+one.String()+" #")
			w.keptValues(one, one.values[1:])
		}
		w.repeatOpenQuestions(one)
		for _, alias := range one.Aliases {
			// Without extends, a lifecycle replaces the built-in aliases. After a changed path, keepAliases adds none.
			if !g.top.sets("extends") || w.sample.statusChanged {
				aliases[alias] = one.Name
			}
		}
	}
	if !slices.ContainsFunc(kept, func(one *keptStatus) bool { return one.Terminal }) {
		w.ask(noEndQuestion)
	}
	return aliases
}

// addNewStatuses inserts each status that the given profile lacks after its predecessor in the sample, and adds the
// aliases of those statuses.
func (w *writer) addNewStatuses(kept []*keptStatus, aliases map[string]string) []*keptStatus {
	g, r := &w.sample.given, w.roles
	indexOf := func(name string) int {
		return slices.IndexFunc(kept, func(one *keptStatus) bool { return one.Name == name })
	}
	joinIsAnswered, next := slices.ContainsFunc(r.status.order, g.joins), 0
	for _, v := range w.all {
		if i := slices.IndexFunc(kept, func(one *keptStatus) bool { return slices.Contains(one.values, v) }); i >= 0 {
			if !kept[i].Terminal {
				next = i + 1
			}
			continue
		}
		if isSent := r.status.values[v.sent] > 0; joinIsAnswered && (!isSent || g.joins(v.sent)) {
			continue
		}
		one := &keptStatus{StatusInfo: v.info(), values: []*status{v}, isNew: true}
		for n := 2; indexOf(one.Name) >= 0 || resolve(g.statuses, one.Name) != "" && !w.sample.statusChanged; n++ {
			one.Name = fmt.Sprintf("%s_%d", v.name, n)
		}
		if one.Terminal {
			next = len(kept)
		}
		kept = slices.Insert(kept, next, one)
		next++
		if spellingOf(v.sent) != spellingOf(one.Name) {
			aliases[v.sent] = one.Name
		}
	}
	if !joinIsAnswered {
		maps.Copy(aliases, r.joined)
		maps.DeleteFunc(aliases, func(_, name string) bool { return indexOf(name) < 0 }) // the sample has no such pair
	}
	return kept
}

func (w *writer) keptValues(one *keptStatus, values []*status) {
	for _, v := range values {
		w.keptValue(one, v, "# "+oneLine(v.sent)+":")
	}
}

// keptValue writes the evidence for a value of a status, and the questions that the sample raises. A meaning that
// differs from the derived one is an answer, unless the given profile still asks about that meaning or has only guessed it.
func (w *writer) keptValue(one *keptStatus, derived *status, begin string) {
	g, v := &w.sample.given, *derived
	if one.isNew {
		begin += " new:"
	}
	isContradicted := v.terminal != one.Terminal
	if isContradicted {
		v.terminal, v.doubt = one.Terminal, ""
		begin += " " + asGiven
	}
	if isContradicted && g.isGuess(one, v.sent) || g.openEndDoubt(v.sent, v.terminal) != "" {
		v.doubt = v.endDoubt()
	}
	isUnproven := one.isNew || slices.Contains(unprovenSuccesses(w.all), derived) || g.doubtsSuccess(v.sent)
	w.status(&v, begin, one.Terminal && one.Successful && isUnproven)
}

// noteOutdated asks about the outdated statuses of the given profile, except those that l has with the same settings.
func (s *Sample) noteOutdated(outdated []*keptStatus, l *model.Lifecycle) {
	var lost []string
	for _, one := range outdated {
		status, exists := l.Lookup(one.Name)
		if !exists || describeStatus(new(l.Info(status)), false) != describeStatus(&one.StatusInfo, false) {
			lost = append(lost, one.String())
		}
	}
	if len(lost) > 0 {
		s.dropped = append(s.dropped, oneLine("The statuses were derived again, because the status has another path. "+
			"Do you still need the given "+strings.Join(lost, ", ")+"?"))
	}
}

// keepAliases adds the aliases of the given profile whose statuses l has.
func (w *writer) keepAliases(aliases map[string]string, l *model.Lifecycle) {
	var dropped []string
	for sent, name := range w.sample.given.top.members("aliases") {
		_, exists := l.Lookup(name.Value)
		_, isTaken := l.Lookup(sent.Value)
		isOutdated := w.sample.statusChanged && aliases[sent.Value] != name.Value
		if exists && !isTaken && !isOutdated {
			aliases[sent.Value] = name.Value
		} else {
			dropped = append(dropped, flow(sent)+": "+flow(name))
		}
	}
	if len(dropped) > 0 {
		w.sample.noteDropped("aliases: {"+strings.Join(dropped, ", ")+"}", "the statuses have changed")
	}
}
