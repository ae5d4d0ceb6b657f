package input

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// This file reads a delete that has a value. If its key is the delivery ID, the table judges it. With any other key,
// several rows may share the ID, so the filters judge it by the columns of the deleted row.

// headerNewKey is on the delete with which Debezium starts the update of a primary key.
const headerNewKey = "__debezium.newkey"

// idChanged is the reason of a correction, which rows and summaries show.
const idChanged = "the row has another delivery ID now"

// checkDelete is checkChange for a delete.
func (s *scope) checkDelete(out *Decoded) {
	f := s.f
	s.resolve()
	if s.statusIsOperation() {
		f.change = nil
		s.d.checkMapped(s.r, f, out)
		return
	}
	s.readDeletedRow()
	excluded, undecided, doubtful := s.filterDelete()
	switch {
	case s.d.tracesDeletes && s.isOfOutbox():
		*out = Decoded{Outcome: IsIgnored}
	case excluded || !s.applyDelete():
		*out = Decoded{Outcome: IsIgnored}
	default:
		s.check(undecided, out)
	}
	if doubtful && f.mapping.followsDeletes() && s.r.Trace != nil && model.ValidID(f.deliveryID.Text) {
		s.r.Trace.Doubts = append(s.r.Trace.Doubts, doubtOf(f.deliveryID.Text, model.CauseDeleteUndecided, &out.Event))
	}
}

// statusIsOperation reports whether the profile reads the operation of a delete as its status.
func (s *scope) statusIsOperation() bool {
	f, c := s.f, s.f.change
	operation, _, _ := strings.Cut(f.status.Text, joinSeparator)
	if c.OpName == "" || !strings.EqualFold(operation, c.OpName) {
		return false
	}
	status, _ := s.d.resolveStatus(f.status.Text)
	return status != model.Unknown || !c.inRow && !f.mapping.followsDeletes()
}

// readDeletedRow adds the fields of a deleted row. If its columns may be invented, only those of the key name the delivery.
func (s *scope) readDeletedRow() {
	f, c := s.f, s.f.change
	f.addRow(c, c.Row)
	s.resolve()
	c.keyOnly, f.deliveryID = f.status.Text == "", f.deliveryID.AsText()
	if c.FillsColumns() {
		s.judgeColumns()
	}
	if f.deliveryID.Text == "" {
		f.deliveryID = s.idWithKey(s.key())
	}
	c.keyed = f.deliveryID.Text != "" && s.idOfKey().Text == f.deliveryID.Text
}

// deletedColumns returns the columns of a deleted row that are in its key or were added by the tool, and the others.
// inKey reports whether the key has a column whose value in the row is real.
func (s *scope) deletedColumns() (known, others string, inKey bool) {
	f, c := s.f, s.f.change
	key := f.keyColumns(unwrapText(s.key()))
	isOther := func(name string, _ gjson.Result) bool {
		return !f.index.Member(key, name).Exists() && (c.Field != "" || c.HoldsRow(name))
	}
	known = changeevent.Columns(c.Row, func(name string, value gjson.Result) bool {
		inKey = inKey || f.index.Member(key, name).Exists() && !isZero(value.String())
		return !isOther(name, value)
	})
	return known, changeevent.Columns(c.Row, isOther), inKey
}

// judgeColumns trusts only the key of a deleted row, unless another column has a value that is no default: a real
// event time or, in a row that has none, the delivery ID.
func (s *scope) judgeColumns() {
	f, c := s.f, s.f.change
	known, others, inKey := s.deletedColumns()
	row := s.versionAlone(others)
	at, id, hasEpoch := row.occurredAt, row.deliveryID.AsText(), strings.Contains(others, `"1970-01-01T`)
	if (id.Absent() || !isZero(id.Text)) && !isZero(at.Text) || at.Absent() && inKey && !isZero(id.Text) && !hasEpoch {
		return
	}
	c.invented = !at.Absent() || hasEpoch || row.status.Kind == gjson.String && row.status.Text == ""
	f.status, c.keyOnly = s.versionAlone(known).status, true
	c.mayMove = len(f.keyColumns(unwrapText(s.key())).Map()) > f.mapping.idParts()
	c.wholeRow = f.layers
	s.hideColumns(known)
	// A key that has no real column of the row is not the one by which the log names it, and the ID may be.
	if inKey && f.deliveryID.Note != jsonvalue.BinaryDecimal || isZero(f.deliveryID.Text) {
		f.deliveryID = s.idIn(known, s.key())
	}
}

// hideColumns makes all paths see a deleted row with only the known columns.
func (s *scope) hideColumns(known string) {
	f := s.f
	layers := make([]layer, len(f.layers))
	for i, l := range f.layers {
		layers[i] = layer{raw: strings.Replace(l.raw, f.change.Row, known, 1), kind: l.kind}
	}
	f.layers, f.change.keyOnly = layers, true
}

// isZero reports whether text is what Debezium sends for a string, a number, a UUID or a time without a default, also if joined.
func isZero(text string) bool {
	return strings.Trim(text, "0.-:") == "" || strings.HasPrefix(text, "1970-01-01")
}

// filterDelete is [scope.applyFilters] for a delete. doubtful means that the deleted row may lack a column that a filter needs.
func (s *scope) filterDelete() (excluded, undecided, doubtful bool) {
	c := s.f.change
	excluded, undecided = s.applyFilters()
	switch {
	case excluded && c.keyed && !c.keyOnly: // the row may have been counted before it changed
		known, _, _ := s.deletedColumns()
		s.hideColumns(known)
		c.requires = model.RequiresKnown
		excluded, undecided = s.applyFilters()
	case excluded, c.keyed, !c.keyOnly, !s.lacksFilterColumn():
	case c.wholeRow == nil: // the row has only its key, which may be the ID although the record has no key
		doubtful = len(gjson.Parse(c.Row).Map()) > s.f.mapping.idParts()
	case c.invented:
		doubtful = true
	default:
		excluded, doubtful = s.filterUnprovedRow()
	}
	return excluded, undecided, doubtful
}

// filterUnprovedRow filters a deleted row whose columns are neither known to be real nor known to be invented.
func (s *scope) filterUnprovedRow() (excluded, doubtful bool) {
	_, others, _ := s.deletedColumns()
	f, c := *s.f, *s.f.change
	f.layers, f.change = c.wholeRow, &c
	c.keyOnly = !s.hasRealTime(others) // a default of now() is sent as 1970
	whole := &scope{d: s.d, f: &f, r: s.r}
	excluded, _ = whole.applyFilters()
	return excluded, c.keyOnly && (whole.lacksFilterColumn() || hasZero(others))
}

// lacksFilterColumn reports whether a filter on a column other than the status finds no value.
func (s *scope) lacksFilterColumn() bool {
	return s.d.Filters() && slices.ContainsFunc(s.f.mapping.filters, func(filter mappingFilter) bool {
		root := filter.path.Root()
		return (root == "" || root == jsonpath.Value) && filter.statuses == nil && s.find(filter.path).Text == ""
	})
}

// hasRealTime reports whether one of some columns is a time that no column has as its default.
func (s *scope) hasRealTime(columns string) bool {
	for _, value := range gjson.Parse(columns).ForEach {
		at, problem := timeparse.Parser{Zone: time.UTC}.Parse(jsonvalue.Of(value))
		if problem == "" && at >= MinEventTime && at-s.r.Timestamp <= int64(MaxScheduleDistance) {
			return true
		}
	}
	return false
}

func hasZero(columns string) bool {
	return changeevent.Columns(columns, func(_ string, value gjson.Result) bool { return value.Type != gjson.Null && isZero(value.String()) }) != "{}"
}

// isOfOutbox reports whether a deleted row was an event, and not a delivery. Its delete then says nothing about the delivery.
func (s *scope) isOfOutbox() bool {
	f, c := s.f, s.f.change
	var columns envelope
	columns.scanColumns(f.index, gjson.Parse(c.Row))
	if !columns.aggregateID.Absent() || columns.hasPayload && !c.keyed || !f.eventID.Absent() && !c.keyed {
		return true
	}
	return namesOutbox(gjson.Get(c.Envelope, c.TablePath).Str)
}

// isRouted reports whether a tombstone comes from an outbox router, which sends one for an event without a payload.
func (s *scope) isRouted() bool {
	_, hasEventID := s.header("id")
	return hasEventID || s.d.format == FormatOutbox
}

func namesOutbox(name string) bool { return strings.Contains(strings.ToLower(name), "outbox") }

// applyDelete turns a deleted row into an event, and returns false if the record is ignored.
func (s *scope) applyDelete() bool {
	f, c, l := s.f, s.f.change, s.d.lifecycle
	if c.keyOnly {
		f.dimensions, f.occurredAt, f.sequence = [model.NumDimensions]jsonvalue.Value{}, jsonvalue.Value{}, jsonvalue.Value{}
	}
	was, _ := s.d.resolveStatus(f.status.Text)
	newKey, keyChanged := s.header(headerNewKey)
	switch {
	case keyChanged:
		if id := s.idWithKey(newKey); id.Absent() || id.Text == f.deliveryID.Text {
			return false // the insert that follows continues the delivery
		}
		c.removal = idChanged
	case f.mapping.followsDeletes() && !f.mapping.removesDeleted:
	case f.mapping.followsDeletes() || s.findMark() == marked:
		c.removal = model.RowDeleted
	case s.deletesDelivery():
		c.removal, c.requires = model.RowDeleted, model.RequiresKnown // so the cleanup of old rows adds nothing to the table
		c.keepsCommit = !s.d.lacks.DatedDeletes
	default:
		return false
	}
	if l.Terminal(was) && !keyChanged { // a cleanup, unless the table has missed the closing
		if f.deliveryID.Absent() {
			return false
		}
		was, c.keyOnly, c.requires = model.Unknown, true, model.RequiresClosed
		f.dimensions = [model.NumDimensions]jsonvalue.Value{}
		if c.keyed {
			c.requires = model.RequiresKnown
		}
	}
	f.deleted, f.eventID = true, jsonvalue.Value{}
	f.status = textValue(f.mapping.statusOfDelete(l, was, c.removal))
	return true
}

// deletesDelivery reports whether a delete shows by itself, without a profile, that its row was the delivery.
func (s *scope) deletesDelivery() bool {
	c := s.f.change
	if !s.d.RemovesDeleted() || c.Tool != changeevent.Debezium || !c.keyed {
		return false
	}
	return !s.isOfOutbox() && !s.isInOutboxTopic()
}

func (s *scope) isInOutboxTopic() bool { return namesOutbox(s.original(HeaderSampleTopic, s.r.Topic)) }

// truncatesDeliveries reports whether the rows of a truncated table were deliveries. Without a profile, they were unless
// the table is an outbox.
func (s *scope) truncatesDeliveries() bool {
	return s.f.mapping != nil || !s.d.ignoresDeletes && !s.isOfOutbox() && !s.isInOutboxTopic()
}

// statusOfDelete returns the status of the event that a delete becomes. A removal needs one too, although
// its delivery is not counted under it.
func (m *mapping) statusOfDelete(l *model.Lifecycle, was model.Status, removal string) string {
	if removal == "" {
		return m.deleted
	}
	return l.Name(cmp.Or(was, l.First()))
}

// idParts returns the number of columns that make up the delivery ID.
func (m *mapping) idParts() int {
	return max(1, len(cmp.Or(m.rule("delivery_id"), &mappingRule{}).parts))
}

// idOfKey returns the delivery ID if the record key may be just that, and otherwise null. A key without column names is taken for the ID.
func (s *scope) idOfKey() jsonvalue.Value {
	alone := *s.f
	alone.layers = nil // a part of a joined ID must not come from the row
	s = &scope{d: s.d, f: &alone, r: s.r}
	key := unwrapText(s.key())
	columns := s.f.keyColumns(key)
	if len(columns.Map()) > s.f.mapping.idParts() {
		return jsonvalue.Value{}
	}
	if id := s.idWithKey(s.key()); !id.Absent() || columns.IsObject() {
		return id
	}
	if strings.HasPrefix(key, "[") && gjson.Valid(key) { // as CockroachDB writes a primary key
		return textValue(attribute(s.f.onlyID(jsonvalue.Of(gjson.Parse(key))).AsText()))
	}
	return textValue(key)
}

// correction returns the mark of a removal, or of the status that a deleted row gets.
func (c *change) correction(at int64) *model.Correction {
	mark := &model.Correction{Kind: model.CorrectionRemove, By: string(c.Tool), Reason: cmp.Or(c.removal, model.RowDeleted), AsOf: time.Unix(0, max(at, c.reportedAt)).UTC()}
	if c.removal == "" {
		mark.Kind = model.CorrectionDelete
	}
	if c.removal != idChanged {
		mark.DeletedRow, mark.Requires, mark.Undated = model.DeletedComplete, c.requires, c.undated
		mark.CommittedIn = c.committedIn
		if c.keyOnly {
			mark.DeletedRow = model.DeletedKey
		}
	}
	return mark
}

// adviceOnDeletes says how to make the tool send the whole of a deleted row.
func (c *change) adviceOnDeletes() string {
	switch {
	case c.removal == model.RowMarked:
		return "add a path in the record key to delivery_id in the profile, such as $key.id"
	case c.IsDocument():
		return "enable changeStreamPreAndPostImages on the collection, and pre-images in the connector"
	}
	return "on PostgreSQL, set REPLICA IDENTITY FULL on the table"
}

// sendsDeletedRowAsData reports whether c is a delete that only its envelope tells from an update.
func sendsDeletedRowAsData(c *changeevent.Change) bool {
	return c.Op == changeevent.Delete && c.Field == "data"
}

// applyDeleteOfData gives a deleted row of Maxwell, Canal or AWS DMS the profile's status for deletes. It
// returns false if the record is ignored.
func (d *Decoder) applyDeleteOfData(r *Record, f *fields) bool {
	was, _ := d.resolveStatus(f.status.Text)
	operation, _, _ := strings.Cut(f.status.Text, joinSeparator)
	if strings.EqualFold(operation, "delete") && (was != model.Unknown || f.mapping.deleted == "") {
		return true // the profile reads the operation as the status
	}
	if f.mapping.deleted == "" || d.lifecycle.Terminal(was) {
		return false
	}
	at, problem := timeparse.Parser{}.Parse(jsonvalue.Of(f.change.Committed))
	if problem != "" {
		at = r.Timestamp
	}
	// Commit times have whole seconds, so the row's own time can be later.
	if !f.occurredAt.Absent() {
		changed, _ := f.checkTime(r, &Decoded{})
		at = max(at, changed)
	}
	f.status, f.eventID, f.deleted = textValue(f.mapping.deleted), jsonvalue.Value{}, true
	f.occurredAt = textValue(time.Unix(0, at).UTC().Format(time.RFC3339Nano))
	return true
}
