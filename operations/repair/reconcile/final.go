package reconcile

import (
	"fmt"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/operations/repair/corrections"
)

// This file handles a final status that a correction has set, and that the database contradicts. The counting rules
// rank that status above all later events, so only a new delivery with the same ID can replace it.

// isReported reports whether an event has had the table's status, even if a correction has dated that status since.
func (stored *tableRow) isReported() bool {
	isFromExport := stored.origin == byExport || stored.origin == byUndatedExport
	return stored.origin == byEvent || isFromExport && stored.realStatus == stored.status
}

// contradictsFinalCorrection reports whether the exported status is too weak to replace that of a correction.
func (c *comparer) contradictsFinalCorrection(d *delivery) bool {
	if d.export == nil || d.removed || !c.replacesClosing(d) {
		return false
	}
	isCorrection := !d.isReported() && d.origin != byDelete
	return isCorrection && c.settings.Lifecycle.Final(d.status) && !c.settings.Lifecycle.Final(d.export.Status)
}

// restartTime returns the earliest event time, from at on, of a new delivery that follows a final status.
func (c *comparer) restartTime(d *delivery, at int64) int64 {
	return max(at, c.reuse.ReusableAfter(d.closedAt)+1, c.settings.OrderTime(d.newest, d.status)+1)
}

// replaceableFrom returns the event time from which replaceClosing can replace a final status, in whole seconds.
func (c *comparer) replaceableFrom(d *delivery) int64 {
	from := time.Unix(0, c.restartTime(d, 0))
	if c.settings.Lifecycle.Terminal(d.export.Status) {
		from = from.Add(c.settings.Lateness)
	}
	return from.Add(time.Second).Truncate(time.Second).UnixNano()
}

// noteFinalCorrections says when a repair can replace the final corrections that this run cannot.
func (r *Report) noteFinalCorrections() {
	var count int
	var last int64
	for i := range r.Differences {
		if from := r.Differences[i].replaceableFrom; from != 0 {
			count++
			last = max(last, from)
		}
	}
	if count == 0 {
		return
	}
	r.Notes = append(r.Notes, fmt.Sprintf(
		"corrections have given %s a final status that the export contradicts, and no event can replace that status yet; "+
			"once the topic has an event from %s or later, run %s with a new export that still has those rows",
		humanize.Count(count, "delivery"), corrections.Instant(last), warnings.RepairCommand))
}
