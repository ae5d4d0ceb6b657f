package processors

import (
	"reflect"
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
	// Obstacle returns why the input cannot be written, with the remedy, or "" if it can.
	Obstacle() string
	// WrappedKeys reports whether the deployment is known to have keys that are quoted or wrapped.
	WrappedKeys() bool
}

// Why an event was not forwarded, for its dead letter.
const (
	obstacleWrappedKeys = "other events have quoted or wrapped keys, so the partition of its delivery is unknown"
	obstacleKeyIsRead   = "it would be another event with the delivery ID as its key"
	obstacleTooLarge    = "it is too large"
)

// consumeMisplaced processes the current record, which is in the wrong partition or has the wrong key.
func (d *deliveryState) consumeMisplaced(r *kafka.Record) error {
	in := &d.current
	if d.cfg.Forwarding == nil || !records.MayForward(r) {
		return d.apply(r, true, "")
	}
	if obstacle := d.cfg.Forwarding.Obstacle(); obstacle != "" {
		return d.apply(r, true, obstacle)
	}
	record, decoded := in.Record, in.Decoded
	record.Trace = nil // it has seen the record
	rekeyed := decoded.Reason == model.KeyMismatch
	if rekeyed {
		d.table.Decoder.AnyKey().Decode(&record, &decoded)
	}
	switch verdict := d.settings.ValidateEvent(&decoded, record.Timestamp, false); {
	case verdict.Reason != "": // its dead letter names this fault, because the key and the partition are none
		in.Decoded = decoded
		return d.apply(r, false, "")
	case verdict.Result != counting.Applied:
		return d.apply(r, true, "")
	}
	if rekeyed {
		record.Key = decoded.Event.DeliveryID
		if obstacle := d.obstacleToPlainKey(&record, &decoded.Event); obstacle != "" {
			return d.apply(r, true, obstacle)
		}
	}
	forwarded, fits := records.CopyOf(r, strings.Clone(record.Key))
	if !fits {
		return d.apply(r, true, obstacleTooLarge)
	}
	d.running.copies = append(d.running.copies, forwarded)
	d.running.stats.forwarded++
	d.forwarded = max(d.forwarded, r.Offset+1)
	in.Pass(r)
	return d.pass(&in.Record)
}

// obstacleToPlainKey returns why an event cannot be forwarded as this record, whose key is the plain delivery ID, or "".
func (d *deliveryState) obstacleToPlainKey(record *input.Record, event *model.Event) string {
	if !d.placement.byID || d.cfg.Forwarding.WrappedKeys() {
		return obstacleWrappedKeys
	}
	var copied input.Decoded
	d.table.Decoder.Decode(record, &copied)
	if copied.Outcome != input.IsEvent || !reflect.DeepEqual(&copied.Event, event) { // a profile may read the key
		return obstacleKeyIsRead
	}
	return ""
}

// pass changes the partition as a rejected record does, and counts nothing. So a replay need not know whether a record
// was forwarded or rejected.
func (p *partition) pass(rec *input.Record) error {
	p.stream.Record(rec.Timestamp)
	return p.expire()
}
