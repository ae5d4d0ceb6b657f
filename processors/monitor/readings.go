package monitor

import (
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/health/warnings"
	"deliverystat/kafka"
	"deliverystat/model"
)

// ProfileChanged records that the input before an offset has events that a topic's profile would now read differently.
// source is "" for the input itself, and for the settings of the table.
func (m *Monitor) ProfileChanged(source string, before, at int64) {
	in := model.Incident{Cause: warnings.CauseProfileChanged, Source: source, Partition: m.cfg.Assignment.Partition, To: max(1, before), At: at}
	if known := m.incidents.find(in.Cause, source, in.Partition); known != nil {
		in.To = max(in.To, known.To+1) // even in an idle partition, a reread that began earlier must not repair this
	}
	m.incidents.add(in)
}

// compareReadings looks for events that another profile has read. The recovery cannot know of those: another
// replica may have read the source during a rollout that was then abandoned, or the table is being rebuilt.
func (m *Monitor) compareReadings(r *kafka.Record) {
	for _, h := range r.Headers {
		if string(h.Key) == replacement.Header {
			for _, source := range m.cfg.Readings.Changed(replacement.ParseReadings(string(h.Value))) {
				m.ProfileChanged(source, r.Offset+1, counting.RecordTime(r.Timestamp))
			}
		}
	}
}

// readDoubt records that reread has left deliveries in doubt, if a record says so. The time is that of the run, so a rebuild
// restores the same incident, and its acknowledgment stays valid.
func (m *Monitor) readDoubt(r *kafka.Record) {
	for _, h := range r.Headers {
		if string(h.Key) != replacement.DoubtHeader {
			continue
		}
		at, valid := replacement.ParseDoubt(h.Value)
		if valid {
			at = min(at, m.cfg.Now().UnixNano()) // no comparison could end an incident from the future
			m.incidents.add(model.Incident{Cause: warnings.CauseInDoubt, Partition: m.cfg.Assignment.Partition, At: at})
		}
	}
}
