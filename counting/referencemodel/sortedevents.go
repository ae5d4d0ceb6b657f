package referencemodel

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// dimensionValues are the values of an event for the dimensions that are counted.
type dimensionValues = [model.NumDimensions]string

// fastEvent is what [Fast] keeps of an event.
type fastEvent struct {
	key
	values *dimensionValues // nil without dimensions

	requestedAt int64
}

const noEvent = -1

// sortedEvents holds the distinct events of one delivery ID, sorted by order time and rank, and the
// result of one pass over them. The numbers of type int32 are indexes of events, or noEvent.
type sortedEvents struct {
	events   []fastEvent
	unlisted bool // an event has an unlisted status

	closing        *key                       // the terminal event from which the next delivery is measured, or nil
	start          int32                      // the event that has started the current delivery: first, or one that ties with it
	first          int32                      // of the current delivery
	newest         int32                      // of the current delivery
	carried        [model.NumDimensions]int32 // the event from which the current delivery has each dimension
	lastOfDelivery int64                      // greatest event time of the current delivery
}

func (s *sortedEvents) latest() *fastEvent { return &s.events[s.newest] }

func (s *sortedEvents) lastOrderTime(r *Rules) int64 { return s.orderTime(r, int32(len(s.events)-1)) }

func (s *sortedEvents) orderTime(r *Rules, i int32) int64 {
	return r.skewed(s.events[i].at, s.events[i].status)
}

// add adds e, and reports false if it is known. An event that sorts last continues the pass.
func (s *sortedEvents) add(r *Rules, e fastEvent) bool {
	at, known := slices.BinarySearchFunc(s.events, e, func(a, b fastEvent) int {
		if c := cmp.Or(cmp.Compare(r.skewed(a.at, a.status), r.skewed(b.at, b.status)), cmp.Compare(a.status, b.status)); c != 0 {
			return c
		}
		return r.compareKeys(&a.key, &b.key)
	})
	if known {
		return false
	}
	s.events = slices.Insert(s.events, at, e)
	// It may overrule an earlier event, or decide the effect of an unlisted status.
	mayOverrule := r.Lifecycle.Protection(e.status) > 0 || r.final(e.status)
	if s.unlisted = s.unlisted || e.status == model.Unknown; at == 0 || at < len(s.events)-1 || mayOverrule || s.unlisted {
		at = 0
		s.begin(0)
	}
	for i := at; i < len(s.events); i++ {
		s.pass(r, int32(i))
	}
	return true
}

// begin starts a delivery without any event.
func (s *sortedEvents) begin(first int32) {
	s.first, s.start, s.closing, s.newest, s.lastOfDelivery = first, first, nil, noEvent, model.None
	for a := range s.carried {
		s.carried[a] = noEvent
	}
}

func (s *sortedEvents) pass(r *Rules, i int32) {
	e := &s.events[i]
	if s.closing != nil && r.startsAfter(s.closing, keysOfFast(s.events[i:])) {
		first := i
		for first > 0 && s.orderTime(r, first-1) == s.orderTime(r, i) {
			first--
		}
		s.begin(first)
		s.start = i
		for j := first; j < i; j++ {
			s.include(r, j)
		}
	}
	waits := s.closing != nil && r.keepsClosing(s.closing, keysOfFast(s.events[i:]))
	if !waits && !s.is(r.protected, r, i) {
		var earlier []key
		if r.BySequence {
			earlier = keysOfFast(s.events[s.start:i])
		}
		if !r.precedesClosing(&e.key, s.closing, earlier) {
			s.closing = r.closingAfter(s.closing, &e.key) // add repeats the pass if it moves an event
		}
		if r.successor(earlier, &e.key) >= 0 {
			s.closing = r.closingOf(r.effective(keysOfFast(s.events[s.start : i+1])))
		}
	}
	s.include(r, i)
}

// is applies a rule about overruled events to an event of the current delivery.
func (s *sortedEvents) is(rule func(events []key, e *key) bool, r *Rules, i int32) bool {
	mayOverrule := s.unlisted || r.Lifecycle.LongestProtection() > 0 || r.Lifecycle.HasFinal()
	return mayOverrule && rule(keysOfFast(s.events[s.first:]), &s.events[i].key)
}

// value returns a dimension of the current delivery, which may be inherited.
func (s *sortedEvents) value(r *Rules, a model.Dimension) string {
	if i := s.carried[a]; i != noEvent {
		return s.events[i].values[a]
	}
	if s.first == 0 || !r.inherits(keysOfFast(s.events[s.first:])) {
		return ""
	}
	return sortedOf(r, s.events[:s.first]).value(r, a)
}

func sortedOf(r *Rules, events []fastEvent) *sortedEvents {
	s := &sortedEvents{}
	for _, e := range events {
		s.add(r, e)
	}
	return s
}

func keysOfFast(events []fastEvent) []key {
	keys := make([]key, len(events))
	for i := range events {
		keys[i] = events[i].key
	}
	return keys
}

// include makes an event part of the current delivery.
func (s *sortedEvents) include(r *Rules, i int32) {
	e := &s.events[i]
	newer := func(than int32) bool { return than == noEvent || r.compareKeys(&e.key, &s.events[than].key) > 0 }
	overruled := s.is(r.onlySupplies, r, i)
	if newer(s.newest) && !s.is(r.overruled, r, i) {
		s.newest = i
	}
	replaces := func(carrier int32) bool {
		switch {
		case carrier == noEvent:
			return true
		case s.is(r.onlySupplies, r, carrier):
			return !overruled || r.suppliesFirst(&e.key, &s.events[carrier].key)
		}
		return !overruled && newer(carrier)
	}
	for _, a := range r.Dimensions {
		if e.values[a] != "" && replaces(s.carried[a]) {
			s.carried[a] = i
		}
	}
	s.lastOfDelivery = max(s.lastOfDelivery, e.at)
}

// since returns the start of the stay in the latest event's status.
func (s *sortedEvents) since(r *Rules) int64 {
	return r.stayStart(&s.latest().key, keysOfFast(s.events[s.first:]))
}
