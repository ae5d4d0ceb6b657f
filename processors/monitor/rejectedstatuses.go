package monitor

import (
	"slices"
	"time"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// A few rejected records raise no warning, but a delivery whose closing was among them looks stuck. So a partition lists
// the rejected records that contradict a delivery, until a later event makes them irrelevant.

// The partitions share maxRejectedStatuses, because each commit writes them. Many more raise the warning events_refused.
const maxRejectedStatuses, minRejectedStatuses = 1024, 16

// rejectedStatuses is the list of a partition, the oldest first.
type rejectedStatuses []model.RejectedStatus

// ObserveRejections updates the list of rejected statuses after a record was processed. A rejected record can add an
// entry, and an accepted one can remove the entries of its delivery.
func (m *Monitor) ObserveRejections(r *kafka.Record, in *records.Decoded, v *counting.Verdict) error {
	switch {
	case v.Reason != "":
		if _, replayed := records.TicketOf(r); replayed || records.IsReread(r) { // its timestamp is not that of the original
			return nil
		}
		return m.addRejected(in.Decoded.RejectedUpdateIn(m.cfg.Settings.Lifecycle), m.accounts.clock.Millis(in.Record.Timestamp, m.cfg.Now))
	case r.Value == nil && v.Result == counting.Ignored:
		return m.addRejected(records.RejectedUpdateOf(r))
	case len(m.rejected) == 0:
		return nil
	case replacement.Is(r.Value):
		return m.dropOutdatedRejections(replacement.DeliveryID(r.Value))
	case v.Result != counting.Ignored:
		return m.dropOutdatedRejections(in.Decoded.Event.DeliveryID)
	}
	return nil
}

// addRejected lists a rejected record with a timestamp in Unix milliseconds, unless the table shows that it is irrelevant.
// A delivery that the table lacks is listed, because its other events may be delayed, or in another partition.
func (m *Monitor) addRejected(update model.RejectedUpdate, timestamp int64) error {
	status, _ := m.cfg.Settings.Lifecycle.Lookup(update.Status)
	hasUnlistedStatus := update.Status != "" && status == model.Unknown
	if !model.ValidID(update.DeliveryID) || hasUnlistedStatus { // any producer of the input can write headers
		return nil
	}
	row, err := m.cfg.Table.Row(update.DeliveryID)
	if err != nil {
		return err
	}
	added := model.RejectedStatus{Delivery: model.HashID(update.DeliveryID), Status: update.Status, At: time.UnixMilli(timestamp).UnixNano()}
	if row != nil {
		// An event that has arrived before the record is not later than it only because its clock is ahead.
		if last := counting.LastEventAt(row); last <= counting.AddDuration(added.At, m.cfg.Settings.MaxFuture) {
			added.At = max(added.At, last+1)
		}
		if !m.contradicts(&added, update.DeliveryID, row) {
			return nil
		}
	}
	m.rejected.add(added, max(minRejectedStatuses, maxRejectedStatuses/int(m.cfg.Assignment.Partitions)), m.cfg.Settings.Lifecycle)
	return nil
}

// add keeps one entry for each delivery and status. A full list drops its oldest live status, or else its oldest entry:
// a missed closing is never made up for by a later event.
func (all *rejectedStatuses) add(added model.RejectedStatus, limit int, l *model.Lifecycle) {
	if i := slices.IndexFunc(*all, func(r model.RejectedStatus) bool { return r.Delivery == added.Delivery && r.Status == added.Status }); i >= 0 {
		added.At = max(added.At, (*all)[i].At)
		*all = slices.Delete(*all, i, i+1)
	}
	if *all = append(*all, added); len(*all) > limit {
		dropped := max(0, slices.IndexFunc(*all, func(r model.RejectedStatus) bool {
			status, listed := l.Lookup(r.Status)
			return listed && !l.Terminal(status)
		}))
		*all = slices.Delete(*all, dropped, dropped+1)
	}
}

// dropOutdatedRejections drops the entries of a delivery that no longer contradict its row.
func (m *Monitor) dropOutdatedRejections(id string) error {
	hash := model.HashID(id)
	if !slices.ContainsFunc(m.rejected, func(r model.RejectedStatus) bool { return r.Delivery == hash }) {
		return nil
	}
	row, err := m.cfg.Table.Row(id)
	if err != nil {
		return err
	}
	m.rejected = slices.DeleteFunc(m.rejected, func(r model.RejectedStatus) bool {
		return r.Delivery == hash && (row == nil || !m.contradicts(&r, id, row))
	})
	return nil
}

func (m *Monitor) contradicts(r *model.RejectedStatus, id string, row *model.Row) bool {
	return m.cfg.Table.IsLive(id) && r.Contradicts(m.cfg.Settings.Lifecycle.Name(row.Latest.Status), counting.LastEventAt(row))
}
