package reconcile

import "deliverystat/operations/repair/corrections"

// mismatches returns the live and the recently closed deliveries that only one side has.
func (c *comparer) mismatches(r *Report) (live, closed *corrections.Mismatch) {
	live = &corrections.Mismatch{Total: r.live}
	closed = &corrections.Mismatch{Total: r.closed}
	side := map[bool]*corrections.Mismatch{false: live, true: closed}
	for i := range r.Differences {
		d := c.lookup(r.Differences[i].ID)
		switch {
		case r.Differences[i].uncounted, d.marked != nil, c.hasIgnoredStatus(&d):
		case d.export == nil:
			m := side[c.settings.Lifecycle.Terminal(d.status)]
			m.Absent = append(m.Absent, corrections.Unmatched{ID: d.id, Status: d.status, At: d.occurredAt})
		case !d.present:
			m := side[c.settings.Lifecycle.Terminal(d.export.Status)]
			m.Added = append(m.Added, corrections.Unmatched{ID: d.id, Status: d.export.Status, At: exportedClosing(d.export)})
		}
	}
	return live, closed
}

// checkIDs rejects an export that evidently has its IDs in another form than the events. No verdict on such an export
// means anything, and the deliveries that it adds would never get an event.
func (c *comparer) checkIDs(r *Report) *corrections.Refusal {
	live, closed := c.mismatches(r)
	for _, m := range []*corrections.Mismatch{live, closed} {
		if m.ShowsOtherIDs() {
			return refuseIDs(m)
		}
	}
	return nil
}

// checkReplacedIDs rejects corrections that would replace most live deliveries, even without evidence of other IDs.
// The exception is the repair of a long outage, whose new deliveries are later than those that it ends.
func (c *comparer) checkReplacedIDs(r *Report, endsMissing bool) *corrections.Refusal {
	live, _ := c.mismatches(r)
	if !live.IsMajority() || endsMissing && !live.Overlaps() {
		return nil
	}
	return refuseIDs(live)
}

func refuseIDs(m *corrections.Mismatch) *corrections.Refusal {
	return corrections.GuardIDs.Refuse("%s: export the IDs as the events spell them", m)
}
