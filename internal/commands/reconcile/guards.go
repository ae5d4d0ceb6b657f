package reconcile

import (
	"fmt"
	"strings"
	"time"

	"deliverystat/internal/commands/corrections"
)

// checkAge rejects an outdated export, as of a job whose query has stopped: nearly all deliveries would have moved
// since, and it would succeed without comparing them. Without endings, it would also revive those that were evicted.
func (c *comparer) checkAge(explicit bool) error {
	s := c.settings
	if c.retained(c.asOf) && !c.abandoned(c.repeatTime()-margin(s.AbandonAfter), c.eventTime) {
		return nil
	}
	basis := "its newest row is from " + corrections.Instant(c.asOf)
	fix := "take a new export; if this one is recent although its rows are old, pass its time as --as-of"
	if explicit {
		basis, fix = "it was taken at "+corrections.Instant(c.asOf), "take a new export"
	}
	why := fmt.Sprintf("the table keeps closed deliveries for only %v (--allowed-lateness), so deliveries that have ended since would look missing", s.Lateness)
	if s.HasEndings() {
		why = fmt.Sprintf("it must be less than %v older (--allowed-lateness) to say anything about the current counts", s.Lateness)
	}
	return fmt.Errorf("the export is too old: %s, the newest event is from %s, and %s; %s", basis, corrections.Instant(c.eventTime), why, fix)
}

// checkZone rejects an export whose times are mostly off by the same time zone offset. Recent
// changes would then count as moved, and corrections would get wrong times.
func (c *comparer) checkZone() error {
	const step, tolerance, minMatches = 15 * time.Minute, time.Minute, 10
	offsets, matched := map[time.Duration]int{}, 0
	for i := range c.exported {
		if h := &c.tableRow[i]; h.present && !h.ended && h.correctedAsOf == 0 && h.status == c.exported[i].Status {
			matched++
			ahead := time.Duration(c.exported[i].OccurredAt - h.occurredAt)
			if offset := ahead.Round(step); offset != 0 && offset.Abs() <= 14*time.Hour && (ahead-offset).Abs() <= tolerance {
				offsets[offset]++
			}
		}
	}
	for offset, n := range offsets {
		if n >= minMatches && 2*n > matched {
			return fmt.Errorf("the times of %d rows differ from those of their events by %v: check the time zone of the export (--zone)", n, offset)
		}
	}
	return nil
}

// checkLeadingZeros rejects an export in which a spreadsheet has turned IDs such as 007 into
// numbers. Applying it would count each of these deliveries twice.
func (c *comparer) checkLeadingZeros() error {
	for id := range c.others {
		if id[0] != '0' || strings.Trim(id, "0123456789") != "" {
			continue
		}
		if d := c.lookup(strings.TrimLeft(id, "0")); d.export != nil && !d.present {
			return fmt.Errorf("line %d has the delivery ID %s, but the table has %s: the export lost leading zeros; "+
				"in a spreadsheet, import the column as text", d.export.Line, d.id, id)
		}
	}
	return nil
}

// checkCorrections rejects corrections that suggest an export which is empty, cut off, older than
// --as-of says, or has other IDs than the events.
func (c *comparer) checkCorrections(r *Report, o *Options) error {
	const few, way = 10, "nothing was written; if the export is right, add --allow-mass-close"
	absent, newer := r.count(liveOnlyHere), 0
	for i := range r.Differences {
		if r.Differences[i].tableTime > c.newest {
			newer++
		}
	}
	added, closing := r.count(missing), o.CloseMissing != nil
	switch {
	case added > 0 && !c.known(c.newest) && newer > min(few, len(c.exported)):
		return fmt.Errorf("the export looks older than --as-of says: its newest row is from %s, but %d deliveries have changed since, "+
			"so it could revive deliveries that have ended; nothing was written; take a new export, "+
			"or add --partial if this one is current and has only old deliveries", corrections.Instant(c.newest), newer)
	case o.AllowMassClose:
	case closing && (2*absent > r.live || absent > few && 10*absent > r.live):
		return fmt.Errorf("--close-missing would close %d of %d live deliveries, so the export may be empty, cut off or outdated; %s", absent, r.live, way)
	case closing && newer > few:
		return fmt.Errorf("%d deliveries have events after the export's newest row, so --as-of may be too late for --close-missing; %s", newer, way)
	case added > few && absent > few && 2*absent > r.live:
		return fmt.Errorf("the export lacks %d of %d live deliveries and has %d others, so its IDs may not be those of the events; "+
			"nothing was written; if it deliberately has only some deliveries, add --partial", absent, r.live, added)
	}
	return nil
}
