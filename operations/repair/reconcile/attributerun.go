package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting/replacement"
	"deliverystat/internal/backoff"
	"deliverystat/internal/humanize"
	"deliverystat/internal/memory"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/repair/corrections"
)

// reconcileAttributes adds the attributes to a report, and repairs them with Apply or Repair. It follows the
// corrections, so that a delivery which they have made live gets its values in the same run. No count depends on an
// attribute, so a lack of memory here must not cost the verdict on the counts.
func (r *run) reconcileAttributes(ctx context.Context, report *Report) error {
	columns := &r.ledger.attributes
	names := columns.Names()
	report.Notes = append(report.Notes, columns.Notes(names)...)
	if lacking := columns.Lacking(); len(lacking) > 0 {
		report.Notes = append(report.Notes, "an attribute is compared only if the export has its column: add "+strings.Join(lacking, ", "))
	}
	if len(names) == 0 {
		return nil
	}
	c := &attributeComparer{comparer: r.comparer(), names: names}
	found := c.report()
	var shortage *memory.ExceededError
	if found.Differences > 0 {
		if err := r.awaitValues(ctx, c); err != nil && !errors.As(err, &shortage) {
			return err
		}
		found = c.report()
	}
	report.Attributes = found
	policy := &attributePolicy{report: found, previous: r.Previous, comparedAt: report.asOf, scheduled: r.ledger.scheduled}
	policy.shortage = shortage
	policy.left = r.whyAttributesAreLeft(report)
	if policy.scheduled {
		policy.waiting = report.waitingForAPerson()
	}
	policy.decide(c)
	if policy.toRepair == 0 {
		return nil
	}
	switch err := r.repairAttributes(ctx, c, policy); {
	case errors.As(err, &shortage):
		found.Advice = append(found.Advice, fmt.Sprintf("the repairs of %s were published, but still count as differences, "+
			"because %v to read them back; see %s", humanize.Count(policy.toRepair, "delivery"), shortage, memory.Guide))
	case err != nil:
		return corrections.Unfinished(err)
	}
	return nil
}

// whyAttributesAreLeft returns why a run repairs no attribute at all, or "".
func (r *run) whyAttributesAreLeft(report *Report) string {
	switch {
	case !r.Apply && !r.Repair:
		return "--repair writes the exported values"
	case report.refused:
		return leftByGuard.advice()
	case report.ofOtherDatabase:
		return leftLargeShare.advice()
	}
	return ""
}

// waitingForAPerson returns the IDs of the differences that no later job corrects as they are. The mistake behind such a
// row may have changed its attributes too.
func (r *Report) waitingForAPerson() map[string]bool {
	ids := map[string]bool{}
	for i := range r.Differences {
		if d := &r.Differences[i]; d.left != "" && d.left != leftUnconfirmed && d.line != 0 {
			ids[d.ID] = true
		}
	}
	return ids
}

// awaitValues waits for the events in flight, and then finds out which differing values have arrived after the export.
func (r *run) awaitValues(ctx context.Context, c *attributeComparer) error {
	r.Progress.Show("waiting for events in flight")
	if err := backoff.Pause(ctx, max(0, r.InFlight-time.Since(r.Finished))); err != nil {
		return err
	}
	if err := r.catchUp(ctx); err != nil {
		return err
	}
	c.comparer = r.comparer()
	var ids []string // without the deliveries that only lack values, which are all of them before a first fill
	for d, findings := range c.all() {
		if slices.ContainsFunc(findings, func(f finding) bool { return f.verdict.differs() && f.stored.Name != "" }) {
			ids = append(ids, d.id)
		}
	}
	if err := r.table.Memory.Reserve(len(ids) * bytesPerDifference); err != nil {
		return err
	}
	r.Progress.Show("looking for attributes that have changed after the export")
	return r.findLaterValues(ctx, c, ids)
}

// findLaterValues is [run.findLaterChanges] for attributes. It also finds the repairs from a newer export, whose
// stamps do not show how recent their values are.
func (r *run) findLaterValues(ctx context.Context, c *attributeComparer, ids []string) (err error) {
	taken, newest := cmp.Or(r.AsOf, r.Saved), c.newestRow()
	c.later.afterExport, err = r.table.ChangedSince(ctx, taken.Add(fileClockLag), ids, r.Decoders)
	if err == nil && c.laterEventsMayBeNews() {
		c.later.afterNewest, err = r.table.ChangedSince(ctx, newest.Add(fileClockLag), ids, r.Decoders)
	}
	if err != nil {
		return err
	}
	c.later.repaired = map[attributeOf]bool{}
	since := slices.MinFunc([]time.Time{taken, cmp.Or(newest, taken)}, time.Time.Compare)
	return r.table.RepairsSince(ctx, since, ids, func(repair *replacement.Repair) {
		hasNewerRows := repair.NewestRow.After(newest) && !c.overridden(corrections.GuardAge)
		if !hasNewerRows && repair.AsOf.UnixNano() <= c.asOf {
			return
		}
		for v := range attr.Stored(repair.Values) {
			c.later.repaired[attributeOf{repair.DeliveryID, v.Name}] = true
		}
	})
}

// repairAttributes publishes the repairs, waits until the table has them, and counts what remains.
func (r *run) repairAttributes(ctx context.Context, c *attributeComparer, policy *attributePolicy) error {
	mark := &model.Correction{Kind: model.CorrectionReconcile}
	records := func(yield func(*corrections.Record) bool) {
		for d, findings := range c.all() {
			values := policy.repairs(d, findings)
			if values == "" {
				continue
			}
			repair := replacement.Repair{
				DeliveryID: d.id, Values: values, By: r.By, AsOf: time.Unix(0, r.asOf), NewestRow: c.newestRow(),
			}
			// A repair says nothing about the progress of the real events, so it must not start the eviction.
			timestamp := corrections.RecordTime(c.settings, c.times[d.partition], input.MinEventTime, time.Now())
			event := model.Event{DeliveryID: d.id, Correction: mark}
			if !yield(&corrections.Record{Event: event, Value: repair.Encode(), Timestamp: timestamp}) {
				return
			}
		}
	}
	at, err := r.table.Publish(ctx, records, func(sent int) { r.Progress.Show("publishing attributes: %d", sent) })
	if err != nil {
		return err
	}
	policy.cautionAboutVouched()
	r.Progress.Show("waiting until the attributes are stored")
	if err := r.table.AwaitCounted(ctx, at, r.ledger.visit); err != nil {
		return err
	}
	c.comparer = r.comparer()
	policy.recount(c)
	return nil
}
