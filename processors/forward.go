package processors

import (
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// Forwarding tells latest-delivery when it may forward an event that has the wrong key or partition. The copy is written to
// the input in the transaction that consumes the original. Partitions call the methods concurrently, and must not wait.
type Forwarding interface {
	// Obstacle returns why the input cannot be written, or "" if it can.
	Obstacle() string
	// WrappedKeys reports whether the deployment is known to have keys that are quoted or wrapped.
	WrappedKeys() bool
	// ExpectOldCopies says that a forwarded event is so old that its delivery could be forgotten before the copy arrives.
	ExpectOldCopies()
	// ExpectsOldCopies reports whether any partition has said so.
	ExpectsOldCopies() bool
}

// Why an event was not forwarded, for its dead letter.
const (
	obstacleWrappedKeys = "other events have quoted or wrapped keys, so the partition of its delivery is unknown"
	obstacleTooLarge    = "it is too large"
)

// consumeMisplaced processes the current record, which is in the wrong partition or has the wrong key.
func (d *deliveryState) consumeMisplaced(r *kafka.Record) error {
	in := &d.current
	if !d.mayForward(r) {
		return d.apply(r, true, "")
	}
	if obstacle := d.cfg.Forwarding.Obstacle(); obstacle != "" {
		return d.apply(r, true, obstacle)
	}
	record, decoded := in.Record, in.Decoded
	record.Trace = nil // it has seen the record
	if decoded.Reason == model.KeyMismatch {
		record.Forwarded = true
		d.table.Decoder.Decode(&record, &decoded)
	}
	switch verdict := d.settings.ValidateEvent(&decoded, record.Timestamp, false); {
	case verdict.Reason != "": // its dead letter names this fault, because the key and the partition are none
		in.Decoded = decoded
		return d.apply(r, false, "")
	case verdict.Result != counting.Applied:
		return d.apply(r, true, "")
	}
	placedBy := record.Key
	if records.PlacedByID(d.settings, &decoded) {
		placedBy = decoded.Event.DeliveryID
	}
	if decoded.ForeignKey && !d.settings.PlainKeys && (!d.placement.byID || d.cfg.Forwarding.WrappedKeys()) {
		return d.apply(r, true, obstacleWrappedKeys)
	}
	forwarded, fits := records.CopyOf(r, strings.Clone(placedBy))
	if !fits {
		return d.apply(r, true, obstacleTooLarge)
	}
	if decoded.Event.OccurredAt < d.settings.AboutToExpire(d.recoveredAt) {
		d.cfg.Forwarding.ExpectOldCopies()
	}
	return d.forward(r, &forwarded)
}

// awaitOldCopies lets a partition that reads a backlog forget nothing until the allowed lateness after the present, if very
// old events are being forwarded. That happens at a first start, and so only once for a table.
func (d *deliveryState) awaitOldCopies() {
	isBehind := d.stream.Time < counting.AddDuration(d.recoveredAt, -d.settings.Lateness)
	if isBehind && d.stream.Backlog.Until == 0 && d.cfg.Forwarding != nil && d.cfg.Forwarding.ExpectsOldCopies() {
		d.stream.Backlog = model.Backlog{From: d.stream.Time, Until: counting.AddDuration(d.recoveredAt, d.settings.Lateness)}
	}
}

func (d *deliveryState) mayForward(r *kafka.Record) bool {
	return d.cfg.Forwarding != nil && records.MayForward(r)
}

// consumeIgnoredDelete processes the current record, a delete that is no event. Only the partition of its delivery can
// tell whether that needs a warning.
func (d *deliveryState) consumeIgnoredDelete(r *kafka.Record, id string) error {
	isElsewhere := d.settings.PlainKeys && d.placement.hasher.Misplaced([]byte(id), r.Partition, d.assignment.Partitions)
	if isElsewhere && d.mayForward(r) && d.cfg.Forwarding.Obstacle() == "" {
		if forwarded, fits := records.CopyOf(r, strings.Clone(id)); fits {
			return d.forward(r, &forwarded)
		}
	}
	return d.apply(r, false, "")
}

// forward adds the copy of the current record to the running epoch.
func (d *deliveryState) forward(r *kafka.Record, forwarded *records.Copy) error {
	d.running.copies = append(d.running.copies, *forwarded)
	d.running.stats.forwarded++
	d.forwarded = max(d.forwarded, r.Offset+1)
	d.current.Pass(r)
	return d.pass(&d.current.Record)
}

// pass changes the partition as a rejected record does, and counts nothing. So a replay need not know whether a record
// was forwarded or rejected.
func (p *partition) pass(rec *input.Record) error {
	p.stream.Record(rec.Timestamp)
	return p.expire()
}
