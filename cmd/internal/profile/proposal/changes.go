package proposal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/changeevent"
)

// stream holds what the envelopes of a sample say about its change stream.
type stream struct {
	tool        changeevent.Tool // that wrote the changes, if there are any
	byConnector bool             // they have its clock, and no commit time
	opless      bool             // an update arrives as an insert
	truncated   bool
	deleted     int           // rows that were deleted
	tombstones  int           // records with a key and no value
	shift       time.Duration // by which the commit times are wrong
}

// tableKind is what the rows of a change stream are.
type tableKind uint8

const (
	unknownTable  tableKind = iota // also if the sample is no change stream
	deliveryTable                  // one row per delivery
	historyTable                   // a row for each status of a delivery, as also in an outbox with plain columns
)

// change notes a change event in r, and returns its rows unless they were deleted.
func (s *Sample) change(c *changeevent.Change, envelope gjson.Result, r *row) (rows []gjson.Result) {
	if c.Op == changeevent.Invalid { // the replay names the operation
		return nil
	}
	s.tool = cmp.Or(c.Tool, s.tool)
	s.byConnector = s.byConnector || c.ByConnector
	s.truncated = s.truncated || c.Op == changeevent.Truncate
	s.opless = s.opless || c.Tool == changeevent.Flattened && c.OpName == ""
	r.op, r.sparse = c.Op, c.Partial
	r.blind = c.Op == changeevent.Update && !c.Partial && c.Before == ""
	if c.Partial && c.Tool == changeevent.Debezium && !gjson.Get(c.Row, "_id").Exists() { // the document is gone
		return nil
	}
	if c.FillsColumns() {
		r.before = c.Previous()
	}
	// The commit times of GoldenGate have no zone.
	if at, ok := timeOf(s.timeDecoder, c.Committed.Raw, false); ok && c.Tool != changeevent.GoldenGate {
		r.dateByCommit(at, c, s.connectorTime(envelope))
	}
	if c.Field != "" {
		s.collect(envelope.Get(c.TablePath), place{names: strings.Split(c.TablePath, "."), outer: true}, &r.values)
	}
	for one := range c.Rows() {
		if c.Op == changeevent.Delete {
			s.deleted++
		} else if c.Op < changeevent.Truncate {
			rows = append(rows, gjson.Parse(one.Row))
		}
	}
	return rows
}

// dateByCommit replaces the record timestamp of r by the commit time. read is when the connector read the change, or 0.
func (r *row) dateByCommit(commit int64, c *changeevent.Change, read int64) {
	if !c.ByConnector {
		r.published = cmp.Or(r.sent, read)
	}
	r.sent = commit
}

// connectorTime returns when Debezium read a change, or 0.
func (s *Sample) connectorTime(envelope gjson.Result) int64 {
	if at, ok := timeOf(s.timeDecoder, cmp.Or(envelope.Get("ts_ms").Raw, envelope.Get("__ts_ms").Raw), false); ok {
		return at
	}
	return 0
}

// findTable tells the changes of a delivery table from those of a history. In a history, inserts bring the new
// statuses, and updates only mark the previous row, as with an end time.
func (r *roles) findTable(s *Sample) {
	changes, byInsert, byUpdate := 0, 0, 0
	for _, rows := range r.groups {
		seen := map[string]bool{"": true}
		for n, i := range rows {
			one := &s.rows[i]
			status := one.text(r.status.field)
			isNew := n > 0 && !seen[status]
			seen[status] = true
			if one.op == changeevent.Invalid {
				continue
			}
			changes++
			if one.op == changeevent.Update {
				r.updates++
			}
			switch {
			case !isNew:
			case one.op == changeevent.Update && one.key == s.rows[rows[n-1]].key:
				byUpdate++
			default:
				byInsert++
			}
		}
	}
	// A row that moves to another partition of its table is deleted and inserted again. Flink also sends each update
	// as a delete and an insert, under the same key.
	fewInserts := 2*byInsert < len(r.groups)
	mayBeFlink := s.tool == changeevent.Debezium && r.updates == 0
	mayAllBeMoves := fewInserts || mayBeFlink && s.isKeyedBy(r.delivery.field)
	moves := byInsert <= s.deleted && mayAllBeMoves
	r.inRows = changes > 0
	switch {
	case !r.inRows:
	case moves || byInsert <= byUpdate:
		r.kind = deliveryTable
	case !s.opless:
		r.kind = historyTable
	}
}

// isKeyedBy reports whether the key of each record is nothing but its value of f.
func (s *Sample) isKeyedBy(f *field) bool {
	return !slices.ContainsFunc(s.rows, func(one row) bool { return one.text(f) != "" && one.soleKey() != one.text(f) })
}

// soleKey returns the record key if it is a single value, and otherwise "".
func (r *row) soleKey() (key string) {
	for _, v := range r.values {
		if !strings.HasPrefix(v.field.path, "$key") {
			continue
		}
		if key != "" {
			return ""
		}
		key = v.text
	}
	return key
}

// isRevised reports whether the updates of a history change f in rows that were inserted before. Such a field does not
// date the status of its row.
func (r *roles) isRevised(s *Sample, f *field) bool {
	if r.kind != historyTable {
		return false
	}
	revised := 0
	for _, rows := range r.groups {
		inserted := map[[2]string]string{}
		for _, i := range rows {
			one := &s.rows[i]
			identity := [2]string{one.key, one.text(r.status.field)}
			if was, known := inserted[identity]; one.op != changeevent.Update {
				inserted[identity] = one.text(f)
			} else if known && was != one.text(f) {
				revised++
			}
		}
	}
	return 4*revised > r.updates
}

// correctCommits looks for commit times that a connector has read in the wrong zone. If it finds such times, it
// replaces them in the rows by the times at which the changes were published.
func (s *Sample) correctCommits() {
	// The lag of a connector may equal an offset by chance, but it does not stay there.
	const minSpan = 10 * time.Minute
	var lags []time.Duration
	var commits []int64
	for i := range s.rows {
		if one := &s.rows[i]; one.published != 0 {
			lags, commits = append(lags, time.Duration(one.sent-one.published)), append(commits, one.sent)
		}
	}
	shift, constant := commonOffset(lags)
	if !constant || shift == 0 {
		return
	}
	lasts := time.Duration(slices.Max(commits)-slices.Min(commits)) > minSpan
	// A numeric column may be in the same wrong zone as the commit time, so only a text with a zone confirms that time.
	confirmed := slices.ContainsFunc(s.fields, func(f *field) bool { return f.texts > 0 && s.agrees(f, func(one *row) int64 { return one.sent }) })
	refuted := slices.ContainsFunc(s.fields, func(f *field) bool {
		return !strings.HasPrefix(f.path, "__") && s.agrees(f, func(one *row) int64 { return one.published })
	})
	mayBeLag := shift < 0 && (confirmed || !lasts)
	if mayBeLag && !refuted {
		return
	}
	s.shift = shift
	for i := range s.rows {
		s.rows[i].sent = cmp.Or(s.rows[i].published, s.rows[i].sent)
	}
}

// agrees reports whether most changes have in f the time that clock returns for them.
func (s *Sample) agrees(f *field, clock func(*row) int64) bool {
	if f.n == 0 || f.outer || !holdsTimes(f) {
		return false
	}
	times, _ := s.read(f, timeFormat{})
	balance := 0
	for i, at := range times {
		switch one := &s.rows[i]; {
		case one.published == 0:
		case time.Duration(at-clock(one)).Abs() <= maxLag:
			balance++
		default:
			balance--
		}
	}
	return balance > 0
}

// invention describes the values that a connector has invented for the columns which an update has not changed.
type invention struct {
	updates        int
	column         *field // of an example, which is the status if possible
	sent, expected string
}

// dropInvented removes the invented values from the rows. A value is invented if the previous row of an update has it
// too, and the last version of that row in the sample does not.
func (s *Sample) dropInvented(r *roles) (found invention) {
	if r.kind != deliveryTable {
		return found
	}
	lastValues, lastSent := map[string]map[*field]string{}, map[string]int64{}
	for i := 0; i < len(s.rows) && !s.rows[i].afterGap; i++ {
		one := &s.rows[i]
		id := one.text(r.delivery.field)
		id += one.key                                 // several rows may have one ID
		if id == one.key || one.sent < lastSent[id] { // a replay repeats old versions
			continue
		}
		if lastValues[id] == nil {
			lastValues[id] = map[*field]string{}
		}
		last, size := lastValues[id], len(one.values)
		lastSent[id] = one.sent
		one.values = slices.DeleteFunc(one.values, func(v value) bool {
			expected, known := last[v.field]
			if !known || expected == v.text || !one.hadBefore(v) {
				last[v.field] = v.text
				return false
			}
			if found.column == nil || v.field == r.status.field && found.column != v.field {
				found.column, found.sent, found.expected = v.field, v.text, expected
			}
			return true
		})
		if len(one.values) < size {
			one.sparse = true
			found.updates++
		}
	}
	if found.updates > 0 {
		s.recount()
	}
	return found
}

// hadBefore reports whether the previous row of an update has the value v too.
func (r *row) hadBefore(v value) bool {
	isUnavailable := strings.HasPrefix(v.text, "__debezium") // Debezium's mark for a value that it lacks
	isColumn := !v.field.outer && !v.field.inList
	if r.before == "" || !isColumn || isUnavailable {
		return false
	}
	was := gjson.Get(r.before, v.field.path)
	return was.Type != gjson.Null && cmp.Or(was.Str, strings.Trim(was.Raw, `"`)) == v.text
}

// deletes writes what deleted rows mean.
func (w *writer) deletes() {
	s, r := w.sample, w.roles
	switch {
	case r.kind == historyTable:
		w.line("  # %s sent a row for each status, and %d updates of such rows. Read its topic with --sources.\n"+
			"  # A deleted row does not end its delivery.\n  deleted: ignore", s.tool, r.updates)
	case r.inRows && s.shift != 0:
		w.line("  # %s sent %d updates and %d deletes. Read its topic with --sources.", s.tool, r.updates, s.deleted)
	case r.kind == deliveryTable:
		w.line("  # %s sent %d updates and %d deletes. Read its topic with --sources. A deleted row leaves the counts,\n"+
			"  # as it leaves the table; name a status instead if a delete is an outcome.\n  deleted: remove", s.tool, r.updates, s.deleted)
	case (s.opless || s.tombstones > 0) && s.isKeyedBy(r.delivery.field):
		w.line("  # The record key is the delivery ID, and the sample has %d deletes and %d tombstones. A deleted row leaves the counts.\n  deleted: remove", s.deleted, s.tombstones)
	case s.opless:
		w.ask("The rows have no operation, and their key is not the delivery ID. Does the table have one row per delivery? If so, add deleted: remove. If it is a history, add deleted: ignore.")
	}
}

// doubtStream says what a change stream lacks.
func (w *writer) doubtStream() {
	s, r := w.sample, w.roles
	if r.kind == historyTable && s.deleted > 0 {
		w.ask("%d rows were deleted, and their deliveries stay counted. Does the table have several rows per delivery? If not, set deleted: remove.", s.deleted)
	}
	if r.kind != deliveryTable {
		return
	}
	if s.byConnector {
		w.line("  # The changes have no commit time, so the connector's clock orders them, and the row's time dates them. To have it sent, see docs/reference/change-streams.md.")
	}
	if s.truncated {
		w.ask("A table was truncated. If it is this one, its former rows are still counted, and responses will have a warning.")
	}
	if r.updates == 0 {
		w.ask("The sample has no update. Does the table have one row per delivery? If it is a history, set deleted: ignore, and remove $commit.")
	}
	if found := s.invented; found.updates > 0 {
		w.ask("The previous row of %d updates contradicts the last version of that row, as with %s %.60q instead of %.60q. "+
			"Does the database log only the changed columns? Then the connector invents the other values, and the counts may be wrong: "+
			"enable supplemental logging of all columns, as with Oracle's ALTER TABLE … ADD SUPPLEMENTAL LOG DATA (ALL) COLUMNS.",
			found.updates, w.path(found.column.path), found.sent, found.expected)
	}
}
