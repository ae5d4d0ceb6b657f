package referencemodel

import "slices"

// inSequence returns the events of one delivery in the order in which they happened. sorted is in the order of the
// order times. With BySequence, an event precedes those that have a higher sequence and an earlier time, unless the
// times differ by more than the allowed lateness.
func (r *Rules) inSequence(sorted []key) []key {
	if !r.BySequence {
		return sorted
	}
	ordered := make([]key, 0, len(sorted))
	for _, e := range sorted {
		at := r.successor(ordered, &e)
		if at < 0 {
			at = len(ordered)
		}
		ordered = slices.Insert(ordered, at, e)
	}
	return ordered
}

// successor returns the index of the first event that follows e against their times, or -1.
func (r *Rules) successor(events []key, e *key) int {
	if !r.BySequence || !e.sequenced {
		return -1
	}
	return slices.IndexFunc(events, func(other key) bool {
		stampedEarlier := other.at < e.at && e.at <= other.at+int64(r.Lateness)
		return other.sequenced && other.sequence > e.sequence && stampedEarlier
	})
}

// precedesClosing reports whether e is a live event with a lower sequence than an earlier event with the status of a
// closing, which may be nil.
func (r *Rules) precedesClosing(e, closing *key, earlier []key) bool {
	outranks := func(other key) bool { return other.status == closing.status && other.sequence > e.sequence }
	return closing != nil && r.BySequence && !r.Lifecycle.Terminal(e.status) && e.sequenced && slices.ContainsFunc(earlier, outranks)
}

// closingOf returns the event from which the allowed lateness before the next delivery is measured, or nil if the
// delivery is live. sorted is as for inSequence.
func (r *Rules) closingOf(sorted []key) (closing *key) {
	ordered := r.inSequence(sorted)
	for i := range ordered {
		closing = r.closingAfter(closing, &ordered[i])
	}
	return closing
}

// closingAfter is one step of closingOf.
func (r *Rules) closingAfter(closing, e *key) *key {
	switch {
	case closing != nil && e.status == closing.status && e.at >= closing.at:
		return closing
	case closing != nil && r.final(closing.status) && !r.final(e.status):
		return closing
	case r.Lifecycle.Terminal(e.status):
		return e
	}
	return nil
}

// stayStart returns when the stay in the status of the newest event began. sorted are the events of its delivery, as
// for inSequence. An event interrupts no stay that begins at its own time.
func (r *Rules) stayStart(newest *key, sorted []key) int64 {
	start := newest.at
	if r.Lifecycle.Terminal(newest.status) {
		sorted = r.effective(sorted)
	}
	ordered := r.inSequence(sorted)
	var interruption *key
	for i, e := range slices.Backward(ordered) {
		switch {
		case e.status == newest.status:
			if interruption == nil || r.skewed(e.at, e.status) == r.skewed(interruption.at, interruption.status) {
				start = min(start, e.at)
			}
		case interruption == nil && (!r.final(newest.status) || r.final(e.status)):
			interruption = &ordered[i]
		}
	}
	return start
}
