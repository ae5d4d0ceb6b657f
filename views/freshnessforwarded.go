package views

import (
	"slices"
	"time"

	"deliverystat/model"
)

// A processor forwards an event with the wrong key or partition by writing a copy to the input. A position beyond the
// original then does not reflect the event before it is beyond the copy too, whose offset is recorded nowhere.
//
// The copy commits together with that position. So the copy is below the high watermarks of any probe that begins after a
// view has had the position. As for a source, such a probe with the earlier position is a handover: a position that has
// reached its high watermarks reflects all records below the earlier position, forwarded or not.

// addHandover records a probe with the positions that the views had before it.
func (f *Freshness) addHandover(p *Probe, positions []model.Position) {
	var consumed []int64
	for _, at := range positions {
		if at.TopicID != p.TopicID || len(at.Next) < len(p.High) {
			continue
		}
		if consumed == nil {
			consumed = make([]int64, len(p.High))
		}
		for i := range consumed {
			consumed[i] = max(consumed[i], at.Next[i])
		}
		if at.Forwarded != nil {
			f.forwards.Store(true)
		}
	}
	if consumed != nil {
		f.handovers.Store(f.handovers.Load().with(&observation{
			Probe: &Probe{TopicID: p.TopicID, At: p.At, Stable: p.High}, republished: model.Position{TopicID: p.TopicID, Next: consumed},
		}))
	}
}

// withCopies returns the part of the counted position p whose forwarded events p is proved to reflect, or false if there is
// no proof yet. e is the history of the input, and may be nil.
//
// If p names only some partitions, as for one delivery, any other partition may still have to forward an event to them.
// So the result names all, unless the deployment has never forwarded an event.
func (f *Freshness) withCopies(e *endHistory, p model.Position) (model.Position, bool) {
	if p.Forwarded == nil && (!f.forwards.Load() || !slices.Contains(p.Next, -1)) {
		return p, true
	}
	handover := f.handovers.Load().reached(e.pastGaps(p))
	if handover == nil {
		return p, false
	}
	proved := model.Position{TopicID: p.TopicID, Next: slices.Clone(p.Next)}
	for i, consumed := range handover.republished.Next {
		switch {
		case p.Next[i] < 0:
			proved.Next[i] = consumed
		case p.Forwarded != nil && p.Forwarded[i] > consumed:
			proved.Next[i] = min(p.Next[i], consumed)
		}
	}
	return proved, true
}

// age is [endHistory.age] for a counted position, with forwarded events as unread until their copies are counted.
func (f *Freshness) age(e *endHistory, p model.Position, now time.Time) model.Age {
	proved, ok := f.withCopies(e, p)
	if !ok {
		return model.Age{Lag: e.age(p, now).Lag}
	}
	return e.age(proved, now)
}

// reflects reports whether the counted position p reflects the records below want, and their copies.
func (f *Freshness) reflects(e *endHistory, p, want model.Position) bool {
	proved, ok := p, true
	if p.Forwarded != nil {
		proved, ok = f.withCopies(e, p)
	}
	return ok && e.pastGaps(proved).Reaches(want)
}
