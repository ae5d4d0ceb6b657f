package correct

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// named is the state of a delivery that the user has named.
type named struct {
	latest   model.OrderKey
	status   model.Status // in which it is counted: that of latest, unless it is abandoned
	closedAt int64        // if its status is terminal
	removed  bool
}

// change is what a command does to each named delivery.
type change struct {
	result string // such as "closed as CANCELLED"
	// judge reports whether a delivery has the result, or why it cannot get it. If both are "", it needs its record.
	judge  func(d *named) (already, obstacle string)
	record func(id string, d *named, at counting.StreamTime) *corrections.Record
}

// closeDeliveries closes live and abandoned deliveries by hand, waits until that is counted, and prints the
// result for each. It returns an error if any of them is not closed with that status afterwards.
func closeDeliveries(ctx context.Context, t *corrections.Table, ids []string, status model.Status, mark *model.Correction, dryRun bool, out *results) error {
	l := t.Settings.Lifecycle
	return apply(ctx, t, ids, dryRun, out, change{
		result: "closed as " + l.Name(status),
		judge: func(d *named) (already, obstacle string) {
			switch {
			case d.removed:
				return "", "it was removed"
			case d.latest.Status == status:
				return l.Name(status), ""
			case l.Terminal(d.latest.Status):
				return "", "it is already closed as " + l.Name(d.latest.Status)
			}
			return "", ""
		},
		record: func(id string, d *named, at counting.StreamTime) *corrections.Record {
			return corrections.Closing(t.Settings, at, id, &d.latest, status, mark)
		},
	})
}

// removeDeliveries is like closeDeliveries, but removes deliveries in any status from all counts.
func removeDeliveries(ctx context.Context, t *corrections.Table, ids []string, mark *model.Correction, dryRun bool, out *results) error {
	return apply(ctx, t, ids, dryRun, out, change{
		result: "removed",
		judge: func(d *named) (already, obstacle string) {
			if d.removed {
				return "removed", ""
			}
			return "", ""
		},
		record: func(id string, d *named, at counting.StreamTime) *corrections.Record {
			return corrections.Removal(t.Settings, at, id, &d.latest, d.closedAt, *mark)
		},
	})
}

func apply(ctx context.Context, t *corrections.Table, ids []string, dryRun bool, out *results, c change) error {
	deliveries, visit, err := find(ctx, t, ids)
	if err != nil {
		return err
	}
	times := t.StreamTimes()
	var records []*corrections.Record
	seen := map[string]bool{}
	for _, id := range ids {
		if seen[id] {
			continue
		}
		seen[id] = true
		d := deliveries[id]
		if d == nil {
			out.add(id, notFound, "not found; it was never seen, or ended so long ago that the table has forgotten it")
			continue
		}
		switch already, obstacle := c.judge(d); {
		case already != "":
			out.add(id, unneeded, "already "+already)
		case obstacle != "":
			out.add(id, notChanged, "not changed; "+obstacle)
		default:
			records = append(records, c.record(id, d, times[t.PartitionOf(id)]))
		}
	}
	t.Progress.Clear()
	out.flush()
	if !dryRun && len(records) > 0 {
		at, err := t.Publish(ctx, slices.Values(records), nil)
		if err == nil {
			err = t.AwaitCounted(ctx, at, visit)
		}
		if err != nil {
			return corrections.Unfinished(err)
		}
	}
	for _, r := range records {
		now, done := "", true // if it is evicted already
		if d := deliveries[r.DeliveryID]; d != nil {
			already, _ := c.judge(d)
			now, done = t.Settings.Lifecycle.Name(d.status), already != ""
		}
		switch {
		case dryRun:
			out.add(r.DeliveryID, wouldChange, "would be "+c.result+"; it is "+now)
		case done:
			out.add(r.DeliveryID, changed, c.result)
		default:
			verb, _, _ := strings.Cut(c.result, " ")
			out.add(r.DeliveryID, notChanged, "not "+verb+"; it is "+now+", and deliverystat explain shows why")
		}
	}
	t.Progress.Clear()
	out.finish()
	if out.failed == 0 {
		return nil
	}
	return fmt.Errorf("%d of %d deliveries cannot be %s", out.failed, len(seen), c.result)
}

// find returns the current state of deliveries, nil for those that the table does not know, and the visitor that
// keeps it current.
func find(ctx context.Context, t *corrections.Table, ids []string) (map[string]*named, corrections.Visitor, error) {
	deliveries := make(map[string]*named, len(ids))
	for _, id := range ids {
		deliveries[id] = nil
	}
	times := t.StreamTimes()
	visit := func(id string, partition int32, row *model.Row) {
		if _, wanted := deliveries[id]; !wanted {
			return
		}
		if deliveries[id] = nil; row != nil {
			d := &named{row.Latest, row.Latest.Status, t.Settings.ClosedAt(row), t.Settings.RowState(row, counting.NewStreamTime()).Removed}
			if t.Settings.RowState(row, times[partition]).Status == t.Settings.Lifecycle.Abandoned() {
				d.status = t.Settings.Lifecycle.Abandoned()
			}
			d.latest.EventID = "" // it shares the memory of the record
			deliveries[id] = d
		}
	}
	if err := t.SkipOtherRows(ctx, ids, visit); err != nil {
		return nil, nil, err
	}
	if err := t.CatchUp(ctx, visit); err != nil {
		return nil, nil, err
	}
	// Usually all have a row, and no ending is read.
	rowless := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return deliveries[id] != nil })
	return deliveries, visit, t.FindEndings(ctx, rowless, visit)
}
