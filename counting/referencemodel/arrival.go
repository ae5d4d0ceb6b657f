package referencemodel

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// Arrival returns the arrival of an ID's current delivery.
func (u *Unbounded) Arrival(id string) model.Arrival {
	return u.Rules.arrival(u.Rules.current(u.Events(id)))
}

// arrival derives the arrival from the events of one delivery.
func (r *Rules) arrival(events []model.Event) (a model.Arrival) {
	l := r.Lifecycle
	way, returning := r.wayOut(events)
	a.Returning = returning
	if len(way) == 0 {
		return a
	}
	end := way[len(way)-1].status
	if newest := r.latest(events).Status; !returning && newest != model.Unknown {
		end = newest
	}
	if !l.Successful(end) {
		return a
	}
	var stays [][]key // of the run, the last one first
	var interruption *key
	for i, e := range slices.Backward(way) {
		switch {
		case !l.Successful(e.status):
			interruption = cmp.Or(interruption, &way[i])
		case interruption != nil && r.skewed(e.at, e.status) != r.skewed(interruption.at, interruption.status):
		case len(stays) > 0 && stays[len(stays)-1][0].status == e.status:
			stays[len(stays)-1] = append(stays[len(stays)-1], e)
		default:
			stays = append(stays, []key{e})
		}
	}
	for i, stay := range stays {
		at, guessed := r.beginning(stay, events)
		replacedByLaterSuccess := guessed && l.Terminal(stay[0].status) && i > 0
		if !replacedByLaterSuccess && (a.At == 0 || at <= a.At) {
			a.At, a.Guessed = at, guessed
		}
	}
	return a
}

// wayOut returns the events that a delivery has had before its first return, in the order in which they happened, and
// whether there is a return. It leaves out the events that do not say where the delivery is.
func (r *Rules) wayOut(events []model.Event) (way []key, returning bool) {
	l, all := r.Lifecycle, keysOf(r.byOrderTime(events))
	ordered := r.inSequence(slices.DeleteFunc(slices.Clone(all), func(e key) bool {
		// Events with one time and status count as one, which has the highest of their sequences.
		isRepeated := e.author == byProducer && slices.ContainsFunc(all, func(o key) bool {
			return o.author == byProducer && o.at == e.at && o.status == e.status && o.sequence > e.sequence
		})
		return isRepeated || !l.Return(e.status) && r.overruled(all, &e)
	}))
	for i, e := range ordered {
		followsFinal := !r.final(e.status) && slices.ContainsFunc(ordered[:i], func(other key) bool { return r.final(other.status) })
		isNoise := e.status == model.Unknown || followsFinal
		if !isNoise || l.Return(e.status) {
			way = append(way, e)
		}
	}
	if len(way) == 0 {
		return nil, false
	}
	last := way[len(way)-1].status
	way = slices.DeleteFunc(way, func(e key) bool { // a closing by a correction that was superseded
		return e.author == byCorrection && l.Terminal(e.status) && !l.Successful(e.status) && e.status != last
	})
	byTime := slices.Clone(way)
	slices.SortStableFunc(byTime, func(a, b key) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.status, b.status)) })
	for _, e := range r.inSequence(byTime) {
		if returning = returning || l.Return(e.status); returning {
			way = slices.DeleteFunc(way, func(other key) bool { return other == e })
		}
	}
	return way, returning
}

// beginning returns when a stay began, and whether only a correction without the true time says so.
func (r *Rules) beginning(stay []key, events []model.Event) (at int64, guessed bool) {
	stating := r.newest(events, func(e *model.Event) bool {
		return authorOf(e) == byCorrection && slices.Contains(stay, keyOf(e)) && r.statedBy(e) != 0
	})
	if stating != nil {
		return r.statedBy(stating), stating.Correction.Estimated
	}
	at = slices.MinFunc(stay, func(a, b key) int { return cmp.Compare(a.at, b.at) }).at
	return at, !slices.ContainsFunc(stay, func(e key) bool { return e.at == at && e.author != byCorrection })
}

// statedBy returns the time from which the status of a correction has applied, or 0 if the correction does not say.
func (r *Rules) statedBy(e *model.Event) int64 {
	if r.Lifecycle.Terminal(e.Status) {
		return model.OptionalNanos(e.Correction.ClosedAt)
	}
	return model.OptionalNanos(e.Correction.Since)
}
