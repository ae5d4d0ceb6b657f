package codecs

import (
	"fmt"

	"github.com/tidwall/gjson"
)

// check makes an event of the fields of record r, or refuses it.
func (d *Decoder) check(r *Record, f *fields, out *Decoded) {
	if f.rules >= Rules2 {
		f.makeTexts()
	}
	id, ok := f.checkID(r.Key, d.anyKey, out)
	if !ok {
		return
	}
	name, ok := f.checkStatus(out)
	if !ok {
		return
	}
	status, name := d.meaning(name)
	if d.updatesClosedRow(f, status) {
		*out = Decoded{Outcome: IsIgnored}
		return
	}
	at, ok := f.checkTime(r, out)
	if !ok {
		return
	}
	sequence, sequenced, ok := f.checkSequence(out)
	if !ok || !checkText("event_id", f.eventID, out) {
		return
	}
	for a := range f.attributes {
		if !checkText(Attribute(a).String(), f.attributes[a], out) {
			return
		}
	}

	e := &out.Event
	e.DeliveryID, e.EventID = id, f.eventID.text
	e.OccurredAt, e.Sequence, e.Sequenced = at, sequence, sequenced
	e.Status = status
	if d.lifecycle.Name(status) != name {
		e.RawStatus = name
	}
	for a := range f.attributes {
		e.Attributes[a] = f.attributes[a].text
	}
	e.Hash = d.lifecycle.HashEvent(e)
}

// makeTexts takes IDs and attributes that were sent as numbers, or as the objects that
// stand for a text, for what they mean.
func (f *fields) makeTexts() {
	if f.deliveryID.isText() && f.eventID.isText() && f.attributes[OrderID].isText() && f.attributes[StoreID].isText() &&
		f.attributes[Region].isText() && f.attributes[Service].isText() {
		return // as nearly every event
	}
	f.deliveryID, f.eventID = f.deliveryID.asText(), f.eventID.asText()
	for a := range f.attributes {
		f.attributes[a] = f.attributes[a].asText()
	}
}

// isText reports whether f is a text, or absent.
func (f *field) isText() bool { return f.kind == gjson.Null || f.kind == gjson.String }

// meaning returns the status that a name of this input means, and the name by which
// the lifecycle knows it.
func (d *Decoder) meaning(name string) (Status, string) {
	if known, ok := d.statuses[name]; ok {
		name = known
	}
	status, known := d.lifecycle.Parse(name)
	if known || d.rules < Rules2 {
		return status, name
	}
	// Rows keep names and look them up again, so that it has to be one of the lifecycle.
	if status, known := d.spellings[spelling(name)]; known {
		return status, d.lifecycle.Name(status)
	}
	return status, name
}

func (f *fields) checkID(key string, anyKey bool, out *Decoded) (string, bool) {
	if anyKey && f.rules >= Rules2 {
		key = unframed(key, true)
	}
	id := f.deliveryID.text
	switch {
	case f.deliveryID.absent() && f.deleted && f.idInKey(key) != "":
		id = f.idInKey(key)
	case f.deliveryID.absent() && f.keyIsID(key):
		id = unwrapText(key)
		f.deliveryID.note = noteOfKey(key, f.rules)
	case f.deliveryID.absent() && f.deleted:
		out.refuse(MissingField, "delivery_id is missing in the deleted row: PostgreSQL sends it with REPLICA IDENTITY FULL")
		return "", false
	case f.deliveryID.absent():
		out.refuse(MissingField, f.missing("delivery_id"))
		return "", false
	case f.deliveryID.kind != gjson.String:
		out.refuse(WrongType, "delivery_id is "+f.deliveryID.kindName()+", not a string")
		return "", false
	}
	switch {
	case f.rules >= Rules2 && f.deliveryID.note == halfCharacter:
		out.refuse(InvalidID, fmt.Sprintf("delivery_id %.300q has half a character (a lone surrogate), so that others would read the same", id))
		return "", false
	case f.deliveryID.note == numberInBytes:
		out.refuse(WrongType, numberInBytesFault("delivery_id", id))
		return "", false
	case !ValidID(id):
		out.refuse(InvalidID, fmt.Sprintf("delivery_id %.64q of %d bytes is not 1 to 256 bytes of UTF-8 without control characters", id, len(id)))
		return "", false
	case !anyKey && key != id && unwrapText(key) != id && !f.keyedByColumn(key, id):
		out.refuse(KeyMismatch, fmt.Sprintf("record key %.300q is not the delivery_id %.300q: read a topic with other keys with --sources", key, id))
		return "", false
	}
	return id, true
}

func noteOfKey(key string, rules Rules) note {
	if rules >= Rules2 && hasHalfCharacter(key) {
		return halfCharacter
	}
	return 0
}

func numberInBytesFault(name, text string) string {
	return fmt.Sprintf("%s %.64q looks like a number in bytes: set decimal.handling.mode=string in Debezium's connector", name, text)
}

// idInKey returns the delivery ID that the key of a deleted row has, "" if it has none.
func (f *fields) idInKey(key string) string {
	columns := f.like()
	columns.scanDeletedRow(f.keyColumns(key).Raw)
	if columns.deliveryID.kind != gjson.String || columns.deliveryID.note != 0 {
		return ""
	}
	return columns.deliveryID.text
}

// keyIsID reports whether the key of the record tells the delivery ID that the
// value does not: in the records of an outbox router, whose key it is, and where
// a CloudEvent has it as its subject too. The key of a change event is that of
// its row.
func (f *fields) keyIsID(key string) bool {
	if key == "" || f.seen&changes != 0 {
		return false
	}
	return f.outbox || f.seen&cloudEvents != 0 && f.cloud.subject != "" && f.cloud.subject == unwrapText(key)
}

func (f *fields) checkStatus(out *Decoded) (string, bool) {
	switch {
	case f.status.absent(), f.status.kind == gjson.String && f.status.text == "":
		out.refuse(MissingField, f.missing("status"))
		return "", false
	case f.status.kind != gjson.String:
		detail := "status is " + f.status.kindName() + ", not a string"
		if f.status.kind == gjson.Number {
			detail += ": the aliases of a profile (--profile) say what numbers mean"
		}
		out.refuse(WrongType, detail)
		return "", false
	case len(f.status.text) > maxText:
		out.refuse(WrongType, fmt.Sprintf("status has %d bytes, more than 256", len(f.status.text)))
		return "", false
	case f.status.note != printableASCII && !printable(f.status.text):
		out.refuse(WrongType, "status has control characters")
		return "", false
	}
	return f.status.text, true
}

// checkSequence reads the sequence: a whole number, also as text. A change event without
// one has its position in the log of the source.
func (f *fields) checkSequence(out *Decoded) (sequence int64, sequenced, ok bool) {
	if f.sequence.kind == gjson.Number {
		if n, ok := parseInteger(f.sequence.text); ok {
			return n, true, true
		}
	}
	if f.rules < Rules2 {
		return f.checkSequence1(out)
	}
	if f.sequence.absent() {
		sequence, sequenced = sequenceOf(f.position)
		return sequence, sequenced, true
	}
	if v := f.sequence.asText(); v.kind == gjson.String {
		if d, ok := parseDecimal(v.text); ok {
			if n, ok := d.integer(); ok {
				return n, true, true
			}
			if d.isWhole() {
				out.refuse(WrongType, "sequence does not fit 64 bits")
				return 0, false, false
			}
		}
	}
	out.refuse(WrongType, fmt.Sprintf("sequence %.64q is no whole number", f.sequence.text))
	return 0, false, false
}

// checkText checks an optional text: at most 256 bytes, no control characters.
func checkText(name string, v field, out *Decoded) bool {
	switch {
	case v.absent():
		return true
	case v.kind != gjson.String:
		out.refuse(WrongType, name+" is "+v.kindName()+", not a string")
	case v.note == numberInBytes:
		out.refuse(WrongType, numberInBytesFault(name, v.text))
	case len(v.text) > maxText:
		out.refuse(AttributeTooLong, fmt.Sprintf("%s has %d bytes, more than 256", name, len(v.text)))
	case v.note != printableASCII && !printable(v.text):
		out.refuse(WrongType, name+" has control characters")
	default:
		return true
	}
	return false
}
