package input

import (
	"slices"
	"strings"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/model"
)

// A tombstone is a record without a value, or with null in the envelope of a converter. Most follow a delete that has said
// everything. A lone one is a delete that has only a key and the timestamp of its record.

// byTombstone is the author of the correction that a tombstone becomes.
const byTombstone changeevent.Tool = "a tombstone"

func (d *Decoder) decodeTombstone(r *Record, out *Decoded) {
	*out = Decoded{Outcome: IsIgnored}
	if d.splitting || isOwnRecord(r) {
		return
	}
	followsDelete := r.Trace != nil && r.Trace.NoteTombstone(r.Key)
	f := fields{mapping: d.mapping, seen: changes}
	s := scope{d: d, f: &f, r: r}
	switch {
	case !d.mapping.followsDeletes():
		if r.Trace != nil && followsDelete {
			r.Trace.Deletes = false // its delete has raised any doubt
		}
		return
	case d.excludesRecord(r, &f), d.tracesDeletes && s.isRouted():
		return
	case followsDelete && (d.anyKey || d.sampled): // what a record of the input means must not depend on another
		return
	}
	// A tombstone does not name its tool. With MongoDB, the column id of a key is also tried as _id.
	// Field makes paths from the envelope find their columns.
	f.change = &change{Change: changeevent.Change{Tool: changeevent.MongoDB, Op: changeevent.Delete, Field: d.mapping.rowField()}, inRow: true}
	id, inKey := s.idOfKey(), s.idWithKey(s.key())
	if r.Trace != nil && r.Trace.OtherKeys && inKey.Absent() {
		id = inKey
	}
	switch {
	case model.ValidID(id.Text) && !slices.ContainsFunc(d.mapping.filters, needsEnvelope):
		d.applyTombstone(r, id.Text, out)
		if r.Trace != nil && inKey.Absent() {
			r.Trace.AssumeID(id.Text)
		}
	case followsDelete:
	case !model.ValidID(id.Text) && !model.ValidID(inKey.Text):
		out.Cause = model.CauseDeleteAsTombstone
	case r.Trace != nil: // it may be of another table, or of another row with that ID
		r.Trace.Doubts = append(r.Trace.Doubts, changeevent.Doubt{DeliveryID: max(id.Text, inKey.Text), Cause: string(model.CauseDeleteAsTombstone)})
	}
}

func (d *Decoder) applyTombstone(r *Record, id string, out *Decoded) {
	if d.plainKeys && r.Key != id && !r.Forwarded && !d.anyKey && !d.sampled {
		out.rejectKey(r.Key, id)
		return
	}
	c := change{Change: changeevent.Change{Tool: byTombstone}, keyOnly: true, undated: true, requires: model.RequiresKnown}
	if d.mapping.removesDeleted {
		c.removal = model.RowDeleted
	}
	status, _ := d.resolveStatus(d.mapping.statusOfDelete(d.lifecycle, model.Unknown, c.removal))
	at := max(r.Timestamp, MinEventTime)
	*out = Decoded{Event: model.Event{DeliveryID: id, Status: status, OccurredAt: at, Sequenced: true, Correction: c.correction(at)}}
	out.Event.Hash = d.lifecycle.HashEvent(&out.Event)
	d.usage.note(&fields{deleted: true})
}

// isOwnRecord reports whether a record without a value only carries headers from one stage of deliverystat to the next.
func isOwnRecord(r *Record) bool {
	return r.Headers != nil && slices.ContainsFunc(r.Headers(), func(h Header) bool {
		return strings.HasPrefix(h.Key, "deliverystat.") && h.Key != HeaderSampleKey && h.Key != HeaderSampleTopic && h.Key != HeaderForwarded
	})
}

// rowField returns the path of the object in which m finds the delivery ID, such as after, or "" for the event itself.
func (m *mapping) rowField() string {
	rule := m.rule("delivery_id")
	if rule == nil {
		return ""
	}
	for _, p := range slices.Concat(rule.paths, rule.parts) {
		if p.Root() == jsonpath.Value {
			p = p[1:]
		}
		if len(p) > 1 && !isRooted(p) {
			return p[:len(p)-1].Name()
		}
	}
	return ""
}

// needsEnvelope reports whether filter selects tables or operations, which a tombstone does not name.
func needsEnvelope(filter mappingFilter) bool {
	p := filter.path
	if p.Root() == jsonpath.Value {
		p = p[1:]
	}
	first := p[:1].Name()
	return first == jsonpath.CloudEvent || filter.excludesDeletes() || strings.HasPrefix(first, "__") ||
		len(p) > 1 && slices.Contains([]string{"source", "metadata", "ns", "table"}, first) || first == "table" || first == "database"
}

// traceDeletes is for a delete under a profile without the setting deleted. If the delete counts nothing, each
// delivery that deleted: remove would have removed is in doubt.
func (d *Decoder) traceDeletes(r *Record, decoded *Decoded) {
	if r.Trace == nil || !r.Trace.Deletes || d.mapping.followsDeletes() || d.ignoresDeletes {
		return
	}
	if d.RemovesDeleted() && decoded.Event.Correction.FromStream() {
		return
	}
	if (&scope{d: d, r: r}).isInOutboxTopic() {
		return
	}
	removing := *d.AnyKey()
	removing.mapping, removing.usage, removing.tracesDeletes = d.mapping.inherit(), nil, true
	removing.mapping.removesDeleted = true
	record := *r
	record.Zoneless, record.Trace = nil, &changeevent.Trace{OtherKeys: r.Trace.OtherKeys}
	var out Decoded
	removing.DecodeAll(&record, &out, func(Element) {
		c := out.Event.Correction
		if c != nil && c.DeletedRow != "" && c.Requires != model.RequiresClosed && !c.Marked() {
			r.Trace.Doubts = append(r.Trace.Doubts, doubtOf(out.Event.DeliveryID, model.CauseDeleteIgnored, &out.Event))
			if d.usage != nil && !d.mapping.hasMarks() {
				d.usage.deletes++
			}
		}
	})
	for _, doubt := range record.Trace.Doubts {
		if doubt.Cause == string(model.CauseDeleteAsTombstone) {
			doubt.Cause = string(model.CauseDeleteIgnored)
			r.Trace.Doubts = append(r.Trace.Doubts, doubt)
		}
	}
}

// doubtOf returns the doubt about a delete. e is the event that it has become, or empty.
func doubtOf(id string, cause model.Cause, e *model.Event) changeevent.Doubt {
	doubt := changeevent.Doubt{DeliveryID: id, Cause: string(cause), Applied: cause == model.CauseDeleteUndecided && e.Correction != nil}
	if e.Correction != nil && !e.Correction.Undated {
		doubt.At, doubt.Position = e.OccurredAt, e.Sequence
	}
	return doubt
}

// IgnoresDeletes reports whether the profile of d has deleted: ignore.
func (d *Decoder) IgnoresDeletes() bool { return d.ignoresDeletes }

// noteKey passes the key of an event to the trace, which may then find that tombstones have ended the wrong deliveries.
func noteKey(t *changeevent.Trace, key, id string) {
	for _, mistaken := range t.NoteKey(key, id) {
		t.Doubts = append(t.Doubts, changeevent.Doubt{DeliveryID: mistaken, Cause: string(model.CauseDeleteUndecided), Applied: true})
	}
}
