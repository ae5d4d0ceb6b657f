package proposal

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/model"
	"deliverystat/operations/setup/trial"
)

// A parcel may wait for its customer at a pickup point, and pass several statuses there, such as a reminder. It has
// arrived at the first of them, but only if all of them are successful. This file finds the steps of such a wait.

// ways are the live steps of the deliveries that have succeeded, and that have a promise.
type ways struct {
	all  []trial.Delivery
	road map[string]bool // the steps that are no part of a wait
}

// collections asks about each wait after which deliveries are late far more often than after other steps.
func (w *writer) collections(p *promise) {
	profile, err := input.ParseProfile([]byte(w.profile("")))
	if err != nil { // writer.finish reports it
		return
	}
	found := ways{all: p.arrived}
	found.findRoad()
	asked := map[string]bool{}
	for _, last := range found.lastSteps() {
		if found.road[last] || asked[last] {
			continue
		}
		wait := found.waitAround(last)
		late, all, suspect := found.lateness(wait)
		if names := found.unsuccessful(wait); suspect && len(names) > 0 {
			maps.Copy(asked, wait)
			w.ask("%d of %d deliveries reached %s in time, and closed late. Is the promise kept by then, as at a pickup point? "+
				"If so, add successful: true to each status in which the parcel waits for its customer: %s. "+
				"But list the status of an expired collection in %s instead.", late, all, names[0], strings.Join(names, ", "), trial.ReturnsKey(profile.Lifecycle()))
		}
	}
}

// findRoad finds the steps that are named like a step of the road, that often lead to one, or that bring a new promise.
func (w *ways) findRoad() {
	reached, leaving := map[string]int{}, map[string]int{}
	w.road = map[string]bool{}
	for _, d := range w.all {
		for i, step := range d.Steps {
			reached[step.Name]++
			goesOnRoad := slices.ContainsFunc(d.Steps[i+1:], func(later trial.Step) bool { return isNamedLikeRoad(later.Name) })
			if goesOnRoad || revisesPromise(d.Schedule, step.At) {
				leaving[step.Name]++
			}
		}
	}
	for name, n := range reached {
		w.road[name] = isNamedLikeRoad(name) || 2*leaving[name] > n
	}
}

func isNamedLikeRoad(status string) bool { return stageOf(status).onRoad() }

// revisesPromise reports whether the promise changes at or after a time.
func revisesPromise(schedule model.Schedule, from int64) bool {
	first := schedule.Times().FirstPromisedBy
	before := slices.DeleteFunc(slices.Clone(schedule), func(s model.Scheduled) bool { return s.OccurredAt >= from })
	return schedule.Times().PromisedBy != cmp.Or(before.Times().PromisedBy, first)
}

// lastSteps returns the steps from which deliveries close, in alphabetical order.
func (w *ways) lastSteps() []string {
	names := map[string]bool{}
	for _, d := range w.all {
		names[d.Steps[len(d.Steps)-1].Name] = true
	}
	return slices.Sorted(maps.Keys(names))
}

// waitAround returns a step with the steps that directly precede or follow it in the same wait.
func (w *ways) waitAround(step string) map[string]bool {
	wait, judged := map[string]bool{step: true}, map[string]bool{}
	for size := 0; size < len(wait); {
		size = len(wait)
		for _, d := range w.all {
			for i, next := range d.Steps[1:] {
				switch before := d.Steps[i].Name; {
				case w.road[before] || w.road[next.Name]:
				case wait[before]:
					wait[next.Name] = true
				case wait[next.Name] && !judged[before]:
					if judged[before] = true; w.beginsWait(before) {
						wait[before] = true
					}
				}
			}
		}
	}
	return wait
}

// beginsWait reports whether a step that precedes a wait belongs to it. It does if it follows the road. If no name shows
// the road, either a notice follows the step at once, or customers collect parcels before the next step would come.
func (w *ways) beginsWait(name string) bool {
	const notice = time.Hour
	var untilNext, untilClosing []time.Duration
	first, afterRoad := 0, 0
	for _, d := range w.all {
		i := slices.IndexFunc(d.Steps, func(s trial.Step) bool { return s.Name == name })
		switch {
		case i < 0:
			continue
		case i == 0:
			first++
		case slices.ContainsFunc(d.Steps[:i], func(s trial.Step) bool { return isNamedLikeRoad(s.Name) }):
			afterRoad++
		}
		if i+1 < len(d.Steps) {
			untilNext = append(untilNext, time.Duration(d.Steps[i+1].At-d.Steps[i].At))
		} else if d.ClosedAt != 0 {
			untilClosing = append(untilClosing, time.Duration(d.ClosedAt-d.Steps[i].At))
		}
	}
	slices.Sort(untilNext)
	slices.Sort(untilClosing)
	reached := len(untilNext) + len(untilClosing)
	isCollectedEarly := len(untilClosing) > 0 && 4*median(untilClosing) < 3*median(untilNext)
	return 2*first <= reached && (2*afterRoad > reached || median(untilNext) <= notice || isCollectedEarly)
}

// lateness returns how many deliveries have begun a wait in time and are late, of all that have ended in it. suspect
// means that this happens far more often than after the other steps.
func (w *ways) lateness(wait map[string]bool) (late, all int, suspect bool) {
	othersLate := 0
	for _, d := range w.all {
		last := len(d.Steps) - 1
		waits, start := wait[d.Steps[last].Name], last
		for waits && start > 0 && wait[d.Steps[start-1].Name] {
			start--
		}
		isLate := d.Punctuality == model.Late && d.Steps[start].At <= d.Schedule.Times().FirstPromisedBy
		if waits {
			all++
		}
		if waits && isLate {
			late++
		} else if isLate {
			othersLate++
		}
	}
	others := len(w.all) - all
	if others < minEvidence { // nothing shows how often a delivery is late without a wait
		return late, all, late >= minEvidence && 4*late >= all
	}
	return late, all, late >= minEvidence && 10*late >= all && late*others > 2*othersLate*all
}

// unsuccessful returns the steps of a wait that are not successful yet, in the order of the lifecycle.
func (w *ways) unsuccessful(wait map[string]bool) (names []string) {
	byRank := map[model.Status]string{}
	for _, d := range w.all {
		for _, step := range d.Steps {
			if wait[step.Name] && !step.Successful {
				byRank[step.Status] = step.Name
			}
		}
	}
	for _, status := range slices.Sorted(maps.Keys(byRank)) {
		names = append(names, byRank[status])
	}
	return names
}
