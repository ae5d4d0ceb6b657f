package proposal

import (
	"maps"
	"slices"

	"deliverystat/codecs"
)

// evidence writes, for a profile without a lifecycle, a comment for each status with the numbers of its deliveries.
func (w *writer) evidence() {
	w.line("# All statuses are built in. Their deliveries:")
	for _, one := range w.all {
		w.status(one, "# "+oneLine(one.sent)+":")
	}
}

func (w *writer) status(one *status, begin string) {
	w.line("  %s %d reached, %d moved on, %d still here", begin, one.reached, one.reached-one.rest, one.rest)
	if one.doubt != "" {
		w.ask("%s", one.doubt)
	}
	if one.terminal && one.unexplained > 0 {
		w.ask("%d deliveries first appear in an update that has %s, and count as closed by it. Can a closed row be updated, as by a rating? Then have the tool send the previous row.", one.unexplained, one.sent)
	}
}

// statuses writes a lifecycle unless all statuses are built in, and the aliases that it needs.
func (w *writer) statuses() {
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
	// An error is ignored here, because the replay reports it.
	if p, err := codecs.ParseProfile([]byte("name: statuses\nevent: {zone: Z}\n" + w.String())); err == nil {
		for _, one := range w.all {
			if name := map[bool]string{true: one.builtin, false: one.name}[builtin]; resolve(p.Lifecycle(), one.sent) != name {
				aliases[one.sent] = name
			}
		}
		for l, status := codecs.BuiltinLifecycle(), codecs.Status(1); w.mayEndEarly() && status < l.Abandoned(); status++ {
			for _, alias := range l.Info(status).Aliases {
				if resolve(p.Lifecycle(), alias) == "" && resolve(p.Lifecycle(), l.Name(status)) != "" {
					aliases[alias] = l.Name(status)
				}
			}
		}
	}
	maps.Copy(aliases, w.roles.joined)
	if len(aliases) > 0 {
		w.line("aliases:")
	}
	for _, sent := range slices.Sorted(maps.Keys(aliases)) {
		w.line("  %s: %s", scalar(sent), scalar(aliases[sent]))
	}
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
	w.line("# Statuses in the order in which deliveries pass through them. Unlisted statuses are counted as %s.\nlifecycle:", codecs.UnknownName)
	all := w.all
	unseen := slices.Sorted(maps.Values(w.roles.joined)) // the sample may lack the meaning of an alias
	if w.mayEndEarly() {
		for l, status := codecs.BuiltinLifecycle(), codecs.Status(1); status < l.Abandoned(); status++ {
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
	// rivals counts the terminal statuses that may be a success. A single such status must be the success, so the
	// question below is asked only if there are several.
	rivals := len(slices.DeleteFunc(slices.Clone(all), func(one *status) bool {
		return !one.terminal || !isWanted(one)
	}))
	for _, one := range all {
		more := map[bool]string{true: ", terminal: true"}[one.terminal]
		wanted := one.terminal && isWanted(one)
		if wanted {
			more += ", successful: true"
		}
		if hasHangul(one.sent) {
			more += ", labels: {ko: " + scalar(one.sent) + "}"
		}
		w.status(one, "- {name: "+scalar(one.name)+more+"} #")
		hasUnknownName := !one.stage.terminal && one.builtin == "" && one.sent != ""
		if wanted && rivals > 1 && hasUnknownName {
			w.ask("Is %s an outcome that the customer wanted? If not, set successful: false.", one.sent)
		}
	}
	if !slices.ContainsFunc(all, func(one *status) bool { return one.terminal }) {
		w.ask("No status here ends a delivery. Which ones do? Add them with terminal: true.")
	}
}
