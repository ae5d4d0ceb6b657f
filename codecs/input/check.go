package input

import (
	"fmt"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// check validates the fields of record r, and sets out to an event or a rejection.
func (d *Decoder) check(r *Record, f *fields, out *Decoded) {
	if d.checkEvent(r, f, out); out.Outcome == IsRejected {
		out.RejectedUpdate = d.readRejectedUpdate(r, f)
	}
}

func (d *Decoder) checkEvent(r *Record, f *fields, out *Decoded) {
	f.makeTexts()
	id, ok := f.checkID(r.Key, d.anyKey || d.sampled, out)
	if !ok || !d.checkKey(r, f, id, out) {
		return
	}
	name, ok := f.checkStatus(out)
	if !ok {
		return
	}
	status, name := d.resolveStatus(name)
	var at int64
	if f.change != nil {
		at, ok = f.changeTime(r, d.lifecycle.Terminal(status), out)
	} else {
		at, ok = f.checkTime(r, out)
	}
	if !ok {
		return
	}
	sequence, sequenced, ok := f.checkSequence(out)
	if !ok {
		return
	}
	f.repairOptional(out)

	e := &out.Event
	e.DeliveryID, e.EventID = id, f.eventID.Text
	e.OccurredAt, e.Sequence, e.Sequenced = at, sequence, sequenced
	e.Status = status
	if d.lifecycle.Name(status) != name {
		e.RawStatus = name
	}
	for a := range f.dimensions {
		e.Dimensions[a] = f.dimensions[a].Text
	}
	if !f.deleted {
		f.checkReport(r, e)
	}
	if !f.schedule.absent() && !f.deleted {
		f.checkSchedule(out)
	}
	if f.mapping != nil && f.mapping.closings != nil && d.lifecycle.Terminal(status) && !f.deleted {
		d.dateClosing(r, f, out)
	}
	hasAttributes := d.attributes != nil || !f.attributeFields.isEmpty()
	if hasAttributes && !f.deleted && f.mark == nil { // the columns of a deleted row may be invented
		d.checkAttributes(r, f, out)
	}
	switch {
	case f.mark != nil:
		f.applyMark(e)
		noteDelete(r, f.mark.undated) // a tombstone may follow
	case f.deleted:
		e.Correction = f.change.correction(at)
	case r.Trace != nil && !out.ForeignKey: // a copy says nothing about the tombstones of this partition
		noteKey(r.Trace, r.Key, id)
	}
	if !r.SkipHash {
		e.Hash = d.lifecycle.HashEvent(e)
	}
}

// makeTexts converts IDs and dimensions that were sent as numbers or extended JSON to text.
func (f *fields) makeTexts() {
	if f.deliveryID.IsText() && f.eventID.IsText() && f.dimensions[model.OrderID].IsText() && f.dimensions[model.StoreID].IsText() &&
		f.dimensions[model.Region].IsText() && f.dimensions[model.Service].IsText() {
		return // the common case
	}
	f.deliveryID, f.eventID = f.onlyID(f.deliveryID).AsText(), f.eventID.AsText()
	for a := range f.dimensions {
		f.dimensions[a] = f.dimensions[a].AsText()
	}
}

// resolveStatus returns the status for a name in the input, and the name to store with it.
func (d *Decoder) resolveStatus(name string) (model.Status, string) {
	if known, ok := d.statuses[name]; ok {
		name = known
	}
	status, known := d.lifecycle.Parse(name)
	if known {
		return status, name
	}
	// Rows store names and resolve them again when read, so a normalized name must be canonical.
	if status, known := d.spellings[model.Spelling(name)]; known {
		return status, d.lifecycle.Name(status)
	}
	if status, known := d.synonyms[model.Spelling(name)]; known {
		return status, d.lifecycle.Name(status)
	}
	return status, name
}

func (f *fields) checkID(key string, anyKey bool, out *Decoded) (string, bool) {
	if anyKey {
		key = unframed(key, true)
	}
	id := f.deliveryID.Text
	switch {
	case f.deliveryID.Absent() && f.keyIsID(key):
		id = unwrapText(key)
		f.deliveryID.Note = noteOfKey(key)
	case f.deliveryID.Absent() && f.deleted:
		out.reject(model.MissingField, "delivery_id is missing in the deleted row: "+f.change.adviceOnDeletes())
		out.Cause = model.CauseDeleteWithoutID
		return "", false
	case f.deliveryID.Absent():
		detail := f.missing("delivery_id")
		if key != "" && f.seen&changes == 0 && !f.mapping.reads(jsonpath.Key) {
			detail += `; if the record key is the delivery ID, set "delivery_id: $key" under "event" in the profile`
		}
		out.reject(model.MissingField, detail)
		return "", false
	case f.deliveryID.Kind != gjson.String && f.namesSeveral():
		f.rejectList(out)
		return "", false
	case f.deliveryID.Kind != gjson.String:
		out.reject(model.WrongType, "delivery_id is "+f.deliveryID.KindName()+", not a string")
		return "", false
	}
	switch {
	case f.deliveryID.Note == jsonvalue.LoneSurrogate:
		out.reject(model.InvalidID, fmt.Sprintf("delivery_id %.300q contains a lone surrogate, so it could collide with other IDs", id))
	case f.deliveryID.Note == jsonvalue.BinaryDecimal:
		out.reject(model.WrongType, binaryDecimalProblem("delivery_id", id))
	case !model.ValidID(id):
		out.reject(model.InvalidID, fmt.Sprintf("delivery_id %.64q has %d bytes; it must be 1 to 256 bytes of UTF-8 without control characters", id, len(id)))
	default:
		return id, true
	}
	return "", false
}

// checkKey rejects a record of the input unless its key is the delivery ID, in a form that d accepts.
func (d *Decoder) checkKey(r *Record, f *fields, id string, out *Decoded) bool {
	if r.Key == id || d.anyKey || d.sampled {
		return true
	}
	out.ForeignKey = unwrapText(r.Key) != id && !f.keyedByColumn(r.Key, id)
	if r.Forwarded || !out.ForeignKey && !d.plainKeys {
		return true
	}
	out.rejectKey(r.Key, id)
	return false
}

// AdviceSetKey is the remedy for a missing or foreign key, short enough for every dead letter. The warnings begin with it.
const AdviceSetKey = "have the producer use the delivery ID as the record key (console producer: parse.key=true)"

func (d *Decoded) rejectKey(key, id string) {
	d.reject(model.KeyMismatch, fmt.Sprintf("record key %.300q is not the delivery_id %.300q: %s", key, id, AdviceSetKey))
}

func noteOfKey(key string) jsonvalue.Note {
	if jsonvalue.HasLoneSurrogate(key) {
		return jsonvalue.LoneSurrogate
	}
	return 0
}

func binaryDecimalProblem(name, text string) string {
	return fmt.Sprintf("%s %.64q looks like a binary-encoded decimal: set decimal.handling.mode=string in the Debezium connector", name, text)
}

// keyIsID reports whether the record key may supply a delivery ID that the value lacks: in records
// of the outbox router, and in CloudEvents whose subject equals the key. The key of a change event
// identifies only its row.
func (f *fields) keyIsID(key string) bool {
	if key == "" || f.seen&changes != 0 || f.deleted {
		return false
	}
	return f.outbox || f.seen&cloudEvents != 0 && f.cloud.subject != "" && f.cloud.subject == unwrapText(key)
}

func (f *fields) checkStatus(out *Decoded) (string, bool) {
	switch {
	case f.status.Absent() && f.change != nil && f.change.Op == changeevent.Update:
		out.reject(model.MissingField, "status is missing in an update of promised_by, starts_at or a field of removed: "+
			"have the database log all columns of updates, or the connector send the full document")
	case f.status.Absent(), f.status.Kind == gjson.String && f.status.Text == "":
		out.reject(model.MissingField, f.missing("status"))
	case f.status.Kind != gjson.String:
		detail := "status is " + f.status.KindName() + ", not a string"
		if f.status.Kind == gjson.Number {
			detail += ": map numeric statuses with aliases in a profile (--profile)"
		}
		out.reject(model.WrongType, detail)
	case len(f.status.Text) > model.MaxText:
		out.reject(model.WrongType, fmt.Sprintf("status has %d bytes, more than 256", len(f.status.Text)))
	case f.status.Note != jsonvalue.PrintableASCII && !model.IsPrintable(f.status.Text):
		out.reject(model.WrongType, "status has control characters")
	default:
		return f.status.Text, true
	}
	return "", false
}

// checkSequence parses the sequence, an integer that may be quoted. A change event without one uses
// its position in the database log.
func (f *fields) checkSequence(out *Decoded) (sequence int64, sequenced, ok bool) {
	if f.sequence.Kind == gjson.Number {
		if n, ok := jsonvalue.ParseInteger(f.sequence.Text); ok {
			return n, true, true
		}
	}
	if f.sequence.Absent() {
		sequence, sequenced = f.logPosition()
		return sequence, sequenced, true
	}
	if v := f.sequence.AsText(); v.Kind == gjson.String {
		if d, ok := jsonvalue.ParseDecimal(v.Text); ok {
			if n, ok := d.Integer(); ok {
				return n, true, true
			}
			if d.IsWhole() {
				out.reject(model.WrongType, "sequence does not fit in 64 bits")
				return 0, false, false
			}
		}
	}
	out.reject(model.WrongType, fmt.Sprintf("sequence %.64q is not an integer", f.sequence.Text))
	return 0, false, false
}
