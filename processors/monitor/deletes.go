package monitor

import (
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/changeevent"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// A decoder doubts a delete that it has not applied, or could not filter. That is an incident only if the table has the
// delivery as live, and if no later event shows that the row has merely moved.

const (
	// deleteGrace is how long the insert of a moved row may take. It may be in another partition or topic.
	deleteGrace = time.Minute
	// maxDeletes bounds the deletes in a checkpoint row, which every commit writes. A few are enough to warn.
	maxDeletes = 32
)

// Table gives a monitor access to the deliveries of its partition.
type Table interface {
	IsLive(id string) bool
	Row(id string) (*model.Row, error) // nil if the table lacks it
}

// deletes are the doubted deletes of a partition, oldest first. Each names its delivery. Its Count is 0 once it is in an incident.
type deletes []model.Incident

// add keeps the oldest deletes, which a burst of moved rows must not displace, and the newest, which are abandoned last.
func (all *deletes) add(in model.Incident) {
	all.drop(in.Delivery)
	if len(*all) >= maxDeletes {
		*all = slices.Delete(*all, maxDeletes/2, maxDeletes/2+1)
	}
	*all = append(*all, in)
}

func (all *deletes) drop(id string) {
	*all = slices.DeleteFunc(*all, func(in model.Incident) bool { return in.Delivery == id })
}

// ObserveDeletes follows the doubted deletes after a record was processed.
func (m *Monitor) ObserveDeletes(r *kafka.Record, in *records.Decoded, v *counting.Verdict) error {
	if e := &in.Decoded.Event; len(m.deletes) > 0 && (v.Result == counting.Applied || v.Result == counting.Duplicate) && !e.Correction.FromStream() {
		m.deletes.drop(e.DeliveryID)
	}
	for _, doubt := range in.Trace.Doubts {
		if err := m.addDoubt(doubt, model.Incident{Partition: r.Partition, From: r.Offset}); err != nil {
			return err
		}
	}
	if r.Value != nil {
		return nil
	}
	doubt, origin, ok := records.DoubtOf(r)
	if !ok || !validSource(origin.Source) {
		return nil
	}
	return m.addDoubt(doubt, origin)
}

// addDoubt follows a delete if it has ended a live delivery, or has left one live. in has the place of its record.
func (m *Monitor) addDoubt(doubt changeevent.Doubt, in model.Incident) error {
	row, err := m.cfg.Table.Row(doubt.DeliveryID)
	if row == nil || err != nil {
		return err
	}
	in.Cause, in.To, in.Count = model.Cause(doubt.Cause), in.From+1, 1
	latest := &row.Latest
	moved := doubt.At != 0 && latest.OccurredAt > doubt.At || doubt.Position != 0 && latest.Sequence > doubt.Position
	affected := m.cfg.Table.IsLive(doubt.DeliveryID)
	if doubt.Applied {
		affected = m.cfg.Settings.EndedByDelete(row)
	}
	if affected && !moved {
		in.Delivery, in.At = strings.Clone(doubt.DeliveryID), m.cfg.Now().UnixNano()
		m.deletes.add(in)
	}
	return nil
}

// JudgeDeletes raises the incidents of the deletes whose grace is over, and reports whether any incident has changed. An incident
// of ignored deletes lasts while one of their deliveries is live, so a reread under the right profile ends it.
func (m *Monitor) JudgeDeletes(now time.Time) (changed bool) {
	kept := m.deletes[:0]
	for _, in := range m.deletes {
		ignored := in.Cause == model.CauseDeleteIgnored
		if ignored && m.cfg.IgnoresDeletes[in.Source] || in.Cause != model.CauseDeleteUndecided && !m.cfg.Table.IsLive(in.Delivery) {
			continue
		}
		if in.Count > 0 && now.Sub(time.Unix(0, in.At)) >= deleteGrace {
			m.incidents.add(model.Incident{Cause: in.Cause, Source: in.Source, Partition: in.Partition, From: in.From, To: in.To, Count: 1, At: in.At})
			in.Count, changed = 0, true
		}
		if ignored || in.Count > 0 {
			kept = append(kept, in)
		}
	}
	m.deletes = kept
	before := len(m.incidents)
	m.incidents = slices.DeleteFunc(m.incidents, func(in model.Incident) bool {
		return in.Cause == model.CauseDeleteIgnored && !slices.ContainsFunc(kept, func(d model.Incident) bool { return d.Source == in.Source && d.Count == 0 })
	})
	return changed || len(m.incidents) != before
}
