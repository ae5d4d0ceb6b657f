package reconcile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/health/comparison"
	"deliverystat/operations/repair/corrections"
)

// showBatches marks the rows that the job has left as a batch, in a run that changes nothing. A person looks at that
// report before a repair by hand. previous may be nil.
func (c *comparer) showBatches(r *Report, previous *comparison.Record) {
	if previous != nil && previous.Suspect {
		r.describeBatches(c.judge(r, previous))
	}
}

// describeBatches marks the differences that may belong to a batch, and adds a note for each batch.
func (r *Report) describeBatches(differences []*Difference, changes []comparison.Change) {
	statuses := map[*comparison.Batch]map[string]int{}
	for i, d := range differences {
		b := changes[i].Batch
		if b == nil {
			continue
		}
		d.batchAt = b.At.UnixNano()
		if statuses[b] == nil {
			statuses[b] = map[string]int{}
		}
		statuses[b][d.exportStatus]++
	}
	for _, b := range slices.SortedFunc(maps.Keys(statuses), func(a, b *comparison.Batch) int { return a.At.Compare(b.At) }) {
		r.Notes = append(r.Notes, describeBatch(b, statuses[b]))
	}
}

func describeBatch(b *comparison.Batch, statuses map[string]int) string {
	var counts []string
	for _, status := range slices.Sorted(maps.Keys(statuses)) {
		counts = append(counts, fmt.Sprintf("%d %s", statuses[status], status))
	}
	when := "at"
	if b.IsScript {
		when = "from"
	}
	return fmt.Sprintf("a batch has updated rows %s %s, faster than the business; suspect rows: %s; "+
		"check those rows, because a lost batch of events and a mistaken update look alike",
		when, corrections.Instant(b.At.UnixNano()), strings.Join(counts, ", "))
}

// detail returns Detail, and the batch to which the row may belong.
func (d *Difference) detail() string {
	if d.batchAt == 0 {
		return d.Detail
	}
	return strings.TrimSuffix("suspect: batch of "+corrections.Instant(d.batchAt)+"; "+d.Detail, "; ")
}
