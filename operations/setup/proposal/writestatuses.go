package proposal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

const (
	builtinHeading   = "# All statuses are built in. Their deliveries:"
	lifecycleHeading = "# Statuses in the order in which deliveries pass through them. Unlisted statuses are counted as " +
		model.UnknownName + ".\nlifecycle:"

	noEndQuestion = "No status of the profile ends a delivery. Which ones do? Add them to lifecycle with terminal: true."
)

// evidence writes, for a profile without a lifecycle, a comment for each status with the numbers of its deliveries.
func (w *writer) evidence() {
	w.line(builtinHeading)
	for _, one := range w.all {
		w.status(one, "# "+oneLine(one.sent)+":", false)
	}
}

// status writes the evidence for a status after begin, and the questions about the status.
func (w *writer) status(one *status, begin string, doubtsSuccess bool) {
	w.line("  %s "+statusEvidence, begin, one.reached, one.reached-one.rest, one.rest)
	w.askMeaning(one, doubtsSuccess)
	if one.terminal && one.unexplained > 0 {
		w.ask("%d deliveries first appear in an update that has %s, and count as closed by it. Can a closed row be updated, as by a rating? Then have the tool send the previous row.", one.unexplained, one.sent)
	}
}

// statuses writes the lifecycle and the aliases.
func (w *writer) statuses() {
	w.written = append(w.written, "lifecycle", "aliases")
	aliases := map[string]string{}
	kept, outdated := w.givenStatuses()
	switch {
	case len(kept) > 0:
		aliases = w.keepStatuses(kept)
	case w.native && !w.lacksStatuses:
		w.evidence()
	default:
		aliases = w.deriveStatuses()
	}
	if l := w.writtenLifecycle(); l != nil {
		w.sample.noteOutdated(outdated, l)
		w.keepAliases(aliases, l)
		w.askReturns(l)
	}
	if len(aliases) > 0 {
		w.line("aliases:")
	}
	for _, sent := range slices.Sorted(maps.Keys(aliases)) {
		w.line("  %s: %s", scalar(sent), scalar(aliases[sent]))
	}
}

// writtenLifecycle returns the statuses that w has just written. After an error, which writer.finish reports, it
// returns nil.
func (w *writer) writtenLifecycle() *model.Lifecycle {
	p, err := input.ParseProfile([]byte(w.identity() + "event: {zone: Z}\n" + w.String()))
	if err != nil {
		return nil
	}
	return p.Lifecycle()
}

// deriveStatuses writes a lifecycle unless all statuses are built in, and returns the aliases that it needs.
func (w *writer) deriveStatuses() map[string]string {
	// The built-in lifecycle is enough if every status is built in and behaves as such, and if no two live statuses of
	// the sample would be counted as the same built-in status.
	builtin, live := true, map[string]bool{}
	for _, one := range w.all {
		fitsBuiltin := one.builtin != "" && !one.onlyRests && !live[one.builtin]
		builtin = builtin && fitsBuiltin
		live[one.builtin] = !one.terminal
	}
	if builtin {
		w.evidence()
	} else {
		w.lifecycle()
	}
	aliases := map[string]string{}
	if written := w.writtenLifecycle(); written != nil {
		for _, one := range w.all {
			if name := map[bool]string{true: one.builtin, false: one.name}[builtin]; resolve(written, one.sent) != name {
				aliases[one.sent] = name
			}
		}
		for l, status := model.BuiltinLifecycle(), model.Status(1); w.mayEndEarly() && status < l.Abandoned(); status++ {
			for _, alias := range l.Info(status).Aliases {
				if resolve(written, alias) == "" && resolve(written, l.Name(status)) != "" {
					aliases[alias] = l.Name(status)
				}
			}
		}
	}
	maps.Copy(aliases, w.roles.joined)
	return aliases
}

// mayEndEarly reports whether all statuses of the sample are built in, but deliveries seem to end in a live status such
// as DELIVERING. The sample may only be too short to show the later statuses, so the lifecycle then also gets the
// built-in statuses that the sample lacks.
func (w *writer) mayEndEarly() bool {
	return slices.ContainsFunc(w.all, func(one *status) bool { return one.onlyRests }) && !slices.ContainsFunc(w.all, func(one *status) bool {
		return one.builtin == ""
	})
}

func (w *writer) lifecycle() {
	w.line(lifecycleHeading)
	all := w.all
	unseen := slices.Sorted(maps.Values(w.roles.joined)) // the sample may lack the meaning of an alias
	if w.mayEndEarly() {
		for l, status := model.BuiltinLifecycle(), model.Status(1); status < l.Abandoned(); status++ {
			unseen = append(unseen, l.Name(status))
		}
	}
	for _, name := range unseen {
		if !slices.ContainsFunc(all, func(one *status) bool { return one.name == name || one.builtin == name }) {
			stage := stageOf(name)
			next := slices.IndexFunc(all, func(one *status) bool { return one.stage.rank > stage.rank })
			if next < 0 {
				next = len(all)
			}
			all = slices.Insert(slices.Clip(all), next, &status{name: name, stage: stage, terminal: endsIn(name)})
		}
	}
	unproven := unprovenSuccesses(all)
	for _, one := range all {
		w.status(one, "- "+describeStatus(new(one.info()), false)+" #", slices.Contains(unproven, one))
	}
	if !slices.ContainsFunc(all, func(one *status) bool { return one.terminal }) {
		w.ask(noEndQuestion)
	}
}

// info returns the proposed entry of lifecycle.
func (one *status) info() model.StatusInfo {
	info := model.StatusInfo{Name: one.name, Terminal: one.terminal, Successful: one.terminal && isWanted(one)}
	if !isASCII(one.sent) { // Grafana shows the English label, and the board falls back to it
		info.Labels = map[string]string{"en": one.sent}
	}
	if hasHangul(one.sent) {
		info.Labels["ko"] = one.sent
	}
	return info
}

// describeStatus returns an entry of lifecycle as YAML. denied adds successful: false.
func describeStatus(info *model.StatusInfo, denied bool) string {
	parts := []string{"name: " + scalar(info.Name)}
	if info.Terminal {
		parts = append(parts, "terminal: true")
	}
	if info.Successful || denied {
		parts = append(parts, fmt.Sprint("successful: ", info.Successful))
	}
	if info.Final {
		parts = append(parts, "final: true")
	}
	var labels []string
	for _, language := range slices.Sorted(maps.Keys(info.Labels)) {
		labels = append(labels, scalar(language)+": "+scalar(info.Labels[language]))
	}
	if len(labels) > 0 {
		parts = append(parts, "labels: {"+strings.Join(labels, ", ")+"}")
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// unprovenSuccesses returns the statuses of the sample that need a question before they count as successful. Only the
// most frequent candidate can do without one: if it is the only candidate, or if its name is a known success. Beside a
// plain DELIVERED, a longer name is not known. A name such as DELIVERED_BACK always needs a question.
func unprovenSuccesses(all []*status) []*status {
	candidates := slices.DeleteFunc(slices.Clone(all), func(one *status) bool { return !one.terminal || !isWanted(one) })
	if len(candidates) == 0 {
		return nil
	}
	usual := slices.MaxFunc(candidates, func(a, b *status) int { return a.reached - b.reached })
	hasPlainName := func(one *status) bool { return one.builtin != "" }
	isKnown := hasPlainName(usual) || usual.stage.succeeds() && !slices.ContainsFunc(candidates, hasPlainName)
	isProven := (isKnown || len(candidates) == 1) && !vocabulary().toSender.MatchString(words(usual.short))
	return slices.DeleteFunc(candidates, func(one *status) bool { return one.sent == "" || one == usual && isProven })
}
