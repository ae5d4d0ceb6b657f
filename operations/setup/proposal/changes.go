package proposal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
)

// stream holds what the envelopes of a sample say about its change stream.
type stream struct {
	tool        changeevent.Tool // the tool that wrote the changes; "" if the sample has none
	byConnector bool             // changes have the connector's clock instead of a commit time
	opless      bool             // changes name no operation, so an update looks like an insert
	truncated   bool
	outbox      bool // some record is a row of an outbox
	nullCheck   changeevent.NullCheck
	deleted     int           // rows that were deleted
	tombstones  int           // records with a key and no value
	shift       time.Duration // the error of the commit times; see correctCommits
}

// tableKind is what the rows of a change stream are.
type tableKind uint8

const (
	unknownTable  tableKind = iota // also if the sample is no change stream
	deliveryTable                  // one row per delivery
	historyTable                   // a row for each status of a delivery, as also in an outbox with plain columns
)

// change records the operation and the times of a change event in r. It returns the table rows that the event contains,
// or nothing for a delete or a truncation.
func (s *Sample) change(c *changeevent.Change, envelope gjson.Result, r *row) (rows []gjson.Result) {
	if c.Op == changeevent.Invalid { // Sample.replay reports the unknown operation
		return nil
	}
	s.tool = cmp.Or(c.Tool, s.tool)
	s.nullCheck.Add(c)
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

// dateByCommit replaces the record timestamp of r by the commit time. read is the time at which the connector read the
// change, or 0. For a real commit time, r.published keeps the record timestamp or else read, so that
// [Sample.correctCommits] can compare the two clocks.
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

// findTable decides whether a change stream comes from a table with one row per delivery, or from a history table with
// one row per status. The evidence is the operation that brings each new status. In a delivery table, that operation is
// an update. In a history table it is an insert, and updates only mark the previous row, for example with an end time.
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
	// An insert with a new status does not always indicate a history table. A row that moves to another partition of
	// its table is deleted and inserted again. Flink sends every update as a delete and an insert with the same key.
	// Both cases need at least as many deletes as such inserts.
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

// isKeyedBy reports whether, in every row that has f, the record key consists only of the value of f.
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

// isRevised reports whether more than a quarter of the updates of a history table change f. An example is valid_to,
// which is set when the next status is inserted. Such a field does not hold the time of the status in its own row.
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

// correctCommits detects commit times that a connector has read in the wrong time zone. The sign is that most commit
// times differ from the times of publication by the same zone offset: for example, a change that is published at
// 10:00:02 has the commit time 19:00:00. correctCommits then stores the offset in s.shift, and dates the rows by their
// times of publication.
//
// Commit times that are too early may also come from a connector that lags. Such times are kept if a column confirms
// them, or if the commits span at most ten minutes. A column that matches the times of publication overrules both.
func (s *Sample) correctCommits() {
	// The lag of a connector may equal a zone offset by chance, but is unlikely to do so for longer than minSpan.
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

// agrees reports whether, in most changes that have a commit time, the time in f is within maxLag of the time that
// clock returns.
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

// invention describes column values that a connector has made up. If the database logs only the changed columns of an
// update, a connector may fill the other columns with wrong values. The fields column, sent and expected hold one
// example.
type invention struct {
	updates        int
	column         *field // the status column, if that column is affected
	sent, expected string
}

// dropInvented removes from the rows the values that a connector has made up (see [invention]). A value is made up if
// an update shows it as unchanged, although the sample last had another value in that column of the table row.
//
// For example, the sample last had the status PICKED_UP. The next update has CREATED both before and after the change.
// CREATED is then dropped.
func (s *Sample) dropInvented(r *roles) (found invention) {
	if r.kind != deliveryTable {
		return found
	}
	lastValues, lastSent := map[string]map[*field]string{}, map[string]int64{}
	for i := range s.rows {
		one := &s.rows[i]
		if one.afterGap {
			continue
		}
		id := one.text(r.delivery.field)
		id += one.key                                 // several rows may have one ID
		if id == one.key || one.sent < lastSent[id] { // a connector may send old versions again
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

// hadBefore reports whether an update shows v as unchanged: the row before the update has the same value.
func (r *row) hadBefore(v value) bool {
	isUnavailable := strings.HasPrefix(v.text, "__debezium") // Debezium's mark for a value that it lacks
	isColumn := !v.field.outer && !v.field.inList
	if r.before == "" || !isColumn || isUnavailable {
		return false
	}
	was := gjson.Get(r.before, v.field.path)
	return was.Type != gjson.Null && cmp.Or(was.Str, strings.Trim(was.Raw, `"`)) == v.text
}

// deletes writes the key deleted, which says whether a deleted row removes its delivery from the counts. If the sample
// does not decide that, deletes may write a question instead.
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

// doubtStream writes a note or a question for each sign that a change stream lacks something that the counts need.
func (w *writer) doubtStream() {
	s, r := w.sample, w.roles
	if r.kind == historyTable && s.deleted > 0 {
		w.ask("%d rows were deleted, and their deliveries stay counted. Does the table have several rows per delivery? If not, set deleted: remove.", s.deleted)
	}
	if r.kind != deliveryTable {
		return
	}
	if advice := s.nullCheck.Advice(); advice != "" {
		w.line("  # In the sample, %s.", advice)
	}
	if s.byConnector {
		w.line("  # The changes have no commit time, so the connector's clock orders them, and the row's time dates them. To have it sent, see docs/reference/change-streams.md.")
	}
	if s.truncated {
		w.ask("A table was truncated. If it is that of the deliveries, its former rows are still counted, and responses will have a warning.")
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
