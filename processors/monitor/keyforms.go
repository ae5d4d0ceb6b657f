package monitor

import (
	"strings"

	"deliverystat/kafka"
	"deliverystat/processors/records"
)

// noteKeyForm records the form of the key that has led a counted event to this partition.
func (m *Monitor) noteKeyForm(r *kafka.Record, in *records.Decoded) {
	key, id := in.Record.Key, in.Decoded.Event.DeliveryID
	hasher := kafka.Hasher(m.cfg.Settings.KeyPartitioner)
	switch {
	case m.cfg.Settings.PlainKeys, m.cfg.Assignment.Partitions == 1: // all forms meet in one partition, so no tally needs these bytes
	case key == id, records.PlacedByID(m.cfg.Settings, &in.Decoded):
		m.keyForms.Plain = m.cfg.Stream.Time
	case !hasher.Misplaced([]byte(id), r.Partition, m.cfg.Assignment.Partitions): // the plain ID leads here too
	case strings.HasPrefix(key, `"`):
		m.keyForms.Quoted = m.cfg.Stream.Time
	default:
		m.keyForms.Wrapped = m.cfg.Stream.Time
	}
}

// expireKeyForms forgets the forms whose last event can no longer affect a count.
func (m *Monitor) expireKeyForms(before int64) {
	for _, last := range [...]*int64{&m.keyForms.Plain, &m.keyForms.Quoted, &m.keyForms.Wrapped} {
		if *last < before {
			*last = 0
		}
	}
}
